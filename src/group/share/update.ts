/** Collects what one input changes in a share group. */
import type { Topic } from '../../metadata/image/topics';
import type { PartitionList } from '../epochs/partitions';
import type { EpochSoftState } from '../epochs/soft-state';
import { hashOf } from '../epochs/target-assignment';
import { type AssignorRun, EpochGroupUpdate } from '../epochs/update';
import { type AssignorInput, assignSharesTask } from './assignor';
import type { ShareGroup } from './group';

export interface ShareSoftState extends EpochSoftState {
  /** In this group epoch, all subscribed partitions have state and are in a target. */
  readonly settledEpoch?: number;
  /** The id of the newest `StateChange`. A new coordinator knows of none. */
  readonly changeId?: string;
}

export class ShareGroupUpdate extends EpochGroupUpdate<ShareGroup, ShareSoftState> {
  readonly noSoft = { checkedImage: undefined, job: undefined };

  /** The subscribed topics that exist, in the order of their names. */
  subscribedTopics(): Topic[] {
    const names = this.group.subscribedTopics.keys().sort();
    return names.flatMap((name) => this.env.image.topicByName(name) ?? []);
  }

  /** The subscribed partitions that have state. */
  assignable(): AssignorInput['topics'] {
    return this.subscribedTopics().map(({ id, name }) => ({
      topicId: id,
      topicName: name,
      partitions: this.group.topics.get(id)?.initialized ?? [],
    }));
  }

  metadataHash(): bigint {
    const topics = this.subscribedTopics().map(({ id, partitions }) => [id, partitions.length]);
    return topics.length === 0 ? 0n : hashOf(topics);
  }

  prepareAssignor(): AssignorRun {
    const topics = this.assignable();
    const members = this.group.members.values().map(({ memberId, subscribedTopicNames }) => ({
      memberId,
      topicNames: subscribedTopicNames,
      target: this.group.targets.get(memberId),
    }));
    const size =
      topics.reduce((sum, { partitions }) => sum + partitions.length, 0) +
      members.reduce((sum, { topicNames }) => sum + topicNames.length, 0);
    return { task: assignSharesTask, input: { topics, members }, size };
  }

  /** The group is `Stable` all the time, but its rebalance ends only with the new targets. */
  override reportProgress(): void {
    if (this.group.assignmentEpoch === this.group.epoch) super.reportProgress();
  }

  writeEpoch(epoch: number, metadataHash: bigint): void {
    const key = { groupId: this.groupId };
    this.write({ type: 'ShareGroupMetadata', key, value: { epoch, metadataHash } });
  }

  writeTarget(memberId: string, topicPartitions: PartitionList): void {
    const key = { groupId: this.groupId, memberId };
    this.write({ type: 'ShareGroupTargetAssignmentMember', key, value: { topicPartitions } });
  }

  writeAssignmentEpoch(assignmentEpoch: number, assignmentTimestamp: number): void {
    const key = { groupId: this.groupId };
    const value = { assignmentEpoch, assignmentTimestamp };
    this.write({ type: 'ShareGroupTargetAssignmentMetadata', key, value });
  }
}
