/** The control port: the test helpers as JSON over HTTP, for other processes and languages. */
import { ArgumentError } from '../../base/argument-error';
import { asError, errorMessage } from '../../base/system-error';
import { refuseWebPages, requireToken } from '../../http/guards';
import { startHttpServer } from '../../http/server';
import { HttpError, jsonResponse, type Route } from '../../http/types';
import type { TestCluster } from '../cluster';
import { check, integer, isObject, OBJECT, oneOf, rule } from '../helpers/arguments';
import { encodeMessages } from '../helpers/messages';
import type { NewMessage } from '../helpers/types';
import { TimeoutError } from '../helpers/wait';
import { METHODS, type MethodName, OPTIONS, STATUS } from './methods';

const MAX_BODY_BYTES = 64 * 1024 * 1024;

type Fields = Record<string, unknown>;

export interface ControlPort {
  readonly url: string;
  readonly token: string;
  close(): Promise<void>;
}

/** Serves the methods of `broker`, which is what `startBroker` or `startCluster` returns. */
export async function openControlPort(cluster: TestCluster, broker: object): Promise<ControlPort> {
  const { random, log } = cluster.platform;
  const token = random.bytes(24).toString('hex');
  const guards = [refuseWebPages, requireToken(token, 'OTTLA_TOKEN or broker.controlToken')];
  const routes = (Object.keys(METHODS) as MethodName[]).map(
    (name): Route => ({
      method: 'POST',
      path: `/${name}`,
      maxBodyBytes: MAX_BODY_BYTES,
      async handle({ body }) {
        try {
          const result = await call(cluster, broker as Fields, name, fieldsOf(name, `${body}`));
          return jsonResponse(JSON.stringify(result ?? null));
        } catch (error) {
          throw withStatus(error);
        }
      },
    }),
  );
  const mounts = [{ prefix: '', guards, routes }];
  const { host, port, close } = await startHttpServer({ host: '127.0.0.1', port: 0, mounts, log });
  return { url: `http://${host}:${port}`, token, close };
}

function withStatus(error: unknown): unknown {
  const { name, message } = asError(error);
  if (error instanceof TimeoutError) return new HttpError(STATUS.timedOut, message);
  return new HttpError(name === 'TypeError' ? STATUS.wrongArgument : STATUS.failed, message);
}

/** Null counts as missing, because many languages write optional arguments that way. */
function fieldsOf(name: MethodName, text: string): Fields {
  let body: unknown;
  try {
    body = JSON.parse(text || '{}') ?? {};
  } catch (error) {
    throw new ArgumentError(`${name}: the body is not JSON: ${errorMessage(error)}`);
  }
  check(name, 'the body', body, OBJECT);
  const fields = withoutNulls(body as Fields);
  if (!Array.isArray(fields.messages)) return fields;
  // A value that is null is a tombstone.
  const messages = fields.messages.map((one) =>
    isObject(one) ? { ...withoutNulls(one), value: one.value } : one,
  );
  return { ...fields, messages };
}

const withoutNulls = (fields: Fields): Fields =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null));

const TOPICS = rule(
  'an array like ["a", { "topic": "b", "partitions": 3 }]',
  (value) =>
    Array.isArray(value) &&
    value.every((one) => typeof (isObject(one) ? one.topic : one) === 'string'),
);

function call(cluster: TestCluster, broker: Fields, name: MethodName, fields: Fields): unknown {
  const values = argumentsOf(name, withBytes(name, fields));
  switch (name) {
    case 'info': {
      const { brokers, bootstrapServers, clusterId, security, env } = broker;
      return { brokers, bootstrapServers, clusterId, security, env };
    }
    case 'kill':
    case 'restart':
    case 'pause':
    case 'resume': {
      if (fields.node === undefined && name in broker) break;
      check(name, 'node', fields.node, integer(0, ' (the id of a node)'));
      return cluster.node(fields.node as number)[name]();
    }
    case 'createTopics':
      check(name, 'topics', fields.topics, TOPICS);
  }
  return (broker[name] as (...values: unknown[]) => unknown)(...values);
}

/** JSON has no bytes, so they are strings: UTF-8 by default, or base64. */
function withBytes(name: MethodName, fields: Fields): Fields {
  const { as = 'string', ...rest } = fields;
  if (name === 'produce') {
    check(name, 'as', as, oneOf(['string', 'base64']));
    if (as === 'string') return rest;
    return { ...rest, messages: encodeMessages(rest.messages as NewMessage[], 'base64') };
  }
  if (name !== 'messages' && name !== 'waitForMessages') return fields;
  check(name, 'as', as, oneOf(['string', 'json', 'base64']));
  return { ...rest, as };
}

function argumentsOf(name: MethodName, fields: Fields): unknown[] {
  const names: readonly string[] = METHODS[name];
  const rest = Object.entries(fields).filter(([field]) => !names.includes(field));
  if (rest[0] !== undefined && !names.includes(OPTIONS)) {
    const known = names.join(', ') || 'no arguments';
    throw new ArgumentError(`${name}: '${rest[0][0]}' is unknown. It takes ${known}.`);
  }
  return names.map((field) => (field === OPTIONS ? Object.fromEntries(rest) : fields[field]));
}
