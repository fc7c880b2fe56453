/** Runs all nodes of a compose file in this process. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { randomPassword } from '../broker/client-access';
import type { StartOptions } from '../cli/commands/start-options';
import { DEFAULT_FOLDER, flagProperties } from '../cli/start/properties';
import { consoleLine, metricsNote } from '../command/http-port';
import { ExitError, USAGE } from '../command/output';
import { wholeNumber } from '../command/values';
import { EmbeddedCluster } from '../embed/embedded-cluster';
import type { NodePlan } from '../embed/embedded-node';
import { freePorts } from '../embed/free-ports';
import { endpointsOf, setEndpoints } from '../plan/lists';
import { memoryDisk } from '../platform/memory-disk';
import type { Platform } from '../platform/platform';
import { asksForHttpPort, withOwnHttpPort } from '../settings/http-port';
import { hostAndPort } from '../settings/listeners';
import { merge } from '../settings/merge';
import type { Properties } from '../settings/settings';
import { META_PROPERTIES_FILE } from '../storage/folder/meta-properties';
import type { TopicOptions } from '../testing/types';
import { JOURNAL_SIZE, type WithHelpers, withHelpers } from '../testing/with-helpers';
import { closedToOthers, type PlacedNode } from './addresses';
import type { Service } from './file';
import { checkNode, explainStart } from './mistakes';
import { formCluster, isController } from './quorum';
import { about, type Compose, inFile } from './read';
import { fitting, sourcesOf, tell } from './setup';

interface PlannedNode extends Omit<NodePlan, 'disk'> {
  readonly service: Service;
  /** For applications. Undefined for a controller. */
  readonly address: string | undefined;
}

interface PlannedCluster {
  readonly nodes: readonly PlannedNode[];
  readonly topics: readonly TopicOptions[];
  readonly bootstrapServers: string;
}

export interface RunningClusters {
  readonly clusters: readonly (PlannedCluster & { readonly cluster: EmbeddedCluster })[];
  /** Those of the first cluster. */
  readonly helpers: (WithHelpers & { readonly bootstrapServers: string }) | undefined;
  readonly failed: Promise<never>;
  openHttpPorts: EmbeddedCluster['openHttpPorts'];
  stop(): Promise<void>;
}

/** These describe one node, or would make secrets that the file's own security does not know. */
const SINGLE_NODE_FLAGS = [
  'host',
  'advertised-host',
  'node-id',
  'user',
  'users-file',
  'tls',
] as const;

