/**
 * A service with default settings stays connected while one test moves leaders, and a reset moves
 * them back. It begins the next test with outdated metadata. The service copies `in` to `out`.
 */
import { deepStrictEqual, notDeepStrictEqual, ok, rejects } from 'node:assert/strict';
import { Kafka, logLevel, type PartitionAssigner, PartitionAssigners } from 'kafkajs';
import { type RunningCluster, startCluster } from '../../../src';
import { Metadata } from '../../../src/protocol/apis';
import { ask } from '../../../test/testing/embed/cluster-requests';
import type { OwnBrokersSuite } from '../../support/suite';
import { Host, type Library, missingLibrary } from '../services/host';

const LIBRARIES: readonly Library[] = ['kafkajs', 'confluent-kafka', 'Java'];
const LONG_TIMEOUT = { timeout: 60_000 };

/** The leader of `out`, and then those of `in`. */
async function fetchLeaders({ nodes }: RunningCluster): Promise<number[]> {
  const node = nodes.find(({ state }) => state === 'running');
  ok(node !== undefined);
  const { topics } = await ask(node.port, Metadata, { topics: [{ name: 'out' }, { name: 'in' }] });
  return topics.flatMap(({ partitions }) => partitions.map(({ leaderId }) => leaderId));
}

async function check(cluster: RunningCluster): Promise<void> {
  const produce = (values: string) =>
    cluster.produce(
      'in',
      [...values].map((value, partition) => ({ value, partition })),
    );
  const letServiceFindLeaders = async () => {
    await produce('xyz');
    await cluster.waitForIdle('g', LONG_TIMEOUT);
  };
  /** It has the default timeouts, because the test of a user has them too. */
  const runNextTest = async () => {
    await produce('abc');
    await rejects(cluster.expectMessages('out', 0), /but found/);
    const copies = await cluster.expectMessages('out', 3, { as: 'string' });
    deepStrictEqual(copies.map(({ value }) => value).sort(), [...'abc']);
  };

  await cluster.waitForGroup('g', LONG_TIMEOUT);
  await letServiceFindLeaders();
  const leaders = await fetchLeaders(cluster);
  const [outputLeader] = leaders;
  ok(outputLeader !== undefined);
  const kill = () => cluster.node(outputLeader).kill();
  const move = () => Promise.all([cluster.moveLeader('in'), cluster.moveLeader('out')]);
  for (const changeLeaders of [kill, move]) {
    await changeLeaders();
    await letServiceFindLeaders();
    notDeepStrictEqual(await fetchLeaders(cluster), leaders);
    await cluster.reset();
    deepStrictEqual(await fetchLeaders(cluster), leaders);
    await runNextTest();
  }

  // These tests end before the service has noticed anything. One of them hits its coordinator.
  for (const node of cluster.nodes) {
    node.kill();
    await cluster.reset();
    await runNextTest();
  }
}

async function run(library: Library): Promise<void> {
  const topics = ['in:3', 'out'];
  const [cluster, host] = await Promise.all([startCluster({ topics }), Host.start(library)]);
  host.run('relay', { servers: cluster.bootstrapServers, group: 'g', topics: ['in'] });
  try {
    await check(cluster);
  } catch (error) {
    throw host.wrapError(error);
  } finally {
    await host.kill();
    await cluster.stop();
  }
}

/** For a retry, kafkajs repeats whole requests, and distributes messages without keys anew. */
async function checkKafkajsBatches(hasKeys: boolean): Promise<void> {
  // With three partitions, only one of the requests goes to a former leader.
  const cluster = await startCluster({ topics: [hasKeys ? 'out:6' : 'out:3'] });
  const producer = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING }).producer();
  const values = [...'abcdefghijklmnopqrstuvwxyz'];
  const messages = values.map((value) => ({ key: hasKeys ? value : null, value }));
  try {
    await producer.connect();
    for (const node of cluster.nodes) {
      node.kill();
      // This read waits for the new leaders.
      await cluster.messages('out');
      await producer.send({ topic: 'out', messages });
      await cluster.reset();
      await producer.send({ topic: 'out', messages });
      const found = await cluster.messages('out', { as: 'string' });
      deepStrictEqual(found.map(({ value }) => value).sort(), values);
    }
  } finally {
    await producer.disconnect();
    await cluster.stop();
  }
}

