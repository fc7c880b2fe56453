/**
 * Sends the smallest and largest numbers in every numeric field of every request to a real node.
 */
import type { KafkaNode } from '../../../src/broker/node';
import type { AnyApi, ApiListener, RequestDraft, ResponseOf } from '../../../src/protocol/api';
import { AddOffsetsToTxn } from '../../../src/protocol/apis/add-offsets-to-txn';
import { AddPartitionsToTxn } from '../../../src/protocol/apis/add-partitions-to-txn';
import { CreateTopics } from '../../../src/protocol/apis/create-topics';
import { DescribeProducers } from '../../../src/protocol/apis/describe-producers';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { InitProducerId } from '../../../src/protocol/apis/init-producer-id';
import { ListOffsets } from '../../../src/protocol/apis/list-offsets';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { Produce } from '../../../src/protocol/apis/produce';
import { setCrc } from '../../../src/protocol/records/batch';
import { buildBatch } from '../../../src/protocol/records/builder';
import { isPresent, type Shape } from '../../../src/protocol/schema';
import { handlers } from '../../../src/server/handlers';
import { servedVersions } from '../../../src/server/registry';
import { TOPIC_SETTINGS } from '../../../src/settings/topic-settings';
import { startSingleNode } from '../../support/single-node';
import { sampleVariants } from '../../support/variants';
import { type TestMachine, TestWorld } from '../../support/world';
import { EXTREMES, request, VALID, VALID_FOR, type Values } from '../support/plain-requests';
import { RawClient } from '../support/raw-client';

const PORTS: Readonly<Record<ApiListener, number>> = { broker: 9092, controller: 9093 };

/** Returns the paths of all numeric fields. */
function numbersIn(shape: Shape, version: number, path = ''): string[] {
  return Object.entries(shape).flatMap(([name, { spec }]) => {
    if (!isPresent(spec, version)) return [];
    let { type } = spec;
    while (type.kind === 'array') type = type.element;
    if (type.kind === 'struct') return numbersIn(type.shape, version, `${path}/${name}`);
    return type.kind in EXTREMES ? [`${path}/${name}`] : [];
  });
}

class Node {
  static async start(): Promise<Node> {
    const world = new TestWorld();
    const machine = world.machine('one');
    const broker = await startSingleNode(world, machine);
    const node = new Node(world, machine, broker);
    broker.failed.catch((error) => node.failures.push(error));
    return node;
  }

  readonly failures: unknown[] = [];
  readonly #clients: TestMachine;
  #transactions = 0;

  private constructor(
    private readonly world: TestWorld,
    private readonly machine: TestMachine,
    private readonly broker: KafkaNode,
  ) {
    this.#clients = world.machine('client');
  }

