/** Collects what one input changes in a consumer group. */
import type { PartitionList } from '../epochs/partitions';
import { type AssignorRun, EpochGroupUpdate } from '../epochs/update';
import type { RebalanceCause } from '../rebalance-history';
import { assignorInput, metadataHashOf, sizeOf } from './assignment-input';
import { computeTargetsTask } from './assignors/compute';
import type { ConsumerGroup } from './group';
import { epochRecord, targetEpochRecord, targetRecord } from './record';
import { type ConsumerSoftState, NO_SOFT_STATE } from './soft-state';

export class ConsumerGroupUpdate extends EpochGroupUpdate<ConsumerGroup, ConsumerSoftState> {
  readonly noSoft = NO_SOFT_STATE;

  metadataHash(): bigint {
    return metadataHashOf(this);
  }

  prepareAssignor(): AssignorRun {
    const input = assignorInput(this);
    return { task: computeTargetsTask, input, size: sizeOf(input) };
  }

  override reportRebalance(cause: RebalanceCause, fields: Record<string, number>): void {
    // If a member that held up the previous rebalance is removed, the wait belongs to that one.
    this.#reportRevoked();
    super.reportRebalance(cause, fields);
  }

  override reportProgress(): void {
    this.#reportRevoked();
    super.reportProgress();
  }

  /** Members wait only for those that must give up partitions. */
  #reportRevoked(): void {
    const { before, group } = this;
    for (const { type, key } of this.records) {
      if (type !== 'ConsumerGroupCurrentMemberAssignment') continue;
      const member = before.members.get(key.memberId);
      if (member && before.isRevoking(key.memberId) && !group.isRevoking(key.memberId)) {
        this.addToTimeline({ waited: { step: 'revoke', members: [member] } });
      }
    }
  }

  writeEpoch(epoch: number, metadataHash: bigint): void {
    this.write(epochRecord(this.groupId, { epoch, metadataHash }));
  }

  writeTarget(memberId: string, target: PartitionList): void {
    this.write(targetRecord(this.groupId, memberId, target));
  }

  writeAssignmentEpoch(assignmentEpoch: number, assignmentTimestamp: number): void {
    this.write(targetEpochRecord(this.groupId, { assignmentEpoch, assignmentTimestamp }));
  }
}
