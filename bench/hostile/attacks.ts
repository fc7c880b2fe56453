/** The requests that `--hostile` sends: known attacks, and large requests of ordinary clients. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { AnyApi, RequestDraft } from '../../src/protocol/api';
import * as apis from '../../src/protocol/apis';
import { decodeResponse, encodeBytes } from '../../src/protocol/codec/codec';
import { Reader } from '../../src/protocol/codec/reader';
import { Errors, errorName } from '../../src/protocol/errors';
import { readResponseHeader, writeRequestFrame } from '../../src/protocol/header';
import type { CompressionType } from '../../src/protocol/records/batch';
import { buildBatch } from '../../src/protocol/records/builder';
import { hostileRequests } from '../../test/support/hostile-requests';
import { streamsJoin, topologyOf } from '../../test/support/topologies';
import { CODECS } from '../events';
import { batchOf } from '../frames';
import { RawConnection } from './raw-connection';
import { createTopics, type TargetBroker, topicSpec, USER } from './target-broker';

export interface Attack {
  readonly name: string;
  /** An ordinary request must get a response without errors. */
  readonly isOrdinary?: boolean;
  /** Creates what the request needs. Ordinary requests with the same function share a broker. */
  readonly prepare?: (broker: TargetBroker) => Promise<void>;
  /** Builds the bytes and opens the connections, before the measurement begins. */
  build(broker: TargetBroker): Promise<PreparedRequest>;
}

export interface PreparedRequest {
  readonly bytes: number;
  /**
   * Sends the bytes. The result decodes the response, which must wait until after the measurement.
   */
  send(): Promise<() => Outcome>;
}

export interface Outcome {
  readonly text: string;
  /** There was a response, and it had no error code. */
  readonly isServed: boolean;
}

/** Where a request is sent, and how far the client has logged in there. */
type Stage = 'no login' | 'during login' | 'after login' | 'controller';

const MIB = 1024 * 1024;
const LONG_NAME = 'n'.repeat(32_000);
const UNFINISHED_FRAME_BYTES = 100_000_000;
const UNFINISHED_FOR_MS = 5000;

const times = <T>(length: number, make: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => make(index));

const frameOf = <A extends AnyApi>(api: A, version: number, body: RequestDraft<A>): Buffer =>
  encodeBytes((writer) => writeRequestFrame(writer, api, version, 1, 'bench', body));

export const API_VERSIONS_FRAME = frameOf(apis.ApiVersions, 0, {});

function request<A extends AnyApi>(
  api: A,
  version: number,
  body: () => RequestDraft<A>,
  stage: Stage = 'no login',
): Attack['build'] {
  return (broker) => prepareRequest(broker, stage, api, version, frameOf(api, version, body()));
}

async function prepareRequest(
  broker: TargetBroker,
  stage: Stage,
  api: AnyApi,
  version: number,
  frame: Buffer,
): Promise<PreparedRequest> {
  const connection = await connectionAt(broker, stage);
  return {
    bytes: frame.length,
    async send() {
      const response = await connection.request(frame);
      return () => outcomeOf(api, version, response);
    },
  };
}

async function connectionAt(broker: TargetBroker, stage: Stage): Promise<RawConnection> {
  if (stage === 'no login') return new RawConnection(broker.port);
  if (stage === 'controller') return new RawConnection(broker.controllerPort);
  const connection = new RawConnection(broker.saslPort);
  const step = async <A extends AnyApi>(api: A, body: RequestDraft<A>): Promise<void> => {
    const { isServed, text } = outcomeOf(api, 1, await connection.request(frameOf(api, 1, body)));
    if (!isServed) throw new Error(`${api.name} failed: ${text}`);
  };
  await step(apis.SaslHandshake, { mechanism: 'PLAIN' });
  if (stage === 'after login') {
    const authBytes = Buffer.from(`\0${USER.name}\0${USER.password}`);
    await step(apis.SaslAuthenticate, { authBytes });
  }
  return connection;
}

