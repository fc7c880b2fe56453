/**
 * The checks for changed settings of brokers, on every listener: whether they can change while
 * brokers run, whether they are safe, and whether this node can work with the new values.
 */

import { splitList } from '../../../base/split-list';
import { changedList } from '../../../controller/requests/alter-configs';
import { Errors } from '../../../protocol/errors';
import { BROKER_SETTINGS } from '../../../settings/broker-settings';
import { findBrokerSetting } from '../../../settings/broker-synonyms';
import { cordonProblem } from '../../../settings/cordoned-dirs';
import { isSettingProblem, parseSetting } from '../../../settings/definition';
import { unsafeDynamicProblem } from '../../../settings/dynamic-limits';
import { listenerPrefix, settingOfListener } from '../../../settings/listener-settings';
import { parseEndpoint } from '../../../settings/listeners';
import type { Services } from '../../services';
import type { Session } from '../../session';
import { bucketsFor, inKafkaOrder } from './kafka-order';
import {
  APPEND,
  type ConfigChange,
  DELETE,
  invalidRequest,
  type Outcome,
  SET,
  SUBTRACT,
} from './requested-change';

type ConfigValues = ReadonlyMap<string, string>;

/**
 * An empty name stands for all brokers. Only a controller accepts changes for other nodes. It does
 * not know their properties and files, so each node checks these again when it applies the changes.
 */
export function brokerConfigError(
  name: string,
  changes: readonly ConfigChange[],
  { listenerType, isForwarded }: Session,
  services: Services,
): Outcome | undefined {
  const { nodeId } = services;
  const isOneBroker = name !== '';
  if (isOneBroker && !/^[+-]?[0-9]+$/.test(name)) {
    return invalidRequest(`'${name}' is not a node id: use a number, or '' for all brokers.`);
  }
  const isForOther = isOneBroker && Number(name) !== nodeId;
  if (isForOther && listenerType !== 'controller') {
    return invalidRequest(`This is broker ${nodeId}: send the change to broker ${name}.`);
  }
  const operationError = changes.map(errorOfOperation).find((error) => error !== undefined);
  if (operationError !== undefined) return operationError;
  const isIncremental = changes.some(({ configOperation }) => configOperation !== undefined);
  const existing = isIncremental ? validSettings(name, services) : new Map<string, string>();
  const all = changed(existing, changes);
  let message = updateProblem(all, isOneBroker);
  // A broker that forwards a request has compared it with its own properties and files.
  if (!isForwarded) {
    message ??= isForOther
      ? otherNodeProblem(name, all, services)
      : applyProblem(all, new Set(changes.map((change) => change.name)), isOneBroker, services);
  }
  return message === undefined ? undefined : invalidRequest(message);
}

/** A controller knows the listeners of another node from its registration. */
function otherNodeProblem(
  name: string,
  all: ConfigValues,
  { image }: Services,
): string | undefined {
  const id = Number(name);
  const nodes = [image().broker(id), image().controllers.get(id)];
  const listeners = nodes.flatMap((node) => node?.endpoints ?? []).map((one) => one.name);
  const before = image().configOf({ type: 'broker', name });
  return fixedListenerProblem(all, (name) => before.get(name) === all.get(name), listeners);
}

function errorOfOperation({ name, configOperation = SET }: ConfigChange): Outcome | undefined {
  if (configOperation < SET || configOperation > SUBTRACT) {
    return invalidRequest(`Unknown operations type ${configOperation}`);
  }
  const definition = BROKER_SETTINGS.get(name);
  if (configOperation < APPEND || definition?.type === 'list') return undefined;
  const operation = configOperation === APPEND ? 'APPEND' : 'SUBTRACT';
  const errorMessage =
    definition === undefined
      ? `Unknown config name: ${name}`
      : `${operation} works only on lists, and ${name} is not one: use SET.`;
  return { errorCode: Errors.INVALID_CONFIG, errorMessage };
}

/** Like Kafka, ignore existing values that are invalid. */
function validSettings(name: string, { image }: Services): ConfigValues {
  const existing = image().configOf({ type: 'broker', name });
  return new Map(
    [...existing].filter((setting) => updateProblem(new Map([setting]), name !== '') === undefined),
  );
}

function changed(existing: ConfigValues, changes: readonly ConfigChange[]): ConfigValues {
  const all = new Map(existing);
  for (const { name, value, configOperation = SET } of changes) {
    if (configOperation === DELETE || value === null) {
      all.delete(name);
    } else if (configOperation === SET) {
      all.set(name, value);
    } else {
      const before = all.get(name) ?? BROKER_SETTINGS.get(name)?.default ?? '';
      const operation = configOperation === APPEND ? 'APPEND' : 'SUBTRACT';
      all.set(name, changedList(operation, before, value));
    }
  }
  return all;
}

/** These can only change for a single listener, with the prefix `listener.name.<name>.`. */
const ONLY_FOR_LISTENERS = new Set([
  'ssl.key.password',
  'ssl.keystore.certificate.chain',
  'ssl.keystore.key',
  'ssl.keystore.location',
  'ssl.keystore.password',
  'ssl.keystore.type',
  'ssl.truststore.certificates',
  'ssl.truststore.location',
  'ssl.truststore.password',
  'ssl.truststore.type',
]);

