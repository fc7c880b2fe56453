/** Checks of the members of a group, their subscriptions and their assignment. */
import { groupBy } from '../../base/group-by';
import { Errors } from '../../protocol/errors';
import type { Rebalance } from '../../protocol/rebalances';
import type { GroupDescription, Member } from '../admin/groups';
import type { Trace } from '../observer/reports/consumer-traces';
import type { Failure } from '../observer/reports/evidence';
import {
  describeError,
  injectedFault,
  isPersistent,
  missingAclOrTopic,
  missingTopic,
  wasRejected,
} from './client-errors';
import { isOpen, isSameClient } from './connections';
import { type Facts, firstWithMessages, isBehind, processedUpTo } from './facts';
import { firstUncommittedFetch } from './records';
import * as fmt from './sentence';
import { type Finding, msg, newFinding, type Phrase } from './sentence';

/** A problem that has not recurred within these times is considered resolved. */
const RECENT_MS = 60_000;
const RECENT_FENCING_MS = 10_000;
const JOIN_APIS = /^(JoinGroup|SyncGroup|FindCoordinator|\w+GroupHeartbeat)$/;
const FENCED: readonly number[] = [Errors.FENCED_INSTANCE_ID, Errors.UNRELEASED_INSTANCE_ID];

const STEPS = {
  rejoin: 'to rejoin',
  assign: 'to send the assignment',
  revoke: 'to revoke partitions',
};

/** Names a member by its client id, and adds its member id if the client id is not unique. */
export function memberName(
  { clientId, memberId }: Pick<Member, 'clientId' | 'memberId'>,
  { members }: GroupDescription,
): Phrase {
  const isShared = members.filter((one) => one.clientId === clientId).length > 1;
  return msg`${fmt.client(clientId)}${isShared ? msg` (member ${fmt.code(memberId)})` : ''}`;
}

export const describeGroup = ({ description: { group, type } }: Facts): Phrase =>
  msg`The ${type === 'share' ? 'share ' : ''}group ${fmt.group(group)}`;

export const describeMember = ({ description }: Facts, member: Member): Phrase =>
  msg`The member ${memberName(member, description)} of ${fmt.group(description.group)}`;

/** A missing ACL, or a missing topic. */
export async function rejectedMember(facts: Facts): Promise<Finding | undefined> {
  const { client, description, connections, topics, missingTopics } = facts;
  // kcat exits without leaving when it is rejected, so the closed connections of members count.
  const ofMembers = new Set(description.members.map((member) => connections.of(member)));
  const ofGroup = connections.all.filter(
    (one) => one.group === description.group && (isOpen(one) || ofMembers.has(one)),
  );
  const gone = ofGroup.filter((one) => !isOpen(one));
  // librdkafka looks up all its topics, and subscribes only to those that it has found.
  const isSubscription = ({ foundTopics }: Trace) =>
    description.type === 'classic' &&
    foundTopics.length === topics.length &&
    foundTopics.every((name) => topics.includes(name));
  const isWanted = (topic: string, trace: Trace) => topics.includes(topic) || isSubscription(trace);
  const others = connections.all.filter(
    (one) =>
      wasRejected(one) &&
      (one.group ?? description.group) === description.group &&
      connections.mayBeSameClient(one, isOpen(one) ? ofGroup : gone),
  );
  const finding = await missingAclOrTopic(
    client,
    [...ofGroup, ...others],
    (topic, trace) => isWanted(topic, trace) || (trace.group !== null && trace.memberId === ''),
  );
  const [missing] =
    description.state === 'Stable' || description.type !== 'classic' ? missingTopics : [];
  if (missing === undefined || finding?.cause === 'missing-acl') return finding;
  return missingTopic(
    client,
    msg`The group ${fmt.group(description.group)} subscribes to`,
    missing,
  );
}

