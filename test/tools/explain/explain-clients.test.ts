/** Replays what real clients do in `compat-tests/diagnoses/` as single requests. */
import type { Explanation } from '../../../src';
import { CreatePartitions } from '../../../src/protocol/apis/create-partitions';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { JoinGroup } from '../../../src/protocol/apis/join-group';
import { OffsetFetch } from '../../../src/protocol/apis/offset-fetch';
import { Connections, isOpen } from '../../../src/tools/explain/connections';
import type { Facts } from '../../../src/tools/explain/facts';
import { unassigned } from '../../../src/tools/explain/members';
import { eventually } from '../../support/eventually';
import { startFixture } from './raw-fixture';

type Fixture = Awaited<ReturnType<typeof startFixture>>;

async function expectCause(
  fixture: Fixture,
  cause: Explanation['cause'],
  isProblem: boolean,
  text = /./,
) {
  const sentence = expect.stringMatching(text);
  const found = await fixture.broker.explain('billing');
  expect(found).toMatchObject([{ cause, isProblem, sentence }]);
  return found;
}

async function reader(fixture: Fixture) {
  const member = fixture.client('shop');
  await member.joinAlone();
  await member.fetchCommittedOffset();
  await member.fetchAt(0);
  return member;
}

test('a member that works through a large batch is stuck only if its heartbeats end', async () => {
  await using fixture = await startFixture();
  await fixture.produce(50);
  const member = await reader(fixture);
  fixture.advance(20_000);
  await member.heartbeat();
  await expectCause(fixture, 'not-committed', false, /was sent up to 50 records/);
  fixture.advance(10_000);
  await expectCause(fixture, 'stuck', true, /offset 0/);
});

test('the first commit of a member already gives its rate', async () => {
  await using fixture = await startFixture();
  await fixture.produce(10);
  const member = await reader(fixture);
  for (let second = 0; second < 10; second++) {
    await fixture.produce(10);
    fixture.advance(1000);
  }
  await member.commitAt(10);
  await expectCause(
    fixture,
    'falling-behind',
    true,
    /10 records per second .* commits 1 per second/,
  );
});

test('a group that falls behind and has stopped committing is also reported with its record', async () => {
  await using fixture = await startFixture();
  await fixture.produce(10);
  const member = await reader(fixture);
  for (let second = 0; second < 15; second++) {
    await fixture.produce(10);
    fixture.advance(1000);
    if (second === 4) await member.commitAt(3);
  }
  await expectCause(fixture, 'falling-behind', true, /stuck at .*key k3.* never returns/);
});

test('a share group is reported with both rates, and with the record that a member holds', async () => {
  await using fixture = await startFixture({
    settings: { 'share.coordinator.state.topic.num.partitions': 1 },
  });
  const shop = fixture.client('shop');
  await shop.configure('billing', { 'share.auto.offset.reset': 'earliest' });
  await fixture.produce(1);
  const { consumer, held } = await shop.borrow('billing', 'orders', 1);
  await fixture.produce(1);
  fixture.advance(5000);
  await expectCause(fixture, 'not-acknowledged', false, /shop is holding offset 0/);
  for (let second = 0; second < 5; second++) {
    await fixture.produce(10);
    fixture.advance(1000);
    await consumer.acknowledge(held.splice(0), 'accept');
    held.push(...(await consumer.fetch(1)));
  }
  await expectCause(fixture, 'falling-behind', true, /10 records per second .* acknowledges 1 per/);
});

test('a disconnected member is reported with the record that it was sent last', async () => {
  await using fixture = await startFixture();
  await fixture.produce(1);
  (await reader(fixture)).client.close();
  // The broker sees the end of a connection before it responds on a new one.
  await fixture.client('probe').client.metadata([]);
  fixture.advance(2000);
  await expectCause(fixture, 'member-gone', true, /was sent .*key k0/);
});

test('a single burst does not make a group fall behind', async () => {
  await using fixture = await startFixture();
  await fixture.produce(10);
  const member = await reader(fixture);
  for (const count of [1, 1, 1, 300, 1]) {
    await fixture.produce(count);
    fixture.advance(1000);
  }
  await member.commitAt(40);
  await expectCause(fixture, 'backlog', false);
});

test('a member that commits rarely is stuck only if it takes much longer than before', async () => {
  await using fixture = await startFixture();
  await fixture.produce(30);
  const member = await reader(fixture);
  const fetchAfter = async (ms: number) => {
    fixture.advance(ms);
    await member.fetchAt(30);
  };
  await fetchAfter(20_000);
  await member.commitAt(20);
  await fetchAfter(20_000);
  await expectCause(fixture, 'not-committed', false);
  await fetchAfter(20_000);
  await expectCause(fixture, 'stuck', true, /stopped committing/);
});

test('a member that commits the offset of its last record is not stuck', async () => {
  await using fixture = await startFixture();
  await fixture.produce(3);
  const member = await reader(fixture);
  await member.commitAt(2);
  fixture.advance(20_000);
  await member.fetchAt(3);
  await expectCause(fixture, 'not-committed', false, /instead of the next one/);
});

test('a member without an offset that never fetches gets a hint about auto.offset.reset', async () => {
  await using fixture = await startFixture();
  await fixture.produce(1);
  await fixture.client('shop').joinAlone();
  fixture.advance(10_000);
  await expectCause(fixture, 'not-fetching', true, /reach broker 1.*auto.offset.reset/);
});

