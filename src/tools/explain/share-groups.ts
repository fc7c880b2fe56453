/** The reasons that lie in the records of a share group: where it began, and what is locked. */
import { isRequestError, orError } from '../admin/cluster-client';
import { describeConfigs } from '../admin/configs';
import { inspectAll } from '../admin/inspect';
import { type GivenUp, lockedIn, type ShareLock } from '../observer/reports/inspection';
import type { Facts, PartitionFacts } from './facts';
import { groupOf, memberName } from './members';
import { heldBack, rewind } from './positions';
import { fallingBehind, unreadOfAll } from './progress';
import * as the from './sentence';
import { type Finding, found, type Phrase, say } from './sentence';

interface ShareFacts extends Facts {
  /** Only ottla tells the locks, and what a group has given up. */
  readonly all: readonly (PartitionFacts & { readonly locks: readonly ShareLock[] })[];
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

/** In the order of their importance. */
export const CHECKS = [
  fullWindow,
  openTransaction,
  skipped,
  unassigned,
  fallingBehind,
  givenUp,
  notAcknowledged,
  keptRecord,
];

export async function shareFacts(facts: Facts): Promise<ShareFacts> {
  const { client, description } = facts;
  const { group } = description;
  const { answers } = await inspectAll(client, { kind: 'recordLocks', groupId: group });
  const locks = answers.flatMap(({ answer }) => answer.locks);
  const configs = await orError(() => describeConfigs(client, { type: 'group', name: group }));
  const settings = isRequestError(configs) ? [] : configs;
  return {
    ...facts,
    all: facts.all.map((at) => ({
      ...at,
      locks: locks.filter(
        ({ topic, partition }) => partition === at.partition && topic === at.topic,
      ),
    })),
    givenUp: answers.flatMap(({ answer }) => answer.givenUp),
    settings: new Map(settings.map(({ name, value }) => [name, value])),
  };
}

function holderOf({ description }: Facts, { memberId }: ShareLock): Phrase {
  const member = description.members.find((one) => one.memberId === memberId);
  return member
    ? say`the member ${memberName(member, description)}`
    : say`the former member ${the.code(memberId)}`;
}

/** The limit counts from the first record that is not finished, so one record can stop all. */
function fullWindow(facts: ShareFacts): Finding | undefined {
  const at = facts.all.find(
    ({ lag, locks }) => lag !== lockedIn(locks) && locks.some(({ isBlocking }) => isBlocking),
  );
  const lock = at?.locks.find(({ isBlocking }) => isBlocking);
  if (lock === undefined) return undefined;
  return found(
    'full-window',
    lock.heldMs >= LONG_LOCK_MS || lock.deliveryCount > 1,
    say`${groupOf(facts)} gets no new records from ${the.partition(lock)}, because
      ${holderOf(facts, lock)} has not acknowledged offset ${lock.firstOffset}, and the group is as
      far ahead of it as ${the.code(WINDOW)} allows: make the member accept, release or reject the
      record, or raise that setting.`,
  );
}

async function openTransaction(facts: ShareFacts): Promise<Finding | undefined> {
  if (facts.settings.get('share.isolation.level') !== 'read_committed') return undefined;
  const one = facts.all.find(({ stable, end, lag }) => stable < end && (lag ?? 0) <= end - stable);
  const who = say`${groupOf(facts)} reads with ${the.code('read_committed')} and`;
  return one && heldBack(facts, one, who);
}

/** Nothing stores where a group began. Only brokers that have seen its whole life can be sure. */
function skipped(facts: ShareFacts): Finding | undefined {
  const { description, connections, settings, all } = facts;
  const { group } = description;
  const skipping = all.filter(({ start, committed, end }) => start < (committed ?? end));
  const [one] = skipping;
  const hasReceived = connections.all.some((trace) => trace.group === group && trace.hasAcquired);
  if (one === undefined || hasReceived || all.some(({ lag }) => lag)) return undefined;
  if (settings.get(RESET) !== 'latest' || facts.givenUp.length > 0) return undefined;
  const [first] = facts.timeline?.rebalances ?? [];
  const isNew = (first?.result?.epoch ?? Number.POSITIVE_INFINITY) <= MAX_FIRST_EPOCH;
  if (!isNew || connections.gap !== undefined) return undefined;
  return found(
    'starts-at-latest',
    true,
    say`${groupOf(facts)} began at the latest offset, so it has skipped the records that were
      already in ${the.topicsOf(skipping)}: stop its consumers and run ${rewind(facts, one)}, and
      give new groups the group setting ${the.code(`${RESET}=earliest`)}.`,
  );
}

function unassigned(facts: ShareFacts): Finding | undefined {
  const one = facts.all.find(({ member }) => member === undefined);
  if (one === undefined) return undefined;
  return found(
    'unassigned',
    false,
    say`${groupOf(facts)} has given ${the.partition(one)} to no member yet: if that
      lasts, check that the brokers can create and write the topic
      ${the.code('__share_group_state')}.`,
  );
}

const unfinished = ({ all }: ShareFacts) =>
  all.filter(({ lag, start, end }) => (lag ?? end - start) > 0);

function givenUp(facts: ShareFacts): Finding | undefined {
  const [failed] = facts.givenUp;
  if (failed === undefined || unfinished(facts).length > 0) return undefined;
  const count = facts.givenUp.reduce((sum, one) => sum + one.count, 0);
  return found(
    'given-up',
    false,
    say`${groupOf(facts)} is at the end of ${the.topicsOf(facts.all)}, but it has given up
      ${the.counted(count, 'record')}, including offset ${failed.lastOffset} in
      ${the.partition(failed)}: check why its members reject records, or do not accept them in any
      of their attempts.`,
  );
}

function notAcknowledged(facts: ShareFacts): Finding | undefined {
  const open = unfinished(facts);
  const lock = open[0]?.locks[0];
  if (lock === undefined || open.some(({ lag, locks }) => lag !== lockedIn(locks)))
    return undefined;
  return found(
    'not-acknowledged',
    false,
    say`${groupOf(facts)} has handed out all records of ${the.topicsOf(facts.all)}, and waits for
      ${holderOf(facts, lock)} to acknowledge offset ${lock.firstOffset} in ${the.partition(lock)}:
      other members get it only if it is released or its lock expires.`,
  );
}

function keptRecord(facts: ShareFacts): Finding | undefined {
  const lock = facts.all.flatMap(({ locks }) => locks).find(({ heldMs }) => heldMs >= LONG_LOCK_MS);
  if (lock === undefined) return undefined;
  return found(
    'not-acknowledged',
    false,
    say`${groupOf(facts)} has not finished up to ${unreadOfAll(facts.all)} records, and
      ${holderOf(facts, lock)} has kept offset ${lock.firstOffset} in ${the.partition(lock)} without
      acknowledging it: check whether it polls, and whether its handler is slow or never returns.`,
  );
}
