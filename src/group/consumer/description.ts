/** A consumer group as ConsumerGroupDescribe shows it. */
import type { MetadataImage } from '../../metadata/image/image';
import type { ResponseDraft } from '../../protocol/api';
import type { ConsumerGroupDescribe } from '../../protocol/apis/consumer-group-describe';
import { Errors } from '../../protocol/errors';
import type { Element } from '../../protocol/schema';
import { withNames } from '../epochs/partitions';
import type { ConsumerGroup } from './group';
import { allOwned } from './member';

export type DescribedConsumerGroup = Element<ResponseDraft<typeof ConsumerGroupDescribe>['groups']>;

/** KIP-1099. */
const MEMBER_TYPES = { classic: 0, consumer: 1 };

export function describeGroup(
  group: ConsumerGroup,
  assignorName: string,
  image: MetadataImage,
): DescribedConsumerGroup {
  const members = group.members.values().map((member) => {
    const assignment = group.assignmentOf(member.memberId);
    return {
      memberId: member.memberId,
      instanceId: member.instanceId,
      rackId: member.rackId,
      memberEpoch: assignment.memberEpoch,
      clientId: member.clientId,
      clientHost: member.clientHost,
      subscribedTopicNames: member.subscribedTopicNames,
      subscribedTopicRegex: member.subscribedTopicRegex,
      // The member still reads the partitions that it must revoke, until it confirms that.
      assignment: { topicPartitions: withNames(allOwned(assignment), image) },
      targetAssignment: { topicPartitions: withNames(group.targetOf(member.memberId), image) },
      memberType: member.classicMemberMetadata ? MEMBER_TYPES.classic : MEMBER_TYPES.consumer,
    };
  });
  const { groupId, state: groupState, epoch: groupEpoch, assignmentEpoch } = group;
  return {
    errorCode: Errors.NONE,
    groupId,
    groupState,
    groupEpoch,
    assignmentEpoch,
    assignorName,
    members,
  };
}
