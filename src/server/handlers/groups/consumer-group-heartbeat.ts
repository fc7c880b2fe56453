/**
 * ConsumerGroupHeartbeat 0–1: a member joins a consumer group, gets its partitions, or leaves
 * (KIP-848). Version 1 adds regular expressions, and member ids that clients choose (KIP-1082).
 */
import type { ConsumerHeartbeatResponse } from '../../../group/consumer/heartbeat';
import { JOIN_EPOCH } from '../../../group/epochs/sessions';
import type { LogFields } from '../../../platform/platform';
import { ConsumerGroupHeartbeat } from '../../../protocol/apis/consumer-group-heartbeat';
import { ApiError, Errors, errorName } from '../../../protocol/errors';
import type { RequestContext } from '../../context';
import { serve } from '../../handler';
import type { Services } from '../../services';
import type { Session } from '../../session';
import { callerOf } from './caller';
import { consumerProtocolProblem } from './consumer-protocol';

/** The connections from which a coordinator has received a heartbeat. */
const knownConnections = new WeakSet<Session>();

export const consumerGroupHeartbeat = serve({
  api: ConsumerGroupHeartbeat,
  requires: { group: 'read' },
  checks: {
    'DESCRIBE on each subscribed topic': 'TOPIC_AUTHORIZATION_FAILED',
    'DESCRIBE on each topic that matches a regular expression': 'the topic is not assigned',
  },
  handle(request, context, services) {
    const { groupId } = request;
    const problem = consumerProtocolProblem(services);
    if (problem !== undefined) {
      const fix = 'enable it, or set group.protocol=classic in the client';
      warn(Errors.UNSUPPORTED_VERSION, { group: groupId, reason: problem, fix }, context, services);
      throw new ApiError(Errors.UNSUPPORTED_VERSION, problem);
    }
    const isDenied = (name: string) =>
      !context.session.isAllowed('describe', { type: 'topic', name });
    if (request.subscribedTopicNames?.some(isDenied)) {
      throw new ApiError(Errors.TOPIC_AUTHORIZATION_FAILED);
    }
    const result = services.groups.handle<ConsumerHeartbeatResponse>(
      groupId,
      (all, ticket, now) => {
        const isNewConnection = !knownConnections.has(context.session);
        knownConnections.add(context.session);
        const caller = { ...callerOf(context), isNewConnection };
        return all.consumer.consumerHeartbeat(request, caller, ticket, now);
      },
      (code) => ConsumerGroupHeartbeat.errorResponse(request, code, context.apiVersion),
    );
    if (request.memberEpoch !== JOIN_EPOCH) return result;
    return Promise.resolve(result).then((response) => {
      const { errorCode, errorMessage: reason } = response;
      if (reason) warn(errorCode, { group: groupId, reason }, context, services);
      return response;
    });
  },
});

/** Some clients retry forever and report nothing. */
function warn(
  errorCode: number,
  details: LogFields,
  { session, clientId }: RequestContext,
  { logger }: Services,
): void {
  const fields = { ...session.logFields, clientId, ...details };
  logger.warnOncePerMinute('consumer cannot join its group', fields, errorName(errorCode));
}
