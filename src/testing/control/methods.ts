/** The methods of the control port. docs/reference/control-api.md describes them. */
import { HELPER_METHODS, OPTIONS } from '../helpers/methods';
import type { ControlApi, Info } from './api';

export { OPTIONS };

/** The names of each method's arguments. A request has them as fields of one JSON object. */
export const METHODS = {
  info: [],
  createTopics: ['topics'],
  ...HELPER_METHODS,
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
export const STATUS = { invalidArgument: 400, failed: 409, timedOut: 504 } as const;

/** Incremented only for breaking changes. New methods and fields do not change it. */
export const API_VERSION = 1;

const INFO =
  'brokers bootstrapServers clusterId security env consoleUrl registryUrl waitTimeout'.split(' ');

/** The result of `info`. `broker` is what `startBroker` or `startCluster` returns. */
export function infoOf(broker: object): Info {
  const { version } = require('../../../package.json') as { readonly version: string };
  const fields = INFO.map((field) => [field, Reflect.get(broker, field)]);
  return { apiVersion: API_VERSION, version, ...Object.fromEntries(fields) };
}
