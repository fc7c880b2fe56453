/**
 * Where ottla is more lenient than Apache Kafka 4.4. `npm run docs` writes these rows to
 * docs/reference/differences.md. A new behaviour of this kind needs a row here, a test of both
 * modes, and a probe in compat-tests/apache-kafka/differences that checks Kafka.
 */
import type { BrokerSettingName } from './broker-settings';

type Properties = ReadonlyMap<string, string>;

export interface Difference {
  /** What Apache Kafka 4.4 does. */
  readonly kafka: string;
  /** What ottla does instead. */
  readonly ottla: string;
}

/** What a node is used for. Each entry inherits the defaults of the ones before it. */
const USES = ['development', 'tests', 'tests with one broker in memory'] as const;
export type Use = (typeof USES)[number];

interface FastDefault {
  readonly setting: BrokerSettingName;
  readonly value: string;
  readonly use: Use;
  readonly kafka: string;
}

/** Defaults that make tests fast. A strict node has Kafka's instead. */
export const FAST_DEFAULTS: readonly FastDefault[] = [
  {
    setting: 'group.initial.rebalance.delay.ms',
    value: '0',
    use: 'development',
    kafka: 'The first rebalance of a classic group waits 3 s for more members.',
  },
  {
    setting: 'group.streams.initial.rebalance.delay.ms',
    value: '0',
    use: 'development',
    kafka: 'The first assignment of a streams group waits 3 s for more members.',
  },
  {
    setting: 'group.consumer.heartbeat.interval.ms',
    value: '100',
    use: 'tests',
    kafka: 'Members of KIP-848 groups learn of a new assignment with a heartbeat every 5 s.',
  },
  {
    setting: 'group.consumer.assignment.interval.ms',
    value: '0',
    use: 'tests',
    kafka: 'A KIP-848 group gets a new assignment at most once a second.',
  },
  ...(['share', 'streams'] as const).flatMap((kind): FastDefault[] => [
    {
      setting: `group.${kind}.heartbeat.interval.ms`,
      value: '100',
      use: 'tests',
      kafka: `Members of ${kind} groups learn of a new assignment with a heartbeat every 5 s.`,
    },
    {
      setting: `group.${kind}.assignment.interval.ms`,
      value: '0',
      use: 'tests',
      kafka: `A ${kind} group gets a new assignment at most once a second.`,
    },
  ]),
  {
    setting: 'ottla.fetch.max.wait.ms',
    value: '50',
    use: 'tests',
    kafka: 'A Fetch that finds no records waits as long as the consumer requested.',
  },
  // With one broker, 50 partitions only make the first group, the first transaction and each
  // restart take twice as long. A data directory keeps them, because it may later join a cluster.
  {
    setting: 'offsets.topic.num.partitions',
    value: '1',
    use: 'tests with one broker in memory',
    kafka: '`__consumer_offsets` has 50 partitions.',
  },
  {
    setting: 'transaction.state.log.num.partitions',
    value: '1',
    use: 'tests with one broker in memory',
    kafka: '`__transaction_state` has 50 partitions.',
  },
  {
    setting: 'share.coordinator.state.topic.num.partitions',
    value: '1',
    use: 'tests with one broker in memory',
    kafka: '`__share_group_state` has 50 partitions.',
  },
  // No other node or tool can read old metadata in memory, and it would slow down each restart.
  {
    setting: 'metadata.max.retention.bytes',
    value: '0',
    use: 'tests with one broker in memory',
    kafka: 'The metadata log keeps up to 100 MiB of old records and snapshots.',
  },
];

/** For code that has only the properties of a node. Other code calls `Settings.isLenient`. */
export const isStrict = (properties: Properties): boolean =>
  properties.get('ottla.strict')?.trim().toLowerCase() === 'true';

/** Adds the defaults that `properties` does not override. A strict node gets none. */
export function withFastDefaults(properties: Properties, use: Use): Properties {
  if (isStrict(properties)) return properties;
  const rows = FAST_DEFAULTS.filter((row) => USES.indexOf(row.use) <= USES.indexOf(use));
  return new Map([...rows.map(({ setting, value }) => [setting, value] as const), ...properties]);
}