/** A member whose process exited without leaving the group keeps its partitions. */
export async function disconnectedMember(facts: Facts): Promise<Finding | undefined> {
  const { description, connections } = facts;
  if (connections.whyIncomplete !== undefined) return undefined;
  const isFetching = (member: Member) => facts.all.some((at) => at.member === member && at.read);
  // A client that looks up the coordinator is that member, unless members share its client id.
  const isReconnecting = (own: Trace) =>
    description.members.filter(({ clientId }) => clientId === own.clientId).length === 1 &&
    connections.ofSameClient(own).some((trace) => isOpen(trace) && trace.namedGroup === own.group);
  for (const member of description.members) {
    const own = connections.of(member);
    if (own?.closedAgoMs == null || isFetching(member) || isReconnecting(own)) continue;
    // It may be restarting. That does no harm unless it holds up other members or a record.
    const isAwaited = facts.timeline?.waitingFor?.first.some(
      ({ memberId }) => memberId === member.memberId,
    );
    const assigned = facts.all.filter((at) => at.member === member);
    const isProblem = isAwaited || (await firstUncommittedFetch(facts, assigned)) !== undefined;
    const parts = msg`${describeMember(facts, member)} disconnected ${fmt.ago(own.closedAgoMs)}
      without leaving the group, and keeps its partitions until its session times out: check whether
      it has crashed, close consumers before their process exits, or lower
      ${fmt.code('session.timeout.ms')}.`;
    return newFinding('member-gone', isProblem, parts);
  }
  return undefined;
}

/** A fault that affects the requests of the group, or fetches of its topics. */
export function fault({ description, connections, all }: Facts): Finding | undefined {
  if (description.state === 'Stable' && all.every((at) => processedUpTo(at) >= at.end))
    return undefined;
  const ofGroup = connections.all.filter((one) => one.group === description.group);
  const isOfMember = (one: Trace) =>
    ofGroup.includes(one) ||
    (one.partitions.length > 0 && connections.mayBeSameClient(one, ofGroup));
  const hit = connections.all.find((one) => one.fault !== null && isOfMember(one));
  return hit && injectedFault(hit);
}

/** The client disconnected, and a later one with its id joined, or the group moved on. */
function isReplaced(facts: Facts, failure: Failure): boolean {
  if (failure.isOpen) return false;
  const { connections, description, sinceConnectionsMs } = facts;
  const { group, members } = description;
  const isLater = (trace: Trace) =>
    trace.group === group &&
    trace.ageMs + sinceConnectionsMs < failure.lastAgoMs &&
    trace.clientId === failure.clientId;
  return connections.all.some(isLater) || (members.length > 0 && failure.lastAgoMs > RECENT_MS);
}

export function duplicateInstanceId(facts: Facts): Finding | undefined {
  const { group, members } = facts.description;
  const fenced = facts.failures.find(
    (failure) =>
      FENCED.includes(failure.code) &&
      failure.group === group &&
      // Two clients that restart after this error keep fencing each other.
      (failure.count > 1 && failure.lastAgoMs < RECENT_FENCING_MS && failure.code === FENCED[0]
        ? true
        : !failure.hasRecovered && !isReplaced(facts, failure)) &&
      (members.length === 0 || members.some(({ instanceId }) => instanceId === failure.instanceId)),
  );
  if (fenced === undefined) return undefined;
  return newFinding(
    'duplicate-instance-id',
    true,
    msg`Two clients of the group ${fmt.group(group)} use the ${fmt.code('group.instance.id')}
      ${fmt.code(fenced.instanceId ?? '')}, so the broker fenced
      ${fmt.client(fenced.clientId)} at ${fenced.host}: give each running instance its own id.`,
  );
}

/** Any other persistent error that the group's clients get. */
export function failedRequests(facts: Facts): Finding | undefined {
  const { description, connections, all } = facts;
  const { group } = description;
  const ofGroup = connections.all.filter((trace) => trace.group === group);
  // A Fetch names no group, so its error counts only where the group makes no progress.
  const isOwnFetch = (failure: Failure) =>
    failure.group === null &&
    /Fetch$/.test(failure.api) &&
    ofGroup.some((trace) => isSameClient(trace, failure)) &&
    all.some((at) => at.topic === failure.topic && isBehind(at) && !at.read?.hasReceived);
  const failure = facts.failures.find(
    (entry) =>
      (entry.group === group || isOwnFetch(entry)) &&
      !FENCED.includes(entry.code) &&
      entry.code !== Errors.OFFSET_OUT_OF_RANGE &&
      isPersistent(entry) &&
      !isReplaced(facts, entry),
  );
  if (failure === undefined) return undefined;
  const isJoin = JOIN_APIS.test(failure.api);
  const what = isJoin ? 'cannot join' : 'gets errors in';
  const parts = msg`The client ${fmt.client(failure.clientId)} ${what} the group
    ${fmt.group(group)}. ${describeError(failure)}`;
  return newFinding(isJoin ? 'cannot-join' : 'failed-requests', true, parts);
}

