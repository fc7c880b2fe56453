/** A broker loads the code of share groups and streams groups only when a client uses them. */
import { readFileSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';
import { startBroker } from '../../../src';
import { ZERO_UUID } from '../../../src/base/ids';
// Most commands load all the others, so these must not load that code either.
import '../../../src/cli/commands';
import { nodeClock } from '../../../src/platform/clock/node-clock';
import { nodeOffload } from '../../../src/platform/workers/node-offload';
import {
  ConsumerGroupHeartbeat,
  DeleteGroups,
  DeleteTopics,
  ListGroups,
  ShareGroupHeartbeat,
  StreamsGroupHeartbeat,
} from '../../../src/protocol/apis';
import { sourceMatcher } from '../../support/source-patterns';
import { consume, LONG_TIMEOUT, producerOf, withValues } from '../helpers/support';
import { ask } from './cluster-requests';

/** Every broker needs these to answer ApiVersions: the layouts, and the lists of handlers. */
const isDeclaration = sourceMatcher('protocol/apis/', /^server\/handlers\/.*apis\.ts$/);

const DIST = resolve(__dirname, '../../../dist');

const loaded = (isOfType: (path: string) => boolean): string[] =>
  Object.keys(require.cache)
    .map((path) => relative(resolve(__dirname, '../../../src'), path).replaceAll(sep, '/'))
    .filter((path) => !path.startsWith('..') && isOfType(path) && !isDeclaration(path));
const isShare = sourceMatcher(/(?<!un)share(?!d)/);
const isStreams = sourceMatcher(/streams/);

test.each(['library', 'command', 'offload-worker'])('dist/%s.js has none of this code', (name) => {
  const { sources } = JSON.parse(readFileSync(join(DIST, `${name}.js.map`), 'utf8'));
  const paths = (sources as string[]).flatMap((path) => path.match(/^\.\.\/src\/(.*)/)?.[1] ?? []);
  expect(paths).toContain('protocol/records/validate.ts');
  const ofGroups = paths.filter((path) => isShare(path) || isStreams(path));
  expect(ofGroups.filter((path) => !isDeclaration(path))).toEqual([]);
});

test('the worker thread loads the tasks of these groups when it gets the first one', async () => {
  const offload = nodeOffload(nodeClock(), { entry: join(DIST, 'offload-worker.js') });
  try {
    // The next test would see the files of the tasks if this one imported them.
    for (const name of ['assign-shares', 'assign-tasks']) {
      const input = { topics: [], subtopologies: [], members: [], standbys: 0 };
      expect(await offload.run({ name, work: (_: unknown) => 'inline' }, input)).toEqual([]);
    }
  } finally {
    await offload.close();
  }
});

test('a broker loads no code for a group type before a client uses that type', async () => {
  const settings = { 'offsets.topic.num.partitions': 1, 'transaction.state.log.num.partitions': 1 };
  const broker = await startBroker({ topics: ['t', 'u'], settings, console: true });
  const { port } = broker;
  try {
    const { consumer } = await consume(broker, 'classic', 't');
    const producer = await producerOf(broker, { transactionalId: 'x' });
    const transaction = await producer.transaction();
    await transaction.send({ topic: 't', messages: withValues('a') });
    await transaction.commit();
    await broker.waitForIdle('classic', LONG_TIMEOUT);
    const join = { memberId: 'A', memberEpoch: 0, rebalanceTimeoutMs: 1000 };
    const subscription = { subscribedTopicNames: ['t'], topicPartitions: [] };
    await ask(port, ConsumerGroupHeartbeat, { groupId: 'consumer', ...join, ...subscription });
    expect((await ask(port, ListGroups, {})).groups).toHaveLength(2);
    expect(await broker.groups(LONG_TIMEOUT)).toHaveLength(2);
    await expect(broker.waitForGroup('unknown', { timeout: 0 })).rejects.toThrow('does not exist');
    await broker.explain();
    await broker.moveLeader('t');
    await broker.inject({ latency: 1 });
    expect(await (await fetch(`${broker.httpUrl}/metrics`)).text()).toContain('classic');
    await ask(port, DeleteTopics, {
      topics: [{ name: 'u', topicId: ZERO_UUID }],
      timeoutMs: 30_000,
    });
    await ask(port, DeleteGroups, { groupsNames: ['consumer', 'unknown'] });
    await broker.restore(await broker.snapshot());
    await Promise.all([consumer.disconnect(), producer.disconnect()]);
    await broker.advanceTime('8d', { sessions: true });
    await broker.restart();
    await broker.reset();
    expect([...loaded(isShare), ...loaded(isStreams)]).toEqual([]);

    // This part proves that the test would see the files.
    await broker.moveCoordinator({ group: 'share', ...LONG_TIMEOUT });
    await ask(port, ShareGroupHeartbeat, { groupId: 'share', ...join, ...subscription });
    expect(loaded(isShare)).toContain('group/share/group.ts');
    expect(loaded(isStreams)).toEqual([]);
    const tasks = {
      activeTasks: [],
      standbyTasks: [],
      warmupTasks: [],
      endpointInformationEpoch: 0,
    };
    const topology = { epoch: 0, subtopologies: [] };
    await ask(port, StreamsGroupHeartbeat, { groupId: 'streams', ...join, ...tasks, topology });
    expect(loaded(isStreams)).toContain('group/streams/group.ts');
  } finally {
    await broker.stop();
  }
});
