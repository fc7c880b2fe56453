/** Each cause from single requests, and that its evidence stops counting when it is over. */
import { connect } from 'node:net';
import { type Explanation, startCluster } from '../../../src';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { Errors } from '../../../src/protocol/errors';
import { alterConfigs } from '../../../src/tools/admin/configs';
import { deleteTopic } from '../../../src/tools/admin/topics';
import type { Facts } from '../../../src/tools/explain/facts';
import { notReplicated } from '../../../src/tools/explain/producers';
import { eventually } from '../../support/eventually';
import { GroupClient } from '../console/groups-support';
import { RawClient, startScene } from './raw-fixture';

type Scene = Awaited<ReturnType<typeof startScene>>;
const ALL_CLEAR = /nothing (is )?wrong|give it time|healthy|probably|possibly|likely/i;

async function expectCause(
  { broker }: { broker: Pick<Scene['broker'], 'explain'> },
  cause: Explanation['cause'],
  isProblem: boolean,
  text: RegExp = /./,
) {
  const [found] = await broker.explain('billing');
  expect(found).toMatchObject({ cause, isProblem, sentence: expect.stringMatching(text) });
  expect(JSON.stringify(found)).not.toMatch(ALL_CLEAR);
  return found as Explanation;
}

/** A member that has begun at offset 0. */
async function reader(scene: Scene, fields = {}) {
  const member = scene.client('shop');
  await member.joinAlone(fields);
  await member.askForOffset();
  await member.fetchAt(0);
  return member;
}

test('refused records are a problem until the broker accepts others, and then a fact', async () => {
  const settings = { 'max.message.bytes': '200', 'cleanup.policy': 'compact' };
  await using scene = await startScene({ topics: [{ topic: 'orders', settings }] });
  const [member, till] = [await reader(scene), scene.client('till')];
  await till.send({ bytes: 500 });
  await expectCause(scene, 'refused-records', true, /till for orders.*max.message.bytes is 200/);
  scene.pass(1);
  await till.send();
  await expectCause(scene, 'refused-records', true, /INVALID_RECORD.*need a key/);
  await alterConfigs(
    till.client,
    { type: 'topic', name: 'orders' },
    new Map([['cleanup.policy', 'delete']]),
  );
  await till.send();
  await member.fetchAt(0);
  await member.commitAt(1);
  await expectCause(scene, 'refused-records', false, /but has accepted others since/);
  scene.pass(61_000);
  const { facts } = await expectCause(scene, 'all-consumed', false, /^The facts prove no cause/);
  expect(facts.join('\n')).toMatch(/till got MESSAGE_TOO_LARGE .* has succeeded since/);
  expect(facts).toContain('The topic orders got its last record 61 s ago from the client till.');
});

test('a producer with acks=0 is named, but not for a group that reads another topic', async () => {
  const topics = [{ topic: 'orders', settings: { 'max.message.bytes': '200' } }, 'payments'];
  await using scene = await startScene({ topics });
  await reader(scene);
  await scene.client('audit').enter('audit', 'payments');
  await scene
    .client('till')
    .send({ bytes: 500, acks: 0 })
    .catch(() => 'the broker closes the connection');
  await eventually(() => expectCause(scene, 'refused-records', true, /MESSAGE_TOO_LARGE/));
  expect(await scene.broker.explain('audit')).toMatchObject([{ isProblem: false, others: [] }]);
});

test('an address is blamed only while no client from that host arrives', async () => {
  const settings = { 'advertised.listeners': 'PLAINTEXT://kafka.invalid:9092' };
  await using scene = await startScene({ settings });
  const shop = scene.client('shop');
  await shop.client.metadata(['orders']);
  await expectCause(scene, 'no-group', true);
  scene.pass(2000);
  const told = /shop .* reached the broker at 127.0.0.1:\d+, .* at kafka.invalid:9092, but no/;
  await expectCause(scene, 'unreachable-address', true, told);
  await shop.fetchAt(0);
  await expectCause(scene, 'no-group', true);
});

test('a tool that has looked up a topic and left does not prove an unreachable address', async () => {
  const settings = { 'advertised.listeners': 'PLAINTEXT://kafka.invalid:9092' };
  await using scene = await startScene({ settings });
  const { client } = scene.client('tool');
  await client.metadata(['orders']);
  client.close();
  scene.pass(2000);
  await eventually(() => expectCause(scene, 'no-group', true, /unless it is a tool/));
  expect(await scene.broker.explain()).toEqual([]);
});

