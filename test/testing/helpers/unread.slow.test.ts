/** `waitForIdle` must not resolve while a message is left. These members never process one. */
import { type RunningBroker, startBroker } from '../../../src';
import { createClusterClient } from '../../../src/cli/shared/connect';
import {
  AlterClientQuotas,
  ConsumerGroupHeartbeat,
  JoinGroup,
  SyncGroup,
} from '../../../src/protocol/apis';
import { encodeAssignment, encodeSubscription } from '../../../src/protocol/consumer-protocol';
import { PLUMBING } from '../../../src/testing/plumbing';
import type { ClusterClient } from '../../../src/tools/admin/cluster-client';
import { commitOffsets } from '../../../src/tools/admin/offsets';
import { addPartitions } from '../../../src/tools/admin/topics';
import { channelTo, LONG_TIMEOUT, ONCE, producerOf, withValues } from './support';

let broker: RunningBroker;
let client: ClusterClient;
let count = 0;
/** The group and its first topic have the same name. */
let name = '';
let later = '';

beforeAll(async () => {
  const settings = { 'offsets.topic.num.partitions': 1, 'transaction.state.log.num.partitions': 1 };
  broker = await startBroker({ settings });
  client = createClusterClient({ bootstrapServer: broker.bootstrapServers, timeout: '60' });
});
afterAll(() => {
  client.close();
  return broker.stop();
});
beforeEach(async () => {
  await broker[PLUMBING].startTest();
  name = `t${++count}`;
  later = `${name}-later`;
  await broker.createTopics([name]);
  await commit(0);
});

const commit = (newOffset: number, topic = name) =>
  client.retry(() => commitOffsets(client, name, [{ topic, partition: 0, newOffset }]));

const group = async () =>
  (await broker.groups(LONG_TIMEOUT)).find(({ groupId }) => groupId === name);

const expectWait = (text: string) => expect(broker.waitForIdle(name, ONCE)).rejects.toThrow(text);

/** Resolves with a function that ends the rebalance, and gives the member the first topic. */
async function joinClassic(metadata: Buffer) {
  const channel = await channelTo(broker);
  const { memberId, generationId } = await channel.request(JoinGroup, 3, {
    groupId: name,
    memberId: '',
    sessionTimeoutMs: 600_000,
    rebalanceTimeoutMs: 600_000,
    protocolType: 'consumer',
    protocols: [{ name: 'range', metadata }],
  });
  const assignment = encodeAssignment({ assignedPartitions: [{ topic: name, partitions: [0] }] });
  const assignments = [{ memberId, assignment }];
  return () =>
    channel.request(SyncGroup, 2, { groupId: name, memberId, generationId, assignments });
}

const subscribeClassic = async (topics: string[]) =>
  (await joinClassic(encodeSubscription({ topics })))();

async function subscribe(subscribedTopicNames: string[], subscribedTopicRegex = '') {
  await (await channelTo(broker)).request(ConsumerGroupHeartbeat, 1, {
    groupId: name,
    memberId: 'a',
    memberEpoch: 0,
    rebalanceTimeoutMs: 600_000,
    subscribedTopicNames,
    subscribedTopicRegex,
    topicPartitions: [],
  });
}

test.each<[string, () => Promise<unknown>]>([
  ['a classic member', () => subscribeClassic([name, later])],
  [
    'a classic member whose subscription lacks the fields of its version',
    async () => {
      const metadata = encodeSubscription({ topics: [name, later] }, 0);
      metadata.writeInt16BE(1);
      await (await joinClassic(metadata))();
    },
  ],
  ['a KIP-848 member', () => subscribe([name, later])],
  ['a KIP-848 member with a pattern', () => subscribe([name], `${name}-l.*`)],
])('counts a topic that is created after the assignment of %s', async (_who, join) => {
  await join();
  await broker.produce(`other-${later}`, withValues('a'));
  expect((await group())?.partitions).toMatchObject([{ topic: name, unread: 0 }]);
  await broker.produce(later, withValues('a'));
  await expectWait(`has not committed ${later}-0 at offset 0`);
});

