import { api } from '../api';
import { array, bool, int8, int16, int32, string, struct, truncatedString } from '../schema';
import {
  Endpoint,
  KeyValue,
  TaskIds,
  TaskOffset,
  TopicInfo,
  TopologyDescription,
} from './shared/streams';

const Assignment = {
  activeTasks: array(TaskIds),
  standbyTasks: array(TaskIds),
  warmupTasks: array(TaskIds),
};

/** Describes streams groups (KIP-1071). */
export const StreamsGroupDescribe = api({
  key: 89,
  name: 'StreamsGroupDescribe',
  versions: [0, 1],
  flexible: 0,
  served: [0, 1],
  listeners: ['broker'],
  request: () => ({
    groupIds: array(string),
    includeAuthorizedOperations: bool,
    includeTopologyDescription: bool.since(1).default(false),
  }),
  response: () => ({
    throttleTimeMs: int32.default(0),
    groups: array({
      errorCode: int16,
      errorMessage: truncatedString.nullable().default(null),
      groupId: string,
      groupState: string,
      groupEpoch: int32,
      assignmentEpoch: int32,
      topology: struct({
        epoch: int32,
        subtopologies: array({
          subtopologyId: string,
          sourceTopics: array(string),
          repartitionSinkTopics: array(string),
          stateChangelogTopics: array(TopicInfo),
          repartitionSourceTopics: array(TopicInfo),
        })
          .nullable()
          .default(null),
      })
        .nullable()
        .default(null),
      members: array({
        memberId: string,
        memberEpoch: int32,
        instanceId: string.nullable().default(null),
        rackId: string.nullable().default(null),
        clientId: string,
        clientHost: string,
        topologyEpoch: int32,
        processId: string,
        userEndpoint: struct(Endpoint).nullable().default(null),
        clientTags: array(KeyValue),
        taskOffsets: array(TaskOffset),
        taskEndOffsets: array(TaskOffset),
        assignment: struct(Assignment),
        targetAssignment: struct(Assignment),
        isClassic: bool,
      }),
      authorizedOperations: int32.default(-0x80000000),
      topologyDescription: struct(TopologyDescription).nullable().since(1).default(null),
      topologyDescriptionStatus: int8.since(1).default(0),
      assignorName: string.nullable().since(1).default(null).ignorable(),
    }),
  }),
  errorResponse: ({ groupIds }, errorCode, _version, message) => ({
    groups: groupIds.map((groupId) => ({
      errorCode,
      errorMessage: message,
      groupId,
      groupState: '',
      groupEpoch: 0,
      assignmentEpoch: 0,
      members: [],
    })),
  }),
});
