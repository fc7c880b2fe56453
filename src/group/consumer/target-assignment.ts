/** The target assignment of a consumer group: which partitions each member should get. */
import type { SendResult } from '../../machine/machine';
import { assignorNames } from '../../settings/group-settings';
import { computeTargets, type NewTargets } from './assignors/compute';
import type { AssignorInput, AssignorTopic } from './assignors/input';
import { targetEpochRecord, targetRecord } from './record';
import type { ConsumerGroupUpdate } from './update';

/** An assignment up to this `sizeOf` takes only a few milliseconds. */
const MAX_INLINE_SIZE = 5_000;

/** Computes new targets if the group needs them and the assignment interval is over. */
export function updateTargets(update: ConsumerGroupUpdate): void {
  const { group, config, now } = update;
  if (group.assignmentEpoch >= group.epoch || update.soft.job !== undefined) return;
  const ageMs = now.wallMs - group.assignmentTimestampMs;
  // The age is negative if the clock of the previous coordinator was ahead.
  const isRecent = ageMs >= 0 && ageMs < config.assignmentIntervalMs;
  if (isRecent && group.assignmentTimestampMs !== 0) return;
  const input = assignorInput(update);
  if (config.mayUseWorker && sizeOf(input) > MAX_INLINE_SIZE) {
    update.sendToWorker({ id: now.newUuid(), groupEpoch: group.epoch, input });
  } else {
    storeTargets(update, group.epoch, computeTargets(input));
  }
}

/**
 * Stores the result of the worker thread, even if the group has a newer epoch by now. Otherwise a
 * group that changes all the time would never get an assignment.
 */
export function completeJob(update: ConsumerGroupUpdate, jobId: string, result: SendResult): void {
  const { job } = update.soft;
  if (job?.id !== jobId) return;
  update.changeSoft({ job: undefined });
  if (result.kind === 'response') {
    storeTargets(update, job.groupEpoch, result.response as NewTargets);
    return;
  }
  const { reason } = result;
  update.log('warn', 'worker thread failed, the main thread computes the assignment', { reason });
  storeTargets(update, job.groupEpoch, computeTargets(job.input));
}

/** The assignor that most members ask for, else that of the group, else the broker's first. */
export function assignorOf({ group, config, settings }: ConsumerGroupUpdate): string {
  const votes = (name: string): number => group.assignors.get(name) ?? 0;
  const isBetter = (name: string, best: string): boolean =>
    votes(name) === votes(best) ? name === config.assignor : votes(name) > votes(best);
  const names = assignorNames(settings.get('group.consumer.assignors'));
  return names.reduce((best, name) => (isBetter(name, best) ? name : best));
}

/** The subscribed topics that exist, in the order of their names. */
export function topicsToAssign({ group, now: { image } }: ConsumerGroupUpdate): AssignorTopic[] {
  const racksOf = (replicas: readonly number[]): string[] =>
    replicas.flatMap((id) => image.broker(id)?.rack ?? []).sort();
  const topics = group.subscribedTopics
    .keys()
    .sort()
    .flatMap((name) => image.topicByName(name) ?? []);
  return topics.map(({ id, name, partitions }) => ({
    id,
    name,
    partitionCount: partitions.length,
    racks: group.racks.size === 0 ? [] : Array.from(partitions, (one) => racksOf(one.replicas)),
  }));
}

function assignorInput(update: ConsumerGroupUpdate): AssignorInput {
  const { group } = update;
  const subscriptions = new Map<string, ReadonlySet<string>>();
  const members = group.members.values().map((member) => {
    const { memberId, instanceId, rackId } = member;
    const key = JSON.stringify([member.subscribedTopicRegex, member.subscribedTopicNames]);
    const topics = subscriptions.get(key) ?? group.topicsOf(member);
    subscriptions.set(key, topics);
    return { memberId, instanceId, rackId, topics, target: group.targets.get(memberId) };
  });
  return { assignor: assignorOf(update), topics: topicsToAssign(update), members };
}

/** The work grows with the partitions, and with the pairs of members and topics. */
function sizeOf({ topics, members }: AssignorInput): number {
  return topics.reduce((size, { partitionCount }) => size + partitionCount + members.length, 0);
}

function storeTargets(
  update: ConsumerGroupUpdate,
  assignmentEpoch: number,
  targets: NewTargets,
): void {
  const { groupId, now } = update;
  for (const { memberId, instanceId, target } of targets) {
    // While the worker ran, members may have left, and static ones may have got a new id.
    const member = update.group.members.get(memberId) ?? update.group.staticMember(instanceId);
    if (member !== undefined) update.write(targetRecord(groupId, member.memberId, target));
  }
  update.write(targetEpochRecord(groupId, { assignmentEpoch, assignmentTimestamp: now.wallMs }));
}