/** Rejects with an ExitError or OperatorError. Then nothing stays open. */
export async function startClusters(
  compose: Compose,
  options: StartOptions,
  platform: Platform,
  hasHelpers: boolean,
): Promise<RunningClusters> {
  const plans = await planClusters(
    compose,
    options,
    platform,
    new Map(hasHelpers ? [JOURNAL_SIZE] : []),
  );
  const all = plans.map((plan) => {
    const nodes = plan.nodes.map((node) => ({
      ...node,
      disk: options.memory ? memoryDisk() : platform.disk,
    }));
    const { variables } = compose.clusters[0].nodes[0];
    return { plan, cluster: new EmbeddedCluster({ ...platform, variables }, nodes) };
  });
  const stop = async () => void (await Promise.all(all.map(({ cluster }) => cluster.stop())));
  try {
    await Promise.all(all.map(({ plan, cluster }) => startCluster(plan, cluster)));
    const [first] = all;
    const address = { bootstrapServers: first?.plan.bootstrapServers ?? '' };
    const brokers = address.bootstrapServers.split(',');
    return {
      clusters: all.map(({ plan, cluster }) => ({ ...plan, cluster })),
      helpers:
        first && hasHelpers
          ? await withHelpers(
              first.cluster,
              { control: true },
              { ...address, brokers, clusterId: first.cluster.clusterId },
            )
          : undefined,
      failed: Promise.race(all.map(({ cluster }) => cluster.failed)),
      async openHttpPorts(isWanted) {
        for (const { cluster } of all) await cluster.openHttpPorts(isWanted);
      },
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

async function startCluster(plan: PlannedCluster, cluster: EmbeddedCluster): Promise<void> {
  await cluster.openHttpPorts(asksForHttpPort);
  // `start` joins these starts. They reject first, and know the service.
  const nodes = plan.nodes.map(({ nodeId, service }) =>
    cluster
      .node(nodeId)
      .restart()
      .catch((error: unknown) => Promise.reject(explainStart(service, error))),
  );
  await Promise.all([...nodes, cluster.start(plan.topics)]);
}

/** Each node gets `defaults`. Rejects with an ExitError or OperatorError. */
export async function planClusters(
  compose: Compose,
  options: StartOptions,
  { network, random }: Pick<Platform, 'network' | 'random'>,
  defaults: Properties = new Map(),
): Promise<PlannedCluster[]> {
  const flag = SINGLE_NODE_FLAGS.find((name) => options[name] !== undefined);
  if (flag !== undefined) {
    throw new ExitError(
      USAGE,
      `ottla: --${flag} is only for single nodes, but ${compose.file} has several. ` +
        'Change the file instead.',
    );
  }
  const folder = options.memory ? '/ottla' : resolve(options.data ?? DEFAULT_FOLDER);
  if (!options.memory && existsSync(join(folder, META_PROPERTIES_FILE))) {
    throw new ExitError(
      USAGE,
      `ottla: ${folder} has the data of a single node, but ${compose.file} has several. ` +
        'Choose another folder with --data.',
    );
  }
  let moved = 0;
  const httpPorts = new Set<number>();
  const clusters = compose.clusters.map((cluster) => ({
    ...cluster,
    nodes: cluster.nodes.map((node) => {
      const own = new Map([['log.dirs', join(folder, node.service.name)]]);
      const given =
        options.port === undefined ? node.properties : withPort(node, options.port, moved++);
      const all = merge(
        defaults,
        given,
        sourcesOf(node, options).set,
        flagProperties(options),
        own,
      );
      return { ...node, properties: withOwnHttpPort(all, httpPorts) };
    }),
  }));
  const used = clusters
    .flatMap(({ nodes }) => nodes)
    .flatMap(({ properties }) => endpointsOf(properties, 'listeners'));
  // Each node needs at most one more listener, and each free port can be one that the file names.
  const free = (await freePorts(network, random, 3 * used.length)).filter(
    (port) => !used.some((one) => one.port === port),
  );
  const resources = {
    freePort: () => free.pop() ?? 0,
    secret: randomPassword(random) + randomPassword(random),
  };
  const notes: string[] = [];
  const plans = await inFile(compose.file, () =>
    clusters.map(({ nodes: given, topics, brokers }) => {
      const nodes = formCluster(given, resources).map((node) => {
        const properties = closedToOthers(node.properties);
        notes.push(...about(node.service, checkNode(node.service, properties, brokers)));
        return plannedNode({ ...node, properties });
      });
      const bootstrapServers = nodes.flatMap(({ address }) => address ?? []).join(',');
      return { nodes, topics: fitting(topics, brokers), bootstrapServers };
    }),
  );
  tell(options, [...notes, ...compose.notes]);
  return plans;
}

/** The brokers get `--port` and the ports after it. All other listeners get free ports. */
function withPort(
  { properties: given, mainListener }: PlacedNode,
  text: string,
  index: number,
): Properties {
  const first = wholeNumber('--port', text, 65_535 - index);
  const properties = new Map(given);
  for (const setting of ['listeners', 'advertised.listeners'] as const) {
    const endpoints = endpointsOf(given, setting).map((one) => ({
      ...one,
      port: one.name === mainListener && first > 0 ? first + index : 0,
    }));
    setEndpoints(properties, setting, endpoints);
  }
  return properties;
}

function plannedNode({ service, properties, mainListener }: PlacedNode): PlannedNode {
  const listeners = endpointsOf(properties, 'listeners');
  const main = [...endpointsOf(properties, 'advertised.listeners'), ...listeners].find(
    ({ name }) => name === mainListener,
  );
  return {
    service,
    address: main && hostAndPort(main),
    nodeId: Number(properties.get('node.id')),
    isController: isController(properties),
    properties,
    localHost: () => 'localhost',
    ports: listeners.map(({ port }) => port),
  };
}

/** What `ottla start` prints. The fields at the top level of the JSON are of the first cluster. */
export function readyLines({ clusters, helpers }: RunningClusters, isJson: boolean): string {
  const { controlUrl, controlToken } = helpers ?? {};
  if (isJson) {
    const nodes = clusters.flatMap(({ nodes, cluster }) =>
      nodes.map(({ service, nodeId, address, isController }) => ({
        service: service.name,
        nodeId,
        address,
        isController,
        httpUrl: cluster.node(nodeId).httpUrl,
      })),
    );
    const { cluster, bootstrapServers } = clusters[0] ?? {};
    return JSON.stringify({
      ready: true,
      clusterId: cluster?.clusterId,
      bootstrapServers,
      nodes,
      consoleUrl: cluster?.consoleUrl,
      controlUrl,
      controlToken,
      pid: process.pid,
    });
  }
  return [
    ...clusters.flatMap(({ bootstrapServers, nodes, cluster }) => [
      `ottla ready on ${bootstrapServers}`,
      ...nodes.map(({ service, nodeId, address }) => {
        const metrics = metricsNote(cluster.node(nodeId).httpUrl);
        return `  ${service.name}: node ${nodeId}, ${address ?? 'controller'}${metrics}`;
      }),
      ...(cluster.nodes.some(({ httpUrl }) => httpUrl) ? [consoleLine(cluster.consoleUrl)] : []),
    ]),
    ...(controlUrl ? [`OTTLA_URL=${controlUrl}`, `OTTLA_TOKEN=${controlToken}`] : []),
  ].join('\n');
}
