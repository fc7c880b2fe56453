/** `advanceTime`, with clients that stay connected and use the real time. */
import { Kafka, logLevel } from 'kafkajs';
import { DescribeProducers } from '../../../src/protocol/apis/describe-producers';
import { ListTransactions } from '../../../src/protocol/apis/list-transactions';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { eventually } from '../../support/eventually';
import { groupWhenIdle } from '../../support/groups';
import { sampleVariants } from '../../support/variants';
import { ask, connect } from '../embed/cluster-requests';
import {
  atEnd,
  consumerOf,
  contents,
  LONG_TIMEOUT,
  messages,
  oneBroker,
  producerOf,
  TARGETS,
  toT,
} from './support';

const DAY_MS = 86_400_000;

test.each(sampleVariants(TARGETS, 1))(
  'on %s, records and transactions age from when they were written',
  async (_name, start) => {
    const target = await start({ settings: { 'log.message.timestamp.before.max.ms': DAY_MS } });
    const producer = await producerOf(target);
    await producer.send(toT('old'));
    await target.advanceTime('5d');
    const timestamp = Date.now();
    await producer.send({ topic: 't', messages: [{ value: 'client', timestamp: `${timestamp}` }] });
    await target.advanceTime('1d');
    await target.produce('t', messages('helper'));
    const snapshot = await target.snapshot();
    for (const _ of ['before', 'after the restore']) {
      await target.advanceTime('5d 23h');
      expect(await contents(target)).toEqual(['1:client', '2:helper']);
      expect((await target.messages('t'))[0]?.timestamp).toBe(timestamp);
      await target.advanceTime('2h');
      expect(await contents(target)).toEqual(['2:helper']);
      await target.advanceTime('1d');
      expect(await contents(target)).toEqual([]);
      await target.restore(snapshot);
    }

    await target.reset();
    const transactional = await producerOf(target, {
      transactionalId: 'x',
      transactionTimeout: 900_000,
    });
    const open = await transactional.transaction();
    await open.send(toT('open'));
    await producer.send(toT('behind'));
    await target.advanceTime('8m');
    expect(await contents(target)).toEqual([]);
    await target.advanceTime('8m');
    expect(await contents(target)).toEqual(['1:behind']);
    await expect(open.commit()).rejects.toThrow();
  },
);

test('the clock stays ahead after a restart, and goes back with a reset', async () => {
  const broker = await oneBroker({ settings: { 'log.message.timestamp.type': 'LogAppendTime' } });
  const daysAhead = async () => {
    await broker.produce('t', messages('a'));
    const [{ timestamp = 0 } = {}] = await broker.messages('t');
    return Math.abs(Math.round((timestamp - Date.now()) / DAY_MS));
  };
  await broker.advanceTime('8d');
  await broker.restart();
  expect(await daysAhead()).toBe(8);
  await broker.reset();
  expect(await daysAhead()).toBe(0);
});

test('one call compacts a log and removes its tombstones when their time is over', async () => {
  const settings = { 'cleanup.policy': 'compact', 'min.compaction.lag.ms': DAY_MS };
  const broker = await oneBroker({ topics: [{ topic: 't', settings }] });
  await broker.advanceTime('30d');
  const producer = await producerOf(broker);
  const records = [
    { key: 'a', value: '1' },
    { key: 'b', value: '2' },
    { key: 'a', value: null },
  ];
  for (const record of records) await producer.send({ topic: 't', messages: [record] });
  const snapshot = await broker.snapshot();
  const after = async (duration: string) => {
    await broker.restore(snapshot);
    await broker.advanceTime(duration);
    return contents(broker);
  };
  expect(await after('23h')).toEqual(['0:1', '1:2', '2:null']);
  expect(await after('47h')).toEqual(['1:2', '2:null']);
  expect(await after('49h')).toEqual(['1:2']);
  await broker.restore(await broker.snapshot());
  await broker.produce('t', [{ key: 'c', value: '3' }]);
  await broker.kill();
  await broker.restart();
  expect(await contents(broker)).toEqual(['1:2', '3:3']);
});

