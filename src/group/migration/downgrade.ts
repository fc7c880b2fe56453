/** A consumer group becomes a classic group when only members of the classic protocol are left. */
import { CONSUMER_PROTOCOL_TYPE } from '../../protocol/consumer-protocol';
import {
  type ClassicGroup,
  type ClassicMember,
  newClassicGroup,
  selectProtocol,
} from '../classic/group';
import { prepareRebalance } from '../classic/rebalance';
import { groupRecord } from '../classic/record';
import { extendSession } from '../classic/session';
import { consumerTopics } from '../classic/subscriptions';
import { ClassicGroupUpdate } from '../classic/update';
import { allOwned, type Member } from '../consumer/member';
import { removeMember } from '../consumer/membership';
import { groupTombstones } from '../consumer/record';
import { NO_SOFT_STATE } from '../consumer/soft-state';
import type { ConsumerGroupUpdate } from '../consumer/update';
import { classicAssignment, policyAllows, protocolsOf } from './conversion';

const CAUSE = {
  kind: 'other',
  reason: 'the group changed its protocol during a rebalance',
} as const;

export function shouldDowngrade({ group, settings }: ConsumerGroupUpdate): boolean {
  return (
    !group.protocols.has('consumer') &&
    group.members.size > 0 &&
    group.members.size <= settings.get('group.max.size') &&
    policyAllows(settings, 'downgrade')
  );
}

/** The members keep their partitions. The group rebalances unless all have reached their target. */
export function downgrade(update: ConsumerGroupUpdate): void {
  const cause = update.cause ?? (update.group.state === 'Stable' ? undefined : CAUSE);
  if (cause === undefined) update.reportProgress();
  const group = classicGroupOf(update);
  update.changeSoft(NO_SOFT_STATE);
  for (const member of update.group.members.values()) removeMember(update, member, CAUSE);
  for (const record of groupTombstones(update.groupId)) update.write(record);

  const classic = new ClassicGroupUpdate(undefined, group, update.env, update.settings);
  classic.log('info', 'group now uses the classic protocol', { members: group.members.size });
  // A record without a leader tells the next coordinator that the rebalance is not complete.
  classic.write(groupRecord(cause === undefined ? group : { ...group, leaderId: null }));
  for (const memberId of group.members.keys()) extendSession(classic, memberId);
  if (cause !== undefined) prepareRebalance(classic, cause);
  update.include(classic.decision(-1));
}

function classicGroupOf(update: ConsumerGroupUpdate): ClassicGroup {
  const members = update.group.members.values();
  const group: ClassicGroup = {
    ...newClassicGroup(update.groupId, update.env.wallMs),
    state: 'Stable',
    protocolType: CONSUMER_PROTOCOL_TYPE,
    // No member has a newer epoch, and those that have this one can still commit offsets.
    generationId: update.group.assignmentEpoch,
    leaderId: members[0]?.memberId ?? null,
    members: new Map(members.map((member) => [member.memberId, classicMemberOf(update, member)])),
  };
  const withProtocol = { ...group, protocolName: selectProtocol(group) };
  return { ...withProtocol, subscribedTopics: consumerTopics(withProtocol) };
}

function classicMemberOf(
  { group, config, env }: ConsumerGroupUpdate,
  member: Member,
): ClassicMember {
  const { memberId, clientId, clientHost, rebalanceTimeoutMs } = member;
  return {
    memberId,
    groupInstanceId: member.instanceId,
    clientId,
    clientHost,
    rebalanceTimeoutMs,
    sessionTimeoutMs: (member.classicMemberMetadata ?? config).sessionTimeoutMs,
    protocols: protocolsOf(member),
    assignment: classicAssignment(member, allOwned(group.assignmentOf(memberId)), env.image),
    isNew: false,
    awaitingJoin: undefined,
    awaitingSync: undefined,
    isSyncPending: false,
  };
}
