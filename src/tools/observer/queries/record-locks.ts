/**
 * Handles the query `recordLocks`: which members of a share group (KIP-932) hold which records, and
 * which records the group has archived. Kafka's own APIs do not expose this.
 */
import { type ArchivedRecords, MAX_LOCKS, type ShareLock } from '../reports/inspection';
import {
  authorizeGroup,
  canDescribeTopic,
  type QueryContext,
  type QueryHandler,
  requireString,
} from './query';

/** Reports on the partitions that this broker leads, in topics that the caller may describe. */
export const reportRecordLocks: QueryHandler<'recordLocks'> = (query, context) => {
  const groupId = requireString(query, 'groupId');
  authorizeGroup(context.session, groupId);
  return { locks: listLocks(groupId, context), archived: listArchived(groupId, context) };
};

function listLocks(groupId: string, { session, services }: QueryContext): ShareLock[] {
  const nowMs = services.clock.monotonicMs();
  const locks: ShareLock[] = [];
  for (const sharePartition of services.share.leader.partitions) {
    if (locks.length >= MAX_LOCKS) break;
    const { key, records } = sharePartition;
    if (key.groupId !== groupId || records === undefined) continue;
    const { topic } = sharePartition.partition;
    if (!canDescribeTopic(session, topic)) continue;

    const { rules } = sharePartition;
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
        // This is inexact if the lock duration was reconfigured while the lock was held.
        heldMs: rules.lockDurationMs - remainingMs,
        isBlocking: firstOffset <= records.startOffset && records.isWindowFull(rules),
      });
    }
  }
  return locks;
}

/** This needs no limit of its own, because `givenUp` is bounded. */
function listArchived(groupId: string, { session, services }: QueryContext): ArchivedRecords[] {
  const archived: ArchivedRecords[] = [];
  for (const entry of services.share.leader.givenUp.values()) {
    if (entry.groupId !== groupId) continue;
    const { topicId, partition, count, lastOffset } = entry;
    const topic = services.image().topicById(topicId)?.name;
    if (topic === undefined || !canDescribeTopic(session, topic)) continue;
    archived.push({ topic, partition, count, lastOffset });
  }
  return archived;
}
