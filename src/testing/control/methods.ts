/**
 * The conventions that the control port and its clients share. A call is `POST /<method>`, with
 * the arguments as the fields of one JSON object. docs/reference/control-api.md has the details.
 */
import { ArgumentError } from '../../base/argument-error';
import type { MethodName } from '../declarations';
import { METHODS } from '../method-table';
import type { Info } from './api';

/** Incremented only for breaking changes. New methods and fields do not change it. */
export const API_VERSION = 1;

/** The header in which a caller names its programming language, for the messages of errors. */
export const LANGUAGE_HEADER = 'Ottla-Language';

/** The HTTP status for each way in which a method can reject. */
export const STATUS = { invalidArgument: 400, failed: 409, timedOut: 504 } as const;

/** The parsed body of a request. Its symbol keys are internal options, such as KEEP_BYTES. */
export type Fields = Record<string | symbol, unknown>;

/** The properties of a broker or cluster that `/info` reports. */
export interface BrokerInfo
  extends Pick<Info, 'bootstrapServers' | 'clusterId' | 'security' | 'env' | 'waitTimeout'> {
  readonly brokers: readonly string[];
  readonly consoleUrl?: string | undefined;
  readonly registryUrl?: string | undefined;
}

/**
 * Turns the fields of a request into the arguments of its method. The fields that name no
 * parameter become the options. Throws ArgumentError if the method has no options to take them.
 */
export function toArguments(method: MethodName, fields: Fields): unknown[] {
  const { parameters, hasOptions } = METHODS[method];
  const args = parameters.map((name) => fields[name]);
  const options = { ...fields };
  for (const name of parameters) delete options[name];
  if (hasOptions) return [...args, options];

  const [unknownField] = Object.keys(options);
  if (unknownField === undefined) return args;
  const validFields = parameters.join(', ') || 'no arguments';
  throw new ArgumentError(
    (language) =>
      `${language.formatName(method)}: '${unknownField}' is unknown. It takes ${validFields}.`,
  );
}

/** Builds the result of `/info` from what `startBroker` or `startCluster` has returned. */
export function buildInfo(broker: BrokerInfo): Info {
  const { version }: { version: string } = require('../../../package.json');
  const { brokers, bootstrapServers, clusterId, security, env, waitTimeout } = broker;
  const info: Info = {
    apiVersion: API_VERSION,
    version,
    brokers: [...brokers],
    bootstrapServers,
    clusterId,
    security,
    env,
    waitTimeout,
  };
  if (broker.consoleUrl !== undefined) info.consoleUrl = broker.consoleUrl;
  if (broker.registryUrl !== undefined) info.registryUrl = broker.registryUrl;
  return info;
}
