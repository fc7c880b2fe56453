/** The reasons that lie in the members of a group, their subscriptions and their assignment. */
import type { Trace } from '../../protocol/consumer-traces';
import type { GroupDescription, Member } from '../groups';
import { inspect } from '../inspect';
import { isOpen } from './connections';
import type { GroupFacts, PartitionFacts } from './facts';
import { injectedFault, missingTopic, refusal, wasRefused } from './refusals';
import * as the from './sentence';
import { type Finding, found, type Phrase, say } from './sentence';

/** A healthy rebalance, and a healthy client that reconnects, take less than these times. */
const SLOW_REBALANCE_MS = 10_000;
const RECONNECT_MS = 2000;

const STEPS = {
  rejoin: 'to join again',
  assign: 'to send the assignment',
  revoke: 'to give up partitions',
};

/** By its client id. If other members have the same, also by its member id. */
export function memberName(
  { clientId, memberId }: Pick<Member, 'clientId' | 'memberId'>,
  { members }: GroupDescription,
): Phrase {
  const isShared = members.filter((one) => one.clientId === clientId).length > 1;
  return say`${the.client(clientId)}${isShared ? say` (member ${the.code(memberId)})` : ''}`;
}

/** A missing ACL, a missing topic, or another reason why a client cannot join. */
export async function refused(facts: GroupFacts): Promise<Finding | undefined> {
  const { client, description, connections, topics, missingTopics } = facts;
  // kcat exits without leaving when it is refused, so the closed connections of members count.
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
      wasRefused(one) &&
      (one.group ?? description.group) === description.group &&
      connections.isNear(one, isOpen(one) ? ofGroup : gone),
  );
  const finding = await refusal(
    client,
    [...ofGroup, ...others],
    (topic, trace) => isWanted(topic, trace) || (trace.group !== null && trace.memberId === ''),
  );
  const [missing] = missingTopics;
  if (missing === undefined || finding?.cause === 'missing-acl') return finding;
  return missingTopic(
    client,
    say`The group ${the.group(description.group)} subscribes to`,
    missing,
  );
}

/** A member whose process has ended without leaving keeps its partitions. */
export function memberGone({ description, connections }: GroupFacts): Finding | undefined {
  const isGone = (one: Member) => (connections.of(one)?.closedAgoMs ?? 0) >= RECONNECT_MS;
  const gone = connections.gap === undefined ? description.members.find(isGone) : undefined;
  if (gone === undefined) return undefined;
  const who = say`The member ${memberName(gone, description)} of ${the.group(description.group)}`;
  return found(
    'member-gone',
    true,
    say`${who} has disconnected without leaving, and keeps its place until its session times out:
      wait for that, and close consumers before their process ends.`,
  );
}

/** A fault that hits the requests of the group, or fetches of its topics. */
export function fault({ description, connections }: GroupFacts): Finding | undefined {
  const ofGroup = connections.all.filter((one) => one.group === description.group);
  const isOfMember = (one: Trace) =>
    ofGroup.includes(one) || (one.partitions.length > 0 && connections.isNear(one, ofGroup));
  const hit = connections.all.find((one) => one.fault !== null && isOfMember(one));
  return hit && injectedFault(hit);
}

export async function rebalance(facts: GroupFacts): Promise<Finding | undefined> {
  const { client, description, connections } = facts;
  const { group, state, lastRebalance } = description;
  if (state === 'Stable') return undefined;
  const { id } = await client.coordinatorOf('group', group);
  const timeline = await inspect(client, id, { kind: 'rebalances', groupId: group });
  const ms = lastRebalance === null ? 0 : connections.nowMs - lastRebalance.timestampMs;
  const start = say`The group ${the.group(group)} is rebalancing (${state})`;
  const { first: [awaited] = [], count = 0, step = 'rejoin' } = timeline?.waitingFor ?? {};
  if (awaited === undefined) {
    const remedy = 'wait a few seconds, and if it lasts, look for a member that does not poll';
    return found('rebalance', ms >= SLOW_REBALANCE_MS, say`${start}: ${remedy}.`);
  }
  const who = say`${memberName(awaited, description)}${count > 1 ? ` and ${count - 1} more` : ''}`;
  return found(
    'rebalance',
    ms >= SLOW_REBALANCE_MS,
    say`${start} and waits for ${who} ${STEPS[step]}: if that lasts, the member is stuck in its
      handler or does not poll, so fix or stop it.`,
  );
}

export function noSubscription({ description, topics }: GroupFacts): Finding | undefined {
  if (topics.length > 0) return undefined;
  const group = the.group(description.group);
  const pattern = description.members.find((one) => one.subscribedPattern)?.subscribedPattern;
  return found(
    'no-subscription',
    true,
    pattern
      ? say`The pattern ${the.code(pattern)} of the group ${group} matches no topic that its members
        may describe: correct the pattern, which must match the whole name, or create the topic.`
      : say`The members of the group ${group} subscribe to no topic: if they use a pattern, it
        matched nothing when they joined, so correct it, or create the topic before they start.`,
  );
}

export function offlinePartition({ description, states }: GroupFacts): Finding | undefined {
  const offline = states.find(({ leader }) => leader < 0);
  if (offline === undefined) return undefined;
  const brokers = the.listOf(offline.isr.length > 0 ? offline.isr : offline.replicas, String);
  return found(
    'offline-partition',
    true,
    say`The group ${the.group(description.group)} cannot read ${the.partition(offline)}, which has
      no leader: start a broker that has its records (${brokers}).`,
  );
}

export function unassigned({ description }: GroupFacts, all: readonly PartitionFacts[]) {
  const one = all.find(
    ({ member, committed, start, end }) => !member && (committed ?? start) < end,
  );
  if (one === undefined) return undefined;
  return found(
    'unassigned',
    true,
    say`No member of the group ${the.group(description.group)} has ${the.partition(one)}, although
      it has records: if it is new, wait until the consumers refresh their metadata or restart them,
      and otherwise give all members the same subscription.`,
  );
}

export function idleMembers({ description, states, isPartial }: GroupFacts): Finding | undefined {
  const { group, members, assignor } = description;
  const idle = members
    .filter(({ assignment }) => assignment.length === 0)
    .sort((one, other) => (one.memberId < other.memberId ? -1 : 1));
  // A thread of a streams application can hold standby tasks, or wait as a spare.
  if (idle.length === 0 || isPartial || description.type === 'streams') return undefined;
  const names = the.listOf(idle, (one) => memberName(one, description));
  const who = say`${names} ${idle.length === 1 ? 'gets' : 'get'} nothing`;
  const size = say`The group ${the.group(group)} has ${the.counted(members.length, 'member')}`;
  const partitions = the.counted(states.length, 'partition');
  return found(
    'idle-members',
    true,
    members.length > states.length
      ? say`${size} but only ${partitions}, so ${who}: add partitions to ${the.topicsOf(states)},
        run fewer consumers, or give each its own group if all need every record.`
      : say`${size} and ${partitions}, but ${who} from the assignor ${the.code(assignor)}: give all
        members the same subscription, and an assignor that balances across topics.`,
  );
}
