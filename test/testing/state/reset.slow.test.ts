/** `reset`, `snapshot` and `restore`, with clients that stay connected. */
import { readdirSync } from 'node:fs';
import {
  AclOperationTypes,
  AclPermissionTypes,
  AclResourceTypes,
  ConfigResourceTypes,
  ResourcePatternTypes,
} from 'kafkajs';
import { connectBroker, startBroker } from '../../../src';
import { AlterClientQuotas } from '../../../src/protocol/apis/alter-client-quotas';
import { AlterUserScramCredentials } from '../../../src/protocol/apis/alter-user-scram-credentials';
import { ConsumerGroupHeartbeat } from '../../../src/protocol/apis/consumer-group-heartbeat';
import { DeleteRecords } from '../../../src/protocol/apis/delete-records';
import { DescribeClientQuotas } from '../../../src/protocol/apis/describe-client-quotas';
import { DescribeUserScramCredentials } from '../../../src/protocol/apis/describe-user-scram-credentials';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { ListTransactions } from '../../../src/protocol/apis/list-transactions';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { OffsetCommit } from '../../../src/protocol/apis/offset-commit';
import { errorName } from '../../../src/protocol/errors';
import { ask, connect, inSync } from '../../embed/cluster-requests';
import { eventually } from '../../support/eventually';
import {
  adminOf,
  atEnd,
  consumerOf,
  contents,
  messages,
  oneBroker,
  PATIENT,
  producerOf,
  TARGETS,
  threeBrokers,
  toT,
  withFolder,
} from './support';

const deleteBefore = (port: number, offset: bigint) =>
  ask(port, DeleteRecords, {
    topics: [{ name: 't', partitions: [{ partitionIndex: 0, offset }] }],
    timeoutMs: 30_000,
  });

describe.each(TARGETS)('on %s', (_name, start) => {
  test('connected clients write and read each record once after each reset and restore', async () => {
    const target = await start({ topics: [{ topic: 't', partitions: 2 }] });
    const producer = await producerOf(target);
    const { received } = await consumerOf(target);
    const exchange = async (...values: string[]) => {
      await producer.send(toT(...values));
      await target.waitForLag('g', 0, PATIENT);
      expect(received.splice(0).sort()).toEqual(values);
    };
    // The consumer is at offset 0, then below the new end, then above it.
    for (const round of ['ab', 'cdefgh', 'ij']) {
      await target.reset();
      await exchange(...round);
      expect(await contents(target)).toHaveLength(round.length);
    }
    const before = await target.messages('t');
    const snapshot = JSON.parse(JSON.stringify(await target.snapshot()));
    for (const round of ['klmn', 'op']) {
      await exchange(...round);
      await target.restore(snapshot);
      expect(await target.messages('t')).toEqual(before);
    }
    await exchange('q', 'r');
  });

  test('a transactional producer continues, however it ends the transaction that was open', async () => {
    const target = await start();
    const producer = await producerOf(target, { transactionalId: 'x' });
    for (const end of ['commit', 'abort'] as const) {
      const open = await producer.transaction();
      await open.send(toT('old'));
      const topics = [{ topic: 't', partitions: [{ partition: 0, offset: '1' }] }];
      await open.sendOffsets({ consumerGroupId: 'g', topics });
      await target.reset();
      for (const address of target.brokers) {
        const listed = await ask(Number(address.split(':')[1]), ListTransactions, {
          stateFilters: ['Ongoing'],
          producerIdFilters: [],
        });
        expect(listed.transactionStates).toEqual([]);
      }
      await open[end]();
      const next = await producer.transaction();
      await next.send(toT('new'));
      await next.commit();
      await target.waitForMessages('t', 1, PATIENT);
      expect(await contents(target)).toEqual(['0:new']);
      expect(await target.groups()).toEqual([]);
    }
  });
});

