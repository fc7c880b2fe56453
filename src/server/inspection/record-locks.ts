/** Which members of a share group hold which records. Each leader answers for its partitions. */
import { ApiError, Errors } from '../../protocol/errors';
import type { ShareLock } from '../../protocol/inspection';
import { type Inspector, textOf } from './query';

const MAX_LOCKS = 2000;

export const recordLocks: Inspector<'recordLocks'> = (query, { session }, services) => {
  const groupId = textOf(query, 'groupId');
  if (!session.isAllowed('describe', { type: 'group', name: groupId })) {
    throw new ApiError(Errors.GROUP_AUTHORIZATION_FAILED);
  }
  const nowMs = services.clock.monotonicMs();
  const locks: ShareLock[] = [];
  for (const led of services.share.leader.partitions) {
    const { key, records } = led;
    if (key.groupId !== groupId || records === undefined || locks.length >= MAX_LOCKS) continue;
    const { topic } = led.partition;
    if (!session.isAllowedSilently('describe', { type: 'topic', name: topic })) continue;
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
  return { locks };
};
