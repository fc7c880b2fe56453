/** Groups that move too slowly, or not at all. */
import type { Offset } from '../../base/ids';
import { Fetch } from '../../protocol/apis/fetch';
import * as batch from '../../protocol/records/batch';
import { batchPositions } from '../../protocol/records/batches';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import { readRecords } from '../../protocol/records/record';
import { NO_BYTES } from '../../protocol/schema';
import { isRequestError, orError } from '../admin/cluster-client';
import { unreadIn } from '../admin/lag';
import type { Trace } from '../observer/reports/consumer-traces';
import { isOpen } from './connections';
import {
  type Facts,
  firstWithMessages,
  MAX_READ_PARTITIONS,
  type PartitionFacts,
  processedUpTo,
} from './facts';
import { describeGroup, describeMember } from './members';
import * as fmt from './sentence';
import { type Finding, msg, newFinding, type Phrase } from './sentence';

/** A shorter pause is not reported. This is less than the timeout of the test helpers. */
const PAUSE_MS = 2000;
/** Only beyond these times is it a problem. By default, consumers commit every 5 s or sooner. */
const LONG_PAUSE_MS = 10_000;
const LONG_WITHOUT_COMMIT_MS = 15_000;
/** Kafka Streams commits every 30 s. */
const LONG_FOR_STREAMS_MS = 45_000;
/** Some clients commit only after a whole batch, and a healthy handler can be this slow. */
const SLOW_RECORD_MS = 1000;
const MIN_BATCH = 10;
const MIN_REPEATS = 3;
/** A client that retries waits for up to this long between its attempts. */
const MAX_BACKOFF_MS = 30_000;
const RATE_WINDOW_MS = 10_000;
const MIN_RATE_WINDOW_MS = 800;
const RECENT_SECONDS = 5;
const MAX_KEY_BYTES = 60;

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);
const average = (numbers: readonly number[]): number => sum(numbers) / (numbers.length || 1);
const withoutPeak = (numbers: readonly number[]): number =>
  average([...numbers].sort((a, b) => b - a).slice(1));
const rounded = (rate: number): number => Number(rate.toPrecision(rate < 10 ? 2 : 3));

/** An upper bound, because it counts offsets. */
export const totalLag = (all: readonly PartitionFacts[]): number =>
  sum(all.map((at) => at.lag ?? unreadIn({ ...at, committed: processedUpTo(at) })?.count ?? 0));

/** Names a record. Its key needs the ACL to read it, because this sends a normal Fetch. */
export async function describeRecord({ client }: Facts, at: PartitionFacts, offset: Offset) {
  const { topic, partition, leader } = at;
  const partitions = [{ partition, fetchOffset: BigInt(offset), partitionMaxBytes: 1024 }];
  const request = { maxWaitMs: 0, minBytes: 1, topics: [{ topic, partitions }] };
  const response = await orError(() => client.toBroker(leader, Fetch, request));
  const fetched = isRequestError(response) ? undefined : response.responses[0]?.partitions[0];
  const bytes = fetched?.records ?? NO_BYTES;
  const first = batchPositions(bytes).find((position) => !batch.isControl(bytes, position));
  const named = (real: Offset, what: Phrase | string) =>
    msg`the record at offset ${real} in ${fmt.partition(at)}${what}`;
  if (first === undefined) return named(offset, '');
  const real = Math.max(offset, batch.baseOffset(bytes, first));
  const codec = batch.COMPRESSION_TYPES[batch.compressionId(bytes, first)];
  // Decompressing a batch could delay other clients.
  if (codec !== 'none') return named(real, ` (compressed with ${codec})`);
  try {
    for (const { offset: next, key } of readRecords(bytes, first)) {
      if (next >= offset) return named(next, key === null ? '' : msg` (key ${formatKey(key)})`);
    }
  } catch (error) {
    if (!(error instanceof CorruptRecordError)) throw error;
    return named(real, ' (it is corrupt)');
  }
  return named(real, '');
}

function formatKey(key: Buffer) {
  const start = key.subarray(0, MAX_KEY_BYTES);
  const text = start.toString();
  const isBinary = /[\p{Cc}\uFFFD]/u.test(key.length <= MAX_KEY_BYTES ? text : text.slice(0, -1));
  const more = key.length > MAX_KEY_BYTES ? '…' : '';
  return fmt.code(`${isBinary ? `0x${start.toString('hex')}` : text}${more}`);
}