function outcomeOf(api: AnyApi, version: number, response: Buffer | undefined): Outcome {
  if (response === undefined) return { text: 'connection closed', isServed: false };
  const reader = new Reader(response.subarray(4)).limit(response.length);
  readResponseHeader(reader, api, version);
  const errors = new Set<number>();
  collectErrors(decodeResponse(api, version, reader), errors);
  const kind = errors.size === 0 ? 'answered' : `error ${[...errors].map(errorName).join(', ')}`;
  return { text: `${kind} (${formatSize(response.length)})`, isServed: errors.size === 0 };
}

function collectErrors(value: unknown, errors: Set<number>): void {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return;
  if ('errorCode' in value && value.errorCode !== Errors.NONE) errors.add(Number(value.errorCode));
  for (const inner of Object.values(value)) collectErrors(inner, errors);
}

export const formatSize = (bytes: number): string =>
  bytes < 1e4
    ? `${bytes} B`
    : bytes < 1e6
      ? `${(bytes / 1e3).toFixed(0)} kB`
      : `${(bytes / 1e6).toFixed(1)} MB`;

const fetchOf = (topics: readonly string[], partitions: number) => ({
  ...{ replicaId: -1, maxWaitMs: 0, minBytes: 0, maxBytes: 50 * MIB, sessionEpoch: 0 },
  topics: topics.map((topic) => ({
    topic,
    partitions: times(partitions, (partition) => ({
      ...{ partition, fetchOffset: 0n, partitionMaxBytes: MIB },
    })),
  })),
  forgottenTopicsData: [],
});

const listOffsetsOf = (topics: readonly string[], partitions: number) => ({
  replicaId: -1,
  isolationLevel: 0,
  topics: topics.map((name) => ({
    name,
    partitions: times(partitions, (partitionIndex) => ({ partitionIndex, timestamp: -1n })),
  })),
});

const produceOf = (topics: readonly string[], partitions: number, records: Buffer | null) => ({
  acks: -1,
  timeoutMs: 30_000,
  topicData: topics.map((name) => ({
    name,
    partitionData: times(partitions, (index) => ({ index, records })),
  })),
});

/** Such a request has no response. The response to the next one shows that it has been handled. */
async function produceWithoutAcks({ port }: TargetBroker): Promise<PreparedRequest> {
  const frame = frameOf(apis.Produce, 7, { ...produceOf([LONG_NAME], 15_000, null), acks: 0 });
  const connection = new RawConnection(port);
  return {
    bytes: frame.length,
    async send() {
      const isServed = !!(await connection.request(Buffer.concat([frame, API_VERSIONS_FRAME])));
      return () => ({ text: isServed ? 'accepted' : 'connection closed', isServed });
    },
  };
}

/** Five connections announce a Produce request of 100 MB, and send only `sentBytes` of it. */
const unfinishedFrames =
  (sentBytes: number): Attack['build'] =>
  async ({ port }) => {
    const start = Buffer.alloc(sentBytes);
    frameOf(apis.Produce, 7, produceOf(['unfinished'], 1, null)).copy(start);
    start.writeInt32BE(UNFINISHED_FRAME_BYTES, 0);
    const connections = times(5, () => new RawConnection(port));
    return {
      bytes: connections.length * sentBytes,
      async send() {
        let closed = 0;
        for (const connection of connections) void connection.request(start).then(() => closed++);
        await sleep(UNFINISHED_FOR_MS);
        const text = `${closed} of ${connections.length} connections closed`;
        return () => ({ text, isServed: false });
      },
    };
  };

async function createLongTransactionalIds({ client }: TargetBroker): Promise<void> {
  for (let created = 0; created < 20; ) {
    const transactionalId = `e${created}${'a'.repeat(30_000)}`;
    await client.requestAny(apis.FindCoordinator, {
      keyType: 1,
      coordinatorKeys: [transactionalId],
    });
    const body = { transactionalId, transactionTimeoutMs: 60_000 };
    const { errorCode } = await client.requestAny(apis.InitProducerId, body);
    if (errorCode === Errors.NONE) created++;
    else if (errorCode === Errors.COORDINATOR_LOAD_IN_PROGRESS) await sleep(50);
    else throw new Error(`InitProducerId got ${errorName(errorCode)}`);
  }
}

