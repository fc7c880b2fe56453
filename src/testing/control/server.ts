/** The control port serves the test helpers as JSON over HTTP, to other processes and languages. */

import { formatText, LANGUAGES, type Language } from '../../base/language';
import { getErrorText } from '../../base/localized-error';
import { OperatorError } from '../../base/operator-error';
import { inTurns } from '../../base/steps';
import { rejectOrigins, rejectWebPages, requireToken } from '../../tools/http/guards';
import { startHttpServer } from '../../tools/http/server';
import {
  createJsonResponse,
  HttpError,
  type RequestHeaders,
  type Route,
} from '../../tools/http/types';
import type { TestCluster } from '../cluster';
import { callMethod, METHOD_NAMES, type MethodName } from '../declarations';
import { check, integer } from '../helpers/arguments';
import type { ReadMessage } from '../helpers/decoded';
import { isClusterFailure, isInvalidArgument } from '../helpers/failures';
import { mapValues } from '../helpers/map-values';
import { StateError, TimeoutError } from '../helpers/wait';
import { PLUMBING, type WithPlumbing } from '../plumbing';
import type { Info } from './api';
import {
  type BrokerInfo,
  buildInfo,
  type Fields,
  LANGUAGE_HEADER,
  STATUS,
  toArguments,
} from './methods';
import { parseRequest } from './requests';
import { stringifyMessages } from './responses';

const LOOPBACK = '127.0.0.1';
const TOKEN_BYTES = 24;
const MAX_BODY_BYTES = 64 * 1024 * 1024;
const NODE_METHODS: readonly MethodName[] = ['kill', 'restart', 'pause', 'resume'];

/** ottla's client libraries have `checkGuarantee`, so users will try it over HTTP too. */
const CHECK_GUARANTEE_ROUTE = createRoute('checkGuarantee', () => {
  throw new HttpError(404, 'Over HTTP, a check runs in steps. Call /startCheck.');
});

/** A broker or cluster. It gets its helpers only after the port has opened. */
type ServedBroker = Pick<Info, 'bootstrapServers'> & Partial<WithPlumbing>;

/** An open control port. */
export interface ControlPort {
  /** Always has the loopback address, even if the port listens on another host. */
  readonly url: string;
  /** The bearer token that each request needs. */
  readonly token: string;
  close(): Promise<void>;
}

/** A fixed address and token, for a container whose port must be reachable from outside. */
export interface ControlAddress {
  /** An empty host means all interfaces. */
  readonly host: string;
  readonly port: number;
  readonly token: string;
}

/**
 * Serves the methods of `broker`, which is what `startBroker` or `startCluster` returns, and offers
 * them to the web console. Without an `address`, it uses a free loopback port and a random token.
 */
export async function openControlPort(
  cluster: TestCluster,
  broker: ServedBroker,
  address?: ControlAddress,
): Promise<ControlPort> {
  const { random, log } = cluster.platform;
  const { host, port, token } = address ?? {
    host: LOOPBACK,
    port: 0,
    token: random.bytes(TOKEN_BYTES).toString('hex'),
  };
  // We cannot check the Host header in a container, whose names we do not know. A DNS rebinding
  // attack still lacks the token.
  const guards = address
    ? [rejectOrigins, requireToken(token, 'OTTLA_CONTROL_TOKEN')]
    : [rejectWebPages, requireToken(token, 'OTTLA_TOKEN or broker.controlToken')];

  const handler = new ControlHandler(cluster, broker);
  cluster.callControlMethod = (method, args) => handler.handleConsoleCall(method, args);
  const routes = METHOD_NAMES.map((method) =>
    createRoute(method, async ({ body, headers }) =>
      createJsonResponse(await handler.handle(method, body, readLanguage(headers))),
    ),
  );

  const mounts = [{ prefix: '', guards, routes: [...routes, CHECK_GUARANTEE_ROUTE] }];
  const server = await startHttpServer({ host, port, mounts, log });
  return { url: `http://${LOOPBACK}:${server.port}`, token, close: server.close };
}

