/** The subscriptions of a consumer group's members. Each change raises the group epoch. */
import { isDeepStrictEqual } from 'node:util';
import { areSame } from '../epochs/partitions';
import { assignorOf } from './assignment-input';
import type { Member } from './member';
import { memberRecord } from './record';
import { removeRegexIfUnused } from './regex';
import type { ConsumerGroupUpdate } from './update';

/** Stores the member if it is new or differs from `before`. Returns whether its topics changed. */
export function updateMember(update: ConsumerGroupUpdate, before: Member, member: Member): boolean {
  const isNew = !update.group.members.has(member.memberId);
  if (!isNew && isUnchanged(before, member)) return false;
  const assignor = assignorOf(update);
  update.write(memberRecord(update.groupId, member.memberId, member));
  removeRegexIfUnused(update, before.subscribedTopicRegex);
  const regex = member.subscribedTopicRegex ?? '';
  const hasNewNames = !areSame(before.subscribedTopicNames, member.subscribedTopicNames);
  const hasNewRegex = (before.subscribedTopicRegex ?? '') !== regex;
  // Kafka raises the epoch for a new expression only when it has found its topics.
  const isUnresolved = regex !== '' && !update.group.regexTopics.has(regex);
  const waitsForSearch = isUnresolved && !update.settings.isLenient('regex-at-once');
  const rebalanceFor = (change: string): void => {
    update.cause ??= isNew
      ? { kind: 'member_joined', member, reason: 'member joined' }
      : { kind: 'member_changed', member, reason: `member changed its ${change}` };
  };
  if (hasNewNames || (hasNewRegex && !waitsForSearch)) rebalanceFor('subscription');
  else if (assignor !== assignorOf(update)) rebalanceFor('assignor');
  else if (before.rackId !== member.rackId) rebalanceFor('rack');
  return hasNewNames || hasNewRegex;
}

/** Most heartbeats repeat no field. Then all values are identical, which is cheap to check. */
function isUnchanged(before: Member, member: Member): boolean {
  for (const name in member) {
    const field = name as keyof Member;
    if (before[field] !== member[field]) return isDeepStrictEqual(before, member);
  }
  return true;
}
