/** The client of the control port, behind `connectBroker`. */
import { inTurns } from '../../base/steps';
import { errorMessage } from '../../base/system-error';
import { keepProcessAlive } from '../../platform/clock/keep-alive';
import { nodeClock } from '../../platform/clock/node-clock';
import { postLocally } from '../../platform/network/local-post';
import { environmentVariable } from '../../platform/process/host-process';
import { checkGuarantee } from '../delivery/check-steps';
import type { DeliveryHelpers } from '../delivery/types';
import {
  check,
  checkFields,
  MILLISECONDS,
  NAME,
  OBJECT,
  rule,
  timeoutFromEnv,
  toJson,
} from '../helpers/arguments';
import type { ReadMessage } from '../helpers/decoded';
import { encodeMessages, schemaChoices, stringifySchema } from '../helpers/encoding';
import { RawJson, stringifyExactly } from '../helpers/exact-json';
import { faultHandle, holdHandle } from '../helpers/fault-handle';
import { checkFilter, waitForIdleOptions } from '../helpers/filters';
import {
  checkMessagesOptions,
  expectMessages,
  type MessageSource,
  mapContents,
  readOptions,
  selectMessages,
  waitForMessages,
} from '../helpers/messages';
import type { ExpectOptions, MessagesOptions, TestHelpers } from '../helpers/types';
import { NotReadyError, TimeoutError } from '../helpers/wait';
import { type FlatBroker, hidePlumbing, type WithPlumbing } from '../plumbing';
import type { StateHelpers } from '../state/types';
import type { ClientSecurity, TopicOptions } from '../types';
import { API_VERSION, METHODS, type MethodName, OPTIONS, STATUS } from './methods';

/** A broker or cluster in another process. */
export interface RemoteBroker extends TestHelpers, StateHelpers, DeliveryHelpers, WithPlumbing {
  /** `host:port` of each broker: the `brokers` option of KafkaJS. */
  readonly brokers: string[];
  /** The same as one string: the `bootstrap.servers` option of other clients. */
  readonly bootstrapServers: string;
  readonly clusterId: string;
  /** Environment variables for the application, such as `KAFKA_BOOTSTRAP_SERVERS`. */
  readonly env: Readonly<Record<string, string>>;
  /** The link to the web console, if the broker has one. */
  readonly consoleUrl?: string | undefined;
  /** The URL of the schema registry, if there is one. `env` has it as `SCHEMA_REGISTRY_URL`. */
  readonly registryUrl?: string | undefined;
  /** The default `timeout` of the helpers, in milliseconds. */
  readonly waitTimeout: number;
  /** What clients need to connect. */
  readonly security: ClientSecurity;
  createTopics(topics: readonly (string | TopicOptions)[]): Promise<void>;
  /** Kills a broker, like SIGKILL. In a cluster, this and the next three need the node id. */
  kill(node?: number): Promise<void>;
  /** Starts it again with the same port and data. In a healthy cluster, it waits for its ISRs. */
  restart(node?: number): Promise<void>;
  /** Pauses it, like SIGSTOP. */
  pause(node?: number): Promise<void>;
  resume(node?: number): Promise<void>;
}

export interface ConnectOptions {
  readonly token?: string | undefined;
  /** By default this process's OTTLA_WAIT_TIMEOUT variable, or else that of the broker. */
  readonly waitTimeout?: number | undefined;
}

/** The request is valid, but the broker cannot perform it in its current state. */
class RemoteError extends Error {}

class NoResponseError extends Error {
  override readonly name = 'NoResponseError';
}

/** The methods that have a `timeout`. */
const WAITS = /^(produce|messages|groups|explain|wait|move)/;
/** The public helpers whose arguments are sent to a method with a different name. */
const CALLED_AS: Partial<Record<MethodName, string>> = {
  waitForHeld: 'waitForRequests',
  startCheck: 'checkGuarantee',
};
const URL_RULE = rule(
  'the controlUrl of startBroker({ control: true }) or OTTLA_URL, like http://127.0.0.1:4000',
  (value) => typeof value === 'string' && value.startsWith('http://'),
);

