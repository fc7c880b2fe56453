/** Clusters of three nodes, of ottla or of Apache Kafka, with the same properties. */
import {
  formatKafka,
  missingKafka,
  startKafka,
  waitForPort,
} from '../compat-tests/support/apache-kafka';
import { LocalCluster, type LocalNode } from '../compat-tests/support/local-cluster';
import { formatOttla, startOttlaNode, temporaryDir } from '../compat-tests/support/ottla';
import type { Server } from '../compat-tests/support/process';
import { COMMON_SETTINGS, KAFKA_JVM_OPTIONS, type TargetKind, target } from './targets';

export interface NodeKind {
  readonly name: string;
  missing(): Promise<string | undefined>;
  format(propertiesFile: string, clusterId: string): Promise<void>;
  launch(node: LocalNode): Promise<Server>;
}

export const OTTLA_NODES: NodeKind = {
  name: 'ottla',
  missing: async () => undefined,
  format: formatOttla,
  launch: ({ propertiesFile }) => startOttlaNode(propertiesFile),
};

export const KAFKA_NODES: NodeKind = {
  name: 'kafka',
  missing: missingKafka,
  format: formatKafka,
  launch: async ({ propertiesFile, port }) => {
    const server = startKafka(propertiesFile, KAFKA_JVM_OPTIONS);
    await waitForPort(port, server);
    return server;
  },
};

export const OTTLA_CLUSTER: TargetKind = clusterTarget(OTTLA_NODES);
export const KAFKA_CLUSTER: TargetKind = clusterTarget(KAFKA_NODES);

export function formatCluster(
  dir: string,
  { format, launch }: NodeKind,
  overrides: Readonly<Record<string, string>> = {},
): Promise<LocalCluster> {
  const common = Object.fromEntries(COMMON_SETTINGS.map((line) => line.split('=')));
  const settings = { ...common, ...overrides };
  return LocalCluster.formatStatic(dir, format, { nodes: 3, launch, settings });
}

export const pidsOf = (cluster: LocalCluster): number[] =>
  cluster.nodes.map(({ nodeId }) => cluster.server(nodeId).pid);

/** The load goes to node 1. */
function clusterTarget(kind: NodeKind): TargetKind {
  return {
    name: kind.name,
    missing: kind.missing,
    prepare: async () => {
      const dir = temporaryDir();
      const cluster = await formatCluster(dir.path, kind);
      return async () => {
        await cluster.startAll();
        const logDirs = cluster.nodes.map(({ logDir }) => logDir);
        return target(kind.name, cluster.node(1).port, pidsOf(cluster), logDirs, async () => {
          await cluster.stop();
          dir.end();
        });
      };
    },
  };
}