  async ask<A extends AnyApi>(api: A, version: number, draft: RequestDraft<A>) {
    const client = new RawClient(this.#clients.network, 'one', PORTS.broker);
    client.send(api, version, draft);
    await this.world.advance(1_000);
    client.link.destroy();
    expect(this.bugs).toEqual([]);
    return client.response(api, version) as ResponseOf<A>;
  }

  get clusterId(): string {
    return this.broker.clusterId;
  }

  get brokerEpoch(): number {
    return this.broker.quorum.metadata.image.brokers.get(1)?.epoch ?? -1;
  }

  async stop(): Promise<void> {
    await this.world.outcome(this.broker.stop());
  }

  async createTopic(configs: readonly { name: string; value: string }[] = []): Promise<void> {
    await this.ask(CreateTopics, 5, {
      topics: [{ name: 'topic', numPartitions: 2, replicationFactor: 1, assignments: [], configs }],
      timeoutMs: 1_000,
    });
  }

  /** Sends requests and ignores the responses. */
  async send(api: AnyApi, listener: ApiListener, version: number, drafts: readonly object[]) {
    const clients = drafts.map((draft) => {
      const client = new RawClient(this.#clients.network, 'one', PORTS[listener]);
      client.send(api, version, draft as never);
      return client;
    });
    await this.world.advance(20);
    for (const client of clients) client.link.destroy();
  }

  async advance(ms: number): Promise<void> {
    await this.world.advance(ms);
  }

  /** Errors that show a bug in the node. */
  get bugs(): readonly unknown[] {
    return [...this.failures, ...this.machine.lines.filter(({ level }) => level === 'error')];
  }

  /** Begins a transaction and returns the fields that identify the producer in requests. */
  async transaction(): Promise<Values> {
    this.#transactions += 1;
    const transactionalId = `producer-${this.#transactions}`;
    const init = { transactionalId, transactionTimeoutMs: 10_000 };
    const { producerId, producerEpoch } = await this.ask(InitProducerId, 4, init);
    const producer = { transactionalId, producerId: BigInt(producerId), producerEpoch };
    await this.ask(AddPartitionsToTxn, 3, {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producer.producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: [{ name: 'topic', partitions: [0] }],
    });
    await this.ask(AddOffsetsToTxn, 3, { ...producer, groupId: 'group' });
    return {
      ...producer,
      transactionalIds: transactionalId,
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producer.producerId,
      v3AndBelowProducerEpoch: producerEpoch,
    };
  }
}

test('no number in a request causes an internal error', async () => {
  const node = await Node.start();
  await node.createTopic();
  const cluster = { clusterId: node.clusterId, brokerId: 1, brokerEpoch: node.brokerEpoch };
  for (const keyType of [0, 1]) {
    await node.ask(FindCoordinator, 4, { keyType, coordinatorKeys: ['any'] });
  }
  const { topics } = await node.ask(Metadata, 12, { topics: [{ name: 'topic' }] });
  const topicId = topics[0]?.topicId;
  // A sample has one limit of each type, and one of its other special values.
  const extremes = [...sampleVariants([0, 1], 1), ...sampleVariants([2, 3], 1)];
  for (const listener of ['broker', 'controller'] as const) {
    for (const handler of handlers) {
      const { api } = handler;
      if (!(handler.listeners ?? api.listeners).includes(listener)) continue;
      const [first, last] = servedVersions(handler);
      let before = '';
      for (let version = first; version <= last; version += 1) {
        const { shape } = api.request;
        const paths = numbersIn(shape, version);
        // Skip versions with the same numeric fields as the previous one.
        if (before === String(paths)) continue;
        before = String(paths);
        const isInTransaction = JSON.stringify(Object.keys(shape)).includes('ransaction');
        const producer = isInTransaction ? await node.transaction() : {};
        const plain = { ...VALID, topicId, ...cluster, ...producer, ...VALID_FOR[api.name] };
        const drafts = [undefined, ...paths].flatMap((path) =>
          extremes.map((extreme) => request(shape, version, plain, { path, extreme })),
        );
        await node.send(api, listener, version, [request(shape, version, plain), ...drafts]);
        expect({ api: api.name, version, bugs: node.bugs }).toEqual({
          api: api.name,
          version,
          bugs: [],
        });
      }
    }
  }
  await node.advance(3_600_000);
  expect(node.bugs).toEqual([]);
  await node.stop();
});

/** Position and size of the numbers in a batch header that a producer can choose. */
const HEADER_NUMBERS: readonly (readonly [at: number, bytes: number])[] = [
  [0, 8],
  [12, 4],
  [21, 2],
  [23, 4],
  [27, 8],
  [35, 8],
  [43, 8],
  [51, 2],
  [53, 4],
  [57, 4],
];

function* batches(): Generator<Buffer> {
  let producerId = 5;
  for (const isIdempotent of [false, true]) {
    for (const [at, bytes] of HEADER_NUMBERS) {
      for (const extreme of EXTREMES.bigint64 as readonly bigint[]) {
        producerId += 1;
        const producer = { producerId, producerEpoch: 0, baseSequence: 0 };
        const records = [{ timestamp: 1, value: 'value' }];
        const batch = buildBatch(records, isIdempotent ? producer : {});
        const greatest = 2n ** BigInt(8 * bytes - 1) - 1n;
        const value = extreme > 0n ? greatest : extreme < -1n ? -greatest - 1n : extreme;
        if (bytes === 8) batch.writeBigInt64BE(value, at);
        else batch.writeIntBE(Number(value), at, bytes);
        setCrc(batch, 0);
        yield batch;
      }
    }
  }
}

test('no number in a record batch causes an internal error', async () => {
  const node = await Node.start();
  // Otherwise timestamps in the future are rejected.
  await node.createTopic([
    { name: 'message.timestamp.after.max.ms', value: String(2n ** 63n - 1n) },
  ]);
  const drafts = [...batches()].map((records) => ({
    transactionalId: null,
    acks: -1,
    timeoutMs: 1_000,
    topicData: [{ name: 'topic', partitionData: [{ index: 0, records }] }],
  }));
  // The second round sends duplicates of the idempotent batches.
  for (let round = 0; round < 2; round += 1) await node.send(Produce, 'broker', 12, drafts);
  await node.ask(DescribeProducers, 0, { topics: [{ name: 'topic', partitionIndexes: [0] }] });
  for (const timestamp of [-3n, ...(EXTREMES.bigint64 as readonly bigint[])]) {
    const partition = { partitionIndex: 0, timestamp };
    const topics = [{ name: 'topic', partitions: [partition] }];
    await node.ask(ListOffsets, 7, { replicaId: -1, topics });
  }
  await node.advance(3_600_000);
  expect(node.bugs).toEqual([]);
  await node.stop();
});

test('no number in a topic setting causes an internal error', async () => {
  const node = await Node.start();
  const values = ['-9223372036854775808', '9223372036854775807', '-2147483648', '2147483647'];
  const names = TOPIC_SETTINGS.definitions.map(({ name }) => name);
  const topics = names.flatMap((name) =>
    [...values, '-1', '0', '1'].map((value) => ({
      name: `${name}${value}`,
      numPartitions: 1,
      replicationFactor: 1,
      assignments: [],
      configs: [{ name, value }],
    })),
  );
  const { topics: created } = await node.ask(CreateTopics, 5, { topics, timeoutMs: 10_000 });
  const records = buildBatch([{ timestamp: 1, value: 'value' }]);
  const drafts = created
    .filter(({ errorCode }) => errorCode === 0)
    .map(({ name }) => ({
      transactionalId: null,
      acks: -1,
      timeoutMs: 1_000,
      topicData: [{ name, partitionData: [{ index: 0, records }] }],
    }));
  expect(drafts.length).toBeGreaterThan(names.length);
  for (let round = 0; round < 2; round += 1) await node.send(Produce, 'broker', 12, drafts);
  await node.advance(3_600_000);
  expect(node.bugs).toEqual([]);
  await node.stop();
});