/** Why the settings cannot be changed while brokers run, or a value is invalid. */
function updateProblem(settings: ConfigValues, isOneBroker: boolean): string | undefined {
  const names = [...settings.keys()];
  const isFixed = (name: string): boolean =>
    BROKER_SETTINGS.has(name) && BROKER_SETTINGS.get(name)?.update === undefined;
  const fixed = names.filter(isFixed);
  // Kafka's ConfigCommandIntegrationTest compares this message.
  if (fixed.length > 0) return `Cannot update these configs dynamically: ${listOf(fixed)}`;
  const general = names.filter((name) => ONLY_FOR_LISTENERS.has(name));
  if (general.length > 0) {
    return `Set ${listOf(general)} for one listener, with the prefix listener.name.<listener>.`;
  }
  for (const [name, value] of settings) {
    const problem = unsafeDynamicProblem(name, value) ?? valueProblem(name, value);
    if (problem !== undefined) return problem;
  }
  const ofOneBroker = isOneBroker ? [] : names.filter(isPerBroker);
  if (ofOneBroker.length === 0) return undefined;
  return `${listOf(ofOneBroker)} cannot be a default for all brokers: name one broker by its id.`;
}

function valueProblem(name: string, value: string): string | undefined {
  const definition = findBrokerSetting(name);
  if (definition === undefined) return undefined;
  const parsed = parseSetting(definition, value);
  if (isSettingProblem(parsed)) return parsed.message;
  const isLimit = ['max.connections', 'max.connection.creation.rate'].includes(definition.name);
  return isLimit && parsed === 0 ? `Invalid ${definition.name} ${value}` : undefined;
}

/** The only settings of single listeners that can be the same for all brokers. */
const LISTENER_LIMITS = ['max.connections', 'max.connection.creation.rate', 'num.network.threads'];

function isPerBroker(name: string): boolean {
  const ofListener = settingOfListener(name);
  if (ofListener !== undefined) return !LISTENER_LIMITS.includes(ofListener);
  return BROKER_SETTINGS.get(name)?.update === 'per-broker';
}

const listOf = (names: readonly string[]): string => {
  const sorted = inKafkaOrder(
    names.map((name) => ({ name })),
    bucketsFor(names.length),
  );
  return `[${sorted.map(({ name }) => name).join(', ')}]`;
};

/** Thread counts can at most be doubled or halved in one change. */
const THREADS = [
  'background.threads',
  'log.cleaner.threads',
  'num.io.threads',
  'num.network.threads',
  'num.recovery.threads.per.data.dir',
  'num.replica.fetchers',
  'remote.log.manager.copier.thread.pool.size',
  'remote.log.manager.expiration.thread.pool.size',
  'remote.log.manager.follower.thread.pool.size',
  'remote.log.reader.threads',
];

/** Why this node could not work with the new settings. `requested` are those in the request. */
function applyProblem(
  changes: ConfigValues,
  requested: ReadonlySet<string>,
  isOneBroker: boolean,
  { image, nodeId, settings, listeners }: Services,
): string | undefined {
  const ofBroker = isOneBroker
    ? changes
    : image().configOf({ type: 'broker', name: String(nodeId) });
  const ofCluster = isOneBroker ? image().configOf({ type: 'broker', name: '' }) : changes;
  const after = (name: string): string =>
    ofBroker.get(name) ?? ofCluster.get(name) ?? settings.staticString(name) ?? '';
  const before = (name: string): string =>
    settings.currentString(name) ?? settings.staticString(name) ?? '';
  // A comparison with a password in the properties would let the client guess it.
  const stored = image().configOf({ type: 'broker', name: isOneBroker ? String(nodeId) : '' });
  const isUnchanged = (name: string): boolean =>
    stored.get(name) === after(name) ||
    (findBrokerSetting(name)?.type !== 'password' && before(name) === after(name));
  const next = settings.withDynamic(ofBroker, ofCluster);
  for (const [name, problem] of next.rejectedDynamic) if (requested.has(name)) return problem;
  const open = settings.get('listeners').map((text) => parseEndpoint('listeners', text).name);
  const listenerProblem =
    listeners.problemOf(next) ?? fixedListenerProblem(changes, isUnchanged, open);
  if (listenerProblem !== undefined) return listenerProblem;
  for (const name of THREADS) {
    const problem = threadsProblem(name, Number(before(name)), Number(after(name)));
    if (problem !== undefined) return problem;
  }
  const hasOverrides = after('max.connections.per.ip.overrides').trim() !== '';
  if (Number(after('max.connections.per.ip')) === 0 && !hasOverrides) {
    return (
      'max.connections.per.ip=0 would lock out all clients: ' +
      'allow some addresses in max.connections.per.ip.overrides.'
    );
  }
  return cordonProblem(
    splitList(after('cordoned.log.dirs')),
    splitList(after('log.dirs') || after('log.dir')),
  );
}

/** An open listener can only change its certificates and limits. */
function fixedListenerProblem(
  changes: ConfigValues,
  isUnchanged: (name: string) => boolean,
  listeners: readonly string[],
): string | undefined {
  for (const name of listeners) {
    const fixed = [...changes.keys()].find((setting) => {
      const ofListener = settingOfListener(setting) ?? '';
      const canChange = ONLY_FOR_LISTENERS.has(ofListener) || LISTENER_LIMITS.includes(ofListener);
      return setting.startsWith(listenerPrefix(name)) && !canChange && !isUnchanged(setting);
    });
    if (fixed === undefined) continue;
    return `${fixed} cannot change on an open listener: set it in the properties and restart.`;
  }
  return undefined;
}

function threadsProblem(name: string, before: number, after: number): string | undefined {
  if (before === after) return undefined;
  if (before === 0) return `${name} is 0: change it in the properties and restart.`;
  const [min, max] = [Math.max(1, Math.floor(before / 2)), before * 2];
  if (after >= min && after <= max) return undefined;
  return `${name} cannot go from ${before} to ${after} in one step: choose ${min} to ${max}.`;
}
