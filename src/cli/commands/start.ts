/** `ottla start`: runs one node, or those of a compose file, until a signal stops them. */

import { existsSync } from 'node:fs';
import { warnOfUnknownHosts } from '../../broker/advertised-hosts';
import { logDirs } from '../../broker/format/log-dirs';
import { toSettings } from '../../broker/plan/node-plan';
import { workerFile } from '../../broker/worker-file';
import { startAndKeepAlive } from '../../platform/clock/keep-alive';
import { nodePlatform } from '../../platform/node';
import type { Platform } from '../../platform/platform';
import { disablesHttpPort } from '../../settings/http-port';
import { advertisedAddresses, hostAndPort, type ListenerConfig } from '../../settings/listeners';
import { type Properties, Settings } from '../../settings/settings';
import { type ClientFiles, shortPath, writeClientFiles } from '../client-files';
import { type HttpUrls, httpLines, isInteractive, warnIfUnavailable } from '../shared/http-port';
import { printLine } from '../shared/output';
import { writeReadyFile } from '../shared/ready-file';
import { exitOnFailure, stopAtEof, stopOnSignals } from '../shared/signals';
import { run } from '../start/run';
import type { Running, RunningNode } from '../start/run-embedded';
import { type NodeSetup, nodePlan, readSources } from '../start/setup';
import { isComposeFile, logLevelOf, type StartOptions } from './start-options';

export async function startCommand(options: StartOptions): Promise<void> {
  const platform = nodePlatform({ level: logLevelOf(options['log-level'] ?? 'warn'), workerFile });
  const { log } = platform;
  const setups = await setupsOf(options, platform);
  const signals = stopOnSignals();
  if (options['stop-at-eof'] === true) stopAtEof(signals);
  const running = await startAndKeepAlive(() => run(setups, options, platform));
  exitOnFailure(running);
  const openIfInteractive = async () => {
    if (!isInteractive(options)) return;
    const mayOpen = (properties: Properties) => !disablesHttpPort(properties);
    await warnIfUnavailable(running.openHttpPorts(mayOpen), log);
  };
  const [node, ...others] = running.clusters.flat() as [RunningNode, ...RunningNode[]];
  if (others.length > 0) {
    await openIfInteractive();
    printLine(banner().clusterLines(running, options.json === true));
  } else {
    const { access } = running;
    const listeners = clientListeners(node);
    const files =
      access && writeClientFiles(options, access, advertisedAddresses(listeners).join());
    printLine(readyLine(node, running, options.json === true, files));
    await openIfInteractive();
    const http = httpLines(urlsOf(node));
    if (isInteractive(options)) {
      const settings = new Settings(toSettings(node.setup.plan));
      const dirs = options.memory === true ? [] : logDirs(platform.disk, settings).all;
      const command = process.env.npm_command === undefined ? 'ottla' : 'npx ottla';
      printLine(banner().startupBanner({ listeners, dirs, files, command, http }));
    } else if (options.json !== true) {
      for (const line of http) printLine(line);
    }
    void warnOfUnknownHosts(node.listeners, log);
  }
  signals.onNodeStarted(running);
  // For the health check of the image. If the container already has a node, keep its file.
  const { OTTLA_READY_FILE: readyFile } = process.env;
  if (readyFile && !existsSync(readyFile)) writeReadyFile(readyFile);
}

async function setupsOf(options: StartOptions, platform: Platform): Promise<NodeSetup[][]> {
  const variables = process.env;
  if (!isComposeFile(options.file)) {
    return [
      [{ plan: nodePlan(options, await readSources(options, variables, platform.log)), variables }],
    ];
  }
  const {
    composeOf,
    composeSetups,
  }: typeof import('../start/compose') = require('../start/compose');
  return composeSetups(await composeOf(options, variables, platform.log), options, platform);
}

const banner = (): typeof import('../start/banner') => require('../start/banner');

const urlsOf = ({ host }: RunningNode): HttpUrls => ({
  httpUrl: host.httpPort?.url,
  consoleUrl: host.httpPort?.consoleUrl,
  registryUrl: host.registries[0]?.url,
});

const clientListeners = ({ listeners }: RunningNode): readonly ListenerConfig[] =>
  listeners.filter((listener) => !listener.isForControllers);

function readyLine(
  broker: RunningNode,
  { helpers }: Running,
  isJson: boolean,
  files: ClientFiles | undefined,
): string {
  const clients = clientListeners(broker);
  const bootstrapServers = clients.map(hostAndPort).join(',');
  const advertised = advertisedAddresses(clients);
  const { controlUrl, controlToken } = helpers ?? {};
  if (!isJson) {
    const advertisedServers = advertised.join(',');
    const note =
      advertisedServers === bootstrapServers ? '' : `, advertised as ${advertisedServers}`;
    const address = bootstrapServers || broker.listeners.map(hostAndPort).join(',');
    const paths = [...Object.values(files?.clientProperties ?? {}), files?.caCertificate ?? []];
    const needed = paths.flat().map(shortPath);
    const hint = needed.length === 0 ? '' : `; clients need ${needed.join(', ')}`;
    const control = controlUrl ? `\nOTTLA_URL=${controlUrl}\nOTTLA_TOKEN=${controlToken}` : '';
    return `ottla ready on ${address}${note}${hint}${control}`;
  }
  return JSON.stringify({
    ready: true,
    nodeId: broker.nodeId,
    clusterId: broker.clusterId,
    bootstrapServers,
    advertised,
    listeners: broker.listeners.map(({ name, host, port }) => ({ name, host, port })),
    ...files,
    ...urlsOf(broker),
    controlUrl,
    controlToken,
    pid: process.pid,
  });
}
