/** What was seen. It comes with every explanation, and is all there is if no cause is proven. */
import { errorName } from '../../protocol/errors';
import type { Member } from '../admin/groups';
import { topicsWithPartitions } from '../admin/partitions';
import { asHints, strangers } from './client-errors';
import { type Facts, firstWithMessages, type PartitionFacts } from './facts';
import { groupOf } from './members';
import { commitVerb, ratesOf, unreadOfAll } from './progress';
import * as the from './sentence';
import { ago, counted, type Finding, found, type Phrase, say } from './sentence';

const MAX_LINES = 5;

const CHECKED =
  'Checked: members, subscriptions, assignments, leaders, replication, transactions and offsets';
const INSIDE = ', and the logins, addresses, errors, fetches and commits of clients';

/** The first few lines of one kind. */
function lines<Item>(items: readonly Item[], noun: string, lineOf: (item: Item) => Phrase) {
  const rest = items.length - MAX_LINES;
  const more = rest > 0 ? [say`Not shown: ${counted(rest, `more ${noun}`)}.`] : [];
  return [...items.slice(0, MAX_LINES).map(lineOf), ...more];
}

function memberLine({ clientId, host, instanceId, subscribedTopics, assignment }: Member): Phrase {
  const instance = instanceId === null ? '' : say` with the instance id ${the.code(instanceId)}`;
  const topics = the.listOf(subscribedTopics, the.topic);
  const subscribes = topics.length > 0 ? say` subscribes to ${topics} and` : '';
  const has = assignment.length > 0 ? the.listOf(topicsWithPartitions(assignment), the.code) : '';
  return say`The member ${the.client(clientId)} at ${host}${instance}${subscribes} has
    ${has || 'no partitions'}.`;
}

function partitionLine(at: PartitionFacts): Phrase {
  const { start, stable, end, committed, read, member, isWatched } = at;
  const range =
    start === end ? `is empty at offset ${end}` : `has the offsets ${start} to ${end - 1}`;
  const open = stable < end ? `, with an open transaction from ${stable}` : '';
  const commit = committed === undefined ? 'Nothing is committed' : `The group is at ${committed}`;
  const unseen = isWatched ? ', and its member does not fetch it' : ', and its fetches are unknown';
  const fetch = read
    ? `, and its member last fetched ${ago(read.idleMs)}, at ${read.offset}`
    : member && at.lag === null
      ? unseen
      : '';
  return say`The ${the.partition(at)} ${range}${open}. ${commit}${fetch}.`;
}

export function observations(facts: Facts): Phrase[] {
  const { description, connections, commits, writes, timeline, topics } = facts;
  const { group, type, state, members } = description;
  const [rebalance, rates] = [timeline?.rebalances.at(-1), ratesOf(facts)];
  const behindFirst = [...facts.all].sort((a, b) => unreadOfAll([b]) - unreadOfAll([a]));
  const seen: (Phrase | false | null | undefined)[] = [
    state !== 'Dead' &&
      say`The ${type} group ${the.group(group)} is ${state}, with
        ${counted(members.length, 'member')}.`,
    ...lines(members, 'member', memberLine),
    rebalance &&
      say`It has rebalanced ${the.times(timeline?.total ?? 1)}, last
        ${ago(connections.nowMs - rebalance.startMs)}${the.quoted(rebalance.reason)}.`,
    ...lines(behindFirst, 'partition', partitionLine),
    commits?.lastAgoMs != null &&
      say`The last commit came ${ago(commits.lastAgoMs)} from the client
        ${the.client(commits.lastClientId)}${commits.isByMember ? '' : ', which was no member'}.`,
    rates &&
      say`In a second, ${rates.written} records arrive, and it ${commitVerb(facts)} ${rates.read}.`,
    ...lines([...writes.values()], 'topic', ({ topic, lastAgoMs, lastClientId }) => {
      const other = topics.includes(topic) ? '' : ', which the group does not read,';
      return say`The topic ${the.topic(topic)}${other} got its last record ${ago(lastAgoMs)} from
        the client ${the.client(lastClientId)}.`;
    }),
    ...lines(
      facts.failures.filter((failure) => failure.group !== null || topics.length > 0),
      'error',
      ({ clientId, api, code, topic, count, lastAgoMs, hasRecovered }) =>
        say`The client ${the.client(clientId)} got ${errorName(code)} for
          ${api}${topic === null ? '' : say` in ${the.topic(topic)}`} ${the.times(count)}, last
          ${ago(lastAgoMs)}${hasRecovered ? ', and has succeeded since' : ''}.`,
    ),
    ...lines(
      facts.refusals,
      'refusal',
      ({ host, reason, lastAgoMs }) =>
        say`A client at ${host} was turned away ${ago(lastAgoMs)}${the.quoted(reason)}.`,
    ),
    members.length > 0 && say`${CHECKED}${connections.gap === undefined ? INSIDE : ''}.`,
    connections.gap !== undefined && say`Not checked: what clients do, because ${connections.gap}.`,
    facts.isPartial && say`Not checked: some of its topics or partitions.`,
    facts.error && say`Not checked: offsets${the.quoted(facts.error.message)}.`,
  ];
  return seen.filter((line): line is Phrase => Boolean(line));
}

