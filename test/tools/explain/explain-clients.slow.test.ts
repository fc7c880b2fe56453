/** Replays what real clients do in `compat-tests/tools/diagnoses/` as single requests. */
import type { Explanation } from '../../../src';
import { CreatePartitions } from '../../../src/protocol/apis/create-partitions';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { JoinGroup } from '../../../src/protocol/apis/join-group';
import { OffsetFetch } from '../../../src/protocol/apis/offset-fetch';
import type { ClusterClient } from '../../../src/tools/admin/cluster-client';
import { checkUnassignedPartition } from '../../../src/tools/explain/assignment';
import { Connections, isOpen } from '../../../src/tools/explain/connections';
import { explainGroup } from '../../../src/tools/explain/explain';
import type { Facts } from '../../../src/tools/explain/facts';
import { Observer } from '../../../src/tools/observer/observer';
import { eventually } from '../../support/eventually';
import { disconnect, type Fixture, startFixture } from './raw-fixture';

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

const timeoutOf = ({ broker }: Fixture) =>
  broker.waitForMessages('orders', 99, { timeout: 0 }).catch(String);

test('an uncommitted record is reported with its age and the last fetch, but not as a problem', async () => {
  await using fixture = await startFixture();
  await fixture.produce(3);
  fixture.advance(20_000);
  await (await reader(fixture)).commitAt(1);
  fixture.advance(90_000);
  const sentence =
    'The group billing has not committed the record at offset 1 in partition 0 of orders ' +
    '(key k1), and has up to 2 unread records. By its timestamp, the record has been waiting ' +
    'for 110 s. The member shop last fetched 90 s ago, at offset 0.';
  expect(await expectCause(fixture, 'backlog', false)).toMatchObject([{ sentence }]);
  expect(await timeoutOf(fixture)).toContain(sentence);
});

test('the oldest of the uncommitted records is named', async () => {
  await using fixture = await startFixture({ topics: ['orders', 'payments'] });
  await fixture.produce(1);
  await fixture.broker.produce('payments', [
    { key: 'old', value: 'a', timestamp: Date.now() - 60_000 },
  ]);
  await fixture.client('shop').joinAlone({}, ['orders', 'payments']);
  await expectCause(fixture, 'backlog', false, /key old.* is not fetching .*auto.offset.reset/);
});

test('the last fetch is known if a second connection looks up the offset and fetches', async () => {
  await using fixture = await startFixture();
  const [member, fetcher] = [fixture.client('shop'), fixture.client('shop')];
  await member.joinAlone();
  await member.fetchCommittedOffset();
  fixture.advance(1);
  await fetcher.listLatestOffset();
  await fixture.produce(1);
  await fetcher.fetchAt(0);
  await expectCause(fixture, 'backlog', false, /last fetched less than 1 s ago/);
});

test('the times are unknown if the broker does not report them', async () => {
  await using fixture = await startFixture();
  await fixture.produce(1);
  await reader(fixture);
  const asKafka = jest.spyOn(Observer.prototype, 'inspect').mockResolvedValue(null);
  try {
    await expectCause(fixture, 'backlog', false, /k0.* waiting is unknown.* fetched is unknown/);
  } finally {
    asKafka.mockRestore();
  }
});

test('a share group is reported with the record that a member holds', async () => {
  await using fixture = await startFixture({
    settings: { 'share.coordinator.state.topic.num.partitions': 1 },
  });
  const shop = fixture.client('shop');
  await shop.configure('billing', { 'share.auto.offset.reset': 'earliest' });
  await fixture.produce(1);
  await shop.borrow('billing', 'orders', 1);
  fixture.advance(5000);
  await expectCause(fixture, 'backlog', false, /not acknowledged .*key k0.* member shop for 5 s/);
});

test('a timeout names the uncommitted record of a consumer with assign()', async () => {
  await using fixture = await startFixture();
  await fixture.produce(2);
  const shop = fixture.client('shop');
  await shop.fetchAt(0);
  await shop.commitAt(1);
  await expectCause(fixture, 'self-assigned', false);
  expect(await timeoutOf(fixture)).toMatch(/key k1.* The client shop last fetched/);
});

