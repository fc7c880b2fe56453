/** `ottla start`: runs one node until a signal stops it. */

import { existsSync } from 'node:fs';
import { warnOfUnknownHosts } from '../../broker/advertised-hosts';
import { logFolders } from '../../broker/format/log-folders';
import type { KafkaNode } from '../../broker/node';
import { type StartNodeOptions, startNode } from '../../broker/start-node';
import { workerFile } from '../../broker/worker-file';
import {
  type HttpUrls,
  httpLines,
  isForPerson,
  openHttpPort,
  warnIfClosed,
} from '../../command/http-port';
import { printLine } from '../../command/output';
import { writeReadyFile } from '../../command/ready-file';
import { exitOnFailure, type Signals, stopAtEof, stopOnSignals } from '../../command/signals';
import type { HttpPort } from '../../http-port/port';
import { holdingProcess } from '../../platform/keep-alive';
import { nodePlatform } from '../../platform/node';
import type { Platform } from '../../platform/platform';
import { asksForHttpPort, refusesHttpPort } from '../../settings/http-port';
import { advertisedAddresses, hostAndPort, type ListenerConfig } from '../../settings/listeners';
import { type Properties, Settings } from '../../settings/settings';
import type { TopicOptions } from '../../testing/types';
import { type ClientFiles, shortPath, writeClientFiles } from '../client-files';
import { prepareNode } from '../start/prepare-node';
import { type NodeSetup, nodeSetup } from '../start/properties';
import { isComposeFile, logLevelOf, type StartOptions } from './start-options';

type StartedNode = Pick<KafkaNode, 'nodeId' | 'clusterId' | 'listeners' | 'failed' | 'stop'> & {
  readonly controlUrl?: string | undefined;
  readonly controlToken?: string | undefined;
  /** Opens the port first if it is closed and `isWanted`. */
  httpPort(isWanted: (properties: Properties) => boolean): Promise<HttpPort | undefined>;
};

export async function startCommand(options: StartOptions): Promise<void> {
  await runNodes(options);
  // For the health check of the image. If the container has a node already, that one counts.
  const { OTTLA_READY_FILE: readyFile } = process.env;
  if (readyFile && !existsSync(readyFile)) writeReadyFile(readyFile);
}

async function runNodes(options: StartOptions): Promise<void> {
  const platform = nodePlatform({ level: logLevelOf(options['log-level'] ?? 'warn'), workerFile });
  if (!isComposeFile(options.file)) {
    return runNode(options, await nodeSetup(options, process.env, platform.log), platform);
  }
  const {
    readCompose,
    singleNodeSetup,
    startClusters,
    readyLines,
  }: typeof import('../../compose') = require('../../compose');
  const file = await readCompose(options, process.env, platform.log);
  if (file.isSingleNode)
    return runNode(options, await singleNodeSetup(file, options, platform.log), platform);
  const signals = signalsOf(options);
  const running = await holdingProcess(() =>
    startClusters(file, options, platform, options.control === true),
  );
  exitOnFailure(running);
  if (isForPerson(options)) await warnIfClosed(running.openHttpPorts(mayOpen), platform.log);
  printLine(readyLines(running, options.json === true));
  signals.nodeRuns(running);
}

async function runNode(options: StartOptions, setup: NodeSetup, platform: Platform): Promise<void> {
  const { node, access } = prepareNode(options, setup, platform);
  const { properties } = node;
  const { topics } = setup;
  const signals = signalsOf(options);
  const broker = await holdingProcess<StartedNode>(() => {
    if (options.control !== true) return startWithHttpPort(topics, node);
    const { startWithControl }: typeof import('../start/control') = require('../start/control');
    return startWithControl(topics, node, access);
  }).catch((error: unknown) => Promise.reject(setup.explain?.(error) ?? error));
  const bootstrapServers = advertisedAddresses(clientListeners(broker)).join(',');
  const files = access && writeClientFiles(options, access, bootstrapServers);
  exitOnFailure(broker);
  const urls = urlsOf(await broker.httpPort(asksForHttpPort));
  printLine(readyLine(broker, options.json === true, files, urls));
  if (isForPerson(options)) {
    const http = httpLines(urlsOf(await warnIfClosed(broker.httpPort(mayOpen), platform.log)));
    const screen: typeof import('../start/first-screen') = require('../start/first-screen');
    const folders =
      options.memory === true ? [] : logFolders(platform.disk, new Settings(properties)).all;
    const command = process.env.npm_command === undefined ? 'ottla' : 'npx ottla';
    const listeners = clientListeners(broker);
    printLine(screen.firstScreen({ listeners, folders, files, command, http }));
  } else if (options.json !== true) {
    for (const line of httpLines(urls)) printLine(line);
  }
  signals.nodeRuns(broker);
  void warnOfUnknownHosts(broker.listeners, platform.log);
}

function signalsOf(options: StartOptions): Signals {
  const signals = stopOnSignals();
  if (options['stop-at-eof'] === true) stopAtEof(signals);
  return signals;
}

const mayOpen = (properties: Properties): boolean => !refusesHttpPort(properties);

const urlsOf = (port: HttpPort | undefined): HttpUrls => ({
  httpUrl: port?.url,
  consoleUrl: port?.consoleUrl,
});

/** A port that was asked for opens first, so that a long recovery of the logs looks alive. */
async function startWithHttpPort(
  topics: readonly TopicOptions[],
  options: StartNodeOptions,
): Promise<StartedNode> {
  const { platform, properties } = options;
  let created: KafkaNode | undefined;
  let port: HttpPort | undefined;
  const httpPort: StartedNode['httpPort'] = async (isWanted) => {
    if (isWanted(properties))
      port ??= await openHttpPort({ platform, properties, node: () => created });
    return port;
  };
  await httpPort(asksForHttpPort);
  const onCreated = (node: KafkaNode) => {
    created = node;
    port?.onNodeCreated();
  };
  const node = await startWithTopics(topics, { ...options, onCreated });
  const { nodeId, clusterId, listeners, failed } = node;
  return {
    nodeId,
    clusterId,
    listeners,
    failed,
    stop: (progress) => node.stop(progress),
    httpPort,
  };
}

/** The topics exist before the port opens, so that whoever waits for the port can use them. */
function startWithTopics(
  topics: readonly TopicOptions[],
  options: StartNodeOptions,
): Promise<KafkaNode> {
  if (topics.length === 0) return startNode(options);
  const { createTopics }: typeof import('../../embed/topics') = require('../../embed/topics');
  return startNode({ ...options, beforeClients: (node) => createTopics(node, topics) });
}

const clientListeners = ({ listeners }: StartedNode): readonly ListenerConfig[] =>
  listeners.filter((listener) => !listener.isForControllers);

function readyLine(
  broker: StartedNode,
  isJson: boolean,
  files: ClientFiles | undefined,
  urls: HttpUrls,
): string {
  const clients = clientListeners(broker);
  const bootstrapServers = clients.map(hostAndPort).join(',');
  const advertised = advertisedAddresses(clients);
  const { controlUrl, controlToken } = broker;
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
    ...urls,
    controlUrl,
    controlToken,
    pid: process.pid,
  });
}
