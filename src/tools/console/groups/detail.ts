/** One group: its members, the lag of its partitions, and its rebalances. */
import { groupBy } from '../../../base/group-by';
import type { TopicPartition } from '../../../base/ids';
import { sortInTurns } from '../../../base/steps';
import {
  type ClusterClient,
  isRequestError,
  NotFoundError,
  orError,
  partitionName,
} from '../../admin/cluster-client';
import { progressOf } from '../../admin/group-progress';
import { findGroup, type GroupDescription, type Member, type Tasks } from '../../admin/groups';
import { inspect, inspectAll } from '../../admin/inspect';
import { countLocked, MAX_LOCKS } from '../../observer/reports/inspection';
import { string } from '../arguments';
import { read } from '../endpoint';
import { failureOf } from '../failures';
import type { Point } from './lag-history';
import { byUnread, isHeldBack, summaryOf } from './summary';

const MAX_PARTITIONS = 1_000;
const MAX_MEMBERS = 500;
const MAX_SHOWN_LOCKS = 500;
const MAX_SUBTOPOLOGIES = 50;
const MAX_TASKS = 100;
/** For each list of a member. */
const MAX_TOPICS = 20;
const MAX_MEMBER_CHARACTERS = 1_000_000;

export async function existingGroup(
  client: ClusterClient,
  group: string,
): Promise<GroupDescription> {
  const found = await findGroup(client, group);
  if (found === undefined) throw new NotFoundError(`there is no group ${group}`);
  return found;
}

export type GroupDetail = NonNullable<Awaited<ReturnType<typeof groupDetail.handle>>>;

/** Null if there is no such `group`. `timeline` is null if the coordinator is not ottla. */
export const groupDetail = read('/groups/detail', async (context, { query }) => {
  const { client, now, lagHistory } = context;
  const description = await findGroup(client, string(query, 'group'));
  if (description === undefined) return null;
  const { members, lastRebalance: _, topology, ...rest } = description;
  const { id: coordinator } = await client.coordinatorOf('group', description.group);
  const timeline = await orError(() =>
    inspect(client, coordinator, { kind: 'rebalances', groupId: description.group }),
  );
  const progress = await progressOf(client, description);
  const { partitions, missingTopics } = progress;
  const shownMembers = membersOf(members);
  const { locks, hasAllLocks } = await locksOf(client, description);
  const locksByPartition = groupBy(locks ?? [], partitionName);
  const owners = groupBy(
    members
      .slice(0, shownMembers.length)
      .flatMap(({ assignment }, member) => assignment.map((one) => ({ ...one, member }))),
    ({ topic, partition }) => `${partition} ${topic}`,
  );
  const behind = partitions.filter(({ unread, ahead }) => unread?.count !== 0 || ahead?.open);
  const oldestMs = behind.reduce(
    (oldest, { ahead }) => Math.min(oldest, ahead?.oldestMs ?? NaN),
    Infinity,
  );
  const byLag = await sortInTurns(client.platform.clock, partitions, (one, other) =>
    byUnread(one.unread, other.unread),
  );
  const summary = summaryOf(progress, now());
  const { points, isExact } = lagHistory.of(description.group);
  const present: Point = [now(), summary.unread?.count ?? null];
  return {
    ...rest,
    coordinator,
    nowMs: now(),
    summary,
    /** The unread records of the last 15 minutes, up to now. */
    history: {
      points: [...points, present],
      isExact: isExact && summary.unread?.isExact !== false,
    },
    /** The time of the oldest unread record. Null unless it is known for every partition. */
    oldestMs: Number.isFinite(oldestMs) && description.type !== 'share' ? oldestMs : null,
    missingTopics: missingTopics.slice(0, MAX_TOPICS),
    members: shownMembers,
    /** Null unless it is a share group of ottla. `member` is an index into `members`, or -1. */
    locks:
      locks?.slice(0, MAX_SHOWN_LOCKS).map(({ memberId, ...lock }) => ({
        ...lock,
        member: shownMembers.findIndex((one) => one.memberId === memberId),
      })) ?? null,
    /** Null if a broker has not reported all its locks. */
    lockCount: hasAllLocks ? locks.length : null,
    topology: topology && (await topologyOf(client, topology)),
    partitionCount: partitions.length,
    /** If there are too many, those with the most lag. `owners` are indexes into `members`. */
    partitions: byLag.slice(0, MAX_PARTITIONS).map((one) => ({
      ...one,
      isHeldBack: isHeldBack(one, now()),
      locked: hasAllLocks ? countLocked(locksByPartition.get(partitionName(one)) ?? []) : null,
      owners: owners.get(`${one.partition} ${one.topic}`)?.map(({ member }) => member) ?? [],
    })),
    timeline: isRequestError(timeline) ? failureOf(timeline) : (timeline ?? null),
  };
});

