/** What `ottla start` shows for several nodes, and below the ready line of one on a terminal. */

import { isLoopback } from '../../base/addresses';
import { isController } from '../../broker/plan/node-plan';
import { hostAndPort, type ListenerConfig } from '../../settings/listeners';
import { type ClientFiles, shortPath } from '../client-files';
import { consoleLine, metricsNote, registryLines } from '../shared/http-port';
import type { Running, RunningNode } from './run-embedded';

export interface BannerOptions {
  /** The listeners for clients. */
  readonly listeners: readonly ListenerConfig[];
  /** Empty if the data is in memory. */
  readonly dirs: readonly string[];
  readonly files: ClientFiles | undefined;
  /** How the user runs ottla, for example `npx ottla`. */
  readonly command: string;
  /** The lines about the HTTP port. */
  readonly http?: readonly string[];
}

export function startupBanner(screen: BannerOptions): string {
  const { listeners, dirs, files, command, http = [] } = screen;
  const data = dirs.join(', ') || 'in memory, lost when the broker stops';
  const lines = ['', ...http, `  Data     ${data}`, '  Stop     Ctrl-C', ''];
  const listener = listeners.find(({ advertised }) => isLoopback(advertised.host)) ?? listeners[0];
  if (listener === undefined) return lines.join('\n');
  const address = hostAndPort(listener);
  const [file] = Object.values(files?.clientProperties ?? {});
  const isOpen = listener.protocol === 'PLAINTEXT';
  const options =
    (address === 'localhost:9092' ? '' : ` -b ${address}`) +
    (isOpen ? '' : ` --command-config ${file === undefined ? 'FILE' : shortPath(file)}`);
  return [
    ...lines,
    '  Send and read a first message in another terminal:',
    `    echo hello | ${command} produce greetings${options}`,
    `    ${command} consume greetings${options}`,
    ...(isOpen || file !== undefined ? [] : [`  FILE contains ${needs(listener, files)}`]),
    '',
  ].join('\n');
}

const needs = ({ protocol }: ListenerConfig, files: ClientFiles | undefined): string =>
  protocol === 'SSL' && files?.caCertificate !== undefined
    ? `the lines security.protocol=SSL and ssl.ca.location=${files.caCertificate}`
    : `the client settings for ${protocol}: see docs/reference/commands.md`;

/** The fields at the top level of the JSON are of the first cluster. */
export function clusterLines({ clusters, helpers }: Running, isJson: boolean): string {
  const { controlUrl, controlToken } = helpers ?? {};
  const serversOf = (nodes: readonly RunningNode[]) =>
    nodes.flatMap(({ address }) => address ?? []).join(',');
  const consoleOf = (nodes: readonly RunningNode[]) =>
    nodes.map(({ host }) => host.httpPort?.consoleUrl).find(Boolean);
  const registryOf = (nodes: readonly RunningNode[]) =>
    nodes.map(({ host }) => host.registries[0]?.url).find(Boolean);
  if (isJson) {
    const [first = []] = clusters;
    return JSON.stringify({
      ready: true,
      clusterId: first[0]?.clusterId,
      bootstrapServers: serversOf(first),
      nodes: clusters.flat().map(({ setup, nodeId, address, host }) => ({
        service: setup.service,
        nodeId,
        address,
        isController: isController(setup.plan),
        httpUrl: host.httpPort?.url,
        registryUrl: host.registries[0]?.url,
      })),
      consoleUrl: consoleOf(first),
      registryUrl: registryOf(first),
      controlUrl,
      controlToken,
      pid: process.pid,
    });
  }
  return [
    ...clusters.flatMap((nodes) => [
      `ottla ready on ${serversOf(nodes)}`,
      ...nodes.map(
        ({ setup, nodeId, address = 'controller', host }) =>
          `  ${setup.service}: node ${nodeId}, ${address}${metricsNote(host.httpPort?.url)}`,
      ),
      ...registryLines(registryOf(nodes)),
      ...(nodes.some(({ host }) => host.httpPort) ? [consoleLine(consoleOf(nodes))] : []),
    ]),
    ...(controlUrl ? [`OTTLA_URL=${controlUrl}`, `OTTLA_TOKEN=${controlToken}`] : []),
  ].join('\n');
}
