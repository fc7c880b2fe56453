/** Topics and their partitions in the metadata image. */
import type { LeaderEpoch, NodeId, Uuid } from '../../base/ids';
import type { UnknownTag } from '../../protocol/schema';
import type { ChunkedList } from './chunked-list';

/** The leader of a partition that has none. */
export const NO_LEADER: NodeId = -1;

/** Reserved directory ids (KIP-858). */
export const DIRECTORY_MIGRATING: Uuid = 'AAAAAAAAAAAAAAAAAAAAAA';
export const DIRECTORY_UNASSIGNED: Uuid = 'AAAAAAAAAAAAAAAAAAAAAQ';
export const DIRECTORY_LOST: Uuid = 'AAAAAAAAAAAAAAAAAAAAAg';

/** A topic. `partitions` is indexed by partition number. */
export interface Topic {
  readonly name: string;
  readonly id: Uuid;
  readonly partitions: ChunkedList<PartitionRegistration>;
  /** Tagged fields of a newer release, written back unchanged. */
  readonly unknownTags?: readonly UnknownTag[];
}

/** A partition's replicas, ISR and leader in the metadata log (Kafka's PartitionRegistration). */
export interface PartitionRegistration {
  /** The first replica is the preferred leader. */
  readonly replicas: readonly NodeId[];
  /** The id of the log directory of each replica, in the order of `replicas`. */
  readonly directories: readonly Uuid[];
  readonly isr: readonly NodeId[];
  /** Replicas that the current reassignment removes or adds; empty if there is none. */
  readonly removingReplicas: readonly NodeId[];
  readonly addingReplicas: readonly NodeId[];
  /** Eligible leader replicas (KIP-966): not in the ISR, but they have all committed records. */
  readonly elr: readonly NodeId[];
  readonly lastKnownElr: readonly NodeId[];
  /** -1 if there is no leader. */
  readonly leader: NodeId;
  /** After an unclean election, until the leader reports that it has recovered. */
  readonly isRecovering: boolean;
  /** Raised by every record that sets the leader. */
  readonly leaderEpoch: LeaderEpoch;
  /** Raised by every change. */
  readonly partitionEpoch: number;
  /** Tagged fields of a newer release, written back unchanged. */
  readonly unknownTags?: readonly UnknownTag[];
}

/** Whether a reassignment is in progress. */
export function isReassigning(partition: PartitionRegistration): boolean {
  return partition.addingReplicas.length > 0 || partition.removingReplicas.length > 0;
}

/** The log directory of the replica on `node`; `undefined` if the node has no replica. */
export function directoryOf(partition: PartitionRegistration, node: NodeId): Uuid | undefined {
  const at = partition.replicas.indexOf(node);
  return at < 0 ? undefined : partition.directories[at];
}

/** Directory ids with a special meaning (KIP-858). They do not identify a log directory. */
export const RESERVED_DIRECTORY_IDS: ReadonlySet<Uuid> = new Set([
  DIRECTORY_LOST,
  DIRECTORY_MIGRATING,
  DIRECTORY_UNASSIGNED,
]);

/** Whether a broker other than this one is known to have all committed records of the partition. */
export const hasOtherCompleteReplica = (
  { isr, elr }: PartitionRegistration,
  broker: NodeId,
): boolean => [...isr, ...elr].some((id) => id !== broker);
