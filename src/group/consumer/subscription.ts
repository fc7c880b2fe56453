/** What the members of a consumer group subscribe to. Each change raises the group epoch. */
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { ApiError, Errors } from '../../protocol/errors';
import type { Member } from './member';
import { areSame } from './partitions';
import { epochRecord, memberRecord, targetEpochRecord } from './record';
import { forgetRegexIfUnused } from './regex';
import { NO_SOFT_STATE } from './soft-state';
import { assignorOf, topicsToAssign } from './target-assignment';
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
    update.cause ??= { member, reason: isNew ? 'member joined' : `member changed its ${change}` };
  };
  if (hasNewSubscription) rebalanceFor('subscription');
  else if (assignor !== assignorOf(update)) rebalanceFor('assignor');
  else if (before.rackId !== member.rackId) rebalanceFor('rack');
  return hasNewSubscription;
}

/** Raises the group epoch if the update has a cause, or if the subscribed topics have changed. */
export function updateEpoch(update: ConsumerGroupUpdate): void {
  const { groupId, cause, now } = update;
  if (cause === undefined && !hasNewMetadata(update)) return;
  update.changeSoft({ checkedImage: now.image });
  const metadataHash = metadataHashOf(update);
  if (cause === undefined && metadataHash === update.group.metadataHash) return;
  const epoch = update.group.epoch + 1;
  update.write(epochRecord(groupId, { epoch, metadataHash }));
  const reason = "the subscribed topics or the group's assignor changed";
  update.reportRebalance(cause ?? { reason }, { epoch });
  update.cause = undefined;
  if (update.group.members.size > 0) return;
  // There is nothing to compute, and the next member need not wait for its partitions.
  update.write(targetEpochRecord(groupId, { assignmentEpoch: epoch, assignmentTimestamp: 0 }));
  update.changeSoft(NO_SOFT_STATE);
}

/**
 * Changes when anything but the members requires a new assignment. Kafka uses another function,
 * so a group that moves between Kafka and ottla gets a new epoch.
 */
export function metadataHashOf(update: ConsumerGroupUpdate): bigint {
  const topics = topicsToAssign(update);
  if (topics.length === 0) return 0n;
  const text = JSON.stringify([assignorOf(update), topics]);
  return createHash('sha256').update(text).digest().readBigInt64BE();
}

/** Successive images share the parts that did not change. */
function hasNewMetadata({ soft: { checkedImage }, now: { image } }: ConsumerGroupUpdate): boolean {
  return (
    checkedImage?.topicsById !== image.topicsById ||
    checkedImage.brokers !== image.brokers ||
    checkedImage.overridesByResource !== image.overridesByResource
  );
}
