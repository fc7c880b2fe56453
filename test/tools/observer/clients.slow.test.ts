import { monotonicMs, type WallMs, wallMs } from '../../../src/base/times';
import { MetadataImage } from '../../../src/metadata/image/image';
import type { AnyApi } from '../../../src/protocol/api';
import { ApiVersions } from '../../../src/protocol/apis/api-versions';
import { DescribeCluster } from '../../../src/protocol/apis/describe-cluster';
import { EndTxn } from '../../../src/protocol/apis/end-txn';
import { Heartbeat } from '../../../src/protocol/apis/heartbeat';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { Produce } from '../../../src/protocol/apis/produce';
import { Errors } from '../../../src/protocol/errors';
import { ANONYMOUS } from '../../../src/security/principal';
import type { Session } from '../../../src/server/session';
import { suggestRemedy } from '../../../src/tools/admin/denials';
import { IncidentLog } from '../../../src/tools/observer/incident-log';
import type { Denial } from '../../../src/tools/observer/reports/client-activity';
import { RequestLog } from '../../../src/tools/observer/request-log';
import { batchOf, startObservedNode } from './support';

const CLUSTER = { resourceType: 'cluster', name: 'kafka-cluster' } as const;

describe('the latest requests', () => {
  async function startWithRequestLog() {
    const started = await startObservedNode();
    const { admin, connect } = started;
    const clientId = (await admin.inspect({ kind: 'clients' })).connections[0]?.clientId ?? '';
    const client = await connect();
    const connectionId = [...started.observer.sessions.keys()].at(-1)?.connectionId;
    const answer = () => admin.inspect({ kind: 'requests', clientId, connectionId });
    return { ...started, client, answer };
  }

  test('fold empty fetches, name their topics, and contain no records', async () => {
    const { client, answer } = await startWithRequestLog();
    for (let round = 0; round < 3; round++) await client.fetch('orders');
    await client.produce('orders', batchOf('private-value'));
    await client.fetch('orders');
    const all = await answer();
    expect(all.requests).toMatchObject([
      { api: 'Fetch', version: 12, count: 1, isIdle: false, topics: ['orders'] },
      { api: 'Produce', count: 1, error: null, topics: ['orders'] },
      { api: 'Fetch', count: 3, isIdle: true, topics: ['orders'] },
    ]);
    expect(JSON.stringify(all)).not.toContain('private-value');
  });

  test('keep a failure, with the topic that failed, after a flood of successful requests', async () => {
    const { world, client, answer } = await startWithRequestLog();
    const topics = [{ name: 'orders' }, { name: 'odrers' }];
    for (let round = 0; round < 20; round++) {
      client.send(Metadata, 9, { topics, allowAutoTopicCreation: false });
    }
    for (let round = 0; round < 500; round++) client.send(ApiVersions, 0, {});
    await world.advance(100);
    const { requests } = await answer();
    expect(requests.length).toBeLessThan(50);
    expect(requests.filter(({ isFailure }) => isFailure)).toMatchObject([
      { api: 'Metadata', error: 'UNKNOWN_TOPIC_OR_PARTITION', topics: ['odrers'], count: 20 },
    ]);
  });

  test('count neither normal steps nor brief retries as failures, but persistent retries', () => {
    const log = new RequestLog(
      { wallMs: () => wallMs(0) },
      () => MetadataImage.empty,
      () => true,
    );
    const failuresOf = (api: AnyApi, code: number, seconds: number[], body = {}) => {
      const session = {
        clientId: 'c',
        clientSoftwareName: 'unknown',
        principal: ANONYMOUS,
      } as Session;
      const request = { session, clientId: 'c', handler: { api }, apiVersion: 0, body };
      log.onOpened(session, wallMs(0));
      for (const second of seconds) {
        const finished = { ...request, sizeInBytes: 0, receivedAtMs: monotonicMs(0) };
        log.onResponse(finished, {}, 0, monotonicMs(1000 * second), { code, topic: undefined });
      }
      return [...log.listConnections()].at(-1)?.summary.errors;
    };
    const lasting = [0, 4, 8, 12, 16];
    const creating = { topics: [], allowAutoTopicCreation: true };
    expect({
      step: failuresOf(EndTxn, Errors.CONCURRENT_TRANSACTIONS, lasting),
      brief: failuresOf(Heartbeat, Errors.COORDINATOR_LOAD_IN_PROGRESS, [0, 1, 60, 61]),
      lasting: failuresOf(Heartbeat, Errors.COORDINATOR_LOAD_IN_PROGRESS, lasting),
      created: failuresOf(Metadata, Errors.UNKNOWN_TOPIC_OR_PARTITION, [0], creating),
      fenced: failuresOf(EndTxn, Errors.PRODUCER_FENCED, [0]),
    }).toEqual({ step: 0, brief: 0, lasting: 2, created: 0, fenced: 1 });
  });

  test('say why the broker has closed a connection', async () => {
    const { world, client, answer, observer } = await startWithRequestLog();
    const partitionData = [{ index: 0, records: batchOf('a') }];
    client.send(Produce, 9, { acks: 0, topicData: [{ name: 'missing', partitionData }] });
    await world.advance(100);
    const reason = expect.stringContaining('missing-0: UNKNOWN_TOPIC_OR_PARTITION');
    expect((await answer()).connections).toContainEqual(
      expect.objectContaining({ closeReason: reason, closedMs: expect.any(Number) }),
    );
    expect(observer.rejections.list()).toMatchObject([{ kind: 'unacknowledged', reason }]);
  });
});