/** Behaviour that `ottla.strict` turns off. The code checks `settings.isLenient(name)`. */
export const LENIENCIES = {
  'new-topic-at-once': {
    kafka: 'The Metadata request that creates a topic gets UNKNOWN_TOPIC_OR_PARTITION for it.',
    ottla:
      '[kafkajs gets the topic](../decisions/new-topics.md), because its consumer would not ' +
      'retry. The broker warns once.',
  },
  'coordinator-at-once': {
    kafka: 'The FindCoordinator that creates an internal topic gets COORDINATOR_NOT_AVAILABLE.',
    ottla: 'The request returns the coordinator.',
  },
  'changes-visible-at-once': {
    kafka: 'After CreateTopics and other admin requests, some brokers may not know the change yet.',
    ottla: 'The response waits until all brokers know it.',
  },
  'producer-ids-at-startup': {
    kafka:
      'A broker asks the controller for 1,000 producer ids when it first needs one. So the first ' +
      'producer of a cluster gets the id 0.',
    ottla:
      'Each broker asks at startup, so the first producer need not wait. Its id depends on the ' +
      'broker that it asks.',
  },
  'crash-detection': {
    kafka: 'The partitions of a crashed broker get new leaders when its session ends, after 9 s.',
    ottla: 'They get new leaders after 0.5 s.',
  },
  'regex-at-once': {
    kafka:
      'The first heartbeat with a KIP-848 pattern gets no partitions. The pattern finds new ' +
      'topics after up to 10 s, and new ACLs after 10 min.',
    ottla: 'The first heartbeat gets the partitions, and the next one finds new topics and ACLs.',
  },
  'hidden-unknown-group': {
    kafka: 'A member of a KIP-848 group that no longer exists gets the fatal GROUP_ID_NOT_FOUND.',
    ottla: 'Test brokers tell the member to rejoin, unless it has left.',
  },
  'static-member-rejoins': {
    kafka: 'A static member (KIP-848 or streams) that rejoins gets UNRELEASED_INSTANCE_ID.',
    ottla: 'The member can rejoin if it has the same member id.',
  },
  'lost-heartbeat-response': {
    kafka:
      'After a KIP-848 heartbeat has timed out, a member of librdkafka can miss its assignment ' +
      'or be fenced.',
    ottla: 'The first heartbeat on a connection gets the assignment, also with the previous epoch.',
  },
  'share-assignment-at-once': {
    kafka: 'A member of a new share group gets its partitions with a later heartbeat, after 5 s.',
    ottla: 'A member gets its partitions in the response to the heartbeat that names its topics.',
  },
  'share-start-at-assignment': {
    kafka: 'With `latest`, a share group skips what is written before its first fetch.',
    ottla:
      'The group gets all records that are written after the partition is assigned to a member.',
  },
  'internal-topics-at-once': {
    kafka: 'A new streams group gets its tasks one heartbeat after its internal topics exist.',
    ottla: 'The first heartbeat waits for the topics, and returns the tasks.',
  },
  'late-source-topics': {
    kafka: 'Kafka Streams fails if a source topic is missing for two heartbeat intervals.',
    ottla: 'While a topic is missing, the interval is 5 s, even if the broker has a shorter one.',
  },
  'tasks-again': {
    kafka: 'A member of a streams group that reports the wrong tasks is not corrected.',
    ottla: 'The coordinator sends the member its tasks again.',
  },
  'slow-sync': {
    kafka: 'A member that sends no SyncGroup within the rebalance timeout is removed.',
    ottla: 'The member gets at least its session timeout.',
  },
  'unused-member-ids': {
    kafka: 'A member id that a client received but never used delays the next rebalance.',
    ottla: 'The id is dropped when the connection joins with another one.',
  },
  'large-assignments': {
    kafka: 'A rebalance fails if the assignment exceeds `max.message.bytes`.',
    ottla: 'The limit is the size of a segment.',
  },
  'intervals-beyond-limits': {
    kafka: 'The broker does not start if a default for groups is outside its `min` and `max`.',
    ottla: 'Only limits that are set explicitly are checked.',
  },
  'move-spares-offset-fetch': {
    kafka: 'After a coordinator has moved, OffsetFetch also gets NOT_COORDINATOR.',
    ottla:
      '`moveCoordinator()` on a single broker does not fail OffsetFetch, because librdkafka may ' +
      'not recover.',
  },
  'retention-from-append': {
    kafka:
      'Retention counts from the timestamp of a record, so a fixture with an old one is deleted ' +
      'at the next check. The first check is 30 s after startup.',
    ottla:
      'On brokers with the test helpers, the default of 7 days counts from the append. A ' +
      'retention that is set for the topic or the broker counts from the timestamp.',
  },
  'removed-versions': {
    kafka: 'The broker closes the connection if a request has a version that KIP-896 has removed.',
    ottla:
      'These versions work, with one warning for each client id. ApiVersions 0 to 2 list them.',
  },
  'removed-topic-settings': {
    kafka:
      '`message.format.version`, `message.downconversion.enable` and ' +
      '`message.timestamp.difference.max.ms` get INVALID_CONFIG.',
    ottla: 'Topics accept them.',
  },
  'offsets-without-transaction': {
    kafka: 'TxnOffsetCommit of an unknown producer gets INVALID_PRODUCER_ID_MAPPING.',
    ottla: 'Before version 3 the request succeeds, but stores nothing.',
  },
  'null-error-message': {
    kafka: 'DescribeConfigs has an empty error message if there is no error.',
    ottla: 'Before version 4 the message is null.',
  },
  'upgrade-to-older-level': {
    kafka:
      '`kafka-features upgrade` to `share.version=1` or to an older `metadata.version` gets ' +
      'INVALID_UPDATE_VERSION, because a new cluster has a higher level.',
    ottla:
      'The upgrade succeeds, as in the Kafka release of that level, but the higher level stays.',
  },
  'repeated-nonce': {
    kafka: 'SCRAM rejects the repeated nonce of librdkafka before 2.6.1.',
    ottla: 'The login succeeds.',
  },
} as const satisfies Record<string, Difference>;

