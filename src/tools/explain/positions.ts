/** The checks of where consumers are in their partitions, and of what holds them there. */
import type { Offset } from '../../base/ids';
import { findOpenTransaction } from '../admin/transactions';
import type { Facts } from './facts';
import type { Finding } from './finding';
import {
  getOffsetAtAssignment,
  getPosition,
  hasReceivedRecords,
  isBehind,
  isEmpty,
  NO_COMMITTED_OFFSET,
  type PartitionFacts,
} from './partition-facts';
import { findPartitionWithMessages, MAX_READ_PARTITIONS, mayHaveMessages } from './records';
import {
  describeGroup,
  describeMember,
  formatClient,
  formatCode,
  formatCommand,
  formatDuration,
  formatGroup,
  formatPartition,
  formatTopics,
  formatTransaction,
  msg,
  type Named,
} from './sentence';

/** Reports a position or a committed offset that its partition does not have. */
export function checkOutOfRange(facts: Facts): Finding | undefined {
  for (const partition of facts.partitions) {
    const { fetch, committedOffset } = partition;
    const offset = fetch === undefined ? committedOffset : fetch.outOfRangeOffset;
    if (offset === undefined || offset === null || isInRange(partition, offset)) continue;
    const finding = explainInvalidOffset(facts, partition, offset);
    if (finding !== undefined) return finding;
  }
  return undefined;
}

function isInRange(partition: PartitionFacts, offset: Offset): boolean {
  const { startOffset, highWatermark, logEndOffset = highWatermark } = partition;
  return offset >= startOffset && offset <= Math.max(highWatermark, logEndOffset);
}

/** Reports deleted records that a reset has skipped, or else a consumer that has not recovered. */
function explainInvalidOffset(
  { description }: Facts,
  partition: PartitionFacts,
  offset: Offset,
): Finding | undefined {
  const { fetch, startOffset, highWatermark } = partition;
  const hasReset = fetch !== undefined && fetch.offset !== offset;
  // `firstOffset` is where the consumer resumed after the error.
  const hasSkippedOnlyDeletedRecords =
    hasReset && offset < startOffset && fetch.firstOffset <= startOffset;
  if (hasSkippedOnlyDeletedRecords) {
    const lastOffset = fetch.firstOffset - 1;
    const parts = msg`${describeGroup(description)} missed offsets ${offset} to ${lastOffset}
      of ${formatPartition(partition)}, which were deleted before it read them: check
      ${formatCode('retention.ms')} and ${formatCode('retention.bytes')}, and who deletes records.`;
    return { cause: 'deleted-records', isProblem: !fetch.hasReceived, parts };
  }
  const hasResetToStart = hasReset && fetch.offset <= startOffset;
  if (hasResetToStart || hasReceivedRecords(partition)) return undefined;

  const situation = hasReset
    ? msg`${describeGroup(description)} jumped to the end from offset ${offset}`
    : msg`${describeGroup(description)} is at offset ${offset}`;
  const contents = isEmpty(partition)
    ? 'no records'
    : `only offsets ${startOffset} to ${highWatermark - 1}`;
  const parts = msg`${situation}, which is out of range because ${formatPartition(partition)} has
    ${contents}: stop its consumers and run
    ${formatResetCommand(description.group, partition.topic)}.`;
  return { cause: 'out-of-range', isProblem: true, parts };
}

/** Formats the command that moves a group to the start of a topic. */
export function formatResetCommand(group: string, topic: string): Named {
  return formatCommand('groups', 'reset', group, '--topic', topic, '--to', 'earliest', '--execute');
}

/** Reports a quota that delays the fetches of a consumer with unread records. */
export function checkThrottling({ description, partitions }: Facts): Finding | undefined {
  for (const { fetch } of partitions.filter(isBehind)) {
    if (!fetch?.trace.isThrottled) continue;
    const { clientId, principal } = fetch.trace;
    const parts = msg`${describeGroup(description)} is throttled by a quota: raise
      ${formatCode('consumer_byte_rate')} or ${formatCode('request_percentage')} for the client
      ${formatClient(clientId)} or for ${formatCode(principal)}.`;
    return { cause: 'throttled', isProblem: true, parts };
  }
  return undefined;
}

/** Reports an open transaction that hides records from a consumer with `read_committed`. */
export async function checkOpenTransaction(facts: Facts): Promise<Finding | undefined> {
  // Each partition can cost several requests, so only the first few are examined.
  const unstablePartitions = facts.partitions
    .filter(({ stableOffset, highWatermark }) => stableOffset < highWatermark)
    .slice(0, MAX_READ_PARTITIONS);
  for (const partition of unstablePartitions) {
    if (!(await mayWaitAtStableOffset(facts, partition))) continue;
    const isIsolationKnown = partition.areFetchesKnown;
    const finding = await explainOpenTransaction(facts, partition, { isIsolationKnown });
    if (finding !== undefined) return finding;
  }
  return undefined;
}

async function mayWaitAtStableOffset(facts: Facts, partition: PartitionFacts): Promise<boolean> {
  const { fetch, stableOffset, areFetchesKnown } = partition;
  const position = getPosition(partition);
  if (areFetchesKnown) return fetch?.trace.isReadCommitted === true && position >= stableOffset;
  // The committed offset can stay before markers and aborted records that the consumer has passed.
  return position <= stableOffset && !(await mayHaveMessages(facts, partition, position));
}

/**
 * Names the transaction at the last stable offset, unless it has ended meanwhile.
 * `isIsolationKnown` says whether the group is known to read with `read_committed`.
 */