test('failed logins are counted, and name only users that exist', async () => {
  const { admin, connect } = await startObservedNode();
  await connect('alice', 'wrong-secret');
  await connect('alice', 'other-secret');
  await connect('alice-secret', 'alice');
  await connect('alice-secret', '');
  await connect('bob', 'bob-secret\0more');
  const answer = await admin.inspect({ kind: 'clients' });
  expect(answer.rejections).toMatchObject([
    { kind: 'login', user: null, reason: 'the message is malformed' },
    { kind: 'login', user: null, reason: 'no password' },
    { kind: 'login', user: null, reason: 'unknown user' },
    { kind: 'login', user: 'alice', reason: 'wrong password', count: 2, listener: 'SASL' },
  ]);
  expect(JSON.stringify(answer)).not.toContain('-secret');
});

describe('a denied operation', () => {
  test('comes with the ACL that is missing, or with the one that forbids it', async () => {
    const { admin, connect, addAcl } = await startObservedNode();
    const alice = await connect('alice');
    const denial = async () => (await admin.inspect({ kind: 'clients' })).denials[0] as Denial;
    await alice.fetch('orders');
    await alice.fetch('orders');
    expect(await denial()).toMatchObject({ count: 2, isAllowedNow: false });
    expect(suggestRemedy(await denial()).command).toBe(
      'ottla acls allow User:alice read --topic orders',
    );

    await addAcl({
      principal: 'User:alice',
      operation: 'read',
      resourceType: 'topic',
      name: 'orders',
    });
    expect((await denial()).isAllowedNow).toBe(true);

    const prefix = { resourceType: 'topic', name: 'ord', patternType: 'prefixed' } as const;
    await addAcl({ ...prefix, principal: 'User:*', operation: 'all', permission: 'deny' });
    expect(suggestRemedy(await denial()).command).toBe(
      "ottla acls delete 'User:*' all --topic 'ord*' --host '*'",
    );
  });

  test('is recorded only for the first resources of a huge request, and again for the next', async () => {
    const { observer, connect } = await startObservedNode();
    const alice = await connect('alice');
    const topics = Array.from({ length: 300 }, (_, at) => ({ name: `topic-${at}` }));
    await alice.ask(Metadata, 9, { topics });
    await alice.fetch('orders');
    const names = observer.denials.list().map(({ name }) => name);
    expect(names[0]).toBe('orders');
    expect(names).toContain('topic-1');
    expect(names).not.toContain('topic-299');
  });

  test('gets no command that would allow more than it, or harm the terminal', async () => {
    const { admin, connect } = await startObservedNode();
    const alice = await connect('alice');
    for (const groupId of ['*', 'app-*', 'a\u001b[2J', 'x'.repeat(400), "-a'; rm b"]) {
      await alice.ask(Heartbeat, 4, { groupId });
    }
    const { denials } = await admin.inspect({ kind: 'clients' });
    expect(denials.map((one) => suggestRemedy(one).command)).toEqual([
      "ottla acls allow User:alice read '--group=-a'\\''; rm b'",
      ...Array(4).fill(null),
    ]);
  });
});