test.each(sampleVariants(TARGETS, 1))(
  'on %s, neither small steps nor a restore give a tombstone more time',
  async (_name, start) => {
    const settings = { 'cleanup.policy': 'compact' };
    const target = await start({ topics: ['t', 'other'].map((topic) => ({ topic, settings })) });
    await target.produce('t', [
      { key: 'a', value: '1' },
      { key: 'b', value: null },
    ]);
    for (const expected of [['0:1', '1:null'], ['0:1', '1:null'], ['0:1']]) {
      await target.restore(await target.snapshot());
      // The cleaner uses the same memory for the keys of both topics.
      await target.produce('other', [{ key: 'a', value: '2' }]);
      await target.advanceTime('9h');
      expect(await contents(target)).toEqual(expected);
    }
  },
);

test('live members, their offsets and connections survive, unless sessions end', async () => {
  const broker = await oneBroker();
  const channel = await connect(broker.port);
  atEnd(() => channel.close());
  await consumerOf(broker);
  await broker.produce('t', messages('a'));
  const { members } = await groupWhenIdle(broker, 'g');
  await broker.advanceTime('8d');
  await broker.advanceTime(1, { sessions: true });
  expect(await broker.groups()).toMatchObject([{ members, partitions: [{ committedOffset: 1 }] }]);
  await channel.request(Metadata, 9, { topics: [] });

  await broker.inject({ api: 'JoinGroup', error: 'REBALANCE_IN_PROGRESS' });
  await broker.advanceTime('8d', { sessions: true });
  expect(await broker.groups()).toEqual([]);
  await expect(channel.request(Metadata, 9, { topics: [] })).rejects.toThrow();
  await broker.removeFaults();
  await broker.waitForGroup('g', LONG_TIMEOUT);
  // The consumer has a new member id now. A reset must not wait for its old one.
  const printed = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  atEnd(() => printed.mockRestore());
  await broker.reset();
  expect(printed).not.toHaveBeenCalledWith(expect.stringContaining('continued without'));
});

test('offsets expire seven days after the last member has left', async () => {
  const broker = await oneBroker();
  const { consumer } = await consumerOf(broker);
  await broker.produce('t', messages('a'));
  await broker.waitForIdle('g', LONG_TIMEOUT);
  await broker.advanceTime('3d');
  await consumer.disconnect();
  await broker.advanceTime('6d');
  expect(await broker.groups()).toHaveLength(1);
  await broker.advanceTime('1d');
  expect(await broker.groups()).toEqual([]);
});

test('a transactional id expires only after its producer has disconnected', async () => {
  const broker = await oneBroker();
  const producer = await producerOf(broker, { transactionalId: 'x' });
  for (const value of ['a', 'b']) {
    const transaction = await producer.transaction();
    await transaction.send(toT(value));
    await transaction.commit();
    await broker.advanceTime('8d');
  }
  await producer.disconnect();
  await eventually(async () => {
    await broker.advanceTime('8d');
    const listed = await ask(broker.port, ListTransactions, {
      stateFilters: [],
      producerIdFilters: [],
    });
    return listed.transactionStates.length === 0;
  });
});

test('a partition keeps the state of an idempotent producer for a day after its last record', async () => {
  const broker = await oneBroker();
  await broker.advanceTime('8d');
  await (await producerOf(broker)).send(toT('a'));
  await broker.restart();
  for (const count of [1, 0]) {
    await broker.advanceTime('13h');
    const { topics } = await ask(broker.port, DescribeProducers, {
      topics: [{ name: 't', partitionIndexes: [0] }],
    });
    expect(topics[0]?.partitions[0]?.activeProducers).toHaveLength(count);
  }
});

test('a new OAuth token is valid although the clock of the broker is past its expiry', async () => {
  const broker = await oneBroker({
    settings: {
      listeners: 'SASL_PLAINTEXT://localhost:0,PLAINTEXT://localhost:0',
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      'connections.max.reauth.ms': DAY_MS,
      'listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config':
        'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;',
    },
  });
  await broker.advanceTime('8d');
  const parts = [{ alg: 'none' }, { sub: 'alice', exp: Date.now() / 1000 + 3600 }];
  const value = parts
    .map((part) => `${Buffer.from(JSON.stringify(part)).toString('base64url')}.`)
    .join('');
  const sasl = { mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value }) } as const;
  const admin = new Kafka({
    brokers: [`localhost:${broker.port}`],
    sasl,
    logLevel: logLevel.NOTHING,
  }).admin();
  atEnd(() => admin.disconnect());
  await admin.connect();
  expect(await admin.listTopics()).toEqual(['t']);
});
