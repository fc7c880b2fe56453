/**
 * Formats the longer messages of `ottla start`: the banner of a single node in a terminal, and the
 * overview of a compose file with several nodes.
 */
import { DEFAULT_PORT, isLoopback } from '../../base/addresses';
import { invariant } from '../../base/invariant';
import { isController } from '../../broker/plan/node-plan';
import { hostAndPort, type ListenerConfig } from '../../settings/listeners';
import { type ClientFiles, shortenPath } from '../client-files';
import { appendMetricsUrl, formatServiceLines, type HttpUrls } from '../shared/http-port';
import type { Deployment, RunningNode } from './run-embedded';

interface BannerOptions {
  /** The listeners for clients. */
  readonly listeners: readonly ListenerConfig[];
  /** The log directories. There are none if the data is in memory. */
  readonly dirs: readonly string[];
  readonly files: ClientFiles | undefined;
  /** How the user runs ottla, for example `npx --no-install ottla`. */
  readonly command: string;
  /** The lines about the HTTP port. */
  readonly httpLines?: readonly string[];
}

/** Tells a new user where the data is, how to stop the node, and how to send a first message. */
export function formatBanner(options: BannerOptions): string {
  const { listeners, dirs, httpLines = [] } = options;
  const dataLocation = dirs.join(', ') || 'in memory, lost when the broker stops';
  const lines = ['', ...httpLines, `  Data     ${dataLocation}`, '  Stop     Ctrl-C', ''];

  const listener = listeners.find(({ advertised }) => isLoopback(advertised.host)) ?? listeners[0];
  if (listener !== undefined) lines.push(...formatFirstSteps(listener, options), '');
  return lines.join('\n');
}

function formatFirstSteps(listener: ListenerConfig, { files, command }: BannerOptions): string[] {
  const address = hostAndPort(listener);
  // The example needs only one login, so it takes the first file.
  const [configFile] = Object.values(files?.clientProperties ?? {}).map(shortenPath);
  const needsConfig = listener.protocol !== 'PLAINTEXT';
  const args = ['greetings'];
  if (address !== `localhost:${DEFAULT_PORT}`) args.push('-b', address);
  if (needsConfig) args.push('--command-config', configFile ?? 'FILE');

  const lines = [
    '  Send and read a first message in another terminal:',
    `    echo hello | ${command} produce ${args.join(' ')}`,
    `    ${command} consume ${args.join(' ')}`,
  ];
  if (needsConfig && configFile === undefined) {
    lines.push(describeConfigFile(listener, files?.caCertificate));
  }
  return lines;
}

function describeConfigFile({ protocol }: ListenerConfig, caFile: string | undefined): string {
  if (protocol === 'SSL' && caFile !== undefined) {
    return `  FILE contains the lines security.protocol=SSL and ssl.ca.location=${caFile}`;
  }
  return `  FILE contains the client settings for ${protocol}: see docs/reference/commands.md`;
}

/** Lists the addresses of each cluster and of its nodes. */
export function formatClusters({ clusters, helpers }: Deployment): string {
  const lines: string[] = [];
  for (const nodes of clusters) {
    lines.push(`ottla ready on ${formatBootstrapServers(nodes)}`);
    for (const { setup, nodeId, address, host } of nodes) {
      const line = `  ${setup.service}: node ${nodeId}, ${address ?? 'controller'}`;
      lines.push(appendMetricsUrl(line, host.httpPort?.url));
    }
    lines.push(...formatServiceLines(findUrls(nodes)));
  }
  if (helpers?.controlUrl) {
    lines.push(`OTTLA_URL=${helpers.controlUrl}`, `OTTLA_TOKEN=${helpers.controlToken}`);
  }
  return lines.join('\n');
}

/** Returns the line for `--json`. `nodes` covers all clusters, the other fields only the first. */
export function formatClustersJson({ clusters, helpers }: Deployment): string {
  const [firstCluster] = clusters;
  invariant(firstCluster?.[0] !== undefined, 'a deployment has at least one node');
  const { consoleUrl, registryUrl } = findUrls(firstCluster);
  return JSON.stringify({
    ready: true,
    clusterId: firstCluster[0].clusterId,
    bootstrapServers: formatBootstrapServers(firstCluster),
    nodes: clusters.flat().map(({ setup, nodeId, address, host }) => ({
      service: setup.service,
      nodeId,
      address,
      isController: isController(setup.plan),
      httpUrl: host.httpPort?.url,
      registryUrl: host.registries[0]?.url,
    })),
    consoleUrl,
    registryUrl,
    controlUrl: helpers?.controlUrl,
    controlToken: helpers?.controlToken,
    pid: process.pid,
  });
}

function formatBootstrapServers(nodes: readonly RunningNode[]): string {
  const addresses = nodes.map((node) => node.address);
  return addresses.filter((address) => address !== undefined).join(',');
}

/** Takes each URL from the first node that serves it. */
function findUrls(nodes: readonly RunningNode[]): HttpUrls {
  return {
    httpUrl: nodes.map(({ host }) => host.httpPort?.url).find(Boolean),
    consoleUrl: nodes.map(({ host }) => host.httpPort?.consoleUrl).find(Boolean),
    registryUrl: nodes.map(({ host }) => host.registries[0]?.url).find(Boolean),
  };
}