/** The connections of the group's clients that were sent its first unfinished record. */
export function sentTo({ connections, description }: Facts, at: PartitionFacts): Trace[] {
  const offset = processedUpTo(at);
  const members = connections.all.filter(
    ({ group, memberId }) => group === description.group && memberId !== null,
  );
  return connections.all.filter((trace) => {
    const { fetch } = connections.partitionOf(trace, at) ?? {};
    if (!fetch || fetch.first > offset || fetch.receivedUpTo <= offset) return false;
    // Another consumer with the same client id is unlikely to disconnect together with a member.
    const ended = members.filter(
      ({ closedAgoMs }) =>
        (closedAgoMs === null) === isOpen(trace) &&
        Math.abs((closedAgoMs ?? 0) - (trace.closedAgoMs ?? 0)) < PAUSE_MS,
    );
    return members.includes(trace) || connections.mayBeSameClient(trace, ended);
  });
}

/** A member keeps rewinding to the same record, or one member after another exits there. */
export async function repeats(facts: Facts): Promise<Finding | undefined> {
  const attemptsAt = (at: PartitionFacts): { offset: Offset; count: number } => {
    const { offset = -1, count = 0, agoMs = 0 } = at.read?.repeated ?? {};
    // Without commits, only the elapsed time shows whether the member has moved on.
    const isCurrent =
      at.committed === undefined
        ? agoMs < LONG_PAUSE_MS
        : at.committed <= offset && agoMs < MAX_BACKOFF_MS;
    if (isCurrent && count >= MIN_REPEATS) return { offset, count };
    const ended = sentTo(facts, at).filter((trace) => !isOpen(trace));
    const isRecent = ended.some(({ closedAgoMs }) => (closedAgoMs ?? 0) < MAX_BACKOFF_MS);
    const counts = ended.map((trace) => {
      const repeated = facts.connections.partitionOf(trace, at)?.fetch?.repeated;
      return repeated?.offset === processedUpTo(at) ? repeated.count : 1;
    });
    return { offset: processedUpTo(at), count: isRecent ? sum(counts) : 0 };
  };
  const open = facts.all.filter((at) => processedUpTo(at) < at.stable).slice(0, 50);
  const repeating = open.filter((at) => attemptsAt(at).count >= MIN_REPEATS);
  const at = await firstWithMessages(facts, repeating, (each) => attemptsAt(each).offset);
  if (at === undefined) return undefined;
  return newFinding(
    'stuck',
    true,
    msg`${describeGroup(facts)} fetches ${await describeRecord(facts, at, attemptsAt(at).offset)}
      repeatedly, and never commits past it: check the consumer's log for an error about this record
      or another in its batch, and fix the handler or skip the record.`,
  );
}

/** The last member has left when it was sent its first records, and these need a library. */
export async function leftAtCodec(facts: Facts): Promise<Finding | undefined> {
  const [last] = facts.departures;
  if (last === undefined || last.isOpen || last.detail !== null) return undefined;
  const at = facts.all.slice(0, MAX_READ_PARTITIONS).find((each) =>
    sentTo(facts, each).some((trace) => {
      const { first, offset } = facts.connections.partitionOf(trace, each)?.fetch ?? {};
      return first === offset && offset === processedUpTo(each);
    }),
  );
  const record = at ? await describeRecord(facts, at, processedUpTo(at)) : [];
  if (!/\(compressed with (snappy|lz4|zstd)\)$/.test(fmt.render(record))) return undefined;
  const parts = msg`The client ${fmt.client(last.clientId)} has left the group
    ${fmt.group(facts.description.group)} after it was sent ${record}, and has neither committed it
    nor asked for more: look in its log. KafkaJS and some other clients need a plug-in for this
    codec.`;
  return newFinding('stuck', true, parts);
}

/** The group's recent commits. The first one counts from where and when its members started. */
function stepsOf({ commits, all }: Facts) {
  const { steps = [] } = commits ?? {};
  const [only] = steps;
  if (only === undefined || steps.length > 1) return steps;
  let { agoMs, total } = only;
  for (const { read, committed, commit } of all) {
    if (committed === undefined || commit?.changedAgoMs == null) continue;
    if (read === undefined || read.jump !== null || read.first > committed) return steps;
    agoMs = Math.max(agoMs, read.firstAgoMs);
    total -= committed - read.first;
  }
  return [{ agoMs, total }, only];
}

