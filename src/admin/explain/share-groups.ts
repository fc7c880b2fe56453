/** The reasons that lie in the records of a share group: where it began, and what is locked. */
import { type GivenUp, lockedIn, type ShareLock } from '../../protocol/inspection';
import { isRequestError, orError, partitionName } from '../cluster-client';
import { describeConfigs } from '../configs';
import { currentOffsets } from '../group-offsets';
import { inspect, inspectAll } from '../inspect';
import { LATEST, listOffsets, offsetRanges } from '../partitions';
import type { GroupFacts, PartitionFacts } from './facts';
import { fault, memberName } from './members';
import { heldBack, rewind, similarTopic } from './positions';
import * as the from './sentence';
import { type Finding, found, type Phrase, say } from './sentence';

/** `committed` is the start offset. */
interface SharePartition extends PartitionFacts {
  /** The offsets from the start offset on that are not finished. Null if that is unknown. */
  readonly lag: number | null;
  /** Empty with Apache Kafka, which does not report locks. */
  readonly locks: readonly ShareLock[];
}

interface ShareFacts extends GroupFacts {
  readonly all: readonly SharePartition[];
  /** Only ottla tells them. */
  readonly givenUp: readonly GivenUp[];
  /** The settings of the group. Empty if the user may not see them. */
  readonly settings: ReadonlyMap<string, string | null>;
}

/** A busy group often fills its window for a moment. */
const LONG_LOCK_MS = 5000;
/** The first member of a new group raises its epoch, and so does the first use of its topics. */
const MAX_FIRST_EPOCH = 3;
const WINDOW = 'share.partition.max.record.locks';
const RESET = 'share.auto.offset.reset';

const groupOf = ({ description }: GroupFacts) =>
  say`The share group ${the.group(description.group)}`;

/** The first problem counts, or else the first that applies. All partitions must have a leader. */
export async function explainShareGroup(group: GroupFacts): Promise<Finding> {
  const facts = await shareFacts(group);
  let harmless: Finding | undefined;
  for (const check of [heldByFault, fullWindow, openTransaction, mistyped, skipped, unassigned]) {
    const finding = await check(facts);
    if (finding?.isProblem) return finding;
    harmless ??= finding;
  }
  return harmless ?? progress(facts);
}

async function shareFacts(facts: GroupFacts): Promise<ShareFacts> {
  const { client, description, states } = facts;
  const { group, members } = description;
  const offsets = await currentOffsets(client, description);
  const stable = await offsetRanges(client, states, true);
  const ends = await listOffsets(client, states, LATEST, 'uncommitted');
  const { answers } = await inspectAll(client, { kind: 'recordLocks', groupId: group });
  const locks = answers.flatMap(({ answer }) => answer.locks);
  const givenUp = answers.flatMap(({ answer }) => answer.givenUp);
  const configs = await orError(() => describeConfigs(client, { type: 'group', name: group }));
  const owners = new Map(
    members.flatMap((member) => member.assignment.map((one) => [partitionName(one), member])),
  );
  const all = states.map((state) => {
    const name = partitionName(state);
    const { start = 0, end = 0 } = stable.get(name) ?? {};
    return {
      ...state,
      member: owners.get(name),
      own: undefined,
      read: undefined,
      start,
      stable: end,
      end: ends.get(name) ?? 0,
      committed: offsets.get(name)?.offset,
      lag: offsets.get(name)?.lag ?? null,
      locks: locks.filter((one) => one.partition === state.partition && one.topic === state.topic),
    };
  });
  const settings = isRequestError(configs) ? [] : configs;
  return {
    ...facts,
    all,
    givenUp,
    settings: new Map(settings.map(({ name, value }) => [name, value])),
  };
}

const heldByFault = (facts: ShareFacts) =>
  facts.all.some(({ lag }) => lag) ? fault(facts) : undefined;

const mistyped = (facts: ShareFacts) => similarTopic(facts, facts.all);

function holderOf({ description }: GroupFacts, { memberId }: ShareLock): Phrase {
  const member = description.members.find((one) => one.memberId === memberId);
  return member
    ? say`the member ${memberName(member, description)}`
    : say`the former member ${the.code(memberId)}`;
}

