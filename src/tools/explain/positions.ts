/** The reasons that lie in where the members of a stable group are in their partitions. */
import type { Offset } from '../../base/ids';
import { transactionAt } from '../admin/transactions';
import {
  type Facts,
  firstWithMessages,
  hasMessages,
  isBehind,
  MAX_READ_PARTITIONS,
  type PartitionFacts,
} from './facts';
import { groupOf, memberOf } from './members';
import * as the from './sentence';
import { type Finding, found, type Phrase, say } from './sentence';

/** Healthy producers and consumers are often this slow. Only beyond that is it a problem. */
const LONG_TRANSACTION_MS = 5000;
const LONG_FETCH_MS = 1000;
/** A first Fetch that comes later than this after a rebalance can be that of a new connection. */
const START_MS = 10_000;

const positionOf = ({ read, committed }: PartitionFacts) => read?.offset ?? committed;
const hasReceived = ({ read }: PartitionFacts) => read?.hasReceived === true;

/** The committed offset that the member has found: -1 if there was none. Null if it is unknown. */
export const inheritedOffset = ({ commit, member, committed }: PartitionFacts): Offset | null =>
  commit !== undefined && commit.memberId === member?.memberId
    ? commit.inherited
    : (committed ?? -1);

export function outOfRange(facts: Facts): Finding | undefined {
  const { all } = facts;
  for (const one of all) {
    const { read, start, end, logEnd } = one;
    const offset = read === undefined ? one.committed : read.outOfRangeOffset;
    if (offset == null || (offset >= start && offset <= Math.max(end, logEnd))) continue;
    const hasJumped = read !== undefined && read.offset !== offset;
    if (hasJumped && offset < start && read.first <= start) {
      const parts = say`${groupOf(facts)} has missed the offsets ${offset} to ${read.first - 1} of
        ${the.partition(one)}, which were deleted before it read them: check
        ${the.code('retention.ms')} and ${the.code('retention.bytes')}, and who deletes records.`;
      return found('deleted-records', !read.hasReceived, parts);
    }
    if (hasReceived(one) || (hasJumped && read.offset <= start)) continue;
    const what = say`${groupOf(facts)} ${hasJumped ? 'has jumped to the end from' : 'is at'} offset
      ${offset}`;
    const range = start === end ? `no records` : `only the offsets ${start} to ${end - 1}`;
    return found(
      'out-of-range',
      true,
      say`${what}, which is out of range because ${the.partition(one)} has ${range}: stop its
        consumers and run ${rewind(facts, one)}.`,
    );
  }
  return undefined;
}

export const rewind = ({ description: { group } }: Facts, { topic }: PartitionFacts) =>
  the.command('groups', 'reset', group, '--topic', topic, '--to', 'earliest', '--execute');

export function throttled(facts: Facts): Finding | undefined {
  const { all } = facts;
  const one = all.find((each) => each.read?.connection.isThrottled && isBehind(each));
  if (one?.read === undefined) return undefined;
  const { clientId, principal } = one.read.connection;
  return found(
    'throttled',
    true,
    say`${groupOf(facts)} is slowed down by a quota: raise ${the.code('consumer_byte_rate')} or
      ${the.code('request_percentage')} for the client ${the.client(clientId)} or for
      ${the.code(principal)}.`,
  );
}

export async function openTransaction(facts: Facts): Promise<Finding | undefined> {
  const { all } = facts;
  const open = all.filter((one) => one.stable < one.end).slice(0, MAX_READ_PARTITIONS);
  for (const one of open) {
    const position = positionOf(one) ?? one.start;
    const isHeld = one.isWatched
      ? one.read?.connection.isReadCommitted && position >= one.stable
      : position <= one.stable && !(await hasMessages(facts, one, position));
    const level = the.code('read_committed');
    const group = the.group(facts.description.group);
    const who = one.isWatched
      ? say`The group ${group} reads with ${level} and`
      : say`If the group ${group} reads with ${level}, which the broker does not tell, it`;
    const finding = isHeld ? await heldBack(facts, one, who) : undefined;
    if (finding !== undefined) return finding;
  }
  return undefined;
}

