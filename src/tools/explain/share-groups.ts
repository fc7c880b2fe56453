/** Checks of a share group: where it started, and which records are locked. */
import { isRequestError, orError } from '../admin/cluster-client';
import { describeConfigs } from '../admin/configs';
import { inspectAll } from '../admin/inspect';
import { type ArchivedRecords, countLocked, type ShareLock } from '../observer/reports/inspection';
import type { Facts, PartitionFacts } from './facts';
import { describeGroup, memberName } from './members';
import { blockedByTransaction, resetCommand } from './positions';
import { fallingBehind, totalLag } from './progress';
import * as fmt from './sentence';
import { type Finding, msg, newFinding, type Phrase } from './sentence';

interface ShareFacts extends Facts {
  /** Only ottla reports locks and archived records. */
  readonly all: readonly (PartitionFacts & { readonly locks: readonly ShareLock[] })[];
  readonly archived: readonly ArchivedRecords[];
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
  archivedRecords,
  notAcknowledged,
  longHeldRecord,
];

export async function collectShareFacts(facts: Facts): Promise<ShareFacts> {
  const { client, description } = facts;
  const { group } = description;
  const { reports } = await inspectAll(client, { kind: 'recordLocks', groupId: group });
  const locks = reports.flatMap(({ report }) => report.locks);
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
    archived: reports.flatMap(({ report }) => report.archived),
    settings: new Map(settings.map(({ name, value }) => [name, value])),
  };
}

function describeHolder({ description }: Facts, { memberId }: ShareLock): Phrase {
  const member = description.members.find((one) => one.memberId === memberId);
  return member
    ? msg`the member ${memberName(member, description)}`
    : msg`the former member ${fmt.code(memberId)}`;
}

/** The limit counts from the first unfinished record, so one record can block all others. */
function fullWindow(facts: ShareFacts): Finding | undefined {
  const at = facts.all.find(
    ({ lag, locks }) => lag !== countLocked(locks) && locks.some(({ isBlocking }) => isBlocking),
  );
  const lock = at?.locks.find(({ isBlocking }) => isBlocking);
  if (lock === undefined) return undefined;
  return newFinding(
    'full-window',
    lock.heldMs >= LONG_LOCK_MS || lock.deliveryCount > 1,
    msg`${describeGroup(facts)} gets no new records from ${fmt.partition(lock)}, because
      ${describeHolder(facts, lock)} has not acknowledged offset ${lock.firstOffset}, and the group
      is as far ahead of it as ${fmt.code(WINDOW)} allows: make the member accept, release or reject
      the record, or raise that setting.`,
  );
}

async function openTransaction(facts: ShareFacts): Promise<Finding | undefined> {
  if (facts.settings.get('share.isolation.level') !== 'read_committed') return undefined;
  const one = facts.all.find(({ stable, end, lag }) => stable < end && (lag ?? 0) <= end - stable);
  const who = msg`${describeGroup(facts)} reads with ${fmt.code('read_committed')} and`;
  return one && blockedByTransaction(facts, one, who);
}

/** Nothing stores where a group started. Only brokers that have seen its whole life can be sure. */
function skipped(facts: ShareFacts): Finding | undefined {
  const { description, connections, settings, all } = facts;
  const { group } = description;
  const skipping = all.filter(({ start, committed, end }) => start < (committed ?? end));
  const [one] = skipping;
  const hasReceived = connections.all.some((trace) => trace.group === group && trace.hasAcquired);
  if (one === undefined || hasReceived || all.some(({ lag }) => lag)) return undefined;
  if (settings.get(RESET) !== 'latest' || facts.archived.length > 0) return undefined;
  const [first] = facts.timeline?.rebalances ?? [];
  const isNew = (first?.result?.epoch ?? Number.POSITIVE_INFINITY) <= MAX_FIRST_EPOCH;
  if (!isNew || connections.whyIncomplete !== undefined) return undefined;
  return newFinding(
    'starts-at-latest',
    true,
    msg`${describeGroup(facts)} started at the latest offset, so it skipped the records that were
      already in ${fmt.topicsOf(skipping)}: stop its consumers and run ${resetCommand(facts, one)},
      and give new groups the group setting ${fmt.code(`${RESET}=earliest`)}.`,
  );
}

function unassigned(facts: ShareFacts): Finding | undefined {
  const one = facts.all.find(({ member }) => member === undefined);
  if (one === undefined) return undefined;
  return newFinding(
    'unassigned',
    false,
    msg`${describeGroup(facts)} has not assigned ${fmt.partition(one)} to a member yet: if this
      persists, check that the brokers can create and write the topic
      ${fmt.code('__share_group_state')}.`,
  );
}

const unfinished = ({ all }: ShareFacts) =>
  all.filter(({ lag, start, end }) => (lag ?? end - start) > 0);

function archivedRecords(facts: ShareFacts): Finding | undefined {
  const [failed] = facts.archived;
  if (failed === undefined || unfinished(facts).length > 0) return undefined;
  const count = facts.archived.reduce((sum, one) => sum + one.count, 0);
  return newFinding(
    'archived-records',
    false,
    msg`${describeGroup(facts)} is at the end of ${fmt.topicsOf(facts.all)}, but it gave up on
      ${fmt.counted(count, 'record')}, including offset ${failed.lastOffset} in
      ${fmt.partition(failed)}: check why its members reject records, or do not accept them in any
      of their attempts.`,
  );
}

function notAcknowledged(facts: ShareFacts): Finding | undefined {
  const open = unfinished(facts);
  const lock = open[0]?.locks[0];
  if (lock === undefined || open.some(({ lag, locks }) => lag !== countLocked(locks)))
    return undefined;
  return newFinding(
    'not-acknowledged',
    false,
    msg`${describeGroup(facts)} has delivered all records of ${fmt.topicsOf(facts.all)}, and is
      waiting for ${describeHolder(facts, lock)} to acknowledge offset ${lock.firstOffset} in
      ${fmt.partition(lock)}: other members get it only if it is released or its lock expires.`,
  );
}

function longHeldRecord(facts: ShareFacts): Finding | undefined {
  const lock = facts.all.flatMap(({ locks }) => locks).find(({ heldMs }) => heldMs >= LONG_LOCK_MS);
  if (lock === undefined) return undefined;
  return newFinding(
    'not-acknowledged',
    false,
    msg`${describeGroup(facts)} has a lag of up to ${totalLag(facts.all)} records, and
      ${describeHolder(facts, lock)} is holding offset ${lock.firstOffset} in ${fmt.partition(lock)}
      without acknowledging it: check whether it polls, and whether its handler is slow or never
      returns.`,
  );
}
