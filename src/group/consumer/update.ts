/** Collects what one input changes in a consumer group. */
import type { PartitionList } from '../epochs/partitions';
import { RevokingGroupUpdate } from '../epochs/revocation';
import type { NewTargets } from '../epochs/soft-state';
import type { AssignorRun } from '../epochs/update';
import { assignorInput, metadataHashOf } from './assignment-input';
import { computeTargetsTask, computeWithin, packInput } from './assignors/compute';
import type { ConsumerGroup } from './group';
import { epochRecord, targetEpochRecord, targetRecord } from './record';
import { type ConsumerSoftState, NO_SOFT_STATE } from './soft-state';

export class ConsumerGroupUpdate extends RevokingGroupUpdate<ConsumerGroup, ConsumerSoftState> {
  readonly noSoft = NO_SOFT_STATE;

  metadataHash(): bigint {
    return metadataHashOf(this);
  }

  prepareAssignor(maxSize: number): AssignorRun | NewTargets {
    const input = assignorInput(this);
    const targets = computeWithin(input, maxSize);
    return targets ?? { task: computeTargetsTask, input: packInput(input), size: Infinity };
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