export async function explainOpenTransaction(
  { client, connections, description }: Facts,
  partition: PartitionFacts,
  { isIsolationKnown }: { readonly isIsolationKnown: boolean },
): Promise<Finding | undefined> {
  const transaction = await findOpenTransaction(client, partition, partition.stableOffset);
  if (transaction === undefined) return undefined;

  const { transactionalId, producerId, startMs } = transaction;
  let blocker = msg`an open transaction of the producer ${String(producerId)}`;
  let remedy = msg`commit it in its producer, or abort it`;
  if (transactionalId !== undefined) {
    const duration =
      startMs === undefined ? 'an unknown time' : formatDuration(connections.nowMs - startMs);
    const abortCommand = formatCommand('txns', 'abort', transactionalId);
    blocker = msg`the transaction ${formatTransaction(transactionalId)}, which has been open for
      ${duration}`;
    remedy = msg`commit it in its producer, or run ${abortCommand}`;
  }

  const level = formatCode('read_committed');
  const parts = isIsolationKnown
    ? msg`${describeGroup(description)} reads with ${level} and is blocked in
      ${formatPartition(partition)} by ${blocker}: if this persists, ${remedy}.`
    : msg`If the group ${formatGroup(description.group)} reads with ${level}, which the broker does
      not report, it is blocked in ${formatPartition(partition)} by ${blocker}: if this persists,
      ${remedy}.`;
  return { cause: 'open-transaction', isProblem: false, parts };
}

/** Reports records that a new group has skipped because of `auto.offset.reset=latest`. */
export function checkStartAtLatest({ description, partitions }: Facts): Finding | undefined {
  const skippedPartitions = partitions.filter(hasSkippedToLatest);
  const [firstPartition] = skippedPartitions;
  if (firstPartition === undefined) return undefined;

  const setting = msg`${formatCode('auto.offset.reset=earliest')}
    (${formatCode('fromBeginning: true')} in KafkaJS)`;
  // If several topics were skipped, the command for the first serves as an example.
  const resetCommand = formatResetCommand(description.group, firstPartition.topic);
  // The setting has no effect once the group has committed.
  const remedy = skippedPartitions.some(({ committedOffset }) => committedOffset !== undefined)
    ? msg`stop its consumers and run ${resetCommand}, and give new groups ${setting}`
    : msg`set ${setting} and restart it, or produce after it has joined`;

  const topics = formatTopics(skippedPartitions);
  const isReceiving = partitions.some(hasReceivedRecords);
  const parts = isReceiving
    ? msg`${describeGroup(description)} started at the latest offset, so it skipped the records that
      were already in ${topics}, but it gets the newer ones: if it needs all records, ${remedy}.`
    : msg`${describeGroup(description)} started at the latest offset, so it skipped the records that
      were already in ${topics}: ${remedy}.`;
  return { cause: 'starts-at-latest', isProblem: !isReceiving, parts };
}

function hasSkippedToLatest(partition: PartitionFacts): boolean {
  const { fetch, startOffset, lastCommit } = partition;
  if (!fetch?.hasStartedAtLatest || fetch.firstOffset <= startOffset) return false;
  if (fetch.hadNoOffset) return true;
  // A client that never requested the committed offset cannot have reset for lack of one. The
  // coordinator has no history for such a partition.
  return lastCommit !== undefined && getOffsetAtAssignment(partition) === NO_COMMITTED_OFFSET;
}

/** Reports records that the broker holds back until they add up to `fetch.min.bytes`. */
export function checkFetchMinBytes({ description, partitions }: Facts): Finding | undefined {
  for (const partition of partitions.filter(isBehind)) {
    const { member, fetch } = partition;
    const isInWaitingFetch = fetch?.idleMs === 0;
    if (member === undefined || !isInWaitingFetch || fetch.trace.waitingFetch === null) continue;
    const { minBytes, maxWaitMs } = fetch.trace.waitingFetch;
    // With the default of one byte, any record ends the wait.
    if (minBytes <= 1) continue;

    const parts = msg`${describeMember(member, description)} has records waiting in
      ${formatPartition(partition)}, but its Fetch lets the broker wait for up to ${maxWaitMs} ms,
      until there are ${minBytes} bytes: if that is too long, lower ${formatCode('fetch.min.bytes')}
      or ${formatCode('fetch.max.wait.ms')}.`;
    return { cause: 'fetch-min-bytes', isProblem: false, parts };
  }
  return undefined;
}

/** Reports a group with `read_committed` that has found only aborted records since it started. */
export async function checkOnlyAbortedRecords(facts: Facts): Promise<Finding | undefined> {
  const { description, partitions } = facts;
  // An aborted transaction takes at least two offsets: a record and a marker.
  const candidates = partitions.filter(
    (partition) => partition.highWatermark - getFirstFetchOffset(partition) > 1,
  );
  const seesOnlyEndedTransactions = candidates.every(
    ({ fetch, stableOffset, highWatermark }) =>
      fetch?.trace.isReadCommitted && stableOffset === highWatermark,
  );
  if (candidates.length === 0 || !seesOnlyEndedTransactions) return undefined;
  // Even a single offset can be a normal record, so this searches all partitions.
  if (await findPartitionWithMessages(facts, partitions, getFirstFetchOffset)) return undefined;

  const parts = msg`${describeGroup(description)} reads with ${formatCode('read_committed')}, and
    has found only aborted records and transaction markers in ${formatTopics(candidates)}: find
    out why the producer does not commit.`;
  return { cause: 'only-aborted', isProblem: true, parts };
}

/**
 * Returns where the member started to fetch. For a partition that is not fetched, returns its end,
 * so that none of its records count.
 */
function getFirstFetchOffset({ fetch, highWatermark }: PartitionFacts): Offset {
  return fetch?.firstOffset ?? highWatermark;
}
