/** The checks for a group that has uncommitted records: it is stuck, or it has a backlog. */
import type { Offset } from '../../base/ids';
import { pluralize } from '../../base/pluralize';
import { sum } from '../../base/sum';
import { toPartitionName } from '../admin/cluster-client';
import { isOriginOfHost } from '../observer/reports/evidence';
import { isOpen } from './connections';
import type { Facts } from './facts';
import type { CheckResult } from './finding';
import { getFirstUnfinishedOffset, getLag, type PartitionFacts } from './partition-facts';
import {
  describeRecord,
  describeRecordAndAge,
  fetchRecordAgesMs,
  findPartitionWithMessages,
  listUncommittedFetches,
  mayHaveMessages,
  selectUnfinishedPartitions,
} from './records';
import {
  describeGroup,
  formatAgo,
  formatClient,
  formatCode,
  formatMember,
  joinSentences,
  msg,
  type Phrase,
} from './sentence';

/** A group is stuck once it has fetched the same uncommitted record this often. */
const STUCK_FETCH_COUNT = 3;

/** Reports a record that a member keeps rewinding to, or at which member after member starts. */
export async function checkRepeatedRecord(facts: Facts): Promise<CheckResult | undefined> {
  for (const partition of selectUnfinishedPartitions(facts.partitions)) {
    const offset = findRepeatedOffset(facts, partition);
    if (offset === undefined || !(await mayHaveMessages(facts, partition, offset))) continue;

    const record = await describeRecord(facts, partition, offset);
    const reader = formatReader(facts, partition) ?? 'consumer';
    const parts = msg`${describeGroup(facts.description)} has fetched ${record} repeatedly, and has
      not committed it: check the log of the ${reader} for an error about this record or another in
      its batch, and fix the handler or skip the record.`;
    return { cause: 'stuck', isProblem: true, parts, partitionName: toPartitionName(partition) };
  }
  return undefined;
}

function findRepeatedOffset(facts: Facts, partition: PartitionFacts): Offset | undefined {
  const offset = getFirstUnfinishedOffset(partition);
  const redelivery = partition.fetch?.redelivery;
  if (redelivery && redelivery.offset >= offset && redelivery.count >= STUCK_FETCH_COUNT) {
    return redelivery.offset;
  }

  // A consumer that crashes at the record leaves a closed connection for each attempt.
  let attempts = 0;
  for (const { trace, fetch } of listUncommittedFetches(facts, partition)) {
    if (isOpen(trace)) continue;
    if (fetch.redelivery?.offset === offset) attempts += fetch.redelivery.count;
    else if (fetch.firstOffset === offset) attempts += 1;
  }
  return attempts >= STUCK_FETCH_COUNT ? offset : undefined;
}

/**
 * Reports the oldest uncommitted record. That is never a problem in itself, because a handler that
 * hangs looks like one that is slow, is paused or commits rarely. `describeReader` returns the
 * sentence about the consumer that is responsible for the record.
 */
export async function checkBacklog(
  facts: Facts,
  describeReader = (partition: PartitionFacts) => describeLastFetch(facts, partition),
): Promise<CheckResult | undefined> {
  const { description } = facts;
  const laggingPartitions = facts.partitions.filter((partition) => getLag(partition) > 0);
  const agesMs = await fetchRecordAgesMs(facts, laggingPartitions);
  const oldestPartition = await findPartitionWithMessages(
    facts,
    sortOldestFirst(laggingPartitions, agesMs),
  );
  if (oldestPartition === undefined) return undefined;

  const verb = description.type === 'share' ? 'acknowledged' : 'committed';
  const { record, age } = await describeRecordAndAge(
    facts,
    oldestPartition,
    getFirstUnfinishedOffset(oldestPartition),
  );
  const totalLag = sum(laggingPartitions.map(getLag));
  // This is not Kafka's lag, which leaves out the partitions without a commit.
  const unread = facts.isPartial
    ? 'an unknown number of unread records'
    : `up to ${pluralize(totalLag, 'unread record')}`;
  const parts = joinSentences(
    msg`${describeGroup(description)} has not ${verb} ${record}, and has ${unread}.`,
    age,
    describeReader(oldestPartition),
  );
  const partitionName = toPartitionName(oldestPartition);
  return { cause: 'backlog', isProblem: false, parts, partitionName };
}

/** Sorts by `agesMs`, which has entries for only some of `partitions`. The others come last. */
function sortOldestFirst(
  partitions: readonly PartitionFacts[],
  agesMs: ReadonlyMap<PartitionFacts, number>,
): PartitionFacts[] {
  const withAge = [...agesMs]
    .sort(([, ageA], [, ageB]) => ageB - ageA)
    .map(([partition]) => partition);
  const withoutAge = partitions.filter((partition) => !agesMs.has(partition));
  return [...withAge, ...withoutAge];
}

function describeLastFetch(facts: Facts, partition: PartitionFacts): Phrase | undefined {
  const { coordinatorTrace, fetch, leader } = partition;
  const reader = formatReader(facts, partition);
  if (reader === undefined) {
    // The main finding about a group without members already says why nobody reads.
    if (facts.description.members.length === 0) return undefined;
    return msg`The group reports no member for this partition.`;
  }
  if (fetch !== undefined) {
    return msg`The ${reader} last fetched ${formatAgo(fetch.idleMs)}, at offset ${fetch.offset}.`;
  }
  if (coordinatorTrace === undefined || !partition.areFetchesKnown) {
    const reason =
      facts.connections.whyIncomplete ?? 'the broker cannot tell which fetches are its own';
    return msg`When the ${reader} last fetched is unknown, because ${reason}.`;
  }

  const sentences = [msg`The ${reader} is not fetching this partition.`];
  const leaderOrigins = facts.activeOrigins.get(leader);
  if (leaderOrigins?.every((origin) => !isOriginOfHost(origin, coordinatorTrace.host))) {
    sentences.push(msg`No request from its host has reached the leader, broker ${leader}.`);
  }
  if (partition.committedOffset === undefined) {
    const setting = formatCode('auto.offset.reset');
    sentences.push(msg`The group has no offset there, so ${setting} applies.`);
  }
  return joinSentences(...sentences);
}

function formatReader({ description }: Facts, partition: PartitionFacts): Phrase | undefined {
  const { member, coordinatorTrace } = partition;
  if (member !== undefined) return msg`member ${formatMember(member, description)}`;
  if (coordinatorTrace !== undefined) return msg`client ${formatClient(coordinatorTrace.clientId)}`;
  return undefined;
}
