/**
 * The console and the schema registry of `ottla cluster`, whose nodes are processes. Requests are
 * forwarded to a node that is ready, so both URLs keep working when nodes are killed or paused.
 */
import { json } from 'node:stream/consumers';
import type { Clock, Platform } from '../../platform/platform';
import type { Properties } from '../../settings/settings';
import { info } from '../console/info';
import { consoleLink, tokenIn } from '../console/link';
import { guardedMounts } from '../console/mount';
import { type Forwarded, forward, isHealthy } from '../http/forward';
import { openTunnel } from '../http/tunnel';
import { HttpError, type HttpResponse, jsonResponse } from '../http/types';
import { addressSettings, listenError } from './options';
import { listen } from './port';

/** A node that takes longer to report that it is ready may be paused. */
const PROBE_MS = 1_000;
/** Requests to a node that is unresponsive for this long are aborted. A busy node needs less. */
const SILENT_MS = 4_000;

/**
 * `links` are those to the consoles of the nodes, all with the same token. `properties` have the
 * port of the relay. Rejects with an OperatorError.
 */
export async function openRelay(
  platform: Platform,
  properties: Properties,
  links: readonly string[],
  bootstrapServers: string,
) {
  const { host, port, hosts } = addressSettings(properties);
  const nodeUrls = links.map((link) => new URL(link).origin);
  const token = tokenIn(links[0] ?? '');
  const readyNode = chooser(nodeUrls, (url) => isHealthy(`${url}/readyz`, PROBE_MS));
  const mounts = guardedMounts({ token, hosts }, ({ kind, path }) => async (request) => {
    const url = await readyNode();
    if (url === undefined) throw new HttpError(503, 'No node of the cluster is ready.');
    const signal = whileAlive(platform.clock, `${url}/livez`, request.signal);
    const method = kind === 'action' ? 'POST' : 'GET';
    const response = await forward(method, `${url}/api${path}`, { ...request, signal });
    // A node knows only its own address, and clients need one that outlives it.
    const isInfo = path === info.path && response.status === 200;
    return isInfo ? withFields(response, { bootstrapServers }) : response;
  });
  const ofNodes = ['/metrics', '/livez', '/healthz', '/readyz'].map((prefix) => {
    const rejectAll = () => {
      throw new HttpError(
        404,
        `Each node has ${prefix} on its own port, which was printed at startup.`,
      );
    };
    return { prefix, guards: [rejectAll], routes: [] };
  });
  mounts.unshift(...ofNodes);
  const { url, close } = await listen({ host, port, mounts, log: platform.log });
  return { consoleUrl: consoleLink(url, token), close };
}

/**
 * The caller adds the registries of the nodes to `urls` when they have started. Resolves with the
 * URL of the relay, or rejects with an OperatorError.
 */
export async function openRegistryRelay(platform: Platform, port: number, urls: readonly string[]) {
  // A registry has status 503 until its node has started.
  const readyNode = chooser(urls, (url) => isHealthy(url, PROBE_MS));
  const host = '127.0.0.1';
  const opened = await openTunnel(port, platform.log, async (closed) => {
    const url = await readyNode();
    return url === undefined ? url : { url, signal: whileAlive(platform.clock, url, closed) };
  }).catch((error: unknown) => Promise.reject(listenError('registry', { host, port }, error)));
  return `http://${host}:${opened}`;
}

/** Sticks to one node while it is ready, because nodes learn of changes at different times. */
function chooser(urls: readonly string[], isReady: (url: string) => Promise<boolean>) {
  let current = 0;
  return async (): Promise<string | undefined> => {
    const first = current;
    for (let tried = 0; tried < urls.length; tried++) {
      const index = (first + tried) % urls.length;
      if (!(await isReady(urls[index] as string))) continue;
      current = index;
      return urls[index];
    }
    return undefined;
  };
}

/** Aborted with `request`, or if the node is unresponsive: a paused process stays connected. */
function whileAlive(clock: Clock, url: string, request: AbortSignal): AbortSignal {
  const ended = new AbortController();
  const check = async () => {
    if (!request.aborted && (await isHealthy(url, SILENT_MS))) {
      clock.setTimer(PROBE_MS, check);
    } else {
      ended.abort();
    }
  };
  clock.setTimer(PROBE_MS, check);
  request.addEventListener('abort', () => ended.abort());
  return ended.signal;
}

async function withFields({ body }: Forwarded, fields: object): Promise<HttpResponse> {
  return jsonResponse(JSON.stringify({ ...((await json(body)) as object), ...fields }));
}
