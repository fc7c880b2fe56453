/** The reasons that lie in where the members of a stable group are in their partitions. */
import type { Offset } from '../../base/ids';
import { ApiError, Errors } from '../../protocol/errors';
import { transactionAt } from '../transactions';
import { countMessages } from '../unread';
import type { GroupFacts, PartitionFacts } from './facts';
import { fault, memberName } from './members';
import { firstWithRecords, similarTopics } from './refusals';
import * as the from './sentence';
import { type Finding, found, type Phrase, say } from './sentence';

type All = readonly PartitionFacts[];

/** Healthy producers and consumers are often this slow. Only beyond that is it a problem. */
const LONG_TRANSACTION_MS = 5000;
const LONG_PAUSE_MS = 15_000;
/** A shorter pause is not worth a word. This is less than the timeout of the test helpers. */
const PAUSE_MS = 2000;
/** How much is read to tell markers and aborted records from messages. */
const MAX_READ_OFFSETS = 1000;
const MAX_READ_PARTITIONS = 50;

const groupOf = ({ description }: GroupFacts) => say`The group ${the.group(description.group)}`;
const positionOf = ({ read, committed }: PartitionFacts) => read?.offset ?? committed;
const hasReceived = ({ read }: PartitionFacts) => read?.hasReceived === true;

/** Whether a member that is known to fetch, or known not to, has records left to fetch. */
const isBehind = (one: PartitionFacts): boolean =>
  (positionOf(one) ?? one.start) < (one.read?.connection.isCommitted ? one.stable : one.end);

/** Ends a sentence that depends on which connection is the member's. */
function ending({ read }: PartitionFacts): Phrase {
  if (!read?.isGuess) return ['.'];
  const id = the.client(read.connection.clientId);
  return say` (this is likely but not certain, because several consumers have the client id
    ${id}).`;
}

/** True if there are only markers and aborted or open records. False also if that is unknown. */
async function hasNoMessages(
  { client }: GroupFacts,
  one: PartitionFacts,
  from: Offset,
  to: Offset,
) {
  if (to - from > MAX_READ_OFFSETS) return false;
  try {
    return (await countMessages(client, one, { from, to }, to)) === 0;
  } catch (error) {
    const unknown: number[] = [Errors.TOPIC_AUTHORIZATION_FAILED, Errors.OFFSET_OUT_OF_RANGE];
    if (error instanceof ApiError && unknown.includes(error.code)) return false;
    throw error;
  }
}

/** The first partition that has messages from this offset on, or that is too far down the list. */
async function firstWithMessages(
  facts: GroupFacts,
  all: All,
  from: (one: PartitionFacts) => Offset,
) {
  for (const [index, one] of all.filter((each) => from(each) < each.stable).entries()) {
    if (index >= MAX_READ_PARTITIONS) return one;
    if (!(await hasNoMessages(facts, one, from(one), one.stable))) return one;
  }
  return undefined;
}

/** It comes before all that read records, because the fault would also hit a command's Fetch. */
export const heldByFault = (facts: GroupFacts, all: All): Finding | undefined =>
  all.some(isBehind) ? fault(facts) : undefined;

export function outOfRange(facts: GroupFacts, all: All): Finding | undefined {
  for (const one of all) {
    const { read, start, end } = one;
    const offset = read === undefined ? one.committed : read.lost;
    if (offset == null || hasReceived(one) || (offset >= start && offset <= end)) continue;
    const hasJumped = read !== undefined && read.offset !== offset;
    if (hasJumped && read.offset <= start) continue;
    const what = say`${groupOf(facts)} ${hasJumped ? 'has jumped to the end from' : 'is at'} offset
      ${offset}`;
    const range = start === end ? `no records` : `only the offsets ${start} to ${end - 1}`;
    return found(
      'out-of-range',
      true,
      say`${what}, which is out of range because ${the.partition(one)} has ${range}: stop its
        consumers and run ${rewind(facts, one)}${ending(one)}`,
    );
  }
  return undefined;
}

export const rewind = ({ description: { group } }: GroupFacts, { topic }: PartitionFacts) =>
  the.command('groups', 'reset', group, '--topic', topic, '--to', 'earliest', '--execute');

export function throttled(facts: GroupFacts, all: All): Finding | undefined {
  const one = all.find((each) => each.read?.connection.isThrottled && isBehind(each));
  if (one?.read === undefined) return undefined;
  const { clientId, principal } = one.read.connection;
  return found(
    'throttled',
    true,
    say`${groupOf(facts)} is slowed down by a quota: raise ${the.code('consumer_byte_rate')} or
      ${the.code('request_percentage')} for the client ${the.client(clientId)} or for
      ${the.code(principal)}${ending(one)}`,
  );
}