describe('a query', () => {
  test('is no way around ACLs', async () => {
    const { admin, connect, addAcl } = await startObservedNode();
    const [alice, bob] = [await connect('alice'), await connect('bob')];
    const orders = { resourceType: 'topic', name: 'orders' } as const;
    await addAcl({ ...orders, principal: 'User:alice', operation: 'read', permission: 'deny' });
    await admin.produce('orders', batchOf('a'));
    await alice.fetch('orders');
    await alice.ask(Heartbeat, 4, { groupId: 'billing' });
    await connect('alice', 'wrong-secret');
    const consumers = { kind: 'consumers', group: 'billing', clientIds: [], topics: [] } as const;
    const evidence = { kind: 'evidence', group: 'billing', topics: ['orders'] } as const;
    await expect(bob.inspect(evidence)).rejects.toThrow('CLUSTER_AUTHORIZATION_FAILED');
    expect((await bob.inspect({ kind: 'rates' })).topics).toEqual([]);
    await expect(bob.inspect(consumers)).rejects.toThrow('CLUSTER_AUTHORIZATION_FAILED');

    const billing = { resourceType: 'group', name: 'billing' } as const;
    for (const resource of [CLUSTER, billing]) {
      await addAcl({ ...resource, principal: 'User:bob', operation: 'describe' });
      expect((await bob.inspect(consumers)).traces).toEqual([]);
      const seen = await bob.inspect(evidence);
      expect(seen).toMatchObject({ rejections: [], writes: [] });
      expect(JSON.stringify(seen)).not.toContain('orders');
    }
    await addAcl({ ...orders, principal: 'User:bob', operation: 'describe' });
    expect((await bob.inspect(consumers)).traces).toMatchObject([{ principal: 'User:alice' }]);
    await alice.ask(Heartbeat, 4, { groupId: 'payroll' });
    expect((await bob.inspect(consumers)).traces).toEqual([]);

    for (const query of [{ kind: 'clients' }, { kind: 'requests', clientId: '' }] as const) {
      await expect(bob.inspect(query)).rejects.toThrow('CLUSTER_AUTHORIZATION_FAILED');
    }
    await addAcl({ ...CLUSTER, principal: 'User:bob', operation: 'alter' });
    expect((await bob.inspect({ kind: 'clients' })).connections).toHaveLength(3);
    expect(await bob.inspect(evidence)).toMatchObject({ rejections: [{}], writes: [{}] });
  });

  test('that is hostile gets an error or no result, and the connection stays open', async () => {
    const { admin } = await startObservedNode();
    const { NONE, INVALID_REQUEST } = Errors;
    for (const [text, errorCode] of [
      ['', INVALID_REQUEST],
      ['null', INVALID_REQUEST],
      ['['.repeat(100_000), INVALID_REQUEST],
      [`{"kind":"rates","x":"${'x'.repeat(300_000)}"}`, INVALID_REQUEST],
      ['{"kind":"requests","clientId":{"toString":1}}', INVALID_REQUEST],
      ['{"kind":"constructor"}', NONE],
      ['{"kind":["rates"]}', NONE],
    ] as const) {
      const response = await admin.ask(DescribeCluster, 2, { inspection: Buffer.from(text) });
      expect(response).toMatchObject({ errorCode, inspection: null });
    }
  });
});

test('a flood of incidents evicts only those of its own source, and all have a limit', () => {
  const incidents = new IncidentLog<{ name: string }, WallMs>();
  incidents.add('quiet', { name: 'quiet' }, wallMs(0));
  for (let index = 0; index < 1000; index++)
    incidents.add('loud', { name: `loud-${index}` }, wallMs(1));
  expect(incidents.list()).toHaveLength(101);
  expect(incidents.list().at(-1)?.name).toBe('quiet');
  for (let index = 0; index < 1000; index++)
    incidents.add(`${index}`, { name: `${index}` }, wallMs(2));
  expect(incidents.list()).toHaveLength(500);
});
