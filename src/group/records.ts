/** The records of `__consumer_offsets`. The names of the types and fields are Kafka's. */
import {
  array,
  bigint64,
  bytes,
  int8,
  int16,
  int32,
  int64,
  string,
  struct,
  uint16,
  uuid,
} from '../protocol/schema';
import { type RecordOf, recordTable } from '../state-machine/record-codec';

const GroupKey = { groupId: string };
const MemberKey = { groupId: string, memberId: string };

const MemberMetadata = {
  memberId: string,
  groupInstanceId: string.nullable().since(3).default(null).ignorable(),
  clientId: string,
  clientHost: string,
  rebalanceTimeout: int32.since(1).default(-1).ignorable(),
  sessionTimeout: int32,
  subscription: bytes,
  assignment: bytes,
};

const TopicPartitions = {
  topicId: uuid,
  partitions: array(int32),
  assignmentEpochs: array(int32).nullable().tag(0),
};

const ShareGroupCurrentMemberAssignmentTopicPartitions = {
  topicId: uuid,
  partitions: array(int32),
};

const TopicPartitionsInfo = {
  topicId: uuid,
  topicName: string,
  partitions: array(int32),
};
const TopicInfo = {
  topicId: uuid,
  topicName: string,
};

const Endpoint = {
  host: string,
  port: uint16,
};
const KeyValue = {
  key: string,
  value: string,
};

const TaskIds = {
  subtopologyId: string,
  partitions: array(int32),
};

const StreamsGroupCurrentMemberAssignmentTaskIds = {
  subtopologyId: string,
  partitions: array(int32),
  assignmentEpochs: array(int32).nullable().tag(0),
};

const StreamsGroupTopologyTopicInfo = {
  name: string,
  partitions: int32,
  replicationFactor: int16,
  topicConfigs: array(KeyValue),
};

