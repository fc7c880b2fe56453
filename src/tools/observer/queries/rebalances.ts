/** The timeline of a group's rebalances. Only its coordinator answers. */
import { ApiError, Errors } from '../../../protocol/errors';
import { respond } from '../../../state-machine/machine';
import { type Inspector, textOf } from './query';

export const rebalances: Inspector<'rebalances'> = (query, { session, services }) => {
  const groupId = textOf(query, 'groupId');
  if (!session.isAllowed('describe', { type: 'group', name: groupId })) {
    throw new ApiError(Errors.GROUP_AUTHORIZATION_FAILED);
  }
  return services.groups.request(groupId, (all, ticket) =>
    respond(ticket, all.timelineOf(groupId)),
  );
};