/** Java reports why it leaves. Others leave after the interval and rejoin on one connection. */
export async function pollInterval(facts: Facts): Promise<Finding | undefined> {
  const late = facts.departures.find((departure) => {
    const { detail, pollIntervalMs, recurrences, isOpen, hasRecovered, lastAgoMs } = departure;
    const isLate = detail
      ? /poll timeout/.test(detail)
      : pollIntervalMs !== null && recurrences > 0;
    const isCurrent =
      !hasRecovered ||
      lastAgoMs < RECENT_MS ||
      (pollIntervalMs !== null && lastAgoMs < 2 * pollIntervalMs);
    return (
      isLate &&
      isCurrent &&
      (isOpen || departure === facts.departures[0]) &&
      (isOpen || facts.description.members.length === 0)
    );
  });
  if (late === undefined || (late.hasRecovered && !(await firstWithMessages(facts))))
    return undefined;
  // A scheduled job can also leave and rejoin on one connection, but it commits first.
  if (late.detail === null && !(await firstUncommittedFetch(facts))) return undefined;
  const limit = late.pollIntervalMs === null ? '' : ` of ${late.pollIntervalMs}`;
  const how = late.count > 1 ? 'repeatedly' : 'once';
  return newFinding(
    'poll-interval',
    true,
    msg`The client ${fmt.client(late.clientId)} left the group ${fmt.group(facts.description.group)}
      ${how}, because it did not poll within its ${fmt.code('max.poll.interval.ms')}${limit}, so its
      commits fail: process fewer records per poll, make the handler faster, or raise that
      setting.`,
  );
}

const recentRebalances = ({ timeline, connections }: Facts): Rebalance[] =>
  timeline?.rebalances.filter(({ startMs }) => connections.nowMs - startMs < 2 * RECENT_MS) ?? [];

/** The coordinator has removed a member whose process still runs. */
export async function sessionTimeout(facts: Facts): Promise<Finding | undefined> {
  const { connections, failures, commits, description } = facts;
  const all = recentRebalances(facts).filter(({ kind }) => kind === 'member_timed_out');
  const last = all.at(-1);
  if (!last?.causedBy) return undefined;
  const { causedBy: member, startMs, reason } = last;
  const agoMs = connections.nowMs + facts.sinceConnectionsMs - startMs;
  const own = connections.of(member);
  const isAlive =
    (own !== undefined && isOpen(own)) ||
    failures.some(
      ({ code, clientId, lastAgoMs }) =>
        code === Errors.UNKNOWN_MEMBER_ID && clientId === member.clientId && lastAgoMs <= agoMs,
    );
  const hasProgressed = all.length === 1 && commits?.lastAgoMs != null && commits.lastAgoMs < agoMs;
  const isIdle = description.members.length > 0 && !(await firstWithMessages(facts));
  if (!isAlive || hasProgressed || isIdle) return undefined;
  const isSession = reason.includes('session');
  const setting = fmt.code(isSession ? 'session.timeout.ms' : 'max.poll.interval.ms');
  return newFinding(
    isSession ? 'session-timeout' : 'poll-interval',
    true,
    msg`The coordinator of ${fmt.group(description.group)} removed the client
      ${fmt.client(member.clientId)} ${all.length > 1 ? 'repeatedly' : 'once'}, although it was
      still running${fmt.quoted(reason)}: check whether its handler blocks its heartbeats or polls,
      and make it faster or raise ${setting}.`,
  );
}

export function rebalance(facts: Facts): Finding | undefined {
  const { description, connections, timeline } = facts;
  const { state, lastRebalance } = description;
  if (state === 'Stable') return undefined;
  const time =
    lastRebalance === null
      ? 'an unknown time'
      : fmt.duration(connections.nowMs - lastRebalance.timestampMs);
  const start = msg`${describeGroup(facts)} has been rebalancing for ${time} (${state})`;
  const { first: [awaited] = [], count = 0, step = 'rejoin' } = timeline?.waitingFor ?? {};
  if (awaited === undefined) {
    const remedy = 'if this persists, look for a member that does not poll';
    return newFinding('rebalance', false, msg`${start}: ${remedy}.`);
  }
  const who = msg`${memberName(awaited, description)}${count > 1 ? ` and ${count - 1} more` : ''}`;
  return newFinding(
    'rebalance',
    false,
    msg`${start} and is waiting for ${who} ${STEPS[step]}: if this persists, check whether the
      member polls and whether its handler returns.`,
  );
}

