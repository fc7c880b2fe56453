/** What the target assignment of a consumer group depends on. */

import { assignorNames } from '../../settings/group-settings';
import { hashOf } from '../epochs/target-assignment';
import type { EpochGroupUpdate } from '../epochs/update';
import { type AssignorInput, type AssignorTopic, inputOf } from './assignors/input';
import type { ConsumerGroup } from './group';

type Update = EpochGroupUpdate<ConsumerGroup>;

/** The assignor that most members ask for, else that of the group, else the broker's first. */
export function assignorOf({ group, config, settings }: Update): string {
  const votes = (name: string): number => group.assignors.get(name) ?? 0;
  const isBetter = (name: string, best: string): boolean =>
    votes(name) === votes(best) ? name === config.assignor : votes(name) > votes(best);
  const names = assignorNames(settings.get('group.consumer.assignors'));
  return names.reduce((best, name) => (isBetter(name, best) ? name : best));
}

/** The subscribed topics that exist, in the order of their names. */
export function topicsToAssign({ group, now: { image } }: Update): AssignorTopic[] {
  const racksOf = (replicas: readonly number[]): string[] =>
    replicas.flatMap((id) => image.broker(id)?.rack ?? []).sort();
  const topics = group.subscribedTopics
    .keys()
    .sort()
    .flatMap((name) => image.topicByName(name) ?? []);
  return topics.map(({ id, name, partitions }) => ({
    id,
    name,
    partitionCount: partitions.length,
    racks: group.racks.size === 0 ? [] : Array.from(partitions, (one) => racksOf(one.replicas)),
  }));
}

export function assignorInput(update: Update): AssignorInput {
  const { group } = update;
  const subscriptions = new Map<string, ReadonlySet<string>>();
  const members = group.members.values().map((member) => {
    const { memberId, instanceId, rackId } = member;
    const key = JSON.stringify([member.subscribedTopicRegex, member.subscribedTopicNames]);
    const topics = subscriptions.get(key) ?? group.topicsOf(member);
    subscriptions.set(key, topics);
    return { memberId, instanceId, rackId, topics, target: group.targets.get(memberId) };
  });
  return inputOf(assignorOf(update), topicsToAssign(update), members);
}

/** The work grows with the partitions, and with the pairs of members and topics. */
export function sizeOf({ topics, members }: AssignorInput): number {
  return topics.reduce((size, { partitionCount }) => size + partitionCount + members.length, 0);
}

export function metadataHashOf(update: Update): bigint {
  const topics = topicsToAssign(update);
  return topics.length === 0 ? 0n : hashOf([assignorOf(update), topics]);
}
