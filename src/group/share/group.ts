/** A share group (KIP-932) as its records describe it. */
import { EpochGroup } from '../epochs/group';
import { OverlayMap } from '../epochs/overlay-map';
import type { PartitionList } from '../epochs/partitions';
import { JOIN_EPOCH } from '../epochs/sessions';
import {
  type Assignment,
  type KnownTopics,
  type Member,
  type ShareRecord,
  topicsFromRecord,
} from './record';

const FIRST_ASSIGNMENT: Assignment = {
  memberEpoch: JOIN_EPOCH,
  previousMemberEpoch: -1,
  assignedPartitions: [],
};

export class ShareGroup extends EpochGroup<Member, PartitionList> {
  readonly type = 'share';
  readonly protocolType = 'share';

  /** The topics for which the share coordinator has state, or may have it. */
  topics: KnownTopics;
  /** By member id. */
  readonly #assignments: OverlayMap<Assignment>;

  constructor(groupId: string, base?: ShareGroup) {
    super(groupId, base);
    this.topics = base?.topics ?? new Map();
    this.#assignments = new OverlayMap(base === undefined ? base : base.#assignments);
  }

  draft(): ShareGroup {
    return new ShareGroup(this.groupId, this);
  }

  /** Members share their partitions, so nobody ever waits for another member. */
  get state(): 'Empty' | 'Stable' {
    return this.members.size === 0 ? 'Empty' : 'Stable';
  }

  assignmentOf(memberId: string): Assignment {
    return this.#assignments.get(memberId) ?? FIRST_ASSIGNMENT;
  }

  replay({ type, key, value }: ShareRecord): void {
    switch (type) {
      case 'ShareGroupMetadata':
        this.setEpoch(value);
        break;
      case 'ShareGroupTargetAssignmentMetadata':
        this.setAssignmentEpoch(value);
        break;
      case 'ShareGroupMemberMetadata': {
        const { memberId } = key;
        this.subscribedTopics.add(this.members.get(memberId)?.subscribedTopicNames ?? [], -1);
        this.setMember(memberId, value ? { ...value, memberId, instanceId: null } : undefined);
        this.subscribedTopics.add(value?.subscribedTopicNames ?? [], 1);
        break;
      }
      case 'ShareGroupTargetAssignmentMember':
        this.targets.set(key.memberId, value?.topicPartitions);
        break;
      case 'ShareGroupCurrentMemberAssignment':
        this.#assignments.set(key.memberId, value ?? undefined);
        break;
      case 'ShareGroupStatePartitionMetadata':
        this.topics = value === null ? new Map() : topicsFromRecord(value);
        break;
    }
  }
}
