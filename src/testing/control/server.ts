/** The control port: the test helpers as JSON over HTTP, for other processes and languages. */
import { ArgumentError } from '../../base/argument-error';
import { inTurns } from '../../base/steps';
import { errorMessage } from '../../base/system-error';
import { rejectOrigins, rejectWebPages, requireToken } from '../../tools/http/guards';
import { startHttpServer } from '../../tools/http/server';
import { HttpError, jsonResponse, type Route } from '../../tools/http/types';
import type { TestCluster } from '../cluster';
import { check, integer } from '../helpers/arguments';
import { isClusterFailure, isInvalidArgument } from '../helpers/failures';
import { TimeoutError } from '../helpers/wait';
import { PLUMBING } from '../plumbing';
import { type Fields, fieldsOf, jsonOf } from './bodies';
import { infoOf, METHODS, type MethodName, OPTIONS, STATUS } from './methods';

const MAX_BODY_BYTES = 64 * 1024 * 1024;
/** The libraries have this method, so users will try it here too. */
const CHECK_GUARANTEE_HINT: Route = {
  method: 'POST',
  path: '/checkGuarantee',
  maxBodyBytes: MAX_BODY_BYTES,
  handle() {
    throw new HttpError(404, 'Over HTTP, a check runs in steps. Call /startCheck.');
  },
};

export interface ControlPort {
  readonly url: string;
  readonly token: string;
  close(): Promise<void>;
}

/** For a container, whose port must be reachable from outside. An empty host is all interfaces. */
export interface ControlAddress {
  readonly host: string;
  readonly port: number;
  readonly token: string;
}

/**
 * Serves the methods of `broker`, which is what `startBroker` or `startCluster` returns. Without an
 * `address`, it uses a free port of loopback and a random token.
 */
export async function openControlPort(
  cluster: TestCluster,
  broker: object,
  address?: ControlAddress,
): Promise<ControlPort> {
  const { clock, random, log } = cluster.platform;
  const { host = '127.0.0.1', port = 0, token = random.bytes(24).toString('hex') } = address ?? {};
  // We do not know a container's host names. A DNS rebinding attack still lacks the token.
  const guards = address
    ? [rejectOrigins, requireToken(token, 'OTTLA_CONTROL_TOKEN')]
    : [rejectWebPages, requireToken(token, 'OTTLA_TOKEN or broker.controlToken')];
  const respond = async (name: MethodName, body: Buffer): Promise<string> => {
    try {
      const fields = fieldsOf(name, body);
      const result = await call(cluster, broker as Fields, name, fields);
      return await inTurns(clock, jsonOf(name, fields, result));
    } catch (error) {
      throw withStatus(error);
    }
  };
  cluster.controls = async (name, args) => {
    if (name === 'status') {
      const nodes = cluster.nodes.map(({ nodeId, state }) => ({ nodeId, state }));
      return { nodes, faults: cluster.traffic.currentFaults() };
    }
    // The response to `info` contains passwords.
    if (name === 'info' || !Object.hasOwn(METHODS, name)) {
      throw new HttpError(STATUS.invalidArgument, 'The console cannot call this method.');
    }
    // `1e999` is Infinity by now. As null, it would count as missing instead of being rejected.
    const json = JSON.stringify(args, (_, value) =>
      value === Infinity || value === -Infinity ? String(value) : value,
    );
    return JSON.parse(await respond(name as MethodName, Buffer.from(json)));
  };
  const routes = (Object.keys(METHODS) as MethodName[]).map(
    (name): Route => ({
      method: 'POST',
      path: `/${name}`,
      maxBodyBytes: MAX_BODY_BYTES,
      handle: async ({ body }) => jsonResponse(await respond(name, body)),
    }),
  );
  const mounts = [{ prefix: '', guards, routes: [...routes, CHECK_GUARANTEE_HINT] }];
  const server = await startHttpServer({ host, port, mounts, log });
  return { url: `http://127.0.0.1:${server.port}`, token, close: server.close };
}

/** Any other error is a bug, and the server responds with status 500. */
function withStatus(error: unknown): unknown {
  const message = errorMessage(error);
  if (isInvalidArgument(error)) return new HttpError(STATUS.invalidArgument, message);
  if (error instanceof TimeoutError) return new HttpError(STATUS.timedOut, message);
  return isClusterFailure(error) ? new HttpError(STATUS.failed, message) : error;
}

function call(cluster: TestCluster, broker: Fields, name: MethodName, fields: Fields): unknown {
  const values = argumentsOf(name, fields);
  switch (name) {
    case 'info':
      return infoOf(broker);
    case 'kill':
    case 'restart':
    case 'pause':
    case 'resume': {
      if (fields.node === undefined && name in broker) break;
      check(name, 'node', fields.node, integer(0, ' (the id of a node)'));
      return cluster.node(fields.node as number)[name]();
    }
  }
  const owner = name in broker ? broker : (Reflect.get(broker, PLUMBING) as Fields);
  return (owner[name] as (...values: unknown[]) => unknown)(...values);
}

function argumentsOf(name: MethodName, fields: Fields): unknown[] {
  const names: readonly string[] = METHODS[name];
  const options = { ...fields };
  for (const field of names) if (field !== OPTIONS) delete options[field];
  const [unknown] = Object.keys(options);
  if (unknown !== undefined && !names.includes(OPTIONS)) {
    const known = names.join(', ') || 'no arguments';
    throw new ArgumentError(`${name}: '${unknown}' is unknown. It takes ${known}.`);
  }
  return names.map((field) => (field === OPTIONS ? options : fields[field]));
}
