/** Registrations of brokers and controllers. */
import type { BrokerEpoch, NodeId, Uuid } from '../../base/ids';
import type { UnknownTag } from '../../protocol/schema';
import type { SecurityProtocol } from '../../settings/listeners';
import { DIRECTORY_LOST, DIRECTORY_MIGRATING, DIRECTORY_UNASSIGNED } from './topics';

export interface Endpoint {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly securityProtocol: SecurityProtocol;
}

/** The range of levels of a feature that a node supports, both ends included. */
export interface FeatureRange {
  readonly min: number;
  readonly max: number;
}

export interface Broker {
  readonly id: NodeId;
  readonly epoch: BrokerEpoch;
  /** Changes whenever the process starts. */
  readonly incarnationId: Uuid;
  readonly endpoints: readonly Endpoint[];
  readonly features: ReadonlyMap<string, FeatureRange>;
  readonly rack: string | null;
  /** A fenced broker leads no partitions and is not shown to clients. */
  readonly isFenced: boolean;
  readonly isInControlledShutdown: boolean;
  readonly isMigratingFromZooKeeper: boolean;
  /** Log directories that are online. Empty if the broker did not report them (before KIP-858). */
  readonly directories: readonly Uuid[];
  /** Log directories that accept no new replicas (KIP-1066). Null if the broker omitted them. */
  readonly cordonedDirectories: readonly Uuid[] | null;
  /** Tagged fields of a newer release, written back unchanged. */
  readonly unknownTags?: readonly UnknownTag[];
}

export interface Controller {
  readonly id: NodeId;
  readonly incarnationId: Uuid;
  readonly isZooKeeperMigrationReady: boolean;
  readonly endpoints: readonly Endpoint[];
  readonly features: ReadonlyMap<string, FeatureRange>;
  /** Tagged fields of a newer release, written back unchanged. */
  readonly unknownTags?: readonly UnknownTag[];
}

/** Whether the broker can lead partitions and join ISRs. */
export function isActive(broker: Broker): boolean {
  return !broker.isFenced && !broker.isInControlledShutdown;
}

/** The endpoint of that listener; `undefined` if the node does not have it. */
export function endpointOf(node: Broker | Controller, listener: string): Endpoint | undefined {
  return node.endpoints.find((endpoint) => endpoint.name === listener);
}

/**
 * Whether replicas in that log directory are available. A broker that did not report its
 * directories (before KIP-858) is assumed to have all of them online.
 */
export function hasOnlineDirectory(broker: Broker, directory: Uuid): boolean {
  if (directory === DIRECTORY_UNASSIGNED || directory === DIRECTORY_MIGRATING) return true;
  if (directory === DIRECTORY_LOST) return false;
  return broker.directories.length === 0 || broker.directories.includes(directory);
}