describe('after a reset', () => {
  /** Opens a connection. The function returns the error of a Fetch on it. */
  async function fetcherOf(port: number) {
    const channel = await connect(port);
    atEnd(() => channel.close());
    await channel.fetchApiVersions();
    let session = { sessionId: 0, sessionEpoch: 0 };
    let position = 0n;
    return async function fetch(fetchOffset: bigint | 'unchanged', maxWaitMs = 0): Promise<string> {
      if (fetchOffset !== 'unchanged') position = fetchOffset;
      const isInSession = session.sessionEpoch > 0;
      const topics =
        fetchOffset === 'unchanged'
          ? []
          : [{ topic: 't', partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1000 }] }];
      const { sessionId, responses } = await channel.request(Fetch, 11, {
        ...session,
        maxWaitMs,
        minBytes: 1,
        topics,
      });
      session = { sessionId, sessionEpoch: sessionId === 0 ? 0 : session.sessionEpoch + 1 };
      const error = errorName(responses[0]?.partitions[0]?.errorCode ?? 0);
      // @platformatic/kafka loses count of its session after an error.
      if (isInSession) expect(error).toBe('NONE');
      const hasSessionEnded = isInSession && sessionId === 0;
      return hasSessionEnded ? fetch(position, maxWaitMs) : error;
    };
  }

  test('a position from before it is out of range until the client changes it, unless it is 0', async () => {
    const broker = await oneBroker({ settings: { 'ottla.fetch.max.wait.ms': 100_000 } });
    await broker.produce('t', messages(...'abc'));
    const open = () => fetcherOf(broker.port);
    const [idle, atZero, inSession, waiting] = await Promise.all([open(), open(), open(), open()]);
    await Promise.all([idle(3n), atZero(3n), inSession(3n)]);
    const waited = waiting(3n, 100_000);
    await eventually(async () => (await broker.requests({ api: 'Fetch' })).length === 4);
    await broker.reset();
    await broker.produce('t', messages(...'defgh'));
    expect(await waited).toBe('OFFSET_OUT_OF_RANGE');
    expect(await inSession('unchanged')).toBe('OFFSET_OUT_OF_RANGE');
    for (const _ of [1, 2]) expect(await idle(3n)).toBe('OFFSET_OUT_OF_RANGE');
    expect([await idle(5n), await idle(3n)]).toEqual(['NONE', 'NONE']);
    expect([await atZero(0n), await atZero(3n)]).toEqual(['NONE', 'NONE']);
    expect(await (await open())(3n)).toBe('NONE');
  });

  test.each(['de', 'def', 'defg'])(
    'a client in a fetch session gets the error for its old position if the new records are %s',
    async (values) => {
      const broker = await oneBroker();
      await broker.produce('t', messages(...'abc'));
      const fetch = await fetcherOf(broker.port);
      await fetch(3n);
      await broker.reset();
      await broker.produce('t', messages(...values));
      expect(await fetch('unchanged')).toBe('OFFSET_OUT_OF_RANGE');
    },
  );

  test('the error for an old position has the new offsets, and never answers a retry', async () => {
    const broker = await oneBroker();
    const channel = await connect(broker.port);
    atEnd(() => channel.close());
    const partitions = [{ partition: 0, fetchOffset: 3n, partitionMaxBytes: 1000 }];
    const request = { maxWaitMs: 0, minBytes: 1, topics: [{ topic: 't', partitions }] };
    const fetch = async () =>
      (await channel.request(Fetch, 11, request)).responses[0]?.partitions[0];
    await broker.produce('t', messages(...'abc'));
    await fetch();
    await broker.reset();
    await broker.produce('t', messages('d'));
    await channel.request(Fetch, 11, { ...request, sessionId: 7, sessionEpoch: 7 });
    expect(await fetch()).toMatchObject({ errorCode: 0, records: { length: 0 } });
    expect(await fetch()).toMatchObject({ errorCode: 1, highWatermark: 1, logStartOffset: 0 });
  });

  test.each(['kill', 'restart'] as const)(
    'a consumer that reconnects after a %s does not continue at its old offset',
    async (outage) => {
      const broker = await oneBroker();
      const reconnectAt3 = async () => (await fetcherOf(broker.port))(3n);
      await broker.produce('t', messages(...'abc'));
      await reconnectAt3();
      await broker[outage]();
      await broker.reset();
      await broker.produce('t', messages(...'defgh'));
      expect([await reconnectAt3(), await reconnectAt3()]).toEqual(['OFFSET_OUT_OF_RANGE', 'NONE']);
      await broker.restart();
      expect(await reconnectAt3()).toBe('NONE');
    },
  );

  test('a consumer that follows a moved leader to an old connection keeps its new offset', async () => {
    const cluster = await threeBrokers();
    await cluster.moveLeader('t', 0, { to: 1, ...PATIENT });
    const first = await fetcherOf(cluster.node(1).port);
    const second = await fetcherOf(cluster.node(2).port);
    await cluster.reset();
    await cluster.produce('t', messages(...'abc'), PATIENT);
    await first(0n);
    await cluster.moveLeader('t', 0, { to: 2, ...PATIENT });
    expect(await second(3n)).toBe('NONE');
  });

  test('no records wait for a member whose partitions another member had taken over', async () => {
    const broker = await oneBroker();
    await ask(broker.port, FindCoordinator, { coordinatorKeys: ['g'] });
    const memberWith = async (memberId: string) => {
      const channel = await connect(broker.port);
      atEnd(() => channel.close());
      const request = {
        groupId: 'g',
        memberId,
        memberEpoch: 0,
        rebalanceTimeoutMs: 300_000,
        subscribedTopicNames: ['t'],
        topicPartitions: [],
      };
      const join = () =>
        eventually(async () => {
          const { assignment } = await channel.request(ConsumerGroupHeartbeat, 1, request);
          return assignment?.topicPartitions.length === 1;
        });
      await join();
      return { channel, join };
    };
    (await memberWith('vanished')).channel.close();
    await broker.advanceTime('1m', { sessions: true });
    const { channel, join } = await memberWith('successor');
    await Promise.all([broker.reset(), join()]);
    await broker.produce('t', messages('a'));
    const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }];
    const { responses } = await channel.request(Fetch, 11, {
      maxWaitMs: 0,
      minBytes: 1,
      topics: [{ topic: 't', partitions }],
    });
    expect(responses[0]?.partitions[0]?.records?.length).toBeGreaterThan(0);
  });

  test('a member that an outage has disconnected reads each new record once', async () => {
    const broker = await oneBroker();
    const { received } = await consumerOf(broker);
    for (const values of ['a', 'bcd']) {
      await broker.produce('t', messages(...values));
      await broker.waitForLag('g', 0, PATIENT);
      await broker.kill();
      await broker.reset();
    }
    expect(received).toEqual([...'abcd']);
  });

  test('a member of a KIP-848 group is fenced, and its old offset counts only after it has read again', async () => {
    const broker = await oneBroker({ settings: { 'connections.max.idle.ms': 2 ** 30 } });
    const channel = await connect(broker.port);
    atEnd(() => channel.close());
    const ids = { groupId: 'g', memberId: 'm' };
    const subscription = {
      rebalanceTimeoutMs: 300_000,
      subscribedTopicNames: ['t'],
      topicPartitions: [],
    };
    const heartbeat = (memberEpoch: number) =>
      channel.request(ConsumerGroupHeartbeat, 1, { ...ids, ...subscription, memberEpoch });
    const commit = async (generationIdOrMemberEpoch: number) => {
      const topics = [
        {
          name: 't',
          partitions: [{ partitionIndex: 0, committedOffset: 2n, committedMetadata: '' }],
        },
      ];
      const response = await channel.request(OffsetCommit, 9, {
        ...ids,
        generationIdOrMemberEpoch,
        topics,
      });
      const [group] = await broker.groups();
      return [
        errorName(response.topics[0]?.partitions[0]?.errorCode ?? -1),
        group?.partitions[0]?.committedOffset ?? null,
      ];
    };
    await channel.request(FindCoordinator, 0, { key: 'g' });
    const before = await eventually(async () => (await heartbeat(0)).memberEpoch || undefined);
    const fetch = await fetcherOf(broker.port);
    await broker.produce('t', messages(...'xy'));
    await fetch(2n);
    const reset = broker.reset();
    await eventually(
      async () => errorName((await heartbeat(before)).errorCode) === 'FENCED_MEMBER_EPOCH',
    );
    expect(await commit(before)).toEqual(['NONE', null]);
    const { memberEpoch, heartbeatIntervalMs } = await heartbeat(0);
    // With Kafka's 5 s, a wait would time out before the member has noticed the reset.
    expect(heartbeatIntervalMs).toBe(100);
    expect(await commit(memberEpoch)).toEqual(['NONE', null]);
    expect(await fetch(2n)).toBe('OFFSET_OUT_OF_RANGE');
    await broker.produce('t', messages(...'abc'));
    // It has discarded the first error.
    expect(await fetch(2n)).toBe('OFFSET_OUT_OF_RANGE');
    expect(await broker.groups()).toMatchObject([{ unread: null }]);
    await fetch(0n);
    await reset;
    expect(await broker.groups()).toMatchObject([{ unread: 3 }]);
    expect(await commit(memberEpoch)).toEqual(['NONE', 2]);
    await broker.advanceTime('8d', { sessions: true });
    expect(await broker.groups()).toEqual([]);
    expect(errorName((await heartbeat(memberEpoch)).errorCode)).toBe('UNKNOWN_MEMBER_ID');
  });

  test('a member that then loses the connection to its coordinator reads each new record once', async () => {
    const broker = await oneBroker();
    const { received } = await consumerOf(broker);
    await broker.reset();
    await broker.inject({ api: 'Heartbeat', times: 1, resetConnection: true });
    await eventually(async () => (await broker.faults()).length === 1);
    await broker.produce('t', messages('a'));
    await broker.waitForLag('g', 0, PATIENT);
    expect(received).toEqual(['a']);
  });

  test('a wait that began before it returns only the new messages, and all of them', async () => {
    const broker = await oneBroker();
    await broker.produce('t', messages(...'ab'));
    const where = jest.fn(() => true);
    const waiting = broker.waitForMessages('t', 3, { as: 'string', where, ...PATIENT });
    await eventually(async () => where.mock.calls.length === 2);
    await broker.reset();
    await broker.produce('t', messages(...'cde'));
    expect((await waiting).map(({ value }) => value)).toEqual([...'cde']);
  });

  test('injected faults and the journal are gone', async () => {
    const broker = await oneBroker();
    const producer = await producerOf(broker, { idempotent: false });
    await broker.inject({ api: 'Produce', error: 'INVALID_RECORD' });
    await expect(producer.send(toT('a'))).rejects.toThrow();
    await broker.reset();
    expect([await broker.faults(), await broker.requests()]).toEqual([[], []]);
    await producer.send(toT('b'));
  });

  test('a crash brings back neither old records nor an old start offset', async () => {
    const broker = await oneBroker(withFolder());
    await broker.produce('t', messages(...'abc'));
    await deleteBefore(broker.port, 2n);
    await broker.restart();
    await broker.reset();
    await broker.produce('t', messages(...'def'));
    await broker.kill();
    await broker.restart();
    expect(await contents(broker)).toEqual(['0:d', '1:e', '2:f']);
  });

  test('the data folder has no files of earlier tests', async () => {
    const options = withFolder();
    const broker = await oneBroker(options);
    for (const topic of ['t', 'other']) await broker.produce(topic, messages('a'));
    await broker.reset();
    const names = () =>
      readdirSync(options.dataFolder as string).filter((name) => /^(t|other)-/.test(name));
    // On a slow disk, the deletion takes several turns.
    await eventually(() => names().every((name) => !name.endsWith('-delete')));
    expect(names()).toEqual(['t-0']);
  });

  test('all nodes run, and each replica has only the new records', async () => {
    const cluster = await threeBrokers();
    await cluster.produce('t', messages(...'abc'));
    cluster.node(1).kill();
    cluster.node(2).pause();
    cluster.node(3).partition();
    await cluster.reset();
    expect(await inSync(cluster, 't')).toBe(3);
    await cluster.produce('t', messages('d'));
    for (const _ of cluster.nodes) {
      await cluster.moveLeader('t', 0, PATIENT);
      await cluster.waitForMessages('t', 1, PATIENT);
      expect(await contents(cluster)).toEqual(['0:d']);
    }
  });
});

