/** What real clients have done in `compat-tests/diagnoses/`, as single requests. */
import type { Explanation } from '../../../src';
import { CreatePartitions } from '../../../src/protocol/apis/create-partitions';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { JoinGroup } from '../../../src/protocol/apis/join-group';
import { OffsetFetch } from '../../../src/protocol/apis/offset-fetch';
import { Connections, isOpen } from '../../../src/tools/explain/connections';
import type { Facts } from '../../../src/tools/explain/facts';
import { unassigned } from '../../../src/tools/explain/members';
import { eventually } from '../../support/eventually';
import { startScene } from './raw-fixture';

type Scene = Awaited<ReturnType<typeof startScene>>;

async function expectCause(
  scene: Scene,
  cause: Explanation['cause'],
  isProblem: boolean,
  text = /./,
) {
  const sentence = expect.stringMatching(text);
  const found = await scene.broker.explain('billing');
  expect(found).toMatchObject([{ cause, isProblem, sentence }]);
  return found;
}

async function reader(scene: Scene) {
  const member = scene.client('shop');
  await member.joinAlone();
  await member.askForOffset();
  await member.fetchAt(0);
  return member;
}

test('a member that works through a large batch is stuck only if its heartbeats end', async () => {
  await using scene = await startScene();
  await scene.produce(50);
  const member = await reader(scene);
  scene.pass(20_000);
  await member.heartbeat();
  await expectCause(scene, 'not-committed', false, /was sent up to 50 records/);
  scene.pass(10_000);
  await expectCause(scene, 'stuck', true, /offset 0/);
});

test('the first commit of a member already tells its rate', async () => {
  await using scene = await startScene();
  await scene.produce(10);
  const member = await reader(scene);
  for (let second = 0; second < 10; second++) {
    await scene.produce(10);
    scene.pass(1000);
  }
  await member.commitAt(10);
  await expectCause(scene, 'falling-behind', true, /10 records a second .* commits 1 a second/);
});

test('a group that falls behind and has stopped committing is told its record too', async () => {
  await using scene = await startScene();
  await scene.produce(10);
  const member = await reader(scene);
  for (let second = 0; second < 15; second++) {
    await scene.produce(10);
    scene.pass(1000);
    if (second === 4) await member.commitAt(3);
  }
  await expectCause(scene, 'falling-behind', true, /stays at .*key k3.* never returns/);
});

test('a share group is told both rates, and the record that a member keeps', async () => {
  await using scene = await startScene({
    settings: { 'share.coordinator.state.topic.num.partitions': 1 },
  });
  const shop = scene.client('shop');
  await shop.configure('billing', { 'share.auto.offset.reset': 'earliest' });
  await scene.produce(1);
  const { consumer, held } = await shop.borrow('billing', 'orders', 1);
  await scene.produce(1);
  scene.pass(5000);
  await expectCause(scene, 'not-acknowledged', false, /shop has kept offset 0/);
  for (let second = 0; second < 5; second++) {
    await scene.produce(10);
    scene.pass(1000);
    await consumer.acknowledge(held.splice(0), 'accept');
    held.push(...(await consumer.fetch(1)));
  }
  await expectCause(scene, 'falling-behind', true, /10 records a second .* acknowledges 1 a/);
});

test('a member that has gone is named with the record that it was sent last', async () => {
  await using scene = await startScene();
  await scene.produce(1);
  (await reader(scene)).client.close();
  // The broker sees the end of a connection before it answers on a new one.
  await scene.client('probe').client.metadata([]);
  scene.pass(2000);
  await expectCause(scene, 'member-gone', true, /was sent .*key k0/);
});

test('a single burst does not make a group fall behind', async () => {
  await using scene = await startScene();
  await scene.produce(10);
  const member = await reader(scene);
  for (const count of [1, 1, 1, 300, 1]) {
    await scene.produce(count);
    scene.pass(1000);
  }
  await member.commitAt(40);
  await expectCause(scene, 'backlog', false);
});

test('a member that commits rarely is stuck only if it takes much longer than before', async () => {
  await using scene = await startScene();
  await scene.produce(30);
  const member = await reader(scene);
  const fetchAfter = async (ms: number) => {
    scene.pass(ms);
    await member.fetchAt(30);
  };
  await fetchAfter(20_000);
  await member.commitAt(20);
  await fetchAfter(20_000);
  await expectCause(scene, 'not-committed', false);
  await fetchAfter(20_000);
  await expectCause(scene, 'stuck', true, /stopped committing/);
});

test('a member that commits the offset of its last record is not stuck', async () => {
  await using scene = await startScene();
  await scene.produce(3);
  const member = await reader(scene);
  await member.commitAt(2);
  scene.pass(20_000);
  await member.fetchAt(3);
  await expectCause(scene, 'not-committed', false, /instead of the next one/);
});

