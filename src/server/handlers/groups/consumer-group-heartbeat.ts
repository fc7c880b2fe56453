/**
 * ConsumerGroupHeartbeat 0–1: a member joins a consumer group, gets its partitions, or leaves
 * (KIP-848). Version 1 adds regular expressions, and member ids that clients choose (KIP-1082).
 */
import type {
  ConsumerHeartbeatRequest,
  ConsumerHeartbeatResponse,
} from '../../../group/consumer/heartbeat';
import { JOIN_EPOCH } from '../../../group/consumer/member';
import { ConsumerGroupHeartbeat } from '../../../protocol/apis/consumer-group-heartbeat';
import { ApiError, Errors, errorName } from '../../../protocol/errors';
import type { RequestContext } from '../../context';
import { serve } from '../../handler';
import { callerOf } from '../../helpers/caller';
import { consumerProtocolProblem } from '../../helpers/consumer-protocol';
import type { Services } from '../../services';

export const consumerGroupHeartbeat = serve({
  api: ConsumerGroupHeartbeat,
  requires: { group: 'read' },
  checks: {
    'DESCRIBE on each subscribed topic': 'TOPIC_AUTHORIZATION_FAILED',
    'DESCRIBE on each topic that matches a regular expression': 'the topic is not assigned',
  },
  async handle(request, context, services) {
    const response = await heartbeat(request, context, services);
    const { errorCode, errorMessage: reason } = response;
    if (errorCode !== Errors.NONE && request.memberEpoch === JOIN_EPOCH) {
      // Some clients try again for ever and report nothing.
      const { session, clientId } = context;
      const isDisabled = errorCode === Errors.UNSUPPORTED_VERSION;
      const fix = isDisabled
        ? { fix: 'enable it, or set group.protocol=classic in the client' }
        : {};
      const fields = { ...session.logFields, clientId, group: request.groupId, reason, ...fix };
      const kind = errorName(errorCode);
      services.logger.warnOncePerMinute('consumer cannot join its group', fields, kind);
    }
    return response;
  },
});

function heartbeat(
  request: ConsumerHeartbeatRequest,
  context: RequestContext,
  services: Services,
): ConsumerHeartbeatResponse | Promise<ConsumerHeartbeatResponse> {
  const { apiVersion, session } = context;
  const problem = consumerProtocolProblem(services);
  if (problem !== undefined) {
    return ConsumerGroupHeartbeat.errorResponse(
      request,
      Errors.UNSUPPORTED_VERSION,
      apiVersion,
      problem,
    );
  }
  const isDenied = (name: string) => !session.isAllowed('describe', { type: 'topic', name });
  if (request.subscribedTopicNames?.some(isDenied)) {
    throw new ApiError(Errors.TOPIC_AUTHORIZATION_FAILED);
  }
  return services.groups.request<ConsumerHeartbeatResponse>(request.groupId, (all, ticket, now) =>
    all.consumer.consumerHeartbeat(request, callerOf(context), ticket, now),
  );
}
