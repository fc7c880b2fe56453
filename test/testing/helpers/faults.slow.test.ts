import { connect } from 'node:net';
import { type Fault, type RunningBroker, startBroker } from '../../../src';
import { ApiVersions, Fetch, Metadata, Produce } from '../../../src/protocol/apis';
import { encodeBytes } from '../../../src/protocol/codec/codec';
import { Errors } from '../../../src/protocol/errors';
import { writeRequestFrame } from '../../../src/protocol/header';
import { buildBatch } from '../../../src/protocol/records/builder';
import { eventually } from '../../support/eventually';
import {
  channelTo,
  consume,
  fetchOf,
  LONG_TIMEOUT,
  ONCE,
  producerOf,
  valuesOf,
  withValues,
} from './support';

const HOUR_MS = 3_600_000;
let broker: RunningBroker;
let topic = '';
let count = 0;

beforeAll(async () => {
  broker = await startBroker({
    topics: ['other'],
    settings: { 'offsets.topic.num.partitions': 1 },
  });
});
afterAll(() => broker.stop());
beforeEach(async () => {
  topic = `t${++count}`;
  await broker.removeFaults();
  await broker.createTopics([topic]);
});

const produceTo = (...names: string[]) => ({
  acks: -1,
  timeoutMs: 1000,
  topicData: names.map((name) => ({
    name,
    partitionData: [{ index: 0, records: buildBatch([{ timestamp: 1, value: name }]) }],
  })),
});

test.each<[Fault, boolean, string]>([
  [{ error: 'NOT_LEADER_OR_FOLLOWER' }, false, 'abc'],
  [{ resetConnection: true }, false, 'abc'],
  [{ latency: 10 }, false, 'abc'],
  [{ throttle: 10 }, false, 'abc'],
  [{ loseResponse: true }, false, 'abbc'],
  [{ truncateResponse: true }, false, 'abbc'],
  [{ loseResponse: true }, true, 'abc'],
])(
  'with %j for its second request, a producer (idempotent: %s) writes %s',
  async (effect, idempotent, expected) => {
    const producer = await producerOf(broker, { idempotent });
    const { id } = await broker.inject({ api: 'Produce', topic, nth: 2, ...effect });
    await producer.send({ topic: 'other', messages: withValues('not counted') });
    for (const value of 'abc') await producer.send({ topic, messages: [{ value }] });
    expect(valuesOf(await broker.messages(topic)).join('')).toBe(expected);
    const [, second] = await broker.requests({ api: 'Produce', topic });
    expect(second?.error).toBe(effect.error ?? null);
    expect((await broker.faults()).filter((event) => event.id === id)).toMatchObject([
      { description: `${second?.fault}: Produce #2 (${topic}) from shop on node 1` },
    ]);
  },
);

test.each<Fault>([
  { api: 'Fetch', error: 'NOT_LEADER_OR_FOLLOWER' },
  { api: 'Fetch', truncateResponse: true },
  { api: 'Fetch', loseResponse: true },
  { api: 'Fetch', resetConnection: true },
  { api: 'Metadata', error: 'LEADER_NOT_AVAILABLE' },
  { api: 'JoinGroup', error: 'NOT_COORDINATOR' },
  { api: 'SyncGroup', error: 'REBALANCE_IN_PROGRESS' },
])('a consumer recovers from %j', async (fault) => {
  await broker.produce(topic, withValues('a'));
  const { id } = await broker.inject({ ...fault, times: 2 });
  const { values } = await consume(broker, topic, topic);
  await broker.waitForIdle(topic, LONG_TIMEOUT);
  expect(values).toEqual(['a']);
  expect((await broker.faults()).filter((event) => event.id === id)).toHaveLength(2);
});

test('an error for one topic skips the others in the same request', async () => {
  const channel = await channelTo(broker);
  await broker.inject({ api: 'Produce', topic: 'other', error: 'NOT_ENOUGH_REPLICAS' });
  const { responses } = await channel.request(Produce, 9, produceTo('other', topic));
  expect(responses).toMatchObject([
    { name: 'other', partitionResponses: [{ errorCode: Errors.NOT_ENOUGH_REPLICAS }] },
    { name: topic, partitionResponses: [{ errorCode: Errors.NONE }] },
  ]);
  expect(await broker.messages('other', { where: { value: 'other' } })).toEqual([]);
  await expect(broker.waitForMessages(topic, 2, ONCE)).rejects.toThrow(
    /1 of 2 messages.*\ninjected faults:\n {2}error /s,
  );
  await expect(
    broker.waitForMessages(topic, 1, { where: { value: 'none' }, ...ONCE }),
  ).rejects.toThrow(/\n1 more did not match 'where'/);
});

