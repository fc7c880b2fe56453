/** The checks of what the members of a group subscribe to, and which partitions they get. */
import { pluralize } from '../../base/pluralize';
import type { GroupDescription, Member } from '../admin/groups';
import { hasLeader } from '../admin/partitions';
import type { Facts } from './facts';
import type { Finding } from './finding';
import { isBehind } from './partition-facts';
import {
  formatClient,
  formatCode,
  formatGroup,
  formatList,
  formatMember,
  formatPartition,
  formatTopics,
  msg,
} from './sentence';

/** Reports members that subscribe to different topics, as two services with one group id do. */
export function checkDifferentSubscriptions({ description }: Facts): Finding | undefined {
  const representatives = pickMemberPerSubscription(description);
  if (representatives.length < 2) return undefined;

  const subscriptions = formatList(representatives, (member) => {
    const topics = formatList(listSubscribedNames(member), formatCode);
    return msg`${formatClient(member.clientId)} to ${topics}`;
  });
  const parts = msg`The members of the group ${formatGroup(description.group)} subscribe to
    different topics (${subscriptions}). They rebalance together, and some assignors leave
    partitions unread: give each service its own group id.`;
  return { cause: 'different-subscriptions', isProblem: true, parts };
}

/** Returns the first member with each distinct subscription, ordered by their subscriptions. */
function pickMemberPerSubscription({ members }: GroupDescription): Member[] {
  const membersBySubscription = new Map<string, Member>();
  for (const member of members) {
    const names = listSubscribedNames(member);
    const key = names.join();
    if (names.length > 0 && !membersBySubscription.has(key)) membersBySubscription.set(key, member);
  }
  const sortedEntries = [...membersBySubscription].sort(([keyA], [keyB]) => (keyA < keyB ? -1 : 1));
  return sortedEntries.map(([, member]) => member);
}

function listSubscribedNames({ subscribedTopics, subscribedPattern }: Member): string[] {
  const names = [...subscribedTopics];
  if (subscribedPattern !== null) names.push(subscribedPattern);
  return names.sort();
}

/** Reports a stable group without topics. Only with KIP-848 does the broker know its pattern. */
export function checkMissingSubscription({ description, topics }: Facts): Finding | undefined {
  if (topics.length > 0 || description.state !== 'Stable') return undefined;

  const group = formatGroup(description.group);
  const pattern = description.members.find((member) => member.subscribedPattern)?.subscribedPattern;
  if (pattern) {
    const parts = msg`The pattern ${formatCode(pattern)} of the group ${group} matches no topic that
      its members may describe: correct the pattern, which must match the whole name, or create the
      topic.`;
    return { cause: 'no-subscription', isProblem: true, parts };
  }
  const parts = msg`The members of the group ${group} subscribe to no topic, which is normal for a
    client that only produces. If they use a pattern, it matched nothing when they joined: correct
    it, or create the topic before they start.`;
  return { cause: 'no-subscription', isProblem: false, parts };
}

/** Reports a partition of the group that has no leader. */
export function checkOfflinePartition(facts: Facts): Finding | undefined {
  const partition = facts.partitionStates.find((state) => !hasLeader(state));
  if (partition === undefined) return undefined;

  const brokers = partition.isr.length > 0 ? partition.isr : partition.replicas;
  const parts = msg`The group ${formatGroup(facts.description.group)} cannot read
    ${formatPartition(partition)}, which has no leader: start a broker that has its records
    (${formatList(brokers, String)}).`;
  return { cause: 'offline-partition', isProblem: true, parts };
}

/** Reports a partition that has unread records, but no member. */
export function checkUnassignedPartition({ description, partitions }: Facts): Finding | undefined {
  const partition = partitions.filter(({ member }) => member === undefined).find(isBehind);
  if (partition === undefined) return undefined;
  // Different subscriptions have a finding of their own, and explain this better.
  if (pickMemberPerSubscription(description).length > 1) return undefined;

  const parts = msg`No member of the group ${formatGroup(description.group)} is assigned
    ${formatPartition(partition)}, although it has records: consumers notice a new partition only
    after ${formatCode('metadata.max.age.ms')}, so restart them. If that does not help, check their
    assignor.`;
  return { cause: 'unassigned', isProblem: true, parts };
}

/** Reports members that have no partition while other members have some. */
export function checkIdleMembers(facts: Facts): Finding | undefined {
  const { description, partitionStates, isPartial } = facts;
  const { group, members, assignor } = description;
  // A thread of a streams application can hold standby tasks, or wait as a spare.
  if (description.type === 'streams') return undefined;
  if (isPartial || description.state !== 'Stable') return undefined;

  const idleMembers = members
    .filter(({ assignment }) => assignment.length === 0)
    .sort((a, b) => (a.memberId < b.memberId ? -1 : 1));
  if (idleMembers.length === 0 || idleMembers.length === members.length) return undefined;

  const names = formatList(idleMembers, (member) => formatMember(member, description));
  const outcome = idleMembers.length === 1 ? msg`${names} gets nothing` : msg`${names} get nothing`;
  const memberCount = pluralize(members.length, 'member');
  const partitionCount = pluralize(partitionStates.length, 'partition');
  const parts =
    members.length > partitionStates.length
      ? msg`The group ${formatGroup(group)} has ${memberCount} but only ${partitionCount}, so
        ${outcome}: unless that is meant as a standby, add partitions to
        ${formatTopics(partitionStates)}, or give each consumer its own group if all need every
        record.`
      : msg`The group ${formatGroup(group)} has ${memberCount} and ${partitionCount}, but ${outcome}
        from the assignor ${formatCode(assignor)}: unless that is meant as a standby, choose an
        assignor that balances across topics.`;
  return { cause: 'idle-members', isProblem: false, parts };
}
