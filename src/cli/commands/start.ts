/** `ottla start`: runs one node until a signal stops it. */
import { networkInterfaces } from 'node:os';
import { relative } from 'node:path';
import { warnOfUnknownHosts } from '../../broker/advertised-hosts';
import { withClientAccess } from '../../broker/client-access';
import { isSingleNodeCluster, logFolders } from '../../broker/format/log-folders';
import type { KafkaNode } from '../../broker/node';
import { workerFile } from '../../broker/offload-tasks';
import { type StartNodeOptions, startNode } from '../../broker/start-node';
import { memoryDisk } from '../../platform/memory-disk';
import { nodePlatform } from '../../platform/node';
import { preferFastestCrc32c } from '../../protocol/records/crc32c';
import { advertisedAddresses, hostAndPort, type ListenerConfig } from '../../settings/listeners';
import { Settings } from '../../settings/settings';
import type { TopicOptions } from '../../testing/types';
import { type ClientFiles, clientAccess, writeClientFiles } from '../client-files';
import { ExitError, printLine, reportCrash, USAGE } from '../output';
import { stopAtEof, stopOnSignals } from '../signals';
import { nodeSetup } from '../start/properties';
import { logLevelOf, type StartOptions } from './start-options';

type StartedNode = Pick<KafkaNode, 'nodeId' | 'clusterId' | 'listeners' | 'failed' | 'stop'> & {
  readonly controlUrl?: string | undefined;
  readonly controlToken?: string | undefined;
};

export async function startCommand(options: StartOptions): Promise<void> {
  const platform = nodePlatform({ level: logLevelOf(options['log-level'] ?? 'warn'), workerFile });
  const { properties, topics, variables } = await nodeSetup(options, process.env, platform.log);
  for (const flag of ['memory', 'control'] as const) {
    if (options[flag] !== true || isSingleNodeCluster(new Settings(properties))) continue;
    const source = options.file ?? (options.env === true ? '--env' : '--set');
    throw new ExitError(
      USAGE,
      `ottla: --${flag} is only for single nodes, but ${source} has other nodes.`,
    );
  }
  const signals = stopOnSignals();
  if (options['stop-at-eof'] === true) stopAtEof(signals);
  const disk = options.memory === true ? memoryDisk() : platform.disk;
  const access = clientAccess(options, properties, { ...platform, variables }, localHost);
  const node = {
    platform: { ...platform, disk, variables },
    properties: withClientAccess(properties, access),
    localHost,
  };
  const broker = await holdingProcess(() => {
    if (options.control !== true) return startWithTopics(topics, node);
    const { startWithControl }: typeof import('../start/control') = require('../start/control');
    return startWithControl(topics, node, access);
  });
  const bootstrapServers = advertisedAddresses(clientListeners(broker)).join(',');
  const files = access && writeClientFiles(options, access, bootstrapServers);
  process.on('uncaughtException', (error) => process.exit(reportCrash(error)));
  broker.failed.catch((error: unknown) => process.exit(reportCrash(error)));
  printLine(readyLine(broker, options.json === true, files));
  if (options.json !== true && process.stdout.isTTY) {
    const screen: typeof import('../start/first-screen') = require('../start/first-screen');
    const folders = options.memory === true ? [] : logFolders(disk, new Settings(properties)).all;
    const command = process.env.npm_command === undefined ? 'ottla' : 'npx ottla';
    printLine(screen.firstScreen({ listeners: clientListeners(broker), folders, files, command }));
  }
  signals.nodeRuns(broker);
  void warnOfUnknownHosts(broker.listeners, platform.log);
  preferFastestCrc32c();
}

async function startWithTopics(
  topics: readonly TopicOptions[],
  options: StartNodeOptions,
): Promise<KafkaNode> {
  const node = await startNode(options);
  if (topics.length === 0) return node;
  const { createTopics }: typeof import('../../embed/topics') = require('../../embed/topics');
  try {
    await createTopics(node, topics);
    return node;
  } catch (error) {
    await node.stop();
    throw error;
  }
}

/**
 * The timers of a node do not keep the process alive, and a starting node may have no connection
 * yet. So this interval keeps the process alive until the start fails or `process.exit` is called.
 */
async function holdingProcess(start: () => Promise<StartedNode>): Promise<StartedNode> {
  const hold = setInterval(() => undefined, 2 ** 30);
  try {
    return await start();
  } catch (error) {
    clearInterval(hold);
    throw error;
  }
}

const clientListeners = ({ listeners }: StartedNode): readonly ListenerConfig[] =>
  listeners.filter((listener) => !listener.isForControllers);

function readyLine(broker: StartedNode, isJson: boolean, files?: ClientFiles): string {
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
    const needed = paths.flat().map((path) => relative(process.cwd(), path));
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
    controlUrl,
    controlToken,
    pid: process.pid,
  });
}

/** An address at which other machines can reach this one, or else `localhost`. */
function localHost(): string {
  const addresses = Object.values(networkInterfaces()).flatMap((list) => list ?? []);
  const reachable = addresses.filter(
    ({ internal, address }) => !internal && !address.startsWith('fe80:'),
  );
  const first = reachable.find(({ family }) => family === 'IPv4') ?? reachable[0];
  return first?.address ?? 'localhost';
}
