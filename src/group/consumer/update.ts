/** Collects what one input changes in a consumer group. */
import type { PartitionList } from '../epochs/partitions';
import { type AssignorRun, EpochGroupUpdate } from '../epochs/update';
import { assignorInput, metadataHashOf, sizeOf } from './assignment-input';
import { computeTargets } from './assignors/compute';
import { groupConfig } from './config';
import type { ConsumerGroup } from './group';
import { epochRecord, targetEpochRecord, targetRecord } from './record';
import { type ConsumerSoftState, NO_SOFT_STATE } from './soft-state';

export class ConsumerGroupUpdate extends EpochGroupUpdate<ConsumerGroup, ConsumerSoftState> {
  readonly config = groupConfig(this.groupId, this.now.image, this.settings);
  readonly noSoft = NO_SOFT_STATE;

  metadataHash(): bigint {
    return metadataHashOf(this);
  }

  prepareAssignor(): AssignorRun {
    const input = assignorInput(this);
    return { input, size: sizeOf(input), compute: () => computeTargets(input) };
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
