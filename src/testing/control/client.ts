/**
 * The client of the control port, behind `connectBroker`. Its methods come from the generated
 * `method-table.ts`. A helper needs code here only if its arguments or its result are not JSON.
 */
import { errorMessage } from '../../base/system-error';
import { postLocally } from '../../platform/network/local-post';
import { environmentVariable } from '../../platform/process/host-process';
import { createMethods, type Dispatch, type MethodName } from '../declarations';
import { checkGuarantee } from '../delivery/check-steps';
import type { DeliveryHelpers } from '../delivery/types';
import {
  check,
  checkFields,
  checkObject,
  isObject,
  MILLISECONDS,
  NAME,
  readTimeoutVariable,
  rule,
  toJson,
} from '../helpers/arguments';
import { stringifySchema } from '../helpers/encoding';
import { stringifyExactly } from '../helpers/exact-json';
import { createFaultHandle, createHoldHandle } from '../helpers/fault-handle';
import type { TestHelpers } from '../helpers/types';
import { StateError, TimeoutError, type TimeoutParts } from '../helpers/wait';
import { METHODS } from '../method-table';
import { PLUMBING, type WithPlumbing } from '../plumbing';
import type { StateHelpers } from '../state/types';
import type { BrokerControls, ClientSecurity } from '../types';
import type { Info } from './api';
import { API_VERSION, type Fields, STATUS } from './methods';
import { createMessageHelpers } from './remote-messages';

/** A broker or cluster in another process. */
export interface RemoteBroker
  extends TestHelpers,
    StateHelpers,
    DeliveryHelpers,
    BrokerControls,
    WithPlumbing {
  /** `host:port` of each broker: the `brokers` option of KafkaJS. */
  readonly brokers: string[];
  /** All addresses as one string: the `bootstrap.servers` option of other clients. */
  readonly bootstrapServers: string;
  /** The id that clients see in the cluster's metadata. */
  readonly clusterId: string;
  /** Environment variables for the application, such as `KAFKA_BOOTSTRAP_SERVERS`. */
  readonly env: Readonly<Record<string, string>>;
  /** The link to the web console, if the broker has one. */
  readonly consoleUrl?: string | undefined;
  /** The URL of the schema registry, if there is one. `env` has it as `SCHEMA_REGISTRY_URL`. */
  readonly registryUrl?: string | undefined;
  /** The default `timeout` of the helpers, in milliseconds. */
  readonly waitTimeout: number;
  /** The passwords and the certificate that clients need to connect. */
  readonly security: ClientSecurity;
}

/** The options of `connectBroker`. */
export interface ConnectOptions {
  /** The broker's `controlToken`. By default, the environment variable `OTTLA_TOKEN`. */
  readonly token?: string | undefined;
  /**
   * The default `timeout` of the helpers, in milliseconds. By default, this process's variable
   * `OTTLA_WAIT_TIMEOUT`, or else the default of the broker.
   */
  readonly waitTimeout?: number | undefined;
}

interface Endpoint {
  readonly url: string;
  readonly token: string;
}

/** The result of `/info` also has the options for KafkaJS, which only this client uses. */
type InfoResponse = Info & { readonly security: ClientSecurity };

/** No control port has answered. `runners/test-checks.ts` recognizes this error by its name. */
class NoResponseError extends Error {
  override readonly name = 'NoResponseError';
}

/** The broker gives these methods a longer default than `waitTimeout`. */
const LONG_WAIT_METHODS: readonly MethodName[] = ['rebalance', 'redeliver', 'startCheck'];
/** Errors name the helper that the test has called, and not the internal method behind it. */
const PUBLIC_NAMES: Partial<Record<MethodName, string>> = {
  waitForHeld: 'waitForRequests',
  startCheck: 'checkGuarantee',
};
const CONTROL_URL = rule(
  'the controlUrl of startBroker({ control: true }) or OTTLA_URL, like http://127.0.0.1:4000',
  (value) => typeof value === 'string' && value.startsWith('http://'),
);
const CONTROL_TOKEN = rule('controlToken or OTTLA_TOKEN', Boolean);

/** Checks that the port responds and speaks this version of the API, and returns its helpers. */
export async function connect(
  url: string | undefined,
  options: ConnectOptions,
): Promise<RemoteBroker> {
  const endpoint = parseEndpoint(url, options);
  const { apiVersion, version, ...info } = (await send(endpoint, 'info', {})) as InfoResponse;
  if (apiVersion !== API_VERSION) {
    throw new Error(
      `connectBroker needs version ${API_VERSION} of the control API, but ottla ${version} at ` +
        `${endpoint.url} has version ${apiVersion}. Use the same version of ottla for both.`,
    );
  }

  const waitTimeout = options.waitTimeout ?? readTimeoutVariable() ?? info.waitTimeout;
  return { ...info, waitTimeout, ...createRemoteMethods(endpoint, waitTimeout) };
}

