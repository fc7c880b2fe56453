/** Checks of a share group: where it started, and which records are locked. */
import { isRequestError, orError } from '../admin/cluster-client';
import { describeConfigs } from '../admin/configs';
import { inspectAll } from '../admin/inspect';
import { type ArchivedRecords, countLocked, type ShareLock } from '../observer/reports/inspection';
import { type Facts, type PartitionFacts, processedUpTo } from './facts';
import { describeGroup, memberName } from './members';
import { blockedByTransaction, resetCommand } from './positions';
import { backlog, lagOf } from './progress';
import * as fmt from './sentence';
import { type Finding, msg, newFinding, type Phrase } from './sentence';

interface ShareFacts extends Facts {
  /** Only ottla reports locks and archived records. */
  readonly all: readonly (PartitionFacts & { readonly locks: readonly ShareLock[] })[];
  readonly archived: readonly ArchivedRecords[];
  /** The settings of the group. Empty if the user may not see them. */
  readonly settings: ReadonlyMap<string, string | null>;
}

/** The first member of a new group raises its epoch, and so does the first use of its topics. */
const MAX_FIRST_EPOCH = 3;
const WINDOW = 'share.partition.max.record.locks';
const RESET = 'share.auto.offset.reset';

/** In the order of their importance. */
export const CHECKS = [fullWindow, openTransaction, skipped, unassigned, archivedRecords];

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
    // A busy group often fills its window, but not with a record that has failed before.
    lock.deliveryCount > 1,
    msg`${describeGroup(facts)} gets no new records from ${fmt.partition(lock)}, because
      ${describeHolder(facts, lock)} has not acknowledged offset ${lock.firstOffset}, and the group
      is as far ahead of it as ${fmt.code(WINDOW)} allows: make the member accept, release or reject
      the record, or raise that setting.`,
  );
}

async function openTransaction(facts: ShareFacts): Promise<Finding | undefined> {
  if (facts.settings.get('share.isolation.level') !== 'read_committed') return undefined;
  const one = facts.all.find(
    ({ stable, end, lag }) => stable < end && lag !== null && lag <= end - stable,
  );
  const who = msg`${describeGroup(facts)} reads with ${fmt.code('read_committed')} and`;
  return one && blockedByTransaction(facts, one, who);
}

/** Nothing stores where a group started, so only brokers that ran since its creation know. */
function skipped(facts: ShareFacts): Finding | undefined {
  const { description, connections, settings, all } = facts;
  const { group } = description;
  const skipping = all.filter(({ start, committed, end }) => start < (committed ?? end));
  const [one] = skipping;
  const hasReceived = connections.all.some((trace) => trace.group === group && trace.hasAcquired);
  if (one === undefined || hasReceived || all.some(({ lag }) => lag)) return undefined;
  if (settings.get(RESET) !== 'latest' || facts.archived.length > 0) return undefined;
  const [first] = facts.timeline?.rebalances ?? [];
  const isNew = first?.result != null && first.result.epoch <= MAX_FIRST_EPOCH;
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

function archivedRecords(facts: ShareFacts): Finding | undefined {
  const [failed] = facts.archived;
  if (failed === undefined || facts.all.some((at) => lagOf(at) > 0)) return undefined;
  const count = facts.archived.reduce((sum, one) => sum + one.count, 0);
  return newFinding(
    'archived-records',
    false,
    msg`${describeGroup(facts)} is at the end of ${fmt.topicsOf(facts.all)}, but it gave up on
      ${fmt.pluralize(count, 'record')}, including offset ${failed.lastOffset} in
      ${fmt.partition(failed)}: check why its members reject records, or why records reach the
      delivery limit.`,
  );
}

/** Members share their partitions, so the lock on a record says more than their fetches. */
export async function shareBacklog(known: Facts): Promise<Finding | undefined> {
  const facts = await collectShareFacts(known);
  return backlog(facts, (at) => {
    const locks = facts.all.find((each) => each === at)?.locks;
    const lock = locks?.find(({ firstOffset }) => firstOffset <= processedUpTo(at));
    if (lock === undefined) return msg`No member is known to hold it.`;
    return msg`It has been held by ${describeHolder(facts, lock)} for ${fmt.duration(lock.heldMs)},
      in delivery attempt ${lock.deliveryCount}.`;
  });
}
