/** Triggers each cause with single requests, and checks that resolved problems are dropped. */
import { type Explanation, startCluster } from '../../../src';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { Produce } from '../../../src/protocol/apis/produce';
import { Errors } from '../../../src/protocol/errors';
import { alterConfigs } from '../../../src/tools/admin/configs';
import type { Facts } from '../../../src/tools/explain/facts';
import { checkReplication } from '../../../src/tools/explain/producers';
import { eventually } from '../../support/eventually';
import { channelTo } from '../../testing/helpers/support';
import { GroupClient } from '../console/groups-support';
import { disconnect, type Fixture, RawClient, sendHttpRequest, startFixture } from './raw-fixture';

const ALL_CLEAR = /nothing (is )?wrong|give it time|healthy|probably|possibly|likely/i;

async function expectCause(
  { broker }: { broker: Pick<Fixture['broker'], 'explain'> },
  cause: Explanation['cause'],
  isProblem: boolean,
  text: RegExp = /./,
) {
  const [found] = await broker.explain('billing');
  expect(found).toMatchObject({ cause, isProblem, sentence: expect.stringMatching(text) });
  expect(JSON.stringify(found)).not.toMatch(ALL_CLEAR);
  return found as Explanation;
}

/** A member that has started at offset 0. */
async function reader(fixture: Fixture, fields = {}) {
  const member = fixture.client('shop');
  await member.joinAlone(fields);
  await member.fetchCommittedOffset();
  await member.fetchAt(0);
  return member;
}

test('rejected records are a problem until the broker accepts others, and then a fact', async () => {
  const settings = { 'max.message.bytes': '200', 'cleanup.policy': 'compact' };
  await using fixture = await startFixture({ topics: [{ topic: 'orders', settings }] });
  const [member, till] = [await reader(fixture), fixture.client('till')];
  await till.send({ bytes: 500 });
  await expectCause(fixture, 'rejected-records', true, /till for orders.*max.message.bytes is 200/);
  fixture.advance(1);
  await till.send();
  await expectCause(fixture, 'rejected-records', true, /INVALID_RECORD.*need a key/);
  await alterConfigs(
    till.client,
    { type: 'topic', name: 'orders' },
    new Map([['cleanup.policy', 'delete']]),
  );
  await till.send();
  await member.fetchAt(0);
  await member.commitAt(1);
  await expectCause(fixture, 'rejected-records', false, /but has accepted others since/);
  fixture.advance(61_000);
  const { facts } = await expectCause(
    fixture,
    'all-consumed',
    false,
    /^The group billing is at the end of/,
  );
  expect(facts.join('\n')).toMatch(/till got MESSAGE_TOO_LARGE .* has succeeded since/);
  expect(facts).toContain('The topic orders got its last record 61 s ago from the client till.');
});

test('a producer with acks=0 is named, but not for a group that reads another topic', async () => {
  const topics = [{ topic: 'orders', settings: { 'max.message.bytes': '200' } }, 'payments'];
  await using fixture = await startFixture({ topics });
  await reader(fixture);
  await fixture.client('audit').enter('audit', 'payments');
  await fixture
    .client('till')
    .send({ bytes: 500, acks: 0 })
    .catch(() => 'the broker closes the connection');
  await eventually(() => expectCause(fixture, 'rejected-records', true, /MESSAGE_TOO_LARGE/));
  expect(await fixture.broker.explain('audit')).toMatchObject([{ isProblem: false, others: [] }]);
});

test('an address is blamed only while no client from that host connects', async () => {
  const settings = { 'advertised.listeners': 'PLAINTEXT://kafka.invalid:9092' };
  await using fixture = await startFixture({ settings });
  const shop = fixture.client('shop', '127.0.0.1');
  await shop.client.fetchMetadata(['orders']);
  await expectCause(fixture, 'no-group', true);
  fixture.advance(2000);
  const told = /shop .* reached the broker at 127.0.0.1:\d+ and .* at kafka.invalid:9092, but no/;
  await expectCause(fixture, 'unreachable-address', true, told);
  await shop.fetchAt(0);
  await expectCause(fixture, 'no-group', true);
});

test('a tool that has looked up a topic and left does not prove an unreachable address', async () => {
  const settings = { 'advertised.listeners': 'PLAINTEXT://kafka.invalid:9092' };
  await using fixture = await startFixture({ settings });
  const { client } = fixture.client('tool');
  await client.fetchMetadata(['orders']);
  client.close();
  fixture.advance(2000);
  await eventually(() => expectCause(fixture, 'no-group', true, /unless it is a tool/));
  expect(await fixture.broker.explain()).toEqual([]);
});

test.each([{ loseResponse: true }, { error: 'REQUEST_TIMED_OUT' }] as const)(
  'a client that the fault %j has disconnected gets no advice about its settings',
  async (effect) => {
    await using fixture = await startFixture();
    await fixture.broker.inject({ api: 'Produce', ...effect });
    const channel = await channelTo(fixture.broker);
    // With acks=0, an error closes the connection too.
    await expect(
      channel.request(Produce, 7, { acks: 0, timeoutMs: 1, topicData: [] }),
    ).rejects.toThrow();
    const sentences = (await fixture.broker.explain()).map(({ sentence }) => sentence);
    expect(sentences).toEqual([expect.stringMatching(/a test injected the fault [^:]+\)\.$/)]);
  },
);

