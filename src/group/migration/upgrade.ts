/** A classic group becomes a consumer group when the first member of the new protocol joins. */
import { CONSUMER_PROTOCOL_TYPE, decodeAssignment } from '../../protocol/consumer-protocol';
import { ApiError, Errors, MalformedFrameError } from '../../protocol/errors';
import type { ClassicGroup, ClassicMember } from '../classic/group';
import { removeClassicGroup } from '../classic/groups';
import { joinError, syncError } from '../classic/messages';
import { topicsToAssign } from '../consumer/assignment-input';
import { FIRST_ASSIGNMENT } from '../consumer/member';
import { extendSession } from '../consumer/membership';
import { withEpoch } from '../consumer/owned-partitions';
import { assignmentRecord, memberRecord, targetRecord } from '../consumer/record';
import type { ConsumerGroupUpdate } from '../consumer/update';
import { FIRST_EPOCH } from '../epochs/group';
import { keysOf, listOf, type PartitionKey, type PartitionList } from '../epochs/partitions';
import { consumerMemberOf, policyAllows, withIds } from './conversion';

/**
 * The members keep their partitions, and their generation becomes their epoch. As in Kafka, throws
 * GROUP_ID_NOT_FOUND if the group cannot be converted.
 */
export function upgrade(update: ConsumerGroupUpdate, classic: ClassicGroup): void {
  const fields = { members: classic.members.size };
  update.include(removeClassicGroup(classic, 'group now uses the consumer protocol', fields));
  if (classic.members.size === 0) return;
  checkUpgrade(update, classic);
  for (const { memberId, awaitingJoin, awaitingSync } of classic.members.values()) {
    const code = Errors.REBALANCE_IN_PROGRESS;
    if (awaitingJoin !== undefined) update.respond(awaitingJoin, joinError(memberId, code));
    if (awaitingSync !== undefined) update.respond(awaitingSync, syncError(code));
  }
  writeMembers(update, classic);
  const epoch = Math.max(classic.generationId, FIRST_EPOCH);
  update.writeEpoch(epoch, update.metadataHash());
  update.writeAssignmentEpoch(epoch, 0);

  // Between the two rounds of a cooperative rebalance, a stable group has unassigned partitions.
  const assigned = keysOf(update.group.targets.values().flat()).length;
  const total = topicsToAssign(update).reduce((sum, topic) => sum + topic.partitionCount, 0);
  if (classic.state !== 'Stable' || assigned !== total) {
    update.cause = { kind: 'other', reason: 'the group changed its protocol during a rebalance' };
  }
}

function checkUpgrade({ settings }: ConsumerGroupUpdate, classic: ClassicGroup): void {
  if (!policyAllows(settings, 'upgrade'))
    throw cannotUpgrade('group.consumer.migration.policy does not allow it');
  if (classic.protocolType !== CONSUMER_PROTOCOL_TYPE)
    throw cannotUpgrade('its members are not consumers');
  if (classic.members.size > settings.get('group.consumer.max.size'))
    throw cannotUpgrade('it has more members than group.consumer.max.size');
}

function writeMembers(update: ConsumerGroupUpdate, classic: ClassicGroup): void {
  const { groupId, generationId: epoch } = classic;
  // A classic leader can assign a partition twice. The first member keeps it.
  const taken = new Set<PartitionKey>();
  const take = (list: PartitionList): PartitionKey[] =>
    keysOf(list).filter((key) => !taken.has(key) && taken.add(key));
  // New members own nothing and may not know their id yet. They join again.
  const members = [...classic.members.values()]
    .filter(({ isNew }) => !isNew)
    .map((one) => {
      const { member, assignment, owned } = read(update, one, classic.protocolName);
      update.write(memberRecord(groupId, member.memberId, member));
      return { member, owned, target: take(assignment) };
    });
  for (const { member, target, owned } of members) {
    const { memberId } = member;
    // During a rebalance, a cooperative member still reads partitions that are assigned to nobody.
    const assigned = withEpoch(listOf([...target, ...take(owned)]), epoch);
    const epochs = { memberEpoch: epoch, previousMemberEpoch: epoch };
    update.write(targetRecord(groupId, memberId, listOf(target)));
    update.write(assignmentRecord(groupId, memberId, { ...FIRST_ASSIGNMENT, ...epochs, assigned }));
    extendSession(update, member);
  }
}

function read(update: ConsumerGroupUpdate, classic: ClassicMember, assignor: string | null) {
  try {
    const { assignedPartitions, userData } = decodeAssignment(classic.assignment);
    // librdkafka's sticky assignor only sends each member's own user data back. Nothing reads it.
    if (userData?.length && assignor !== 'cooperative-sticky') {
      throw cannotUpgrade('its assignor sends user data, which would be lost');
    }
    return {
      ...consumerMemberOf(update, classic),
      assignment: withIds(assignedPartitions, update.env.image),
    };
  } catch (error) {
    if (!(error instanceof MalformedFrameError)) throw error;
    throw cannotUpgrade(`the subscription or assignment of ${classic.memberId} is malformed`);
  }
}

const cannotUpgrade = (reason: string): ApiError =>
  new ApiError(
    Errors.GROUP_ID_NOT_FOUND,
    `The classic group cannot become a consumer group: ${reason}.`,
  );
