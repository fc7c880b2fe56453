/** The list of all parts with state, and the check that none is missing. */
import type { ImageParts } from '../../../metadata/image/image';
import type { Services } from '../../../server/services';
import type { SavedReads } from '../../../tools/observer/group-reads';
import { observerOf } from '../../../tools/observer/observer';
import type { TestCluster } from '../../cluster';
import type { StatePart } from '../part';
import type { RunningNodes } from '../running-nodes';
import { clockPart } from './clock';
import { groupsPart } from './groups';
import { logsPart } from './logs';
import { metadataPart } from './metadata';
import { shareStatePart } from './record-states';
import { transactionsPart } from './transactions';

/**
 * The order matters. The clock comes first, because other parts read it. A transaction must time
 * out before its offsets can expire, and before its records can be compacted. Groups come
 * after the logs, because they look at the new logs.
 */
const PARTS = {
  clock: clockPart,
  metadata: metadataPart,
  transactions: transactionsPart,
  logs: logsPart,
  groups: groupsPart,
  shareState: shareStatePart,
  reads: (_nodes, { traffic: { reads } }): StatePart<SavedReads> => ({
    initial: [],
    save: () => reads.save(),
    restore: (saved) => reads.restore(saved),
  }),
  quotas: (nodes): StatePart<undefined> => ({
    initial: undefined,
    save: () => undefined,
    restore() {
      for (const node of nodes.all) node.resetQuotaUsage();
    },
  }),
  activity: (nodes): StatePart<undefined> => ({
    initial: undefined,
    save: () => undefined,
    restore() {
      for (const { services, quorum } of nodes.all) {
        services.counters.reset();
        observerOf(services).reset();
        quorum.uncleanElections = 0;
      }
    },
  }),
} satisfies Record<string, (nodes: RunningNodes, cluster: TestCluster) => StatePart>;

export function createParts(nodes: RunningNodes, cluster: TestCluster): StatePart[] {
  return Object.values(PARTS).map((create) => create(nodes, cluster));
}

/**
 * Declares which part restores each service of a node and each field of the metadata. A new
 * coordinator is a new service, so it does not compile until it has a row here.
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
  unsentBytes: 'stays',
  interceptor: 'stays',
}) satisfies Record<keyof Services | keyof ImageParts, keyof typeof PARTS | 'stays'>;