test('a member without an offset that never fetches is told of auto.offset.reset', async () => {
  await using scene = await startScene();
  await scene.produce(1);
  await scene.client('shop').joinAlone();
  scene.pass(10_000);
  await expectCause(scene, 'not-fetching', true, /reach broker 1.*auto.offset.reset/);
});

test.each([
  ['snappy', 'stuck', true],
  ['gzip', 'no-members', false],
] as const)(
  'a member that leaves at its first batch with %s: %s',
  async (codec, cause, isProblem) => {
    await using scene = await startScene({ settings: { 'compression.type': codec } });
    await scene.produce(1);
    const member = await reader(scene);
    await member.leave();
    member.client.close();
    await eventually(() => expectCause(scene, cause, isProblem, new RegExp(codec)));
  },
);

test('a group that rebalances again and again is named between two members too', async () => {
  await using scene = await startScene();
  await scene.produce(1);
  const member = scene.client('shop');
  for (let round = 0; round < 3; round++) {
    await member.joinAlone();
    await member.askForOffset();
    await member.leave();
  }
  await expectCause(scene, 'frequent-rebalances', true, /leaves and returns/);
  scene.pass(11_000);
  await expectCause(scene, 'no-members', false);
});

test('a consumer with assign() that begins at the latest offset is told so', async () => {
  await using scene = await startScene();
  await scene.produce(2);
  const shop = scene.client('shop');
  await shop.askForOffset();
  await shop.askForEnd();
  await shop.fetchAt(2);
  await expectCause(scene, 'starts-at-latest', true);
  await scene.produce(1);
  await shop.fetchAt(2);
  await expectCause(scene, 'starts-at-latest', false);
});

test('a partition that assign() names is missing until it is added', async () => {
  await using scene = await startScene();
  const { client } = scene.client('shop');
  const topics = [{ name: 'orders', partitionIndexes: [1] }];
  await client.toCoordinator('group', 'billing', OffsetFetch, { groupId: 'billing', topics });
  await expectCause(scene, 'missing-topic', true, /partition 1 of orders, which does not exist/);
  await client.toAny(CreatePartitions, {
    topics: [{ name: 'orders', count: 2, assignments: null }],
    timeoutMs: 60_000,
    validateOnly: false,
  });
  expect(await scene.broker.explain('billing')).toMatchObject([{ cause: 'no-group' }]);
});

test('a member that has left and connects again is not taken for one with assign()', async () => {
  await using scene = await startScene();
  const member = scene.client('shop');
  await member.joinAlone();
  await scene.client('shop').fetchAt(0);
  await member.leave();
  member.client.close();
  await scene.client('shop').client.toAny(FindCoordinator, { key: 'billing' });
  await expectCause(scene, 'no-members', false);
});

test('a client that could not join is named, even if the brokers answer slowly', async () => {
  await using scene = await startScene();
  const { client } = scene.client('shop');
  const join = { groupId: 'billing', sessionTimeoutMs: 1, memberId: '', protocolType: 'consumer' };
  const protocols = [{ name: 'range', metadata: Buffer.alloc(0) }];
  await client.toCoordinator('group', 'billing', JoinGroup, { ...join, protocols });
  client.close();
  const ask = Connections.ask;
  let isClosed = false;
  const slowly = jest.spyOn(Connections, 'ask').mockImplementation(async (...args) => {
    const connections = await ask(...args);
    isClosed = !connections.all.some(isOpen);
    scene.pass(100);
    return connections;
  });
  try {
    await eventually(() => scene.broker.explain('billing').then(() => isClosed));
    await expectCause(scene, 'cannot-join', true, /INVALID_SESSION_TIMEOUT/);
  } finally {
    slowly.mockRestore();
  }
});

test('too few brokers for the offsets are named with their setting', async () => {
  await using scene = await startScene({ settings: { 'offsets.topic.replication.factor': 3 } });
  const { client } = scene.client('shop');
  for (let attempt = 0; attempt < 3; attempt++) {
    scene.pass(1000);
    await client.toAny(FindCoordinator, { key: 'billing' });
  }
  await expectCause(scene, 'cannot-join', true, /offsets.topic.replication.factor/);
});

test('a member whose client still looks for the coordinator has not gone', async () => {
  await using scene = await startScene();
  const [member, lookout] = [scene.client('shop'), scene.client('shop')];
  await member.joinAlone();
  await lookout.client.toAny(FindCoordinator, { key: 'billing' });
  member.client.close();
  // The broker sees the end of a connection before it answers on a new one.
  await scene.client('probe').client.metadata([]);
  scene.pass(5000);
  await expectCause(scene, 'empty-topic', false);
  lookout.client.close();
  await eventually(() => expectCause(scene, 'member-gone', true));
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
