/** Validates the options of a test broker, in the same way at each entry point. */
import { ArgumentError } from '../../base/argument-error';
import {
  BOOLEAN,
  check,
  checkFields,
  isArrayOf,
  isObject,
  MILLISECONDS,
  NAME,
  OBJECT,
  oneOf,
  type Rule,
  rule,
} from '../helpers/arguments';
import {
  type EntryPoint,
  listOptions,
  OPTIONS,
  type OptionDefinition,
  type OptionType,
  PORT_RANGE,
} from './table';
import type { BrokerOptions } from './types';

export const ENTRY_POINT_NAMES: Readonly<Record<EntryPoint, string>> = {
  startBroker: 'startBroker()',
  startCluster: 'startCluster()',
  command: 'ottla exec',
  runner: 'test runners',
};

/** The size of a cluster of `startCluster()` without the option `nodes`. */
export const DEFAULT_CLUSTER_NODES = 3;

const inRange = ({ min, max }: typeof PORT_RANGE): Rule =>
  rule(
    `an integer from ${min} to ${max}`,
    (value) => Number.isInteger(value) && Number(value) >= min && Number(value) <= max,
  );

const STRINGS = rule('an array of non-empty strings', (value) => isArrayOf(NAME, value));

const RULES: Readonly<Record<OptionType, Rule>> = {
  boolean: BOOLEAN,
  integer: rule('an integer', Number.isSafeInteger),
  duration: MILLISECONDS,
  string: NAME,
  path: NAME,
  ports: rule('a number from 0 to 65535, or one for each node', (value) =>
    isArrayOf(inRange(PORT_RANGE), [value].flat()),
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

function chooseRule({ type, range, choices }: OptionDefinition): Rule {
  if (range !== undefined) return inRange(range);
  return choices === undefined ? RULES[type] : oneOf(choices);
}

/** The name with which an error starts. */
const chooseErrorPrefix = (entryPoint: EntryPoint): string =>
  entryPoint === 'command' || entryPoint === 'runner' ? 'ottla' : entryPoint;

/** Throws an ArgumentError that names an option which is unknown, misplaced or invalid. */
export function checkOptions(entryPoint: EntryPoint, options: unknown): void {
  const caller = chooseErrorPrefix(entryPoint);
  check(caller, 'options', options, OBJECT);
  for (const { name, entryPoints } of OPTIONS) {
    if (entryPoints.includes(entryPoint) || !Object.hasOwn(options as object, name)) continue;
    const places = entryPoints.map((place) => ENTRY_POINT_NAMES[place]).join(', ');
    throw new ArgumentError(`${caller}: the option '${name}' is only for ${places}.`);
  }
  const rules = listOptions(entryPoint).map((option) => [option.name, chooseRule(option)]);
  checkFields(caller, 'options', options, Object.fromEntries(rules));
}

/** Throws an ArgumentError if one of these valid options would keep another from taking effect. */
export function checkCombination(entryPoint: EntryPoint, options: BrokerOptions): void {
  const defaultNodes = entryPoint === 'startCluster' ? DEFAULT_CLUSTER_NODES : undefined;
  const conflict = findConflict(options, options.nodes ?? defaultNodes);
  if (conflict !== undefined)
    throw new ArgumentError(`${chooseErrorPrefix(entryPoint)}: ${conflict}`);
}

function findConflict(options: BrokerOptions, nodes: number | undefined): string | undefined {
  const { controllers, registry, registryPort, registryUrl } = options;
  if (controllers !== undefined && (nodes === undefined || controllers > nodes)) {
    return `with ${controllers} 'controllers', set 'nodes' to at least ${controllers}.`;
  }
  if (registryUrl !== undefined && (registry === true || registryPort !== undefined)) {
    return "'registryUrl' cannot be combined with the built-in registry.";
  }
  if (registry === false && registryPort !== undefined) {
    return "'registryPort' runs a schema registry, but 'registry' is false.";
  }
  if (options.onLog !== undefined && options.logFile !== undefined) {
    return "the log goes either to 'onLog' or to 'logFile'.";
  }
  if (options.onLog !== undefined && options.logLevel === undefined) {
    return "'onLog' needs a 'logLevel'.";
  }
  if (options.shared && options.resetBeforeEach) {
    return (
      "remove the option 'shared' or 'resetBeforeEach': " +
      'a reset would delete the data of tests that run in other workers.'
    );
  }
  return findPortConflict([options.port ?? 0].flat(), nodes ?? 1);
}

function findPortConflict(ports: readonly number[], nodes: number): string | undefined {
  if (ports.length === 1) {
    const highest = PORT_RANGE.max + 1 - nodes;
    if (ports.every((port) => port <= highest)) return undefined;
    return `with ${nodes} nodes, 'port' must be a number from 0 to ${highest}, not ${ports}.`;
  }
  const fixedPorts = ports.filter((port) => port !== 0);
  if (ports.length === nodes && new Set(fixedPorts).size === fixedPorts.length) return undefined;
  return `'port' needs one port, or a different one for each of ${nodes} 'nodes', not [${ports}].`;
}
