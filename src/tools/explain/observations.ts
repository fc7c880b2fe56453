/**
 * Puts the facts about a group into sentences, without drawing conclusions. Every explanation lists
 * them, so that a reader can find a cause that no check proves.
 */
import { pluralize } from '../../base/pluralize';
import { errorName } from '../../protocol/errors';
import { formatRebalanceReason } from '../../protocol/rebalances';
import type { GroupDescription, Member } from '../admin/groups';
import { formatPartitionsByTopic } from '../admin/partitions';
import type { Failure, TopicWrite } from '../observer/reports/evidence';
import type { Facts } from './facts';
import { getLag, isEmpty, type PartitionFacts } from './partition-facts';
import {
  formatAgo,
  formatClient,
  formatCode,
  formatDetail,
  formatGroup,
  formatList,
  formatPartition,
  formatTimes,
  formatTopic,
  joinSentences,
  msg,
  type Phrase,
} from './sentence';

const MAX_SENTENCES_PER_LIST = 5;

/** Returns sentences about what was seen, and then about what could and could not be checked. */
export function listObservations(facts: Facts): Phrase[] {
  const { description, writes, topics, rejections } = facts;
  const partitionsByLag = [...facts.partitions].sort((a, b) => getLag(b) - getLag(a));
  // A failure that names no group can concern this one only through its topics.
  const failures = facts.failures.filter(({ group }) => group !== null || topics.length > 0);

  const sentences = [
    describeGroupState(description),
    ...describeFirstFew(description.members, 'member', describeAssignment),
    describeRebalances(facts),
    ...describeFirstFew(partitionsByLag, 'partition', describePartition),
    describeLastCommit(facts),
    ...describeFirstFew([...writes.values()], 'topic', (write) => describeWrite(write, topics)),
    ...describeFirstFew(failures, 'error', describeFailedRequest),
    ...describeFirstFew(rejections, 'rejection', describeRejection),
    describeCompletedChecks(facts),
    ...describeSkippedChecks(facts),
  ];
  return sentences.filter((sentence) => sentence !== undefined);
}

/** Returns a sentence for each of the first few items, and one that counts the others. */
function describeFirstFew<Item>(
  items: readonly Item[],
  noun: string,
  describeItem: (item: Item) => Phrase,
): Phrase[] {
  const sentences = items.slice(0, MAX_SENTENCES_PER_LIST).map(describeItem);
  const omittedCount = items.length - sentences.length;
  if (omittedCount > 0) sentences.push(msg`Not shown: ${pluralize(omittedCount, `more ${noun}`)}.`);
  return sentences;
}

function describeGroupState({ group, type, state, members }: GroupDescription): Phrase | undefined {
  if (state === 'Dead') return undefined;
  const memberCount = pluralize(members.length, 'member');
  return msg`The ${type} group ${formatGroup(group)} is ${state}, with ${memberCount}.`;
}

function describeAssignment(member: Member): Phrase {
  const { clientId, host, instanceId, subscribedTopics, assignment } = member;
  const client = msg`${formatClient(clientId)} at ${host}`;
  const name =
    instanceId === null ? client : msg`${client} with the instance id ${formatCode(instanceId)}`;
  const partitions =
    assignment.length === 0
      ? 'no partitions'
      : formatList(formatPartitionsByTopic(assignment), formatCode);

  if (subscribedTopics.length === 0) return msg`The member ${name} has ${partitions}.`;
  const topics = formatList(subscribedTopics, formatTopic);
  return msg`The member ${name} subscribes to ${topics} and has ${partitions}.`;
}

function describeRebalances({ timeline, connections }: Facts): Phrase | undefined {
  const rebalance = timeline?.rebalances.at(-1);
  if (timeline === undefined || rebalance === undefined) return undefined;
  const reason = formatRebalanceReason(rebalance);
  return msg`It has rebalanced ${formatTimes(timeline.total)}, most recently
    ${formatAgo(connections.nowMs - rebalance.startMs)}${formatDetail(reason)}.`;
}

function describePartition(partition: PartitionFacts): Phrase {
  return joinSentences(describeOffsets(partition), describePosition(partition));
}

