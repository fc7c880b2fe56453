/** What the most common client errors mean, and what to do. */
import type { ErrorName } from '../../../src/protocol/errors';

const NEEDS_ACL = 'The ACLs do not allow this. The denied operation says which ACL is needed.';
const MOVED =
  'The client retries automatically. If this persists, check that all nodes are running.';
const KICKED_OUT =
  'This member was removed from the group. ' +
  'Poll more often, or raise max.poll.interval.ms and session.timeout.ms.';
const NEW_SESSION =
  'The share session has ended, and its records were released. The client opens a new one.';
const FENCED =
  'A newer producer has the same transactional.id, or the transaction timed out. ' +
  'Give each producer its own id.';

const MEANINGS: Readonly<Partial<Record<ErrorName, string>>> = {
  UNKNOWN_TOPIC_OR_PARTITION:
    'The topic or partition did not exist. Check the name, or create the topic.',
  UNKNOWN_TOPIC_ID:
    'The topic was deleted. The client finds a new one with that name automatically.',
  INVALID_TOPIC_EXCEPTION:
    'The name is not valid, or the topic is internal. ' +
    "Use at most 249 letters, digits, '.', '_' and '-'.",
  TOPIC_ALREADY_EXISTS: 'The topic exists. The client can use it, or must delete it first.',
  OFFSET_OUT_OF_RANGE:
    'The offset is out of range. auto.offset.reset decides where the consumer continues.',
  MESSAGE_TOO_LARGE:
    'The batch is too large. Send less data, or raise max.message.bytes of the topic.',
  INVALID_RECORD:
    'The broker rejected a record, for example one without a key in a compacted topic.',
  CORRUPT_MESSAGE: 'The batch is corrupt. Check the client and its compression library.',
  NOT_ENOUGH_REPLICAS:
    'Too few replicas are in sync. Start the missing brokers, or lower min.insync.replicas.',
  LEADER_NOT_AVAILABLE: `The partition had no leader. ${MOVED}`,
  NOT_LEADER_OR_FOLLOWER: `This broker does not lead the partition. ${MOVED}`,
  NOT_COORDINATOR: `Another broker is the coordinator. ${MOVED}`,
  COORDINATOR_NOT_AVAILABLE: `There was no coordinator yet. ${MOVED}`,
  COORDINATOR_LOAD_IN_PROGRESS: `The coordinator was still loading. ${MOVED}`,
  REQUEST_TIMED_OUT: 'The broker could not finish in time. Check that all nodes are running.',
  UNKNOWN_MEMBER_ID: KICKED_OUT,
  ILLEGAL_GENERATION: KICKED_OUT,
  FENCED_MEMBER_EPOCH: KICKED_OUT,
  FENCED_INSTANCE_ID: 'Another member has the same group.instance.id. Give each its own.',
  INCONSISTENT_GROUP_PROTOCOL:
    'The members have no assignor in common. Give all the same partition.assignment.strategy.',
  INVALID_SESSION_TIMEOUT:
    'Keep session.timeout.ms between group.min.session.timeout.ms and ' +
    'group.max.session.timeout.ms.',
  GROUP_ID_NOT_FOUND: 'The group does not exist, or a group of another type has this id.',
  INVALID_RECORD_STATE:
    'The member no longer held the record, so it can be delivered again. ' +
    'Acknowledge sooner, renew the lock, or raise share.record.lock.duration.ms of the group.',
  SHARE_SESSION_NOT_FOUND: NEW_SESSION,
  INVALID_SHARE_SESSION_EPOCH: NEW_SESSION,
  SHARE_SESSION_LIMIT_REACHED:
    'The broker has too many share consumers. Raise group.share.max.share.sessions.',
  STREAMS_INVALID_TOPOLOGY: "The broker rejected the topology. The client's log has the reason.",
  PRODUCER_FENCED: FENCED,
  INVALID_PRODUCER_EPOCH: FENCED,
  OUT_OF_ORDER_SEQUENCE_NUMBER: 'An earlier batch of this producer is missing. Check its errors.',
  SASL_AUTHENTICATION_FAILED: 'The login failed. Check the user name and the password.',
  UNSUPPORTED_SASL_MECHANISM: 'The listener does not offer this mechanism. Check sasl.mechanism.',
  TOPIC_AUTHORIZATION_FAILED: NEEDS_ACL,
  GROUP_AUTHORIZATION_FAILED: NEEDS_ACL,
  CLUSTER_AUTHORIZATION_FAILED: NEEDS_ACL,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: NEEDS_ACL,
};

export const meaningOf = (error: string): string =>
  MEANINGS[error as ErrorName] ?? "The client's log may have the broker's message about it.";