/** The locks of a share group, sorted by the time at which they expire. */
async function locksOf(client: ClusterClient, { group, type }: GroupDescription) {
  const none = { locks: undefined, hasAllLocks: false } as const;
  if (type !== 'share') return none;
  const { reports, failures } = await inspectAll(client, { kind: 'recordLocks', groupId: group });
  if (reports.length === 0) return none;
  const lists = reports.map(({ report }) => report.locks);
  return {
    locks: lists.flat().sort((lock, other) => lock.remainingMs - other.remainingMs),
    hasAllLocks: failures.length === 0 && lists.every(({ length }) => length < MAX_LOCKS),
  };
}

/** Each topic has its number of partitions, or null if it does not exist. */
async function topologyOf(
  client: ClusterClient,
  { epoch, subtopologies }: NonNullable<GroupDescription['topology']>,
) {
  const shown = [];
  for (const one of subtopologies.slice(0, MAX_SUBTOPOLOGIES)) {
    const { id, ...roles } = one;
    const names = Object.values(roles).flatMap((all) => all.slice(0, MAX_TOPICS));
    const { topics } = await client.metadata([...new Set(names)]);
    const sizes = new Map(topics.map(({ name, partitions }) => [name, partitions.length]));
    const sized = (all: readonly string[]) => ({
      topics: all
        .slice(0, MAX_TOPICS)
        .map((topic) => ({ topic, partitions: sizes.get(topic) || null })),
      topicCount: all.length,
    });
    shown.push({
      id,
      reads: sized([...one.sources, ...one.repartitionSources]),
      repartitionsTo: sized(one.repartitionSinks),
      changelogs: sized(one.changelogs),
    });
  }
  return { epoch, subtopologies: shown, subtopologyCount: subtopologies.length };
}

/** Clients choose how long their names are, so there is also a limit on their total length. */
function membersOf(members: readonly Member[]) {
  const shown = [];
  let characters = 0;
  for (const one of members.slice(0, MAX_MEMBERS)) {
    const { assignment, targetAssignment, subscribedTopics, tasks, targetTasks, ...rest } = one;
    const member = {
      ...rest,
      subscribedTopics: subscribedTopics.slice(0, MAX_TOPICS),
      subscribedCount: subscribedTopics.length,
      assignment: compact(assignment),
      targetAssignment: targetAssignment && compact(targetAssignment),
      tasks: tasks && someTasks(tasks),
      targetTasks: targetTasks && someTasks(targetTasks),
    };
    characters += JSON.stringify(member).length;
    if (characters > MAX_MEMBER_CHARACTERS) break;
    shown.push(member);
  }
  return shown;
}

function someTasks({ active, standby }: Tasks) {
  const some = (all: readonly string[]) => ({ names: all.slice(0, MAX_TASKS), count: all.length });
  return { active: some(active), standby: some(standby) };
}

/** The partitions of each topic are a string such as `0–3, 7`. */
function compact(assignment: readonly TopicPartition[]) {
  const byTopic = [...groupBy(assignment, ({ topic }) => topic)];
  const topics = byTopic.slice(0, MAX_TOPICS).map(([topic, all]) => {
    const numbers = new Set(
      all.map(({ partition }) => partition).sort((one, other) => one - other),
    );
    const ranges = [...numbers].flatMap((first) => {
      if (numbers.has(first - 1)) return [];
      let last = first;
      while (numbers.has(last + 1)) last++;
      return last === first ? `${first}` : `${first}–${last}`;
    });
    return { topic, partitions: ranges.join(', ') };
  });
  return { topics, topicCount: byTopic.length, partitionCount: assignment.length };
}
