/**
 * Kafka Streams with `group.protocol=streams` (KIP-1071). Two instances with standby tasks count
 * words exactly once, while one of them is killed. The same scenario also runs on Apache Kafka.
 */
import { deepStrictEqual } from 'node:assert';
import { join } from 'node:path';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { tasksOf } from '../../../src/group/streams/tasks';
import { StreamsGroupDescribe } from '../../../src/protocol/apis/streams-group-describe';
import { compileWithKafka, withNewKafka } from '../../support/apache-kafka';
import { startOttla, temporaryDir } from '../../support/ottla';
import { Server } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { TopicClient } from '../../support/topic-client';
import { until } from '../../support/until';
import { missingStreams } from './counter';

const TIMEOUT_MS = 180_000;
const POLL_MS = 100;
const PARTITIONS = 4;
const WORDS = [...'abcdefghijklmnop'];
const SETTINGS = [
  'group.streams.num.standby.replicas=1',
  'group.streams.heartbeat.interval.ms=200',
  'group.streams.min.heartbeat.interval.ms=200',
  'group.streams.session.timeout.ms=6000',
  'group.streams.min.session.timeout.ms=6000',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms=500',
  'offsets.topic.num.partitions=1',
  'transaction.state.log.num.partitions=1',
];

async function survivesAKill(server: string, root: string): Promise<void> {
  const java = await compileWithKafka(join(__dirname, 'Instance.java'), root);
  await using client = new TopicClient(server, 'words', PARTITIONS);
  await using output = new TopicClient(server, 'counts', PARTITIONS);
  await Promise.all([client.create(), output.create()]);
  const kafka = new Kafka({ brokers: [server], logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  const consumer = kafka.consumer({ groupId: 'check', maxWaitTimeInMs: POLL_MS });
  const start = (name: string) =>
    new Server('java', java('Instance', [server, join(root, name), name]));
  const [victim, survivor] = [start('victim'), start('survivor')];
  let rounds = 0;

  /** With `isWriting`, each word is written once more while it waits. */
  async function waitFor(what: string, isTrue: () => unknown, isWriting = true): Promise<void> {
    const describeTimeout = () =>
      `expected that ${what}\n${survivor.output.replaceAll('counted\n', '').slice(-5000)}`;
    const attempt = async (): Promise<boolean> => {
      if (await isTrue()) return true;
      if (survivor.hasEnded) throw new Error(describeTimeout());
      if (isWriting) {
        await producer.send({ topic: 'words', messages: WORDS.map((value) => ({ value })) });
        rounds++;
      }
      return false;
    };
    await until(attempt, { timeoutMs: TIMEOUT_MS, intervalMs: POLL_MS, describeTimeout });
  }
  const describe = async () => {
    const request = { groupIds: ['app'], includeAuthorizedOperations: false };
    return (await client.ask(StreamsGroupDescribe, 1, request)).groups[0];
  };
  const isStableWith = async (threads: number): Promise<boolean> => {
    const group = await describe();
    return group?.groupState === 'Stable' && group.members.length === threads;
  };
  const tasksIn = async (instance: string, role: 'activeTasks' | 'standbyTasks') =>
    ((await describe())?.members ?? [])
      .filter(({ userEndpoint }) => userEndpoint?.host === instance)
      .flatMap(({ assignment }) => tasksOf(assignment[role]))
      .sort();
  const knownHosts = () => survivor.stdout.match(/^hosts .*$/gm)?.at(-1);

  try {
    await producer.connect();
    await waitFor('four threads have their tasks', () => isStableWith(4));
    const stateful = (await tasksIn('victim', 'activeTasks')).filter((id) => id.startsWith('1_'));
    deepStrictEqual(await tasksIn('survivor', 'standbyTasks'), stateful);
    await waitFor(
      'the instances know each other',
      () => knownHosts() === 'hosts [survivor, victim]',
    );
    const seen = victim.stdout.length;
    await waitFor('the victim is counting', () => victim.stdout.includes('counted', seen + 200));
    await victim.stop('SIGKILL');

    await waitFor('the survivor has all tasks', () => isStableWith(2));
    deepStrictEqual((await tasksIn('survivor', 'activeTasks')).length, 2 * PARTITIONS);
    await waitFor('the victim is forgotten', () => knownHosts() === 'hosts [survivor]');

    // A word that is lost or counted twice would break the sequence of its counts.
    const counts = new Map(WORDS.map((word) => [word, [] as number[]]));
    await consumer.subscribe({ topic: 'counts', fromBeginning: true });
    await consumer.run({
      eachMessage: async ({ message: { key, value } }) =>
        void counts.get(String(key))?.push(Number(value)),
    });
    const isComplete = () => [...counts.values()].every(({ length }) => length >= rounds);
    await waitFor(`each word is counted ${rounds} times`, isComplete, false);
    await survivor.stop();
    deepStrictEqual((await describe())?.groupState, 'Empty');
    const expected = Array.from({ length: rounds }, (_, index) => index + 1);
    deepStrictEqual(counts, new Map(WORDS.map((word) => [word, expected])));
  } finally {
    await Promise.all([victim.stop('SIGKILL'), survivor.stop('SIGKILL')]);
    await Promise.all([producer.disconnect(), consumer.disconnect()]);
  }
}

function suiteOf(name: string, run: (root: string) => Promise<void>): OwnBrokersSuite {
  const inDir = (): Promise<void> => {
    const root = temporaryDir();
    return run(root.path).finally(root.end);
  };
  const title = 'Kafka Streams counts exactly once when one of two instances is killed';
  return { name, broker: 'own', missing: missingStreams, cases: [{ name: title, run: inDir }] };
}

const onOttla = suiteOf('streams-groups', async (root) => {
  const flags = SETTINGS.flatMap((setting) => ['--set', setting]);
  const ottla = await startOttla(join(root, 'data'), flags);
  await survivesAKill(ottla.bootstrapServers, root).finally(() => ottla.stop());
});

const onKafka = suiteOf('streams-groups-kafka', (root) =>
  withNewKafka(`\n${SETTINGS.join('\n')}\n`, (server) => survivesAKill(server, root)),
);

export const suites = [onOttla, onKafka];