export async function connect(
  url: string | undefined,
  options: ConnectOptions,
): Promise<RemoteBroker> {
  check('connectBroker', 'url', url, URL_RULE);
  checkFields('connectBroker', 'options', options, { token: NAME, waitTimeout: MILLISECONDS });
  const { token = environmentVariable('OTTLA_TOKEN') } = options;
  check('connectBroker', 'options.token', token, rule('controlToken or OTTLA_TOKEN', Boolean));
  const base = String(url).replace(/\/$/, '');
  const { apiVersion, version, ...info } = await send(base, String(token), 'info', {});
  if (apiVersion !== API_VERSION) {
    throw new Error(
      `connectBroker needs version ${API_VERSION} of the control API, but ottla ${version} at ` +
        `${base} has version ${apiVersion}. Use the same version of ottla for both.`,
    );
  }
  const { waitTimeout = timeoutFromEnv() ?? info.waitTimeout } = options;
  const call = async (name: MethodName, ...values: unknown[]) => {
    const fields = fieldsOf(name, values);
    if (WAITS.test(name) && fields.timeout === undefined) fields.timeout = waitTimeout;
    return await send(base, String(token), name, fields);
  };
  const names = Object.keys(METHODS).filter((name) => name !== 'info') as MethodName[];
  const methods = names.map((name) => [name, (...values: unknown[]) => call(name, ...values)]);
  const plain: FlatBroker<RemoteBroker> = {
    ...info,
    waitTimeout,
    ...Object.fromEntries(methods),
  };

  // Messages are converted and filtered here, because a function in `where` cannot be sent.
  const read = async (
    topic: string,
    { where, ...others }: MessagesOptions,
  ): Promise<ReadMessage[]> => {
    const options = { ...others, as: 'base64', decoded: true } as const;
    const messages = await plain.messages(topic, options);
    const tables: unknown[] = [];
    for (const { decoded = {} } of messages as { decoded?: object }[]) {
      for (const { type } of Object.values(decoded)) {
        if (typeof type?.table === 'number') type.table = tables[type.table];
        else if (type !== undefined) tables.push(type.table);
      }
    }
    const toBytes = (text: string) => Buffer.from(text, 'base64');
    return messages.map((message) => ({ ...message, ...mapContents(message, toBytes) }));
  };
  const source: MessageSource = {
    ...plain,
    clock: nodeClock(),
    async messages(topic, options = {}) {
      checkMessagesOptions('messages', topic, options);
      const messages = await read(topic, { ...options, ...readOptions(options) });
      return await inTurns(source.clock, selectMessages(topic, messages, options));
    },
    read: (topic, options) =>
      read(topic, { ...options, timeout: 0 }).catch((error: unknown) => {
        const isTemporary = error instanceof RemoteError || error instanceof TimeoutError;
        if (!isTemporary) throw error;
        // The wait that the user has called adds its own name and timeout.
        throw new NotReadyError(
          error.message.replace(/^messages\(.*?\) timed out after 0 ms: /, ''),
        );
      }),
  };
  const readers = {
    messages: source.messages,
    waitForMessages: (topic: string, count: number, options?: MessagesOptions) =>
      keepProcessAlive(() => waitForMessages(source, topic, count, options)),
    expectMessages: (topic: string, count: number, options?: ExpectOptions) =>
      keepProcessAlive(() => expectMessages(source, topic, count, options)),
  } as Pick<TestHelpers, 'messages' | 'waitForMessages' | 'expectMessages'>;
  return hidePlumbing<RemoteBroker>({
    ...plain,
    ...readers,
    async produce(topic, messages, options = {}) {
      const choices = schemaChoices(topic, options);
      const toText = (bytes: Buffer) => bytes.toString('base64');
      const sent = encodeMessages(messages, choices).map((message) => ({
        ...message,
        ...mapContents(message, toText),
        ...(choices.key && { key: new RawJson(String(message.key)) }),
        ...(choices.value && { value: new RawJson(String(message.value)) }),
      }));
      return await call('produce', topic, sent, { ...options, as: 'base64' });
    },
    registerSchema: async (subject, schema, options) =>
      await plain.registerSchema(subject, stringifySchema(schema), options),
    waitForIdle: async (...args: unknown[]) => await call('waitForIdle', waitForIdleOptions(args)),
    inject: (fault) => faultHandle(plain.inject(fault), plain),
    hold: (filter) => holdHandle(plain.hold(filter), plain),
    checkGuarantee: (options) => checkGuarantee(plain, options),
  });
}

function fieldsOf(name: MethodName, values: readonly unknown[]) {
  const method = CALLED_AS[name] ?? name;
  const fields: Record<string, unknown> = {};
  for (const [index, field] of METHODS[name].entries()) {
    const value = values[index];
    if (field === OPTIONS && value !== undefined) {
      check(method, 'options', value, OBJECT);
      // In the body, such an option would replace the argument with the same name.
      const twice = Object.keys(value as object).find((option) => Object.hasOwn(fields, option));
      if (twice !== undefined) throw new TypeError(`${method}: '${twice}' is unknown in options.`);
    }
    Object.assign(fields, field === OPTIONS ? value : { [field]: value });
  }
  // JSON drops `{ mistyped: undefined }`, and the filter would then match everything.
  if (name === 'requests' || name === 'inject' || name === 'hold') checkFilter(name, fields);
  return fields;
}

async function send(url: string, token: string, name: MethodName, fields: object) {
  const json =
    name === 'produce' ? stringifyExactly(fields) : toJson(CALLED_AS[name] ?? name, fields);
  const { status, body } = await postLocally(`${url}/${name}`, token, json)
    .then(({ status, text }) => ({ status, body: JSON.parse(text) }))
    .catch((cause: unknown) => {
      const problem = `Cannot reach ottla's control port at ${url}: ${errorMessage(cause)}`;
      throw new NoResponseError(`${problem}. Is the broker still running?`, { cause });
    });
  if (status === 200) return body ?? undefined;
  if (status === STATUS.invalidArgument) throw new TypeError(body.error);
  if (status === STATUS.timedOut) throw new TimeoutError(body.error);
  throw status === STATUS.failed ? new RemoteError(body.error) : new Error(body.error);
}
