/**
 * Sends long random sequences of requests to a node. The requests use few names, and the ids and
 * epochs of earlier responses, so they get past the validation and meet each other's state.
 */
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import type { AnyApi } from '../../../src/protocol/api';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { encodeAssignment, encodeSubscription } from '../../../src/protocol/consumer-protocol';
import { buildBatch } from '../../../src/protocol/records/builder';
import { type FieldType, isNullable, isPresent, type Shape } from '../../../src/protocol/schema';
import { handlers } from '../../../src/server/handlers';
import { servedVersions } from '../../../src/server/registry';
import { seededRandom } from '../../support/seeded-random';
import { startSingleNode } from '../../support/single-node';
import { type LogLine, TestWorld } from '../../support/world';
import { decodeRawResponse, RawClient } from '../support/raw-client';

const LONGEST = 'x'.repeat(32_767);
const SEEDS = Number(process.env.SEQUENCE_SEEDS ?? 1);
const STEPS = 700;

const AREAS: Readonly<Record<string, RegExp>> = {
  groups: /^(Join|Sync|Leave)Group|^Heartbeat|^ConsumerGroup|Groups$|^Offset(Commit|Fetch|Delete)/,
  transactions: /Txn|Transactions|Producer|^Produce|^ListOffsets|^DeleteRecords/,
  metadata: /Topics|Partition|^Broker|^Unregister|Registration|^Elect|^Assign|Acls|Quotas|Configs/,
};

/** Fields of requests and responses that mean the same. */
const KINDS: readonly (readonly [RegExp, string])[] = [
  [/^(groupId|groups|groupsNames|groupIds)$/, 'group'],
  [/transactionalIds?$/i, 'transactionalId'],
  [/producerId$/i, 'producerId'],
  [/producerEpoch$/i, 'producerEpoch'],
  [/^(generationId|memberEpoch|generationIdOrMemberEpoch)$/, 'generation'],
  [/instanceId$/i, 'instanceId'],
  [/^(brokerIds?|replicas|newIsr|controllerId)$/, 'brokerId'],
  [/timeoutMs$/i, 'timeoutMs'],
  [/^(name|topic|topicNames|subscribedTopicNames|resourceName)$/, 'name'],
];
const kindOf = (field: string): string => KINDS.find(([names]) => names.test(field))?.[1] ?? field;

const subscription = (topics: string[]) => encodeSubscription({ topics, userData: null }, 0);
const assignment = (topic: string, partitions: number[]) =>
  encodeAssignment({ assignedPartitions: [{ topic, partitions }], userData: null }, 0);

/** What requests use if they do not take a value from a response. */
const CHOICES: Readonly<Record<string, readonly unknown[]>> = {
  group: ['g', 'g', 'g', 'g', LONGEST],
  transactionalId: ['t', 't', 't', LONGEST],
  memberId: ['', '', '', 'm', 'n', LONGEST],
  instanceId: [null, null, null, 'i', LONGEST],
  generation: [0, 0, 0, -1, -2],
  name: ['a', 'a', 'a', 'b', 'b', 'c', LONGEST],
  protocolType: ['consumer'],
  serverAssignor: [null, 'range', 'uniform'],
  subscribedTopicRegex: [null, null, '', '.*'],
  metadata: [subscription(['a']), subscription(['a', 'b']), subscription([]), Buffer.alloc(0)],
  assignment: [assignment('a', [0, 1]), assignment('b', [-1, 9]), Buffer.alloc(0)],
  timeoutMs: [6_000, 10_000],
  acks: [1],
  brokerId: [1, 2, 2, 3],
  numPartitions: [-1, 2],
  replicationFactor: [-1, 1, 2],
  currentMetadataOffset: [1_000_000],
  resourceType: [2, 2, 4, 16, 32],
  resourcePatternType: [3],
  operation: [1, 3],
  permissionType: [1, 3],
  principal: ['User:a'],
  features: [[{ name: 'metadata.version', minSupportedVersion: 1, maxSupportedVersion: 99 }]],
};
const CHOICES_BY_TYPE: Readonly<Record<string, readonly unknown[]>> = {
  bool: [false, false, true],
  string: ['', 'a', LONGEST],
  uuid: ['AAAAAAAAAAAAAAAAAAAAAA', 'BAAAAAAAAAAAAAAAAAAAAA', 'CAAAAAAAAAAAAAAAAAAAAA'],
  bytes: [Buffer.alloc(0)],
};

class Requests {
  /** The latest values of each kind in responses. */
  readonly #seen = new Map<string, unknown[]>();

  constructor(private readonly below: (bound: number) => number) {}

  pick<T>(values: readonly T[]): T {
    return values[this.below(values.length)] as T;
  }

