/** The `GroupMetadata` record of a classic group, and how a new coordinator restores the group. */
import { wallMs } from '../../base/times';
import type { MessageOf } from '../../protocol/api';
import type { GROUP_RECORDS, GroupRecord } from '../records';
import { type ClassicGroup, type ClassicMember, metadataOf, newClassicGroup } from './group';
import { consumerTopics } from './subscriptions';

export type GroupMetadataValue = MessageOf<(typeof GROUP_RECORDS)['GroupMetadata']['value']>;

/** Contains the members and their assignments. */
export function groupRecord(group: ClassicGroup): GroupRecord {
  const { protocolName } = group;
  const members = [...group.members.values()].map((member) => ({
    memberId: member.memberId,
    groupInstanceId: member.groupInstanceId,
    clientId: member.clientId,
    clientHost: member.clientHost,
    rebalanceTimeout: member.rebalanceTimeoutMs,
    sessionTimeout: member.sessionTimeoutMs,
    subscription: metadataOf(member, protocolName),
    assignment: member.assignment,
  }));
  return {
    type: 'GroupMetadata',
    key: { group: group.groupId },
    value: {
      protocolType: group.protocolType ?? '',
      generation: group.generationId,
      protocol: protocolName,
      leader: group.leaderId,
      currentStateTimestamp: group.stateSinceMs,
      members,
    },
  };
}

export const groupTombstone = (group: string): GroupRecord => ({
  type: 'GroupMetadata',
  key: { group },
  value: null,
});

export function groupFromRecord(groupId: string, value: GroupMetadataValue): ClassicGroup {
  const members = new Map<string, ClassicMember>();
  for (const member of value.members) {
    const { memberId, groupInstanceId, clientId, clientHost, assignment } = member;
    members.set(memberId, {
      memberId,
      groupInstanceId,
      clientId,
      clientHost,
      // Records of old releases have no rebalance timeout.
      rebalanceTimeoutMs:
        member.rebalanceTimeout === -1 ? member.sessionTimeout : member.rebalanceTimeout,
      sessionTimeoutMs: member.sessionTimeout,
      protocols: [{ name: value.protocol ?? '', metadata: member.subscription }],
      assignment,
      isNew: false,
      awaitingJoin: undefined,
      awaitingSync: undefined,
      isSyncPending: false,
    });
  }
  const { currentStateTimestamp: sinceMs } = value;
  const group: ClassicGroup = {
    ...newClassicGroup(groupId, sinceMs === -1 ? -1 : wallMs(sinceMs)),
    state: members.size === 0 ? 'Empty' : 'Stable',
    protocolType: value.protocolType === '' ? null : value.protocolType,
    protocolName: value.protocol,
    generationId: value.generation,
    leaderId: value.leader,
    members,
  };
  return { ...group, subscribedTopics: consumerTopics(group) };
}
