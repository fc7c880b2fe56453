/**
 * DescribeGroups 0–6: the members of classic groups. Up to version 5, a group that does not exist
 * is `Dead`. From version 6 on it is an error (KIP-1043).
 */
import type { DescribedGroup } from '../../../group/classic/messages';
import { DescribeGroups } from '../../../protocol/apis/describe-groups';
import { Errors, errorCodeOf } from '../../../protocol/errors';
import { serve } from '../../handler';
import { mapInTurns } from '../../turns';
import { callerOf } from './caller';

export const describeGroups = serve({
  api: DescribeGroups,
  checks: { 'DESCRIBE on the group': 'GROUP_AUTHORIZATION_FAILED for the group' },
  async handle(request, context, { groups, clock }) {
    const { apiVersion, session } = context;
    const caller = callerOf(context);
    const withOperations = apiVersion >= 3 && request.includeAuthorizedOperations;
    const describe = async (groupId: string): Promise<DescribedGroup> => {
      const resource = { type: 'group', name: groupId } as const;
      if (!session.isAllowed('describe', resource)) {
        return withError(groupId, Errors.GROUP_AUTHORIZATION_FAILED);
      }
      const described = await groups
        .request<DescribedGroup>(groupId, (all, ticket) =>
          all.classic.describe(groupId, caller, ticket),
        )
        .catch((error) => withError(groupId, errorCodeOf(error)));
      const group = request.includeLastRebalance
        ? described
        : { ...described, lastRebalance: null };
      if (!withOperations || group.errorCode !== Errors.NONE) return group;
      return { ...group, authorizedOperations: session.authorizedOperations(resource) };
    };
    return { groups: await mapInTurns([...new Set(request.groups)], clock, describe) };
  },
});

const withError = (groupId: string, errorCode: number): DescribedGroup => ({
  errorCode,
  groupId,
  groupState: '',
  protocolType: '',
  protocolData: '',
  members: [],
});
