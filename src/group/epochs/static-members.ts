/** A static member that rejoins gets its previous assignment, without a rebalance (KIP-345). */
import { ApiError, Errors } from '../../protocol/errors';
import type { MemberName } from '../../protocol/rebalances';
import type { EpochMember, EpochRecord } from './group';
import type { RevokingGroupUpdate } from './revocation';
import type { EpochAssignment, RevokingGroup } from './revoking-group';
import { JOIN_EPOCH } from './sessions';

/** How a group type stores and removes a member. */
interface MemberStore<Member, Assignment> {
  memberRecord(groupId: string, memberId: string, member: Member): EpochRecord;
  assignmentRecord(groupId: string, memberId: string, assignment: Assignment): EpochRecord;
  erase(memberId: string): void;
}

/**
 * Replaces `predecessor` with the client that joins as `memberId`, and returns the new
 * member. Throws INVALID_REQUEST if a third member has that id.
 */
export function replaceMember<
  Member extends EpochMember & MemberName,
  Assignment extends EpochAssignment,
>(
  update: RevokingGroupUpdate<RevokingGroup<Member, unknown, Assignment>>,
  predecessor: Member,
  memberId: string,
  store: MemberStore<Member, Assignment>,
): Member {
  const { groupId, group } = update;
  const replaced = predecessor.memberId;
  if (memberId !== replaced && group.members.has(memberId)) {
    throw new ApiError(Errors.INVALID_REQUEST, `Another member has the id ${memberId}.`);
  }
  const member = { ...predecessor, memberId };
  const target = group.targetOf(replaced);
  const epochs = { memberEpoch: JOIN_EPOCH, previousMemberEpoch: JOIN_EPOCH };
  const assignment = { ...group.assignmentOf(replaced), ...epochs };
  store.erase(replaced);
  update.write(store.memberRecord(groupId, memberId, member));
  update.writeTarget(memberId, target);
  update.write(store.assignmentRecord(groupId, memberId, assignment));
  update.log('info', 'static member replaced', { memberId, replaced });
  return member;
}
