/** The endpoints of the Groups view, when nodes fail, ACLs forbid, and groups are many. */
import { startBroker, startCluster } from '../../../src';
import { inspect } from '../../../src/tools/admin/inspect';
import { fetchPartitionStates } from '../../../src/tools/admin/partitions';
import { LagHistory } from '../../../src/tools/console/groups/lag-history';
import { eventually } from '../../support/eventually';
import { consume } from '../../testing/helpers/support';
import { GroupClient, records } from './groups-support';
import { callerOf } from './topics-support';

test('a partition without a leader is unknown, and hides neither its neighbours nor other groups', async () => {
  const topics = [{ topic: 'orders', partitions: 3, replicationFactor: 1 }, 'copied'];
  const settings = { 'offsets.topic.num.partitions': 3 };
  await using cluster = await startCluster({ console: true, topics, settings });
  using client = new GroupClient(cluster);
  await cluster.produce(
    'orders',
    [0, 1, 2].flatMap((partition) => records(5, { partition })),
  );
  await client.commit('all', 'orders', 1, 1, 1);
  await client.commit('other', 'copied', 0);
  await cluster
    .node((await fetchPartitionStates(client.client, 'orders', 2))[0]?.leader ?? -1)
    .kill();
  const { get } = callerOf(cluster.consoleUrl);
  await eventually(async () => {
    expect((await get('/groups')).body.groups).toMatchObject([
      { group: 'all', summary: { unread: null, problems: ['partition unavailable'] } },
      { group: 'other', summary: { unread: { count: 0 }, problems: [] } },
    ]);
    const { partitions } = (await get('/groups/detail', { group: 'all' })).body;
    expect(partitions).toMatchObject([
      { lag: 4 },
      { lag: 4 },
      { partition: 2, end: null, lag: null },
    ]);
    return true;
  });
});

test('of thousands of groups, the list shows a limited number, but misses no problem and no lag', async () => {
  await using broker = await startBroker({ console: true, topics: ['orders'] });
  using client = new GroupClient(broker);
  await broker.produce('orders', records(100));
  for (let index = 0; index < 2000; index++)
    await client.commit(`g${index}`, 'orders', 50 + (index % 50));
  await client.commit('z-behind', 'orders', 0);
  await client.join('z-typo', 'odrers', []);
  const listOf = async (query: object) =>
    (await callerOf(broker.consoleUrl).get('/groups', query)).body;
  expect(await listOf({})).toMatchObject({
    total: 2002,
    withProblems: 1,
    groups: { length: 1000 },
  });
  expect((await listOf({ sort: 'lag' })).groups[0]).toMatchObject({
    group: 'z-behind',
    summary: { lag: 100 },
  });
  expect((await listOf({ withProblems: true })).groups).toMatchObject([{ group: 'z-typo' }]);
});

test('finds the age of the lag in each partition, also behind large batches', async () => {
  await using broker = await startBroker({
    console: true,
    topics: [{ topic: 'large', partitions: 4 }],
  });
  using client = new GroupClient(broker);
  const value = 'x'.repeat(600_000);
  await broker.produce(
    'large',
    [0, 1, 2, 3].map((partition) => ({ value, partition, timestamp: 1000 + partition })),
  );
  await client.commit('g', 'large', 0, 0, 0, 0);
  const { partitions } = (await callerOf(broker.consoleUrl).get('/groups/detail', { group: 'g' }))
    .body;
  expect(partitions).toMatchObject(
    [1000, 1001, 1002, 1003].map((oldestMs) => ({ ahead: { oldestMs } })),
  );
});

test('the list marks a group whose problem only the broker can see', async () => {
  await using broker = await startBroker({ console: true, topics: ['orders'] });
  await broker.produce('orders', records(3));
  const { consumer } = await consume(broker, 'late', 'orders', { fromBeginning: false });
  await eventually(async () => {
    const { get } = callerOf(broker.consoleUrl);
    // The page requests this on every view.
    await get('/groups/problems');
    const { groups } = (await get('/groups', { withProblems: true })).body;
    expect(groups).toMatchObject([{ group: 'late', summary: { problems: ['skipped records'] } }]);
    return true;
  });
  await consumer.disconnect();
});

test('only a client that may describe a group gets its timeline', async () => {
  const settings = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  };
  await using broker = await startBroker({ settings });
  using stranger = new GroupClient(broker);
  const { brokers } = await stranger.client.fetchMetadata([]);
  const asked = inspect(stranger.client, brokers[0]?.nodeId ?? -1, {
    kind: 'rebalances',
    groupId: 'g',
  });
  await expect(asked).rejects.toThrow('GROUP_AUTHORIZATION_FAILED');
});

test('a group has a history when it is first viewed, and none after reset()', async () => {
  await using broker = await startBroker({ console: true, topics: ['orders'] });
  using client = new GroupClient(broker);
  const sample = jest.spyOn(LagHistory.prototype, 'sample');
  const countsOf = async (group: string) => {
    const { history } = (await callerOf(broker.consoleUrl).get('/groups/detail', { group })).body;
    return history.points.map(([, count]: number[]) => count);
  };
  await broker.produce('orders', records(7));
  await client.commit('billing', 'orders', 0);
  sample.mockClear();
  await eventually(async () => sample.mock.results.length > 0);
  await sample.mock.results[0]?.value;
  await client.commit('billing', 'orders', 5);
  const counts = await countsOf('billing');
  expect([counts[0], counts.at(-1)]).toEqual([7, 2]);
  await broker.reset();
  await client.commit('billing', 'orders', 0);
  expect(await countsOf('billing')).not.toContain(7);
});
