/** `ottla consume --share-group`, and the other commands with share and streams groups. */
import { Readable } from 'node:stream';
import { Kafka, logLevel } from 'kafkajs';
import { Server } from '../../compat-tests/support/process';
import { type RunningCluster, startBroker, startCluster } from '../../src';
import type { AdminCommand, AdminContext } from '../../src/cli/admin/command';
import { CONFIGS } from '../../src/cli/admin/configs';
import { CONSUME } from '../../src/cli/admin/consume';
import { FEATURES } from '../../src/cli/admin/features';
import { GROUPS } from '../../src/cli/admin/groups';
import { runAdmin } from '../../src/cli/admin/run';
import type { CommonArgs } from '../../src/cli/shared/connect';
import { UpdateFeatures } from '../../src/protocol/apis';
import { ShareGroupHeartbeat } from '../../src/protocol/apis/share-group-heartbeat';
import { checkResult } from '../../src/tools/admin/cluster-client';
import { eventually } from '../support/eventually';
import { skipOnWindows } from '../support/skip';
import { GroupClient, LONG_SESSIONS } from '../tools/console/groups-support';
import { COMMAND, ENV, Sandbox } from './command';

const place = new Sandbox();
let cluster: RunningCluster;

beforeAll(async () => {
  const settings = {
    ...LONG_SESSIONS,
    'offsets.topic.num.partitions': 3,
    'transaction.state.log.num.partitions': 1,
    'share.coordinator.state.topic.num.partitions': 3,
  };
  cluster = await startCluster({ settings });
});
afterAll(async () => {
  await cluster.stop();
  await place.end();
});

async function run<Args>(
  command: AdminCommand<Args>,
  args: NoInfer<Args> & CommonArgs,
  onOutput?: AdminContext['write'],
): Promise<string> {
  let output = '';
  const write: AdminContext['write'] = async (data) => {
    await onOutput?.(data);
    output += data;
  };
  const { bootstrapServers: bootstrapServer } = cluster;
  const input = () => Readable.from([]);
  await runAdmin(command, { bootstrapServer, timeout: '60', ...args }, { input, write });
  return output;
}

/** Creates a topic, and a group of the same name that will begin at its start. */
async function queue(name: string, partitions: number, count: number) {
  await cluster.createTopics([{ topic: name, partitions }]);
  const messages = Array.from({ length: count }, (_, at) => ({
    value: `${at}`,
    partition: at % partitions,
  }));
  if (count > 0) await cluster.produce(name, messages);
  await run(CONFIGS.set, { type: 'group', name, settings: ['share.auto.offset.reset=earliest'] });
  return { topic: name, shareGroup: name, json: true };
}

const parsed = (output: string): { value: string; deliveryCount: number }[] =>
  output.match(/.+/g)?.map((line) => JSON.parse(line)) ?? [];
const describeGroup = async (group: string) =>
  JSON.parse(await run(GROUPS.describe, { group, json: true }));

test('--max takes only so many messages from all leaders, and uses no attempt of the others', async () => {
  const args = await queue('exact', 3, 30);
  const taken = [];
  for (const max of [1, 2, 7, 20]) {
    const messages = parsed(await run(CONSUME, { ...args, follow: true, max: `${max}` }));
    expect(messages).toHaveLength(max);
    taken.push(...messages);
  }
  expect(new Set(taken.map(({ value }) => value)).size).toBe(30);
  expect(taken.filter(({ deliveryCount }) => deliveryCount !== 1)).toEqual([]);
  expect(await describeGroup('exact')).toMatchObject({ type: 'share', state: 'Empty', lag: 0 });
});

test('a message that the output has not taken is redelivered', async () => {
  const args = { ...(await queue('full-disk', 1, 1)), follow: true, max: '1' };
  await expect(run(CONSUME, args, () => Promise.reject(new Error('full')))).rejects.toThrow('full');
  expect(await describeGroup('full-disk')).toMatchObject({ state: 'Empty', lag: 1 });
  expect(parsed(await run(CONSUME, args))).toMatchObject([{ value: '0', deliveryCount: 2 }]);
});

