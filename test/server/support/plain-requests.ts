/** Builds valid requests of any API, with one element in every array. */
import { buildBatch } from '../../../src/protocol/records/builder';
import {
  type FieldSpec,
  type FieldType,
  isPresent,
  type Shape,
} from '../../../src/protocol/schema';

const integers = (bits: number): readonly number[] => [
  -(2 ** (bits - 1)),
  2 ** (bits - 1) - 1,
  -1,
  0,
];
const SAFE = Number.MAX_SAFE_INTEGER;

export const EXTREMES: Readonly<Record<string, readonly (number | bigint)[]>> = {
  int8: integers(8),
  int16: integers(16),
  uint16: [0xffff, 0],
  int32: integers(32),
  int64: [-SAFE, SAFE, -1, 0],
  bigint64: [-(2n ** 63n), 2n ** 63n - 1n, -1n, 0n],
  float64: [-Number.MAX_VALUE, Number.MAX_VALUE, Number.POSITIVE_INFINITY, Number.NaN],
};

/** Values that make a request valid, where the default of the type does not. */
export type Values = Readonly<Record<string, unknown>>;

export const VALID: Values = {
  acks: 1,
  committedOffset: 1n,
  coordinatorKeys: 'group',
  generationId: -1,
  generationIdOrMemberEpoch: -1,
  groupId: 'group',
  groupInstanceId: null,
  groups: 'group',
  groupsNames: 'group',
  inspection: null,
  isolationLevel: 0,
  memberEpoch: -1,
  memberId: '',
  minBytes: 1,
  key: 'group',
  name: 'topic',
  partitionMaxBytes: 1000,
  protocolType: 'consumer',
  rebalanceTimeoutMs: 10_000,
  replicationFactor: 1,
  numPartitions: 1,
  records: buildBatch([{ timestamp: 1, value: 'value' }]),
  resourceName: '1',
  resourceType: 4,
  retentionTimeMs: -1n,
  sessionTimeoutMs: 10_000,
  timeoutMs: 1_000,
  topic: 'topic',
  topicName: 'topic',
  topicNames: 'topic',
  transactionTimeoutMs: 10_000,
};

/** Values for single APIs, so that a request does not delete what others need. */
export const VALID_FOR: Readonly<Record<string, Values>> = {
  ConsumerGroupHeartbeat: {
    groupId: 'consumers',
    memberId: 'member',
    memberEpoch: 0,
    instanceId: null,
    rackId: null,
    serverAssignor: null,
    subscribedTopicNames: 'topic',
    topicPartitions: [],
  },
  ShareGroupHeartbeat: {
    groupId: 'sharers',
    memberId: 'member',
    memberEpoch: 0,
    rackId: null,
    subscribedTopicNames: 'topic',
  },
  // The group has no members, so that these requests get as far as the share coordinator.
  AlterShareGroupOffsets: { groupId: 'queue' },
  DeleteShareGroupOffsets: { groupId: 'queue' },
  DescribeShareGroupOffsets: { groupId: 'queue' },
  StreamsGroupHeartbeat: {
    groupId: 'streams',
    memberId: 'member',
    memberEpoch: 0,
    instanceId: null,
    rackId: null,
    name: 'store',
    key: 'cleanup.policy',
    value: 'compact',
    sourceTopics: 'topic',
    sourceTopicRegex: [],
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
    copartitionGroups: [],
    activeTasks: [],
    standbyTasks: [],
    warmupTasks: [],
  },
  CreateTopics: { name: 'new', assignments: [], configs: [] },
  DeleteTopics: { name: 'gone', topicNames: 'gone' },
  CreatePartitions: { assignments: [] },
  InitProducerId: { producerId: -1, producerEpoch: -1 },
  UnregisterBroker: { brokerId: 9 },
  IncrementalAlterConfigs: { configs: [] },
  AlterConfigs: { configs: [] },
};

/** Builds a request with one element in every array, and replaces numbers by an extreme. */
export function request(
  shape: Shape,
  version: number,
  plain: Values,
  change?: Change,
  path = '',
): object {
  const entries = Object.entries(shape).flatMap(([name, { spec }]) =>
    isPresent(spec, version)
      ? [[name, fieldOf(name, spec, spec.type, version, plain, change, `${path}/${name}`)]]
      : [],
  );
  return Object.fromEntries(entries);
}

export interface Change {
  /** The field to replace; `undefined` replaces all numbers. */
  readonly path: string | undefined;
  readonly extreme: number;
}

function fieldOf(
  name: string,
  spec: FieldSpec,
  type: FieldType,
  version: number,
  plain: Values,
  change: Change | undefined,
  path: string,
): unknown {
  if (Array.isArray(plain[name])) return plain[name];
  if (type.kind === 'struct') return request(type.shape, version, plain, change, path);
  if (type.kind === 'array') {
    return [fieldOf(name, spec, type.element, version, plain, change, path)];
  }
  const extreme = EXTREMES[type.kind]?.[change?.extreme ?? -1];
  if (extreme !== undefined && (change?.path ?? path) === path) return extreme;
  // In a topology, `sourceTopics` is a list of names, and also a list of indexes into it.
  if (type.kind === 'int16' && typeof plain[name] === 'string') return 0;
  if (name in plain && typeof plain[name] !== 'number') return plain[name];
  const { value } = spec.explicitDefault ?? { value: undefined };
  switch (type.kind) {
    case 'bool':
      return value ?? false;
    case 'bigint64':
      return BigInt((plain[name] as number | undefined) ?? (value as bigint | undefined) ?? 0n);
    case 'uuid':
      return 'AAAAAAAAAAAAAAAAAAAAAA';
    case 'string':
      return value ?? '';
    case 'bytes':
      return Buffer.alloc(4);
    case 'records':
      return null;
    default:
      return plain[name] ?? value ?? 0;
  }
}