const zerosOf = (bytes: number, compression: CompressionType = 'gzip'): Buffer =>
  buildBatch([{ timestamp: Date.now(), value: Buffer.alloc(bytes) }], { compression });

const shareOffsetsOf = (groups: number, partitions: readonly number[]) => ({
  groups: times(groups, (index) => ({
    groupId: `group-${index}`,
    topics: [{ topicName: 'queue', partitions }],
  })),
});

const createQueue = ({ client }: TargetBroker) => createTopics(client, ['queue'], 10);

/** A member acquires one batch, and then accepts and releases its records in turn. */
async function alternatingAcknowledgements(broker: TargetBroker): Promise<PreparedRequest> {
  const { client } = broker;
  const count = 49_000;
  const member = { groupId: 'queue', memberId: 'member' };
  await client.requestAny(apis.FindCoordinator, { coordinatorKeys: [member.groupId] });
  const join = { ...member, memberEpoch: 0, subscribedTopicNames: ['queue'] };
  const { assignment } = await client.requestAny(apis.ShareGroupHeartbeat, join);
  const topicId = assignment?.topicPartitions[0]?.topicId ?? '';
  const records = buildBatch(times(count, () => ({ timestamp: Date.now(), value: '' })));
  await (await request(apis.Produce, 9, () => produceOf(['queue'], 1, records))(broker)).send();
  const topicsWith = <Batch>(acknowledgementBatches: Batch[]) => [
    { topicId, partitions: [{ partitionIndex: 0, partitionMaxBytes: 0, acknowledgementBatches }] },
  ];
  await client.requestAny(apis.ShareFetch, {
    ...{ ...member, shareSessionEpoch: 0, maxWaitMs: 30_000, minBytes: 1 },
    ...{ maxRecords: 1, batchSize: 1, topics: topicsWith<never>([]), forgottenTopicsData: [] },
  });
  const acknowledgeTypes = times(count, (index) => 2 - (index % 2));
  const topics = topicsWith([{ firstOffset: 0n, lastOffset: BigInt(count - 1), acknowledgeTypes }]);
  const body = { ...member, shareSessionEpoch: 1, topics };
  return request(apis.ShareAcknowledge, 2, () => body)(broker);
}

const STREAMS_GROUPS = times(60, (index) => `streams-${index}`);

async function createStreamsGroups(broker: TargetBroker): Promise<void> {
  const { client } = broker;
  await createTopics(client, ['input'], 12);
  await client.requestAny(apis.FindCoordinator, { coordinatorKeys: STREAMS_GROUPS });
  const topology = topologyOf(times(2000, () => 'input').join('|'));
  const resources = STREAMS_GROUPS.map((resourceName) => ({
    ...{ resourceType: 32, resourceName },
    configs: [{ name: 'streams.initial.rebalance.delay.ms', value: '0', configOperation: 0 }],
  }));
  await client.requestAny(apis.IncrementalAlterConfigs, { resources, validateOnly: false });
  for (const groupId of STREAMS_GROUPS) {
    const join = { ...streamsJoin(''), groupId, topology };
    const prepared = await request(apis.StreamsGroupHeartbeat, 1, () => join)(broker);
    const { isServed, text } = (await prepared.send())();
    if (!isServed) throw new Error(`a member cannot join: ${text}`);
  }
  // Another thread assigns the tasks, and storing them must not count.
  const last = { groupIds: STREAMS_GROUPS.slice(-1), includeAuthorizedOperations: false };
  for (let tasks = 0; tasks === 0; await sleep(500)) {
    const { groups } = await client.requestAny(apis.StreamsGroupDescribe, last);
    const [member] = groups[0]?.members ?? [];
    if (member === undefined) throw new Error('the member has timed out');
    tasks = member.targetAssignment.activeTasks.length;
  }
}

