/** The endpoints of the Groups view, with one broker. */
import { type RunningBroker, startBroker } from '../../../src';
import { ProgressReader } from '../../../src/tools/admin/group-progress';
import { inspect } from '../../../src/tools/admin/inspect';
import { producerOf } from '../../testing/helpers/support';
import { GroupClient, LONG_SESSIONS, records } from './groups-support';
import { callerOf } from './topics-support';

let broker: RunningBroker;
let api: ReturnType<typeof callerOf>;
let client: GroupClient;

beforeAll(async () => {
  const settings = {
    ...LONG_SESSIONS,
    'offsets.topic.num.partitions': 2,
    'transaction.state.log.num.partitions': 1,
  };
  broker = await startBroker({
    console: true,
    settings,
    topics: [{ topic: 'orders', partitions: 2 }],
  });
  api = callerOf(broker.consoleUrl);
  client = new GroupClient(broker);
  await broker.produce('orders', [
    ...records(4, { timestamp: 1000 }),
    ...records(6, { timestamp: 5000 }),
    ...records(3, { partition: 1, timestamp: 7000 }),
  ]);
});
afterAll(async () => {
  client[Symbol.dispose]();
  await broker.stop();
});

const exactly = (count: number) => ({ count, isExact: true });
const detailOf = async (group: string) => (await api.get('/groups/detail', { group })).body;
const rowsOf = async (query: object) => (await api.get('/groups', query)).body.groups;
const committedOf = async (group: string) =>
  (await detailOf(group)).partitions
    .flatMap(({ committed }: { committed: string | null }) => committed ?? [])
    .sort();

test('viewing a broker without groups creates nothing', async () => {
  await using empty = await startBroker({ console: true });
  const { get, post } = callerOf(empty.consoleUrl);
  expect((await get('/groups')).body).toMatchObject({ groups: [], total: 0, failures: [] });
  expect(await get('/groups/detail', { group: 'g' })).toEqual({ status: 200, body: null });
  expect((await post('/groups/delete', { group: 'g' })).status).toBe(404);
  using other = new GroupClient(empty);
  expect((await other.client.fetchMetadata(null)).topics).toEqual([]);
});

test('the list has groups of every type, with their lag and their problems', async () => {
  await client.commit('kind-offsets', 'orders', 4, 3);
  await client.join('kind-connect', 'orders', [0], { protocolType: 'connect' });
  await client.join('kind-typo', 'odrers', []);
  await client.commit('kind-new', 'orders', 10, 3);
  await client.enter('kind-new', 'orders');
  await client.commit('kind-stopped', 'orders', 0, 0);
  await (await client.join('kind-stopped', 'orders', [0, 1])).leave();
  expect(await rowsOf({ search: 'KIND-' })).toMatchObject([
    {
      group: 'kind-connect',
      protocol: 'connect',
      summary: { members: 1, unread: null, problems: [] },
    },
    { group: 'kind-new', type: 'consumer', summary: { unread: exactly(0), problems: [] } },
    { group: 'kind-offsets', protocol: '', summary: { unread: exactly(6), problems: [] } },
    {
      group: 'kind-stopped',
      summary: { topics: [{ topic: 'orders', unread: exactly(13) }], problems: ['no consumer'] },
    },
    { group: 'kind-typo', summary: { problems: ['unknown topic', '1 idle member'] } },
  ]);
  expect(await rowsOf({ search: 'kind-', withProblems: true, sort: 'lag' })).toMatchObject([
    { group: 'kind-stopped' },
    { group: 'kind-typo' },
  ]);
});

test('the detail has members, the time of the oldest unread record, and the rebalances', async () => {
  await client.commit('..', 'orders', 4);
  await client.join('..', 'orders', [1, 0], { reason: 'starting' });
  expect(await detailOf('..')).toMatchObject({
    state: 'Stable',
    oldestMs: 5000,
    members: [
      {
        clientId: 'test',
        subscribedTopics: ['orders'],
        assignment: { topics: [{ topic: 'orders', partitions: '0–1' }] },
      },
    ],
    partitions: [
      { partition: 0, committed: '4', end: 10, lag: 6, owners: [0] },
      { partition: 1, committed: null, end: 3, lag: null },
    ],
    timeline: {
      rebalances: [{ reason: 'member joined', clientReason: 'starting', result: { epoch: 1 } }],
    },
  });
});