/** After a commit to the former coordinator, kafkajs rejoins and processes those records again. */
async function checkKafkajsAssigner(): Promise<void> {
  const cluster = await startCluster({ topics: ['in'] });
  const assigner: PartitionAssigner = (context) => {
    const roundRobin = PartitionAssigners.roundRobin(context);
    // Its method `protocol` reads the name from the object.
    return { ...roundRobin, name: 'own' };
  };
  const kafka = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING });
  const consumer = kafka.consumer({ groupId: 'g', partitionAssigners: [assigner] });
  const values: string[] = [];
  try {
    await consumer.subscribe({ topic: 'in', fromBeginning: true });
    await consumer.run({
      eachMessage: async ({ message }) => void values.push(`${message.value}`),
    });
    await cluster.moveCoordinator({ group: 'g' });
    await cluster.reset();
    await cluster.produce('in', [{ value: 'a' }]);
    await cluster.waitForIdle('g', LONG_TIMEOUT);
    deepStrictEqual(values, ['a']);
  } finally {
    await consumer.disconnect();
    await cluster.stop();
  }
}

/** The check must see, hold and fail the writes that arrive at the former leader. */
async function checkGuaranteeAfterMove(service: { ignoresErrors: boolean }): Promise<void> {
  const cluster = await startCluster({ topics: ['in', 'out'] });
  const kafka = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING });
  // With the default intervals and retries, a check takes 20 s.
  const consumer = kafka.consumer({ groupId: 'g', heartbeatInterval: 100, maxWaitTimeInMs: 100 });
  const producer = kafka.producer({ retry: { retries: 0 } });
  const send = (value: Buffer | null) => producer.send({ topic: 'out', messages: [{ value }] });
  try {
    await cluster.moveLeader('out');
    await producer.connect();
    await send(null);
    await consumer.subscribe({ topic: 'in', fromBeginning: true });
    await consumer.run({
      async eachMessage({ message }) {
        const sending = send(message.value);
        await (service.ignoresErrors ? Promise.allSettled([sending]) : sending);
      },
    });
    await cluster.reset();
    await cluster.checkGuarantee({
      group: 'g',
      guarantee: 'at-least-once',
      outputs: ['out'],
      failFor: 1000,
      produce: (id) => cluster.produce('in', [{ value: id }]),
    });
  } finally {
    await Promise.all([consumer.disconnect(), producer.disconnect()]);
    await cluster.stop();
  }
}

const kafkajsSuite: OwnBrokersSuite = {
  name: 'reset-cluster',
  broker: 'own',
  missing: async () => undefined,
  cases: [
    {
      name: 'kafkajs writes a batch with keys once after the leaders moved back',
      run: () => checkKafkajsBatches(true),
    },
    {
      name: 'kafkajs writes a batch without keys once after the leaders moved back',
      run: () => checkKafkajsBatches(false),
    },
    {
      name: 'kafkajs with its own assigner processes a record once after its coordinator moved',
      isLong: true,
      run: checkKafkajsAssigner,
    },
    {
      name: 'checkGuarantee() judges a service that writes to a former leader',
      isLong: true,
      async run() {
        await checkGuaranteeAfterMove({ ignoresErrors: false });
        await rejects(checkGuaranteeAfterMove({ ignoresErrors: true }), /loses messages/);
      },
    },
  ],
};

const serviceSuites: OwnBrokersSuite[] = LIBRARIES.map((library) => ({
  name: 'reset-cluster',
  broker: 'own',
  missing: () => missingLibrary(library),
  cases: [
    {
      name: `${library} with default settings copies each record once after the leaders moved back`,
      isLong: true,
      matrix: 'restored leaders',
      run: () => run(library),
    },
  ],
}));

export const leaderSuites = [...serviceSuites, kafkajsSuite];
