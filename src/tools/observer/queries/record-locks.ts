/** Which members of a share group hold which records, and which records the group has archived. */
import { ApiError, Errors } from '../../../protocol/errors';
import { MAX_LOCKS, type ShareLock } from '../reports/inspection';
import { type QueryHandler, requireString } from './query';

export const recordLocks: QueryHandler<'recordLocks'> = (query, { session, services }) => {
  const groupId = requireString(query, 'groupId');
  if (!session.isAllowed('describe', { type: 'group', name: groupId })) {
    throw new ApiError(Errors.GROUP_AUTHORIZATION_FAILED);
  }
  const nowMs = services.clock.monotonicMs();
  const canSee = (name: string) => session.isAllowedSilently('describe', { type: 'topic', name });
  const locks: ShareLock[] = [];
  for (const led of services.share.leader.partitions) {
    const { key, records } = led;
    if (key.groupId !== groupId || records === undefined || locks.length >= MAX_LOCKS) continue;
    const { topic } = led.partition;
    if (!canSee(topic)) continue;
    const { rules } = led;
    for (const lock of records.locks.slice(0, MAX_LOCKS - locks.length)) {
      const { memberId, firstOffset, lastOffset, deliveryCount } = lock;
      const remainingMs = lock.lockedUntilMs - nowMs;
      locks.push({
        topic,
        partition: key.partition,
        memberId,
        firstOffset,
        lastOffset,
        deliveryCount,
        remainingMs,
        heldMs: rules.lockDurationMs - remainingMs,
        isBlocking: firstOffset <= records.startOffset && records.isWindowFull(rules),
      });
    }
  }
  const archived = [...services.share.leader.givenUp.values()]
    .filter((one) => one.groupId === groupId)
    .flatMap(({ topicId, partition, count, lastOffset }) => {
      const topic = services.image().topicById(topicId)?.name;
      return topic !== undefined && canSee(topic) ? { topic, partition, count, lastOffset } : [];
    });
  return { locks, archived };
};
