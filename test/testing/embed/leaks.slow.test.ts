/** A test file can start or restart hundreds of nodes, so nothing may keep one that has ended. */
import { Kafka, logLevel } from 'kafkajs';
import { type RunningBroker, startBroker, startCluster } from '../../../src';
import { KafkaNode } from '../../../src/broker/node';
import { getObserver } from '../../../src/tools/observer/observer';
import { collectGarbage } from '../../support/garbage';

/** A mock of Jest would keep the nodes that it has returned. */
let nodes: WeakRef<KafkaNode>[] = [];
/** Each connection refers to one of these. */
let observers: WeakRef<object>[] = [];
const { start } = KafkaNode;
KafkaNode.start = async (options) => {
  const node = await start.call(KafkaNode, options);
  nodes.push(new WeakRef(node));
  observers.push(new WeakRef(getObserver(node.services)));
  return node;
};

async function useClients({ brokers }: { brokers: string[] }, name = 'shop'): Promise<void> {
  const kafka = new Kafka({ brokers, clientId: name, logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ transactionalId: name });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: 'a', messages: [{ value: 'v' }] });
  await transaction.commit();
  const consumer = kafka.consumer({ groupId: name, maxWaitTimeInMs: 10 });
  await consumer.subscribe({ topic: 'a', fromBeginning: true });
  await new Promise<void>((resolve) => void consumer.run({ eachMessage: async () => resolve() }));
  await Promise.all([producer.disconnect(), consumer.disconnect()]);
}

async function plainBroker(): Promise<void> {
  const broker = await startBroker({ topics: ['a'] });
  await broker.stop();
}

async function usedBroker(): Promise<void> {
  const log = { logLevel: 'debug', onLog: () => undefined } as const;
  const broker = await startBroker({ topics: ['a'], console: true, control: true, ...log });
  await useClients(broker);
  await fetch(new URL('/metrics', broker.consoleUrl)).then((response) => response.text());
  await broker.messages('a');
  await broker.reset();
  await broker.stop();
}

async function usedCluster(): Promise<void> {
  const cluster = await startCluster({ topics: ['a'], console: true });
  await useClients(cluster);
  cluster.node(2).kill();
  await cluster.node(2).restart();
  await cluster.stop();
}

test.each([
  ['a broker with a topic', plainBroker, 1],
  ['a broker with a console, a log and clients', usedBroker, 1],
  ['a cluster with clients, and a node that was killed', usedCluster, 4],
])(
  'stop() frees %s',
  async (_, use, count) => {
    nodes = [];
    await use();
    await collectGarbage();
    const isKept = nodes.map((node) => node.deref() !== undefined);
    expect(isKept).toEqual(new Array(count).fill(false));
  },
  60_000,
);

test.each<[string, (broker: RunningBroker) => Promise<void>]>([
  ['restart()', (broker) => broker.restart()],
  ['kill() and restart()', (broker) => broker.kill().then(() => broker.restart())],
  ['kill() and reset()', (broker) => broker.kill().then(() => broker.reset())],
])(
  'a running broker frees its earlier nodes after %s',
  async (_, restart) => {
    nodes = [];
    observers = [];
    const broker = await startBroker({ topics: ['a'], console: true });
    try {
      for (const name of ['first', 'second', 'third']) {
        await useClients(broker, name);
        await restart(broker);
      }
      await collectGarbage();
      for (const references of [nodes, observers]) {
        const isKept = references.map((reference) => reference.deref() !== undefined);
        expect(isKept).toEqual([false, false, false, true]);
      }
    } finally {
      await broker.stop();
    }
  },
  60_000,
);