/** Records per second, between the group's recent commits. Undefined if they are too few. */
export function ratesOf(facts: Facts) {
  const { writes, topics, all } = facts;
  const steps = stepsOf(facts);
  const [last, previous] = [steps.at(-1), steps.at(-2)];
  if (last === undefined || previous === undefined) return undefined;
  const first =
    steps.filter(({ agoMs }) => agoMs - last.agoMs >= RATE_WINDOW_MS).at(-1) ?? steps[0];
  const spanMs = (first?.agoMs ?? 0) - last.agoMs;
  if (first === undefined || spanMs < MIN_RATE_WINDOW_MS) return undefined;
  const secondsAgo = (fromMs: number, toMs: number, join = average) =>
    sum(
      topics.map((topic) =>
        join(writes.get(topic)?.perSecond.slice(fromMs / 1000, Math.ceil(toMs / 1000)) ?? []),
      ),
    );
  const read = ((last.total - first.total) * 1000) / spanMs;
  // The current second is not complete, and the one in which the window started may be too early.
  const windowMs = Math.max(2000, Math.min(first.agoMs - 1000, RECENT_SECONDS * 2000));
  const written = secondsAgo(1000, windowMs);
  // A single burst must not count as a rate.
  const steady = secondsAgo(1000, windowMs, withoutPeak);
  const lately = secondsAgo(1000, Math.max(2000, Math.min(first.agoMs, RECENT_SECONDS * 1000)));
  const leftAtCommit = totalLag(all) - secondsAgo(0, last.agoMs, sum);
  // Some clients commit after each batch, and each batch is larger than the one before.
  const nextCommitMs = (2 * (previous.agoMs - last.agoMs) * written) / (read || 1);
  const isCurrent = last.agoMs < Math.max(LONG_PAUSE_MS, nextCommitMs);
  // A single commit may be the last one before a handler hangs, so a small backlog proves no rate.
  const minLeft = facts.commits?.steps.length === 1 ? 2 * MIN_BATCH : 5;
  const isGrowing =
    Math.min(steady, lately) > 1.2 * read &&
    leftAtCommit > Math.max(minLeft, ((written - read) * spanMs) / 2000);
  return isCurrent ? { read: rounded(read), written: rounded(written), isGrowing } : undefined;
}

export const commitVerb = ({ description }: Facts) =>
  description.type === 'share' ? 'acknowledges' : 'commits';

export async function fallingBehind(facts: Facts): Promise<Finding | undefined> {
  const rates = ratesOf(facts);
  if (!rates?.isGrowing || aloneBehind(facts) !== undefined) return undefined;
  // Between two commits, a slow handler looks like one that hangs.
  const isSilent = (facts.commits?.steps.at(-1)?.agoMs ?? 0) >= LONG_PAUSE_MS;
  const at = isSilent ? await firstWithMessages(facts) : undefined;
  const remedy = at
    ? msg`It is now stuck at ${await describeRecord(facts, at, processedUpTo(at))}: check whether
      its handler is slow or never returns.`
    : 'Speed up its handler, or add partitions and members.';
  return newFinding(
    'falling-behind',
    true,
    msg`${describeGroup(facts)} is falling behind: ${rates.written} records per second arrive in
      ${fmt.topicsOf(facts.all)}, it ${commitVerb(facts)} ${rates.read} per second, and up to
      ${totalLag(facts.all)} are unread. ${remedy}`,
  );
}

/** For at least this long, the member has had a record and no new committed offset. */
function stalledMs({ connections, description, writes }: Facts, at: PartitionFacts): number {
  if (at.own === undefined) return 0;
  const { lastAgoMs = Infinity, perSecond = [] } = writes.get(at.topic) ?? {};
  let left = at.stable - processedUpTo(at);
  const second = perSecond.findIndex((count) => {
    left -= count;
    return left <= 0;
  });
  return Math.min(
    Math.max(lastAgoMs, second < 0 ? Infinity : (second - 1) * 1000),
    at.commit?.changedAgoMs ?? Infinity,
    connections.nowMs - (description.lastRebalance?.timestampMs ?? 0),
    connections.partitionOf(at.own, at)?.offsetRequestedAgoMs ?? at.own.ageMs,
    at.read?.firstAgoMs ?? Infinity,
  );
}

const isMoving = ({ commit }: PartitionFacts) => (commit?.changedAgoMs ?? Infinity) < LONG_PAUSE_MS;

/** The partition that is not just waiting for its turn, because all others keep up. */
function aloneBehind(facts: Facts): PartitionFacts | undefined {
  const half = totalLag(facts.all) / 2;
  const at = facts.all.find((each) => totalLag([each]) > half);
  if (at === undefined || isMoving(at)) return undefined;
  const others = facts.all.filter((other) => other !== at);
  const keepsUp = (other: PartitionFacts) => stalledMs(facts, other) < LONG_PAUSE_MS;
  const busy = others.filter((other) => totalLag([other]) > 0);
  const isCurrent = busy.every((other) => keepsUp(other) && 2 * totalLag([other]) < totalLag([at]));
  return others.some(isMoving) && isCurrent && !keepsUp(at) ? at : undefined;
}