test('a client that speaks another protocol is never the cause for a group', async () => {
  await using scene = await startScene();
  const probe = () => {
    const socket = connect(scene.broker.port, '127.0.0.1').end('GET / HTTP/1.1\r\n\r\n');
    return new Promise((resolve) => socket.on('error', resolve).on('close', resolve).resume());
  };
  await probe();
  await expectCause(scene, 'no-group', true, /may or may not be related.*HTTP/);
  const member = await reader(scene);
  scene.pass(1);
  await probe();
  await expectCause(scene, 'empty-topic', false, /may or may not be related.*HTTP/);
  expect(await scene.broker.explain()).toMatchObject([
    {},
    { group: null, cause: 'failed-connection' },
  ]);
  scene.pass(1);
  await scene.produce(1);
  await member.fetchAt(0);
  await member.commitAt(1);
  await expectCause(scene, 'all-consumed', false);
});

test('two services with one group id are named with their topics', async () => {
  await using scene = await startScene({ topics: ['orders', 'payments'] });
  await scene.client('shop').enter('billing', 'orders');
  await scene.client('bank').enter('billing', 'payments');
  await expectCause(scene, 'different-subscriptions', true, /shop to orders and bank to payments/);
});

test('a similar name counts only if a client has created it, or nobody reads the other', async () => {
  await using scene = await startScene({ topics: ['orders', 'order'] });
  await scene.produce(1);
  await scene.client('shop').enter('billing', 'order');
  await expectCause(scene, 'similar-topic', true);
  await scene.client('other').fetchAt(0);
  await expectCause(scene, 'empty-topic', false, /Newer records went to orders/);
  const typist = scene.client('typist');
  await typist.client.metadata(['ordrs'], true);
  await typist.enter('typo', 'ordrs');
  expect(await scene.broker.explain('typo')).toMatchObject([{ cause: 'similar-topic' }]);
  await deleteTopic(typist.client, 'ordrs');
  await scene.broker.createTopics(['ordrs']);
  expect(await scene.broker.explain('typo')).toMatchObject([{ cause: 'empty-topic' }]);
});

test('the errors of a follower are not taken for those of a client', async () => {
  await using scene = await startScene();
  await reader(scene);
  const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1 }];
  const request = { maxWaitMs: 0, minBytes: 1, topics: [{ topic: 'orders', partitions }] };
  const { client } = scene.client('follower');
  const { responses } = await client.toAny(Fetch, { ...request, replicaId: 7 });
  expect(responses[0]?.partitions[0]?.errorCode).toBe(Errors.NOT_LEADER_OR_FOLLOWER);
  expect(JSON.stringify(await scene.broker.explain('billing'))).not.toContain('follower');
});

test('a member that has closed one connection is not gone while it fetches', async () => {
  await using scene = await startScene();
  const [member, fetcher] = [scene.client('shop'), scene.client('shop')];
  await member.joinAlone();
  await member.askForOffset();
  await fetcher.fetchAt(0);
  const disconnected = async (client: RawClient) => {
    client.client.close();
    // The broker sees the end of a connection before it answers on a new one.
    await scene.client('probe').client.metadata([]);
    scene.pass(2000);
  };
  await disconnected(member);
  await expectCause(scene, 'empty-topic', false);
  await disconnected(fetcher);
  await eventually(() => expectCause(scene, 'member-gone', true));
});

test('a Fetch that waits for more bytes than there are is named', async () => {
  await using scene = await startScene();
  const member = await reader(scene);
  await scene.produce(1);
  member.fetchAt(0, { minBytes: 50_000, maxWaitMs: 600_000 }).catch(() => 'the test has ended');
  await eventually(() => {
    scene.pass(100);
    return expectCause(scene, 'fetch-min-bytes', true, /until there are 50000 bytes/);
  });
});

test('an instance id is shared only if the member that had it is still there', async () => {
  await using scene = await startScene();
  const first = await reader(scene, { groupInstanceId: 'pod' });
  await scene.client('twin').joinAlone({ groupInstanceId: 'pod' });
  await expectCause(scene, 'empty-topic', false);
  await first.commitAt(0, 'pod');
  await expectCause(scene, 'duplicate-instance-id', true, /instance.id pod, .* shut out shop/);
});

test.each([
  ['says so', 'consumer poll timeout has expired.', 'poll-interval'],
  ['gives no reason', null, 'poll-interval'],
  ['gives another reason', 'the consumer unsubscribed from all topics', 'not-fetching'],
] as const)('a member that leaves late again and again, and %s', async (_, reason, cause) => {
  await using scene = await startScene();
  await scene.produce(2);
  const member = scene.client('shop');
  for (let round = 0; round < 2; round++) {
    await member.joinAlone({ rebalanceTimeoutMs: 5000 });
    scene.pass(5000);
    await member.leave(reason);
  }
  await member.joinAlone({ rebalanceTimeoutMs: 5000 });
  scene.pass(10_000);
  await expectCause(scene, cause, true, /max.poll.interval.ms of 5000|does not fetch/);
  await member.fetchAt(0);
  await member.commitAt(2);
  await expectCause(scene, 'all-consumed', false);
});

