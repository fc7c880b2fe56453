/** What applies to the requests of all APIs: budgets, counters, features and old versions. */

import { DeleteTopics } from '../../src/protocol/apis/delete-topics';
import { DescribeGroups } from '../../src/protocol/apis/describe-groups';
import { Fetch } from '../../src/protocol/apis/fetch';
import { Heartbeat } from '../../src/protocol/apis/heartbeat';
import { Metadata } from '../../src/protocol/apis/metadata';
import { Produce } from '../../src/protocol/apis/produce';
import { StreamsGroupDescribe } from '../../src/protocol/apis/streams-group-describe';
import { encodeBytes } from '../../src/protocol/codec/codec';
import { ApiError, Errors } from '../../src/protocol/errors';
import { writeRequestFrame } from '../../src/protocol/header';
import { buildBatch } from '../../src/protocol/records/builder';
import { readAllRecords } from '../../src/protocol/records/record';
import { CONSOLE_CLIENT_ID, consoleClientId } from '../../src/server/console-requests';
import { TopicCounters } from '../../src/server/counters';
import type { AnyHandler } from '../../src/server/handler';
import { REGISTRY } from '../../src/server/handlers';
import { localConnection } from '../../src/server/local-connection';
import { WholeNode } from './support/whole-node';

const MAX_ITEMS = 2000;
const HEARTBEAT = { groupId: 'g', generationId: 1, memberId: 'm' };
const BATCH = buildBatch(['a', 'b', 'c'].map((value) => ({ timestamp: 1, value })));

let node: WholeNode;

beforeAll(async () => {
  node = await WholeNode.start({
    'ottla.request.max.items': `${MAX_ITEMS}`,
    'ottla.strict': 'true',
    'group.coordinator.rebalance.protocols': 'classic',
    'log.retention.ms': '-1',
  });
});

beforeEach(() => {
  node.reconnect();
  node.node.counters.reset();
});

const names = (count: number): string[] => Array.from({ length: count }, (_, at) => `name-${at}`);

const produceRequest = (name: string, records: Buffer) => ({
  transactionalId: null,
  acks: 1,
  timeoutMs: 1000,
  topicData: [{ name, partitionData: [{ index: 0, records }] }],
});

const fetchRequest = (topic: string, maxWaitMs = 0) => ({
  maxWaitMs,
  minBytes: 1,
  topics: [{ topic, partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 2e6 }] }],
});

const countersOf = (api: string) => node.node.counters.apis.find(({ name }) => name === api);

/** Waits until the node has closed the connection, and returns the reason that it logged. */
async function reasonForClosing(): Promise<unknown> {
  await node.world.advance(10);
  expect([node.client.isClosed, node.client.responses()]).toEqual([true, []]);
  return node.machine.lines.filter(({ event }) => event === 'connection closed').at(-1)?.fields
    .reason;
}

describe('the budget of a request', () => {
  test('allows a large response, which is complete and in order', async () => {
    const topics = names(MAX_ITEMS).map((name) => ({ name }));
    const response = await node.ask(Metadata, 9, { topics, allowAutoTopicCreation: false });
    expect(response.topics.map(({ name }) => name)).toEqual(names(MAX_ITEMS));
    const errors = new Map([[Errors.UNKNOWN_TOPIC_OR_PARTITION, MAX_ITEMS]]);
    expect(countersOf('Metadata')?.errors).toEqual(errors);
  });

  test('closes the connection if there is one item too many', async () => {
    node.client.send(DescribeGroups, 5, { groups: names(MAX_ITEMS + 1) });
    expect(await reasonForClosing()).toBe('DescribeGroups has too many array elements');
  });

  test.each([
    [MAX_ITEMS / 5, Errors.UNKNOWN_TOPIC_OR_PARTITION],
    [MAX_ITEMS / 5 + 1, Errors.POLICY_VIOLATION],
  ])('limits changes of the metadata: %i topics get error %i', async (count, errorCode) => {
    const request = { topicNames: names(count), timeoutMs: 1000 };
    const { responses } = await node.ask(DeleteTopics, 5, request);
    expect(responses.map((result) => result.errorCode)).toEqual(Array(count).fill(errorCode));
  });

  test('limits how many different long ids the node accepts', async () => {
    const send = (name: string) =>
      node.client.send(Heartbeat, 4, { groupId: name.padEnd(3000), generationId: 1, memberId: '' });
    const accepted = names(MAX_ITEMS / 200);
    for (const name of [...accepted, ...accepted]) send(name);
    await node.world.advance(10);
    expect(node.client.responses()).toHaveLength(2 * accepted.length);
    send('another');
    expect(await reasonForClosing()).toMatch(/too many ids/);
  });
});

