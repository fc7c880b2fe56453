/**
 * ConsumerGroupDescribe 0–1: the members of consumer groups, with their current and target
 * assignments (KIP-848). Version 1 adds the protocol of each member (KIP-1099).
 */
import type { DescribedConsumerGroup } from '../../../group/consumer/description';
import { describeError } from '../../../group/epochs/describe-error';
import { ConsumerGroupDescribe } from '../../../protocol/apis/consumer-group-describe';
import { ApiError, Errors } from '../../../protocol/errors';
import { serve } from '../../handler';
import { consumerProtocolProblem } from './consumer-protocol';
import { describeEach } from './describe-each';

export const consumerGroupDescribe = serve({
  api: ConsumerGroupDescribe,
  checks: {
    'DESCRIBE on the group': 'GROUP_AUTHORIZATION_FAILED for the group',
    'DESCRIBE on each assigned topic': 'TOPIC_AUTHORIZATION_FAILED for the group',
  },
  async handle(request, context, services) {
    const problem = consumerProtocolProblem(services);
    // Admin clients then use DescribeGroups.
    if (problem !== undefined) throw new ApiError(Errors.UNSUPPORTED_VERSION, problem);
    const groups = await describeEach<DescribedConsumerGroup>(request, context, services, {
      describe: (groupId) =>
        services.groups.request(groupId, (all, ticket, now) =>
          all.consumer.describe(groupId, ticket, now),
        ),
      describeError,
      topicsOf: ({ members }) =>
        members
          .flatMap(({ assignment, targetAssignment }) => [assignment, targetAssignment])
          .flatMap(({ topicPartitions }) => topicPartitions.map(({ topicName }) => topicName)),
    });
    if (request.includeLastRebalance) return { groups };
    return { groups: groups.map((group) => ({ ...group, lastRebalance: null })) };
  },
});
