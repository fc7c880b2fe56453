/** Clients that are disconnected after each test. */
import {
  type ConsumerRunConfig,
  Kafka,
  logLevel,
  Partitioners,
  type ProducerConfig,
} from 'kafkajs';
import type { RunningBroker } from '../../../src';
import { Channel, channelBuffers } from '../../../src/client/channel';
import { nodePlatform } from '../../../src/platform/node';
import '../../support/patch-kafkajs';

type Target = Pick<RunningBroker, 'brokers' | 'security'>;

/** For waits that must succeed, also on a very busy machine. */
export const LONG_TIMEOUT = { timeout: 60_000 };
/** For waits that must fail. */
export const ONCE = { timeout: 0 };

const clients: { disconnect(): Promise<void> }[] = [];

afterEach(() => Promise.all(clients.splice(0).map((client) => client.disconnect())));

const kafkaOf = ({ brokers, security }: Target): Kafka =>
  new Kafka({
    brokers,
    ...security.kafkajs,
    clientId: 'shop',
    logLevel: logLevel.NOTHING,
    connectionTimeout: 30_000,
    retry: { initialRetryTime: 10, maxRetryTime: 200, retries: 50 },
  });

export async function producerOf(broker: Target, config: ProducerConfig = {}) {
  const producer = kafkaOf(broker).producer({
    createPartitioner: Partitioners.DefaultPartitioner,
    ...config,
  });
  clients.push(producer);
  await producer.connect();
  return producer;
}

/** A member of the group. `values` has what it has received. */
export async function consume(
  broker: Target,
  groupId: string,
  topic: string,
  {
    fromBeginning = true,
    isPaused = false,
    ...run
  }: ConsumerRunConfig & { fromBeginning?: boolean; isPaused?: boolean } = {},
) {
  const consumer = kafkaOf(broker).consumer({
    groupId,
    heartbeatInterval: 50,
    ...(isPaused && { maxWaitTimeInMs: 50 }),
  });
  clients.push(consumer);
  const values: string[] = [];
  if (isPaused) consumer.on('consumer.group_join', () => consumer.pause([{ topic }]));
  await consumer.subscribe({ topic, fromBeginning });
  await consumer.run({
    eachMessage: async ({ message }) => void values.push(String(message.value)),
    ...run,
  });
  return { consumer, values };
}

export const withValues = (...values: string[]) => values.map((value) => ({ value }));
export const valuesOf = (messages: readonly { value: unknown }[]) =>
  messages.map(({ value }) => String(value));

const { clock, network } = nodePlatform();

export async function channelTo({ port }: { readonly port: number }): Promise<Channel> {
  const timeouts = {
    connectTimeoutMs: LONG_TIMEOUT.timeout,
    requestTimeoutMs: LONG_TIMEOUT.timeout,
  };
  const channel = await Channel.connect(
    { clock, network, buffers: channelBuffers() },
    { host: '127.0.0.1', port, clientId: 'raw', ...timeouts },
  );
  clients.push({ disconnect: async () => channel.close() });
  return channel;
}

/** A Fetch from offset 0 that asks to wait for an hour. */
export const fetchOf = (topic: string) => ({
  maxWaitMs: 3_600_000,
  minBytes: 1,
  topics: [{ topic, partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 10_000 }] }],
});
