/** The assignor interface. Its input is plain data, so it can go to another thread. */
import type { Uuid } from '../../../base/ids';
import type { PartitionList } from '../../epochs/partitions';

export interface AssignorInput {
  /** `uniform` or `range`. */
  readonly assignor: string;
  readonly topics: readonly AssignorTopic[];
  readonly members: readonly AssignorMember[];
  /** The targets of members that have left. It may be incomplete, which only costs a search. */
  readonly vacated: PartitionList;
}

export interface AssignorTopic {
  readonly id: Uuid;
  readonly name: string;
  readonly partitionCount: number;
  /** Empty if no member has a rack. */
  readonly racks: ReplicaRacks;
}

/** The racks of a topic's replicas. */
export interface ReplicaRacks {
  readonly byPartition: readonly (readonly string[])[];
  readonly all: ReadonlySet<string>;
  /** Whether each partition has a replica in each of these racks. */
  readonly areAlike: boolean;
}

export interface AssignorMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  /** Topic names. Members with the same subscription share one set. */
  readonly topics: ReadonlySet<string>;
  /** Its previous target; undefined for a new member. */
  readonly target: PartitionList | undefined;
}

export type Targets = Map<AssignorMember, PartitionList>;

/** Charges the assignor's next steps to its budget. Throws if that is exhausted. */
export type ChargeSteps = (steps: number) => void;

/** The parts of the previous targets that are still valid. */
export interface PreviousTargets {
  /** In the order of the members. */
  readonly kept: ReadonlyMap<AssignorMember, RetainedTarget>;
  /** The unassigned partitions. */
  readonly free: PartitionList;
}

export interface RetainedTarget {
  /** Without partitions that no longer exist, or that the member no longer subscribes to. */
  readonly target: PartitionList;
  /** The number of its partitions. */
  readonly size: number;
}

/** Returns targets only for the members whose target differs from what they retained. */
export type Assignor = (
  input: AssignorInput,
  previous: PreviousTargets,
  chargeSteps: ChargeSteps,
) => Targets;

export function racksOf(byPartition: ReplicaRacks['byPartition']): ReplicaRacks {
  const all = new Set(byPartition.flat());
  const areAlike = byPartition.every((racks) => new Set(racks).size === all.size);
  return { byPartition, all, areAlike };
}