export type Leniency = keyof typeof LENIENCIES;

/** Differences that remain in strict mode. `reason` says why. */
export const PERMANENT_DIFFERENCES = {
  reset: {
    kafka: 'There is no reset.',
    ottla:
      'A Fetch for offsets that `reset()` has removed gets the records after them. Groups with ' +
      'running members get a commit at the start of each emptied partition. A position that the ' +
      'Java client has only looked up counts as read. In `restore()`, members are told to ' +
      'rejoin, and so is Kafka Streams in `reset()`. After a reset has moved a leader back, ' +
      'the other nodes accept writes for that partition until its leader changes again. Such a ' +
      'Produce fails as a whole if the leader is stopped, or if a fault could make KafkaJS write ' +
      'its records twice. After a `snapshot()`, Fetch reports -1 instead of a log start ' +
      'offset above 0. A reset also waits until members that may be KafkaJS have found a ' +
      'coordinator that has moved.',
    reason: 'Running clients must survive a reset.',
  },
  'replicas-fit-cluster': {
    kafka: 'A topic has one replica by default, and internal topics need three brokers.',
    ottla:
      'The replication factor of internal topics adapts to the number of nodes. In a cluster, ' +
      'all topics have up to three replicas, and two of three must be in sync.',
    reason: 'Kafka needs the same settings on one node, and most clusters have them.',
  },
  'faster-elections': {
    kafka: 'Controllers need seconds to elect a leader.',
    ottla: 'They [detect a crash](../decisions/crash-detection.md) and vote sooner.',
    reason: 'Clients see only that an admin request takes less time.',
  },
  'all-brokers-fenced': {
    kafka: 'If all brokers are fenced, as when the whole cluster stops, Metadata lists none.',
    ottla: 'Metadata then lists the fenced brokers.',
    reason: 'That state lasts longer in ottla, and librdkafka may not recover from an empty list.',
  },
  'transactions-wait': {
    kafka:
      'A transactional request can get CONCURRENT_TRANSACTIONS while a record is committed, and ' +
      'InitProducerId COORDINATOR_LOAD_IN_PROGRESS while the broker has no producer ids.',
    ottla: 'The response waits.',
    reason: 'In Kafka this depends on timing too. Use `inject()` to test these errors.',
  },
  'earlier-background-work': {
    kafka: 'Followers, retention and the compaction of internal topics start later.',
    ottla:
      '[Followers](../decisions/replication-differences.md) and [compaction](compaction.md) ' +
      'start sooner. So does retention, if `log.retention.check.interval.ms` is below 30 s.',
    reason: 'Kafka does not guarantee when they start.',
  },
  'rare-sequences': {
    kafka: 'Some rare sequences block a transactional id, a group or a reassignment.',
    ottla: 'They complete: see [transactions](#transactions) and ' + '[groups](#consumer-groups).',
    reason: 'They depend on races or failures inside Kafka, which no test can rely on.',
  },
  'share-start-offsets': {
    kafka:
      'The start offset of a share group is stored late, so `latest` can skip records. An offset ' +
      'reset is ignored while a connection of the group stays open.',
    ottla: 'The start offset is stored immediately, and a reset takes effect immediately.',
    reason: 'These are bugs that lose records or changes.',
  },
  'share-deliveries': {
    kafka:
      'A share consumer can get records that were deleted or already accepted. Throttling can ' +
      'use up a delivery attempt, locks can outlive their session, and `by_duration` can fail.',
    ottla: '[None of this happens](#share-groups).',
    reason: 'These are bugs, and no application can rely on them.',
  },
  'fair-share-sessions': {
    kafka:
      'One connection can open all of `group.share.max.share.sessions`. Every other member then ' +
      'gets SHARE_SESSION_LIMIT_REACHED.',
    ottla:
      'The user or connection with the most sessions ' +
      '[loses one](share-groups.md#limits-of-share-groups).',
    reason: 'One client must not lock out all others.',
  },
  'schemas-topic': {
    kafka: '`_schemas` gets the same defaults as any other topic.',
    ottla: 'Its defaults are one partition, up to three replicas and `cleanup.policy=compact`.',
    reason: 'A consumer that auto-creates the topic must not break a schema registry.',
  },
  'share-offsets-in-range': {
    kafka: 'AlterShareGroupOffsets accepts offsets below -1 and beyond the end of the partition.',
    ottla: 'They get OFFSET_OUT_OF_RANGE.',
    reason: 'The group would skip records that are not written yet, and show a negative lag.',
  },
  'share-offsets-error': {
    kafka: 'DescribeShareGroupOffsets shows no offset if the share coordinator does not respond.',
    ottla: 'The partition gets the error.',
    reason: 'A monitoring tool would conclude that the group has not started.',
  },
  'share-initialization': {
    kafka:
      'If the initialization of a share group is interrupted, it is retried after 30 s, and then ' +
      'starts at offset 0 regardless of `share.auto.offset.reset`.',
    ottla: 'The next heartbeat retries it, and the setting applies.',
    reason: 'This depends on a failure inside Kafka, which no test can rely on.',
  },
  'streams-faults': {
    kafka:
      'A member of a streams group can miss its tasks after a lost response, keep the endpoint ' +
      'of a member that has left, or get UNKNOWN_SERVER_ERROR for a missing source topic.',
    ottla: 'The member gets the [correct response](#streams-groups).',
    reason: 'These are bugs, and no application can rely on them.',
  },
  'share-write-failures': {
    kafka:
      'A dead letter is lost after five attempts, or immediately if too few replicas are in ' +
      'sync. A share partition whose snapshot exceeds `max.message.bytes` can no longer store ' +
      'its state.',
    ottla:
      'The broker retries for a minute after any retriable error. A snapshot may fill a segment.',
    reason: 'This depends on a failure inside Kafka, which no test can rely on.',
  },
  'stale-share-state': {
    kafka:
      'After an offset reset, a share partition can show leader epoch 0 until its leader ' +
      'changes. The state of a deleted topic stays if its share coordinator was not running.',
    ottla: 'The leader stores its epoch again, and the next coordinator removes that state.',
    reason: 'These are bugs, and no application can rely on them.',
  },
  'cooperative-upgrade': {
    kafka: "A group with librdkafka's `cooperative-sticky` cannot be upgraded to KIP-848.",
    ottla: 'The group can be upgraded.',
    reason: 'Test a migration between group protocols against Kafka itself.',
  },
  'error-messages': {
    kafka: 'Some errors have no message, or only the standard one for their code.',
    ottla: "The code is Kafka's. The wording is mostly ottla's, and usually names the cause.",
    reason: 'Messages are not part of the protocol. Compare the code or the class of an error.',
  },
  'order-of-groups': {
    kafka: 'ListGroups and ConsumerGroupDescribe list groups and members in hash table order.',
    ottla: 'The order can be different.',
    reason: 'Kafka does not guarantee an order. Sort the lists before you compare them.',
  },
  'whole-batches': {
    kafka: 'A Fetch response can end with a part of a batch, which fills the limit of bytes.',
    ottla: 'The response ends with the last whole batch.',
    reason: 'Clients discard the incomplete batch.',
  },
  'additional-settings': {
    kafka: "DescribeConfigs lists Kafka's settings of a broker.",
    ottla: 'The list is longer. For example, it has the `ottla.*` settings.',
    reason: 'Operators need to see these values too.',
  },
  'broker-loggers': {
    kafka: 'Each Java class that logs has a log4j logger, whose level an admin client can change.',
    ottla:
      "There is no log4j. `root` and a few of Kafka's logger names set the levels of ottla's " +
      'modules. Other names get INVALID_CONFIG.',
    reason: 'ottla has no Java classes.',
  },
  'controller-fetch-versions': {
    kafka: 'A controller advertises Fetch from version 4 on.',
    ottla: 'A controller advertises Fetch from version 12 on.',
    reason: 'Only nodes fetch from a controller, and they need the fields of version 12.',
  },
  'formatting-and-keys': {
    kafka:
      'The broker needs formatted directories, and rejects the first token with a new OAuth key.',
    ottla:
      'The broker formats empty directories. It fetches a new key immediately, but at most every ' +
      '10 s.',
    reason: 'This concerns operators, not applications.',
  },
} as const satisfies Record<string, Difference & { readonly reason: string }>;

export type PermanentDifference = keyof typeof PERMANENT_DIFFERENCES;