test('a member that has disconnected with an uncommitted record is a problem', async () => {
  await using fixture = await startFixture();
  await fixture.produce(1);
  await disconnect(fixture, await reader(fixture));
  await expectCause(fixture, 'member-gone', true);
  expect(await timeoutOf(fixture)).toContain('(key k0)');
});

test.each([
  ['uncompressed', /left without committing the record at offset 1 .*key k1/],
  ['snappy', /left without committing the record at offset 1 .*compressed with snappy/],
])('a last member that leaves with an uncommitted record is a problem: %s', async (codec, text) => {
  await using fixture = await startFixture({ settings: { 'compression.type': codec } });
  await fixture.produce(2);
  const member = await reader(fixture);
  await member.commitAt(1);
  await member.leave();
  await disconnect(fixture, member);
  await expectCause(fixture, 'no-members', true, text);
  expect(await timeoutOf(fixture)).toMatch(text);
});

test('the diagnosis of a member that has left names it once, with its reason', async () => {
  await using fixture = await startFixture();
  await fixture.produce(1);
  const member = await reader(fixture);
  fixture.advance(3000);
  await member.leave('it is closing');
  await disconnect(fixture, member);
  fixture.advance(2000);
  const sentence =
    'The group billing has no members, and the last one left without committing the record at ' +
    'offset 0 in partition 0 of orders (key k0): look in the log of the client shop, which last ' +
    'fetched 5 s ago and left 2 s ago (it is closing). By its timestamp, the record has been ' +
    'waiting for 5 s.';
  expect(await fixture.broker.explain('billing')).toMatchObject([{ sentence, others: [] }]);
});

test('the backlog of a group without members does not say again that it has none', async () => {
  await using fixture = await startFixture();
  await fixture.produce(1);
  await fixture.client('tool').commit('billing', 'orders', 0);
  const [explanation] = await expectCause(fixture, 'no-members', false, /has no members/);
  expect(explanation?.others).toMatchObject([
    { cause: 'backlog', sentence: expect.not.stringContaining('member') },
  ]);
});

test.each([
  ['starts', 0, 1],
  ['starts and finishes', 0, 2],
  ['finishes', 1, 2],
])('a job that %s between any two requests of explain has no problem', async (_, from, to) => {
  await using fixture = await startFixture();
  await fixture.client('tool').commit('billing', 'orders', 0);
  for (let run = 0, hasInterrupted = true; hasInterrupted; run++) {
    fixture.advance(60_000);
    await fixture.produce(1);
    const job = fixture.client('shop');
    const start = () => job.joinAlone().then(() => job.fetchAt(run));
    const finish = async () => {
      await job.commitAt(run + 1);
      await job.leave();
      await disconnect(fixture, job);
    };
    const runSteps = async (first: number, end?: number) => {
      for (const step of [start, finish].slice(first, end)) await step();
    };
    await runSteps(0, from);
    hasInterrupted = false;
    const { client } = fixture.client('ottla-cli');
    beforeRequest(client, run, async () => {
      hasInterrupted = true;
      await runSteps(from, to);
    });
    const { isProblem, sentence } = await explainGroup(client, 'billing');
    expect(isProblem ? `before request ${run}: ${sentence}` : undefined).toBeUndefined();
    expect(hasInterrupted || run > 0).toBe(true);
    if (hasInterrupted) await runSteps(to);
  }
});

/** Runs `action` before the request with this index. */
function beforeRequest(client: ClusterClient, index: number, action: () => Promise<void>): void {
  // biome-ignore lint/complexity/useLiteralKeys: the field is private
  const transport = client['transport'];
  const connect = transport.connect.bind(transport);
  let count = 0;
  transport.connect = async (node) => {
    if (count++ === index) await action();
    return connect(node);
  };
}

test('a scheduled job has no problem, with a backlog between its runs or after a rewind', async () => {
  await using fixture = await startFixture();
  await fixture.produce(1);
  for (let offset = 0; offset < 4; offset++) {
    const job = fixture.client('shop');
    await job.joinAlone();
    await job.fetchAt(offset);
    await expectCause(fixture, 'backlog', false);
    await job.commitAt(offset + 1);
    await job.leave();
    await disconnect(fixture, job);
    await fixture.produce(1);
    await expectCause(fixture, 'no-members', false);
  }
  // Another consumer has the same client id, and reads the backlog.
  fixture.advance(1);
  const other = fixture.client('shop');
  await other.fetchAt(0);
  await disconnect(fixture, other);
  expect(await fixture.broker.explain()).toEqual([]);
  await fixture.client('tool').commit('billing', 'orders', 0);
  await expectCause(fixture, 'no-members', false);
});