test.each([
  [10, 'falling-behind', true, /100 records a second arrive in orders, it commits 10 a second/],
  [95, 'backlog', false, /It commits 95 a second, and 100 a second arrive/],
] as const)(
  'a group that reads %i of 100 records a second',
  async (rate, cause, isProblem, text) => {
    await using scene = await startScene();
    const member = await reader(scene);
    for (let second = 1; second <= 5; second++) {
      await scene.produce(100);
      await member.fetchAt(rate * (second - 1));
      scene.pass(1000);
      await member.commitAt(rate * second);
    }
    await expectCause(scene, cause, isProblem, text);
  },
);

test('a member that stays at a record is named with it, until it commits past it', async () => {
  await using scene = await startScene();
  await scene.produce(3);
  const member = await reader(scene);
  await member.commitAt(1);
  const record = /the record at offset 1 in partition 0 of orders \(key k1\)/;
  await expectCause(scene, 'backlog', false);
  scene.pass(10_000);
  await expectCause(scene, 'stuck', true, record);
  await member.fetchAt(3);
  await expectCause(scene, 'not-committed', false, record);
  for (let attempt = 0; attempt < 3; attempt++) await member.fetchAt(1);
  await expectCause(scene, 'stuck', true, /\(key k1\) again and again/);
  await member.commitAt(3);
  await expectCause(scene, 'all-consumed', false);
});

test('a record that has just arrived after a long pause does not make a member stuck', async () => {
  await using scene = await startScene();
  await scene.produce(1);
  const member = await reader(scene);
  await member.commitAt(1);
  scene.pass(50_000);
  await scene.produce(1);
  await expectCause(scene, 'backlog', false);
});

test('a member that seeks to the end is told from one that an admin has put there', async () => {
  await using scene = await startScene();
  await scene.produce(3);
  const [tool, member] = [scene.client('tool'), scene.client('shop')];
  await tool.commit('billing', 'orders', 3);
  await expectCause(scene, 'no-members', false, /offsets were set by the client tool/);
  await member.joinAlone();
  await member.askForOffset();
  await member.askForEnd();
  await member.fetchAt(3);
  await expectCause(scene, 'all-consumed', false, /began at its committed offsets/);
  await scene.produce(2);
  await member.fetchAt(5);
  await member.commitAt(5);
  await expectCause(scene, 'moved-ahead', true, /to the end by itself, .* offsets 3 to 4 of/);
});

test('a member that begins after its committed offset has moved by itself', async () => {
  await using scene = await startScene();
  await scene.produce(3);
  await scene.client('tool').commit('billing', 'orders', 1);
  const member = scene.client('shop');
  await member.joinAlone();
  await member.askForEnd();
  await member.fetchAt(3);
  await member.commitAt(3);
  await expectCause(scene, 'moved-ahead', true, /offsets 1 to 2 of partition 0/);
});

test('a consumer that uses assign() has no problem, with or without commits', async () => {
  await using scene = await startScene();
  await scene.produce(2);
  const shop = scene.client('shop');
  await shop.client.toAny(FindCoordinator, { key: 'billing' });
  await shop.fetchAt(0);
  await expectCause(scene, 'self-assigned', false, /fetches partition 0 of orders at offset 0/);
  await shop.commitAt(2);
  await expectCause(scene, 'self-assigned', false);
  expect((await scene.broker.explain()).filter(({ isProblem }) => isProblem)).toEqual([]);
});

test('records that are acknowledged below min.insync.replicas are named', async () => {
  const settings = { 'min.insync.replicas': '2' };
  await using broker = await startCluster({
    brokers: 3,
    settings: { 'offsets.topic.num.partitions': 1 },
    topics: [{ topic: 'orders', replicationFactor: 2, settings }],
  });
  const shop = new GroupClient(broker, 'shop');
  const [{ replicaNodes = [] } = {}] =
    (await shop.client.metadata(['orders'])).topics[0]?.partitions ?? [];
  await broker.node(replicaNodes[1] as number).stop();
  await shop.enter('billing', 'orders');
  const till = new RawClient(
    { bootstrapServers: `127.0.0.1:${broker.node(replicaNodes[0] as number).port}` },
    'till',
  );
  await till.send();
  const text = /last 1 record of .* 1 in-sync replica and min.insync.replicas is 2/;
  await eventually(() => expectCause({ broker }, 'under-min-isr', true, text));
  for (const { client } of [shop, till]) client.close();
});

test('records that a follower lacks are named although the producer goes on writing', async () => {
  const at = { topic: 'orders', partition: 0, leader: 1, isr: [1, 2], replicas: [1, 2], end: 0 };
  const causeWith = async (logEnd: number) => {
    const writes = new Map([['orders', { lastAgoMs: 10, perSecond: [1, 1, 1, 1, 1, 1, 1] }]]);
    const facts = { description: { group: 'billing' }, all: [{ ...at, logEnd }], writes };
    return (await notReplicated(facts as unknown as Facts))?.cause;
  };
  expect([await causeWith(3), await causeWith(7)]).toEqual([undefined, 'not-replicated']);
});