function createRoute(name: string, handle: Route['handle']): Route {
  return { method: 'POST', path: `/${name}`, maxBodyBytes: MAX_BODY_BYTES, handle };
}

/** Each request names its own language, because tests in several languages can share a broker. */
function readLanguage(headers: RequestHeaders): Language {
  const name = String(headers[LANGUAGE_HEADER.toLowerCase()] ?? 'node');
  const language = LANGUAGES.get(name);
  if (language !== undefined) return language;

  const validNames = [...LANGUAGES.keys()].join(', ');
  throw new HttpError(
    STATUS.invalidArgument,
    `The header ${LANGUAGE_HEADER} must be one of ${validNames}, not '${name}'.`,
  );
}

/** Calls the methods of the broker for the control port and for the web console. */
class ControlHandler {
  constructor(
    private readonly cluster: TestCluster,
    private readonly broker: ServedBroker,
  ) {}

  /** Calls a method, and returns its result as JSON. Expected failures become HttpErrors. */
  async handle(method: MethodName, body: Buffer, language?: Language): Promise<string> {
    try {
      const { fields, messageFormat } = parseRequest(method, body);
      const result = await this.#call(method, fields);
      if (messageFormat === undefined) return JSON.stringify(result ?? null);
      // Only the methods that return messages have a format.
      const steps = stringifyMessages(result as ReadMessage[], messageFormat);
      return await inTurns(this.cluster.platform.clock, steps);
    } catch (error) {
      throw toHttpError(error, language);
    }
  }

  /** The console has an extra method `status`, but not `info`, whose result contains passwords. */
  async handleConsoleCall(name: string, args: object): Promise<unknown> {
    if (name === 'status') {
      const nodes = this.cluster.nodes.map(({ nodeId, state }) => ({ nodeId, state }));
      return { nodes, faults: this.cluster.traffic.listFaults() };
    }
    const method = METHOD_NAMES.find((candidate) => candidate === name);
    if (method === undefined || method === 'info') {
      throw new HttpError(STATUS.invalidArgument, 'The console cannot call this method.');
    }

    // The console's server parses `1e999` as Infinity. JSON would turn that into null, which counts
    // as a missing argument, whereas a string is rejected.
    const json = JSON.stringify(args, (_, value) =>
      value === Infinity || value === -Infinity ? String(value) : value,
    );
    return JSON.parse(await this.handle(method, Buffer.from(json)));
  }

  #call(method: MethodName, fields: Fields): unknown {
    const { cluster, broker } = this;
    if (!hasHelpers(broker)) throw new OperatorError('The broker is still starting. Try again.');
    const args = toArguments(method, fields);
    if (method === 'info') return buildInfo(broker);

    // A single broker has the methods of its node itself. A cluster needs the id of a node.
    const isOnBroker = method in broker;
    if (NODE_METHODS.includes(method) && (fields.node !== undefined || !isOnBroker)) {
      check(method, 'node', fields.node, integer(0, ' (the id of a node)'));
      return callMethod(cluster.node(Number(fields.node)), method, []);
    }
    // Methods that are not part of the public API, such as `startCheck`, are under PLUMBING.
    const target = isOnBroker ? broker : broker[PLUMBING];
    return callMethod(target, method, args);
  }
}

/** `withHelpers` adds the plumbing and the missing fields of `BrokerInfo` in one step. */
function hasHelpers(broker: ServedBroker): broker is BrokerInfo & WithPlumbing {
  return PLUMBING in broker;
}

/** Returns an unexpected error unchanged, so that the server reports a bug with status 500. */
function toHttpError(error: unknown, language: Language | undefined): unknown {
  const message = formatText(getErrorText(error), language);
  if (isInvalidArgument(error)) return new HttpError(STATUS.invalidArgument, message);
  if (error instanceof TimeoutError) {
    const fields = mapValues({ ...error.parts }, (part) => formatText(part, language));
    return new HttpError(STATUS.timedOut, message, { fields });
  }
  if (error instanceof StateError) {
    return new HttpError(STATUS.failed, message, { fields: { lastState: error.lastState } });
  }
  if (isClusterFailure(error)) return new HttpError(STATUS.failed, message);
  return error;
}
