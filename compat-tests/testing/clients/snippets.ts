/** The snippets of docs/guides/clients.md, and the mistakes that the page warns of. */
import type { Library } from '../services/host';
import { FALSE_PASS } from './ordinary-tests';

export interface Snippet {
  readonly client: string;
  readonly library: Library;
  /** Relative to examples/clients. */
  readonly file: string;
  /** It runs for every change, and not only with `--all`. */
  readonly isShort?: true;
  readonly mistake?: Mistake;
}

/** An edit of a snippet that the suite must detect. */
export interface Mistake {
  readonly name: string;
  edit(source: string): string;
  /** A part of the error with which the suite must fail. */
  readonly error: string;
}

export const SNIPPETS: readonly Snippet[] = [
  { client: 'Spring', library: 'Java', file: 'java/BillingListener.java' },
  { client: 'kafka-go', library: 'Go', file: 'go/kafkago.go' },
  { client: 'franz-go', library: 'Go', file: 'go/franz.go' },
  { client: 'sarama', library: 'Go', file: 'go/sarama.go' },
  { client: 'Java', library: 'Java', file: 'java/BillingLoop.java' },
  { client: 'KafkaJS', library: 'kafkajs', file: 'node/kafkajs.js' },
  {
    client: '@confluentinc/kafka-javascript',
    library: '@confluentinc/kafka-javascript',
    file: 'node/confluent.js',
    mistake: {
      name: 'enable.auto.offset.store=false',
      edit: (source) => source.replace('consumer({', "$& 'enable.auto.offset.store': false,"),
      error: "Changing 'enable.auto.offset.store' is unsupported",
    },
  },
  {
    client: '@platformatic/kafka',
    library: '@platformatic/kafka',
    file: 'node/platformatic.js',
    mistake: {
      name: 'its default commits',
      edit: (source) => source.replace(/.*(autocommit|message\.commit).*\n/g, ''),
      error: FALSE_PASS,
    },
  },
  {
    client: 'confluent-kafka',
    library: 'confluent-kafka',
    file: 'python/with_confluent_kafka.py',
    isShort: true,
    mistake: {
      name: 'only auto.commit.interval.ms=100',
      edit: (source) => source.replace(/.*(offset\.store|store_offsets).*\n/g, ''),
      error: FALSE_PASS,
    },
  },
  {
    client: 'aiokafka',
    library: 'Python frameworks',
    file: 'python/with_aiokafka.py',
    mistake: {
      name: 'only auto_commit_interval_ms=100',
      edit: (source) =>
        source
          .replace('enable_auto_commit=False', 'auto_commit_interval_ms=100')
          .replace('await consumer.commit()', 'pass'),
      error: FALSE_PASS,
    },
  },
  { client: 'kafka-python', library: 'Python frameworks', file: 'python/with_kafka_python.py' },
];
