/** Converts options that can be written in several ways to one form. */
import { ArgumentError } from '../../base/argument-error';
import { OperatorError } from '../../base/operator-error';
import { closestSetting } from '../../settings/closest-setting';
import { REGISTRY_HOST, REGISTRY_PORT } from '../../settings/http-port';
import { merge } from '../../settings/merge';
import { isKnownSetting, type Properties } from '../../settings/settings';
import { check, rule } from '../helpers/arguments';
import { OPTIONS } from './table';
import type { BrokerOptions } from './types';

const SETTING = rule('a string, a number, true or false', (value) =>
  ['string', 'number', 'bigint', 'boolean'].includes(typeof value),
);

/** Throws an ArgumentError for a value such as `undefined`, whose string would be nonsense. */
export function stringifySettings(caller: string, settings: object = {}): Map<string, string> {
  const strings = new Map<string, string>();
  for (const [name, value] of Object.entries(settings)) {
    // An array becomes a list with commas, as Kafka expects.
    for (const item of [value].flat()) check(caller, `the setting ${name}`, item, SETTING);
    strings.set(name, String(value));
  }
  return strings;
}

/**
 * Returns the option `settings`, together with the settings that other options stand for. Throws
 * if a setting does not exist. In a properties file, that causes only a warning, because the file
 * can contain settings of plug-ins.
 */
export function collectSettings(options: BrokerOptions): Properties {
  const given = stringifySettings('settings', options.settings);
  const unknown = [...given.keys()].find((name) => !isKnownSetting(name));
  if (unknown !== undefined) {
    throw new OperatorError(
      `Unknown broker setting '${unknown}'. The closest match is '${closestSetting(unknown)}'.`,
    );
  }
  const defaults = new Map<string, string>();
  if (options.registry || options.registryPort !== undefined) {
    defaults.set(REGISTRY_PORT, '0');
    if (options.host !== undefined) defaults.set(REGISTRY_HOST, options.host);
  }
  const derived = new Map<string, string>();
  for (const { name, setting } of OPTIONS) {
    const value: unknown = Reflect.get(options, name);
    if (setting !== undefined && value !== undefined) derived.set(setting, String(value));
  }
  return merge(defaults, given, derived);
}

/**
 * Returns the password of each user, or undefined if one has to be generated. If a name occurs
 * twice, its last password counts. Throws an ArgumentError.
 */
export function parseUsers(users: BrokerOptions['users'] = []): Map<string, string | undefined> {
  if (!Array.isArray(users)) return new Map(Object.entries(users));
  const passwords = new Map<string, string | undefined>();
  for (const user of users as string[]) {
    const [name = '', password] = user.split(/=(.*)/s);
    if (name === '' || password === '') {
      throw new ArgumentError("users: write each user as 'name' or 'name=password'.");
    }
    passwords.set(name, password ?? passwords.get(name));
  }
  return passwords;
}