/** Its previous commit has also taken about this long, and has covered about this many records. */
function commitsRarely(facts: Facts, waitedMs: number): boolean {
  const [previous, last] = stepsOf(facts).slice(-2);
  if (previous === undefined || last === undefined) return false;
  const count = last.total - previous.total;
  const isLikeBefore =
    waitedMs < 2 * (previous.agoMs - last.agoMs) && totalLag(facts.all) < 2 * count;
  return count > MIN_BATCH && isLikeBefore;
}

/** A member has records waiting, and neither fetches nor commits them. */
export async function stalled(facts: Facts): Promise<Finding | undefined> {
  const { all, description } = facts;
  const busy = new Set(
    all.filter((at) => isMoving(at) && totalLag([at]) > 0).map(({ member }) => member),
  );
  const alone = aloneBehind(facts);
  const waiting = all
    .filter((at) => processedUpTo(at) < at.stable)
    .map((at) => ({ at, ms: stalledMs(facts, at) }))
    .filter(({ ms }) => ms >= PAUSE_MS)
    // A member that works on another partition may come to this one later.
    .filter(({ at }) => isMoving(at) || !busy.has(at.member) || at === alone)
    .sort((a, b) => b.ms - a.ms);
  const at = await firstWithMessages(
    facts,
    waiting.map((each) => each.at),
  );
  if (at?.member === undefined) return undefined;
  const { read, member, commit } = at;
  const [ms, who] = [stalledMs(facts, at), describeMember(facts, member)];
  const idleMs = at.areFetchesKnown ? Math.min(ms, read?.idleMs ?? ms) : 0;
  const wasSent = read !== undefined && read.receivedUpTo > processedUpTo(at);
  if (idleMs >= PAUSE_MS && !wasSent) {
    const unset =
      !all.some((each) => each.member === member && each.read) && at.committed === undefined
        ? msg` The group has no offset there, so ${fmt.code('auto.offset.reset')} must be
          ${fmt.code('earliest')} or ${fmt.code('latest')}.`
        : '';
    const reaches = read ? '' : `whether it can reach broker ${at.leader}, which leads it, `;
    const parts = msg`${who} ${read ? 'has stopped fetching' : 'does not fetch'}
      ${fmt.partition(at)}, although records are waiting: check ${reaches}whether it is paused,
      whether it polls, and whether its handler returns.${unset}`;
    return newFinding('not-fetching', idleMs >= LONG_PAUSE_MS, parts);
  }
  const record = await describeRecord(facts, at, processedUpTo(at));
  const inHand = sum(
    all.map((each) =>
      each.member === member && each.read
        ? Math.max(0, each.read.receivedUpTo - processedUpTo(each))
        : 0,
    ),
  );
  const isAlive = Math.min(idleMs, at.own?.heartbeatAgoMs ?? Infinity) < LONG_PAUSE_MS;
  if (idleMs >= PAUSE_MS && isAlive && inHand > MIN_BATCH && idleMs < inHand * SLOW_RECORD_MS) {
    const parts = msg`${who} was sent up to ${inHand} records, starting with ${record}, and has
      neither fetched nor committed for ${fmt.duration(idleMs)}: check whether its handler is slow
      or never returns, and whether it is paused.`;
    return newFinding('not-committed', false, parts);
  }
  if (idleMs >= PAUSE_MS) {
    const parts = msg`${who} has stopped fetching, and stays at ${record}: check whether its handler
      is slow, never returns or fails on the records from there on, and whether it is paused.`;
    return newFinding('stuck', idleMs >= LONG_PAUSE_MS, parts);
  }
  const isStreams = description.type === 'streams' || description.assignor === 'stream';
  const isLong = ms >= (isStreams ? LONG_FOR_STREAMS_MS : LONG_WITHOUT_COMMIT_MS);
  if (wasSent && at.committed === at.stable - 1 && commit?.memberId === member.memberId) {
    const parts = msg`${who} has committed everything before ${record}, which is the last one: check
      whether its handler returns, and whether it commits the offset of a record instead of the
      next one.`;
    return newFinding('not-committed', false, parts);
  }
  if (isLong && commit?.memberId === member.memberId && !commitsRarely(facts, ms)) {
    const parts = msg`${who} has stopped committing, and stays at ${record}: check whether its
      handler is slow, never returns or fails on this record or the one before it.`;
    return newFinding('stuck', true, parts);
  }
  if (!wasSent) return undefined;
  const parts = msg`${who} has fetched ${record}, but has not committed it: check whether its
    handler returns, and when it commits.`;
  return newFinding('not-committed', false, parts);
}
