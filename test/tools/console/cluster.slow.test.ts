import { startBroker } from '../../../src';
import type { ClusterOverview } from '../../../src/tools/console/cluster/overview';
import { call, openTransaction, send, WITH_ACLS } from './cluster-support';

const ACL = {
  ...{ resourceType: 'topic', name: 'orders', patternType: 'literal', principal: 'User:alice' },
  ...{ host: '*', operation: 'read', permission: 'allow' },
};

let broker: Awaited<ReturnType<typeof startBroker>>;
const ask = <T>(path: string, body?: object) => call<T>(broker.consoleUrl, path, body);
const control = (method: string, args: object = {}) => ask('/controls/run', { method, args });

beforeAll(async () => {
  broker = await startBroker({
    console: true,
    control: true,
    topics: ['orders:2', 'wide:250'],
    settings: {
      ...WITH_ACLS,
      'ssl.key.password': 'top-secret-1',
      'sasl.jaas.config': 'a.Module required password="top-secret-2";',
      'sasl.oauthbearer.token.endpoint.url': 'https://me:top-secret-3@localhost/token',
      'ottla.console.token': 'top-secret-4-that-is-long-enough',
    },
  });
});
afterAll(() => broker.stop());

test('the overview counts all partitions, and lists a limited number of them', async () => {
  const { nodes, quorum, partitions } = await ask<ClusterOverview>('/cluster');
  expect(quorum).toMatchObject({ state: 'active', leaderId: 1 });
  expect(nodes).toMatchObject([{ id: 1, state: 'running', isBroker: true, isVoter: true }]);
  expect(nodes[0]?.replicas).toMatchObject({ leading: 252, irreplaceable: 252 });
  expect(partitions).toMatchObject({ counts: { healthy: 252 }, matchCount: 252 });
  expect(partitions?.listed).toHaveLength(200);
  expect((await ask<ClusterOverview>('/cluster?topic=rde')).partitions?.listed).toHaveLength(2);
});

test('the settings of a broker contain no secret', async () => {
  const settings = await ask<object[]>('/cluster/settings?node=1');
  expect(JSON.stringify(settings)).not.toContain('top-secret');
  expect(settings).toContainEqual(expect.objectContaining({ name: 'node.id', value: '1' }));
  await expect(ask('/cluster/settings?node=7')).rejects.toThrow(/^404/);
});

test('it aborts only the transaction that the user has seen', async () => {
  await openTransaction(broker.brokers, 'billing');
  type List = { listed: { startMs: number }[] };
  const { listed } = await ask<List>('/cluster/transactions');
  expect(listed).toMatchObject([{ state: 'Ongoing', partitions: [{ topic: 'orders' }] }]);
  const abort = (startMs = 0) =>
    ask('/cluster/transactions/abort', { transactionalId: 'billing', startMs });
  await expect(abort(1)).rejects.toThrow('has already ended');
  expect(await ask('/cluster/transactions')).toMatchObject({ listed: [{ isOpen: true }] });
  await abort(listed[0]?.startMs);
  expect(await ask('/cluster/transactions')).toMatchObject({ listed: [{ isOpen: false }] });
  expect(await ask('/cluster/transactions?filter=other')).toMatchObject({ total: 0 });
});

test('it deletes exactly one ACL, and never takes a missing field for all', async () => {
  await ask('/cluster/acls/create', ACL);
  await ask('/cluster/acls/create', { ...ACL, operation: 'write' });
  await expect(ask('/cluster/acls/delete', { ...ACL, operation: null })).rejects.toThrow(/^400/);
  expect(await ask('/cluster/acls/delete', ACL)).toEqual({ deleted: 1 });
  expect(await ask('/cluster/acls?filter=ALICE')).toMatchObject({
    listed: [{ operation: 'write' }],
  });
});

test('it sets and removes quotas, also the default ones', async () => {
  const quota = { entity: { user: null }, name: 'producer_byte_rate', value: 1024 };
  await ask('/cluster/quotas/set', quota);
  expect(await ask('/cluster/quotas')).toMatchObject({ listed: [quota] });
  await ask('/cluster/quotas/set', { ...quota, value: null });
  expect(await ask('/cluster/quotas')).toMatchObject({ total: 0 });
});

test.each<[string, object]>([
  ['/cluster/quotas/set', { entity: {}, name: 'producer_byte_rate', value: 1 }],
  ['/cluster/quotas/set', { entity: { group: 'a' }, name: 'producer_byte_rate', value: 1 }],
  ['/cluster/quotas/set', { entity: { user: 'a' }, name: 'speed', value: 1 }],
  ['/cluster/quotas/set', { entity: { user: 'a' }, name: 'producer_byte_rate', value: -1e300 }],
  ['/cluster/acls/create', { ...ACL, principal: 'alice' }],
  ['/cluster/acls/create', { ...ACL, resourceType: 'constructor' }],
  ['/cluster/transactions/abort', { transactionalId: '€'.repeat(30_000), startMs: 1 }],
  ['/controls/run', { method: 'info', args: {} }],
  ['/controls/run', { method: 'messages', args: { topic: 'orders' } }],
  ['/controls/run', { method: 'constructor', args: {} }],
  ['/controls/run', { method: 'kill', args: { node: 9 } }],
  ['/controls/run', { method: 'inject', args: { api: 'Nothing', latency: 1 } }],
  ['/controls/run', { method: 'advanceTime', args: { duration: 1e300 } }],
])('%s rejects an invalid request (%#)', async (path, body) => {
  expect([400, 404, 409]).toContain((await send(broker.consoleUrl, path, body)).status);
});

test('the controls list the faults of tests, and remove them', async () => {
  const { id } = await broker.inject({ api: 'InitProducerId', latency: 1 });
  await openTransaction(broker.brokers, 'hit');
  const { faults, events } = await ask<{ faults: object[]; events: object[] }>('/controls');
  expect(faults).toEqual([
    { id, fault: { api: 'InitProducerId', latency: 1 }, hits: events.length, isOver: false },
  ]);
  expect(events.length).toBeGreaterThan(0);
  await control('removeFaults', { id });
  expect(await ask('/controls')).toMatchObject({ faults: [] });
});

test('the console can kill the only node, and start it again', async () => {
  await control('kill', { node: 1 });
  expect(await ask('/cluster')).toMatchObject({
    nodes: [{ state: 'stopped', replicas: null }],
    quorum: { state: 'unresponsive' },
    partitions: null,
  });
  await control('restart', { node: 1 });
  expect(await ask('/cluster')).toMatchObject({ nodes: [{ state: 'running' }] });
});

test('without an authorizer and test controls, the endpoints say so', async () => {
  await using plain = await startBroker({ console: true });
  expect(await call(plain.consoleUrl, '/cluster/acls')).toBeNull();
  const reset = call(plain.consoleUrl, '/controls/run', { method: 'reset', args: {} });
  await expect(reset).rejects.toThrow(/^404.*controls are off/);
});
