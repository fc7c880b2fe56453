/** The control port: the test helpers as JSON over HTTP, for other processes and languages. */
import { timingSafeEqual } from 'node:crypto';
import { closest } from '../../base/closest';
import { asError, errorMessage } from '../../base/system-error';
import { type HttpRequest, type HttpResponse, listenOnLoopback } from '../../platform/http';
import type { TestCluster } from '../cluster';
import { check, integer, isObject, OBJECT, oneOf, rule } from '../helpers/arguments';
import { encodeMessages } from '../helpers/messages';
import type { NewMessage } from '../helpers/types';
import { TimeoutError } from '../helpers/wait';
import { METHODS, type MethodName, OPTIONS, STATUS } from './methods';

const MAX_BODY_BYTES = 64 * 1024 * 1024;
const LOOPBACK_HOST = /^(127\.0\.0\.1|localhost|\[::1\])(:\d+)?$/i;

type Fields = Record<string, unknown>;

export interface ControlPort {
  readonly url: string;
  readonly token: string;
  close(): Promise<void>;
}

/** Serves the methods of `broker`, which is what `startBroker` or `startCluster` returns. */
export async function openControlPort(cluster: TestCluster, broker: object): Promise<ControlPort> {
  const token = cluster.platform.random.bytes(24).toString('hex');
  const { port, close } = await listenOnLoopback(0, async (request) => {
    const refused = refusal(request, token);
    if (refused !== undefined) return refused;
    const text = await request.text(MAX_BODY_BYTES);
    if (text === undefined)
      return failure(413, 'The body is larger than 64 MiB. Send it in parts.');
    try {
      const name = request.path.slice(1) as MethodName;
      return json(200, await call(cluster, broker as Fields, name, fieldsOf(name, text)));
    } catch (error) {
      const { name, message } = asError(error);
      if (error instanceof TimeoutError) return failure(STATUS.timedOut, message);
      return failure(name === 'TypeError' ? STATUS.wrongArgument : STATUS.failed, message);
    }
  });
  return { url: `http://127.0.0.1:${port}`, token, close };
}

function refusal({ method, path, headers }: HttpRequest, token: string): HttpResponse | undefined {
  // Any web page can send requests to this port, also under a host name of its own (DNS rebinding).
  if (headers.origin !== undefined) {
    return failure(403, 'Browsers may not use the control port. Send no Origin header.');
  }
  if (!LOOPBACK_HOST.test(String(headers.host))) {
    return failure(403, 'The Host header must name 127.0.0.1 or localhost.');
  }
  const given = Buffer.from(/^Bearer +(\S+)$/i.exec(String(headers.authorization))?.[1] ?? '');
  if (given.length !== token.length || !timingSafeEqual(given, Buffer.from(token))) {
    const error = "Send 'Authorization: Bearer <token>' with OTTLA_TOKEN or broker.controlToken.";
    return failure(401, error, { 'www-authenticate': 'Bearer' });
  }
  if (!Object.hasOwn(METHODS, path.slice(1))) {
    const meant = closest(path.slice(1, 100), Object.keys(METHODS));
    return failure(404, `There is no ${path}. Did you mean /${meant}?`);
  }
  return method === 'POST'
    ? undefined
    : failure(405, 'Use POST. With curl, add -X POST.', { allow: 'POST' });
}

/** Null counts as missing, because many languages write optional arguments that way. */
function fieldsOf(name: MethodName, text: string): Fields {
  let body: unknown;
  try {
    body = JSON.parse(text || '{}') ?? {};
  } catch (error) {
    throw new TypeError(`${name}: the body is not JSON: ${errorMessage(error)}`);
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
    throw new TypeError(`${name}: '${rest[0][0]}' is unknown. It takes ${known}.`);
  }
  return names.map((field) => (field === OPTIONS ? Object.fromEntries(rest) : fields[field]));
}

const json = (status: number, body: unknown, headers = {}): HttpResponse => ({
  status,
  headers: { 'content-type': 'application/json; charset=utf-8', ...headers },
  text: `${JSON.stringify(body ?? null)}\n`,
});

const failure = (status: number, error: string, headers = {}) => json(status, { error }, headers);