test('reset and restore take back topics, settings, ACLs, quotas and users', async () => {
  const broker = await oneBroker({
    topics: [
      { topic: 't', settings: { 'retention.ms': 5 } },
      { topic: 'grown', settings: { 'segment.ms': 7 } },
      'deleted',
    ],
    settings: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS',
    },
  });
  const { port } = broker;
  const admin = await adminOf(broker);
  const acl = {
    resourceType: AclResourceTypes.TOPIC,
    resourceName: 't',
    resourcePatternType: ResourcePatternTypes.LITERAL,
    principal: 'User:a',
    host: '*',
    operation: AclOperationTypes.READ,
    permissionType: AclPermissionTypes.ALLOW,
  };
  const t = { type: ConfigResourceTypes.TOPIC, name: 't' };
  const node = { type: ConfigResourceTypes.BROKER, name: '1' };
  const describeAll = async () => [
    (await ask(port, Metadata, { topics: null })).topics
      .map(({ name, topicId, partitions }) => `${name} ${topicId} ${partitions.length}`)
      .sort(),
    await admin.describeConfigs({
      resources: [t, { ...t, name: 'grown' }],
      includeSynonyms: false,
    }),
    await admin.describeConfigs({
      resources: [{ ...node, configNames: ['message.max.bytes'] }],
      includeSynonyms: false,
    }),
    await admin.describeAcls(acl),
    await ask(port, DescribeClientQuotas, { components: [], strict: false }),
    await ask(port, DescribeUserScramCredentials, { users: null }),
  ];
  const initial = await describeAll();
  await broker.createTopics(['new']);
  await admin.createPartitions({ topicPartitions: [{ topic: 'grown', count: 3 }] });
  await admin.deleteTopics({ topics: ['deleted'] });
  const resources = [
    { ...t, configEntries: [{ name: 'segment.ms', value: '9' }] },
    { ...node, configEntries: [{ name: 'message.max.bytes', value: '9000' }] },
  ];
  await admin.alterConfigs({ validateOnly: false, resources });
  await admin.createAcls({ acl: [acl] });
  const ops = [{ key: 'producer_byte_rate', value: 1, remove: false }];
  await ask(port, AlterClientQuotas, {
    entries: [{ entity: [{ entityType: 'user', entityName: 'a' }], ops }],
    validateOnly: false,
  });
  const secret = {
    iterations: 4096,
    salt: Buffer.alloc(16, 1),
    saltedPassword: Buffer.alloc(32, 2),
  };
  await ask(port, AlterUserScramCredentials, {
    deletions: [],
    upsertions: [{ name: 'a', mechanism: 1, ...secret }],
  });
  await broker.produce('new', messages('a'));
  const changed = await describeAll();
  for (const [index, part] of changed.entries()) expect(part).not.toEqual(initial[index]);
  const snapshot = await broker.snapshot();

  await broker.reset();
  expect(await describeAll()).toEqual(initial);
  await broker.restore(snapshot);
  expect(await describeAll()).toEqual(changed);
  await broker.restart();
  expect(await describeAll()).toEqual(changed);
  expect(await contents(broker, 'new')).toEqual(['0:a']);
});

