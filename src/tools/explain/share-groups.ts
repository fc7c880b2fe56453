/**
 * The checks for share groups (KIP-932). Their members have no positions: they share partitions,
 * and lock the records that they are processing.
 */
import { groupBy } from '../../base/group-by';
import { SHARE_STATE_TOPIC } from '../../base/ids';
import { pluralize } from '../../base/pluralize';
import { sum } from '../../base/sum';
import { toPartitionName } from '../admin/cluster-client';
import { inspectAll } from '../admin/inspect';
import {
  type ArchivedRecords,
  countLockedOffsets,
  type ShareLock,
} from '../observer/reports/inspection';
import { type Facts, fetchSettings } from './facts';
import type { CheckResult, Finding } from './finding';
import { getFirstUnfinishedOffset, getLag, type PartitionFacts } from './partition-facts';
import { explainOpenTransaction, formatResetCommand } from './positions';
import { checkBacklog } from './progress';
import { describeRecord } from './records';
import {
  describeGroup,
  formatCode,
  formatDuration,
  formatMember,
  formatPartition,
  formatTopics,
  msg,
  type Phrase,
} from './sentence';

interface ShareFacts extends Facts {
  /** The record locks, by the name of their partition. Only ottla reports them. */
  readonly locks: ReadonlyMap<string, readonly ShareLock[]>;
  /** The records that the group has given up on. Only ottla reports them. */
  readonly archived: readonly ArchivedRecords[];
  /** The settings of the group. Empty if the user may not see them. */
  readonly settings: ReadonlyMap<string, string | null>;
}

/**
 * The highest epoch after a group's first rebalance. The epoch starts at 1. The first member raises
 * it, and so does the first use of its topics.
 */
const MAX_FIRST_EPOCH = 3;

/** The checks for a stable share group, in the order of their importance. */
export const SHARE_CHECKS = [
  checkFullWindow,
  checkOpenTransaction,
  checkStartAtLatest,
  checkUnassignedPartition,
  checkArchivedRecords,
];

/** Adds the locks, the archived records and the settings of a share group to its facts. */
export async function collectShareFacts(facts: Facts): Promise<ShareFacts> {
  const { client, description } = facts;
  const { reports } = await inspectAll(client, { kind: 'recordLocks', groupId: description.group });
  const locks = reports.flatMap(({ report }) => report.locks);
  return {
    ...facts,
    locks: groupBy(locks, toPartitionName),
    archived: reports.flatMap(({ report }) => report.archived),
    settings: await fetchSettings(client, 'group', description.group),
  };
}

/** Reports the oldest unacknowledged record, and the member that holds its lock. */
export async function checkShareBacklog(groupFacts: Facts): Promise<CheckResult | undefined> {
  const facts = await collectShareFacts(groupFacts);
  return checkBacklog(facts, (partition) => {
    const offset = getFirstUnfinishedOffset(partition);
    const lock = listLocks(facts, partition).find(({ firstOffset }) => firstOffset <= offset);
    return lock === undefined ? msg`No member is known to hold it.` : describeLock(facts, lock);
  });
}

/**
 * Reports a record that blocks its partition. A share group may lock only a window of offsets that
 * starts at its first unacknowledged record, so that record can hold back all later ones.
 */
async function checkFullWindow(facts: ShareFacts): Promise<CheckResult | undefined> {
  for (const partition of facts.partitions) {
    const locks = listLocks(facts, partition);
    const lock = locks.find(({ isBlocking }) => isBlocking);
    const areAllRecordsDelivered = partition.shareLag === countLockedOffsets(locks);
    if (lock === undefined || areAllRecordsDelivered) continue;

    const record = await describeRecord(facts, partition, lock.firstOffset);
    const parts = msg`${describeGroup(facts.description)} has not acknowledged ${record}.
      ${describeLock(facts, lock)} The partition delivers no new records, because the group is as
      far ahead of this record as ${formatCode('share.partition.max.record.locks')} allows: make the
      member accept, release or reject the record, or raise that setting.`;
    // A busy group often fills its window, but not with a record that has failed before.
    const isProblem = lock.deliveryCount > 1;
    return { cause: 'full-window', isProblem, parts, partitionName: toPartitionName(partition) };
  }
  return undefined;
}

