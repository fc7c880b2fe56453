/** Small KafkaJS services in the group `billing` that read `orders` and write `invoices`. */
import '../../support/patch-kafkajs';
import {
  type Consumer,
  type EachMessagePayload,
  Kafka,
  logLevel,
  Partitioners,
  type RetryOptions,
} from 'kafkajs';
import { atEnd, LONG_TIMEOUT, type Target } from '../state/support';

export const TOPICS = { topics: ['orders', 'invoices', 'audit', 'dead'] };

export interface Tools {
  readonly consumer: Consumer;
  /** Writes the value of the record to a topic, outside a transaction. */
  send(topic?: string, acks?: number): Promise<unknown>;
  commit(): Promise<void>;
  /** Writes the value to `invoices` in a transaction, which `finish` has to end. */
  transaction(finish: (steps: TransactionSteps) => Promise<void>): Promise<void>;
}

type TransactionSteps = Record<'sendOffsets' | 'commit', () => Promise<void>>;
export type Handler = (tools: Tools, payload: EachMessagePayload) => unknown;

export const awaitsSend: Handler = ({ send }) => send();
export const atomic: Handler = ({ transaction }) =>
  transaction(async ({ sendOffsets, commit }) => {
    await sendOffsets();
    await commit();
  });

/** Resolves when the service reads. `received` has the value of each record that it was given. */
export async function startService(
  target: Target,
  handler: Handler,
  {
    autoCommit = true,
    groupId = 'billing',
    topics = ['orders'],
    members = 1,
    stopsAtEnd = true,
    readUncommitted = false,
    maxWaitTimeInMs = 50,
    retry = { initialRetryTime: 5, retries: 5 } as RetryOptions,
  } = {},
) {
  const kafka = new Kafka({ brokers: target.brokers, logLevel: logLevel.NOTHING });
  const createPartitioner = Partitioners.DefaultPartitioner;
  const plain = kafka.producer({ createPartitioner, retry });
  const transactional = kafka.producer({ createPartitioner, transactionalId: `${groupId}-1` });
  const consumer = kafka.consumer({
    groupId,
    heartbeatInterval: 100,
    maxWaitTimeInMs,
    readUncommitted,
  });
  const stop = async () => {
    for (const client of [consumer, plain, transactional]) await client.disconnect();
  };
  if (stopsAtEnd) atEnd(stop);
  await Promise.all([plain.connect(), consumer.connect()]);
  let connected: Promise<void> | undefined;
  const received: string[] = [];
  await consumer.subscribe({ topics });
  await consumer.run({
    autoCommit,
    async eachMessage(payload) {
      const { topic, partition, message } = payload;
      const messages = [{ value: message.value }];
      const next = { partition, offset: `${Number(message.offset) + 1}` };
      received.push(`${message.value}`);
      const transaction: Tools['transaction'] = async (finish) => {
        connected ??= transactional.connect();
        await connected;
        const open = await transactional.transaction();
        const offsets = { consumerGroupId: groupId, topics: [{ topic, partitions: [next] }] };
        try {
          await open.send({ topic: 'invoices', messages });
          await finish({ sendOffsets: () => open.sendOffsets(offsets), commit: open.commit });
        } catch (error) {
          await open.abort();
          throw error;
        }
      };
      const send = (to = 'invoices', acks = -1) => plain.send({ topic: to, messages, acks });
      const commit = () => consumer.commitOffsets([{ topic, ...next }]);
      await handler({ consumer, send, commit, transaction }, payload);
    },
  });
  await target.waitForGroup(groupId, { ...LONG_TIMEOUT, members });
  return { consumer, received, stop };
}

export const order = (target: Target, ...values: string[]) =>
  target.produce(
    'orders',
    values.map((value) => ({ value })),
    LONG_TIMEOUT,
  );

export const values = (messages: readonly { value: unknown }[]) =>
  messages.map(({ value }) => String(value));
