/** Starts one broker per test file, and kafkajs clients whose warnings are recorded. */
import '../../../test/support/patch-kafkajs';
import {
  type Consumer,
  type EachMessagePayload,
  type ITopicConfig,
  Kafka,
  type KafkaConfig,
  type LogEntry,
  logLevel,
} from 'kafkajs';
import { type RunningBroker, type StartBrokerOptions, startBroker } from '../../../src';

process.env.KAFKAJS_NO_PARTITIONER_WARNING = '1';

/** A consumed message, as strings. */
export interface Received {
  readonly topic: string;
  readonly partition: number;
  readonly offset: string;
  readonly key: string | null;
  readonly value: string | null;
}

export interface Setup {
  readonly broker: RunningBroker;
  /** The lines that clients logged with level WARN or ERROR. */
  readonly warnings: string[];
  kafka(config?: Partial<KafkaConfig>): Kafka;
  /** Closes the clients, then stops the broker. */
  stop(): Promise<void>;
  /** Calls `end` at `stop`, in reverse order. */
  atStop(end: () => Promise<unknown>): void;
}

/** Starts a broker and returns functions that create clients. */
export async function setUp(options: StartBrokerOptions = {}): Promise<Setup> {
  const broker = await startBroker(options);
  const warnings: string[] = [];
  const ends: (() => Promise<unknown>)[] = [];
  return {
    broker,
    warnings,
    kafka: (config = {}) =>
      new Kafka({
        clientId: 'compat',
        brokers: broker.brokers,
        // The default of one second is too short for a busy machine.
        connectionTimeout: 30_000,
        logLevel: logLevel.WARN,
        logCreator: () => (entry: LogEntry) => {
          warnings.push(`${entry.namespace}: ${entry.log.message} ${describe(entry)}`);
        },
        ...config,
      }),
    atStop: (end) => ends.push(end),
    stop: async () => {
      for (const end of ends.reverse()) await end();
      await broker.stop();
    },
  };
}

function describe(entry: LogEntry): string {
  const { message: _message, timestamp: _timestamp, logger: _logger, ...rest } = entry.log;
  return JSON.stringify(rest);
}

/** Returns the warnings that a healthy broker must not cause. */
export function unexpected(warnings: readonly string[]): string[] {
  return warnings.filter((line) => !line.includes('The group is rebalancing'));
}

/** Runs the consumer and collects its messages. Resolves after `count` messages. */
export function collect(
  consumer: Consumer,
  count: number,
  into: Received[] = [],
): Promise<Received[]> {
  return new Promise((resolve, reject) => {
    const eachMessage = async (payload: EachMessagePayload): Promise<void> => {
      into.push(toReceived(payload));
      if (into.length === count) resolve(into);
    };
    consumer.run({ eachMessage }).catch(reject);
    if (count === 0) resolve(into);
  });
}

export function toReceived({ topic, partition, message }: EachMessagePayload): Received {
  return {
    topic,
    partition,
    offset: message.offset,
    key: message.key?.toString() ?? null,
    value: message.value?.toString() ?? null,
  };
}

/** Resolves when the consumer has joined its group and has an assignment. */
export function joined(consumer: Consumer): Promise<Readonly<Record<string, number[]>>> {
  return new Promise((resolve) => {
    const stop = consumer.on(consumer.events.GROUP_JOIN, (event) => {
      stop();
      resolve(event.payload.memberAssignment);
    });
  });
}

let made = 0;
/** Returns a name that no other test uses. */
export const unique = (word: string): string => `${word}-${process.pid}-${made++}`;

export async function createTopic(
  setup: Setup,
  topic: string,
  config: Partial<ITopicConfig> = {},
): Promise<void> {
  const admin = setup.kafka().admin();
  await admin.connect();
  await admin.createTopics({ topics: [{ topic, ...config }], timeout: 30_000 });
  await admin.disconnect();
}