test('a group is caught up if only markers and aborted records are left, but not in an open transaction', async () => {
  await broker.createTopics(['payments']);
  const producer = await producerOf(broker, { transactionalId: 'payments' });
  const send = async () => {
    const transaction = await producer.transaction();
    await transaction.send({ topic: 'payments', messages: [{ value: 'a', timestamp: '1000' }] });
    return transaction;
  };
  await (await send()).commit();
  await (await send()).abort();
  // The next transaction begins only when the marker of the last one is written.
  await send();
  await client.commit('markers', 'payments', 1);
  expect(await detailOf('markers')).toMatchObject({
    oldestMs: 1000,
    summary: { lag: 4, unread: exactly(0), problems: ['open transaction'] },
  });
  await (await (await producerOf(broker, { transactionalId: 'payments' })).transaction()).abort();
  expect(await rowsOf({ search: 'markers' })).toMatchObject([
    { summary: { lag: 5, unread: exactly(0), problems: [] } },
  ]);
});

test('an offset keeps all 64 bits, and is not called caught up beyond the end', async () => {
  await client.commit('huge', 'orders', 2n ** 63n - 1n);
  expect(await detailOf('huge')).toMatchObject({
    summary: { unread: null, problems: ['offset beyond the end'] },
    partitions: [{ committed: null }, { committed: '9223372036854775807' }],
  });
  const { moves } = (await api.get('/groups/reset-preview', { group: 'huge', to: 'latest' })).body;
  await api.post('/groups/reset', { group: 'huge', moves });
  expect(await committedOf('huge')).toEqual(['10', '3']);
});

describe('a reset', () => {
  test.each([
    [{ to: 'earliest' }, [0, 0]],
    [{ to: 'latest' }, [10, 3]],
    [{ to: 'offset', value: 5 }, [5, 3]],
    [{ to: 'relative', value: -2 }, [6, 0]],
    [{ to: 'timestampMs', value: 4000 }, [4, 0]],
    [{ to: 'latest', topic: 'orders', partitions: '1' }, [3]],
  ])('to %j has a preview that changes nothing', async (query, expected) => {
    await client.commit('preview', 'orders', 8, 1);
    const { body } = await api.get('/groups/reset-preview', { group: 'preview', ...query });
    expect(body.moves).toMatchObject(expected.map((newOffset) => ({ newOffset })));
    expect(await committedOf('preview')).toEqual(['1', '8']);
  });

  test.each([
    [{ to: 'latest' }, ['10', '3']],
    [{ to: 'earliest' }, ['0', '0']],
    [{ to: 'offset', value: 2 }, ['2', '2']],
    [{ to: 'timestampMs', value: 4000 }, ['0', '4']],
    [{ to: 'relative', value: 1 }, ['9']],
  ])(
    'to %j also moves the partitions without a commit, unless it is a shift',
    async (to, moved) => {
      const group = `partly-${to.to}`;
      await client.commit(group, 'orders', 8);
      const { moves } = (await api.get('/groups/reset-preview', { group, ...to })).body;
      await api.post('/groups/reset', { group, moves });
      expect(await committedOf(group)).toEqual(moved);
    },
  );

  test('commits the offsets of the preview, even if the topic has grown since', async () => {
    await broker.produce('growing', records(2));
    await client.commit('exact', 'growing', 0);
    const { moves } = (await api.get('/groups/reset-preview', { group: 'exact', to: 'latest' }))
      .body;
    await broker.produce('growing', records(5));
    expect((await api.post('/groups/reset', { group: 'exact', moves })).body).toEqual({ moved: 1 });
    expect(await committedOf('exact')).toEqual(['2']);
  });

  test('changes nothing if an offset has moved, a partition is missing, or there is a member', async () => {
    await client.commit('refused', 'orders', 8, 1);
    const { moves } = (await api.get('/groups/reset-preview', { group: 'refused', to: 'earliest' }))
      .body;
    const reset = (...more: object[]) =>
      api.post('/groups/reset', { group: 'refused', moves: [...moves, ...more] });
    expect((await reset({ topic: 'orders', partition: 2, newOffset: 0 })).status).toBe(404);
    await client.commit('refused', 'orders', 8, 2);
    expect((await reset()).body.error).toContain('orders-1 has changed since the preview');
    await client.join('refused', 'orders', [0, 1]);
    const hasMembers = { status: 409, body: { kafkaError: 'NON_EMPTY_GROUP' } };
    expect(await reset()).toMatchObject(hasMembers);
    expect(await api.post('/groups/delete', { group: 'refused' })).toMatchObject(hasMembers);
    expect(await committedOf('refused')).toEqual(['2', '8']);
  });

  test.each([
    [{ to: 'offset' }, 400],
    [{ to: 'offset', value: -1 }, 400],
    [{ to: 'latest', topic: 'orders', partitions: '0,x' }, 400],
    [{ to: 'latest', topic: 'orders', partitions: '2' }, 404],
    [{ to: 'latest', topic: 'missing' }, 404],
    [{ to: 'latest', group: '€'.repeat(1000) }, 404],
    [{ to: 'relative', value: 1, topic: 'orders' }, 409],
  ])('rejects invalid arguments (%#)', async (query, status) => {
    await client.commit('wrong', 'orders', 1);
    expect((await api.get('/groups/reset-preview', { group: 'wrong', ...query })).status).toBe(
      status,
    );
  });
});

