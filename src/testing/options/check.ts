/** Validates the options of a test broker, in the same way at each entry point. */

import { ANY_FREE_PORT } from '../../base/addresses';
import { ArgumentError } from '../../base/argument-error';
import { formatText, type Text } from '../../base/language';
import { OperatorError } from '../../base/operator-error';
import { closestSetting } from '../../settings/closest-setting';
import { overridesSetting } from '../../settings/merge';
import { isKnownSetting, type Properties } from '../../settings/settings';
import {
  BOOLEAN,
  checkFields,
  checkObject,
  isArrayOf,
  isObject,
  MILLISECONDS,
  NAME,
  oneOf,
  type Rule,
  rule,
} from '../helpers/arguments';
import {
  type EntryPoint,
  type IntegerRange,
  listOptions,
  OPTIONS,
  type OptionDefinition,
  type OptionType,
  PORT_RANGE,
} from './table';
import type { BrokerOptions } from './types';
import { listPorts, stringifySettings } from './values';

/** How errors and the generated documents refer to each entry point. */
export const ENTRY_POINT_NAMES: Readonly<Record<EntryPoint, string>> = {
  startBroker: 'startBroker()',
  startCluster: 'startCluster()',
  command: 'ottla exec',
  runner: 'test runners',
};

/** The size of a cluster of `startCluster()` without the option `nodes`. */
export const DEFAULT_CLUSTER_NODES = 3;

const PORT = createRangeRule(PORT_RANGE);
const STRINGS = rule('an array of non-empty strings', (value) => isArrayOf(NAME, value));

const RULES_BY_TYPE: Readonly<Record<OptionType, Rule>> = {
  boolean: BOOLEAN,
  integer: rule('an integer', Number.isSafeInteger),
  duration: MILLISECONDS,
  string: NAME,
  path: NAME,
  ports: rule(`a number from 0 to ${PORT_RANGE.max}, or one for each node`, (value) =>
    isArrayOf(PORT, [value].flat()),
  ),
  list: STRINGS,
  lines: STRINGS,
  topics: rule("an array like ['orders:6']", Array.isArray),
  users: rule("names like ['alice'], or passwords by name", (value) =>
    isArrayOf(NAME, isObject(value) ? Object.values(value) : value),
  ),
  settings: rule("an object like { 'num.partitions': 3 }", isObject),
  reset: rule(
    'true, false or the options of reset()',
    (value) => typeof value === 'boolean' || isObject(value),
  ),
  callback: rule('a function', (value) => typeof value === 'function'),
};

/** Checks each option by itself. Throws an ArgumentError if it is unknown, misplaced or invalid. */
export function checkOptions(entryPoint: EntryPoint, options: unknown): void {
  const caller = chooseErrorPrefix(entryPoint);
  checkObject(caller, 'options', options);

  for (const { name, entryPoints } of OPTIONS) {
    // Like an unknown option, a misplaced one is an error even if its value is undefined.
    if (Object.hasOwn(options, name) && !entryPoints.includes(entryPoint)) {
      const places = entryPoints.map((entry) => ENTRY_POINT_NAMES[entry]).join(', ');
      throw new ArgumentError(`${caller}: the option '${name}' is only for ${places}.`);
    }
  }

  const rules = listOptions(entryPoint).map((option) => [option.name, chooseRule(option)]);
  checkFields(caller, 'options', options, Object.fromEntries(rules));
}

/**
 * Checks that options which have passed `checkOptions` fit together. Throws an ArgumentError if one
 * would keep another from taking effect, and an OperatorError for an unknown setting.
 */
export function checkCombination(entryPoint: EntryPoint, options: BrokerOptions): void {
  const defaultNodeCount = entryPoint === 'startCluster' ? DEFAULT_CLUSTER_NODES : undefined;
  const nodeCount = options.nodes ?? defaultNodeCount;
  const settings = stringifySettings('settings', options.settings);
  checkSettingNames(settings);
  const conflict =
    findConflict(options, nodeCount) ?? findOverriddenSetting(options, settings, nodeCount ?? 1);
  if (conflict !== undefined) {
    throw new ArgumentError(
      (language) => `${chooseErrorPrefix(entryPoint)}: ${formatText(conflict, language)}`,
    );
  }
}

/** This is stricter than for a properties file, which can contain the settings of plug-ins. */
function checkSettingNames(settings: Properties): void {
  const name = [...settings.keys()].find((candidate) => !isKnownSetting(candidate));
  if (name === undefined) return;
  throw new OperatorError(
    `Unknown broker setting '${name}'. The closest match is '${closestSetting(name)}'.`,
  );
}

