/** What the members of a consumer group subscribe to. Each change raises the group epoch. */
import { isDeepStrictEqual } from 'node:util';
import { ApiError, Errors } from '../../protocol/errors';
import { areSame } from '../epochs/partitions';
import { assignorOf } from './assignment-input';
import type { Member } from './member';
import { memberRecord } from './record';
import { forgetRegexIfUnused } from './regex';
import type { ConsumerGroupUpdate } from './update';

/** How many more topics a group may subscribe to than the cluster has. */
const MAX_EXTRA_TOPICS = 10_000;

/**
 * The names as a member stores them: sorted and without duplicates. Each rebalance visits all names
 * of the group, so this throws INVALID_REQUEST if there are too many.
 */
export function checkedTopicNames(
  { group: { subscribedTopics }, now, settings }: ConsumerGroupUpdate,
  names: readonly string[],
): string[] {
  const size = names.reduce((sum, name) => sum + name.length + 1, 0);
  if (size > settings.get('message.max.bytes')) {
    throw new ApiError(
      Errors.INVALID_REQUEST,
      'The topic names exceed message.max.bytes. Subscribe with a regular expression.',
    );
  }
  const limit = now.image.topicIdsByName.size + MAX_EXTRA_TOPICS;
  const added = names.filter((name) => !subscribedTopics.has(name)).length;
  if (added > 0 && subscribedTopics.size + added > limit) {
    throw new ApiError(
      Errors.INVALID_REQUEST,
      `The group subscribes to over ${MAX_EXTRA_TOPICS} topics that do not exist. ` +
        'Use a regular expression.',
    );
  }
  return [...new Set(names)].sort();
}

/** Stores the member if it is new or differs from `before`. Returns whether its topics changed. */
export function updateMember(update: ConsumerGroupUpdate, before: Member, member: Member): boolean {
  const isNew = !update.group.members.has(member.memberId);
  if (!isNew && isDeepStrictEqual(before, member)) return false;
  const assignor = assignorOf(update);
  update.write(memberRecord(update.groupId, member.memberId, member));
  forgetRegexIfUnused(update, before.subscribedTopicRegex);
  const hasNewSubscription =
    !areSame(before.subscribedTopicNames, member.subscribedTopicNames) ||
    (before.subscribedTopicRegex ?? '') !== (member.subscribedTopicRegex ?? '');
  const rebalanceFor = (change: string): void => {
    update.cause ??= isNew
      ? { kind: 'member_joined', member, reason: 'member joined' }
      : { kind: 'member_changed', member, reason: `member changed its ${change}` };
  };
  if (hasNewSubscription) rebalanceFor('subscription');
  else if (assignor !== assignorOf(update)) rebalanceFor('assignor');
  else if (before.rackId !== member.rackId) rebalanceFor('rack');
  return hasNewSubscription;
}
