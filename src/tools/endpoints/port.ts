/**
 * The HTTP port of a node, which serves health checks, metrics and the console. The port opens
 * before its node exists and outlives it, so it looks up the node for each request.
 */
import { hostAndPort, isWildcardAddress } from '../../settings/listeners';
import type { LagHistory } from '../console/groups/lag-history';
import { buildConsoleLink } from '../console/link';
import { requireKnownHost, requireOwnOrigin } from '../http/guards';
import { type HttpServerOptions, startHttpServer } from '../http/server';
import {
  createJsonResponse,
  type Guard,
  HttpError,
  type HttpResponse,
  type Mount,
  type Route,
} from '../http/types';
import { getObserver } from '../observer/observer';
import { createMetricsHandler } from './metrics';
import {
  checkNoOutage,
  createListenError,
  type HttpPortOptions,
  isProtected,
  type PortSettings,
  readPortSettings,
  STARTING_MESSAGE,
} from './options';

export interface HttpPort {
  /** For example `http://127.0.0.1:8080`. */
  readonly url: string;
  /** The link with the token. Undefined if the console is off, or the node does not exist yet. */
  readonly consoleUrl: string | undefined;
  /** Whether the user has chosen the console's token, and so needs no link to learn it. */
  readonly isTokenGiven: boolean;
  /** The paths that the port serves, with their guards and routes. */
  readonly mounts: readonly Mount[];
  /** Prepares a node for the console. Call it whenever `options.getNode` returns a new node. */
  onNodeCreated(): void;
  close(): Promise<void>;
}

const HEADERS = { 'cache-control': 'no-store', 'x-content-type-options': 'nosniff' };
const HOW_TO_ENABLE =
  'To turn it on, add --console, or set ottla.console.enable=true (OTTLA_CONSOLE in the image).';

/**
 * Opens the port, which does not keep the process alive. Rejects with an OperatorError if a setting
 * is invalid or the port cannot open.
 */
export async function openHttpPort(options: HttpPortOptions): Promise<HttpPort> {
  const settings = readPortSettings(options);
  const { host, port, isEager } = settings;
  const lifetime = new AbortController();
  const webConsole = startConsole(options, settings, lifetime.signal);
  const mounts = [
    ...createMonitoringMounts(options, settings, lifetime.signal),
    ...webConsole.mounts,
  ];

  const log = options.platform.log.with({ module: 'http' });
  const server = await listen({ host, port, mounts, log, isEager }).catch((error: unknown) => {
    lifetime.abort();
    throw error;
  });

  function onNodeCreated(): void {
    const node = options.getNode();
    if (node === undefined || !isConsoleAvailable(options, settings)) return;
    const observer = getObserver(node);
    // The log starts now, so that the Clients view can show what happened before it was opened.
    observer.enableRequestLog();
    observer.onReset = () => webConsole.lagHistory?.clear();
  }
  // The port can also open after its node was created.
  onNodeCreated();

  return {
    url: server.url,
    onNodeCreated,
    get consoleUrl() {
      if (!isConsoleAvailable(options, settings)) return undefined;
      return buildConsoleLink(server.url, settings.consoleToken);
    },
    isTokenGiven: settings.isTokenGiven,
    mounts,
    close() {
      lifetime.abort();
      return server.close();
    },
  };
}

/** Starts a server and resolves with its URL. Rejects with an OperatorError that names the fix. */
export async function listen(options: HttpServerOptions): Promise<Pick<HttpPort, 'url' | 'close'>> {
  const { host } = options;
  const { port, close } = await startHttpServer(options).catch((error: unknown) => {
    throw createListenError('http', options, error);
  });
  const address = hostAndPort({ host: isWildcardAddress(host) ? 'localhost' : host, port });
  return { url: `http://${address}`, close };
}

function createMonitoringMounts(
  options: HttpPortOptions,
  settings: PortSettings,
  closeSignal: AbortSignal,
): Mount[] {
  const { hosts, isLocal } = settings;
  const dataGuards = [requireKnownHost(hosts), requireOwnOrigin(hosts)];
  // Health checks expose no data, and load balancers use host names that the node cannot know.
  const healthGuards = isLocal ? dataGuards : [requireOwnOrigin(hosts)];
  const reportLiveness = () => createJsonResponse('{"status":"alive"}');
  return [
    createGetMount('/livez', healthGuards, reportLiveness),
    createGetMount('/healthz', healthGuards, reportLiveness),
    createGetMount('/readyz', healthGuards, () => reportReadiness(options)),
    createGetMount('/metrics', dataGuards, createMetricsHandler(options, settings, closeSignal)),
  ];
}

function createGetMount(prefix: string, guards: readonly Guard[], handle: Route['handle']): Mount {
  return { prefix, guards, headers: HEADERS, routes: [{ method: 'GET', path: '', handle }] };
}

function reportReadiness(options: HttpPortOptions): HttpResponse {
  checkNoOutage(options);

  const node = options.getNode();
  const problem = node === undefined ? STARTING_MESSAGE : node.whyNotReady;
  if (problem !== undefined) throw new HttpError(503, problem);
  return createJsonResponse('{"status":"ready"}');
}

function isConsoleAvailable(options: HttpPortOptions, settings: PortSettings): boolean {
  return findConsoleError(options, settings) === undefined;
}

/** Returns the reason why the console is unavailable, or undefined if it is available. */
function findConsoleError(
  options: HttpPortOptions,
  { isConsoleRequested }: PortSettings,
): HttpError | undefined {
  if (isConsoleRequested === false) {
    return new HttpError(404, `The console is off. ${HOW_TO_ENABLE}`);
  }
  const node = options.getNode();
  if (node === undefined) return new HttpError(503, STARTING_MESSAGE);
  if (!node.settings.hasRole('broker')) {
    return new HttpError(404, 'This node is only a controller. Open the console of a broker.');
  }
  if (isConsoleRequested === true || !isProtected(node)) return undefined;
  const message = 'The console is off, because it would bypass the logins and ACLs of this broker.';
  return new HttpError(404, `${message} ${HOW_TO_ENABLE}`);
}

/** Mounts the console. If the user has turned it off, it does not load and responds with 404. */
function startConsole(
  options: HttpPortOptions,
  settings: PortSettings,
  closeSignal: AbortSignal,
): { mounts: Mount[]; lagHistory?: LagHistory } {
  const requireConsole = () => {
    const error = findConsoleError(options, settings);
    if (error !== undefined) throw error;
  };
  if (settings.isConsoleRequested === false) {
    return { mounts: [{ prefix: '', guards: [requireConsole], routes: [], headers: HEADERS }] };
  }

  const { startNodeConsole }: typeof import('./console') = require('./console');
  const isAvailable = () => isConsoleAvailable(options, settings);
  const { mounts, lagHistory } = startNodeConsole(options, settings, closeSignal, isAvailable);
  const addGuard = (mount: Mount) => ({ ...mount, guards: [requireConsole, ...mount.guards] });
  return { mounts: mounts.map(addGuard), lagHistory };
}
