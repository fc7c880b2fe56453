/** Brokers and clusters with kafkajs clients that stay connected until the end of a test. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  Kafka,
  logLevel,
  Partitioners,
  type ProducerConfig,
  type TopicPartitionOffset,
} from 'kafkajs';
import {
  type RunningBroker,
  type RunningCluster,
  type StartClusterOptions,
  startBroker,
  startCluster,
} from '../../../src';
import '../../support/patch-kafkajs';

export type Target = RunningBroker | RunningCluster;
type Options = Pick<
  StartClusterOptions,
  'topics' | 'settings' | 'dataDir' | 'strict' | 'resetQuietPeriod'
>;

/** For waits on a busy machine. */
export const LONG_TIMEOUT = { timeout: 120_000 };

const cleanUps: (() => unknown)[] = [];
export const atEnd = (cleanUp: () => unknown): void => void cleanUps.unshift(cleanUp);
afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0)) await cleanUp();
});

async function started<T extends Target>(
  start: (options: Options) => Promise<T>,
  options: Options,
) {
  const small = { 'offsets.topic.num.partitions': 2, 'transaction.state.log.num.partitions': 2 };
  const target = await start({
    topics: ['t'],
    ...options,
    settings: { ...small, ...options.settings },
  });
  atEnd(() => target.stop());
  return target;
}

export const oneBroker = (options: Options = {}) => started(startBroker, options);
export const threeBrokers = (options: Options = {}) => started(startCluster, options);

export function withDir(options: Options = {}): Options {
  const dataDir = mkdtempSync(join(tmpdir(), 'ottla-state-'));
  atEnd(() => rmSync(dataDir, { recursive: true }));
  return { ...options, dataDir };
}

export const TARGETS: [string, (options?: Options) => Promise<Target>][] = [
  ['a broker in memory', oneBroker],
  ['a cluster with a data directory', (options) => threeBrokers(withDir(options))],
];

/** `errors` gets the lines that the client logs as errors. */
const kafkaOf = ({ brokers }: Target, errors: string[] = []) =>
  new Kafka({
    brokers,
    logLevel: logLevel.ERROR,
    logCreator:
      () =>
      ({ log }) =>
        void errors.push(log.message),
    connectionTimeout: 30_000,
    retry: { initialRetryTime: 10, retries: 20 },
  });

async function connected<Client extends Record<'connect' | 'disconnect', () => Promise<void>>>(
  client: Client,
) {
  await client.connect();
  atEnd(() => client.disconnect());
  return client;
}

export const adminOf = (target: Target) => connected(kafkaOf(target).admin());

export const producerOf = (target: Target, config: ProducerConfig = {}) =>
  connected(
    kafkaOf(target).producer({
      idempotent: true,
      createPartitioner: Partitioners.DefaultPartitioner,
      ...config,
    }),
  );

interface ConsumerOptions {
  readonly groupId?: string;
  readonly fromBeginning?: boolean;
  readonly autoCommit?: boolean;
  readonly handler?: () => Promise<void>;
}

/** A member of the group `g` that reads `t`. `received` has all values so far. */
export async function consumerOf(target: Target, options: ConsumerOptions = {}) {
  const { groupId = 'g', fromBeginning = true, autoCommit = true, handler } = options;
  const errors: string[] = [];
  const consumer = await connected(
    kafkaOf(target, errors).consumer({ groupId, heartbeatInterval: 100, maxWaitTimeInMs: 50 }),
  );
  const received: string[] = [];
  const uncommitted = new Map<number, TopicPartitionOffset>();
  consumer.on(consumer.events.GROUP_JOIN, () => uncommitted.clear());
  await consumer.subscribe({ topic: 't', fromBeginning });
  await consumer.run({
    autoCommit,
    async eachMessage({ topic, partition, message }) {
      received.push(`${message.value}`);
      uncommitted.set(partition, { topic, partition, offset: `${Number(message.offset) + 1}` });
      await handler?.();
    },
  });
  const commit = () => consumer.commitOffsets([...uncommitted.values()]);
  return { consumer, received, errors, commit };
}

export const messages = (...values: string[]) => values.map((value) => ({ value }));

/** What `send` of kafkajs takes. */
export const toT = (...values: string[]) => ({ topic: 't', messages: messages(...values) });

/** `offset:value` of the committed records. */
export async function contents(target: Target, topic = 't'): Promise<string[]> {
  const all = await target.messages(topic, { as: 'string' });
  return all.map(({ offset, value }) => `${offset}:${value}`);
}
