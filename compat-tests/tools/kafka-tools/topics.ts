/** The rows for `kafka-topics`. */
import { fails, given, type Row, type Scenario } from './compare';

const T = 'kafka-topics $B';
const TOPIC_ID = /TopicId: \S+/g;

/** The tool itself rejects the options, and ottla's gives the reason in its own words. */
const invalid = (options: string): Row => ({
  ...fails(`${T} --create --topic a ${options}`),
  varies: /(?<=^Error while executing topic command : ).+/g,
});

export const TOPICS: readonly Scenario[] = [
  {
    name: 'kafka-topics changes topics and rejects invalid options as the original does',
    // It also limits how long ottla's tool waits for more brokers.
    files: { 'short.properties': 'default.api.timeout.ms=2000\nrequest.timeout.ms=2000\n' },
    steps: [
      `${T} --list`,
      `${T} --describe`,
      `${T} --create --topic $WHO`,
      fails(`${T} --create --topic $WHO`),
      `${T} --create --if-not-exists --topic $WHO --partitions 1 --replication-factor 1`,
      {
        line:
          `${T} -create -topic=$WHO.x --partitions=3 --config retention.ms=1000 stray words ` +
          "--config 'cleanup.policy = compact,delete' --config segment.ms=70000",
        varies: /(?<=^WARNING: Due to limitations in metric names, ).+/g,
      },
      { line: `${T} --describe --topic $WHO.x`, varies: TOPIC_ID },
      `${T} --alter --topic $WHO.* --partitions 4`,
      fails(`${T} --alter --topic $WHO --partitions 2`),
      { line: `${T} --describe --topic $WHO`, varies: TOPIC_ID },
      `${T} --delete --topic $WHO,other`,
      `${T} --list --topic '"$WHO.*"'`,
      fails(`${T} --delete --topic $WHO`),
      `${T} --delete --topic $WHO --if-exists`,
      fails(`${T} --describe --topic missing`),
      fails(`${T} --describe --topic-id 4L6g3nShT-eMCtK--X86sw`),
      `${T} --describe --topic missing --if-exists`,
      fails(`${T} --list --topic (`),
      fails(
        `${T} --create --topic a --replication-factor 3 --command-config $DIR/short.properties`,
      ),
      invalid('--replication-factor 0'),
      invalid('--partitions -1'),
      fails(`${T} --create --topic a/b`),
      fails(`${T} --create --topic a --config unknown=1`),
      fails(`${T} --create --topic a --config retention.ms=soon`),
      invalid('--config retention.ms'),
      invalid('--replica-assignment 1:1'),
      invalid('--replica-assignment 1,1:2'),
      fails(`${T} --create --topic a --replica-assignment 1 --partitions 1`),
      fails(`${T} --alter --topic a --partitions 2 --config retention.ms=1`),
      fails(`${T} --create`),
      fails(`${T} --list --describe`),
      fails(`${T} --list --if-exists`),
      fails(`${T} --lis`),
      fails(`${T} --list --command-config $DIR/missing`),
      fails('kafka-topics --list'),
      fails('kafka-topics --help'),
      'kafka-topics --version',
    ],
  },
  {
    name: 'kafka-topics describes a cluster that loses a broker as the original does',
    isLong: true,
    nodes: 3,
    settings: { 'offsets.topic.num.partitions': '2' },
    steps: [
      given(`${T} --create --topic orders --partitions 3 --replication-factor 3`),
      given(`${T} --create --topic Zebra --replica-assignment 3,1 --config retention.ms=5`),
      given(`${T} --create --topic audit --replica-assignment 1:3 --config min.insync.replicas=2`),
      // The order of exactly 3, 6 or 12 topics depends on the version of Java.
      given(`${T} --create --topic payments`),
      given(`${T} --create --topic users`),
      given('kafka-console-consumer $B --topic orders --timeout-ms 1000'),
      `${T} --create --topic $WHO --replica-assignment 2:1`,
      `${T} --alter --topic $WHO --partitions 2 --replica-assignment 2:1,1:2`,
      { line: `${T} --describe --topic $WHO`, varies: TOPIC_ID },
      `${T} --list`,
      `${T} --list --exclude-internal`,
      `${T} --describe --partition-size-limit-per-response 2`,
      `${T} --describe --topics-with-overrides --exclude-internal`,
      // The original prints brokers with similar hash codes in a random order.
      { line: 'kafka-broker-api-versions $B', varies: /:\d+ \(id: \d/g },
      // After a clean stop, the other brokers already know the new leaders.
      (cluster) => cluster.stopNode(3),
      `${T} --describe --exclude-internal`,
      `${T} --describe --under-replicated-partitions`,
      `${T} --describe --unavailable-partitions`,
      `${T} --describe --under-min-isr-partitions`,
      `${T} --describe --at-min-isr-partitions --unavailable-partitions`,
    ],
  },
];
