/** DeleteGroups 0–3: deletes groups without members, and their offsets (KIP-229). */
import { DeleteGroups } from '../../../protocol/apis/delete-groups';
import { type ErrorCode, Errors, errorCodeOf } from '../../../protocol/errors';
import { serve } from '../../handler';
import { mapInTurns } from '../../turns';

export const deleteGroups = serve({
  api: DeleteGroups,
  checks: { 'DELETE on the group': 'GROUP_AUTHORIZATION_FAILED for the group' },
  async handle(request, { session }, { groups, clock }) {
    const deleteOne = async (groupId: string) => {
      if (!session.isAllowed('delete', { type: 'group', name: groupId })) {
        return { groupId, errorCode: Errors.GROUP_AUTHORIZATION_FAILED };
      }
      const errorCode = await groups
        .request<ErrorCode>(groupId, (all, ticket) => all.delete(groupId, ticket))
        .catch(errorCodeOf);
      return { groupId, errorCode };
    };
    const groupIds = new Set(request.groupsNames);
    return { results: await mapInTurns([...groupIds], clock, deleteOne) };
  },
});