export async function openTransaction(facts: GroupFacts, all: All): Promise<Finding | undefined> {
  const isKnown = ({ read }: PartitionFacts) => read !== undefined || !facts.connections.gap;
  const open = all.filter((one) => one.stable < one.end).slice(0, MAX_READ_PARTITIONS);
  for (const one of open) {
    const position = positionOf(one) ?? one.start;
    const isHeld = isKnown(one)
      ? one.read?.connection.isCommitted && position >= one.stable
      : position <= one.stable && (await hasNoMessages(facts, one, position, one.stable));
    const level = the.code('read_committed');
    const group = the.group(facts.description.group);
    const who = isKnown(one)
      ? say`The group ${group} reads with ${level} and`
      : say`If the group ${group} reads with ${level}, which the broker does not tell, it`;
    const finding = isHeld ? await heldBack(facts, one, who) : undefined;
    if (finding !== undefined) return finding;
  }
  return undefined;
}

/** Names the transaction at the last stable offset, if it is still open. `who` is the subject. */
export async function heldBack(facts: GroupFacts, one: PartitionFacts, who: Phrase) {
  const held = await transactionAt(facts.client, one, one.stable);
  if (held === undefined) return undefined;
  const { transactionalId: id, producerId, startMs } = held;
  const ms = startMs === undefined ? undefined : facts.connections.nowMs - startMs;
  const which =
    id === undefined
      ? say`an open transaction of the producer ${String(producerId)}`
      : say`the transaction ${the.transaction(id)}, which has been open for
        ${the.duration(ms ?? 0)}`;
  const abort = id === undefined ? 'abort it' : say`run ${the.command('txns', 'abort', id)}`;
  return found(
    'open-transaction',
    (ms ?? Infinity) >= LONG_TRANSACTION_MS,
    say`${who} is held back in ${the.partition(one)} by ${which}: commit it in its producer, or
      ${abort}${ending(one)}`,
  );
}

export async function notFetching(facts: GroupFacts, all: All): Promise<Finding | undefined> {
  const { connections, description } = facts;
  const idleMsOf = (one: PartitionFacts): number => {
    if (one.own === undefined) return 0;
    const sinceCommitMs = one.own.committedAgoMs ?? Infinity;
    if (one.read !== undefined) return Math.min(one.read.idleMs, sinceCommitMs);
    if (connections.gap !== undefined) return 0;
    const sinceRebalanceMs = connections.nowMs - (description.lastRebalance?.timestampMs ?? 0);
    const sinceAskedMs = connections.partitionOf(one.own, one)?.askedAgoMs ?? one.own.ageMs;
    return Math.min(sinceRebalanceMs, sinceAskedMs, sinceCommitMs);
  };
  const idle = all.filter((one) => idleMsOf(one) >= PAUSE_MS);
  const one = await firstWithMessages(facts, idle, (each) =>
    Math.max(each.start, each.read?.offset ?? 0, each.committed ?? 0),
  );
  if (one?.member === undefined) return undefined;
  const who = say`The member ${memberName(one.member, description)} of
    ${the.group(description.group)}`;
  return found(
    'not-fetching',
    idleMsOf(one) >= LONG_PAUSE_MS,
    say`${who} ${one.read ? 'has stopped fetching' : 'does not fetch'} ${the.partition(one)},
      although records are waiting: check whether it is paused, or whether its handler is slow or
      never returns${ending(one)}`,
  );
}

const hasSkipped = ({ read, start }: PartitionFacts) => read?.isFromLatest && read.first > start;

export async function startsAtLatest(facts: GroupFacts, all: All): Promise<Finding | undefined> {
  const skipping = all.filter(hasSkipped);
  const [one] = skipping;
  if (one === undefined) return undefined;
  const began = say`${groupOf(facts)} began at the latest offset, so it has skipped the records that
    were already in ${the.topicsOf(skipping)}`;
  const isReceiving = all.some(hasReceived);
  const setting = say`${the.code('auto.offset.reset=earliest')} (${the.code('fromBeginning: true')}
    in KafkaJS)`;
  // The setting has no effect once the group has committed.
  const remedy = skipping.some(({ committed }) => committed !== undefined)
    ? say`stop its consumers and run ${rewind(facts, one)}, and give new groups ${setting}`
    : say`set ${setting} and restart it, or produce after it has joined`;
  const link = isReceiving ? ', but it gets the newer ones: if it needs all, ' : ': ';
  return found('starts-at-latest', !isReceiving, say`${began}${link}${remedy}${ending(one)}`);
}

