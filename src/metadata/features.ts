/** Features and their levels: what each `metadata.version` introduced, and what ottla supports. */
import type { FeatureRange } from './image/brokers';

export const METADATA_VERSION = 'metadata.version';
export const KRAFT_VERSION = 'kraft.version';
export const TRANSACTION_VERSION = 'transaction.version';
export const GROUP_VERSION = 'group.version';
export const SHARE_VERSION = 'share.version';
export const STREAMS_VERSION = 'streams.version';
export const ELIGIBLE_LEADER_REPLICAS_VERSION = 'eligible.leader.replicas.version';

/** A level of `metadata.version`. */
export interface MetadataVersion {
  readonly level: number;
  /** The name that Kafka's tools show. */
  readonly name: string;
  /** The level changed the format of records, so a downgrade below it can lose metadata. */
  readonly changesRecords: boolean;
}

const METADATA_VERSIONS: readonly MetadataVersion[] = [
  [7, '3.3-IV3', true],
  [8, '3.4-IV0', true],
  [9, '3.5-IV0', false],
  [10, '3.5-IV1', false],
  [11, '3.5-IV2', true],
  [12, '3.6-IV0', false],
  [13, '3.6-IV1', true],
  [14, '3.6-IV2', true],
  [15, '3.7-IV0', true],
  [16, '3.7-IV1', false],
  [17, '3.7-IV2', true],
  [18, '3.7-IV3', false],
  [19, '3.7-IV4', false],
  [20, '3.8-IV0', false],
  [21, '3.9-IV0', false],
  [22, '4.0-IV0', false],
  [23, '4.0-IV1', true],
  [24, '4.0-IV2', false],
  [25, '4.0-IV3', false],
  [26, '4.1-IV0', false],
  [27, '4.1-IV1', false],
  [28, '4.2-IV0', false],
  [29, '4.2-IV1', false],
  [30, '4.3-IV0', true],
  [31, '4.4-IV0', false],
  [32, '4.4-IV1', true],
  [33, '4.4-IV2', true],
].map(([level, name, changesRecords]) => ({ level, name, changesRecords }) as MetadataVersion);

export const MINIMUM_METADATA_VERSION = 7;
export const LATEST_METADATA_VERSION = 33;

/** A feature other than `metadata.version`, as defined by Kafka 4.4. */
export interface Feature {
  readonly name: string;
  /** For each level above 0, the `metadata.version` from which new clusters use it by default. */
  readonly bootstrapFrom: readonly number[];
  /** For each level above 0, the `metadata.version` that it requires. */
  readonly requires: readonly number[];
}

export const FEATURES: readonly Feature[] = [
  { name: KRAFT_VERSION, bootstrapFrom: [21], requires: [21] },
  { name: TRANSACTION_VERSION, bootstrapFrom: [24, 24], requires: [0, 0] },
  { name: GROUP_VERSION, bootstrapFrom: [22], requires: [0] },
  { name: ELIGIBLE_LEADER_REPLICAS_VERSION, bootstrapFrom: [26], requires: [23] },
  { name: SHARE_VERSION, bootstrapFrom: [28, 31], requires: [0, 0] },
  { name: STREAMS_VERSION, bootstrapFrom: [29], requires: [0] },
];

/** The level that a new cluster with this `metadata.version` has in Kafka. */
export const defaultLevel = ({ bootstrapFrom }: Feature, metadataVersion: number): number =>
  bootstrapFrom.filter((level) => level <= metadataVersion).length;

/**
 * The feature levels that ottla fully supports. Nodes register them and return them in ApiVersions.
 * Add a level only when everything it promises works.
 */
export const SUPPORTED_FEATURES: ReadonlyMap<string, FeatureRange> = new Map([
  [METADATA_VERSION, { min: MINIMUM_METADATA_VERSION, max: LATEST_METADATA_VERSION }],
  [KRAFT_VERSION, { min: 0, max: 1 }],
  [TRANSACTION_VERSION, { min: 0, max: 2 }],
  [GROUP_VERSION, { min: 0, max: 1 }],
  [ELIGIBLE_LEADER_REPLICAS_VERSION, { min: 0, max: 1 }],
  [SHARE_VERSION, { min: 0, max: 2 }],
  [STREAMS_VERSION, { min: 0, max: 1 }],
]);

/** `SUPPORTED_FEATURES` as brokers and controllers send them when they register. */
export const FEATURES_TO_REGISTER = [...SUPPORTED_FEATURES].map(([name, { min, max }]) => ({
  name,
  minSupportedVersion: min,
  maxSupportedVersion: max,
}));

/**
 * The finalized features that ottla does not have at all. Directories of Apache Kafka contain some.
 * A node that is alone in its cluster keeps their records and does not serve their APIs.
 */
export const unsupportedFeatures = (finalized: ReadonlyMap<string, number>): string[] =>
  [...finalized.keys()].filter((name) => !SUPPORTED_FEATURES.has(name));

/** Why no other node may join the cluster; undefined if one may. */
export function singleNodeOnlyReason(finalized: ReadonlyMap<string, number>): string | undefined {
  const names = unsupportedFeatures(finalized).join(', ');
  if (names === '') return undefined;
  return `The controller does not support ${names}. Disable it before you add nodes.`;
}

/** Finds a level by its name (`4.4-IV2`), its release (`4.4` is its newest level) or its number. */
export function parseMetadataVersion(text: string): MetadataVersion | undefined {
  const release = text.split('.').slice(0, 2).join('.');
  const ofRelease = METADATA_VERSIONS.filter((version) => version.name.startsWith(`${release}-`));
  return (
    METADATA_VERSIONS.find((version) => version.name === text) ??
    ofRelease.at(-1) ??
    METADATA_VERSIONS.find((version) => String(version.level) === text)
  );
}

export const metadataVersionAt = (level: number): MetadataVersion | undefined =>
  METADATA_VERSIONS.find((version) => version.level === level);

/** Whether the format of records differs between two levels. */
export function changesRecordsBetween(one: number, other: number): boolean {
  const [low, high] = one < other ? [one, other] : [other, one];
  return METADATA_VERSIONS.some(
    ({ level, changesRecords }) => changesRecords && level > low && level <= high,
  );
}

/** What a level of `metadata.version` supports. */
export const supports = {
  zooKeeperMigration: (level: number): boolean => level >= 8,
  scram: (level: number): boolean => level >= 11,
  /** Before this level, removing a replica from the ISR raised the leader epoch (KAFKA-15021). */
  isrShrinkWithoutNewEpoch: (level: number): boolean => level >= 12,
  transactions: (level: number): boolean => level >= 13,
  delegationTokens: (level: number): boolean => level >= 14,
  controllerRegistration: (level: number): boolean => level >= 15,
  directories: (level: number): boolean => level >= 17,
  eligibleLeaderReplicas: (level: number): boolean => level >= 23,
  cordonedDirectories: (level: number): boolean => level >= 30,
  cidrAcls: (level: number): boolean => level >= 32,
  controllerUnregistration: (level: number): boolean => level >= 33,
} as const;

/** The record versions to write at a level of `metadata.version`. */
export const recordVersion = {
  registerBroker(level: number): number {
    if (supports.cordonedDirectories(level)) return 4;
    if (supports.directories(level)) return 3;
    return supports.zooKeeperMigration(level) ? 2 : 1;
  },
  /** For PartitionRecord and PartitionChangeRecord. */
  partition(level: number): number {
    if (supports.eligibleLeaderReplicas(level)) return 2;
    return supports.directories(level) ? 1 : 0;
  },
} as const;
