/**
 * Revocation in consumer groups and streams groups, where a partition has one owner. The owner must
 * revoke it before the next one gets it, and only the owner may commit offsets for it.
 */
import { type ErrorCode, Errors } from '../../protocol/errors';
import type { Caller } from '../group';
import type { CommitRequest, FetchRequest } from '../offsets';
import type { AwaitedMembers, RebalanceCause } from '../rebalance-history';
import { EpochGroups } from './groups';
import { commitError, fetchError } from './offset-fencing';
import type { RevokingGroup } from './revoking-group';
import type { EpochSoftState } from './soft-state';
import { EpochGroupUpdate } from './update';

/** Adds to the timeline how long the group has waited for members that revoke. */
export abstract class RevokingGroupUpdate<
  Group extends RevokingGroup = RevokingGroup,
  Soft extends EpochSoftState = EpochSoftState,
> extends EpochGroupUpdate<Group, Soft> {
  override reportRebalance(cause: RebalanceCause, fields: Record<string, number>): void {
    // If a member that held up the previous rebalance is removed, the wait belongs to that one.
    this.#reportRevoked();
    super.reportRebalance(cause, fields);
  }

  override reportProgress(): void {
    this.#reportRevoked();
    super.reportProgress();
  }

  #reportRevoked(): void {
    const { before, group } = this;
    for (const { type, key } of this.records) {
      if (!type.endsWith('CurrentMemberAssignment') || !('memberId' in key)) continue;
      const member = before.members.get(key.memberId);
      if (member && before.isRevoking(key.memberId) && !group.isRevoking(key.memberId)) {
        this.addToTimeline({ waited: { step: 'revoke', members: [member] } });
      }
    }
  }
}

export abstract class RevokingGroups<
  Update extends RevokingGroupUpdate,
> extends EpochGroups<Update> {
  /** An empty group if there is none of this type yet. */
  protected abstract group(groupId: string): Update['group'];

  awaited(groupId: string): AwaitedMembers {
    const group = this.group(groupId);
    const members = group.members.values().filter(({ memberId }) => group.isRevoking(memberId));
    return { step: 'revoke', members };
  }

  commitError(request: CommitRequest, caller: Caller, isTransactional: boolean): ErrorCode {
    const group = this.group(request.groupId);
    if (request.generationIdOrMemberEpoch < 0 && group.members.size === 0) return Errors.NONE;
    const member = group.committer(request.memberId);
    return commitError(member, request, caller.apiVersion, isTransactional);
  }

  fetchError(request: FetchRequest): ErrorCode {
    return fetchError(this.group(request.groupId).committer(request.memberId ?? ''), request);
  }
}