test('in strict mode, a version that Kafka 4 has removed closes the connection', async () => {
  await node.ask(Fetch, 4, fetchRequest('missing'));
  node.client.send(Fetch, 3, fetchRequest('missing'));
  expect(await reasonForClosing()).toBe('Kafka 4 has removed version 3 of Fetch');
});

test('a disabled API is rejected, and the log says how to enable it', async () => {
  const { groups } = await node.ask(StreamsGroupDescribe, 0, { groupIds: ['g'] });
  expect(groups).toMatchObject([{ errorCode: Errors.UNSUPPORTED_VERSION }]);
  const fix = 'add streams to group.coordinator.rebalance.protocols';
  expect(node.machine.lines.filter(({ fields }) => fields.fix === fix)).toHaveLength(1);
});

describe('the counters', () => {
  test('of a topic have its records and failures, and their sum outlives it', async () => {
    const { counters } = node.node;
    await node.createTopic('counted', { 'max.message.bytes': '200' });
    const tooLarge = buildBatch([{ timestamp: 1, value: 'x'.repeat(300) }]);
    const tooLate = buildBatch([{ timestamp: 2 ** 50, value: 'x' }]);
    for (const records of [BATCH, BATCH, tooLarge, tooLate]) {
      await node.ask(Produce, 12, produceRequest('counted', records));
    }
    await node.ask(Fetch, 12, fetchRequest('counted'));
    await node.ask(Fetch, 12, fetchRequest('missing'));
    const expected = {
      ...new TopicCounters(),
      produceRequests: 4,
      failedProduceRequests: 1,
      messagesIn: 6,
      bytesIn: 2 * BATCH.length,
      fetchRequests: 1,
      bytesOut: 2 * BATCH.length,
    };
    expect([...counters.topics]).toEqual([['counted', expected]]);
    await node.ask(Fetch, 12, fetchRequest('counted'));

    await node.ask(DeleteTopics, 5, { topicNames: ['counted'], timeoutMs: 1000 });
    await node.createTopic('counted');
    await node.ask(Produce, 12, produceRequest('counted', BATCH));
    expect(counters.topics.get('counted')).toMatchObject({ produceRequests: 1, messagesIn: 3 });
    expect(counters.allTopics()).toEqual({
      ...expected,
      produceRequests: 5,
      messagesIn: 9,
      bytesIn: 3 * BATCH.length,
      fetchRequests: 2,
      bytesOut: 4 * BATCH.length,
    });
    counters.reset();
    expect(counters.allTopics()).toEqual(new TopicCounters());
  });

  test('of an API have its errors, also those of a forwarded request', async () => {
    await node.ask(Produce, 12, produceRequest('missing', BATCH));
    await node.ask(DeleteTopics, 5, { topicNames: ['missing', 'absent'], timeoutMs: 1000 });
    const unknown = (count: number) => new Map([[Errors.UNKNOWN_TOPIC_OR_PARTITION, count]]);
    expect(countersOf('Produce')).toMatchObject({ count: 1, errors: unknown(1) });
    expect(countersOf('DeleteTopics')).toMatchObject({ count: 1, errors: unknown(2) });
  });

  test('omit the console of a node, which a client cannot pretend to be', async () => {
    const self = node.node.services.image().broker(1);
    if (self === undefined) throw new Error('the broker is not registered');
    const countWith = async (clientId: string) => {
      const body = { groups: ['g'] };
      node.client.link.write(
        encodeBytes((writer) => writeRequestFrame(writer, DescribeGroups, 5, 1, clientId, body)),
      );
      await node.world.advance(10);
      expect(node.client.responses()).toHaveLength(1);
      return countersOf('DescribeGroups')?.count;
    };
    expect(await countWith(CONSOLE_CLIENT_ID)).toBe(1);
    expect(await countWith(`${CONSOLE_CLIENT_ID}-guessed`)).toBe(2);
    expect(await countWith(consoleClientId(self))).toBe(2);
  });
});

