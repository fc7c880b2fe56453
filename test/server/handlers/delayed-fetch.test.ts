/** When a waiting Fetch is completed: with and without a session, for consumers and followers. */
import { wallMs } from '../../../src/base/times';
import { metadataRecord } from '../../../src/metadata/records/metadata-record';
import type { RequestDraft, ResponseOf } from '../../../src/protocol/api';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { Errors } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import type { Partition } from '../../../src/replication/partition/partition';
import { appendTransactionMarker } from '../../../src/replication/partition/transaction-marker';
import { seededRandom } from '../../support/seeded-random';
import { DataBroker, idOf, NODE_ID } from '../support/data-broker';
import type { RawClient } from '../support/raw-client';

const V = 12;
const FOLLOWER = 2;
const PARTITIONS = 3;
const PRODUCER = { producerId: 7, producerEpoch: 0 };

type Request = RequestDraft<typeof Fetch>;
type Draw = (bound: number) => number;

interface Reader {
  readonly name: string;
  readonly request: Partial<Request>;
  /** The offset up to which it may read. */
  readonly bound: (partition: Partition) => number;
}

const READERS: readonly Reader[] = [
  { name: 'a consumer', request: {}, bound: (partition) => partition.highWatermark },
  {
    name: 'a read_committed consumer',
    request: { isolationLevel: 1 },
    bound: (partition) => partition.lastStableOffset,
  },
  {
    name: 'a follower',
    request: { replicaId: FOLLOWER },
    bound: (partition) => partition.endOffset,
  },
];

/** Writes to a partition and records where each batch begins. */
class PartitionWriter {
  readonly #starts: { offset: number; position: number }[] = [{ offset: 0, position: 0 }];
  #hasTransaction = false;

  constructor(readonly partition: Partition) {}

  /** Appends a batch of random size, or ends the open transaction. */
  append(draw: Draw): void {
    if (this.#hasTransaction && draw(4) === 0) this.#endTransaction();
    else this.#appendBatch(draw);
    const { log, endOffset } = this.partition;
    this.#starts.push({ offset: endOffset, position: log?.sizeInBytes ?? 0 });
  }

  #endTransaction(): void {
    const end = { ...PRODUCER, coordinatorEpoch: 0, transactionVersion: 0 };
    const result = appendTransactionMarker(
      this.partition,
      { ...end, outcome: 'commit' },
      wallMs(1),
    );
    expect(result.kind).toBe('appended');
    this.#hasTransaction = false;
  }

  #appendBatch(draw: Draw): void {
    const count = 1 + draw(4);
    const records = Array.from({ length: count }, () => ({
      timestamp: 1000,
      value: 'x'.repeat(draw(500)),
    }));
    const isTransactional = !this.#hasTransaction && draw(5) === 0;
    const options = isTransactional ? { ...PRODUCER, isTransactional, baseSequence: 0 } : {};
    const outcome = this.partition.appendAsCoordinator(buildBatch(records, options));
    expect(outcome.kind).toBe('appended');
    this.#hasTransaction ||= isTransactional;
  }

  /** Returns the base offset of a random batch, or the end offset. */
  anyOffset(draw: Draw, from: number): number {
    const starts = this.#starts.filter(({ offset }) => offset >= from);
    return starts[draw(starts.length)]?.offset ?? from;
  }

  bytesBetween(from: number, until: number): number {
    const at = (offset: number) =>
      this.#starts.find((start) => start.offset === offset)?.position ?? Number.NaN;
    return until <= from ? 0 : at(until) - at(from);
  }
}

/** A client that fetches all partitions. */
class Fetcher {
  readonly offsets: number[] = Array.from({ length: PARTITIONS }, () => 0);
  #sentOffsets: readonly number[] = [];
  #session = { sessionId: 0, sessionEpoch: -1 };

  constructor(
    private readonly broker: DataBroker,
    private readonly client: RawClient,
    private readonly reader: Reader,
  ) {}

