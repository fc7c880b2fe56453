/** A simulated node with topics, groups and a transaction, and the ways to send it a request. */
import type { KafkaNode } from '../../src/broker/node';
import type { Link, LinkOwner } from '../../src/platform/platform';
import type { AnyApi, RequestDraft, ResponseOf } from '../../src/protocol/api';
import { AlterClientQuotas } from '../../src/protocol/apis/alter-client-quotas';
import { CreateAcls } from '../../src/protocol/apis/create-acls';
import { CreateTopics } from '../../src/protocol/apis/create-topics';
import { Envelope } from '../../src/protocol/apis/envelope';
import { FindCoordinator } from '../../src/protocol/apis/find-coordinator';
import { InitProducerId } from '../../src/protocol/apis/init-producer-id';
import { InitializeShareGroupState } from '../../src/protocol/apis/initialize-share-group-state';
import { JoinGroup } from '../../src/protocol/apis/join-group';
import { OffsetCommit } from '../../src/protocol/apis/offset-commit';
import { Produce } from '../../src/protocol/apis/produce';
import { SaslAuthenticate } from '../../src/protocol/apis/sasl-authenticate';
import { SaslHandshake } from '../../src/protocol/apis/sasl-handshake';
import { buildBatch } from '../../src/protocol/records/builder';
import { encodeAddress, encodePrincipal } from '../../src/server/forwarding/envelope';
import type { Values } from '../server/support/plain-requests';
import { RawClient, requestBytes } from '../server/support/raw-client';
import { SASL_SETTINGS } from '../server/support/sasl-node';
import type { HostileRequest } from '../support/hostile-requests';
import { startSingleNode } from '../support/single-node';
import { type TestMachine, TestWorld } from '../support/world';

/** The port of each entry point, and how many steps of the login come first. */
const ENTRY_POINTS = {
  broker: { port: 9092, steps: 0 },
  controller: { port: 9093, steps: 0 },
  envelope: { port: 9093, steps: 0 },
  'before login': { port: 9094, steps: 0 },
  'during login': { port: 9094, steps: 1 },
  'without ACLs': { port: 9094, steps: 2 },
} as const;

export type EntryPoint = keyof typeof ENTRY_POINTS;

export function entryPointsOf({ api, listeners }: HostileRequest): readonly EntryPoint[] {
  return [
    ...listeners,
    ...(api.isForwardable ? (['envelope'] as const) : []),
    ...(listeners.includes('broker') ? (['without ACLs'] as const) : []),
    'before login',
    'during login',
  ];
}

const LOGIN = [
  requestBytes(SaslHandshake, 1, { mechanism: 'PLAIN' }),
  requestBytes(SaslAuthenticate, 2, { authBytes: Buffer.from('\0alice\0alice-secret') }),
];

const SETTINGS = {
  ...SASL_SETTINGS,
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
  'delegation.token.secret.key': 'secret',
  'offsets.topic.num.partitions': '2',
  'transaction.state.log.num.partitions': '2',
  'share.coordinator.state.topic.num.partitions': '2',
  'group.initial.rebalance.delay.ms': '0',
};

/** Counts what it receives, and keeps none of it. */
export class Attacker implements LinkOwner {
  static readonly #buffer = Buffer.alloc(1024 * 1024);
  readonly link: Link;
  receivedBytes = 0;
  isClosed = false;
  /** The length of the response, as far as it has arrived. */
  readonly #length = Buffer.alloc(4);

  constructor({ network }: TestMachine, port: number) {
    this.link = network.connect({ host: 'one', port }, this);
  }

  opened(): void {
    this.isClosed = false;
  }

  buffer(): Uint8Array {
    return Attacker.#buffer;
  }

  received(length: number): void {
    if (this.receivedBytes < 4) Attacker.#buffer.copy(this.#length, this.receivedBytes, 0, length);
    this.receivedBytes += length;
  }

  get hasResponse(): boolean {
    return this.receivedBytes >= 4 + this.#length.readUInt32BE(0);
  }

