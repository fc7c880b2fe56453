/**
 * StreamsGroupDescribe 0–1: the topologies and members of streams groups, with their current and
 * target tasks (KIP-1071). Version 1 adds the assignor and the topology description (KIP-1331).
 */
import { type DescribedStreamsGroup, describeError } from '../../../group/streams/description';
import { topicsOf } from '../../../group/streams/topology';
import type { StreamsGroupDescribe } from '../../../protocol/apis/streams-group-describe';
import { Errors } from '../../../protocol/errors';
import type { Handler } from '../../handler';
import { describeEach } from '../groups/describe-each';

const DESCRIPTION_STATUS = { notRequested: 0, notStored: 1 };

export const streamsGroupDescribe: Handler<typeof StreamsGroupDescribe>['handle'] = async (
  request,
  context,
  services,
) => {
  const groups = await describeEach<DescribedStreamsGroup>(request, context, services, {
    describe: (groupId) =>
      services.groups.request(groupId, (all, ticket, now) =>
        all.streams.describe(groupId, ticket, now),
      ),
    describeError,
    topicsOf: ({ topology }) => topicsOf(topology?.subtopologies ?? []),
  });
  const topologyDescriptionStatus =
    DESCRIPTION_STATUS[request.includeTopologyDescription ? 'notStored' : 'notRequested'];
  return {
    groups: groups.map((group) =>
      group.errorCode === Errors.NONE ? { ...group, topologyDescriptionStatus } : group,
    ),
  };
};
