/** The observed facts. Every explanation lists them, even if no cause is proven. */
import { errorName } from '../../protocol/errors';
import type { Member } from '../admin/groups';
import { topicsWithPartitions } from '../admin/partitions';
import { asHints, failuresWithoutGroup } from './client-errors';
import type { Facts, PartitionFacts } from './facts';
import { describeGroup } from './members';
import { lagOf } from './progress';
import * as fmt from './sentence';
import { ago, type Finding, msg, newFinding, type Phrase, pluralize } from './sentence';

const MAX_LINES = 5;

const CHECKED =
  'Checked: members, subscriptions, assignments, leaders, replication, transactions and offsets';
const CHECKED_CLIENTS = ', and the logins, addresses, errors, fetches and commits of clients';

/** One line for each of the first few items. */
function lines<Item>(items: readonly Item[], noun: string, lineOf: (item: Item) => Phrase) {
  const rest = items.length - MAX_LINES;
  const more = rest > 0 ? [msg`Not shown: ${pluralize(rest, `more ${noun}`)}.`] : [];
  return [...items.slice(0, MAX_LINES).map(lineOf), ...more];
}

function memberLine({ clientId, host, instanceId, subscribedTopics, assignment }: Member): Phrase {
  const instance = instanceId === null ? '' : msg` with the instance id ${fmt.code(instanceId)}`;
  const topics = fmt.listOf(subscribedTopics, fmt.topic);
  const subscribes = topics.length > 0 ? msg` subscribes to ${topics} and` : '';
  const has = assignment.length > 0 ? fmt.listOf(topicsWithPartitions(assignment), fmt.code) : '';
  return msg`The member ${fmt.client(clientId)} at ${host}${instance}${subscribes} has
    ${has || 'no partitions'}.`;
}

function partitionLine(at: PartitionFacts): Phrase {
  const { start, stable, end, committed, read, member, areFetchesKnown } = at;
  const range = start === end ? `is empty at offset ${end}` : `has offsets ${start} to ${end - 1}`;
  const open = stable < end ? `, with an open transaction from ${stable}` : '';
  const commit =
    committed === undefined ? 'Nothing is committed' : `The group is at offset ${committed}`;
  const unseen = areFetchesKnown
    ? ', and its member does not fetch it'
    : ', and its fetches are unknown';
  const fetch = read
    ? `, and its member last fetched ${ago(read.idleMs)}, at ${read.offset}`
    : member && at.lag === null
      ? unseen
      : '';
  return msg`The ${fmt.partition(at)} ${range}${open}. ${commit}${fetch}.`;
}

export function observations(facts: Facts): Phrase[] {
  const { description, connections, commits, writes, timeline, topics } = facts;
  const { group, type, state, members } = description;
  const rebalance = timeline?.rebalances.at(-1);
  const behindFirst = [...facts.all].sort((a, b) => lagOf(b) - lagOf(a));
  const seen: (Phrase | false | null | undefined)[] = [
    state !== 'Dead' &&
      msg`The ${type} group ${fmt.group(group)} is ${state}, with
        ${pluralize(members.length, 'member')}.`,
    ...lines(members, 'member', memberLine),
    timeline &&
      rebalance &&
      msg`It has rebalanced ${fmt.times(timeline.total)}, most recently
        ${ago(connections.nowMs - rebalance.startMs)}${fmt.quoted(rebalance.reason)}.`,
    ...lines(behindFirst, 'partition', partitionLine),
    commits?.lastAgoMs != null &&
      msg`The last commit came ${ago(commits.lastAgoMs)} from the client
        ${fmt.client(commits.lastClientId)}${commits.isByMember ? '' : ' (not a member)'}.`,
    ...lines([...writes.values()], 'topic', ({ topic, lastAgoMs, lastClientId }) => {
      const other = topics.includes(topic) ? '' : ', which the group does not read,';
      return msg`The topic ${fmt.topic(topic)}${other} got its last record ${ago(lastAgoMs)} from
        the client ${fmt.client(lastClientId)}.`;
    }),
    ...lines(
      facts.failures.filter((failure) => failure.group !== null || topics.length > 0),
      'error',
      ({ clientId, api, code, topic, count, lastAgoMs, hasRecovered }) =>
        msg`The client ${fmt.client(clientId)} got ${errorName(code)} for
          ${api}${topic === null ? '' : msg` in ${fmt.topic(topic)}`} ${fmt.times(count)}, most
          recently ${ago(lastAgoMs)}${hasRecovered ? ', and has succeeded since' : ''}.`,
    ),
    ...lines(
      facts.rejections,
      'rejection',
      ({ host, reason, lastAgoMs }) =>
        msg`A client at ${host} was rejected ${ago(lastAgoMs)}${fmt.quoted(reason)}.`,
    ),
    members.length > 0 &&
      msg`${CHECKED}${connections.whyIncomplete === undefined ? CHECKED_CLIENTS : ''}.`,
    connections.whyIncomplete !== undefined &&
      msg`Not checked: client activity, because
      ${connections.whyIncomplete}.`,
    ...lines(
      facts.changelogs,
      'topic',
      (topic) =>
        msg`Not checked: the compacted topic ${fmt.topic(topic)}, which the group neither fetches
          nor commits.`,
    ),
    facts.isPartial && msg`Not checked: some of its topics or partitions.`,
    facts.error && msg`Not checked: offsets${fmt.quoted(facts.error.message)}.`,
  ];
  return seen.filter((line): line is Phrase => Boolean(line));
}

/** The state of a group with members, if it has neither a finding nor a backlog. */
export async function describeState(facts: Facts): Promise<Finding> {
  const { all, connections, description, writes } = facts;
  const state = (cause: fmt.Cause, seen: Phrase) => {
    const gap = connections.whyIncomplete
      ? ` Client details are unavailable, because ${connections.whyIncomplete}.`
      : '';
    return newFinding(cause, false, msg`No cause was found. ${describeGroup(facts)} ${seen}${gap}`);
  };
  const topics = fmt.topicsOf(all);
  if (facts.isPartial || all.length === 0) {
    return state('unknown', msg`has partitions that could not be checked: check their lag.`);
  }
  const lastAgoMs = Math.min(
    ...facts.topics.map((name) => writes.get(name)?.lastAgoMs ?? Infinity),
  );
  const newer = [...writes.values()].filter((other) => other.lastAgoMs < lastAgoMs);
  const elsewhere = fmt.listOf(newer, ({ topic }) => fmt.topic(topic));
  const failed = await failuresWithoutGroup(facts, 'certain', lastAgoMs);
  const went = newer.length > 0 ? msg` Newer records went to ${elsewhere}.` : '';
  const hints = msg`${went}${asHints(failed)}`;
  const check = 'check that the producer runs, flushes, and uses the same topic and broker';
  if (all.every(({ start, end }) => start === end)) {
    const why = all.some(({ logEnd, end }) => (logEnd ?? end) > 0)
      ? 'none can be read'
      : 'nothing has been produced yet';
    return state(
      'empty-topic',
      msg`is waiting for records in ${topics}, where ${why}: ${check}.${hints}`,
    );
  }
  const hasResumed = all.every(({ read }) => read?.hasReceived === false)
    ? msg` It resumed from its committed offsets, so it did not receive the older records,
      regardless of ${fmt.code('auto.offset.reset')}.`
    : '';
  const { length } = description.members;
  const shared = length > 1 ? ` Each record goes to only one of its ${length} members.` : '';
  const seen = msg`is at the end of ${topics}: if a record is missing, ${check}, and that the
    handler does not drop the record.${hasResumed}${shared}${hints}`;
  return state('all-consumed', seen);
}
