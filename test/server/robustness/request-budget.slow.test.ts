/**
 * Requests that would delay other clients are rejected or spread over turns, and ordinary large
 * ones still work. `npm run fuzz` checks the same for every API and version.
 */
import type { AnyApi, RequestDraft, ResponseOf } from '../../../src/protocol/api';
import { AlterUserScramCredentials } from '../../../src/protocol/apis/alter-user-scram-credentials';
import { AssignReplicasToDirs } from '../../../src/protocol/apis/assign-replicas-to-dirs';
import { CreateTopics } from '../../../src/protocol/apis/create-topics';
import { DeleteTopics } from '../../../src/protocol/apis/delete-topics';
import { DescribeConfigs } from '../../../src/protocol/apis/describe-configs';
import { DescribeGroups } from '../../../src/protocol/apis/describe-groups';
import { Envelope } from '../../../src/protocol/apis/envelope';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { Heartbeat } from '../../../src/protocol/apis/heartbeat';
import { ListOffsets } from '../../../src/protocol/apis/list-offsets';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { OffsetCommit } from '../../../src/protocol/apis/offset-commit';
import { OffsetFetch } from '../../../src/protocol/apis/offset-fetch';
import { Produce } from '../../../src/protocol/apis/produce';
import { DEFAULT_MAX_ITEMS, maxBytesFor } from '../../../src/protocol/codec/budget';
import { Errors } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { encodeAddress, encodePrincipal } from '../../../src/server/forwarding/envelope';
import { startSingleNode } from '../../support/single-node';
import { TestWorld } from '../../support/world';
import { RawClient, requestBytes } from '../support/raw-client';

const times = <T>(length: number, make: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => make(index));

async function start(settings: Readonly<Record<string, string>> = {}) {
  const world = new TestWorld();
  const machine = world.machine('one');
  const { network } = world.machine('client');
  const node = await startSingleNode(world, machine, settings);
  /** Undefined if the node closes the connection. */
  async function ask<A extends AnyApi>(
    api: A,
    version: number,
    draft: RequestDraft<A>,
    port = 9092,
  ): Promise<ResponseOf<A> | undefined> {
    const client = new RawClient(network, 'one', port);
    client.send(api, version, draft);
    await world.advance(500);
    return client.isClosed ? undefined : client.response(api, version);
  }
  const topics = [
    { name: 'topic', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] },
  ];
  const created = await ask(CreateTopics, 7, { topics, timeoutMs: 1000 });
  const warnings = () =>
    machine.lines.filter(({ level }) => level === 'warn').map(({ fields }) => fields);
  return { world, network, node, ask, warnings, topicId: created?.topics[0]?.topicId ?? '' };
}

const fetchOf = (topic: string, partitions: number): RequestDraft<typeof Fetch> => ({
  maxWaitMs: 0,
  minBytes: 0,
  topics: [
    {
      topic,
      partitions: times(partitions, (partition) => ({
        partition,
        fetchOffset: 0n,
        partitionMaxBytes: 1e8,
      })),
    },
  ],
});

const listOffsetsOf = (name: string, partitions: number): RequestDraft<typeof ListOffsets> => ({
  replicaId: -1,
  topics: [
    {
      name,
      partitions: times(partitions, (partitionIndex) => ({ partitionIndex, timestamp: -1n })),
    },
  ],
});

const produceOf = (
  name: string,
  acks: number,
  batches: readonly Buffer[],
): RequestDraft<typeof Produce> => ({
  transactionalId: null,
  acks,
  timeoutMs: 1000,
  topicData: [{ name, partitionData: batches.map((records) => ({ index: 0, records })) }],
});

const LONG_NAME = 'x'.repeat(32_000);
const NAMES_THE_SETTING = expect.stringContaining('ottla.request.max.items');