async function checkOpenTransaction(facts: ShareFacts): Promise<Finding | undefined> {
  if (facts.settings.get('share.isolation.level') !== 'read_committed') return undefined;
  const partition = facts.partitions.find(({ stableOffset, highWatermark, shareLag }) => {
    // The transaction is the cause only if the records that it holds back explain all the lag.
    const unstableCount = highWatermark - stableOffset;
    return unstableCount > 0 && shareLag !== null && shareLag <= unstableCount;
  });
  if (partition === undefined) return undefined;
  return explainOpenTransaction(facts, partition, { isIsolationKnown: true });
}

/** Reports a group that has no lag only because it started after all existing records. */
function checkStartAtLatest(facts: ShareFacts): Finding | undefined {
  const { description, settings, partitions } = facts;
  if (settings.get('share.auto.offset.reset') !== 'latest') return undefined;
  const hasReportedLag = partitions.some(({ shareLag }) => shareLag !== null && shareLag > 0);
  if (hasReportedLag || !hasNeverReceivedRecords(facts)) return undefined;

  const skippedPartitions = partitions.filter(
    ({ startOffset, committedOffset, highWatermark }) =>
      startOffset < (committedOffset ?? highWatermark),
  );
  const [firstPartition] = skippedPartitions;
  if (firstPartition === undefined) return undefined;

  const parts = msg`${describeGroup(description)} started at the latest offset, so it skipped the
    records that were already in ${formatTopics(skippedPartitions)}: stop its consumers and run
    ${formatResetCommand(description.group, firstPartition.topic)}, and give new groups the group
    setting ${formatCode('share.auto.offset.reset=earliest')}.`;
  return { cause: 'starts-at-latest', isProblem: true, parts };
}

/** Nothing stores where a group started, so only brokers that ran since its creation can tell. */
function hasNeverReceivedRecords(facts: ShareFacts): boolean {
  const { description, connections, timeline, archived } = facts;
  const firstKnownEpoch = timeline?.rebalances[0]?.result?.epoch ?? Infinity;
  const isHistoryComplete = firstKnownEpoch <= MAX_FIRST_EPOCH && connections.isComplete;
  const traces = connections.listGroupTraces(description.group);
  return (
    isHistoryComplete && archived.length === 0 && !traces.some((trace) => trace.hasAcquiredRecords)
  );
}

function checkUnassignedPartition({ description, partitions }: ShareFacts): Finding | undefined {
  const partition = partitions.find(({ member }) => member === undefined);
  if (partition === undefined) return undefined;

  const parts = msg`${describeGroup(description)} has not assigned ${formatPartition(partition)} to
    a member yet: if this persists, check that the brokers can create and write the topic
    ${formatCode(SHARE_STATE_TOPIC)}.`;
  return { cause: 'unassigned', isProblem: false, parts };
}

/** Reports a group that looks finished, although it has given up on some records. */
function checkArchivedRecords(facts: ShareFacts): Finding | undefined {
  const { description, partitions, archived } = facts;
  const [example] = archived;
  const hasLag = partitions.some((partition) => getLag(partition) > 0);
  if (example === undefined || hasLag) return undefined;

  const archivedCount = sum(archived.map(({ count }) => count));
  const parts = msg`${describeGroup(description)} is at the end of ${formatTopics(partitions)}, but
    it gave up on ${pluralize(archivedCount, 'record')}, including offset ${example.lastOffset} in
    ${formatPartition(example)}: check why its members reject records, or why records reach the
    delivery limit.`;
  return { cause: 'archived-records', isProblem: false, parts };
}

function listLocks({ locks }: ShareFacts, partition: PartitionFacts): readonly ShareLock[] {
  return locks.get(toPartitionName(partition)) ?? [];
}

function describeLock(facts: Facts, lock: ShareLock): Phrase {
  return msg`It has been held by ${formatHolder(facts, lock)} for ${formatDuration(lock.heldMs)}, in
    delivery attempt ${lock.deliveryCount}.`;
}

function formatHolder({ description }: Facts, lock: ShareLock): Phrase {
  const member = description.members.find(({ memberId }) => memberId === lock.memberId);
  if (member === undefined) return msg`the former member ${formatCode(lock.memberId)}`;
  return msg`the member ${formatMember(member, description)}`;
}