  learn(value: unknown, field = ''): void {
    if (Array.isArray(value)) for (const each of value) this.learn(each, field);
    else if (typeof value === 'object') {
      if (value === null || Buffer.isBuffer(value)) return;
      if ('errorCode' in value && value.errorCode !== 0 && value.errorCode !== 79) return;
      for (const [name, each] of Object.entries(value)) this.learn(each, name);
    } else if (/Id$|Epoch$/.test(field) && value !== -1 && value !== '') {
      const others = (this.#seen.get(kindOf(field)) ?? []).filter((known) => known !== value);
      this.#seen.set(kindOf(field), [value, value, ...new Set(others)].slice(0, 4));
    }
  }

  struct(shape: Shape, version: number): object {
    const present = Object.entries(shape).filter(([, { spec }]) => isPresent(spec, version));
    return Object.fromEntries(
      present.map(([name, { spec }]) => {
        const canBeNull = isNullable(spec, version);
        if (canBeNull && this.below(4) === 0) return [name, null];
        return [name, this.#value(name, spec.type, version) ?? (canBeNull ? null : '')];
      }),
    );
  }

  #value(field: string, type: FieldType, version: number): unknown {
    const kind = kindOf(field);
    if (type.kind === 'struct') return this.struct(type.shape, version);
    if (type.kind === 'array') {
      if (Array.isArray(CHOICES[kind]?.[0])) return CHOICES[kind]?.[0];
      const length = this.pick(kind === 'topicPartitions' ? [0, 0, 1] : [0, 1, 1, 1, 2, 3]);
      return Array.from({ length }, () => this.#value(field, type.element, version));
    }
    if (type.kind === 'records') return this.#batch();
    const seen = this.below(3) > 0 ? this.#seen.get(kind) : undefined;
    const byType = CHOICES_BY_TYPE[type.kind] ?? [0, 0, 0, 1, 1, 2];
    const value = this.pick(seen ?? CHOICES[kind] ?? byType);
    if (type.kind === 'string' && typeof value === 'object') return null;
    if (type.kind in CHOICES_BY_TYPE) return value;
    return type.kind === 'bigint64' ? BigInt(value as number) : Number(value);
  }

  #batch(): Buffer {
    const latest = (kind: string) => Number(this.pick(this.#seen.get(kind) ?? [0]));
    return buildBatch([{ timestamp: 1, value: 'value' }], {
      producerId: latest('producerId'),
      producerEpoch: latest('producerEpoch'),
      baseSequence: this.below(2),
      isTransactional: true,
    });
  }
}

/** The controller rejects records that contradict its state, but no handler may create them. */
const isBug = ({ level, fields }: LogLine): boolean =>
  level === 'error' || (fields.rejection === 'invalid' && !/too long/.test(String(fields.reason)));

const cases = Object.keys(AREAS).flatMap((area) =>
  Array.from({ length: SEEDS }, (_, seed) => [area, seed] as const),
);

test.each(cases)(
  'no sequence of requests about %s causes an internal error (seed %d)',
  async (area, seed) => {
    const world = new TestWorld();
    const disk = memoryDisk();
    const machine = world.machine('one', disk);
    const settings = {
      'metadata.log.max.record.bytes.between.snapshots': '100000',
      'offsets.topic.num.partitions': '1',
      'transaction.state.log.num.partitions': '1',
      'num.partitions': '2',
    };
    const node = await startSingleNode(world, machine, settings);
    const failures: unknown[] = [];
    node.failed.catch((error) => failures.push(error));
    const below = seededRandom(`${area} ${seed}`);
    const requests = new Requests(below);
    requests.learn({ clusterId: node.clusterId });
    const { network } = world.machine('client');
    let waiting: { client: RawClient; api: AnyApi; version: number }[] = [];
    const idle: Record<number, RawClient[]> = { 9092: [], 9093: [] };
    const portOf = (api: AnyApi) => (api.listeners.includes('broker') ? 9092 : 9093);
    const send = async (api: AnyApi, version: number, request: object, waitMs: number) => {
      const client = idle[portOf(api)]?.pop() ?? new RawClient(network, 'one', portOf(api));
      client.send(api, version, request as never);
      waiting.push({ client, api, version });
      await world.advance(waitMs);
      waiting = waiting.filter((sent) => {
        const [response] = sent.client.responses();
        if (response === undefined) return !sent.client.isClosed;
        requests.learn(decodeRawResponse(sent.api, sent.version, response));
        idle[portOf(sent.api)]?.push(sent.client);
        return false;
      });
    };
    await send(Metadata, 12, { topics: [{ name: 'a' }, { name: 'b' }] }, 500);
    await send(Metadata, 12, { topics: null }, 10);
    for (const keyType of [0, 1])
      await send(FindCoordinator, 4, { keyType, coordinatorKeys: ['g'] }, 500);
    const chosen = handlers.filter(({ api }) => AREAS[area]?.test(api.name));
    const bugs = () => [...failures, ...machine.lines.filter(isBug)];
    for (let step = 0; step < STEPS; step++) {
      const handler = requests.pick(chosen);
      const [first, last] = servedVersions(handler);
      const version = first + below(last - first + 1);
      const request = requests.struct(handler.api.request.shape, version);
      await send(handler.api, version, request, below(30) === 0 ? 4_000 : 10);
      if (bugs().length > 0) break;
    }
    await world.advance(20_000);
    expect(bugs()).toEqual([]);
    await world.outcome(node.stop());
  },
);
