/**
 * StreamsGroupDescribe 0–1: the topologies and members of streams groups, with their current and
 * target tasks (KIP-1071). Version 1 adds the assignor and the topology description (KIP-1331).
 */
import { type DescribedStreamsGroup, describeError } from '../../../group/streams/description';
import { topicsOf } from '../../../group/streams/topology';
import type { StreamsGroupDescribe } from '../../../protocol/apis/streams-group-describe';
import { Errors, errorCodeOf } from '../../../protocol/errors';
import type { Handler } from '../../handler';
import { mapInTurns } from '../../turns';

const DESCRIPTION_STATUS = { notRequested: 0, notStored: 1 };

export const streamsGroupDescribe: Handler<typeof StreamsGroupDescribe>['handle'] = async (
  request,
  { session },
  services,
) => {
  const describe = async (groupId: string): Promise<DescribedStreamsGroup> => {
    const resource = { type: 'group', name: groupId } as const;
    if (!session.isAllowed('describe', resource)) {
      return describeError(groupId, Errors.GROUP_AUTHORIZATION_FAILED);
    }
    if (groupId === '') return describeError(groupId, Errors.INVALID_GROUP_ID);
    const group = await services.groups
      .request<DescribedStreamsGroup>(groupId, (all, ticket, now) =>
        all.streams.describe(groupId, ticket, now),
      )
      .catch((error) => describeError(groupId, errorCodeOf(error)));
    if (group.errorCode !== Errors.NONE) return group;
    const topics = topicsOf(group.topology?.subtopologies ?? []);
    if (topics.some((name) => !session.isAllowed('describe', { type: 'topic', name }))) {
      const message =
        'The described group uses topics that the client is not authorized to describe.';
      return describeError(groupId, Errors.TOPIC_AUTHORIZATION_FAILED, message);
    }
    return {
      ...group,
      authorizedOperations: request.includeAuthorizedOperations
        ? session.authorizedOperations(resource)
        : undefined,
      topologyDescriptionStatus:
        DESCRIPTION_STATUS[request.includeTopologyDescription ? 'notStored' : 'notRequested'],
    };
  };
  return { groups: await mapInTurns([...new Set(request.groupIds)], services.clock, describe) };
};
