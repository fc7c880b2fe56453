/** The HTTP port of a node: health, metrics and the console. */

import { hostAndPort, isWildcardAddress } from '../../settings/listeners';
import { consoleLink } from '../console/link';
import { requireKnownHost, requireOwnOrigin } from '../http/guards';
import { type HttpServerOptions, startHttpServer } from '../http/server';
import { HttpError, jsonResponse, type Mount, type Route } from '../http/types';
import { observerOf } from '../observer/observer';
import { metricsRoute } from './metrics';
import {
  type HttpPortOptions,
  isProtected,
  listenError,
  type PortSettings,
  portSettings,
} from './options';

export type { HttpPortOptions };

export interface HttpPort {
  /** For example `http://127.0.0.1:8080`. */
  readonly url: string;
  /** The link with the token. Undefined if the console is off. Read it after startup. */
  readonly consoleUrl: string | undefined;
  /** Whether the user has chosen the console's token, and so needs no link to learn it. */
  readonly isTokenGiven: boolean;
  readonly mounts: readonly Mount[];
  /** Call it when `options.node` has a new result. */
  onNodeCreated(): void;
  close(): Promise<void>;
}

const HEADERS = { 'cache-control': 'no-store', 'x-content-type-options': 'nosniff' };
const HOW_TO_ENABLE =
  'To turn it on, add --console, or set ottla.console.enable=true (OTTLA_CONSOLE in the image).';

/** The port does not keep the process alive. Rejects with an OperatorError. */
export async function openHttpPort(options: HttpPortOptions): Promise<HttpPort> {
  const settings = portSettings(options);
  const { host, port, hosts, isLocal, isEager } = settings;
  const closed = new AbortController();
  const dataGuards = [requireKnownHost(hosts), requireOwnOrigin(hosts)];
  // Health checks expose no data, and load balancers use host names that the node cannot know.
  const healthGuards = isLocal ? dataGuards : [requireOwnOrigin(hosts)];
  const mount = (prefix: string, handle: Route['handle'], guards = healthGuards): Mount => ({
    prefix,
    guards,
    headers: HEADERS,
    routes: [{ method: 'GET', path: '', handle }],
  });
  const isAlive = () => jsonResponse('{"status":"alive"}');
  const { mounts: consoleMounts, lagHistory } = consoleOf(options, settings, closed.signal);
  const mounts = [
    mount('/livez', isAlive),
    mount('/healthz', isAlive),
    mount('/readyz', () => {
      const reason = options.embedded?.outage() ?? whyNotReady(options);
      if (reason !== undefined) throw new HttpError(503, reason);
      return jsonResponse('{"status":"ready"}');
    }),
    mount('/metrics', metricsRoute(options, settings, closed.signal), dataGuards),
    ...consoleMounts,
  ];
  const log = options.platform.log.with({ module: 'http' });
  const { url, close } = await listen({ host, port, mounts, log, isEager }).catch(
    (error: unknown) => {
      closed.abort();
      throw error;
    },
  );
  // The Clients view also shows what happened before it was opened.
  const onNodeCreated = () => {
    const node = options.node();
    if (node === undefined || whyNoConsole(options, settings) !== undefined) return;
    const observer = observerOf(node);
    observer.enableRequestLog();
    observer.onReset = () => lagHistory?.clear();
  };
  onNodeCreated();
  return {
    url,
    onNodeCreated,
    get consoleUrl() {
      const isOn = whyNoConsole(options, settings) === undefined;
      return isOn ? consoleLink(url, settings.consoleToken) : undefined;
    },
    isTokenGiven: settings.isTokenGiven,
    mounts,
    close() {
      closed.abort();
      return close();
    },
  };
}

/** Rejects with an OperatorError that says what to change. */
export async function listen(options: HttpServerOptions) {
  const { host } = options;
  const { port, close } = await startHttpServer(options).catch((error: unknown) => {
    throw listenError('http', options, error);
  });
  const address = hostAndPort({ host: isWildcardAddress(host) ? 'localhost' : host, port });
  return { url: `http://${address}`, close };
}

function whyNotReady(options: HttpPortOptions): string | undefined {
  const node = options.node();
  return node === undefined ? 'This node is starting.' : node.whyNotReady;
}

function whyNoConsole(options: HttpPortOptions, { hasConsole }: PortSettings) {
  if (hasConsole === false) return new HttpError(404, `The console is off. ${HOW_TO_ENABLE}`);
  const node = options.node();
  if (node === undefined) return new HttpError(503, 'This node is starting.');
  if (!node.settings.hasRole('broker')) {
    return new HttpError(404, 'This node is only a controller. Open the console of a broker.');
  }
  if (hasConsole === true || !isProtected(node)) return undefined;
  const message = 'The console is off, because it would bypass the logins and ACLs of this broker.';
  return new HttpError(404, `${message} ${HOW_TO_ENABLE}`);
}

function consoleOf(options: HttpPortOptions, settings: PortSettings, closed: AbortSignal) {
  const requireConsole = () => {
    const error = whyNoConsole(options, settings);
    if (error !== undefined) throw error;
  };
  if (settings.hasConsole === false) {
    return { mounts: [{ prefix: '', guards: [requireConsole], routes: [], headers: HEADERS }] };
  }
  const { nodeConsole }: typeof import('./console') = require('./console');
  const isOn = () => whyNoConsole(options, settings) === undefined;
  const { mounts, lagHistory } = nodeConsole(options, settings, closed, isOn);
  const guarded = (mount: Mount): Mount => ({
    ...mount,
    guards: [requireConsole, ...mount.guards],
  });
  return { mounts: mounts.map(guarded), lagHistory };
}
