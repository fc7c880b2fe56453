/** The clients of the workload: idempotent producers and consumer groups of kafkajs. */
import { openSync, writeSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type Consumer,
  Kafka,
  type KafkaConfig,
  type LogEntry,
  logLevel,
  type Producer,
} from 'kafkajs';
import type { AddViolation, GroupLedger, Ledger } from './ledger';
import '../../../../test/support/patch-kafkajs';

process.env.KAFKAJS_NO_PARTITIONER_WARNING = '1';

export const TOPICS = ['orders', 'payments'] as const;
export const PARTITIONS = 4;
const PRODUCERS_PER_PARTITION = 2;
const MAX_RECORDS_PER_SEND = 5;
const KEYS_PER_PRODUCER = 3;
const PAUSE_MS = 40;
/** How long a crashed member waits before it joins again. */
const REJOIN_BACKOFF_MS = 1_000;
const REQUEST_TIMEOUT_MS = 5_000;

export interface ClientsOptions {
  readonly brokers: readonly string[];
  readonly ledger: Ledger;
  /** The file for the clients' own log lines. */
  readonly logFile: string;
  readonly addViolation: AddViolation;
}

/** Clients that write and read until they are stopped. */
export class Clients {
  readonly #options: ClientsOptions;
  readonly #forProducers: Kafka;
  readonly #forGroups: Kafka;
  readonly #producers: PartitionProducer[] = [];
  readonly #consumers = new Set<Consumer>();
  #areConsumersStopped = false;

  constructor(options: ClientsOptions) {
    this.#options = options;
    // The file stays open, because clients can still log after its directory has been removed.
    const log = openSync(options.logFile, 'a');
    process.on('unhandledRejection', (error) => {
      // kafkajs leaves some promises unhandled when a broker disappears while it connects.
      if (!(error instanceof Error) || error.stack?.includes('kafkajs') !== true) throw error;
      writeSync(log, `unhandled: ${error.stack}\n`);
    });
    const retry = { initialRetryTime: 50, maxRetryTime: 1_000 };
    const common: KafkaConfig = {
      clientId: 'chaos',
      brokers: [...options.brokers],
      connectionTimeout: 1_000,
      requestTimeout: REQUEST_TIMEOUT_MS,
      logLevel: logLevel.WARN,
      logCreator: () => (entry) => writeSync(log, formatLogEntry(entry)),
    };
    this.#forProducers = new Kafka({
      ...common,
      retry: { ...retry, retries: Number.MAX_SAFE_INTEGER },
    });
    // Limit the retries, because a retrying member does not look for a new coordinator.
    this.#forGroups = new Kafka({
      ...common,
      retry: { ...retry, retries: 5, restartOnFailure: async () => true },
    });
  }

  async startGroup(name: string, members: number): Promise<void> {
    const group = this.#options.ledger.addGroup(name);
    for (let member = 0; member < members; member++) await this.#join(group);
  }

  async startProducers(): Promise<void> {
    for (const topic of TOPICS) {
      for (let at = 0; at < PARTITIONS * PRODUCERS_PER_PARTITION; at++) {
        const options = { ...this.#options, topic, partition: at % PARTITIONS };
        const producer = new PartitionProducer(this.#forProducers, {
          ...options,
          number: this.#producers.length,
        });
        await producer.start();
        this.#producers.push(producer);
      }
    }
  }

  /**
   * The longest time from the first attempt to the acknowledgement of a record, in milliseconds.
   */
  get slowestSendMs(): number {
    return Math.max(...this.#producers.map((producer) => producer.slowestSendMs));
  }

  /** Stops producing. Resolves when all records are acknowledged or failed. */
  async stopProducers(): Promise<void> {
    await Promise.all(this.#producers.map((producer) => producer.stop()));
  }

  /** Lets the groups commit their offsets, and stops them. */
  async stopConsumers(): Promise<void> {
    this.#areConsumersStopped = true;
    await Promise.all([...this.#consumers].map((consumer) => consumer.disconnect()));
  }

  async #join(group: GroupLedger): Promise<void> {
    const consumer = this.#forGroups.consumer({
      groupId: group.name,
      sessionTimeout: 10_000,
      rebalanceTimeout: 10_000,
      heartbeatInterval: 1_000,
      maxWaitTimeInMs: 200,
    });
    const { GROUP_JOIN, COMMIT_OFFSETS, CRASH } = consumer.events;
    consumer.on(GROUP_JOIN, () => group.joins++);
    consumer.on(COMMIT_OFFSETS, ({ payload }) => {
      for (const { topic, partitions } of payload.topics) {
        for (const { partition, offset } of partitions) {
          group.commit(`${topic}-${partition}`, Number(offset));
        }
      }
    });
    consumer.on(CRASH, ({ payload }) => {
      // kafkajs restarts only after retriable errors, so rejoin as an application would.
      if (!payload.restart) void this.#rejoin(group, consumer);
    });
    this.#consumers.add(consumer);
    try {
      await consumer.connect();
      await consumer.subscribe({ topics: [...TOPICS], fromBeginning: true });
      await consumer.run({
        autoCommitInterval: 500,
        eachMessage: async ({ topic, partition, message }) => {
          group.consume(
            `${topic}-${partition}`,
            Number(message.offset),
            parseRecordId(message.value),
          );
        },
      });
    } catch (error) {
      await this.#leave(consumer);
      throw error;
    }
    if (this.#areConsumersStopped) await this.#leave(consumer);
  }

  async #rejoin(group: GroupLedger, crashed: Consumer): Promise<void> {
    await this.#leave(crashed);
    while (!this.#areConsumersStopped) {
      try {
        await this.#join(group);
        return;
      } catch {
        await sleep(REJOIN_BACKOFF_MS);
      }
    }
  }

  async #leave(consumer: Consumer): Promise<void> {
    this.#consumers.delete(consumer);
    // A crashed consumer may fail to leave its group.
    await consumer.disconnect().catch(() => undefined);
  }
}