test('the markers of transactions are not printed, and leave no lag', async () => {
  const args = await queue('markers', 1, 0);
  const kafka = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ transactionalId: 'markers', retry: { retries: 20 } });
  await producer.connect();
  for (const value of ['a', 'b']) {
    const transaction = await producer.transaction();
    await transaction.send({ topic: 'markers', messages: [{ value }] });
    await transaction.commit();
  }
  await producer.disconnect();
  await cluster.waitForMessages('markers', 2);
  expect(await run(CONSUME, { ...args, json: false })).toBe('a\nb\n');
  expect(await describeGroup('markers')).toMatchObject({ lag: 0, partitions: [{ committed: 4 }] });
});

test('it continues with the new leader, and loses nothing that the old one had locked', async () => {
  const args = { ...(await queue('moving', 1, 1)), follow: true, max: '2' };
  let hasMoved = false;
  const output = await run(CONSUME, args, async () => {
    if (!hasMoved) await cluster.moveLeader('moving', 0);
    hasMoved = true;
  });
  expect(parsed(output).map(({ value }) => value)).toEqual(['0', '0']);
  expect(await describeGroup('moving')).toMatchObject({ lag: 0 });
});

skipOnWindows('Windows has no signals').test('Ctrl-C accepts and leaves', async () => {
  await queue('stopped', 1, 3);
  const words = ['consume', 'stopped', '--share-group', 'stopped', '-f'];
  const command = [COMMAND, ...words, '-b', cluster.bootstrapServers];
  const consumer = new Server(process.execPath, command, ENV);
  await consumer.until(/^2$/m);
  await consumer.stop('SIGINT');
  expect([consumer.exitCode, consumer.stderr]).toEqual([130, '']);
  expect(await describeGroup('stopped')).toMatchObject({ state: 'Empty', lag: 0 });
});

test.each([
  [{ from: 'earliest' }, 'ottla groups reset g --topic t --to=earliest --execute --share'],
  [{ partition: '0' }, 'the broker assigns the partitions'],
  [{ uncommitted: true }, 'share.isolation.level'],
  [{ shareGroup: '' }, 'needs the name of a group'],
  [{}, 'the topic t does not exist'],
])('--share-group with %j is rejected with a remedy', async (more, words) => {
  await expect(run(CONSUME, { topic: 't', shareGroup: 'g', ...more })).rejects.toThrow(words);
});

test('a share group can be created by a reset, moved, explained and deleted', async () => {
  const { topic } = await queue('rewound', 1, 5);
  const group = 'made';
  const take = () => run(CONSUME, { topic, shareGroup: group, follow: true, max: '1' });
  await run(GROUPS.reset, { group, to: '3', topic: [topic], share: true, execute: true });
  expect(await take()).toBe('3\n');
  expect(await run(GROUPS.describe, { group })).toMatch(/START-OFFSET.*\nrewound +0 +4 +5 +1 +1\n/);
  await run(GROUPS.reset, { group, to: '-3', execute: true });
  expect(await take()).toBe('1\n');
  expect(await run(GROUPS.explain, { group })).toMatch(/has no members.*Last rebalance/s);

  const script = ['kafka-consumer-groups', '--bootstrap-server', cluster.bootstrapServers];
  const { stdout } = await place.run(...script, '--describe', '--group', group);
  expect(stdout).toMatch('Group made is not a consumer group.');
  await run(GROUPS.delete, { groups: [group] });
  await expect(describeGroup(group)).rejects.toThrow('there is no group made');
});

