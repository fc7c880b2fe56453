/**
 * A change to a group raises its epoch. The assignor then computes a target for each member, and
 * that epoch becomes the assignment epoch.
 */
import { createHash } from 'node:crypto';
import { invariant } from '../../base/invariant';
import type { SendResult } from '../../state-machine/machine';
import type { NewTargets } from './soft-state';
import type { EpochGroupUpdate } from './update';

/** An assignment up to this size takes only a few milliseconds. */
const MAX_INLINE_SIZE = 5_000;

/** Raises the group epoch if the update has a cause, or if the subscribed topics have changed. */
export function updateEpoch(update: EpochGroupUpdate): void {
  const { cause, env } = update;
  if (cause === undefined && !hasNewMetadata(update)) return;
  update.changeSoft({ checkedImage: env.image });
  const metadataHash = update.metadataHash();
  if (cause === undefined && metadataHash === update.group.metadataHash) return;
  const epoch = update.group.epoch + 1;
  update.writeEpoch(epoch, metadataHash);
  const reason = "the subscribed topics or the group's assignor changed";
  update.reportRebalance(cause ?? { kind: 'topics_changed', reason }, { epoch });
  update.cause = undefined;
  if (update.group.members.size > 0) return;
  // There is nothing to compute, and the next member need not wait for its partitions.
  update.writeAssignmentEpoch(epoch, 0);
  update.changeSoft(update.noSoft);
}

/** Kafka uses another function, so a group that moves between Kafka and ottla gets a new epoch. */
export const hashOf = (metadata: unknown): bigint =>
  createHash('sha256').update(JSON.stringify(metadata)).digest().readBigInt64BE();

/** Successive images share the parts that did not change. */
function hasNewMetadata({ soft: { checkedImage }, env: { image } }: EpochGroupUpdate): boolean {
  return (
    checkedImage?.topicsById !== image.topicsById ||
    checkedImage.brokers !== image.brokers ||
    checkedImage.overridesByResource !== image.overridesByResource
  );
}

/** Computes new targets if the group needs them and the assignment interval is over. */
export function updateTargets(update: EpochGroupUpdate, ignoresInterval = false): void {
  const { group, config, env } = update;
  if (group.assignmentEpoch >= group.epoch || update.soft.job !== undefined) return;
  const ageMs = env.wallMs - group.assignmentTimestampMs;
  // The age is negative if the clock of the previous coordinator was ahead.
  const isRecent = ageMs >= 0 && ageMs < config.assignmentIntervalMs;
  if (isRecent && group.assignmentTimestampMs !== 0 && !ignoresInterval) return;
  const maxSize = config.mayUseWorker ? MAX_INLINE_SIZE : Infinity;
  const run = update.prepareAssignor(maxSize);
  if (!('task' in run)) {
    storeTargets(update, group.epoch, run);
    return;
  }
  const compute = () => run.task.work(run.input as never);
  if (run.size > maxSize) {
    update.sendToWorker({ id: env.newUuid(), groupEpoch: group.epoch, compute }, run);
  } else {
    storeTargets(update, group.epoch, compute());
  }
}

/**
 * Stores the result of the worker thread, even if the group has a newer epoch by now. Otherwise a
 * group that changes all the time would never get an assignment.
 */
export function completeJob(update: EpochGroupUpdate, jobId: string, result: SendResult): void {
  const { job } = update.soft;
  if (job?.id !== jobId) return;
  update.changeSoft({ job: undefined });
  if (result.kind === 'response') {
    storeTargets(update, job.groupEpoch, result.response as NewTargets);
    return;
  }
  const { reason } = result;
  update.log('warn', 'worker thread failed, the main thread computes the assignment', { reason });
  storeTargets(update, job.groupEpoch, job.compute());
}

function storeTargets(
  update: EpochGroupUpdate,
  assignmentEpoch: number,
  targets: NewTargets,
): void {
  invariant(
    assignmentEpoch > update.group.assignmentEpoch && assignmentEpoch <= update.group.epoch,
    'new targets are newer than the stored ones, and not newer than the group',
  );
  for (const { memberId, instanceId, target } of targets) {
    // While the worker ran, members may have left, and static ones may have a new id.
    const member = update.group.members.get(memberId) ?? update.group.staticMember(instanceId);
    if (member !== undefined) update.writeTarget(member.memberId, target);
  }
  update.writeAssignmentEpoch(assignmentEpoch, update.env.wallMs);
}