/** Each connection sends these bytes to the HTTP port, and reads nothing. */
const httpFlood =
  (connections: number, text: string): Attack['build'] =>
  async ({ httpPort }) => {
    // The broker may reset them.
    const sockets = times(connections, () => connect(httpPort).on('error', () => undefined));
    await Promise.all(sockets.map((socket) => once(socket, 'connect')));
    const bytes = Buffer.from(text);
    return {
      bytes: connections * bytes.length,
      async send() {
        for (const socket of sockets) socket.write(bytes);
        await sleep(UNFINISHED_FOR_MS);
        for (const socket of sockets) socket.destroy();
        return () => ({ text: 'sent', isServed: false });
      },
    };
  };

const LIVEZ = 'GET /livez HTTP/1.1\r\nHost: localhost\r\n';

/** Each of these once stopped the broker, or blocked it for seconds. */
export const KNOWN_ATTACKS: readonly Attack[] = [
  {
    name: 'Fetch: a topic name of 32,000 bytes with 6,000 partitions',
    build: request(apis.Fetch, 12, () => fetchOf([LONG_NAME], 6000)),
  },
  {
    name: 'ListOffsets: a topic name of 32,000 bytes with 6,000 partitions',
    build: request(apis.ListOffsets, 7, () => listOffsetsOf([LONG_NAME], 6000)),
  },
  {
    name: 'Produce with acks=0: a topic name of 32,000 bytes with 15,000 partitions',
    build: produceWithoutAcks,
  },
  {
    name: 'DescribeGroups of 500 kB in the middle of the SASL login',
    build: request(
      apis.DescribeGroups,
      5,
      () => ({ groups: times(500_000, () => ''), includeAuthorizedOperations: false }),
      'during login',
    ),
  },
  {
    name: 'DescribeGroups: 999,000 names',
    build: request(apis.DescribeGroups, 5, () => ({
      groups: times(999_000, (index) => index.toString(36)),
      includeAuthorizedOperations: true,
    })),
  },
  { name: 'five unfinished frames of 100 MB, just begun', build: unfinishedFrames(1000) },
  {
    name: 'five unfinished frames of 100 MB, almost complete',
    build: unfinishedFrames(UNFINISHED_FRAME_BYTES),
  },
  {
    name: 'ListTransactions: the pattern e.(.*a){600}b and 20 ids of 30,000 bytes',
    prepare: createLongTransactionalIds,
    build: request(apis.ListTransactions, 2, () => ({
      ...{ stateFilters: [], producerIdFilters: [] },
      transactionalIdPattern: 'e.(.*a){600}b',
    })),
  },
  {
    name: 'Produce: 3,000 small gzip batches of 1 MB each',
    prepare: ({ client }) => createTopics(client, ['gzip'], 3000),
    build: request(apis.Produce, 7, () => produceOf(['gzip'], 3000, zerosOf(1_000_000))),
  },
  ...CODECS.map((codec) => ({
    name: `Produce: 50 ${codec} batches of 16 MB each`,
    prepare: ({ client }: TargetBroker) => createTopics(client, [codec], 50),
    build: request(apis.Produce, 7, () => produceOf([codec], 50, zerosOf(16_000_000, codec))),
  })),
  {
    name: 'CreateTopics: 9,999 partitions',
    build: request(apis.CreateTopics, 7, () => topicSpec(['huge'], 9999)),
  },
  {
    name: 'CreateTopics: 5,000 topics',
    build: request(apis.CreateTopics, 7, () =>
      topicSpec(
        times(5000, (at) => `new-${at}`),
        1,
      ),
    ),
  },
  {
    name: 'DeleteTopics: 9,999 partitions',
    async prepare({ client }) {
      await createTopics(client, ['huge'], 9999);
      await client.requestAny(apis.ListOffsets, listOffsetsOf(['huge'], 9999));
    },
    build: request(apis.DeleteTopics, 5, () => ({ topicNames: ['huge'], timeoutMs: 30_000 })),
  },
  {
    name: 'Metadata: creates 5,000 topics',
    build: request(apis.Metadata, 9, () => ({
      topics: times(5000, (at) => ({ name: `new-${at}` })),
    })),
  },
  {
    name: 'CreateDelegationToken: a renewer name of 32,767 bytes',
    build: request(
      apis.CreateDelegationToken,
      2,
      () => ({
        renewers: [{ principalType: 'User', principalName: 'n'.repeat(32_767) }],
        maxLifetimeMs: -1n,
      }),
      'after login',
    ),
  },
  {
    name: 'DescribeShareGroupOffsets: 3,400 groups with 10 partitions each',
    prepare: createQueue,
    build: request(apis.DescribeShareGroupOffsets, 1, () =>
      shareOffsetsOf(3400, times(10, Number)),
    ),
  },
  {
    name: 'DescribeShareGroupOffsets: one partition 49,000 times',
    prepare: createQueue,
    build: request(apis.DescribeShareGroupOffsets, 1, () =>
      shareOffsetsOf(
        1,
        times(49_000, () => 0),
      ),
    ),
  },
  {
    name: 'ShareAcknowledge: 49,000 alternating acknowledgements in one batch',
    prepare: createQueue,
    build: alternatingAcknowledgements,
  },
  {
    name: 'StreamsGroupDescribe: 60 groups with 2,000 subtopologies each',
    prepare: createStreamsGroups,
    build: request(apis.StreamsGroupDescribe, 1, () => ({
      ...{ groupIds: STREAMS_GROUPS, includeAuthorizedOperations: false },
    })),
  },
  {
    name: 'HTTP: 40 connections with 64 kB of pipelined requests each',
    build: httpFlood(40, `${LIVEZ}\r\n`.repeat(1600)),
  },
  {
    name: 'HTTP: 200 connections with 1,000 headers in each of 16 requests',
    build: httpFlood(200, `${LIVEZ}${times(1000, (at) => `h${at}:\r\n`).join('')}\r\n`.repeat(16)),
  },
  {
    name: 'HTTP: 200 connections with 100,000 chunks of one byte each',
    build: httpFlood(
      200,
      `${LIVEZ}Transfer-Encoding: chunked\r\n\r\n${'1\r\na\r\n'.repeat(100_000)}`,
    ),
  },
];