test('a client that speaks another protocol is never the cause for a group', async () => {
  await using fixture = await startFixture();
  const probe = () => sendHttpRequest(fixture, '127.0.0.1');
  await probe();
  await expectCause(fixture, 'no-group', true, /may be unrelated.*HTTP/);
  const member = await reader(fixture);
  fixture.advance(1);
  await probe();
  await expectCause(fixture, 'empty-topic', false, /may be unrelated.*HTTP/);
  expect(await fixture.broker.explain()).toMatchObject([
    {},
    { group: null, cause: 'failed-connection' },
  ]);
  fixture.advance(1);
  await fixture.produce(1);
  await member.fetchAt(0);
  await member.commitAt(1);
  await expectCause(fixture, 'all-consumed', false);
});

test('two services with one group id are named with their topics', async () => {
  await using fixture = await startFixture({ topics: ['orders', 'payments'] });
  await fixture.client('shop').enter('billing', 'orders');
  await fixture.client('bank').enter('billing', 'payments');
  await expectCause(
    fixture,
    'different-subscriptions',
    true,
    /shop to orders and bank to payments/,
  );
});

test('the errors of a follower are not mistaken for those of a client', async () => {
  await using fixture = await startFixture();
  await reader(fixture);
  const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1 }];
  const request = { maxWaitMs: 0, minBytes: 1, topics: [{ topic: 'orders', partitions }] };
  const { client } = fixture.client('follower');
  const { responses } = await client.sendToAny(Fetch, { ...request, replicaId: 7 });
  expect(responses[0]?.partitions[0]?.errorCode).toBe(Errors.NOT_LEADER_OR_FOLLOWER);
  expect(JSON.stringify(await fixture.broker.explain('billing'))).not.toContain('follower');
});

test('a member that has closed one connection is not gone while it fetches', async () => {
  await using fixture = await startFixture();
  const [member, fetcher] = [fixture.client('shop'), fixture.client('shop')];
  await member.joinAlone();
  await member.fetchCommittedOffset();
  await fetcher.fetchAt(0);
  const disconnected = async (client: RawClient) => {
    client.client.close();
    // The broker sees the end of a connection before it responds on a new one.
    await fixture.client('probe').client.fetchMetadata([]);
  };
  await disconnected(member);
  await expectCause(fixture, 'empty-topic', false);
  await disconnected(fetcher);
  await eventually(() => expectCause(fixture, 'member-gone', false));
});

test('a Fetch that waits for more bytes than there are is named', async () => {
  await using fixture = await startFixture();
  const member = await reader(fixture);
  await fixture.produce(1);
  member.fetchAt(0, { minBytes: 50_000, maxWaitMs: 600_000 }).catch(() => 'the test has ended');
  await eventually(() =>
    expectCause(fixture, 'fetch-min-bytes', false, /until there are 50000 bytes/),
  );
});

test('an instance id is shared only if the member that had it is still there', async () => {
  await using fixture = await startFixture();
  const first = await reader(fixture, { groupInstanceId: 'pod' });
  await fixture.client('twin').joinAlone({ groupInstanceId: 'pod' });
  await expectCause(fixture, 'empty-topic', false);
  await first.commitAt(0, 'pod');
  await expectCause(fixture, 'duplicate-instance-id', true, /instance.id pod, .* fenced shop/);
});

test.each([
  ['says so', 'consumer poll timeout has expired.', 'poll-interval'],
  ['gives no reason', null, 'poll-interval'],
  ['gives another reason', 'the consumer unsubscribed from all topics', 'backlog'],
] as const)('a member that leaves late repeatedly, and %s', async (_, reason, cause) => {
  await using fixture = await startFixture();
  await fixture.produce(2);
  const member = fixture.client('shop');
  for (let round = 0; round < 2; round++) {
    await member.joinAlone({ rebalanceTimeoutMs: 5000 });
    fixture.advance(5000);
    await member.leave(reason);
  }
  await member.joinAlone({ rebalanceTimeoutMs: 5000 });
  await member.fetchAt(0);
  await expectCause(fixture, cause, cause !== 'backlog', /max.poll.interval.ms of 5000|key k0/);
  await member.commitAt(2);
  await expectCause(fixture, 'all-consumed', false);
});

test('a member that is stuck in one partition is named with an older record of another', async () => {
  await using fixture = await startFixture({ topics: ['orders', 'payments'] });
  await fixture.produce(1);
  await fixture.broker.produce('payments', [{ key: 'old', value: 'a', timestamp: 1 }]);
  const member = fixture.client('shop');
  await member.joinAlone({}, ['orders', 'payments']);
  await member.fetchCommittedOffset();
  for (let attempt = 0; attempt < 4; attempt++) await member.fetchAt(0);
  const explanation = await expectCause(fixture, 'stuck', true, /\(key k0\) repeatedly/);
  expect(explanation).not.toHaveProperty('partitionName');
  expect(explanation.others).toEqual([
    { cause: 'backlog', isProblem: false, sentence: expect.stringContaining('(key old)') },
  ]);
});

