/** The rule of precedence for all test runners and languages (docs/reference/options.md). */
import { HTTP_PORT, REGISTRY_PORT } from '../../settings/http-port';
import { merge, overridesSetting } from '../../settings/merge';
import { OPTIONS } from '../../testing/options/table';
import type { BrokerOptions } from '../../testing/options/types';
import { collectSettings, parseUsers, stringifySettings } from '../../testing/options/values';

/** Returns the options for a test runner's own broker under `ottla exec`. */
export function inheritOptions(
  suiteOptions: BrokerOptions,
  execOptions: BrokerOptions,
): BrokerOptions {
  // The broker of `exec` is using these ports and files.
  const { port, registryPort, httpPort, dataDir, clientFiles, logFile, ...inherited } = execOptions;
  const settings = { ...execOptions.settings };
  const execSettings = collectSettings(execOptions);
  const freePorts: Record<string, number> = {};
  for (const name of [HTTP_PORT, REGISTRY_PORT]) {
    const isOpen = Number(execSettings.get(name)) >= 0;
    if (!isOpen) continue;
    delete settings[name];
    freePorts[name] = 0;
  }
  const hasListeners =
    execOptions.file !== undefined ||
    'listeners' in settings ||
    (execOptions.env && suiteOptions.file === undefined);
  const defaults = { settings: freePorts, ...(hasListeners && { port: 0 }) };
  // A level that was meant for a file would flood the output of the tests.
  if (logFile !== undefined) delete inherited.logLevel;
  return mergeOptions(mergeOptions(defaults, suiteOptions), { ...inherited, settings });
}

/** Both must be valid. Where they disagree, `overrides` wins. */
export function mergeOptions(base: BrokerOptions, overrides: BrokerOptions): BrokerOptions {
  const merged: Record<string, unknown> = { ...base, ...overrides };
  const overridingSettings = stringifySettings('settings', overrides.settings);
  for (const { name, setting } of OPTIONS) {
    const baseValue: unknown = Reflect.get(base, name);
    const override: unknown = Reflect.get(overrides, name);
    if (baseValue === undefined) continue;
    if (override !== undefined) {
      merged[name] = mergeValues(name, baseValue, override);
    } else if (setting !== undefined && overridesSetting(overridingSettings, setting)) {
      // Otherwise `strict: true` would win against `--set ottla.strict=false`.
      delete merged[name];
    }
  }
  return merged;
}

/** Where a list has a name twice, the code that reads the option lets the later item win. */
function mergeValues(name: string, base: unknown, override: unknown): unknown {
  const values = [base, override];
  switch (name) {
    case 'export':
    case 'topics':
      return values.flat();
    case 'users':
      // The application logs in as the first user, so that one comes from `override` too.
      return ([override, ...values] as BrokerOptions['users'][]).flatMap(listUsers);
    case 'settings':
      return Object.fromEntries(
        merge(...(values as object[]).map((settings) => stringifySettings('settings', settings))),
      );
    default:
      return override;
  }
}

const listUsers = (users: BrokerOptions['users']): string[] =>
  Array.from(parseUsers(users), ([name, password]) => (password ? `${name}=${password}` : name));