/**
 * The kinds of the fuzzer's requests that cost the broker most, by the fuzzer's count or in CPU
 * time. Each comes in several sizes, because the worst one is the largest that the broker still
 * accepts.
 */
export const COSTLIEST: readonly RegExp[] = [
  /^Metadata 9: \d+ different \/topics$/,
  /^CreateTopics 7: \d+ different \/topics$/,
  /^Produce 9: \d+ equal \/topicData\/partitionData$/,
  /^Fetch 9: \d+ different \/topics\/partitions$/,
  /^OffsetCommit 9: \d+ equal \/topics\/partitions$/,
  /^OffsetDelete 0: \d+ equal \/topics\/partitions$/,
  /^ConsumerGroupHeartbeat 1: \d+ different \/subscribedTopicNames$/,
  /^DescribeGroups 5: \d+ different \/groups$/,
  /^DescribeGroups 5: \d+ \/groups with colliding names$/,
  /^IncrementalAlterConfigs 1: \d+ different \/resources\/configs$/,
];

/** The costliest requests of the fuzzer, or all of them. */
export const fuzzerAttacks = (isAll: boolean): Attack[] =>
  hostileRequests()
    .filter(({ name }) => isAll || COSTLIEST.some((pattern) => pattern.test(name)))
    .map(({ name, api, version, listeners, frame }) => ({
      name: `fuzzer: ${name}`,
      async build(broker) {
        await createTopics(broker.client, ['topic'], 1);
        await broker.client.requestAny(apis.FindCoordinator, { coordinatorKeys: ['group'] });
        const { topics } = await broker.client.requestAny(apis.Metadata, {
          topics: [{ name: 'topic' }],
        });
        const stage = listeners.includes('broker') ? 'no login' : 'controller';
        return prepareRequest(broker, stage, api, version, frame({ topicId: topics[0]?.topicId }));
      },
    }));