test.each<[string, AnyApi, number, () => object]>([
  ['a long name and many partitions', Fetch, 12, () => fetchOf(LONG_NAME, 6000)],
  ['a long name and many partitions', ListOffsets, 7, () => listOffsetsOf(LONG_NAME, 6000)],
  [
    'a long name and many partitions',
    Produce,
    9,
    () =>
      produceOf(
        LONG_NAME,
        0,
        times(15_000, () => Buffer.alloc(0)),
      ),
  ],
  [
    'too many batches',
    Produce,
    9,
    () => produceOf('topic', 1, Array(25_000).fill(Buffer.alloc(0))),
  ],
  ['too many names', DescribeGroups, 5, () => ({ groups: times(50_001, String) })],
  [
    'names that V8 cannot hash',
    DescribeGroups,
    5,
    () => ({ groups: times(300, (index) => String(index).padStart(16_384)) }),
  ],
  [
    'too much text that is not ASCII',
    DescribeGroups,
    5,
    () => ({ groups: times(10_000, () => 'é'.repeat(120)) }),
  ],
])(
  'a request with %s closes its connection, and the log names the setting (%#)',
  async (_, api, version, draft) => {
    const { ask, warnings } = await start();
    expect(await ask(api, version, draft())).toBeUndefined();
    expect(warnings()).toMatchObject([
      { reason: expect.stringContaining(api.name), fix: NAMES_THE_SETTING },
    ]);
  },
);

test('an operator can raise the limit', async () => {
  const { ask } = await start({ 'ottla.request.max.items': '60000' });
  const response = await ask(ListOffsets, 7, listOffsetsOf('topic', 55_000));
  expect(response?.topics[0]?.partitions).toHaveLength(55_000);
});

test('a request in an Envelope has the same limit, but the connection of the broker stays open', async () => {
  const { ask, warnings } = await start({ 'ottla.request.max.items': '100' });
  const inner = requestBytes(DeleteTopics, 5, { topicNames: times(101, String), timeoutMs: 0 });
  const envelope = {
    requestData: inner.subarray(4),
    requestPrincipal: encodePrincipal({ type: 'User', name: 'alice' }),
    clientHostAddress: encodeAddress('127.0.0.1'),
  };
  expect(await ask(Envelope, 0, envelope, 9093)).toMatchObject({
    errorCode: Errors.INVALID_REQUEST,
  });
  expect(warnings()).toMatchObject([{ fix: NAMES_THE_SETTING }]);
});

test('a request that just fits the budget also fits into an Envelope', async () => {
  const { ask, warnings } = await start();
  const saltedPassword = Buffer.alloc(maxBytesFor(DEFAULT_MAX_ITEMS) - 32);
  const user = { name: 'a', mechanism: 0, iterations: 0, salt: Buffer.alloc(0), saltedPassword };
  const request = { deletions: [], upsertions: [user] };
  const envelope = {
    requestData: requestBytes(AlterUserScramCredentials, 0, request).subarray(4),
    requestPrincipal: encodePrincipal({ type: 'User', name: 'alice' }),
    clientHostAddress: encodeAddress('127.0.0.1'),
  };
  expect(await ask(Envelope, 0, envelope, 9093)).toMatchObject({ errorCode: Errors.NONE });
  expect(warnings()).toEqual([]);
});

test('a request that changes too many resources gets POLICY_VIOLATION and changes nothing', async () => {
  const { ask, node } = await start({ 'ottla.request.max.items': '100' });
  const topicNames = ['topic', ...times(20, String)];
  const response = await ask(DeleteTopics, 5, { topicNames, timeoutMs: 1000 });
  expect(response?.responses[0]).toMatchObject({
    errorCode: Errors.POLICY_VIOLATION,
    errorMessage: NAMES_THE_SETTING,
  });
  expect(node.quorum.metadata.image.topicByName('topic')).toBeDefined();
});

test.each([250, 32_767])(
  'a topic name of %i bytes gets the error codes of Kafka',
  async (length) => {
    const { ask } = await start();
    const name = 'x'.repeat(length);
    const metadata = await ask(Metadata, 12, { topics: [{ name }] });
    expect(metadata?.topics).toMatchObject([{ name, errorCode: Errors.INVALID_TOPIC_EXCEPTION }]);
    const fetched = await ask(Fetch, 12, fetchOf(name, 100));
    expect(fetched?.responses[0]?.partitions[99]?.errorCode).toBe(
      Errors.UNKNOWN_TOPIC_OR_PARTITION,
    );
  },
);

test('the longest topic names fit into ordinary large requests', async () => {
  const { ask } = await start();
  const topics = times(10_000, (index) => ({ name: String(index).padStart(249, 'x') }));
  const metadata = await ask(Metadata, 12, { topics, allowAutoTopicCreation: false });
  expect(metadata?.topics.map(({ name }) => ({ name }))).toEqual(topics);
  const fetched = await ask(Fetch, 12, fetchOf('x'.repeat(249), 40_000));
  expect(fetched?.responses[0]?.partitions).toHaveLength(40_000);
});

