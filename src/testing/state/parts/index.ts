/**
 * Lists the parts of the state that `reset`, `snapshot`, `restore` and `advanceTime` work on, and
 * lets the compiler check that they cover everything that a node has.
 */
import type { TestableNode } from '../../../broker/testable-node';
import type { ImageParts } from '../../../metadata/image/image';
import type { Services } from '../../../server/services';
import type { GroupReads, SavedReads } from '../../../tools/observer/group-reads';
import { getObserver } from '../../../tools/observer/observer';
import type { TestCluster } from '../../cluster';
import type { StatePart } from '../part';
import type { RunningNodes } from '../running-nodes';
import { ClockPart } from './clock';
import { GroupsPart } from './groups';
import { LogsPart } from './logs';
import { MetadataPart } from './metadata';
import { ShareStatePart } from './record-states';
import { TransactionsPart } from './transactions';

/**
 * The order matters:
 * - The clock comes first, because other parts read it.
 * - A transaction must time out before its records can be compacted and its offsets can expire.
 * - The groups come after the logs, because they look at the new logs.
 */
const PARTS = {
  clock: (nodes, cluster) => new ClockPart(nodes, cluster),
  metadata: (nodes, cluster) => new MetadataPart(nodes, cluster),
  transactions: (nodes, cluster) => new TransactionsPart(nodes, cluster),
  logs: (nodes, cluster) => new LogsPart(nodes, cluster),
  groups: (nodes, cluster) => new GroupsPart(nodes, cluster),
  shareState: (nodes, cluster) => new ShareStatePart(nodes, cluster),
  reads: (_nodes, cluster) => createReadsPart(cluster.traffic.reads),
  quotas: (nodes) => createUnsavedPart(nodes, (node) => node.resetQuotaUsage()),
  activity: (nodes) => createUnsavedPart(nodes, resetActivity),
} satisfies Record<string, (nodes: RunningNodes, cluster: TestCluster) => StatePart>;

/** Creates all parts of a cluster, in the order in which each operation must visit them. */
export function createParts(nodes: RunningNodes, cluster: TestCluster): StatePart[] {
  return Object.values(PARTS).map((create) => create(nodes, cluster));
}

/** Creates the part that knows which records each group has read. */
function createReadsPart(reads: GroupReads): StatePart<SavedReads | undefined> {
  return {
    initial: undefined,
    save: () => reads.save(),
    restore: (savedReads) => (savedReads === undefined ? reads.reset() : reads.restore(savedReads)),
  };
}

/** Creates a part that a snapshot does not include. Both a reset and a restore clear it. */
function createUnsavedPart(
  nodes: RunningNodes,
  clear: (node: TestableNode) => void,
): StatePart<undefined> {
  return {
    initial: undefined,
    save: () => undefined,
    restore() {
      for (const node of nodes.brokers) clear(node);
    },
  };
}

function resetActivity({ services, quorum }: TestableNode): void {
  services.counters.reset();
  getObserver(services).reset();
  quorum.uncleanElections = 0;
}

/**
 * Declares which part restores each service of a node and each field of the metadata. Only the
 * compiler reads this table: a new service, such as a coordinator, is an error until it has a row.
 * `'stays'` means that no part restores it.
 */
// biome-ignore format: a table
({
  clock: 'clock', groups: 'groups', transactions: 'transactions', quotas: 'quotas',
  replicas: 'logs', purgatory: 'logs', share: 'shareState',
  counters: 'activity', observer: 'activity',
  image: 'metadata', settings: 'metadata', authorizer: 'metadata', listeners: 'metadata',
  clientMetrics: 'metadata', features: 'metadata', topicsById: 'metadata',
  topicIdsByName: 'metadata', overridesByResource: 'metadata', quotasByEntity: 'metadata',
  aclsById: 'metadata', scramByKey: 'metadata', tokensById: 'metadata',
  // Clients stay connected, so their fetch sessions and producer ids must stay valid.
  fetchSessions: 'stays', producerIds: 'stays', nextProducerId: 'stays',
  // These describe the nodes themselves, or have no state.
  nodeId: 'stays', clusterId: 'stays', logger: 'stays', offload: 'stays', disk: 'stays',
  controller: 'stays', forwardedRequests: 'stays', heartbeats: 'stays', quorum: 'stays',
  apiVersionManager: 'stays', provenance: 'stays', brokers: 'stays', controllers: 'stays',
  unsentBytes: 'stays', interceptor: 'stays', findLeaderServices: 'stays',
  // A broker gives each warning once, and not once in each test.
  warnings: 'stays',
}) satisfies Record<keyof Services | keyof ImageParts, keyof typeof PARTS | 'stays'>;