function describeOffsets(partition: PartitionFacts): Phrase {
  const { startOffset, stableOffset, highWatermark } = partition;
  const name = formatPartition(partition);
  const contents = isEmpty(partition)
    ? msg`The ${name} is empty at offset ${highWatermark}`
    : msg`The ${name} has offsets ${startOffset} to ${highWatermark - 1}`;
  const hasOpenTransaction = stableOffset < highWatermark;
  if (!hasOpenTransaction) return msg`${contents}.`;
  return msg`${contents}, with an open transaction from ${stableOffset}.`;
}

function describePosition(partition: PartitionFacts): Phrase {
  const { committedOffset, fetch, member, shareLag, areFetchesKnown } = partition;
  const commit =
    committedOffset === undefined
      ? msg`Nothing is committed`
      : msg`The group is at offset ${committedOffset}`;
  if (fetch !== undefined) {
    return msg`${commit}, and its member last fetched ${formatAgo(fetch.idleMs)}, at
      ${fetch.offset}.`;
  }
  // The members of a share group have no fetch positions.
  if (member === undefined || shareLag !== null) return msg`${commit}.`;
  if (areFetchesKnown) return msg`${commit}, and its member does not fetch it.`;
  return msg`${commit}, and its fetches are unknown.`;
}

function describeLastCommit({ commits }: Facts): Phrase | undefined {
  if (commits === null || commits.lastAgoMs === null) return undefined;
  const name = formatClient(commits.lastClientId);
  const client = commits.isByMember ? name : msg`${name} (not a member)`;
  return msg`The last commit came ${formatAgo(commits.lastAgoMs)} from the client ${client}.`;
}

function describeWrite(write: TopicWrite, groupTopics: readonly string[]): Phrase {
  const topic = formatTopic(write.topic);
  const time = formatAgo(write.lastAgoMs);
  const client = formatClient(write.lastClientId);
  if (groupTopics.includes(write.topic)) {
    return msg`The topic ${topic} got its last record ${time} from the client ${client}.`;
  }
  return msg`The topic ${topic}, which the group does not read, got its last record ${time} from the
    client ${client}.`;
}

function describeFailedRequest(failure: Failure): Phrase {
  const { clientId, api, code, topic, count, lastAgoMs, hasRecovered } = failure;
  const request = topic === null ? api : msg`${api} in ${formatTopic(topic)}`;
  const client = formatClient(clientId);
  const incident = msg`The client ${client} got ${errorName(code)} for ${request}
    ${formatTimes(count)}, most recently ${formatAgo(lastAgoMs)}`;
  return hasRecovered ? msg`${incident}, and has succeeded since.` : msg`${incident}.`;
}

function describeRejection({ host, reason, lastAgoMs }: Facts['rejections'][number]): Phrase {
  return msg`A client at ${host} was rejected ${formatAgo(lastAgoMs)}${formatDetail(reason)}.`;
}

function describeCompletedChecks({ description, connections }: Facts): Phrase | undefined {
  if (description.members.length === 0) return undefined;
  const subjects =
    'members, subscriptions, assignments, leaders, replication, transactions and offsets';
  if (!connections.isComplete) return msg`Checked: ${subjects}.`;
  return msg`Checked: ${subjects}, and the logins, addresses, errors, fetches and commits of
    clients.`;
}

function describeSkippedChecks(facts: Facts): Phrase[] {
  const { connections, changelogs, isPartial, offsetsError } = facts;
  const sentences: Phrase[] = [];
  if (connections.whyIncomplete !== undefined) {
    sentences.push(msg`Not checked: client activity, because ${connections.whyIncomplete}.`);
  }
  sentences.push(...describeFirstFew(changelogs, 'topic', describeSkippedChangelog));
  if (isPartial) sentences.push(msg`Not checked: some of its topics or partitions.`);
  if (offsetsError) sentences.push(msg`Not checked: offsets${formatDetail(offsetsError.message)}.`);
  return sentences;
}

function describeSkippedChangelog(topic: string): Phrase {
  return msg`Not checked: the compacted topic ${formatTopic(topic)}, which the group neither fetches
    nor commits.`;
}