describe('a local connection', () => {
  function connect(isRunning = () => true, isConsole = false) {
    const pending = new Set<() => void>();
    const connection = localConnection(node.node.services, {
      clock: node.machine.clock,
      clientId: 'local',
      isConsole,
      timeoutMs: () => 2000,
      isRunning,
      pending,
    });
    return { connection, pending };
  }

  beforeAll(async () => {
    await node.createTopic('empty');
  });

  test.each([true, false])('tells the handler its version and isConsole=%s', async (isConsole) => {
    const handler = REGISTRY.find(Heartbeat.key, 'broker') as AnyHandler;
    const handle = jest.spyOn(handler, 'handle').mockReturnValue({ errorCode: 0 } as never);
    const { connection } = connect(undefined, isConsole);
    await node.world.outcome(connection.request(Heartbeat, 3, HEARTBEAT));
    const [, context] = handle.mock.calls[0] ?? [];
    handle.mockRestore();
    const session = { isConsole, clientId: 'local', listener: 'PLAINTEXT' };
    expect(context).toMatchObject({ apiVersion: 3, clientId: 'local', session });
  });

  test('turns the errors of a handler into those that a client would get', async () => {
    const handle = jest.spyOn(REGISTRY.find(Heartbeat.key, 'broker') as AnyHandler, 'handle');
    const send = () => node.world.outcome(connect().connection.request(Heartbeat, 3, HEARTBEAT));
    handle.mockImplementationOnce(() => Promise.reject(new ApiError(Errors.UNKNOWN_MEMBER_ID)));
    expect(await send()).toMatchObject({ errorCode: Errors.UNKNOWN_MEMBER_ID });
    handle.mockImplementationOnce(() => Promise.reject(new Error('a bug')));
    await expect(send()).rejects.toMatchObject({ failure: 'closed' });
    handle.mockRestore();
  });

  test('returns records that take several turns to read', async () => {
    await node.createTopic('large', { 'max.message.bytes': '2000000' });
    const { connection, pending } = connect();
    const value = Buffer.alloc(1_200_000, 'abcdefg');
    const records = buildBatch([{ timestamp: 1, value }]);
    await node.world.outcome(connection.request(Produce, 12, produceRequest('large', records)));
    const fetching = connection.request(Fetch, 12, fetchRequest('large'));
    const { responses } = await node.world.outcome(fetching);
    const fetched = responses[0]?.partitions[0]?.records as Buffer;
    expect(readAllRecords(fetched)[0]?.value?.equals(value)).toBe(true);
    expect(pending.size).toBe(0);
  });

  test.each([
    { event: 'it is closed', isClosed: true, isRunning: true, failure: 'closed' },
    { event: 'the node stops', isClosed: false, isRunning: false, failure: 'closed' },
    { event: 'it times out', isClosed: false, isRunning: true, failure: 'timed-out' },
  ])('ends a waiting Fetch if $event', async ({ isClosed, isRunning, failure }) => {
    let checks = 0;
    const { connection, pending } = connect(() => ++checks < 3 || isRunning);
    const partition = node.node.replicas.get('empty', 0);
    if (partition === undefined) throw new Error('the partition is missing');
    const read = jest.spyOn(partition, 'read').mockClear();
    const fetching = connection.request(Fetch, 12, fetchRequest('empty', 3000));
    if (isClosed) for (const cancel of pending) cancel();
    await expect(node.world.outcome(fetching)).rejects.toMatchObject({ failure });
    await node.world.advance(3100);
    expect(read).toHaveBeenCalledTimes(1);
    expect(pending.size).toBe(0);
  });
});