export function differentSubscriptions(facts: Facts): Finding | undefined {
  const namesOf = ({ subscribedTopics, subscribedPattern }: Member) =>
    [...subscribedTopics, subscribedPattern ?? []].flat().sort();
  const subscribers = facts.description.members.filter((member) => namesOf(member).length > 0);
  const distinct = [...groupBy(subscribers, (member) => namesOf(member).join()).entries()]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, [member]]) => member as Member);
  if (distinct.length < 2) return undefined;
  const all = fmt.listOf(
    distinct,
    (member) => msg`${fmt.client(member.clientId)} to ${fmt.listOf(namesOf(member), fmt.code)}`,
  );
  const parts = msg`The members of the group ${fmt.group(facts.description.group)} subscribe to
    different topics (${all}). They rebalance together, and some assignors leave partitions unread:
    give each service its own group id.`;
  return newFinding('different-subscriptions', true, parts);
}

export function noSubscription({ description, topics }: Facts): Finding | undefined {
  if (topics.length > 0 || description.state !== 'Stable') return undefined;
  const group = fmt.group(description.group);
  const pattern = description.members.find((one) => one.subscribedPattern)?.subscribedPattern;
  return newFinding(
    'no-subscription',
    Boolean(pattern),
    pattern
      ? msg`The pattern ${fmt.code(pattern)} of the group ${group} matches no topic that its members
        may describe: correct the pattern, which must match the whole name, or create the topic.`
      : msg`The members of the group ${group} subscribe to no topic, which is normal for a client
        that only produces. If they use a pattern, it matched nothing when they joined: correct it,
        or create the topic before they start.`,
  );
}

export function offlinePartition({ description, states }: Facts): Finding | undefined {
  const offline = states.find(({ leader }) => leader < 0);
  if (offline === undefined) return undefined;
  const brokers = fmt.listOf(offline.isr.length > 0 ? offline.isr : offline.replicas, String);
  return newFinding(
    'offline-partition',
    true,
    msg`The group ${fmt.group(description.group)} cannot read ${fmt.partition(offline)}, which has
      no leader: start a broker that has its records (${brokers}).`,
  );
}

export function unassigned(facts: Facts) {
  const { description, all } = facts;
  const one = all.find(
    ({ member, committed, start, end }) => !member && (committed ?? start) < end,
  );
  if (one === undefined || differentSubscriptions(facts) !== undefined) return undefined;
  return newFinding(
    'unassigned',
    true,
    msg`No member of the group ${fmt.group(description.group)} is assigned ${fmt.partition(one)},
      although it has records: consumers notice a new partition only after
      ${fmt.code('metadata.max.age.ms')}, so restart them. If that does not help, check their
      assignor.`,
  );
}

export function idleMembers({ description, states, isPartial }: Facts): Finding | undefined {
  const { group, members, assignor } = description;
  const idle = members
    .filter(({ assignment }) => assignment.length === 0)
    .sort((one, other) => (one.memberId < other.memberId ? -1 : 1));
  // A thread of a streams application can hold standby tasks, or wait as a spare.
  if (idle.length === 0 || description.type === 'streams') return undefined;
  if (isPartial || description.state !== 'Stable' || idle.length === members.length)
    return undefined;
  const names = fmt.listOf(idle, (one) => memberName(one, description));
  const who = msg`${names} ${idle.length === 1 ? 'gets' : 'get'} nothing`;
  const size = msg`The group ${fmt.group(group)} has ${fmt.pluralize(members.length, 'member')}`;
  const partitions = fmt.pluralize(states.length, 'partition');
  return newFinding(
    'idle-members',
    false,
    members.length > states.length
      ? msg`${size} but only ${partitions}, so ${who}: unless that is meant as a standby, add
        partitions to ${fmt.topicsOf(states)}, or give each consumer its own group if all need every
        record.`
      : msg`${size} and ${partitions}, but ${who} from the assignor ${fmt.code(assignor)}: unless
        that is meant as a standby, choose an assignor that balances across topics.`,
  );
}
