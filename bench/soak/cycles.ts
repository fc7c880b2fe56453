/** What the soak benchmark repeats. Each cycle uses new names for its groups, clients and topics. */
import { Kafka, logLevel } from 'kafkajs';
import type * as Ottla from '../../src/index';
import { deleteGroup } from '../../src/tools/admin/groups';
import { deleteTopic } from '../../src/tools/admin/topics';
import { ShareMember } from '../share-consumers';
import { consume, join, produce, transact, withClient } from './clients';

type Broker = Ottla.RunningBroker;

/** A topic that has one record at the start. */
export const TOPIC = 'orders';
export const MESSAGES = [{ value: 'value' }];

export interface Cycle {
  readonly name: string;
  /** A multiple of four. */
  readonly count: number;
  /** What the broker must keep of each cycle. Without it, the heap must level off. */
  readonly keeps?: string;
  /** Whether to measure one call of `groups()` at the end. */
  readonly listsGroups?: boolean;
  /** Returns the function that runs one cycle with a name that is new to the broker. */
  prepare(broker: Broker, ottla: typeof Ottla): Promise<(name: string) => Promise<unknown>>;
}

export const CYCLES: readonly Cycle[] = [
  {
    name: 'start and stop a broker',
    count: 200,
    prepare: async (_, ottla) => async (name) => {
      const broker = await ottla.startBroker({ topics: [TOPIC] });
      await useClients(broker, name, TOPIC);
      await broker.stop();
    },
  },
  {
    name: 'kill and restart a broker',
    count: 400,
    prepare: async (broker) => async () => {
      await broker.kill();
      await broker.restart();
    },
  },
  {
    name: 'test with clients, a kill and a reset',
    count: 200,
    prepare: async (broker) => async (name) => {
      await useClients(broker, name, TOPIC);
      await broker.kill();
      await broker.reset();
    },
  },
  {
    name: 'consumer with a new group',
    count: 6000,
    keeps: 'groups',
    listsGroups: true,
    prepare: async (broker) => (name) =>
      withClient(broker, 'service', (client) => consume(client, name, TOPIC)),
  },
  {
    name: 'consumer with a new group, and waits',
    count: 2000,
    keeps: 'groups',
    prepare: async (broker) => async (name) => {
      await withClient(broker, 'service', (client) => consume(client, name, TOPIC));
      await broker.waitForGroup(name, { members: 0 });
      await broker.waitForIdle(name);
    },
  },
  {
    name: 'producer with a new client id',
    count: 4000,
    keeps: 'producer ids',
    prepare: async (broker) => (name) =>
      withClient(broker, name, (client) => produce(client, TOPIC)),
  },
  {
    name: 'producer with a new transactional id',
    count: 4000,
    keeps: 'transactional ids',
    prepare: async (broker) => (name) =>
      withClient(broker, name, (client) => transact(client, name, TOPIC)),
  },
  {
    name: 'create and delete a topic and its group',
    count: 3000,
    prepare: async (broker) => async (name) => {
      await broker.produce(name, MESSAGES);
      await withClient(broker, name, (client) => consume(client, name, name));
      await deleteGroupAndTopic(broker, name);
    },
  },
  {
    name: 'create and delete a topic and its share group',
    count: 2000,
    prepare: async (broker) => async (name) => {
      await broker.createTopics([name]);
      const member = new ShareMember({ port: broker.port, groupId: name, topic: name });
      await member.join(0);
      await broker.produce(name, MESSAGES);
      await member.fetch();
      await member.accept();
      await member.leave();
      await deleteGroupAndTopic(broker, name);
    },
  },
  {
    name: 'test with a reset, and a running service',
    count: 3000,
    async prepare(broker) {
      await startService(broker, 'invoices');
      return async () => {
        await broker.reset();
        await broker.produce(TOPIC, MESSAGES);
        await broker.waitForMessages('invoices', 1);
      };
    },
  },
  {
    name: 'test with a reset, new clients and a new topic',
    count: 3000,
    prepare: async (broker) => async (name) => {
      await broker.createTopics([name]);
      await useClients(broker, name, name);
      await broker.reset({ deleteTopics: true });
    },
  },
  {
    name: 'test with a reset, and a member that exits without leaving',
    count: 3000,
    prepare: async (broker) => async (name) => {
      await withClient(broker, 'service', (client) => join(client, name, TOPIC));
      await broker.reset();
    },
  },
  {
    name: 'snapshot and restore',
    count: 1000,
    prepare: async (broker) => async (name) => {
      const snapshot = await broker.snapshot();
      await useClients(broker, name, TOPIC);
      await broker.restore(snapshot);
    },
  },
];

function useClients(broker: Broker, name: string, topic: string): Promise<void> {
  return withClient(broker, name, async (client) => {
    await transact(client, name, topic);
    await consume(client, name, topic);
  });
}

function deleteGroupAndTopic(broker: Broker, name: string): Promise<void> {
  return withClient(broker, 'admin', async (client) => {
    const isDeleted = (await deleteGroup(client, name)) && (await deleteTopic(client, name));
    if (!isDeleted) throw new Error(`the group or the topic ${name} was not deleted`);
  });
}

/** Starts a KafkaJS service that copies `TOPIC` to `output`. It runs until the process exits. */
async function startService(broker: Broker, output: string): Promise<void> {
  await broker.createTopics([output]);
  const kafka = new Kafka({ brokers: broker.brokers, logLevel: logLevel.NOTHING });
  const producer = kafka.producer();
  const consumer = kafka.consumer({ groupId: 'service' });
  await producer.connect();
  await consumer.subscribe({ topic: TOPIC, fromBeginning: true });
  await consumer.run({
    async eachMessage({ message }) {
      await producer.send({ topic: output, messages: [{ value: message.value }] });
    },
  });
}