/** The topics of the group to which nobody has ever written. */
function unusedTopics({ topics }: GroupFacts, all: All): string[] {
  const used = new Set(all.filter(({ end }) => end > 0).map(({ topic }) => topic));
  return topics.filter((topic) => !used.has(topic));
}

/** A consumer that may create topics turns a typing error into an empty topic. */
export async function similarTopic(facts: GroupFacts, all: All): Promise<Finding | undefined> {
  const { client, topics, isPartial } = facts;
  const unused = isPartial ? [] : unusedTopics(facts, all).slice(0, 3);
  for (const topic of unused) {
    const similar = (await similarTopics(client, topic)).filter((name) => !topics.includes(name));
    const meant = await firstWithRecords(client, similar);
    if (meant === undefined) continue;
    return found(
      'similar-topic',
      true,
      say`${groupOf(facts)} reads the topic ${the.topic(topic)}, which is empty, while
        ${the.topic(meant)} has records: if that is a typing error, use the same name in the
        consumer and the producer.`,
    );
  }
  return undefined;
}

export async function onlyAborted(facts: GroupFacts, all: All): Promise<Finding | undefined> {
  const firstOf = ({ read, end }: PartitionFacts) => read?.first ?? end;
  // A single offset is the marker of a transaction that the group has read before.
  const passed = all.filter((one) => one.end - firstOf(one) > 1);
  const isBlind = (one: PartitionFacts) =>
    one.read?.connection.isCommitted && one.stable === one.end;
  if (passed.length === 0 || !passed.every(isBlind)) return undefined;
  if (await firstWithMessages(facts, all, firstOf)) return undefined;
  return found(
    'only-aborted',
    true,
    say`${groupOf(facts)} reads with ${the.code('read_committed')}, and has found only aborted
      records and transaction markers in ${the.topicsOf(passed)}: find out why the producer does not
      commit.`,
  );
}

/** What the committed offsets alone tell. `open` is a partition with messages after its offset. */
function fromOutside(topics: Phrase, open: PartitionFacts | undefined): Phrase {
  if (open === undefined) {
    return say`has no records left in ${topics}: it has read them all, or it began at the latest
      offset`;
  }
  return open.committed === undefined
    ? say`has committed nothing in ${the.partition(open)}: it may have begun at the latest offset,
        so check ${the.code('auto.offset.reset')}`
    : say`has records left in ${the.partition(open)}: if its lag does not shrink, check whether it
        is paused or stuck`;
}

/** What is left to say when no reason was found. */
export async function progress(facts: GroupFacts, all: All): Promise<Finding> {
  const { gap } = facts.connections;
  const subject = groupOf(facts);
  const topics = the.topicsOf(all);
  if (facts.isPartial) {
    const checked = the.counted(all.length, 'partition');
    return found(
      'unknown',
      false,
      say`${subject} shows no problem in the ${checked} that could be checked, but it has more: look
        at their lag.`,
    );
  }
  if (all.every(({ start, end }) => start === end)) {
    const why = all.some(({ end }) => end > 0)
      ? 'all records have been deleted'
      : 'nothing has been produced yet';
    return found(
      'empty-topic',
      false,
      say`${subject} waits for records in ${topics}, where ${why}: check that the producer runs and
        uses the same topic and broker.`,
    );
  }
  const open = await firstWithMessages(facts, all, (one) =>
    Math.max(one.start, one.committed ?? one.read?.first ?? 0),
  );
  if (gap !== undefined && all.some(({ read }) => read === undefined)) {
    const cause = open === undefined ? 'all-consumed' : 'unknown';
    return found(
      cause,
      false,
      say`${subject} ${fromOutside(topics, open)} (more is unknown: ${gap}).`,
    );
  }
  if (open === undefined && !all.some((one) => one.read !== undefined && isBehind(one))) {
    return found(
      'all-consumed',
      false,
      say`${subject} is at the end of ${topics}, so nothing is wrong: it gets the next record that
        is produced.`,
    );
  }
  if (open !== undefined && all.every((one) => one.read !== undefined && !isBehind(one))) {
    return found(
      'not-committed',
      false,
      say`${subject} has fetched all records of ${topics}, but has not committed them all yet: if
        that lasts, check whether its handler returns and whether it commits.`,
    );
  }
  return found(
    'reading',
    false,
    say`${subject} has records left to read in ${topics}, and the broker sees nothing wrong: give it
      time.`,
  );
}