test('counts a partition that is added after the assignment', async () => {
  await subscribeClassic([name]);
  await broker.waitForIdle(name, LONG_TIMEOUT);
  await addPartitions(client, name, 2);
  await broker.produce(name, [{ value: 'a', partition: 1 }], LONG_TIMEOUT);
  await expectWait(`has not committed ${name}-1 at offset 0`);
});

test('during a rebalance, the unread count is unknown and the subscription counts', async () => {
  await joinClassic(encodeSubscription({ topics: [later] }));
  expect(await group()).toMatchObject({ state: 'CompletingRebalance', unread: null });
  await broker.produce(later, withValues('a'));
  await expectWait(`has not committed ${later}-0 at offset 0`);
});

test('a topic that only earlier members have read has a lag, but nobody waits for it', async () => {
  await broker.produce(later, withValues('a', 'b'));
  await commit(1, later);
  await expectWait(`${later}-0 at offset 1`);
  await subscribeClassic([name]);
  await broker.waitForIdle(name, { allowNoInput: true, ...ONCE });
  expect(await group()).toMatchObject({ lag: 1, unread: 0 });
});

test('an offset beyond the end does not count as progress', async () => {
  await commit(5);
  await broker.produce(name, withValues('a'));
  await expectWait(`${name}-0 at offset 0`);
});

test('an offset in an open transaction is waited for', async () => {
  await broker.produce(name, withValues('a'));
  const transaction = await (await producerOf(broker, { transactionalId: name })).transaction();
  const topics = [{ topic: name, partitions: [{ partition: 0, offset: '1' }] }];
  await transaction.sendOffsets({ consumerGroupId: name, topics });
  await expectWait(`${name}-0 at offset 0`);
  await transaction.commit();
  await broker.waitForIdle(name, LONG_TIMEOUT);
});

test('messages behind an open transaction count, but not those in it', async () => {
  const begin = async (transactionalId: string) => {
    const transaction = await (await producerOf(broker, { transactionalId })).transaction();
    await transaction.send({ topic: name, messages: withValues('a', 'b') });
    return transaction;
  };
  const open = await begin(name);
  expect(await group()).toMatchObject({ lag: 2, unread: 0 });
  await broker.produce(name, withValues('c'));
  await (await begin(later)).commit();
  expect(await group()).toMatchObject({
    lag: 6,
    unread: 3,
  });
  await open.abort();
  expect(await group()).toMatchObject({
    lag: 7,
    unread: 3,
  });
});

test('a transaction that is larger than one read counts with all its messages', async () => {
  const transaction = await (await producerOf(broker, { transactionalId: name })).transaction();
  const messages = withValues('x'.repeat(200_000));
  for (let sent = 0; sent < 3; sent++) await transaction.send({ topic: name, messages });
  await transaction.commit();
  expect(await group()).toMatchObject({
    lag: 4,
    unread: 3,
  });
});

test('the group with the empty id, which old clients use, is listed like any other', async () => {
  await commitOffsets(client, '', [{ topic: name, partition: 0, newOffset: 0 }]);
  expect((await broker.groups(LONG_TIMEOUT))[0]).toMatchObject({ groupId: '', lag: 0, unread: 0 });
});

test('no quota applies to the helpers', async () => {
  const entity = [{ entityType: 'client-id', entityName: null }];
  const ops = [{ key: 'consumer_byte_rate', value: 1, remove: false }];
  await client.sendToController(AlterClientQuotas, {
    entries: [{ entity, ops }],
    validateOnly: false,
  });
  await broker.produce(name, withValues('a'.repeat(1000)));
  expect(await broker.messages(name, LONG_TIMEOUT)).toHaveLength(1);
  expect(await group()).toMatchObject({
    unread: 1,
  });
});
