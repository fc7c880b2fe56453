/** Shared by ConsumerGroupDescribe, ShareGroupDescribe and StreamsGroupDescribe. */
import { Errors, errorCodeOf } from '../../../protocol/errors';
import type { RequestContext } from '../../context';
import type { Services } from '../../services';
import { mapInTurns } from '../../turns';

interface DescribeRequest {
  readonly groupIds: readonly string[];
  readonly includeAuthorizedOperations: boolean;
}

/** What differs between the group types. */
interface Describer<Group> {
  /** Calls the coordinator. May reject with an ApiError. */
  describe(groupId: string): Promise<Group>;
  describeError(groupId: string, errorCode: number, errorMessage?: string): Group;
  /** The topics that the description names. The client must be allowed to describe them all. */
  topicsOf(group: Group): readonly string[];
}

/** It names no topic, because the client may not know that they exist. */
const HAS_DENIED_TOPICS = 'To describe this group, you need DESCRIBE on all of its topics.';

/** Describes each group once, even if the request repeats it. */
export async function describeEach<Group extends { readonly errorCode: number }>(
  { groupIds, includeAuthorizedOperations }: DescribeRequest,
  { session }: RequestContext,
  { clock }: Services,
  { describe, describeError, topicsOf }: Describer<Group>,
): Promise<readonly Group[]> {
  return mapInTurns([...new Set(groupIds)], clock, async (groupId): Promise<Group> => {
    const resource = { type: 'group', name: groupId } as const;
    if (!session.isAllowed('describe', resource)) {
      return describeError(groupId, Errors.GROUP_AUTHORIZATION_FAILED);
    }
    if (groupId === '') return describeError(groupId, Errors.INVALID_GROUP_ID);
    const group = await describe(groupId).catch((error) =>
      describeError(groupId, errorCodeOf(error)),
    );
    if (group.errorCode !== Errors.NONE) return group;
    for (const name of new Set(topicsOf(group))) {
      if (session.isAllowed('describe', { type: 'topic', name })) continue;
      return describeError(groupId, Errors.TOPIC_AUTHORIZATION_FAILED, HAS_DENIED_TOPICS);
    }
    if (!includeAuthorizedOperations) return group;
    return { ...group, authorizedOperations: session.authorizedOperations(resource) };
  });
}
