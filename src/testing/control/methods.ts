/** The methods of the control port. docs/reference/control-api.md describes them. */
import type { ControlApi, Info } from './api';

/**
 * The names of each method's arguments. A request has them as fields of one JSON object. `OPTIONS`
 * stands for an object with all remaining fields.
 */
export const OPTIONS = '...';

export const METHODS = {
  info: [],
  createTopics: ['topics'],
  produce: ['topic', 'messages', OPTIONS],
  registerSchema: ['subject', 'schema', OPTIONS],
  messages: ['topic', OPTIONS],
  waitForMessages: ['topic', 'count', OPTIONS],
  expectMessages: ['topic', 'count', OPTIONS],
  groups: [OPTIONS],
  waitForGroup: ['group', OPTIONS],
  waitForLag: ['group', 'lag', OPTIONS],
  explain: ['group', OPTIONS],
  requests: [OPTIONS],
  inject: [OPTIONS],
  faultHits: ['id'],
  checkFaults: ['id'],
  startTest: [],
  removeFaults: ['id'],
  faults: [],
  moveLeader: ['topic', 'partition', OPTIONS],
  moveCoordinator: [OPTIONS],
  hold: [OPTIONS],
  waitForHeld: ['id', 'count', OPTIONS],
  release: ['id', OPTIONS],
  rebalance: ['group', OPTIONS],
  redeliver: ['group', OPTIONS],
  startRedelivery: [OPTIONS],
  redeliveries: [OPTIONS],
  startCheck: [OPTIONS],
  continueCheck: ['id', OPTIONS],
  reset: [OPTIONS],
  snapshot: [],
  restore: ['snapshot'],
  advanceTime: ['duration', OPTIONS],
  kill: ['node'],
  restart: ['node'],
  pause: ['node'],
  resume: ['node'],
} satisfies Record<keyof ControlApi, string[]>;

export type MethodName = keyof typeof METHODS;

/** The status of a response if the method has rejected. */
export const STATUS = { wrongArgument: 400, failed: 409, timedOut: 504 } as const;

/** Grows only with a change that can break a client. New methods and fields do not change it. */
export const API_VERSION = 1;

const INFO =
  'brokers bootstrapServers clusterId security env consoleUrl registryUrl waitTimeout'.split(' ');

/** The result of `info`. `broker` is what `startBroker` or `startCluster` returns. */
export function infoOf(broker: object): Info {
  const { version } = require('../../../package.json') as { readonly version: string };
  const fields = INFO.map((field) => [field, Reflect.get(broker, field)]);
  return { apiVersion: API_VERSION, version, ...Object.fromEntries(fields) };
}
