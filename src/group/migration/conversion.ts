/** Converts between the bytes of classic consumers and the values of a consumer group. */
import type { MetadataImage } from '../../metadata/image/image';
import {
  type ConsumerAssignment,
  decodeSubscription,
  encodeAssignment,
} from '../../protocol/consumer-protocol';
import { ConsumerProtocolAssignment } from '../../protocol/messages';
import type { Settings } from '../../settings/settings';
import type { ClassicMember } from '../classic/group';
import { type Member, newMember } from '../consumer/member';
import type { ConsumerGroupUpdate } from '../consumer/update';
import { type PartitionList, withNames } from '../epochs/partitions';
import { checkedTopicNames } from '../epochs/subscription';

export function policyAllows(settings: Settings, direction: 'upgrade' | 'downgrade'): boolean {
  const policy = settings.get('group.consumer.migration.policy').toLowerCase();
  return policy === direction || policy === 'bidirectional';
}

type JoinedMember = Pick<
  ClassicMember,
  | 'memberId'
  | 'groupInstanceId'
  | 'clientId'
  | 'clientHost'
  | 'rebalanceTimeoutMs'
  | 'sessionTimeoutMs'
  | 'protocols'
>;

/**
 * `owned`: the partitions that the client kept when it joined (KIP-429). Throws
 * MalformedFrameError if its metadata is not a subscription, and an ApiError if it is too large.
 */
export function consumerMemberOf(
  update: ConsumerGroupUpdate,
  classic: JoinedMember,
): { readonly member: Member; readonly owned: PartitionList } {
  const { clientId, clientHost, rebalanceTimeoutMs, sessionTimeoutMs, protocols } = classic;
  const subscription = decodeSubscription(protocols[0]?.metadata ?? Buffer.alloc(0));
  const member = {
    ...newMember(classic.memberId),
    instanceId: classic.groupInstanceId,
    rackId: subscription.rackId || null,
    clientId,
    clientHost,
    subscribedTopicNames: checkedTopicNames(update, subscription.topics),
    rebalanceTimeoutMs,
    classicMemberMetadata: { sessionTimeoutMs, supportedProtocols: protocols },
  };
  return { member, owned: withIds(subscription.ownedPartitions, update.env.image) };
}

/** In the member's order of preference. Empty for a member of the consumer protocol. */
export const protocolsOf = (member: Member): ClassicMember['protocols'] =>
  member.classicMemberMetadata?.supportedProtocols ?? [];

/** Omits topics and partitions that do not exist. */
export const withIds = (
  topics: ConsumerAssignment['assignedPartitions'],
  image: MetadataImage,
): PartitionList =>
  topics.flatMap(({ topic, partitions }) => {
    const known = image.topicByName(topic);
    if (known === undefined) return [];
    const exists = (index: number): boolean => index >= 0 && index < known.partitions.length;
    return [{ topicId: known.id, partitions: partitions.filter(exists) }];
  });

/** Uses the version of the member's subscription, which the client is known to support. */
export function classicAssignment(
  member: Member,
  list: PartitionList,
  image: MetadataImage,
): Buffer {
  const assignedPartitions = withNames(list, image).map(({ topicName, partitions }) => ({
    topic: topicName,
    partitions,
  }));
  const version = protocolsOf(member)[0]?.metadata.readInt16BE(0) ?? 0;
  return encodeAssignment(
    { assignedPartitions },
    Math.min(version, ConsumerProtocolAssignment.versions[1]),
  );
}
