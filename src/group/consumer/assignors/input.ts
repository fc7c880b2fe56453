/** What an assignor gets and does. The input is plain data, so it can go to another thread. */
import type { Uuid } from '../../../base/ids';
import type { PartitionList } from '../../epochs/partitions';

export interface AssignorInput {
  /** `uniform` or `range`. */
  readonly assignor: string;
  readonly topics: readonly AssignorTopic[];
  readonly members: readonly AssignorMember[];
  /**
   * The targets so far, by topic. By member, they can have an object for each partition, and to
   * copy those to another thread takes longer than to compute the assignment.
   */
  readonly previous: Owners;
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
  /** How many partitions its target has so far; undefined for a new member. */
  readonly targetSize: number | undefined;
}

/** By topic id, the member that gets each partition. */
export type Owners = Map<Uuid, (AssignorMember | undefined)[]>;

/** Gets the owners of the previous target, and replaces them with subscribers of each topic. */
export type Assignor = (input: AssignorInput, owners: Owners) => void;

export type MemberWithTarget = Omit<AssignorMember, 'targetSize'> & {
  readonly target: PartitionList | undefined;
};

/** Leaves out partitions that no longer exist, and owners that no longer subscribe to them. */
export function inputOf(
  assignor: string,
  topics: readonly AssignorTopic[],
  withTargets: readonly MemberWithTarget[],
): AssignorInput {
  const names = new Map(topics.map(({ id, name }) => [id, name]));
  const previous: Owners = new Map(
    topics.map(({ id, partitionCount }) => [id, new Array(partitionCount).fill(undefined)]),
  );
  const members = withTargets.map(({ memberId, instanceId, rackId, topics: wanted, target }) => {
    const targetSize = target?.reduce((size, { partitions }) => size + partitions.length, 0);
    const member = { memberId, instanceId, rackId, topics: wanted, targetSize };
    for (const { topicId, partitions } of target ?? []) {
      const ofTopic = previous.get(topicId);
      if (ofTopic === undefined || !wanted.has(names.get(topicId) ?? '')) continue;
      for (const partition of partitions) if (partition in ofTopic) ofTopic[partition] = member;
    }
    return member;
  });
  return { assignor, topics, members, previous };
}
