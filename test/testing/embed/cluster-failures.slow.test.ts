/** Failures in embedded clusters that take several seconds of real time. */
import { Kafka, logLevel } from 'kafkajs';
import { startCluster } from '../../../src/testing/embed/start-cluster';
import { eventually } from '../../support/eventually';
import { inSync, liveBrokers, others } from './cluster-requests';
import '../../support/patch-kafkajs';

describe('a cluster in this process', () => {
  test('fences a paused or disconnected broker until it is back', async () => {
    await using cluster = await startCluster({ settings: { 'broker.session.timeout.ms': 2500 } });
    const controller = await eventually(() => cluster.activeController);
    const [paused, cut] = others(cluster, controller.nodeId);
    paused?.pause();
    expect(paused?.state).toBe('paused');
    await eventually(
      async () => !(await liveBrokers(controller.port)).includes(paused?.nodeId as number),
    );
    paused?.resume();
    await eventually(async () => (await liveBrokers(controller.port)).length === 3);
    cut?.partition();
    await eventually(
      async () => !(await liveBrokers(controller.port)).includes(cut?.nodeId as number),
    );
    cluster.heal();
    await eventually(async () => (await liveBrokers(cut?.port as number)).length === 3);
  });

  test('loses no acknowledged record and keeps serving a group while brokers are killed one by one', async () => {
    await using cluster = await startCluster({ topics: [{ topic: 't', partitions: 3 }] });
    const kafka = new Kafka({
      brokers: cluster.brokers,
      logLevel: logLevel.NOTHING,
      retry: { initialRetryTime: 50, maxRetryTime: 200, retries: 100 },
    });
    const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 });
    const consumer = kafka.consumer({
      groupId: 'g',
      sessionTimeout: 6_000,
      maxWaitTimeInMs: 100,
    });
    const read = new Set<string>();
    await Promise.all([producer.connect(), consumer.connect()]);
    await consumer.subscribe({ topic: 't', fromBeginning: true });
    await consumer.run({
      eachMessage: async ({ message }) => void read.add(String(message.value)),
    });
    const sent: string[] = [];
    // One partition at a time, because kafkajs forgets the others when their leader moves to a
    // broker that has already responded.
    const send = async (word: string): Promise<void> => {
      for (const partition of [0, 1, 2]) {
        const values = Array.from({ length: 7 }, (_, at) => `${word}-${partition}-${at}`);
        const messages = values.map((value) => ({ partition, value }));
        await producer.send({ topic: 't', acks: -1, messages });
        sent.push(...values);
      }
    };
    try {
      await send('before');
      await eventually(() => read.size === sent.length);
      for (const { nodeId } of cluster.nodes.slice(1)) {
        cluster.node(nodeId).kill();
        await send(`without-${nodeId}`);
        await cluster.node(nodeId).restart();
        // kafkajs looks for a new coordinator only after the old one has returned NOT_COORDINATOR.
        await eventually(() => sent.every((value) => read.has(value)));
        await eventually(async () => (await inSync(cluster, 't')) === 9);
      }
    } finally {
      await Promise.all([producer.disconnect(), consumer.disconnect()]);
    }
  });
});