  async openSession(): Promise<void> {
    this.#session = { sessionId: 0, sessionEpoch: 0 };
    this.send(1, 0);
    await this.broker.world.advance(5);
    const { sessionId } = this.client.response(Fetch, V);
    expect(sessionId).toBeGreaterThan(0);
    this.#session = { sessionId, sessionEpoch: 1 };
  }

  /** In a session, the request contains only the partitions whose offset has changed. */
  send(minBytes: number, maxWaitMs: number): void {
    const all = this.offsets.map((offset, partition) => ({ partition, offset }));
    const isFull = this.#session.sessionEpoch <= 0;
    const changed = all.filter(({ partition, offset }) => this.#sentOffsets[partition] !== offset);
    this.client.send(Fetch, V, {
      ...this.reader.request,
      ...this.#session,
      maxWaitMs,
      minBytes,
      topics: [
        {
          topic: 't',
          partitions: (isFull ? all : changed).map(({ partition, offset }) => ({
            partition,
            fetchOffset: BigInt(offset),
            partitionMaxBytes: 1_000_000,
          })),
        },
      ],
      forgottenTopicsData: [],
    });
    this.#sentOffsets = [...this.offsets];
    if (this.#session.sessionEpoch > 0) this.#session.sessionEpoch += 1;
  }

  hasResponse(): boolean {
    return this.client.responses().length > 0;
  }
}

describe.each(READERS)('a waiting Fetch of $name', (reader) => {
  test.each([
    ['without a session', false],
    ['in a session', true],
  ])('%s completes as soon as min_bytes are available', async (_, hasSession) => {
    const draw = seededRandom(`${reader.name} ${hasSession}`);
    const replicas = [NODE_ID, FOLLOWER];
    const broker = await DataBroker.start([{ name: 't', partitions: PARTITIONS, replicas }]);
    const all = Array.from({ length: PARTITIONS }, (_, index) => {
      return new PartitionWriter(broker.replicas.get('t', index) as Partition);
    });
    const follower = new Fetcher(broker, await broker.connect(), READERS[2] as Reader);
    const fetcher = new Fetcher(broker, await broker.connect(), reader);
    if (hasSession) await fetcher.openSession();
    const available = (): number =>
      all.reduce((sum, written, index) => {
        const from = fetcher.offsets[index] as number;
        return sum + written.bytesBetween(from, reader.bound(written.partition));
      }, 0);
    /** Appends a batch, or advances the high watermark by a Fetch of the follower. */
    const step = async (): Promise<void> => {
      const index = draw(PARTITIONS);
      const written = all[index] as PartitionWriter;
      if (reader.request.replicaId === FOLLOWER || draw(2) === 0) {
        written.append(draw);
      } else {
        follower.offsets[index] = written.anyOffset(draw, follower.offsets[index] as number);
        follower.send(1, 0);
      }
      await broker.world.advance(5);
      follower.hasResponse();
    };
    for (let round = 0; round < 40; round++) {
      const minBytes = 1 + draw(round % 2 === 0 ? 200 : 5000);
      fetcher.send(minBytes, 60_000);
      await broker.world.advance(5);
      let steps = 0;
      while (available() < minBytes) {
        expect({ round, steps, hasResponse: fetcher.hasResponse() }).toMatchObject({
          hasResponse: false,
        });
        await step();
        steps += 1;
      }
      expect({ round, steps, hasResponse: fetcher.hasResponse() }).toMatchObject({
        hasResponse: true,
      });
      for (const [index, written] of all.entries()) {
        if (draw(3) > 0) fetcher.offsets[index] = reader.bound(written.partition);
      }
    }
  });
});

/** The results are those of Apache Kafka 4.4: the suite `differences` asks it as a consumer. */
describe.each(READERS)('despite a backlog, a Fetch of $name', (reader) => {
  const batchOf = (bytes: number) => buildBatch([{ timestamp: 1, value: 'x'.repeat(bytes - 70) }]);
  const FULL = [400, 400, 400, 400, 400, 400];

  describe.each([-1, 0])('with session epoch %i', (sessionEpoch) => {
    // biome-ignore format: a table
    test.each<[string, string, (number | 'roll')[][], Partial<Request>]>([
      ['waits', 'min_bytes exceed the limit of its partition', [FULL], { minBytes: 1001 }],
      ['returns', 'min_bytes equal that limit', [FULL], { minBytes: 1000 }],
      ['waits', 'only one of two partitions is full', [FULL, [400]], { minBytes: 1500 }],
      ['returns', 'two limits add up to min_bytes', [FULL, FULL], { minBytes: 2000 }],
      ['returns', 'max_bytes are lower', [FULL], { minBytes: 5000, maxBytes: 1000 }],
      ['returns', 'it reads an older segment', [[400, 'roll', 400]], { minBytes: 5000 }],
      ['returns', 'the first batch alone is enough', [[1600]], { minBytes: 1600 }],
      ['returns', 'that batch and the next limit are enough', [[1600], FULL], { minBytes: 2600 }],
      ['waits', 'they lack one byte', [[1600], FULL], { minBytes: 2601 }],
    ])('%s if %s', async (expected, _, logs, limits) => {
      const spec = { name: 't', partitions: 2, replicas: [NODE_ID, FOLLOWER], isr: [NODE_ID] };
      const broker = await DataBroker.start([spec]);
      const partitions = logs.map((sizes, index) => {
        const partition = broker.replicas.get('t', index) as Partition;
        for (const size of sizes) {
          if (size === 'roll') partition.log?.roll();
          else partition.appendAsLeader(batchOf(size), false);
        }
        return { partition: index, fetchOffset: 0n, partitionMaxBytes: 1000 };
      });
      const client = await broker.connect();
      const topics = [{ topic: 't', partitions }];
      const request = { ...reader.request, ...limits, sessionEpoch, topics };
      client.send(Fetch, V, { minBytes: 1, ...request, maxWaitMs: 500, forgottenTopicsData: [] });
      await broker.world.advance(400);
      const early = client.responses().length;
      await broker.world.advance(200);
      expect([early, client.responses().length]).toEqual(expected === 'waits' ? [0, 1] : [1, 0]);
    });
  });
});

test('a read_committed Fetch beyond the last stable offset does not wait', async () => {
  const broker = await DataBroker.start([{ name: 't' }]);
  const open = { ...PRODUCER, isTransactional: true, baseSequence: 0 };
  broker.replicas.get('t', 0)?.appendAsCoordinator(buildBatch([{ timestamp: 1 }], open));
  const client = await broker.connect();
  const partitions = [{ partition: 0, fetchOffset: 1n, partitionMaxBytes: 1000 }];
  const waits = { maxWaitMs: 60_000, minBytes: 1, isolationLevel: 1, forgottenTopicsData: [] };
  const opening = { ...waits, sessionEpoch: 0, topics: [{ topic: 't', partitions }] };
  const { sessionId } = await broker.ask(client, Fetch, V, opening);
  const next = { ...waits, sessionId, sessionEpoch: 1, topics: [] };
  expect(await broker.ask(client, Fetch, V, next)).toMatchObject({ errorCode: 0, responses: [] });
});

/**
 * Without an error, a consumer would continue at its old offset and skip the first records of a
 * recreated topic. The error codes are those of Apache Kafka 4.4.
 */
describe('a waiting Fetch completes when its partition goes away', () => {
  const WAYS = [
    'without a session',
    'with partitions named in a session',
    'with an unchanged session',
  ] as const;

  const remove = (broker: DataBroker) =>
    metadataRecord('RemoveTopicRecord', 0, { topicId: broker.idOf('t') });
  const EVENTS = {
    deleted: async (broker: DataBroker) => broker.publishImage([remove(broker)]),
    'deleted and recreated': async (broker: DataBroker) => {
      const recreated = broker.recordsOf([{ name: 't', id: idOf(77) }]);
      await broker.publishImage([remove(broker), ...recreated]);
    },
    'moved to another broker': async (broker: DataBroker) => {
      const moved = {
        partitionId: 0,
        topicId: broker.idOf('t'),
        replicas: [2],
        isr: [2],
        leader: 2,
      };
      await broker.publishImage([metadataRecord('PartitionChangeRecord', 0, moved)]);
    },
  };

  /** Starts a Fetch that waits at the end of two topics with `count` records each. */
  async function startWaiting(way: (typeof WAYS)[number], version: number, count: number) {
    const names = ['t', 'stays'];
    const broker = await DataBroker.start(names.map((name) => ({ name })));
    const client = await broker.connect();
    for (const name of names) for (let n = 0; n < count; n++) append(broker, name);
    const partitions = [{ partition: 0, fetchOffset: BigInt(count), partitionMaxBytes: 1000 }];
    const topics = names.map((topic) => ({ topic, topicId: broker.idOf(topic), partitions }));
    const waits = { maxWaitMs: 60_000, minBytes: 1, topics, forgottenTopicsData: [] };
    let request: Request = { ...waits, sessionEpoch: -1 };
    if (way !== 'without a session') {
      const opening = { ...waits, sessionEpoch: 0, maxWaitMs: 0 };
      const { sessionId } = await broker.ask(client, Fetch, version, opening);
      const named = way === 'with partitions named in a session' ? topics : [];
      request = { ...waits, sessionId, sessionEpoch: 1, topics: named };
    }
    client.send(Fetch, version, request);
    await broker.world.advance(5);
    expect(client.responses()).toEqual([]);
    return { broker, client };
  }

  function append(broker: DataBroker, topic: string): void {
    const batch = buildBatch([{ timestamp: 1000, value: 'a' }]);
    const outcome = broker.replicas.get(topic, 0)?.appendAsLeader(batch, false);
    expect(outcome?.kind).toBe('appended');
  }

  const errorsIn = (response: ResponseOf<typeof Fetch>): number[] =>
    response.responses
      .flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode))
      .filter((errorCode) => errorCode !== Errors.NONE);

  test.each([
    ['deleted', 12, 'UNKNOWN_TOPIC_OR_PARTITION'],
    ['deleted', 13, 'UNKNOWN_TOPIC_OR_PARTITION'],
    ['deleted', 18, 'UNKNOWN_TOPIC_OR_PARTITION'],
    ['deleted and recreated', 12, 'OFFSET_OUT_OF_RANGE'],
    ['deleted and recreated', 13, 'INCONSISTENT_TOPIC_ID'],
    ['deleted and recreated', 18, 'INCONSISTENT_TOPIC_ID'],
    ['moved to another broker', 12, 'NOT_LEADER_OR_FOLLOWER'],
    ['moved to another broker', 13, 'NOT_LEADER_OR_FOLLOWER'],
    ['moved to another broker', 18, 'NOT_LEADER_OR_FOLLOWER'],
  ] as const)('%s: version %i gets %s', async (event, version, error) => {
    for (const way of WAYS) {
      const { broker, client } = await startWaiting(way, version, 1);
      await EVENTS[event](broker);
      await broker.world.advance(5);
      const errors = errorsIn(client.response(Fetch, version));
      expect({ way, errors }).toEqual({ way, errors: [Errors[error]] });
    }
  });

  test.each(WAYS)('even if the recreated topic has the same end offset: %s', async (way) => {
    const { broker, client } = await startWaiting(way, 12, 0);
    await EVENTS['deleted and recreated'](broker);
    await broker.world.advance(5);
    expect(errorsIn(client.response(Fetch, 12))).toEqual([]);
  });
});
