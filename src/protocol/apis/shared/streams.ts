/** The structs that the APIs of streams groups have in common (KIP-1071). */
import { array, bigint64, int8, int16, int32, string, struct, uint16 } from '../../schema';

export const KeyValue = {
  key: string,
  value: string,
};
export const TopicInfo = {
  name: string,
  partitions: int32,
  replicationFactor: int16,
  topicConfigs: array(KeyValue),
};
export const Endpoint = {
  host: string,
  port: uint16,
};
export const TaskOffset = {
  subtopologyId: string,
  partition: int32,
  offset: bigint64,
};
export const TaskIds = {
  subtopologyId: string,
  partitions: array(int32),
};
const TopologyDescriptionNode = {
  name: string,
  nodeType: int8,
  sourceTopics: array(string),
  sinkTopic: string.nullable().default(null),
  stores: array(string),
  successors: array(string),
};
const TopologyDescriptionSubtopology = {
  subtopologyId: string,
  nodes: array(TopologyDescriptionNode),
};
const TopologyDescriptionGlobalStore = {
  source: struct(TopologyDescriptionNode),
  processor: struct(TopologyDescriptionNode),
};
export const TopologyDescription = {
  subtopologies: array(TopologyDescriptionSubtopology),
  globalStores: array(TopologyDescriptionGlobalStore),
};