describe('a snapshot', () => {
  test('keeps the start offset and the outcome of transactions, also after a crash', async () => {
    const broker = await oneBroker(withFolder());
    const plain = await producerOf(broker);
    await plain.send(toT('deleted', 'kept'));
    await deleteBefore(broker.port, 1n);
    const producer = await producerOf(broker, { transactionalId: 'x' });
    for (const end of ['abort', 'commit', undefined] as const) {
      const transaction = await producer.transaction();
      await transaction.send(toT(end ?? 'open'));
      if (end !== undefined) await transaction[end]();
    }
    const snapshot = await broker.snapshot();
    await plain.send(toT('dropped'));
    await broker.restore(snapshot);
    await broker.kill();
    await broker.restart();
    await plain.send(toT('later'));
    expect(await contents(broker)).toEqual(['1:kept', '4:commit', '8:later']);
  });

  test('is forgotten when 100 others were used after it', async () => {
    const broker = await oneBroker();
    const [used, unused] = [await broker.snapshot(), await broker.snapshot()];
    await broker.restore(used);
    await Promise.all(Array.from({ length: 99 }, () => broker.snapshot()));
    await broker.restore(used);
    await expect(broker.restore(unused)).rejects.toThrow('no such snapshot');
    await expect(broker.restore(undefined as never)).rejects.toThrow('no such snapshot');
  });
});