/** Where a group with members stands. */
export async function stateOf(facts: Facts): Promise<Finding> {
  const { all, connections, description, writes } = facts;
  const state = (cause: the.Cause, seen: Phrase) => {
    const gap = connections.gap ? ` More is unknown, because ${connections.gap}.` : '';
    return found(cause, false, say`The facts prove no cause. ${groupOf(facts)} ${seen}${gap}`);
  };
  const topics = the.topicsOf(all);
  if (facts.isPartial || all.length === 0) {
    return state('unknown', say`has partitions that could not be checked: look at their lag.`);
  }
  const open = await firstWithMessages(
    facts,
    all.filter(({ lag }) => lag !== 0),
  );
  if (open !== undefined && open.committed === undefined && open.read === undefined) {
    const seen = say`has committed nothing in ${the.partition(open)}, which has records: check
      ${the.code('auto.offset.reset')}, and whether it polls and commits.`;
    return state('unknown', seen);
  }
  if (open !== undefined) {
    const rates = ratesOf(facts);
    const speed = rates
      ? `. It ${commitVerb(facts)} ${rates.read} a second, and ${rates.written} a second arrive.`
      : ', and no rate is known yet: look again to see whether that number falls.';
    const unread = counted(unreadOfAll(all), 'record');
    return state('backlog', say`has not finished up to ${unread} of ${topics}${speed}`);
  }
  const lastAgoMs = Math.min(
    ...facts.topics.map((name) => writes.get(name)?.lastAgoMs ?? Infinity),
  );
  const newer = [...writes.values()].filter((other) => other.lastAgoMs < lastAgoMs);
  const elsewhere = the.listOf(newer, ({ topic }) => the.topic(topic));
  const failed = await strangers(facts, 'certain', lastAgoMs);
  const went = newer.length > 0 ? say` Newer records went to ${elsewhere}.` : '';
  const hints = say`${went}${asHints(failed)}`;
  const check = 'check that the producer runs, flushes, and uses the same topic and broker';
  if (all.every(({ start, end }) => start === end)) {
    const why = all.some(({ logEnd }) => logEnd > 0)
      ? 'none can be read'
      : 'nothing has been produced yet';
    return state(
      'empty-topic',
      say`waits for records in ${topics}, where ${why}: ${check}.${hints}`,
    );
  }
  const hasResumed = all.every(({ read }) => read?.hasReceived === false)
    ? say` It began at its committed offsets, so it has not got the older records, whatever
      ${the.code('auto.offset.reset')} says.`
    : '';
  const { length } = description.members;
  const shared = length > 1 ? ` Each record goes to only one of its ${length} members.` : '';
  const seen = say`is at the end of ${topics}: if it misses a record, ${check}, and what the handler
    does with it.${hasResumed}${shared}${hints}`;
  return state('all-consumed', seen);
}