test.each([
  ['snappy', 'stuck', true],
  ['gzip', 'no-members', false],
] as const)(
  'a member that leaves at its first batch with %s: %s',
  async (codec, cause, isProblem) => {
    await using fixture = await startFixture({ settings: { 'compression.type': codec } });
    await fixture.produce(1);
    const member = await reader(fixture);
    await member.leave();
    member.client.close();
    await eventually(() => expectCause(fixture, cause, isProblem, new RegExp(codec)));
  },
);

test('a group that rebalances repeatedly is reported even while it is empty', async () => {
  await using fixture = await startFixture();
  await fixture.produce(1);
  const member = fixture.client('shop');
  for (let round = 0; round < 3; round++) {
    await member.joinAlone();
    await member.fetchCommittedOffset();
    await member.leave();
  }
  await expectCause(fixture, 'frequent-rebalances', true, /leaves and rejoins/);
  fixture.advance(11_000);
  await expectCause(fixture, 'no-members', false);
});

test('a consumer with assign() that starts at the latest offset is reported', async () => {
  await using fixture = await startFixture();
  await fixture.produce(2);
  const shop = fixture.client('shop');
  await shop.fetchCommittedOffset();
  await shop.listLatestOffset();
  await shop.fetchAt(2);
  await expectCause(fixture, 'starts-at-latest', true);
  await fixture.produce(1);
  await shop.fetchAt(2);
  await expectCause(fixture, 'starts-at-latest', false);
});

test('a partition that assign() names is missing until it is added', async () => {
  await using fixture = await startFixture();
  const { client } = fixture.client('shop');
  const topics = [{ name: 'orders', partitionIndexes: [1] }];
  await client.toCoordinator('group', 'billing', OffsetFetch, { groupId: 'billing', topics });
  await expectCause(fixture, 'missing-topic', true, /partition 1 of orders, which does not exist/);
  await client.toAny(CreatePartitions, {
    topics: [{ name: 'orders', count: 2, assignments: null }],
    timeoutMs: 60_000,
    validateOnly: false,
  });
  expect(await fixture.broker.explain('billing')).toMatchObject([{ cause: 'no-group' }]);
});

test('a member that has left and connects again is not mistaken for one with assign()', async () => {
  await using fixture = await startFixture();
  const member = fixture.client('shop');
  await member.joinAlone();
  await fixture.client('shop').fetchAt(0);
  await member.leave();
  member.client.close();
  await fixture.client('shop').client.toAny(FindCoordinator, { key: 'billing' });
  await expectCause(fixture, 'no-members', false);
});

test('a client that could not join is named, even if the brokers respond slowly', async () => {
  await using fixture = await startFixture();
  const { client } = fixture.client('shop');
  const join = { groupId: 'billing', sessionTimeoutMs: 1, memberId: '', protocolType: 'consumer' };
  const protocols = [{ name: 'range', metadata: Buffer.alloc(0) }];
  await client.toCoordinator('group', 'billing', JoinGroup, { ...join, protocols });
  client.close();
  const { query } = Connections;
  let isClosed = false;
  const slowly = jest.spyOn(Connections, 'query').mockImplementation(async (...args) => {
    const connections = await query(...args);
    isClosed = !connections.all.some(isOpen);
    fixture.advance(100);
    return connections;
  });
  try {
    await eventually(() => fixture.broker.explain('billing').then(() => isClosed));
    await expectCause(fixture, 'cannot-join', true, /INVALID_SESSION_TIMEOUT/);
  } finally {
    slowly.mockRestore();
  }
});

test('too few brokers for the offsets are named with their setting', async () => {
  await using fixture = await startFixture({ settings: { 'offsets.topic.replication.factor': 3 } });
  const { client } = fixture.client('shop');
  for (let attempt = 0; attempt < 3; attempt++) {
    fixture.advance(1000);
    await client.toAny(FindCoordinator, { key: 'billing' });
  }
  await expectCause(fixture, 'cannot-join', true, /offsets.topic.replication.factor/);
});

test('a member whose client still looks up the coordinator is not reported as gone', async () => {
  await using fixture = await startFixture();
  const [member, reconnecting] = [fixture.client('shop'), fixture.client('shop')];
  await member.joinAlone();
  await reconnecting.client.toAny(FindCoordinator, { key: 'billing' });
  member.client.close();
  // The broker sees the end of a connection before it responds on a new one.
  await fixture.client('probe').client.metadata([]);
  fixture.advance(5000);
  await expectCause(fixture, 'empty-topic', false);
  reconnecting.client.close();
  await eventually(() => expectCause(fixture, 'member-gone', true));
});

test('a partition without a member is not blamed on old metadata if subscriptions differ', () => {
  const withMembers = (...topics: string[]) => {
    const members = topics.map((topic) => ({ clientId: topic, subscribedTopics: [topic] }));
    const all = [{ topic: 'orders', partition: 0, start: 0, end: 1 }];
    return unassigned({ description: { group: 'billing', members }, all } as unknown as Facts);
  };
  expect(withMembers('orders', 'orders')?.cause).toBe('unassigned');
  expect(withMembers('orders', 'payments')).toBeUndefined();
});
