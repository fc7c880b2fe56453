/**
 * JoinGroup 0–9: joins a classic group. The response waits until all members have joined. From
 * version 4 on, a new member first gets its id (KIP-394). Version 5 adds static members (KIP-345),
 * 8 the client's reason (KIP-800), and 9 leaders that skip the assignment (KIP-814).
 */
import type { JoinResponse } from '../../../group/classic/messages';
import type { Logger } from '../../../platform/platform';
import type { RequestOf } from '../../../protocol/api';
import { JoinGroup } from '../../../protocol/apis/join-group';
import { ApiError, Errors } from '../../../protocol/errors';
import type { RequestContext } from '../../context';
import { serve } from '../../handler';
import { callerOf } from './caller';

export const joinGroup = serve({
  api: JoinGroup,
  requires: { group: 'read' },
  async handle(request, context, { groups, logger }) {
    const { groupId } = request;
    let response: JoinResponse;
    try {
      response = await groups.request<JoinResponse>(groupId, (all, ticket, now) =>
        all.classicProtocolOf(groupId).join(request, callerOf(context), ticket, now),
      );
    } catch (error) {
      if (error instanceof ApiError) warnOfProtocol(error.code, request, context, logger);
      throw error;
    }
    warnOfProtocol(response.errorCode, request, context, logger);
    // A missing protocol is an empty string up to version 6, and null from version 7 on.
    const protocolName = response.protocolName || (context.apiVersion >= 7 ? null : '');
    return { ...response, protocolName };
  },
});

function warnOfProtocol(
  errorCode: number,
  { groupId, protocolType, protocols }: RequestOf<typeof JoinGroup>,
  { session, clientId }: RequestContext,
  logger: Logger,
): void {
  if (errorCode !== Errors.INCONSISTENT_GROUP_PROTOCOL) return;
  logger.warnOncePerMinute('consumer has no protocol in common with its group', {
    ...session.logFields,
    clientId,
    group: groupId,
    protocolType,
    protocols: protocols.slice(0, 5).map(({ name }) => name),
    fix:
      'give all members the same group.protocol and partition.assignment.strategy, or use ' +
      'another group.id',
  });
}
