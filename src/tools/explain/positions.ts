/** Checks of the positions that the members of a stable group have in their partitions. */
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
import { describeGroup, describeMember } from './members';
import * as fmt from './sentence';
import { type Finding, msg, newFinding, type Phrase } from './sentence';

const positionOf = ({ read, committed }: PartitionFacts) => read?.offset ?? committed;
const hasReceived = ({ read }: PartitionFacts) => read?.hasReceived === true;

/** The committed offset that the member started with: -1 if there was none. Null if unknown. */
export const offsetAtTakeover = ({ commit, member, committed }: PartitionFacts): Offset | null =>
  commit !== undefined && commit.memberId === member?.memberId
    ? commit.previousOffset
    : (committed ?? -1);

export function outOfRange(facts: Facts): Finding | undefined {
  const { all } = facts;
  for (const one of all) {
    const { read, start, end, logEnd } = one;
    const offset = read === undefined ? one.committed : read.outOfRangeOffset;
    if (offset == null || (offset >= start && offset <= Math.max(end, logEnd ?? end))) continue;
    const hasJumped = read !== undefined && read.offset !== offset;
    if (hasJumped && offset < start && read.first <= start) {
      const parts = msg`${describeGroup(facts)} missed offsets ${offset} to ${read.first - 1} of
        ${fmt.partition(one)}, which were deleted before it read them: check
        ${fmt.code('retention.ms')} and ${fmt.code('retention.bytes')}, and who deletes records.`;
      return newFinding('deleted-records', !read.hasReceived, parts);
    }
    if (hasReceived(one) || (hasJumped && read.offset <= start)) continue;
    const what = msg`${describeGroup(facts)} ${hasJumped ? 'jumped to the end from' : 'is at'}
      offset ${offset}`;
    const range = start === end ? `no records` : `only offsets ${start} to ${end - 1}`;
    return newFinding(
      'out-of-range',
      true,
      msg`${what}, which is out of range because ${fmt.partition(one)} has ${range}: stop its
        consumers and run ${resetCommand(facts, one)}.`,
    );
  }
  return undefined;
}

export const resetCommand = ({ description: { group } }: Facts, { topic }: PartitionFacts) =>
  fmt.command('groups', 'reset', group, '--topic', topic, '--to', 'earliest', '--execute');

export function throttled(facts: Facts): Finding | undefined {
  const { all } = facts;
  const one = all.find((each) => each.read?.connection.isThrottled && isBehind(each));
  if (one?.read === undefined) return undefined;
  const { clientId, principal } = one.read.connection;
  return newFinding(
    'throttled',
    true,
    msg`${describeGroup(facts)} is throttled by a quota: raise ${fmt.code('consumer_byte_rate')} or
      ${fmt.code('request_percentage')} for the client ${fmt.client(clientId)} or for
      ${fmt.code(principal)}.`,
  );
}

export async function openTransaction(facts: Facts): Promise<Finding | undefined> {
  const { all } = facts;
  const open = all.filter((one) => one.stable < one.end).slice(0, MAX_READ_PARTITIONS);
  for (const one of open) {
    const position = positionOf(one) ?? one.start;
    const isBlocked = one.areFetchesKnown
      ? one.read?.connection.isReadCommitted && position >= one.stable
      : position <= one.stable && !(await hasMessages(facts, one, position));
    const level = fmt.code('read_committed');
    const group = fmt.group(facts.description.group);
    const who = one.areFetchesKnown
      ? msg`The group ${group} reads with ${level} and`
      : msg`If the group ${group} reads with ${level}, which the broker does not report, it`;
    const finding = isBlocked ? await blockedByTransaction(facts, one, who) : undefined;
    if (finding !== undefined) return finding;
  }
  return undefined;
}

/** Names the transaction at the last stable offset, if it is still open. `who` is the subject. */
export async function blockedByTransaction(facts: Facts, one: PartitionFacts, who: Phrase) {
  const held = await transactionAt(facts.client, one, one.stable);
  if (held === undefined) return undefined;
  const { transactionalId: id, producerId, startMs } = held;
  const time =
    startMs === undefined ? 'an unknown time' : fmt.duration(facts.connections.nowMs - startMs);
  const which =
    id === undefined
      ? msg`an open transaction of the producer ${String(producerId)}`
      : msg`the transaction ${fmt.transaction(id)}, which has been open for ${time}`;
  const abort = id === undefined ? 'abort it' : msg`run ${fmt.command('txns', 'abort', id)}`;
  return newFinding(
    'open-transaction',
    false,
    msg`${who} is blocked in ${fmt.partition(one)} by ${which}: if this persists, commit it in its
      producer, or ${abort}.`,
  );
}

/** A client that never requested the committed offset cannot have reset for lack of one. */
function hasSkipped(at: PartitionFacts): boolean {
  const { read, start, commit } = at;
  const hadNoOffset = commit !== undefined && offsetAtTakeover(at) === -1;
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
  const began = msg`${describeGroup(facts)} started at the latest offset, so it skipped the records
    that were already in ${fmt.topicsOf(skipping)}`;
  const isReceiving = all.some(hasReceived);
  const setting = msg`${fmt.code('auto.offset.reset=earliest')} (${fmt.code('fromBeginning: true')}
    in KafkaJS)`;
  // The setting has no effect once the group has committed.
  const remedy = skipping.some(({ committed }) => committed !== undefined)
    ? msg`stop its consumers and run ${resetCommand(facts, one)}, and give new groups ${setting}`
    : msg`set ${setting} and restart it, or produce after it has joined`;
  const link = isReceiving ? ', but it gets the newer ones: if it needs all records, ' : ': ';
  return newFinding('starts-at-latest', !isReceiving, msg`${began}${link}${remedy}.`);
}

export function waitsForMinBytes(facts: Facts): Finding | undefined {
  for (const at of facts.all) {
    const waiting = at.read?.connection.waitingFetch;
    if (!waiting || waiting.minBytes <= 1) continue;
    const { minBytes, maxWaitMs } = waiting;
    if (at.member === undefined || at.read?.idleMs !== 0 || !isBehind(at)) continue;
    const parts = msg`${describeMember(facts, at.member)} has records waiting in
      ${fmt.partition(at)}, but its Fetch lets the broker wait for up to ${maxWaitMs} ms, until
      there are ${minBytes} bytes: if that is too long, lower ${fmt.code('fetch.min.bytes')} or
      ${fmt.code('fetch.max.wait.ms')}.`;
    return newFinding('fetch-min-bytes', false, parts);
  }
  return undefined;
}

export async function onlyAbortedRecords(facts: Facts): Promise<Finding | undefined> {
  const { all } = facts;
  const firstOf = ({ read, end }: PartitionFacts) => read?.first ?? end;
  // A single offset is the marker of a transaction that the group has read before.
  const passed = all.filter((one) => one.end - firstOf(one) > 1);
  const skipsAborted = (one: PartitionFacts) =>
    one.read?.connection.isReadCommitted && one.stable === one.end;
  if (passed.length === 0 || !passed.every(skipsAborted)) return undefined;
  if (await firstWithMessages(facts, all, firstOf)) return undefined;
  return newFinding(
    'only-aborted',
    true,
    msg`${describeGroup(facts)} reads with ${fmt.code('read_committed')}, and has found only aborted
      records and transaction markers in ${fmt.topicsOf(passed)}: find out why the producer does not
      commit.`,
  );
}
