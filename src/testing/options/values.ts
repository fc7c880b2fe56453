/**
 * Users can write some options in several ways, such as `users` as a list or as an object. These
 * functions convert them to the one form with which the library and the commands start a broker.
 */

import { ANY_FREE_PORT } from '../../base/addresses';
import { ArgumentError } from '../../base/argument-error';
import { REGISTRY_HOST, REGISTRY_PORT } from '../../settings/http-port';
import { merge } from '../../settings/merge';
import type { Properties } from '../../settings/settings';
import { check, rule } from '../helpers/arguments';
import { OPTIONS } from './table';
import type { BrokerOptions } from './types';

const SETTING_VALUE = rule('a string, a number, true or false', (value) =>
  ['string', 'number', 'bigint', 'boolean'].includes(typeof value),
);

/**
 * Converts the values of broker or topic settings to strings. For a value such as `undefined`,
 * whose string would be nonsense, throws an ArgumentError that starts with `caller`.
 */
export function stringifySettings(
  caller: string,
  settings: Readonly<Record<string, unknown>> = {},
): Map<string, string> {
  const strings = new Map<string, string>();
  for (const [name, value] of Object.entries(settings)) {
    // An array becomes a list with commas, as Kafka expects.
    for (const item of [value].flat()) check(caller, `the setting ${name}`, item, SETTING_VALUE);
    strings.set(name, String(value));
  }
  return strings;
}

/** Returns the option `settings`, together with the settings that other options stand for. */
export function collectSettings(options: BrokerOptions): Properties {
  const explicitSettings = stringifySettings('settings', options.settings);
  // Later sources win, so an option like `nodeId` overrides its entry in `settings`.
  return merge(buildRegistryDefaults(options), explicitSettings, deriveSettings(options));
}

function buildRegistryDefaults({ registry, registryPort, host }: BrokerOptions): Properties {
  const defaults = new Map<string, string>();
  if (registry || registryPort !== undefined) {
    defaults.set(REGISTRY_PORT, String(ANY_FREE_PORT));
    if (host !== undefined) defaults.set(REGISTRY_HOST, host);
  }
  return defaults;
}

/** Converts the options that are shorthands for a setting, such as `nodeId` for `node.id`. */
function deriveSettings(options: BrokerOptions): Properties {
  const settings = new Map<string, string>();
  for (const { name, setting } of OPTIONS) {
    // `BrokerOptions` is generated from the table, so it has each of these names.
    const value = options[name as keyof BrokerOptions];
    if (setting !== undefined && value !== undefined) settings.set(setting, String(value));
  }
  return settings;
}

/** Returns the option `port` as a list: the port of each node, only that of the first, or none. */
export function listPorts({ port }: BrokerOptions): number[] {
  return [port ?? []].flat();
}

/**
 * Maps each user to a password, or to undefined if one has to be generated. If a name occurs
 * twice, its last password counts. Throws an ArgumentError for `=password` and `name=`.
 */
export function parseUsers(users: BrokerOptions['users'] = []): Map<string, string | undefined> {
  if (!Array.isArray(users)) return new Map(Object.entries(users));

  const passwords = new Map<string, string | undefined>();
  for (const { name, password } of users.map(parseUser)) {
    if (name === '' || password === '') {
      throw new ArgumentError("users: write each user as 'name' or 'name=password'.");
    }
    passwords.set(name, password ?? passwords.get(name));
  }
  return passwords;
}

/** Splits at the first `=`, because a password can contain more. */
function parseUser(text: string): { name: string; password?: string } {
  const separatorIndex = text.indexOf('=');
  if (separatorIndex === -1) return { name: text };
  return { name: text.slice(0, separatorIndex), password: text.slice(separatorIndex + 1) };
}
