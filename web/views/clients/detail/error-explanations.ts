/**
 * Explains the Kafka errors that clients get most often. A client's detail pane shows these
 * sentences next to its failed requests.
 */
import type { ErrorName } from '../../../../src/protocol/errors';

const DENIED_BY_ACLS = 'The ACLs do not allow this. The denied operation says which ACL is needed.';
const RETRY_ADVICE =
  'The client retries automatically. If this persists, check that all nodes are running.';
const MEMBER_REMOVED =
  'This member was removed from the group. ' +
  'Poll more often, or raise max.poll.interval.ms and session.timeout.ms.';
const SHARE_SESSION_ENDED =
  'The share session has ended, and its records were released. The client opens a new one.';
const PRODUCER_REPLACED =
  'A newer producer has the same transactional.id, or the transaction timed out. ' +
  'Give each producer its own id.';
const FALLBACK_ADVICE = "The client's log may have the broker's message about it.";

const EXPLANATIONS: Readonly<Record<string, string>> = {
  // Topics and records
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

  // Availability
  NOT_ENOUGH_REPLICAS:
    'Too few replicas are in sync. Start the missing brokers, or lower min.insync.replicas.',
  LEADER_NOT_AVAILABLE: `The partition had no leader. ${RETRY_ADVICE}`,
  NOT_LEADER_OR_FOLLOWER: `This broker does not lead the partition. ${RETRY_ADVICE}`,
  NOT_COORDINATOR: `Another broker is the coordinator. ${RETRY_ADVICE}`,
  COORDINATOR_NOT_AVAILABLE: `There was no coordinator yet. ${RETRY_ADVICE}`,
  COORDINATOR_LOAD_IN_PROGRESS: `The coordinator was still loading. ${RETRY_ADVICE}`,
  REQUEST_TIMED_OUT: 'The broker could not finish in time. Check that all nodes are running.',

  // Groups
  UNKNOWN_MEMBER_ID: MEMBER_REMOVED,
  ILLEGAL_GENERATION: MEMBER_REMOVED,
  FENCED_MEMBER_EPOCH: MEMBER_REMOVED,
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
  SHARE_SESSION_NOT_FOUND: SHARE_SESSION_ENDED,
  INVALID_SHARE_SESSION_EPOCH: SHARE_SESSION_ENDED,
  SHARE_SESSION_LIMIT_REACHED:
    'The broker has too many share consumers. Raise group.share.max.share.sessions.',
  STREAMS_INVALID_TOPOLOGY: "The broker rejected the topology. The client's log has the reason.",

  // Idempotent and transactional producers
  PRODUCER_FENCED: PRODUCER_REPLACED,
  INVALID_PRODUCER_EPOCH: PRODUCER_REPLACED,
  OUT_OF_ORDER_SEQUENCE_NUMBER: 'An earlier batch of this producer is missing. Check its errors.',

  // Authentication and authorization
  SASL_AUTHENTICATION_FAILED: 'The login failed. Check the user name and the password.',
  UNSUPPORTED_SASL_MECHANISM: 'The listener does not offer this mechanism. Check sasl.mechanism.',
  TOPIC_AUTHORIZATION_FAILED: DENIED_BY_ACLS,
  GROUP_AUTHORIZATION_FAILED: DENIED_BY_ACLS,
  CLUSTER_AUTHORIZATION_FAILED: DENIED_BY_ACLS,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: DENIED_BY_ACLS,
} satisfies Partial<Record<ErrorName, string>>;

/**
 * Says what an error means and what to do about it, given Kafka's name for it. For a rare error,
 * or one without a name, it refers the user to the client's log.
 */
export function explainError(errorName: string | null): string {
  if (errorName === null) return FALLBACK_ADVICE;
  return EXPLANATIONS[errorName] ?? FALLBACK_ADVICE;
}