function parseEndpoint(url: string | undefined, options: ConnectOptions): Endpoint {
  check('connectBroker', 'url', url, CONTROL_URL);
  checkFields('connectBroker', 'options', options, { token: NAME, waitTimeout: MILLISECONDS });
  const token = options.token ?? environmentVariable('OTTLA_TOKEN');
  check('connectBroker', 'options.token', token, CONTROL_TOKEN);
  // The checks have rejected undefined, but they do not narrow the types.
  return { url: String(url).replace(/\/$/, ''), token: String(token) };
}

function createRemoteMethods(
  endpoint: Endpoint,
  waitTimeoutMs: number,
): Omit<RemoteBroker, keyof Info> {
  const call: Dispatch = async (method, args) => {
    const fields = toFields(method, args);
    // The broker cannot check this: JSON drops a mistyped field whose value is undefined, and the
    // filter would then match everything.
    if (method === 'requests' || method === 'inject' || method === 'hold') {
      loadFilters().checkFilter(method, fields);
    }
    const usesWaitTimeout = METHODS[method].hasTimeout && !LONG_WAIT_METHODS.includes(method);
    if (usesWaitTimeout && fields.timeout === undefined) fields.timeout = waitTimeoutMs;
    return await send(endpoint, method, fields);
  };

  const helpers = {
    ...createMethods('TestHelpers', call),
    ...createMethods('DeliveryHelpers', call),
    ...createMethods('StateHelpers', call),
    ...createMethods('BrokerControls', call),
  };
  const plumbing = {
    ...createMethods('HelperCalls', call),
    ...createMethods('DeliveryCalls', call),
  };
  const allMethods = { ...helpers, ...plumbing };

  return {
    ...helpers,
    ...createMessageHelpers(call, waitTimeoutMs),
    registerSchema: async (subject, schema, options) =>
      await helpers.registerSchema(subject, stringifySchema(schema), options),
    waitForIdle: async (...args: unknown[]) =>
      await helpers.waitForIdle(loadFilters().parseWaitForIdleArguments(args)),
    inject: (fault) => createFaultHandle(helpers.inject(fault), allMethods),
    hold: (filter) => createHoldHandle(helpers.hold(filter), allMethods),
    checkGuarantee: (options) => checkGuarantee(plumbing, options),
    [PLUMBING]: plumbing,
  };
}

/** This module defines all of Kafka's APIs, which would double the time to load the client. */
function loadFilters(): typeof import('../helpers/filters') {
  return require('../helpers/filters');
}

function toPublicName(method: MethodName): string {
  return PUBLIC_NAMES[method] ?? method;
}

/** Names the arguments of a call, and merges them with its options. `toArguments` reverses it. */
function toFields(method: MethodName, args: readonly unknown[]): Fields {
  const { parameters, hasOptions } = METHODS[method];
  const fields = Object.fromEntries(parameters.map((name, index) => [name, args[index]]));
  const options = args[parameters.length];
  if (!hasOptions || options === undefined) return fields;

  const publicName = toPublicName(method);
  checkObject(publicName, 'options', options);
  // In the body, such an option would replace the argument with the same name.
  const clashingName = Object.keys(options).find((name) => Object.hasOwn(fields, name));
  if (clashingName !== undefined) {
    throw new TypeError(`${publicName}: '${clashingName}' is unknown in options.`);
  }
  return { ...fields, ...options };
}

/** Sends one request, and turns the status of a failure back into the helper's type of error. */
async function send(endpoint: Endpoint, method: MethodName, fields: Fields): Promise<unknown> {
  const publicName = toPublicName(method);
  // Messages have been validated already, and can contain null and raw JSON.
  const json = method === 'produce' ? stringifyExactly(fields) : toJson(publicName, fields);
  const { status, body } = await postJson(endpoint, method, json);
  // A method without a result responds with null.
  if (status === 200) return body ?? undefined;

  const message =
    readString(body, 'error') ?? `${publicName}: ${endpoint.url} responded with status ${status}.`;
  switch (status) {
    case STATUS.invalidArgument:
      throw new TypeError(message);
    case STATUS.timedOut:
      throw isTimeoutBody(body) ? new TimeoutError(body) : new Error(message);
    case STATUS.failed:
      throw new StateError(message, readString(body, 'lastState'));
    default:
      throw new Error(message);
  }
}

function readString(body: unknown, field: string): string | undefined {
  const value = isObject(body) ? body[field] : undefined;
  return typeof value === 'string' ? value : undefined;
}

function isTimeoutBody(body: unknown): body is TimeoutParts {
  return ['call', 'outcome', 'lastState'].every((field) => readString(body, field) !== undefined);
}

/** A body that is not JSON counts as no response, because another server must have sent it. */
async function postJson(
  { url, token }: Endpoint,
  method: MethodName,
  json: string,
): Promise<{ status: number; body: unknown }> {
  try {
    const { status, text } = await postLocally(`${url}/${method}`, token, json);
    return { status, body: JSON.parse(text) };
  } catch (cause) {
    throw new NoResponseError(
      `Cannot reach ottla's control port at ${url}: ${errorMessage(cause)}. ` +
        'Is the broker still running?',
      { cause },
    );
  }
}
