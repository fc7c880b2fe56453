/**
 * ConsumerGroupDescribe 0–1: the members of consumer groups, with their current and target
 * assignments (KIP-848). Version 1 adds the protocol of each member (KIP-1099).
 */
import { type DescribedConsumerGroup, describeError } from '../../../group/consumer/description';
import { ConsumerGroupDescribe } from '../../../protocol/apis/consumer-group-describe';
import { ApiError, Errors, errorCodeOf } from '../../../protocol/errors';
import { serve } from '../../handler';
import { mapInTurns } from '../../turns';
import { consumerProtocolProblem } from './consumer-protocol';

export const consumerGroupDescribe = serve({
  api: ConsumerGroupDescribe,
  checks: {
    'DESCRIBE on the group': 'GROUP_AUTHORIZATION_FAILED for the group',
    'DESCRIBE on each assigned topic': 'TOPIC_AUTHORIZATION_FAILED for the group',
  },
  async handle(request, { session }, services) {
    const problem = consumerProtocolProblem(services);
    // Admin clients then use DescribeGroups.
    if (problem !== undefined) throw new ApiError(Errors.UNSUPPORTED_VERSION, problem);
    const describe = async (groupId: string): Promise<DescribedConsumerGroup> => {
      const resource = { type: 'group', name: groupId } as const;
      if (!session.isAllowed('describe', resource)) {
        return describeError(groupId, Errors.GROUP_AUTHORIZATION_FAILED);
      }
      if (groupId === '') return describeError(groupId, Errors.INVALID_GROUP_ID);
      const group = await services.groups
        .request<DescribedConsumerGroup>(groupId, (all, ticket, now) =>
          all.consumer.describe(groupId, ticket, now),
        )
        .catch((error) => describeError(groupId, errorCodeOf(error)));
      if (group.errorCode !== Errors.NONE) return group;
      if (topicsOf(group).some((name) => !session.isAllowed('describe', { type: 'topic', name }))) {
        const message = 'The group reads a topic that the client may not describe.';
        return describeError(groupId, Errors.TOPIC_AUTHORIZATION_FAILED, message);
      }
      return {
        ...group,
        authorizedOperations: request.includeAuthorizedOperations
          ? session.authorizedOperations(resource)
          : undefined,
        lastRebalance: request.includeLastRebalance ? group.lastRebalance : null,
      };
    };
    return { groups: await mapInTurns([...new Set(request.groupIds)], services.clock, describe) };
  },
});

function topicsOf({ members }: DescribedConsumerGroup): readonly string[] {
  const topics = members
    .flatMap(({ assignment, targetAssignment }) => [assignment, targetAssignment])
    .flatMap(({ topicPartitions }) => topicPartitions);
  return [...new Set(topics.map(({ topicName }) => topicName))];
}