test('a member that stays at a record is named with it, until it commits past it', async () => {
  await using fixture = await startFixture();
  await fixture.produce(3);
  const member = await reader(fixture);
  await member.commitAt(1);
  const record = /the record at offset 1 in partition 0 of orders \(key k1\)/;
  await member.fetchAt(3);
  await expectCause(fixture, 'backlog', false, record);
  for (let attempt = 0; attempt < 3; attempt++) await member.fetchAt(1);
  await expectCause(fixture, 'stuck', true, /\(key k1\) repeatedly.* log of the member shop/);
  // The backlog would name the same record again.
  expect(await fixture.broker.explain('billing')).toMatchObject([{ others: [] }]);
  await member.commitAt(3);
  await expectCause(fixture, 'all-consumed', false);
});

test('a group that an admin has moved to the end learns what committed offsets do', async () => {
  await using fixture = await startFixture();
  await fixture.produce(3);
  const [tool, member] = [fixture.client('tool'), fixture.client('shop')];
  await tool.commit('billing', 'orders', 3);
  await expectCause(fixture, 'no-members', false, /offsets were set by the client tool/);
  await member.joinAlone();
  await member.fetchCommittedOffset();
  await member.listLatestOffset();
  await member.fetchAt(3);
  await expectCause(fixture, 'all-consumed', false, /If a consumer starts with committed offsets/);
});

test('a member that has only reconnected is not said to have resumed from its offsets', async () => {
  await using fixture = await startFixture();
  await fixture.produce(3);
  const member = await reader(fixture);
  await member.commitAt(3);
  await member.fetchAt(3);
  const before = await expectCause(fixture, 'all-consumed', false);
  expect(before.sentence).not.toContain('committed offsets');

  await disconnect(fixture, member);
  const reconnected = fixture.client('shop');
  await reconnected.fetchAt(3);
  const after = await expectCause(fixture, 'all-consumed', false, /current connections have/);
  expect(after.sentence).not.toMatch(/resumed|did not receive/);
});

test('records that a member has skipped with a seek are no backlog', async () => {
  await using fixture = await startFixture();
  const member = await reader(fixture);
  await fixture.produce(2);
  await member.fetchAt(2);
  await expectCause(fixture, 'all-consumed', false);
});

test('a consumer that uses assign() has no problem, with or without commits', async () => {
  await using fixture = await startFixture();
  await fixture.produce(2);
  const shop = fixture.client('shop');
  await shop.client.sendToAny(FindCoordinator, { key: 'billing' });
  await shop.fetchAt(0);
  await expectCause(fixture, 'self-assigned', false, /fetches partition 0 of orders at offset 0/);
  await shop.commitAt(2);
  await expectCause(fixture, 'self-assigned', false);
  expect((await fixture.broker.explain()).filter(({ isProblem }) => isProblem)).toEqual([]);
});

test('records that are acknowledged below min.insync.replicas are named', async () => {
  const settings = { 'min.insync.replicas': '2' };
  await using broker = await startCluster({
    nodes: 3,
    settings: { 'offsets.topic.num.partitions': 1 },
    topics: [{ topic: 'orders', replicationFactor: 2, settings }],
  });
  const shop = new GroupClient(broker, 'shop');
  const [{ replicaNodes = [] } = {}] =
    (await shop.client.fetchMetadata(['orders'])).topics[0]?.partitions ?? [];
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

test('records that a follower lacks are a fact, unless the end of the log is unknown', async () => {
  const at = { topic: 'orders', partition: 0, leader: 1, isr: [1, 2], replicas: [1, 2] };
  const findingWith = (logEnd: number | undefined) =>
    checkReplication({
      description: { group: 'billing' },
      partitions: [{ ...at, highWatermark: 0, logEndOffset: logEnd }],
    } as unknown as Facts);
  expect(await findingWith(3)).toMatchObject({ cause: 'not-replicated', isProblem: false });
  expect(await findingWith(undefined)).toBeUndefined();
});

test('many clients with the same problem do not hide another problem', async () => {
  await using fixture = await startFixture({ settings: { 'message.max.bytes': 1000 } });
  await fixture.client('large').send({ bytes: 2000 });
  for (const clientId of ['a', 'b', 'c', 'd', 'e']) {
    await fixture.client(clientId).client.fetchMetadata(['payments']);
  }

  const explanations = await fixture.broker.explain();
  expect(explanations.map(({ cause }) => cause)).toEqual(['missing-topic', 'rejected-records']);
});

test("the facts about the last rebalance include the client's own reason", async () => {
  await using fixture = await startFixture();
  const member = await reader(fixture);
  await member.leave('the job is done');
  const explanations = await fixture.broker.explain('billing');
  expect(JSON.stringify(explanations)).toContain("(member left; client's reason: the job is done)");
});
