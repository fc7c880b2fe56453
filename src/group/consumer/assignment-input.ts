/** Builds the assignor's input for a consumer group. */

import type { MetadataImage } from '../../metadata/image/image';
import type { Topic } from '../../metadata/image/topics';
import { assignorNames } from '../../settings/group-settings';
import { hashOf } from '../epochs/target-assignment';
import type { EpochGroupUpdate } from '../epochs/update';
import {
  type AssignorInput,
  type AssignorTopic,
  type ReplicaRacks,
  racksOf,
} from './assignors/input';
import type { ConsumerGroup } from './group';
import type { Member } from './member';

type Update = EpochGroupUpdate<ConsumerGroup>;

/** The assignor that most members request, or else the group's, or else the broker's first. */
export function assignorOf({ group, config, settings }: Update): string {
  const votes = (name: string): number => group.assignors.get(name) ?? 0;
  const isBetter = (name: string, best: string): boolean =>
    votes(name) === votes(best) ? name === config.assignor : votes(name) > votes(best);
  const names = assignorNames(settings.get('group.consumer.assignors'));
  return names.reduce((best, name) => (isBetter(name, best) ? name : best));
}

interface Placement {
  readonly racks: ReplicaRacks;
  readonly hash: string;
}

const NO_PLACEMENT: Placement = { racks: racksOf([]), hash: '' };

/** Images are immutable and share what did not change. So an entry is never out of date. */
const placements = new WeakMap<MetadataImage['brokers'], WeakMap<Topic, Placement>>();

function placementOf(topic: Topic, image: MetadataImage): Placement {
  const byTopic = placements.get(image.brokers) ?? new WeakMap<Topic, Placement>();
  const known = byTopic.get(topic);
  if (known !== undefined) return known;
  const byPartition = Array.from(topic.partitions, ({ replicas }) =>
    replicas.flatMap((id) => image.broker(id)?.rack ?? []).sort(),
  );
  const placement = { racks: racksOf(byPartition), hash: String(hashOf(byPartition)) };
  placements.set(image.brokers, byTopic.set(topic, placement));
  return placement;
}

/** The subscribed topics that exist, in the order of their names. */
export function topicsToAssign({ group, env: { image } }: Update): (AssignorTopic & Placement)[] {
  const topics = group.subscribedTopics
    .keys()
    .sort()
    .flatMap((name) => image.topicByName(name) ?? []);
  return topics.map((topic) => {
    const { racks, hash } = group.racks.size === 0 ? NO_PLACEMENT : placementOf(topic, image);
    return { id: topic.id, name: topic.name, partitionCount: topic.partitions.length, racks, hash };
  });
}

/** The members are in the order of their ids, because that of their records changes over time. */
export function assignorInput(update: Update): AssignorInput {
  const { group } = update;
  const subscriptions = new Map<string, ReadonlySet<string>>();
  const sharedTopicsOf = (member: Member): ReadonlySet<string> => {
    const key = JSON.stringify([member.subscribedTopicRegex, member.subscribedTopicNames]);
    const topics = subscriptions.get(key) ?? group.topicsOf(member);
    subscriptions.set(key, topics);
    return topics;
  };
  const members = group.members
    .keys()
    .sort()
    .map((memberId) => {
      const member = group.members.get(memberId) as Member;
      const { instanceId, rackId } = member;
      const target = group.targets.get(memberId);
      return { memberId, instanceId, rackId, topics: sharedTopicsOf(member), target };
    });
  const assignor = assignorOf(update);
  return { assignor, topics: topicsToAssign(update), members, vacated: group.vacated() };
}

export function metadataHashOf(update: Update): bigint {
  const topics = topicsToAssign(update).map((one) => [one.id, one.partitionCount, one.hash]);
  return topics.length === 0 ? 0n : hashOf([assignorOf(update), topics]);
}
