/** DeleteGroups 0–3: deletes groups without members, and their offsets (KIP-229). */
import type { Deletion } from '../../../group/groups';
import { DeleteGroups } from '../../../protocol/apis/delete-groups';
import { Errors, errorCodeOf } from '../../../protocol/errors';
import { serve } from '../../handler';
import { mapInTurns } from '../../turns';

export const deleteGroups = serve({
  api: DeleteGroups,
  checks: { 'DELETE on the group': 'GROUP_AUTHORIZATION_FAILED for the group' },
  async handle(request, { session }, services) {
    const { groups, clock } = services;
    const deleteOne = async (groupId: string) => {
      if (!session.isAllowed('delete', { type: 'group', name: groupId })) {
        return { groupId, errorCode: Errors.GROUP_AUTHORIZATION_FAILED };
      }
      const errorCode = await groups
        .request<Deletion>(groupId, (all, ticket) => all.delete(groupId, ticket))
        .then((result) =>
          result === 'has-share-state' ? services.share.groupStates.deleteGroup(groupId) : result,
        )
        .catch(errorCodeOf);
      return { groupId, errorCode };
    };
    const groupIds = new Set(request.groupsNames);
    return { results: await mapInTurns([...groupIds], clock, deleteOne) };
  },
});