test('a record that answers the last Fetch only after the member has left is no problem', async () => {
  await using fixture = await startFixture();
  await fixture.produce(1);
  const job = await reader(fixture);
  await job.commitAt(1);
  fixture.advance(1000);
  await job.leave();
  fixture.advance(1000);
  await fixture.produce(1);
  await job.fetchAt(1);
  await disconnect(fixture, job);
  await expectCause(fixture, 'no-members', false);
});

test('a member without a subscription has no problem', async () => {
  await using fixture = await startFixture();
  await fixture.client('shop').joinAlone({}, []);
  await expectCause(fixture, 'no-subscription', false);
});

test.each([
  ['compact', 'all-consumed'],
  ['delete', 'backlog'],
] as const)(
  'a paused topic without commits and with cleanup.policy=%s gives %s',
  async (policy, cause) => {
    const state = { topic: 'state', settings: { 'cleanup.policy': policy } };
    await using fixture = await startFixture({ topics: ['orders', state] });
    await fixture.produce(1);
    await fixture.broker.produce('state', [{ key: 'total', value: '1' }]);
    const member = fixture.client('shop');
    await member.joinAlone({}, ['orders', 'state']);
    await member.fetchAt(0);
    await member.commitAt(1);
    await expectCause(fixture, cause, false);
  },
);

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
  await client.sendToCoordinator('group', 'billing', OffsetFetch, { groupId: 'billing', topics });
  await expectCause(fixture, 'missing-topic', true, /partition 1 of orders, which does not exist/);
  await client.sendToAny(CreatePartitions, {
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
  await fixture.client('shop').client.sendToAny(FindCoordinator, { key: 'billing' });
  await expectCause(fixture, 'no-members', false);
});

test('a client that could not join is named, even if the brokers respond slowly', async () => {
  await using fixture = await startFixture();
  const { client } = fixture.client('shop');
  const join = { groupId: 'billing', sessionTimeoutMs: 1, memberId: '', protocolType: 'consumer' };
  const protocols = [{ name: 'range', metadata: Buffer.alloc(0) }];
  await client.sendToCoordinator('group', 'billing', JoinGroup, { ...join, protocols });
  client.close();
  const { query } = Connections;
  let isClosed = false;
  const slowly = jest.spyOn(Connections, 'query').mockImplementation(async (...args) => {
    const connections = await query(...args);
    isClosed = !connections.traces.some(isOpen);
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
    await client.sendToAny(FindCoordinator, { key: 'billing' });
  }
  await expectCause(fixture, 'cannot-join', true, /offsets.topic.replication.factor/);
});

test('a member whose client still looks up the coordinator is not reported as gone', async () => {
  await using fixture = await startFixture();
  const [member, reconnecting] = [fixture.client('shop'), fixture.client('shop')];
  await member.joinAlone();
  await reconnecting.client.sendToAny(FindCoordinator, { key: 'billing' });
  member.client.close();
  // The broker sees the end of a connection before it responds on a new one.
  await fixture.client('probe').client.fetchMetadata([]);
  fixture.advance(5000);
  await expectCause(fixture, 'empty-topic', false);
  reconnecting.client.close();
  await eventually(() => expectCause(fixture, 'member-gone', false));
});

test('a partition without a member is not blamed on old metadata if subscriptions differ', () => {
  const withMembers = (...topics: string[]) => {
    const members = topics.map((topic) => ({
      clientId: topic,
      subscribedTopics: [topic],
      subscribedPattern: null,
    }));
    const partitions = [{ topic: 'orders', partition: 0, startOffset: 0, highWatermark: 1 }];
    return checkUnassignedPartition({
      description: { group: 'billing', members },
      partitions,
    } as unknown as Facts);
  };
  expect(withMembers('orders', 'orders')?.cause).toBe('unassigned');
  expect(withMembers('orders', 'payments')).toBeUndefined();
});