test('a group whose name is too long for a request is not found', async () => {
  expect((await api.post('/groups/delete', { group: '€'.repeat(20_000) })).status).toBeLessThan(
    500,
  );
});

test('deletes a group with its offsets', async () => {
  await client.commit('', 'orders', 1);
  expect(await committedOf('')).toEqual(['1']);
  expect((await api.post('/groups/delete', { group: '' })).status).toBe(200);
  expect(await detailOf('')).toBeNull();
});

test('reset() clears the timeline', async () => {
  await using own = await startBroker({ topics: ['orders'] });
  using member = new GroupClient(own);
  await (await member.join('g', 'orders', [0])).leave();
  const { id } = await member.client.findCoordinator('group', 'g');
  await member.client.fetchMetadata([]);
  const timeline = () => inspect(member.client, id, { kind: 'rebalances', groupId: 'g' });
  expect(await timeline()).toMatchObject({ total: 2 });
  await own.reset();
  expect(await member.client.retry(timeline)).toMatchObject({ total: 0, rebalances: [] });
});

test('a group that is read late in a list is compared with the current end', async () => {
  await broker.createTopics(['busy']);
  const reader = new ProgressReader(client.client);
  const figuresOf = async (group: string, offset: number) => {
    await broker.produce('busy', records(10));
    await client.commit(group, 'busy', offset);
    await client.client.fetchMetadata([]);
    const { id } = await client.client.findCoordinator('group', group);
    return reader.readByIds(id, 'classic', [group]);
  };
  expect(await figuresOf('early', 10)).toMatchObject([{ partitions: [{ end: 10, lag: 0 }] }]);
  expect(await figuresOf('late', 15)).toMatchObject([{ partitions: [{ end: 20, lag: 5 }] }]);
});

test('the traffic of an internal topic is unknown, because coordinators write it', async () => {
  await client.commit('writes-offsets', 'orders', 0);
  const lines = await api.lines('/topics');
  expect(lines.flatMap(({ topics }) => topics)).toContainEqual(
    expect.objectContaining({ topic: '__consumer_offsets', traffic: null }),
  );
  const metrics = await (await fetch(`${broker.httpUrl}/metrics`)).text();
  expect(metrics).toContain('messagesin_total{topic="orders"}');
  expect(metrics).not.toContain('messagesin_total{topic="__consumer_offsets"}');
});
