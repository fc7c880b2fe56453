/** Types and constants that all modules use for ids, offsets and epochs. */

/** The position of a record in its partition. */
export type Offset = number;
/** Increases with each leader election of a partition or of the quorum; -1 means unknown. */
export type LeaderEpoch = number;
/** The id of a broker or controller. */
export type NodeId = number;
/** The offset of a broker's registration record. It changes with each restart. */
export type BrokerEpoch = number;
/** The controller assigns these ids in blocks; -1 means none. */
export type ProducerId = number;
export type ProducerEpoch = number;
/** 16 bytes in Kafka's text format: 22 characters of base64url without padding. */
export type Uuid = string;

export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** The uuid of zero bytes means "none" in the protocol. */
export const ZERO_UUID: Uuid = 'AAAAAAAAAAAAAAAAAAAAAA';
/** Log directories contain the topic name, and most file systems limit names to 255 characters. */
export const MAX_TOPIC_LENGTH = 249;
export const METADATA_TOPIC = '__cluster_metadata';
/** Its only partition, which is also the name of its directory. */
export const METADATA_PARTITION = `${METADATA_TOPIC}-0`;
export const METADATA_TOPIC_ID: Uuid = 'AAAAAAAAAAAAAAAAAAAAAQ';

/** The logs of the coordinators of groups, transactions and share partitions. */
export const OFFSETS_TOPIC = '__consumer_offsets';
export const TRANSACTIONS_TOPIC = '__transaction_state';
export const SHARE_STATE_TOPIC = '__share_group_state';
/** The log of a schema registry. For Kafka, it is a topic like any other. */
export const SCHEMAS_TOPIC = '_schemas';
/** Its replication factor, if the cluster has that many brokers. */
export const SCHEMAS_REPLICAS = 3;

const INTERNAL_TOPICS = new Set([OFFSETS_TOPIC, TRANSACTIONS_TOPIC, SHARE_STATE_TOPIC]);

/** Clients may read internal topics, but not write to them or delete their records. */
export const isInternalTopic = (topic: string): boolean => INTERNAL_TOPICS.has(topic);

/** The topics that hold no data of a test. A reset neither deletes nor saves them. */
export const isSystemTopic = (topic: string): boolean =>
  isInternalTopic(topic) || topic === SCHEMAS_TOPIC;
