/** Handles the query `rebalances`, with which tools show when and why a group has rebalanced. */
import { respond } from '../../../state-machine/machine';
import { authorizeGroup, type QueryHandler, requireString } from './query';

/** Reports the timeline of a group's rebalances. Only the group's coordinator has it. */
export const reportRebalances: QueryHandler<'rebalances'> = (query, { session, services }) => {
  const groupId = requireString(query, 'groupId');
  authorizeGroup(session, groupId);
  return services.groups.request(groupId, (groups, ticket) =>
    respond(ticket, groups.timelineOf(groupId)),
  );
};