describe('a single broker', () => {
  test('does all of this over its control port', async () => {
    await using local = await startBroker({ topics: ['t'], control: true });
    const broker = await connectBroker(local.controlUrl, { token: local.controlToken });
    await broker.produce('t', messages('a'));
    const snapshot = await broker.snapshot();
    await broker.advanceTime('8d', { sessions: true });
    expect(await contents(local)).toEqual([]);
    await broker.restore(snapshot);
    for (const name of ['pause', 'resume', 'kill', 'restart'] as const) await broker[name]();
    expect(await contents(local)).toEqual(['0:a']);
    await broker.reset();
    expect(await contents(local)).toEqual([]);
    await expect(broker.advanceTime(1, { session: true } as never)).rejects.toThrow('sessions');
  });

  test('refuses connections after a kill, and keeps its port and records after a restart', async () => {
    const broker = await oneBroker();
    const producer = await producerOf(broker);
    await producer.send(toT('a'));
    await broker.kill();
    await expect(connect(broker.port)).rejects.toThrow();
    await expect(broker.snapshot()).rejects.toThrow('No broker is running');
    await Promise.all([producer.send(toT('b')), broker.restart()]);
    expect(await contents(broker)).toEqual(['0:a', '1:b']);
  });

  test('responds to nothing while it is paused', async () => {
    const [broker, other] = [await oneBroker(), await oneBroker()];
    await broker.pause();
    const responded = jest.fn();
    const asked = ask(broker.port, Metadata, { topics: [] }).then(responded);
    for (const _ of [1, 2]) await ask(other.port, Metadata, { topics: [] });
    expect(responded).not.toHaveBeenCalled();
    await broker.resume();
    await asked;
  });

  test.each(['kill', 'pause'] as const)(
    'can be reset and stopped after %s, but not after stop',
    async (fail) => {
      const broker = await oneBroker();
      await broker.produce('t', messages('a'));
      await broker[fail]();
      await broker.reset();
      expect(await contents(broker)).toEqual([]);
      await broker[fail]();
      await broker.stop();
      await expect(broker.restart()).rejects.toThrow('after stop()');
      await expect(broker.reset()).rejects.toThrow('after stop()');
    },
  );
});