test('a fetch session gets errors for topics that it no longer names, and loses nothing', async () => {
  const channel = await channelTo(broker);
  const { sessionId } = await channel.request(Fetch, 12, { ...fetchOf(topic), sessionEpoch: 0 });
  const next = async (sessionEpoch: number) => {
    const request = { ...fetchOf(topic), topics: [], sessionId, sessionEpoch };
    return (await channel.request(Fetch, 12, request)).responses[0]?.partitions[0];
  };
  await broker.inject({ api: 'Fetch', topic, nth: 1, error: 'KAFKA_STORAGE_ERROR' });
  await broker.produce(topic, withValues('a'));
  expect((await next(1))?.errorCode).toBe(Errors.KAFKA_STORAGE_ERROR);
  expect((await next(2))?.records?.length).toBeGreaterThan(0);
});

test('a fault hits a Fetch that already waits', async () => {
  const channel = await channelTo(broker);
  await broker.produce(topic, withValues('too little'));
  const response = channel.request(Fetch, 12, { ...fetchOf(topic), minBytes: 1000 });
  await eventually(async () => (await broker.requests({ api: 'Fetch', topic })).length > 0);
  await broker.inject({ api: 'Fetch', error: 'KAFKA_STORAGE_ERROR' });
  await broker.produce(topic, [{ value: Buffer.alloc(1000) }]);
  expect((await response).responses[0]?.partitions[0]?.errorCode).toBe(Errors.KAFKA_STORAGE_ERROR);
});

test.each<Fault>([{ latency: HOUR_MS }, { throttle: HOUR_MS }])(
  '%j holds up the connection until it is removed',
  async (effect) => {
    const channel = await channelTo(broker);
    const fault = await broker.inject({ api: 'Produce', nth: 1, ...effect });
    const responses = Promise.all([1, 2].map(() => channel.request(Produce, 9, produceTo(topic))));
    await broker.waitForMessages(topic, 1, LONG_TIMEOUT);
    await expect(broker.waitForMessages(topic, 2, { timeout: 30 })).rejects.toThrow('1 of 2');
    await fault.remove();
    expect((await responses).map((one) => one.throttleTimeMs)).toEqual([effect.throttle ?? 0, 0]);
  },
);

test('a socket sees a real reset, and half of a truncated frame', async () => {
  const exchange = async (fault: Fault) => {
    await broker.inject({ ...fault, clientId: 'socket', nth: 1 });
    const socket = connect(broker.port, '127.0.0.1');
    socket.write(
      encodeBytes((writer) => writeRequestFrame(writer, ApiVersions, 0, 1, 'socket', {})),
    );
    return Buffer.concat(await socket.toArray());
  };
  await expect(exchange({ resetConnection: true })).rejects.toMatchObject({ code: 'ECONNRESET' });
  const bytes = await exchange({ truncateResponse: true });
  expect(bytes.length - 4).toBe(bytes.readInt32BE() >> 1);
});

test('the same seed hits the same requests, and another seed others', async () => {
  const hits = async (seed: number) => {
    const seeded = await startBroker({ seed, topics: [topic] });
    const channel = await channelTo(seeded);
    await seeded.inject({ api: 'Produce', probability: 0.5, error: 'REQUEST_TIMED_OUT' });
    for (let n = 0; n < 20; n++) await channel.request(Produce, 9, produceTo(topic));
    channel.close();
    await seeded.stop();
    return (await seeded.faults()).map(({ description }) => description);
  };
  const first = await hits(7);
  expect(await hits(7)).toEqual(first);
  expect(await hits(8)).not.toEqual(first);
});

test('stale metadata lacks a new topic', async () => {
  const channel = await channelTo(broker);
  const names = async () =>
    (await channel.request(Metadata, 9, { topics: null })).topics.map(({ name }) => name);
  await broker.inject({ staleMetadata: true, times: 1 });
  await broker.createTopics(['new']);
  expect(await names()).not.toContain('new');
  expect(await names()).toContain('new');
});

test('a move on a single broker gives each connected client one error, from which it recovers', async () => {
  const producer = await producerOf(broker);
  const { values } = await consume(broker, 'moved', topic);
  const exchange = async (value: string) => {
    await producer.send({ topic, messages: [{ value }] });
    await broker.waitForIdle('moved', LONG_TIMEOUT);
  };
  const errorsOf = async (filter: object) =>
    (await broker.requests(filter)).filter(({ fault }) => fault).map(({ error }) => error);
  await exchange('a');
  expect(await broker.moveLeader(topic)).toBe(1);
  await exchange('b');
  for (const api of ['Produce', 'Fetch']) {
    expect(await errorsOf({ api, topic })).toEqual(['NOT_LEADER_OR_FOLLOWER']);
  }
  expect(await broker.moveCoordinator({ group: 'moved' })).toBe(1);
  await exchange('c');
  expect(await errorsOf({ group: 'moved' })).toContain('NOT_COORDINATOR');
  expect([...new Set(values)]).toEqual([...'abc']);
});
