/** The timeline of a group's rebalances. Only its coordinator has it. */
import { ApiError, Errors } from '../../../protocol/errors';
import { respond } from '../../../state-machine/machine';
import { type QueryHandler, requireString } from './query';

export const rebalances: QueryHandler<'rebalances'> = (query, { session, services }) => {
  const groupId = requireString(query, 'groupId');
  if (!session.isAllowed('describe', { type: 'group', name: groupId })) {
    throw new ApiError(Errors.GROUP_AUTHORIZATION_FAILED);
  }
  return services.groups.request(groupId, (all, ticket) =>
    respond(ticket, all.timelineOf(groupId)),
  );
};
