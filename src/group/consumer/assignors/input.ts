/** What an assignor gets and does. The input is plain data, so it can go to another thread. */
import type { Uuid } from '../../../base/ids';
import type { PartitionList } from '../../epochs/partitions';

export interface AssignorInput {
  /** `uniform` or `range`. */
  readonly assignor: string;
  readonly topics: readonly AssignorTopic[];
  readonly members: readonly AssignorMember[];
}

export interface AssignorTopic {
  readonly id: Uuid;
  readonly name: string;
  readonly partitionCount: number;
  /** For each partition, the racks of its replicas. Empty if no member has a rack. */
  readonly racks: readonly (readonly string[])[];
}

export interface AssignorMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  /** Topic names. Members with the same subscription share one set. */
  readonly topics: ReadonlySet<string>;
  /** Its target so far; undefined for a new member. */
  readonly target: PartitionList | undefined;
}

/** By topic id, the member that gets each partition. */
export type Owners = Map<Uuid, (AssignorMember | undefined)[]>;

/** Gets the owners of the previous target, and replaces them with subscribers of each topic. */
export type Assignor = (input: AssignorInput, owners: Owners) => void;
