/**
 * Merges the options that a test broker gets from its runner, its suite and `ottla exec`. All test
 * runners and languages share these rules of precedence (docs/reference/options.md).
 */

import { ANY_FREE_PORT } from '../../base/addresses';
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
  // The named options are left out, because two brokers cannot share them.
  const { port, registryPort, httpPort, dataDir, clientFiles, logFile, ...inheritedOptions } =
    execOptions;
  // A level that was meant for a file would flood the output of the tests.
  if (logFile !== undefined) delete inheritedOptions.logLevel;

  // The suite's broker opens the same services, by default on free ports.
  const settings = { ...execOptions.settings };
  const execSettings = collectSettings(execOptions);
  const freePortSettings: Record<string, number> = {};
  for (const name of [HTTP_PORT, REGISTRY_PORT]) {
    const portText = execSettings.get(name);
    // A negative port turns the service off.
    const isOpen = portText !== undefined && Number(portText) >= 0;
    if (!isOpen) continue;
    delete settings[name];
    freePortSettings[name] = ANY_FREE_PORT;
  }

  // Inherited listeners would have the same port as the broker of `exec`.
  const defaults = mayInheritListeners(suiteOptions, execOptions)
    ? { settings: freePortSettings, port: ANY_FREE_PORT }
    : { settings: freePortSettings };
  return mergeOptions(mergeOptions(defaults, suiteOptions), { ...inheritedOptions, settings });
}

/** Listeners can come from the file, the settings or the environment variables of `exec`. */
function mayInheritListeners(
  suiteOptions: BrokerOptions,
  { file, settings = {}, env = false }: BrokerOptions,
): boolean {
  if (file !== undefined || 'listeners' in settings) return true;
  // A suite with its own file keeps the ports that it has chosen there.
  return env && suiteOptions.file === undefined;
}

/**
 * Merges two sets of valid options. Exports, topics, users and settings add up. Where the two
 * disagree, `overrides` wins.
 */
export function mergeOptions(base: BrokerOptions, overrides: BrokerOptions): BrokerOptions {
  const options: Record<string, unknown> = { ...base, ...overrides };
  const overridesByName: Record<string, unknown> = { ...overrides };
  const overridingSettings = stringifySettings('settings', overrides.settings);
  for (const { name, setting } of OPTIONS) {
    if (setting === undefined || overridesByName[name] !== undefined) continue;
    // An option wins against the setting that it stands for. So `strict: true` in `base` must go
    // if `overrides` has the setting `ottla.strict`.
    if (overridesSetting(overridingSettings, setting)) delete options[name];
  }

  // Where a list has a name twice, the code that reads the option lets the later item win.
  for (const name of ['export', 'topics'] as const) {
    if (base[name] && overrides[name]) options[name] = [base[name], overrides[name]].flat();
  }
  if (base.users && overrides.users) options.users = mergeUsers(base.users, overrides.users);
  if (base.settings && overrides.settings) {
    const baseSettings = stringifySettings('settings', base.settings);
    options.settings = Object.fromEntries(merge(baseSettings, overridingSettings));
  }
  return options;
}

/** The users of `overrides` come first, because the application logs in as the first user. */
function mergeUsers(base: BrokerOptions['users'], overrides: BrokerOptions['users']): string[] {
  const passwords = parseUsers(overrides);
  for (const [name, password] of parseUsers(base)) {
    if (!passwords.get(name)) passwords.set(name, password);
  }
  return Array.from(passwords, ([name, password]) => (password ? `${name}=${password}` : name));
}
