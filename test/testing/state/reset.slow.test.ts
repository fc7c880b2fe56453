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
import { DeleteRecords } from '../../../src/protocol/apis/delete-records';
import { DescribeClientQuotas } from '../../../src/protocol/apis/describe-client-quotas';
import { DescribeUserScramCredentials } from '../../../src/protocol/apis/describe-user-scram-credentials';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { PLUMBING } from '../../../src/testing/plumbing';
import { eventually } from '../../support/eventually';
import { sampleVariants } from '../../support/variants';
import { ask, connect, inSync } from '../embed/cluster-requests';
import {
  adminOf,
  consumerOf,
  contents,
  LONG_TIMEOUT,
  messages,
  oneBroker,
  producerOf,
  TARGETS,
  threeBrokers,
  toT,
  withDir,
} from './support';

const deleteBefore = (port: number, offset: bigint) =>
  ask(port, DeleteRecords, {
    topics: [{ name: 't', partitions: [{ partitionIndex: 0, offset }] }],
    timeoutMs: 30_000,
  });

describe.each(sampleVariants(TARGETS, 1))('on %s', (_name, start) => {
  test('connected clients write and read each record once after each reset and restore', async () => {
    const target = await start({ topics: [{ topic: 't', partitions: 2 }] });
    const producer = await producerOf(target);
    const { received } = await consumerOf(target);
    const exchange = async (...values: string[]) => {
      await producer.send(toT(...values));
      await target.waitForIdle('g', LONG_TIMEOUT);
      expect(received.splice(0).sort()).toEqual(values);
    };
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
});

describe('after a reset', () => {
  test('a wait that began before it returns only the new messages, and all of them', async () => {
    const broker = await oneBroker();
    await broker.produce('t', messages(...'ab'));
    const where = jest.fn(() => true);
    const waiting = broker.waitForMessages('t', 3, { as: 'string', where, ...LONG_TIMEOUT });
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

  test('a crash brings back no old records of a topic whose offsets continue', async () => {
    const broker = await oneBroker(withDir());
    await consumerOf(broker);
    await broker.produce('t', messages(...'ab'));
    const snapshot = await broker.snapshot();
    await broker.produce('t', messages(...'cd'));
    const afterCrash = async () => {
      await broker.kill();
      await broker.restart();
      await broker.produce('t', messages('e'));
      return contents(broker);
    };
    await broker.reset();
    expect(await afterCrash()).toEqual(['4:e']);
    await broker.restore(snapshot);
    expect(await afterCrash()).toEqual(['0:a', '1:b', '5:e']);
  });

  test('a crash brings back neither old records nor an old start offset', async () => {
    const broker = await oneBroker(withDir());
    await broker.produce('t', messages(...'abc'));
    await deleteBefore(broker.port, 2n);
    await broker.restart();
    await broker.reset();
    await broker.produce('t', messages(...'def'));
    await broker.kill();
    await broker.restart();
    expect(await contents(broker)).toEqual(['0:d', '1:e', '2:f']);
  });

  test('the data directory has no files of earlier tests', async () => {
    const options = withDir();
    const broker = await oneBroker(options);
    for (const topic of ['t', 'other']) await broker.produce(topic, messages('a'));
    await broker.reset({ deleteTopics: true });
    const names = () =>
      readdirSync(options.dataDir as string).filter((name) => /^(t|other)-/.test(name));
    // On a slow disk, the deletion takes several turns.
    await eventually(() => names().every((name) => !name.endsWith('-delete')));
    expect(names()).toEqual(['t-0']);
  });

  test('the preferred leaders are back and start at offset 0, whichever node was killed', async () => {
    const cluster = await threeBrokers({ topics: ['t:3'] });
    const fetchLeaders = async ({ port }: { port: number }) => {
      const { topics } = await ask(port, Metadata, { topics: [{ name: 't' }] });
      return topics[0]?.partitions.map(({ leaderId }) => leaderId);
    };
    const records = [0, 1, 2].map((partition) => ({ partition, value: 'a' }));
    const write = () => cluster.produce('t', records, LONG_TIMEOUT);
    await write();
    const leaders = await fetchLeaders(cluster.node(1));
    // One of the nodes is the active controller.
    const kills = cluster.nodes.map((node) => () => node.kill());
    for (const changeLeaders of [...kills, () => cluster.moveLeader('t', 0, LONG_TIMEOUT)]) {
      await changeLeaders();
      // The followers do not know the high watermark of this write when the reset begins.
      await write();
      await cluster.reset();
      expect(await Promise.all(cluster.nodes.map(fetchLeaders))).toEqual(Array(3).fill(leaders));
      await write();
      expect(await contents(cluster)).toEqual(['0:a', '0:a', '0:a']);
    }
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
      await cluster.moveLeader('t', 0, LONG_TIMEOUT);
      await cluster.waitForMessages('t', 1, LONG_TIMEOUT);
      expect(await contents(cluster)).toEqual(['0:d']);
    }
  });
});

test('reset and restore roll back topics, settings, ACLs, quotas and users', async () => {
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

  await broker.reset({ deleteTopics: true });
  expect(await describeAll()).toEqual(initial);
  await broker.restore(snapshot);
  expect(await describeAll()).toEqual(changed);
  await broker.restart();
  expect(await describeAll()).toEqual(changed);
  expect(await contents(broker, 'new')).toEqual(['0:a']);
});

test("deleteTopics: 'new' keeps the topics from before startTest, also after another reset", async () => {
  const broker = await oneBroker();
  await broker.produce('old', messages('a'));
  await broker[PLUMBING].startTest();
  await broker.produce('new', messages('b'));
  await broker.reset();
  await broker.reset({ deleteTopics: 'new' });
  expect(await contents(broker, 'old')).toEqual([]);
  await expect(contents(broker, 'new')).rejects.toThrow('does not exist');
  await expect(broker.reset({ deleteTopics: 'old' } as never)).rejects.toThrow("or 'new'");
});

describe('a snapshot', () => {
  test('keeps the start offset and the outcome of transactions, also after a crash', async () => {
    const broker = await oneBroker(withDir());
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

  test('is evicted when 100 others were used after it', async () => {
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
    await broker.createTopics(['new']);
    await broker.reset({ deleteTopics: true });
    expect(await contents(local)).toEqual([]);
    await expect(contents(local, 'new')).rejects.toThrow('does not exist');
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
