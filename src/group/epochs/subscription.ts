/** The limits for the topics that members subscribe to. */
import { ApiError, Errors } from '../../protocol/errors';
import type { EpochGroupUpdate } from './update';

/** How many more topics a group may subscribe to than the cluster has. */
const MAX_EXTRA_TOPICS = 10_000;

/**
 * The names as a member stores them: sorted and without duplicates. Each rebalance visits all names
 * of the group, so this throws INVALID_REQUEST if there are too many.
 */
export function checkedTopicNames(
  { group: { subscribedTopics, type }, env, settings }: EpochGroupUpdate,
  names: readonly string[],
): string[] {
  const advice = type === 'consumer' ? ' Subscribe with a regular expression.' : '';
  const size = names.reduce((sum, name) => sum + name.length + 1, 0);
  if (size > settings.get('message.max.bytes')) {
    throw new ApiError(
      Errors.INVALID_REQUEST,
      `The topic names exceed message.max.bytes.${advice}`,
    );
  }
  const limit = env.image.topicIdsByName.size + MAX_EXTRA_TOPICS;
  const added = names.filter((name) => !subscribedTopics.has(name)).length;
  if (added > 0 && subscribedTopics.size + added > limit) {
    throw new ApiError(
      Errors.INVALID_REQUEST,
      `The group subscribes to over ${MAX_EXTRA_TOPICS} topics that do not exist.${advice}`,
    );
  }
  return [...new Set(names)].sort();
}