export const GROUP_RECORDS = recordTable({
  /** The format of the earliest releases. */
  LegacyOffsetCommit: {
    id: 0,
    key: { group: string, topic: string, partition: int32 },
    format: { versions: [0, 0], flexible: 'never', written: 0 },
    value: {
      offset: bigint64,
      metadata: string,
      commitTimestamp: int64,
    },
  },
  /** Only version 1 has an expiration time. Later versions rely on `offsets.retention.minutes`. */
  OffsetCommit: {
    id: 1,
    key: { group: string, topic: string, partition: int32 },
    format: { versions: [0, 4], flexible: 4, written: 4 },
    value: {
      offset: bigint64,
      leaderEpoch: int32.since(3).default(-1).ignorable(),
      metadata: string,
      commitTimestamp: int64,
      expireTimestamp: bigint64.since(1).until(1).default(-1n).ignorable(),
      topicId: uuid.since(4).tag(0).ignorable(),
    },
  },
  GroupMetadata: {
    id: 2,
    key: { group: string },
    format: { versions: [0, 4], flexible: 4, written: 3 },
    value: {
      protocolType: string,
      generation: int32,
      protocol: string.nullable(),
      leader: string.nullable(),
      currentStateTimestamp: int64.since(2).default(-1).ignorable(),
      members: array(MemberMetadata),
    },
  },
  ConsumerGroupMetadata: {
    id: 3,
    key: GroupKey,
    value: {
      epoch: int32,
      metadataHash: bigint64.tag(0).default(0n),
    },
  },
  /** Current releases only write tombstones for it. */
  ConsumerGroupPartitionMetadata: {
    id: 4,
    key: GroupKey,
    value: {
      topics: array({
        topicId: uuid,
        topicName: string,
        numPartitions: int32,
        partitionMetadata: array({
          partition: int32,
          racks: array(string),
        }),
      }),
    },
  },
  ConsumerGroupMemberMetadata: {
    id: 5,
    key: MemberKey,
    value: {
      instanceId: string.nullable(),
      rackId: string.nullable(),
      clientId: string,
      clientHost: string,
      subscribedTopicNames: array(string),
      subscribedTopicRegex: string.nullable(),
      rebalanceTimeoutMs: int32.default(-1),
      serverAssignor: string.nullable(),
      // Kafka's schema has the default `null` instead of `"null"`, which its generator ignores.
      // So null must be written: without the tag, Kafka loads a classic member with no protocols.
      classicMemberMetadata: struct({
        sessionTimeoutMs: int32,
        supportedProtocols: array({
          name: string,
          metadata: bytes,
        }),
      })
        .nullable()
        .tag(0),
    },
  },
  ConsumerGroupTargetAssignmentMetadata: {
    id: 6,
    key: GroupKey,
    value: {
      assignmentEpoch: int32,
      assignmentTimestamp: int64.tag(0).default(0).ignorable(),
    },
  },
  ConsumerGroupTargetAssignmentMember: {
    id: 7,
    key: MemberKey,
    value: {
      topicPartitions: array({
        topicId: uuid,
        partitions: array(int32),
      }),
    },
  },
  ConsumerGroupCurrentMemberAssignment: {
    id: 8,
    key: MemberKey,
    value: {
      memberEpoch: int32,
      previousMemberEpoch: int32,
      state: int8,
      assignedPartitions: array(TopicPartitions),
      partitionsPendingRevocation: array(TopicPartitions),
    },
    repeats: 'assignedPartitions',
  },
  ShareGroupMemberMetadata: {
    id: 10,
    key: MemberKey,
    value: {
      rackId: string.nullable(),
      clientId: string,
      clientHost: string,
      subscribedTopicNames: array(string),
    },
  },
  ShareGroupMetadata: {
    id: 11,
    key: GroupKey,
    value: {
      epoch: int32,
      metadataHash: bigint64,
    },
  },
  ShareGroupTargetAssignmentMetadata: {
    id: 12,
    key: GroupKey,
    value: {
      assignmentEpoch: int32,
      assignmentTimestamp: int64.tag(0).default(0).ignorable(),
    },
  },
  ShareGroupTargetAssignmentMember: {
    id: 13,
    key: MemberKey,
    value: {
      topicPartitions: array({
        topicId: uuid,
        partitions: array(int32),
      }),
    },
  },
  ShareGroupCurrentMemberAssignment: {
    id: 14,
    key: MemberKey,
    value: {
      memberEpoch: int32,
      previousMemberEpoch: int32,
      state: int8,
      assignedPartitions: array(ShareGroupCurrentMemberAssignmentTopicPartitions),
    },
  },
  ShareGroupStatePartitionMetadata: {
    id: 15,
    key: GroupKey,
    value: {
      initializingTopics: array(TopicPartitionsInfo),
      initializedTopics: array(TopicPartitionsInfo),
      deletingTopics: array(TopicInfo),
    },
  },
  ConsumerGroupRegularExpression: {
    id: 16,
    key: { groupId: string, regularExpression: string },
    value: {
      topics: array(string),
      version: int64,
      timestamp: int64,
    },
  },
  StreamsGroupMetadata: {
    id: 17,
    key: GroupKey,
    value: {
      epoch: int32,
      metadataHash: bigint64,
      validatedTopologyEpoch: int32.tag(0).default(-1),
      lastAssignmentConfigs: array(KeyValue).nullable().tag(1),
      storedDescriptionTopologyEpoch: int32.tag(2).default(-1),
      failedDescriptionTopologyEpoch: int32.tag(3).default(-1),
    },
  },
  StreamsGroupMemberMetadata: {
    id: 19,
    key: MemberKey,
    value: {
      instanceId: string.nullable(),
      rackId: string.nullable(),
      clientId: string,
      clientHost: string,
      rebalanceTimeoutMs: int32.default(-1),
      topologyEpoch: int32,
      processId: string,
      userEndpoint: struct(Endpoint).nullable().default(null),
      clientTags: array(KeyValue),
    },
  },
  StreamsGroupTargetAssignmentMetadata: {
    id: 20,
    key: GroupKey,
    value: {
      assignmentEpoch: int32,
      assignmentTimestamp: int64.tag(0).default(0).ignorable(),
    },
  },
  StreamsGroupTargetAssignmentMember: {
    id: 21,
    key: MemberKey,
    value: {
      activeTasks: array(TaskIds),
      standbyTasks: array(TaskIds),
      warmupTasks: array(TaskIds),
    },
  },
  StreamsGroupCurrentMemberAssignment: {
    id: 22,
    key: MemberKey,
    value: {
      memberEpoch: int32,
      previousMemberEpoch: int32,
      state: int8,
      activeTasks: array(StreamsGroupCurrentMemberAssignmentTaskIds),
      standbyTasks: array(StreamsGroupCurrentMemberAssignmentTaskIds),
      warmupTasks: array(StreamsGroupCurrentMemberAssignmentTaskIds),
      activeTasksPendingRevocation: array(StreamsGroupCurrentMemberAssignmentTaskIds),
      standbyTasksPendingRevocation: array(StreamsGroupCurrentMemberAssignmentTaskIds),
      warmupTasksPendingRevocation: array(StreamsGroupCurrentMemberAssignmentTaskIds),
    },
  },
  StreamsGroupTopology: {
    id: 23,
    key: GroupKey,
    value: {
      epoch: int32,
      subtopologies: array({
        subtopologyId: string,
        sourceTopics: array(string),
        sourceTopicRegex: array(string),
        stateChangelogTopics: array(StreamsGroupTopologyTopicInfo),
        repartitionSinkTopics: array(string),
        repartitionSourceTopics: array(StreamsGroupTopologyTopicInfo),
        copartitionGroups: array({
          sourceTopics: array(int16),
          sourceTopicRegex: array(int16),
          repartitionSourceTopics: array(int16),
        }),
      }),
    },
  },
});

/** A value of null is a tombstone. */
export type GroupRecord = RecordOf<typeof GROUP_RECORDS>;