test.each([
  ['small', 3000, 10],
  ['too large to be copied', 1500, 4000],
])(
  'a Produce request that takes several turns writes its records in order (%s)',
  async (_, count, bytes) => {
    const { ask, world, network } = await start();
    const values = times(count, (index) => String(index).padStart(bytes));
    const batches = values.map((value) => buildBatch([{ timestamp: 1, value }]));
    const client = new RawClient(network, 'one', 9092);
    client.send(Produce, 9, produceOf('topic', 0, batches));
    // The next frame reuses the buffer, and with acks=0 the client does not wait.
    client.send(Produce, 9, produceOf('topic', 0, batches.slice(0, 1)));
    await world.advance(500);
    const fetched = await ask(Fetch, 12, fetchOf('topic', 1));
    const text = fetched?.responses[0]?.partitions[0]?.records?.toString('latin1') ?? '';
    let at = 0;
    for (const value of values) at = at < 0 ? at : text.indexOf(value, at);
    expect(at).toBeGreaterThan(0);
    expect(fetched?.responses[0]?.partitions[0]?.highWatermark).toBe(count + 1);
  },
);

test('a response that is far larger than its request closes the connection', async () => {
  const { ask, warnings } = await start();
  const resources = times(40_000, (index) => ({
    resourceType: 32,
    resourceName: String(index),
    configurationKeys: null,
  }));
  const draft = { resources, includeSynonyms: true, includeDocumentation: true };
  expect(await ask(DescribeConfigs, 4, draft)).toBeUndefined();
  expect(warnings()).toMatchObject([
    { reason: expect.stringContaining('response'), fix: NAMES_THE_SETTING },
  ]);
});

test('a partition that AssignReplicasToDirs repeats causes at most one record', async () => {
  const { ask, node, topicId } = await start();
  const { offset, brokers } = node.quorum.metadata.image;
  const partitions = times(100, () => ({ partitionIndex: 0 }));
  const directories = [{ id: 'AAAAAAAAAAAAAAAAAAAAAQ', topics: [{ topicId, partitions }] }];
  const draft = { brokerId: 1, brokerEpoch: brokers.get(1)?.epoch ?? -1, directories };
  const response = await ask(AssignReplicasToDirs, 0, draft, 9093);
  const [first, second] = response?.directories[0]?.topics[0]?.partitions ?? [];
  expect([first?.errorCode, second?.errorCode]).toEqual([Errors.NONE, Errors.INVALID_REQUEST]);
  expect(node.quorum.metadata.image.offset - offset).toBeLessThan(10);
});

test('requests cannot pile up long ids, but known and short ones still work', async () => {
  const { ask, warnings } = await start({ 'ottla.request.max.items': '1000' });
  const getsResponse = async (groupId: string) =>
    (await ask(Heartbeat, 4, { groupId, generationId: 1, memberId: 'member' })) !== undefined;
  for (const index of times(5, String)) expect(await getsResponse(LONG_NAME + index)).toBe(true);
  expect(await getsResponse(`${LONG_NAME}new`)).toBe(false);
  expect(warnings()).toMatchObject([{ fix: NAMES_THE_SETTING }]);
  expect([await getsResponse(`${LONG_NAME}0`), await getsResponse('short')]).toEqual([true, true]);
});

test('a partition that OffsetCommit repeats gets one record, with the last offset', async () => {
  const { ask } = await start({ 'offsets.topic.num.partitions': '1' });
  await ask(FindCoordinator, 4, { keyType: 0, coordinatorKeys: ['group'] });
  const partitions = times(1000, (index) => ({
    partitionIndex: 0,
    committedOffset: BigInt(index),
    committedMetadata: '',
  }));
  await ask(OffsetCommit, 8, { groupId: 'group', topics: [{ name: 'topic', partitions }] });
  const fetched = await ask(OffsetFetch, 7, { groupId: 'group', topics: null });
  expect(fetched?.topics[0]?.partitions).toMatchObject([{ committedOffset: 999n }]);
  const ends = await ask(ListOffsets, 7, listOffsetsOf('__consumer_offsets', 1));
  expect(ends?.topics[0]?.partitions[0]?.offset).toBeLessThan(3);
});
