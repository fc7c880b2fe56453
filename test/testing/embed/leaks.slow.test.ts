/** A test file can start hundreds of brokers, so nothing may keep one in memory after `stop()`. */
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Kafka, logLevel } from 'kafkajs';
import { startBroker, startCluster } from '../../../src';
import { KafkaNode } from '../../../src/broker/node';

setFlagsFromString('--expose-gc');
const collectGarbage: () => void = runInNewContext('gc');

/** A mock of Jest would keep the nodes that it has returned. */
let nodes: WeakRef<KafkaNode>[] = [];
const { start } = KafkaNode;
KafkaNode.start = async (options) => {
  const node = await start.call(KafkaNode, options);
  nodes.push(new WeakRef(node));
  return node;
};

async function useClients({ brokers }: { brokers: string[] }): Promise<void> {
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ transactionalId: 't' });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: 'a', messages: [{ value: 'v' }] });
  await transaction.commit();
  const consumer = kafka.consumer({ groupId: 'g', maxWaitTimeInMs: 10 });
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
    // Sockets finish closing in later turns.
    for (let turn = 0; turn < 10; turn++) await setImmediate();
    collectGarbage();
    const isKept = nodes.map((node) => node.deref() !== undefined);
    expect(isKept).toEqual(new Array(count).fill(false));
  },
  60_000,
);
