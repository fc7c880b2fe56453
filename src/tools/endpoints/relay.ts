/**
 * The console and the schema registry of `ottla cluster`, whose nodes are processes. Requests are
 * forwarded to a node that is ready, so both URLs keep working when nodes are killed or paused.
 */
import { json } from 'node:stream/consumers';
import { invariant } from '../../base/invariant';
import type { Clock, Platform } from '../../platform/platform';
import type { Properties } from '../../settings/settings';
import type { Endpoint } from '../console/endpoint';
import { type Info, info } from '../console/info';
import { buildConsoleLink, extractToken } from '../console/link';
import { createGuardedMounts } from '../console/mount';
import { type ForwardedResponse, forward, probeHealth } from '../http/forward';
import { openTunnel, TUNNEL_HOST } from '../http/tunnel';
import {
  createJsonResponse,
  HttpError,
  type HttpRequest,
  type HttpResponse,
  type Mount,
} from '../http/types';
import { createListenError, readAddressSettings } from './options';
import { listen } from './port';

/** A node that takes longer to report that it is ready may be paused. */
const PROBE_TIMEOUT_MS = 1_000;
/** How often the relay checks that a node with an open request still responds. */
const PROBE_INTERVAL_MS = 1_000;
/** A node that ignores a probe for this long is not merely busy, so its requests are aborted. */
const UNRESPONSIVE_MS = 4_000;
/** These paths describe a single node, so the relay does not forward them. */
const PER_NODE_PATHS = ['/metrics', '/livez', '/healthz', '/readyz'];

/**
 * Opens the cluster's console on the port that `properties` describe. `links` lead to the consoles
 * of the nodes, and all have the same token. Rejects with an OperatorError if the port cannot open.
 */
export async function openRelay(
  platform: Platform,
  properties: Properties,
  links: readonly string[],
  bootstrapServers: string,
): Promise<{ consoleUrl: string; close(): Promise<void> }> {
  const { host, port, hosts } = readAddressSettings(properties);
  const nodeUrls = links.map((link) => new URL(link).origin);
  invariant(links[0] !== undefined, 'A relay has at least one node with a console.');
  const token = extractToken(links[0]);
  const chooseNode = createNodeChooser(nodeUrls, '/readyz');

  async function relay({ kind, path }: Endpoint, request: HttpRequest): Promise<HttpResponse> {
    const nodeUrl = await chooseNode();
    if (nodeUrl === undefined) throw new HttpError(503, 'No node of the cluster is ready.');

    const signal = watchNode(platform.clock, `${nodeUrl}/livez`, request.signal);
    const method = kind === 'action' ? 'POST' : 'GET';
    const response = await forward(method, `${nodeUrl}/api${path}`, { ...request, signal });
    // A node knows only its own address, and clients need one that outlives it.
    const isInfo = path === info.path && response.status === 200;
    return isInfo ? replaceBootstrapServers(response, bootstrapServers) : response;
  }

  const mounts = [
    ...PER_NODE_PATHS.map(createRejectingMount),
    ...createGuardedMounts({ token, hosts }, relay),
  ];
  const { url, close } = await listen({ host, port, mounts, log: platform.log });
  return { consoleUrl: buildConsoleLink(url, token), close };
}

/**
 * Opens the cluster's schema registry, and resolves with its URL. The caller adds the registries of
 * the nodes to `urls` as they start. The port stays open until the process exits. Rejects with an
 * OperatorError if it cannot open.
 */
export async function openRegistryRelay(
  platform: Platform,
  port: number,
  urls: readonly string[],
): Promise<string> {
  // A registry responds with status 503 until its node has started.
  const chooseNode = createNodeChooser(urls);
  try {
    const boundPort = await openTunnel(port, platform.log, async (disconnectSignal) => {
      const url = await chooseNode();
      if (url === undefined) return undefined;
      return { url, signal: watchNode(platform.clock, url, disconnectSignal) };
    });
    return `http://${TUNNEL_HOST}:${boundPort}`;
  } catch (error) {
    throw createListenError('registry', { host: TUNNEL_HOST, port }, error);
  }
}

function createRejectingMount(prefix: string): Mount {
  const message = `Each node has ${prefix} on its own port, which was printed at startup.`;
  const rejectAll = () => {
    throw new HttpError(404, message);
  };
  return { prefix, guards: [rejectAll], routes: [] };
}

/**
 * Creates a function that finds the URL of a ready node, if there is one. It sticks to one node
 * while that is ready, because nodes learn of changes at different times.
 */
function createNodeChooser(
  urls: readonly string[],
  probePath = '',
): () => Promise<string | undefined> {
  let preferredIndex = 0;
  return async () => {
    const firstIndex = preferredIndex;
    for (let attempt = 0; attempt < urls.length; attempt++) {
      const index = (firstIndex + attempt) % urls.length;
      const url = urls[index];
      invariant(url !== undefined, 'The index wraps around within the list of nodes.');
      const isReady = await probeHealth(`${url}${probePath}`, PROBE_TIMEOUT_MS);
      if (!isReady) continue;
      preferredIndex = index;
      return url;
    }
    return undefined;
  };
}

/**
 * Returns a signal that is aborted when the request ends or the node stops responding. That takes
 * probes, because a paused process keeps its connections open.
 */
function watchNode(clock: Clock, probeUrl: string, requestSignal: AbortSignal): AbortSignal {
  const controller = new AbortController();
  const probe = async () => {
    const canContinue = !requestSignal.aborted && (await probeHealth(probeUrl, UNRESPONSIVE_MS));
    if (canContinue) clock.setTimer(PROBE_INTERVAL_MS, probe);
    else controller.abort();
  };
  clock.setTimer(PROBE_INTERVAL_MS, probe);
  // If the request has ended already, this event never fires, but the first probe notices.
  requestSignal.addEventListener('abort', () => controller.abort());
  return controller.signal;
}

async function replaceBootstrapServers(
  { body }: ForwardedResponse,
  bootstrapServers: string,
): Promise<HttpResponse> {
  // The nodes run this same program, so their response needs no validation.
  const nodeInfo = (await json(body)) as Info;
  return createJsonResponse(JSON.stringify({ ...nodeInfo, bootstrapServers }));
}