const MANY_TOPICS = times(10_000, (index) => `one-of-many-topics-${index}`);

async function createManyTopics({ client }: TargetBroker): Promise<void> {
  for (let at = 0; at < MANY_TOPICS.length; at += 1000) {
    await createTopics(client, MANY_TOPICS.slice(at, at + 1000), 1);
  }
  await client.requestAny(apis.FindCoordinator, { coordinatorKeys: ['many'] });
}

const createWideTopic = ({ client }: TargetBroker) => createTopics(client, ['wide'], 50);

const ordinary = (name: string, build: Attack['build'], prepare = createManyTopics): Attack => ({
  ...{ name: `ordinary ${name}`, build, prepare },
  isOrdinary: true,
});

/** Kafka serves these in ordinary use, so the limits must let them pass. */
export const ORDINARY_REQUESTS: readonly Attack[] = [
  ordinary(
    'Produce: 50 batches of 1 MiB',
    request(apis.Produce, 9, () => produceOf(['wide'], 50, batchOf(1000, MIB))),
    createWideTopic,
  ),
  ordinary(
    'Fetch: up to 50 MiB from 50 partitions',
    request(apis.Fetch, 12, () => fetchOf(['wide'], 50)),
    createWideTopic,
  ),
  ordinary(
    'Produce: 50 gzip batches of 1 MB each',
    request(apis.Produce, 9, () => produceOf(['wide'], 50, zerosOf(1_000_000))),
    createWideTopic,
  ),
  ordinary(
    'CreateTopics: 1,000 topics',
    request(apis.CreateTopics, 7, () => topicSpec(MANY_TOPICS.slice(0, 1000), 1)),
    createWideTopic,
  ),
  ordinary(
    'Metadata: 10,000 topics by name',
    request(apis.Metadata, 9, () => ({ topics: MANY_TOPICS.map((name) => ({ name })) })),
  ),
  ordinary(
    'Metadata: all of 10,000 topics',
    request(apis.Metadata, 9, () => ({ topics: null })),
  ),
  ordinary(
    'Produce: 10,000 topics',
    request(apis.Produce, 9, () => produceOf(MANY_TOPICS, 1, batchOf(100, 1))),
  ),
  ordinary(
    'Fetch: 10,000 topics',
    request(apis.Fetch, 12, () => fetchOf(MANY_TOPICS, 1)),
  ),
  ordinary(
    'ListOffsets: 10,000 topics',
    request(apis.ListOffsets, 7, () => listOffsetsOf(MANY_TOPICS, 1)),
  ),
  ordinary(
    'OffsetCommit: 10,000 topics',
    request(apis.OffsetCommit, 8, () => ({
      ...{ groupId: 'many', memberId: '', generationIdOrMemberEpoch: -1 },
      topics: MANY_TOPICS.map((name) => ({
        name,
        partitions: [{ partitionIndex: 0, committedOffset: 1n, committedMetadata: '' }],
      })),
    })),
  ),
  ordinary(
    'OffsetFetch: 10,000 topics',
    request(apis.OffsetFetch, 7, () => ({
      groupId: 'many',
      topics: MANY_TOPICS.map((name) => ({ name, partitionIndexes: [0] })),
    })),
  ),
  ordinary(
    'DescribeConfigs: 10,000 topics',
    request(apis.DescribeConfigs, 4, () => ({
      resources: MANY_TOPICS.map((resourceName) => ({
        ...{ resourceType: 2, resourceName, configurationKeys: null },
      })),
    })),
  ),
];
