/** One group: its members, the lag of its partitions, and its rebalances. */
import {
  type ClusterClient,
  isRequestError,
  NotFoundError,
  orError,
} from '../../admin/cluster-client';
import { offsetsOfGroup } from '../../admin/group-offsets';
import { ProgressReader } from '../../admin/group-progress';
import { findGroup, type GroupDescription, type Member } from '../../admin/groups';
import { inspect } from '../../admin/inspect';
import { groupBy } from '../../base/group-by';
import type { TopicPartition } from '../../base/ids';
import { sortInTurns } from '../../base/steps';
import { text } from '../arguments';
import { read } from '../endpoint';
import { failureOf } from '../failures';
import { isHeldBack, summaryOf } from './summary';

const MAX_PARTITIONS = 1_000;
const MAX_MEMBERS = 500;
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
export const groupDetail = read('/groups/detail', async ({ client, now }, { query }) => {
  const description = await findGroup(client, text(query, 'group'));
  if (description === undefined) return null;
  const { members, lastRebalance: _, ...rest } = description;
  const { id: coordinator } = await client.coordinatorOf('group', description.group);
  const timeline = await orError(() =>
    inspect(client, coordinator, { kind: 'rebalances', groupId: description.group }),
  );
  const offsets = (await offsetsOfGroup(client, description)).values();
  const reader = new ProgressReader(client, Number.POSITIVE_INFINITY);
  const [progress = { description, partitions: [], missingTopics: [] }] = await reader.of([
    { description, offsets },
  ]);
  const { partitions, missingTopics } = progress;
  const shownMembers = membersOf(members);
  const owners = groupBy(
    members
      .slice(0, shownMembers.length)
      .flatMap(({ assignment }, member) => assignment.map((one) => ({ ...one, member }))),
    ({ topic, partition }) => `${partition} ${topic}`,
  );
  const times = partitions.flatMap(({ backlog }) => backlog?.oldestMs ?? []);
  const byLag = await sortInTurns(
    client.platform.clock,
    partitions,
    (one, other) => (other.lag ?? 0) - (one.lag ?? 0),
  );
  return {
    ...rest,
    coordinator,
    nowMs: now(),
    summary: summaryOf(progress, now()),
    /** The time of the oldest unread record that was found. */
    oldestMs: times.length === 0 ? null : Math.min(...times),
    missingTopics: missingTopics.slice(0, MAX_TOPICS),
    members: shownMembers,
    partitionCount: partitions.length,
    /** If there are too many, those with the most lag. `owners` are indexes into `members`. */
    partitions: byLag.slice(0, MAX_PARTITIONS).map((one) => ({
      ...one,
      isHeldBack: isHeldBack(one, now()),
      owners: owners.get(`${one.partition} ${one.topic}`)?.map(({ member }) => member) ?? [],
    })),
    timeline: isRequestError(timeline) ? failureOf(timeline) : (timeline ?? null),
  };
});

/** Clients choose how long their names are, so there is also a limit for all texts together. */
function membersOf(members: readonly Member[]) {
  const shown = [];
  let characters = 0;
  for (const { assignment, targetAssignment, subscribedTopics, ...rest } of members.slice(
    0,
    MAX_MEMBERS,
  )) {
    const member = {
      ...rest,
      subscribedTopics: subscribedTopics.slice(0, MAX_TOPICS),
      subscribedCount: subscribedTopics.length,
      assignment: compact(assignment),
      targetAssignment: targetAssignment && compact(targetAssignment),
    };
    characters += JSON.stringify(member).length;
    if (characters > MAX_MEMBER_CHARACTERS) break;
    shown.push(member);
  }
  return shown;
}

/** The partitions of each topic are a text such as `0–3, 7`. */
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