/** The limit counts from the first record that is not finished, so one record can stop all. */
function fullWindow(facts: ShareFacts): Finding | undefined {
  const { settings, connections } = facts;
  const size = Number(settings.get(WINDOW));
  for (const one of facts.all) {
    const { committed = one.start, end, lag, locks } = one;
    if (lag === lockedIn(locks)) continue;
    const lock = locks.find(({ isBlocking }) => isBlocking);
    // Apache Kafka only tells how many records after the start offset are finished.
    const isLikely = lag !== null && end - committed > size && end - committed - lag >= size / 2;
    if (lock === undefined && !(isLikely && connections.gap !== undefined)) continue;
    return found(
      'full-window',
      lock !== undefined && (lock.heldMs >= LONG_LOCK_MS || lock.deliveryCount > 1),
      say`${groupOf(facts)} ${lock ? 'gets' : 'probably gets'} no new records from
        ${the.partition(one)}, because ${lock ? holderOf(facts, lock) : 'a member'} has not
        acknowledged offset ${lock?.firstOffset ?? committed}, and the group is as far ahead of it
        as ${the.code(WINDOW)} allows: make the member accept, release or reject the record, or
        raise that setting.`,
    );
  }
  return undefined;
}

async function openTransaction(facts: ShareFacts): Promise<Finding | undefined> {
  if (facts.settings.get('share.isolation.level') !== 'read_committed') return undefined;
  const one = facts.all.find(({ stable, end, lag }) => stable < end && (lag ?? 0) <= end - stable);
  const who = say`${groupOf(facts)} reads with ${the.code('read_committed')} and`;
  return one && heldBack(facts, one, who);
}

/** Nothing stores where a group began. Only brokers that have seen its whole life can be sure. */
async function skipped(facts: ShareFacts): Promise<Finding | undefined> {
  const { client, description, connections, settings, all } = facts;
  const { group } = description;
  const skipping = all.filter(({ start, committed, end }) => start < (committed ?? end));
  const [one] = skipping;
  const hasReceived = connections.all.some((trace) => trace.group === group && trace.hasAcquired);
  if (one === undefined || hasReceived || all.some(({ lag }) => lag)) return undefined;
  if (settings.get(RESET) !== 'latest' || facts.givenUp.length > 0) return undefined;
  const { id } = await client.coordinatorOf('group', group);
  const [first] =
    (await inspect(client, id, { kind: 'rebalances', groupId: group }))?.rebalances ?? [];
  const isNew = (first?.result?.epoch ?? Number.POSITIVE_INFINITY) <= MAX_FIRST_EPOCH;
  const isCertain = isNew && connections.gap === undefined;
  const topics = the.topicsOf(skipping);
  const what = isCertain
    ? say`began at the latest offset, so it has skipped the records that were already in ${topics}:`
    : say`has no records left in ${topics}. It has finished them all, or it began at the latest
        offset: if it needs the older ones,`;
  return found(
    isCertain ? 'starts-at-latest' : 'all-consumed',
    isCertain,
    say`${groupOf(facts)} ${what} stop its consumers and run ${rewind(facts, one)}, and give new
      groups the group setting ${the.code(`${RESET}=earliest`)}.`,
  );
}

function unassigned(facts: ShareFacts): Finding | undefined {
  const one = facts.all.find(({ member }) => member === undefined);
  if (one === undefined) return undefined;
  return found(
    'unassigned',
    false,
    say`${groupOf(facts)} has given ${the.partition(one)} to no member yet: wait a few seconds, and
      if it lasts, check that the brokers can create and write the topic
      ${the.code('__share_group_state')}.`,
  );
}

function progress(facts: ShareFacts): Finding {
  const { all } = facts;
  const subject = groupOf(facts);
  const topics = the.topicsOf(all);
  if (all.every(({ start, end }) => start === end)) {
    return found(
      'empty-topic',
      false,
      say`${subject} waits for records in ${topics}, where there are none: check that the producer
        runs and uses the same topic and broker.`,
    );
  }
  const open = all.filter(({ lag, start, end }) => (lag ?? end - start) > 0);
  const [failed] = facts.givenUp;
  if (open.length === 0 && failed !== undefined) {
    const count = facts.givenUp.reduce((sum, one) => sum + one.count, 0);
    return found(
      'given-up',
      false,
      say`${subject} is at the end of ${topics}, but it has given up
        ${the.counted(count, 'record')}, including offset ${failed.lastOffset} in
        ${the.partition(failed)}: check why its members reject records, or do not accept them in any
        of their attempts.`,
    );
  }
  if (open.length === 0 && !facts.isPartial) {
    return found(
      'all-consumed',
      false,
      say`${subject} is at the end of ${topics}, so nothing is wrong: it gets the next record that
        is produced.`,
    );
  }
  const lock = open[0]?.locks[0];
  if (lock !== undefined && open.every((one) => one.lag === lockedIn(one.locks))) {
    return found(
      'not-acknowledged',
      false,
      say`${subject} has handed out all records of ${topics}, and waits for
        ${holderOf(facts, lock)} to acknowledge offset ${lock.firstOffset} in
        ${the.partition(lock)}: other members get it only if it is released or its lock expires.`,
    );
  }
  return found(
    'reading',
    false,
    say`${subject} has records left in ${topics}, and the broker sees nothing wrong: if its lag does
      not shrink, check that its members poll and acknowledge.`,
  );
}
