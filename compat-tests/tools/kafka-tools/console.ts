/** The rows for the console tools, and for the small tools that health checks call. */
import { Kafka, logLevel } from 'kafkajs';
import type { LocalCluster } from '../../support/local-cluster';
import { fails, given, type Scenario } from './compare';

const P = 'kafka-console-producer $B';
const C = 'kafka-console-consumer $B';
const FIRST = '--partition 0 --offset earliest';
const properties = (option: string, pairs: string): string =>
  pairs.replace(/\S+/g, `--${option} $&`);
const ALL = properties('formatter-property', 'print.key=true print.headers=true print.offset=true');
const AFTER_DEPRECATED = /(?<=^Warning: \S+ is deprecated).+/gm;
const SERIALIZATION = 'org.apache.kafka.common.serialization';

/** Writes `aborted` and then `committed` to the topic `txn`, each in a transaction. */
async function writeTransactions({ bootstrapServers }: LocalCluster): Promise<void> {
  const kafka = new Kafka({ brokers: [bootstrapServers], logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ transactionalId: 'txn' });
  await producer.connect();
  for (const value of ['aborted', 'committed']) {
    const transaction = await producer.transaction();
    await transaction.send({ topic: 'txn', messages: [{ value }] });
    await (value === 'aborted' ? transaction.abort() : transaction.commit());
  }
  await producer.disconnect();
}

export const CONSOLE: readonly Scenario[] = [
  {
    name: 'kafka-console-producer writes the same messages as the original',
    isLong: true,
    files: { 'client.properties': 'client.id=me\n' },
    steps: [
      {
        line: `${P} --topic $WHO --producer.config $DIR/client.properties`,
        input: 'ä\r\n\nb\tc',
        varies: AFTER_DEPRECATED,
      },
      {
        line: `${P} --topic $WHO --compression-codec --property parse.key=true --sync`,
        input: 'k\tv\tw\n\t\n',
        varies: AFTER_DEPRECATED,
      },
      {
        line:
          `${P} --topic $WHO --compression-codec zstd --producer-property linger.ms=0 ` +
          properties('reader-property', 'parse.key=true parse.headers=TRUE key.separator== ') +
          properties('reader-property', 'null.marker=N ignore.error=true'),
        input: 'a:1,b:N,c,\tk=v=w\nN\tN=N\nplain\n',
        varies: AFTER_DEPRECATED,
      },
      fails(`${P} --topic $WHO --reader-property parse.key=true`, 'before\tit\nwrong\nafter\tit\n'),
      { line: `${P} --topic $WHO`, input: `small\n${'x'.repeat(1_100_000)}\nlast\n` },
      fails(`${P} --topic $WHO --sync`, 'x'.repeat(1_100_000)),
      `${C} --topic $WHO ${FIRST} --max-messages 11 ${ALL}`,
      'kafka-get-offsets $B --topic $WHO',
      given('kafka-topics $B --create --topic apache-k --partitions 12'),
      given('kafka-topics $B --create --topic little-k --partitions 12'),
      {
        line: `${P} --topic $WHO-k --property parse.key=true`,
        input: 'a\t\nb\t\nc\t\nd\t\na\t\n',
        varies: AFTER_DEPRECATED,
      },
      'kafka-get-offsets $B --topic $WHO-k',
      { line: `${P} --topic a/b`, input: 'lost\n' },
      'kafka-console-producer --bootstrap-server localhost:1 --topic nothing',
      fails(`${P} --topic a --property a=b --reader-property a=b`),
      fails(`${P} --topic a --reader-property null.marker=,`),
      fails(`${P} --topic a --compression-codec rar`),
      fails(P),
    ],
  },
  {
    name: 'kafka-console-consumer prints and commits the same as the original',
    isLong: true,
    settings: { 'offsets.topic.num.partitions': '1', 'transaction.state.log.num.partitions': '1' },
    files: { '$WHO.properties': 'group.id=$WHO\n' },
    steps: [
      given(`${P} --topic t --reader-property parse.key=true`, '1234\ta\nb\tb\n4321\tc\nd\td\n'),
      writeTransactions,
      `${C} --topic t --from-beginning --max-messages 3`,
      `${C} --topic t --from-beginning --max-messages 1 --group $WHO`,
      `${C} --topic t --max-messages 2 --consumer.config $DIR/$WHO.properties`,
      `${C} --include [st] --max-messages 1 --consumer-property group.id=$WHO`,
      `${C} --topic t --timeout-ms 500`,
      `${C} --topic t --partition 0 --offset 2 --max-messages 2 ` +
        properties('property', 'print.timestamp=true print.partition=true print.epoch=true ') +
        properties('property', 'print.value=false key.separator=| line.separator=;'),
      `${C} --topic t ${FIRST} --max-messages 3 ${ALL} --skip-message-on-error ` +
        `--value-deserializer ${SERIALIZATION}.StringDeserializer`,
      `${C} --topic t ${FIRST} --max-messages 1 --property print.key=true ` +
        `--key-deserializer ${SERIALIZATION}.IntegerDeserializer`,
      fails(`${C} --topic t ${FIRST} --value-deserializer ${SERIALIZATION}.LongDeserializer`),
      `${C} --topic t --partition 0 --offset 99 --max-messages 1 ` +
        '--command-property auto.offset.reset=earliest',
      `${C} --topic t --command-property auto.offset.reset=none`,
      `${C} --topic txn ${FIRST} --max-messages 2`,
      `${C} --topic txn ${FIRST} --max-messages 1 --isolation-level read_committed`,
      `${C} --topic a/b`,
      'kafka-console-consumer --bootstrap-server localhost:1 --topic t --timeout-ms 100',
      fails(`${C} --topic t --include t`),
      fails(`${C} --topic t --offset 1`),
      fails(`${C} --topic t --partition 0 --offset -1`),
      fails(`${C} --topic t --partition 0 --group g`),
      fails(`${C} --topic t --group g --command-property group.id=h`),
      fails(`${C} --topic t --from-beginning --command-property auto.offset.reset=latest`),
      fails(`${C} --topic t --isolation-level dirty`),
      'kafka-get-offsets $B --time earliest --exclude-internal-topics',
      'kafka-get-offsets $B --topic-partitions t:0-1,txn:1 --time 1',
      'kafka-get-offsets $B --topic t --partitions 0 --time 9999999999999',
      fails('kafka-get-offsets $B --topic missing'),
      'kafka-broker-api-versions $B',
      fails('kafka-broker-api-versions --bootstrap-server localhost:1'),
      'kafka-cluster cluster-id $B',
      // The metadata log grows by itself.
      { line: 'kafka-metadata-quorum $B describe --stat', varies: /(?<=HighWatermark: +)\d+/g },
      { line: 'kafka-metadata-quorum $B describe --replication', varies: /(?<=\t)\d+ *(?=\t)/g },
      fails('kafka-metadata-quorum $B describe'),
    ],
  },
];
