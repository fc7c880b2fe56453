/**
 * All that the module `testing` may use of a node. In the other direction, a node knows only the
 * `RequestInterceptor` in its options and the `TimeShift` of its clock. It never imports `testing`.
 */
import type { NodeId } from '../base/ids';
import type { ReplicaManager } from '../replication/replica-manager';
import type { Server } from '../server/server';
import type { Services } from '../server/services';
import type { LogManager } from '../storage/log-manager';
import type { BrokerRole } from './broker-role';
import type { MetadataQuorum } from './metadata-quorum';

export interface TestableNode {
  readonly nodeId: NodeId;
  readonly services: Services;
  readonly quorum: Pick<MetadataQuorum, 'metadata' | 'controller' | 'uncleanElections'>;
  readonly brokerRole: Pick<
    BrokerRole,
    'brokerEpoch' | 'ensureGroups' | 'ensureTransactions' | 'loadedShare'
  >;
  readonly replicas: ReplicaManager;
  readonly logs: Pick<LogManager, 'dirs' | 'compactNow'>;
  readonly connections: Server['connections'];
  /** Resets the quota usage of all clients. */
  resetQuotaUsage(): void;
}