/** Returns the id in a record's value, or NaN if the value is unknown. */
export const parseRecordId = (value: Buffer | null): number =>
  value === null ? Number.NaN : Number.parseInt(value.toString('latin1', 0, 12), 10);

interface ProducerOptions extends ClientsOptions {
  readonly topic: string;
  readonly partition: number;
  readonly number: number;
}

/**
 * A producer for one partition that sends one record after another. If leaders move, kafkajs 2.2.4
 * has bugs when it retries sends to several partitions, or several sends at once.
 */
class PartitionProducer {
  readonly #kafka: Kafka;
  readonly #options: ProducerOptions;
  #producer: Producer | undefined;
  #running: Promise<void> = Promise.resolve();
  #isStopped = false;
  #waitingSinceMs: number | undefined;
  #slowestSendMs = 0;

  constructor(kafka: Kafka, options: ProducerOptions) {
    this.#kafka = kafka;
    this.#options = options;
  }

  get slowestSendMs(): number {
    const since = this.#waitingSinceMs;
    return since === undefined
      ? this.#slowestSendMs
      : Math.max(this.#slowestSendMs, Date.now() - since);
  }

  async start(): Promise<void> {
    await this.#connect();
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
    await this.#producer?.disconnect();
  }

  async #run(): Promise<void> {
    for (let count = 1; !this.#isStopped; count = (count % MAX_RECORDS_PER_SEND) + 1) {
      await this.#send(this.#producer ?? (await this.#connect()), count);
      await sleep(PAUSE_MS);
    }
  }

  async #connect(): Promise<Producer> {
    const producer = this.#kafka.producer({ idempotent: true });
    await producer.connect();
    this.#producer = producer;
    return producer;
  }

  async #send(producer: Producer, count: number): Promise<void> {
    const { ledger, topic, partition, number } = this.#options;
    const ids = Array.from({ length: count }, () => ledger.add(number, `${topic}-${partition}`));
    const messages = ids.map((id) => ({
      partition,
      key: `${number}-${id % KEYS_PER_PRODUCER}`,
      value: `${id}`.padEnd(id % 10 === 0 ? 2_000 : 100),
    }));
    this.#waitingSinceMs = Date.now();
    try {
      const responses = await producer.send({
        topic,
        acks: -1,
        timeout: REQUEST_TIMEOUT_MS,
        messages,
      });
      // kafkajs can confuse brokers, and resolve without having sent anything.
      const [response] = responses.filter((each) => each !== null);
      if (response === undefined) throw new Error('nothing was sent');
      const first = Number(response.baseOffset);
      for (const [index, id] of ids.entries()) ledger.acknowledge(id, first + index);
    } catch (error) {
      for (const id of ids) ledger.markUnknown(id);
      this.#onSendError(producer, error);
    }
    this.#slowestSendMs = this.slowestSendMs;
    this.#waitingSinceMs = undefined;
  }

  /**
   * After kafkajs has given up, the record may or may not exist, and the producer's sequence
   * numbers are no longer valid.
   */
  #onSendError(producer: Producer, error: unknown): void {
    const { topic, partition, addViolation } = this.#options;
    const { name, cause, message } = error as Error & { readonly cause?: Error };
    if ([name, cause?.name].includes('KafkaJSProtocolError')) {
      addViolation(`${topic}-${partition} rejected a record: ${message}`);
    }
    this.#producer = undefined;
    producer.disconnect().catch(() => undefined);
  }
}

const formatLogEntry = ({ namespace, label, log }: LogEntry): string =>
  `${log.timestamp} ${label} ${namespace} ${log.message} ${JSON.stringify({
    ...log,
    timestamp: undefined,
    message: undefined,
    stack: undefined,
  })}\n`;