test('a reset moves the partitions that a share group has not read yet', async () => {
  // As in Kafka, the start offsets then stay unknown until the first fetch.
  const topics = [{ topic: 'untouched', partitions: 2 }];
  await using broker = await startBroker({ strict: true, topics });
  using member = new GroupClient(broker);
  const request = { groupId: 'idle', memberId: 'one', subscribedTopicNames: ['untouched'] };
  const heartbeat = (memberEpoch: number) =>
    member.client.retry(async () => {
      const body = { ...request, memberEpoch };
      const response = await member.client.sendToCoordinator(
        'group',
        'idle',
        ShareGroupHeartbeat,
        body,
      );
      return checkResult(response, 'idle');
    });
  await eventually(async () => (await heartbeat(0)).assignment?.topicPartitions[0]);
  await heartbeat(-1);
  const { offsets } = JSON.parse(
    await run(GROUPS.reset, {
      group: 'idle',
      to: 'latest',
      json: true,
      bootstrapServer: broker.bootstrapServers,
    }),
  );
  expect(offsets).toMatchObject([0, 1].map((partition) => ({ partition, committed: null })));
});

test('a streams group shows its tasks and its topology, and cannot be reset while it runs', async () => {
  await cluster.createTopics([{ topic: 'words', partitions: 2 }]);
  using member = new GroupClient(cluster, 'counter');
  await member.stream('counts', 'words');
  const output = await run(GROUPS.describe, { group: 'counts' });
  expect(output).toMatch(/counter-Qx7f +0_0,0_1,1_0,1_1 +-\n/);
  expect(output).toMatch(/\n1 +counts-repartition +- +counts-changelog\n/);
  const reset = { group: 'counts', to: 'earliest', execute: true };
  await expect(run(GROUPS.reset, reset)).rejects.toThrow('has members');
  await expect(run(GROUPS.reset, { ...reset, share: true })).rejects.toThrow('is a streams group');
  await member.stream('counts', 'words', { memberEpoch: -1 });
  await run(GROUPS.reset, reset);
  expect(await describeGroup('counts')).toMatchObject({ type: 'streams', lag: 0 });
});

test('if share groups are disabled, each command says how to enable them', async () => {
  const broker = await startBroker({ topics: ['jobs'] });
  const { client } = new GroupClient(broker, 'test');
  const to = { bootstrapServer: broker.bootstrapServers, json: true };
  const consume = () => run(CONSUME, { ...to, topic: 'jobs', shareGroup: 'g' });
  const reset = (group: string) =>
    run(GROUPS.reset, { ...to, group, topic: ['jobs'], to: 'latest', share: true, execute: true });
  const upgrade = (...levels: string[]) => run(FEATURES.upgrade, { ...to, levels });
  try {
    await reset('old');
    const featureUpdates = [{ feature: 'share.version', maxVersionLevel: 0, upgradeType: 2 }];
    await client.sendToController(UpdateFeatures, { featureUpdates });
    const listed = JSON.parse(await run(FEATURES.list, to));
    expect(listed).toContainEqual({ feature: 'share.version', level: 0, maxLevel: 2 });
    const fix = 'run: ottla features upgrade share.version=1';
    await expect(consume()).rejects.toThrow(fix);
    await expect(reset('new')).rejects.toThrow(fix);
    await expect(reset('old')).rejects.toThrow(fix);
    await expect(run(GROUPS.describe, { ...to, group: 'old' })).rejects.toThrow(fix);
    await expect(run(GROUPS.explain, { ...to, group: 'old' })).rejects.toThrow(fix);
    // One such group must not make the list of all groups fail.
    expect(await broker.groups()).toEqual([]);

    await upgrade('share.version=1');
    expect(await consume()).toBe('');
    await upgrade('share.version=2');
    expect(JSON.parse(await upgrade('share.version=1'))).toEqual({ 'share.version': 2 });
    await expect(upgrade('share.version=0')).rejects.toThrow('INVALID_UPDATE_VERSION');
    await expect(upgrade('share.version=two')).rejects.toThrow('share.version needs');
  } finally {
    client.close();
    await broker.stop();
  }
});