/** Names the transaction at the last stable offset, if it is still open. `who` is the subject. */
export async function heldBack(facts: Facts, one: PartitionFacts, who: Phrase) {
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
      ${abort}.`,
  );
}

/** A client that has never asked for the committed offset has not found that there is none. */
function hasSkipped(at: PartitionFacts): boolean {
  const { read, start, commit } = at;
  const hadNoOffset = commit !== undefined && inheritedOffset(at) === -1;
  return (
    read !== undefined &&
    read.first > start &&
    (read.isFromLatest || (read.isAtLatest && hadNoOffset))
  );
}

export async function startsAtLatest(facts: Facts): Promise<Finding | undefined> {
  const { all } = facts;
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
  return found('starts-at-latest', !isReceiving, say`${began}${link}${remedy}.`);
}

/** The offsets that a member has left out by its own choice. */
function leapOf({ connections, description }: Facts, at: PartitionFacts) {
  const { read, own, start } = at;
  const inherited = inheritedOffset(at);
  if (read === undefined || own === undefined || read.outOfRangeOffset !== null) return undefined;
  if (read.jump !== null) {
    const from = Math.max(read.jump.from, start, inherited ?? Infinity);
    return { from, to: read.jump.to };
  }
  const sinceRebalanceMs = connections.nowMs - (description.lastRebalance?.timestampMs ?? 0);
  const hasReconnected =
    sinceRebalanceMs - read.firstAgoMs > START_MS ||
    connections.around(own).some((trace) => {
      const { fetch } = connections.partitionOf(trace, at) ?? {};
      return fetch && fetch.first < read.first && (trace.closedAgoMs ?? 0) < own.ageMs;
    });
  if (hasReconnected || read.hasRestarted || (inherited === null && !read.isAtLatest))
    return undefined;
  return { from: Math.max(start, inherited ?? 0), to: read.first };
}

export async function movedAhead(facts: Facts): Promise<Finding | undefined> {
  for (const at of facts.all.slice(0, MAX_READ_PARTITIONS)) {
    const { from = 0, to = 0 } = leapOf(facts, at) ?? {};
    if (!at.member || !at.read || !(await hasMessages(facts, at, from, to))) continue;
    const isAtEnd = to >= at.stable;
    const parts = say`${memberOf(facts, at.member)} has moved ${isAtEnd ? 'to the end' : 'ahead'} by
      itself, and has skipped the offsets ${from} to ${to - 1} of ${the.partition(at)}: look for
      ${the.code('seek')} or ${the.code('seekToEnd')} in its code, or for a start offset.`;
    return found('moved-ahead', isAtEnd, parts);
  }
  return undefined;
}

export function waitsForBytes(facts: Facts): Finding | undefined {
  const { all, writes } = facts;
  for (const at of all) {
    const { minBytes = 1, maxWaitMs = 0, forMs = 0 } = at.read?.connection.waitingFetch ?? {};
    const waitedMs = Math.min(forMs, writes.get(at.topic)?.lastAgoMs ?? forMs);
    if (minBytes <= 1 || Math.max(waitedMs, forMs - LONG_FETCH_MS) < LONG_FETCH_MS) continue;
    if (at.member === undefined || at.read?.idleMs !== 0 || !isBehind(at)) continue;
    const parts = say`${memberOf(facts, at.member)} has records waiting in ${the.partition(at)}, but
      has asked the broker to hold them for up to ${maxWaitMs} ms, until there are ${minBytes}
      bytes: lower ${the.code('fetch.min.bytes')} or ${the.code('fetch.max.wait.ms')}.`;
    return found('fetch-min-bytes', true, parts);
  }
  return undefined;
}

export async function onlyAborted(facts: Facts): Promise<Finding | undefined> {
  const { all } = facts;
  const firstOf = ({ read, end }: PartitionFacts) => read?.first ?? end;
  // A single offset is the marker of a transaction that the group has read before.
  const passed = all.filter((one) => one.end - firstOf(one) > 1);
  const isBlind = (one: PartitionFacts) =>
    one.read?.connection.isReadCommitted && one.stable === one.end;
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
