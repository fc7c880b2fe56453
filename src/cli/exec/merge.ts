/**
 * Merges the options that a test broker gets from its runner, its suite and `ottla exec`. All test
 * runners and languages share these rules of precedence (docs/reference/options.md).
 */
import { HTTP_PORT, REGISTRY_PORT } from '../../settings/http-port';
import { merge, overridesSetting } from '../../settings/merge';
import { OPTIONS } from '../../testing/options/table';
import type { BrokerOptions } from '../../testing/options/types';
import { collectSettings, parseUsers, stringifySettings } from '../../testing/options/values';

/**
 * Returns the options for a broker that a test suite starts under `ottla exec`. Those of `exec`
 * win, except for the ports and files that its own broker occupies.
 */
export function inheritOptions(
  suiteOptions: BrokerOptions,
  execOptions: BrokerOptions,
): BrokerOptions {
  const { port, registryPort, httpPort, dataDir, clientFiles, logFile, ...inheritedOptions } =
    execOptions;
  // A level that was meant for a file would flood the output of the tests.
  if (logFile !== undefined) delete inheritedOptions.logLevel;

  // The suite's broker opens the same services, by default on free ports.
  const settings = { ...execOptions.settings };
  const execSettings = collectSettings(execOptions);
  const freePortSettings: Record<string, number> = {};
  for (const name of [HTTP_PORT, REGISTRY_PORT]) {
    // A port that is off is either negative or not set, which gives NaN.
    const isOpen = Number(execSettings.get(name)) >= 0;
    if (!isOpen) continue;
    delete settings[name];
    freePortSettings[name] = 0;
  }

  // Inherited listeners would have the same port as the broker of `exec`.
  const hasListeners =
    execOptions.file !== undefined ||
    'listeners' in settings ||
    (execOptions.env && suiteOptions.file === undefined);
  const defaults = hasListeners
    ? { settings: freePortSettings, port: 0 }
    : { settings: freePortSettings };
  return mergeOptions(mergeOptions(defaults, suiteOptions), { ...inheritedOptions, settings });
}

/**
 * Merges two sets of valid options. Exports, topics, users and settings add up. Where the two
 * disagree, `overrides` wins.
 */
export function mergeOptions(base: BrokerOptions, overrides: BrokerOptions): BrokerOptions {
  const options: Record<string, unknown> = { ...base, ...overrides };
  const overridingSettings = stringifySettings('settings', overrides.settings);
  for (const { name, setting } of OPTIONS) {
    if (setting === undefined || Reflect.get(overrides, name) !== undefined) continue;
    // Otherwise `strict: true` would win against `--set ottla.strict=false`.
    if (overridesSetting(overridingSettings, setting)) delete options[name];
  }

  // Where a list has a name twice, the code that reads the option lets the later item win.
  for (const name of ['export', 'topics'] as const) {
    if (base[name] && overrides[name]) options[name] = [base[name], overrides[name]].flat();
  }
  if (base.users && overrides.users) {
    // `overrides` comes first because the application logs in as the first user, and again last
    // so that its passwords win.
    options.users = [overrides.users, base.users, overrides.users].flatMap(listUsers);
  }
  if (base.settings && overrides.settings) {
    const baseSettings = stringifySettings('settings', base.settings);
    options.settings = Object.fromEntries(merge(baseSettings, overridingSettings));
  }
  return options;
}

const listUsers = (users: BrokerOptions['users']): string[] =>
  Array.from(parseUsers(users), ([name, password]) => (password ? `${name}=${password}` : name));