function chooseErrorPrefix(entryPoint: EntryPoint): string {
  return entryPoint === 'command' || entryPoint === 'runner' ? 'ottla' : entryPoint;
}

function chooseRule({ type, range, choices }: OptionDefinition): Rule {
  if (range !== undefined) return createRangeRule(range);
  if (choices !== undefined) return oneOf(choices);
  return RULES_BY_TYPE[type];
}

function createRangeRule({ min, max }: IntegerRange): Rule {
  return rule(
    `an integer from ${min} to ${max}`,
    (value) => Number.isInteger(value) && Number(value) >= min && Number(value) <= max,
  );
}

/** Describes the first conflict, if any. `nodeCount` is undefined if no cluster was requested. */
function findConflict(options: BrokerOptions, nodeCount: number | undefined): Text | undefined {
  const { controllers, registry, registryPort, registryUrl } = options;
  if (controllers !== undefined && (nodeCount === undefined || controllers > nodeCount)) {
    return `with ${controllers} 'controllers', set 'nodes' to at least ${controllers}.`;
  }
  if (registryUrl !== undefined && (registry === true || registryPort !== undefined)) {
    return (language) =>
      `'${language.formatName('registryUrl')}' cannot be combined with the built-in registry.`;
  }
  if (registry === false && registryPort !== undefined) {
    return (language) =>
      `'${language.formatName('registryPort')}' runs a schema registry, but 'registry' is false.`;
  }
  if (options.process && options.onLog !== undefined) {
    return "a child process cannot call 'onLog'. Use 'logFile'.";
  }
  if (options.onLog !== undefined && options.logFile !== undefined) {
    return "the log goes either to 'onLog' or to 'logFile'.";
  }
  if (options.onLog !== undefined && options.logLevel === undefined) {
    return "'onLog' needs a 'logLevel'.";
  }
  if (options.process && options.control === false) {
    return "'process' needs the control port, but 'control' is false.";
  }
  if ((nodeCount ?? 1) > 1 && (options.host ?? options.advertisedHost) !== undefined) {
    return ({ formatName }) =>
      `with several nodes, the host is localhost: remove '${formatName('host')}' and ` +
      `'${formatName('advertisedHost')}'.`;
  }
  if (options.shared && options.resetBeforeEach) {
    return (
      "remove the option 'shared' or 'resetBeforeEach': " +
      'a reset would delete the data of tests that run in other workers.'
    );
  }
  return findPortConflict(listPorts(options), nodeCount ?? 1);
}

/** Describes the first entry of `settings` that an option would replace, if any. */
function findOverriddenSetting(
  options: BrokerOptions,
  settings: Properties,
  nodeCount: number,
): Text | undefined {
  // Port 0 stays possible, because that is how a suite inherits the listeners of `ottla exec`.
  const hasFixedPort = listPorts(options).some((port) => port !== ANY_FREE_PORT);
  const hasAddress = hasFixedPort || (options.host ?? options.advertisedHost) !== undefined;
  if (hasAddress && settings.has('listeners')) {
    return ({ formatName }) =>
      `with the setting listeners, remove '${formatName('port')}', '${formatName('host')}' and ` +
      `'${formatName('advertisedHost')}'.`;
  }
  if (!overridesSetting(settings, 'log.dirs')) return undefined;
  if (nodeCount > 1) return 'each node of a cluster has its own directory: remove log.dirs.';
  if (options.dataDir === undefined) return undefined;
  return ({ formatName }) => `remove either '${formatName('dataDir')}' or the setting log.dirs.`;
}

function findPortConflict(ports: readonly number[], nodeCount: number): string | undefined {
  const [port] = ports;
  if (port === undefined) return undefined;
  if (ports.length === 1) {
    // The other nodes count up from this port, and the last one needs a valid port too.
    const maxPort = PORT_RANGE.max + 1 - nodeCount;
    if (port <= maxPort) return undefined;
    return `with ${nodeCount} nodes, 'port' must be a number from 0 to ${maxPort}, not ${port}.`;
  }

  const fixedPorts = ports.filter((nodePort) => nodePort !== ANY_FREE_PORT);
  const areDistinct = new Set(fixedPorts).size === fixedPorts.length;
  if (ports.length === nodeCount && areDistinct) return undefined;
  return (
    `'port' needs one port, or a different one for each of ${nodeCount} 'nodes', ` +
    `not [${ports}].`
  );
}