  ended(): void {
    this.isClosed = true;
  }

  closed(): void {
    this.isClosed = true;
  }
}

export class Target {
  /**
   * Starts a node. The topic `topic` has `size` partitions, for which the group `group` has
   * committed offsets, and there are `size` more topics, groups, transactional ids, ACLs and
   * quotas, with the names `0`, `1` and so on.
   */
  static async start(size: number, settings: Readonly<Record<string, string>>): Promise<Target> {
    const world = new TestWorld();
    const machine = world.machine('one');
    const node = await startSingleNode(world, machine, { ...SETTINGS, ...settings });
    const target = new Target(world, machine, node);
    await target.#fill(size);
    return target;
  }

  /** The values that make requests refer to what exists. */
  known: Values = {};
  readonly #failures: unknown[] = [];
  readonly #clients: TestMachine;
  readonly #healthy: RawClient;
  #filledOffset = 0;

  private constructor(
    readonly world: TestWorld,
    readonly machine: TestMachine,
    private readonly node: KafkaNode,
  ) {
    this.#clients = world.machine('client');
    this.#healthy = new RawClient(this.#clients.network, 'one', ENTRY_POINTS.broker.port);
    node.failed.catch((error) => this.#failures.push(error));
  }

  /** Connects, and returns the bytes that carry the frame through this entry point. */
  async prepare(way: EntryPoint, frame: Buffer): Promise<{ attacker: Attacker; bytes: Buffer }> {
    const { port, steps } = ENTRY_POINTS[way];
    const attacker = new Attacker(this.#clients, port);
    for (const step of LOGIN.slice(0, steps)) {
      attacker.receivedBytes = 0;
      attacker.link.write(step);
      await this.runUntil(() => attacker.hasResponse);
    }
    attacker.receivedBytes = 0;
    if (way !== 'envelope') return { attacker, bytes: frame };
    const bytes = requestBytes(Envelope, 0, {
      requestData: frame.subarray(4),
      requestPrincipal: encodePrincipal({ type: 'User', name: 'ANONYMOUS' }),
      clientHostAddress: encodeAddress('127.0.0.1'),
    });
    return { attacker, bytes };
  }

  /** Gives up after the simulated time. Requests that take longer are waiting for something. */
  runUntil(isDone: () => boolean, limitMs = 100): Promise<void> {
    const { simulation } = this.world;
    return simulation.run(simulation.nowMs + limitMs, isDone);
  }

  /** Whether a client that has been connected all the time can still write a record. */
  async servesHealthyClient(): Promise<boolean> {
    const records = buildBatch([{ timestamp: 1, value: 'value' }]);
    const topicData = [{ name: 'healthy', partitionData: [{ index: 0, records }] }];
    const request = { transactionalId: null, acks: -1, timeoutMs: 500, topicData };
    const response = await this.#ask(Produce, 12, request).catch(() => undefined);
    return response?.responses[0]?.partitionResponses[0]?.errorCode === 0;
  }

  /** Failed invariants and logged errors. */
  get bugs(): readonly unknown[] {
    return [...this.#failures, ...this.machine.lines.filter(({ level }) => level === 'error')];
  }

  /** Whether requests have changed so much that the next one needs a new node. */
  get needsRestart(): boolean {
    const { image } = this.node.quorum.metadata;
    return (
      this.isFenced || this.changes > 100 || image.topicByName('topic')?.id !== this.known.topicId
    );
  }

  /** Whoever has CLUSTER_ACTION and knows the broker's epoch may tell it to stop serving. */
  get isFenced(): boolean {
    const broker = this.node.quorum.metadata.image.broker(1);
    return broker?.isFenced !== false || broker.isInControlledShutdown;
  }

  /** The number of metadata records that requests have caused. */
  get changes(): number {
    return this.node.quorum.metadata.image.offset - this.#filledOffset;
  }

  async stop(): Promise<void> {
    await this.world.outcome(this.node.stop());
  }

  async #ask<A extends AnyApi>(
    api: A,
    version: number,
    draft: RequestDraft<A>,
  ): Promise<ResponseOf<A>> {
    const client = this.#healthy;
    const { arrivals } = client;
    client.send(api, version, draft);
    await this.runUntil(() => client.arrivals > arrivals && !client.isInFrame, 5_000);
    return client.response(api, version);
  }

  async #fill(size: number): Promise<void> {
    const indexes = Array.from({ length: size }, (_, index) => index);
    const create = (names: readonly string[], numPartitions: number) =>
      this.#ask(CreateTopics, 7, {
        topics: names.map((name) => ({
          name,
          numPartitions,
          replicationFactor: 1,
          assignments: [],
          configs: [],
        })),
        timeoutMs: 10_000,
      });
    const { topics } = await create(['topic'], size);
    await create(['healthy'], 1);
    await create(indexes.map(String), 1);
    for (const keyType of [0, 1]) {
      await this.#ask(FindCoordinator, 4, { keyType, coordinatorKeys: ['any'] });
    }
    const topicId = topics[0]?.topicId as string;
    await this.#ask(FindCoordinator, 6, { keyType: 2, coordinatorKeys: [`any:${topicId}:0`] });
    await this.world.advance(500);
    const states = indexes.map((partition) => ({ partition, stateEpoch: 0, startOffset: 0 }));
    const initialize = { groupId: 'group', topics: [{ topicId, partitions: states }] };
    await this.#ask(InitializeShareGroupState, 0, initialize);
    const partitions = indexes.map((partitionIndex) => ({
      partitionIndex,
      committedOffset: 0n,
      committedMetadata: '',
    }));
    await this.#ask(OffsetCommit, 8, { groupId: 'group', topics: [{ name: 'topic', partitions }] });
    const timeouts = { sessionTimeoutMs: 1_800_000, rebalanceTimeoutMs: 1_800_000 };
    const protocols = [{ name: 'topic', metadata: Buffer.alloc(10_000) }];
    const join = { groupId: 'group', memberId: '', protocolType: 'consumer', protocols };
    const { memberId, generationId } = await this.#ask(JoinGroup, 3, { ...join, ...timeouts });
    const transactionalId = 'transaction';
    const init = { transactionalId, transactionTimeoutMs: 900_000 };
    const { producerId, producerEpoch } = await this.#ask(InitProducerId, 4, init);
    for (const name of indexes.map(String)) {
      const topics = [{ name: 'topic', partitions: partitions.slice(0, 1) }];
      await this.#ask(OffsetCommit, 8, { groupId: name, topics });
      await this.#ask(InitProducerId, 4, { ...init, transactionalId: name });
    }
    const acl = {
      resourceType: 2,
      resourcePatternType: 3,
      host: '*',
      operation: 3,
      permissionType: 3,
    };
    const creations = indexes.map((index) => ({
      ...acl,
      resourceName: String(index),
      principal: 'User:bob',
    }));
    await this.#ask(CreateAcls, 3, { creations });
    const ops = [{ key: 'producer_byte_rate', value: 1e9, remove: false }];
    const entries = indexes.map((index) => ({
      entity: [{ entityType: 'client-id', entityName: String(index) }],
      ops,
    }));
    await this.#ask(AlterClientQuotas, 1, { entries, validateOnly: false });
    const { image } = this.node.quorum.metadata;
    this.#filledOffset = image.offset;
    this.known = {
      topicId,
      clusterId: this.node.clusterId,
      brokerId: 1,
      brokerEpoch: image.brokers.get(1)?.epoch,
      memberId,
      generationId,
      generationIdOrMemberEpoch: generationId,
      transactionalId,
      transactionalIds: transactionalId,
      producerId: BigInt(producerId),
      producerEpoch,
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: BigInt(producerId),
      v3AndBelowProducerEpoch: producerEpoch,
    };
  }
}
