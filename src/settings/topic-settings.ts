/** The settings of topics: the table, the value that applies to a topic, and their validation. */
import { BROKER_SETTINGS, defaultFromBroker } from './broker-settings';
import {
  atLeast,
  between,
  defaultText,
  invalidSetting,
  isSettingProblem,
  oneOf,
  parseSetting,
  readSetting,
  type SettingDefinition,
  type SettingProblem,
  type SettingSource,
  SettingsTable,
  type SettingValue,
  type SettingValues,
  settingOfType,
  synonymValue,
  type ValueOf,
  validGzipLevel,
} from './definition';
import { isStrict } from './differences';

const bool = settingOfType('boolean');
const string = settingOfType('string');
const int = settingOfType('int');
const long = settingOfType('long');
const double = settingOfType('double');
const list = settingOfType('list');

const HOUR_MS = 3_600_000;
const MINUTE_MS = 60_000;

const throttledReplicas = {
  valid: {
    kind: 'custom',
    text: '[partitionId]:[brokerId],[partitionId]:[brokerId],...',
    problem: throttledReplicasProblem,
  },
} as const;

/** In Kafka's order, because the first invalid setting determines the error message. */
// biome-ignore format: a table
const ROWS = [
  int('segment.bytes', defaultFromBroker('log.segment.bytes'), 'medium',
    'The size at which the log rolls a new segment.', { valid: atLeast(1024 * 1024) }),
  long('segment.ms',
    defaultFromBroker('log.roll.ms', { name: 'log.roll.hours', factor: HOUR_MS }), 'medium',
    'The age at which the log rolls a new segment, even if the current one is not full.',
    { valid: atLeast(1) }),
  long('segment.jitter.ms',
    defaultFromBroker('log.roll.jitter.ms', { name: 'log.roll.jitter.hours', factor: HOUR_MS }),
    'medium',
    'The maximum random jitter that is subtracted from `segment.ms`, so that not all logs roll ' +
    'at the same time.', { valid: atLeast(0) }),
  int('segment.index.bytes', defaultFromBroker('log.index.size.max.bytes'), 'medium',
    'The maximum size of an index file; the log rolls a new segment when the index is full.',
    { valid: atLeast(4) }),
  long('flush.messages', defaultFromBroker('log.flush.interval.messages'), 'medium',
    'After this many records the log is flushed to disk; 1 flushes each write before it is ' +
    'acknowledged.', { valid: atLeast(1) }),
  long('flush.ms', defaultFromBroker('log.flush.interval.ms', 'log.flush.scheduler.interval.ms'),
    'medium', 'How long a record may be in memory before it is flushed to disk.',
    { valid: atLeast(0) }),
  long('retention.bytes', defaultFromBroker('log.retention.bytes'), 'medium',
    'The partition size above which its oldest segments are deleted; -1 means no limit.'),
  long('retention.ms',
    defaultFromBroker(
      { name: 'log.retention.ms', hasNoLimitBelowZero: true },
      { name: 'log.retention.minutes', factor: MINUTE_MS, hasNoLimitBelowZero: true },
      { name: 'log.retention.hours', factor: HOUR_MS, hasNoLimitBelowZero: true },
    ), 'medium',
    'How long records are kept before they are deleted; -1 means forever.', { valid: atLeast(-1) }),
  int('max.message.bytes', defaultFromBroker('message.max.bytes'), 'medium',
    'The maximum size of a record batch that producers can write, after compression.',
    { valid: atLeast(0) }),
  int('max.decompressed.message.bytes', defaultFromBroker('max.decompressed.message.bytes'),
    'medium', 'The maximum size of a record in a compressed batch, before compression. Larger ' +
    'records are rejected, and stop compaction and lookups by timestamp.',
    { valid: between(1, 2_147_483_639) }),
  int('index.interval.bytes', defaultFromBroker('log.index.interval.bytes'), 'medium',
    'The number of bytes of records between two entries of the offset index.',
    { valid: atLeast(0) }),
  long('delete.retention.ms', defaultFromBroker('log.cleaner.delete.retention.ms'), 'medium',
    'How long a compacted topic keeps the tombstone of a deleted key.',
    { valid: atLeast(0) }),
  long('min.compaction.lag.ms', defaultFromBroker('log.cleaner.min.compaction.lag.ms'), 'medium',
    'How long a record is kept before it can be compacted.',
    { valid: atLeast(0) }),
  long('max.compaction.lag.ms', defaultFromBroker('log.cleaner.max.compaction.lag.ms'), 'medium',
    'How old a record may become before it must be compacted.',
    { valid: atLeast(1) }),
  long('file.delete.delay.ms', defaultFromBroker('log.segment.delete.delay.ms'), 'medium',
    'How long the files of a deleted segment stay on disk.', { valid: atLeast(0) }),
  double('min.cleanable.dirty.ratio', defaultFromBroker('log.cleaner.min.cleanable.ratio'),
    'medium', 'The fraction of a log that must be dirty before it is compacted again.',
    { valid: between(0, 1) }),
  list('cleanup.policy', defaultFromBroker('log.cleanup.policy'), 'medium',
    'What happens to old records: `delete` deletes old segments, `compact` keeps the newest ' +
    'record of each key.',
    { valid: { kind: 'list', values: ['compact', 'delete'], mayBeEmpty: true } }),
  bool('unclean.leader.election.enable', defaultFromBroker('unclean.leader.election.enable'),
    'medium',
    'Whether a replica that is not in sync can become leader if no other can. This loses records.'),
  int('min.insync.replicas', defaultFromBroker('min.insync.replicas'), 'medium',
    'How many replicas must be in sync so that the leader accepts a write with `acks=all`.',
    { valid: atLeast(1) }),
  string('compression.type', defaultFromBroker('compression.type'), 'medium',
    'How record batches are compressed; `producer` keeps the compression that the producer chose.',
    { valid: oneOf('uncompressed', 'zstd', 'lz4', 'snappy', 'gzip', 'producer') }),
  int('compression.gzip.level', defaultFromBroker('compression.gzip.level'), 'medium',
    'The compression level if `compression.type` is `gzip`.', { valid: validGzipLevel }),
  int('compression.lz4.level', defaultFromBroker('compression.lz4.level'), 'medium',
    'The compression level if `compression.type` is `lz4`.', { valid: between(1, 17) }),
  int('compression.zstd.level', defaultFromBroker('compression.zstd.level'), 'medium',
    'The compression level if `compression.type` is `zstd`.', { valid: between(-131_072, 22) }),
  bool('preallocate', defaultFromBroker('log.preallocate'), 'medium',
    'Whether a new segment reserves its full size on disk.', { isIgnored: true }),
  string('message.timestamp.type', defaultFromBroker('log.message.timestamp.type'), 'medium',
    'Whether a record has the timestamp of its producer (`CreateTime`) or the time at which the ' +
    'broker wrote it (`LogAppendTime`).', { valid: oneOf('CreateTime', 'LogAppendTime') }),
  long('message.timestamp.before.max.ms',
    defaultFromBroker('log.message.timestamp.before.max.ms'), 'medium',
    "How far the timestamp of a new record may be behind the broker's clock.",
    { valid: atLeast(0) }),
  long('message.timestamp.after.max.ms', defaultFromBroker('log.message.timestamp.after.max.ms'),
    'medium', "How far the timestamp of a new record may be ahead of the broker's clock.",
    { valid: atLeast(0) }),
  list('leader.replication.throttled.replicas', '', 'medium',
    'The replicas that are throttled on the leader side, as partition:broker, or `*` for all.',
    throttledReplicas),
  list('follower.replication.throttled.replicas', '', 'medium',
    'The replicas that are throttled on the follower side, as partition:broker, or `*` for all.',
    throttledReplicas),
  bool('remote.storage.enable', 'false', 'medium',
    'Whether closed segments are copied to remote storage.', { isIgnored: true }),
  long('local.retention.ms', defaultFromBroker('log.local.retention.ms'), 'medium',
    'How long segments stay on the broker if they are in remote storage; -2 means as long as ' +
    '`retention.ms`.', { valid: atLeast(-2), isIgnored: true }),
  long('local.retention.bytes', defaultFromBroker('log.local.retention.bytes'), 'medium',
    'The size up to which segments stay on the broker if they are in remote storage; -2 means ' +
    'the value of `retention.bytes`.', { valid: atLeast(-2), isIgnored: true }),
  bool('remote.log.copy.disable', 'false', 'medium',
    'Whether no more segments are copied to remote storage.', { isIgnored: true }),
  long('remote.copy.lag.ms', defaultFromBroker('log.remote.copy.lag.ms'), 'medium',
    'How long after its end a segment is copied to remote storage.',
    { valid: atLeast(-1), isIgnored: true }),
  long('remote.copy.lag.bytes', defaultFromBroker('log.remote.copy.lag.bytes'), 'medium',
    'How many bytes must follow a segment before it is copied to remote storage; -1 means none.',
    { valid: atLeast(-1), isIgnored: true }),
  bool('remote.log.delete.on.disable', 'false', 'medium',
    'Whether the segments in remote storage are deleted when `remote.storage.enable` becomes ' +
    'false.', { isIgnored: true }),
  bool('errors.deadletterqueue.group.enable', 'false', 'medium',
    'Whether share groups can use this topic as a dead-letter topic.'),
  int('internal.segment.bytes', null, 'medium',
    'Replaces `segment.bytes` in tests, which need smaller segments than Kafka allows.',
    { isInternal: true }),
] as const;

/** Kafka 4 no longer has them. They are listed only with `ottla.compatibility.level=2.4`. */
// biome-ignore format: a table
const OLD_ROWS = [
  string('message.format.version', '2.4-IV1', 'medium', 'The version of the record batches.',
    { isIgnored: true }),
  bool('message.downconversion.enable', 'true', 'low',
    'Whether old consumers get record batches in an older format.'),
  long('message.timestamp.difference.max.ms', '9223372036854775807', 'medium',
    "How far the timestamp of a new record may differ from the broker's clock.",
    { valid: atLeast(0) }),
] as const;

type Row = (typeof ROWS)[number] | (typeof OLD_ROWS)[number];
/** Settings that have an effect; `TopicSettings.get` returns their values. */
export type TopicSettingName = Exclude<Row, { readonly isIgnored: true }>['name'];
type TopicSettingValue<N extends TopicSettingName> = ValueOf<Extract<Row, { readonly name: N }>>;

export const TOPIC_SETTINGS = new SettingsTable<SettingDefinition>(ROWS);
const TOPIC_SETTINGS_2_4 = new SettingsTable<SettingDefinition>([...ROWS, ...OLD_ROWS]);

type RawValues = ReadonlyMap<string, string>;

/** The topic settings that clients see if the properties of the broker are these. */
export const topicSettingsOf = (brokerProperties: RawValues): SettingsTable =>
  brokerProperties.has('ottla.compatibility.level') ? TOPIC_SETTINGS_2_4 : TOPIC_SETTINGS;

/** Where the value of a topic setting can come from. The first one that has a value applies. */
export interface TopicSettingLayers {
  /** Set for the topic. */
  readonly topic?: RawValues;
  /** Dynamic settings of one broker. */
  readonly broker?: RawValues;
  /** Dynamic settings of all brokers. */
  readonly cluster?: RawValues;
  /** The properties of the broker. */
  readonly static?: RawValues;
}

/** The current settings of one topic. */
export class TopicSettings {
  /** Without layers, every setting has its default value. */
  constructor(private readonly layers: TopicSettingLayers = {}) {}

  get<N extends TopicSettingName>(name: N): TopicSettingValue<N> {
    const definition = TOPIC_SETTINGS_2_4.get(name) as SettingDefinition;
    const { value } = findTopicSetting(definition, this.layers);
    return readSetting(definition, value) as TopicSettingValue<N>;
  }

  /** This is the row `retention-from-append` in `differences.ts`. */
  get countsRetentionFromAppend(): boolean {
    const definition = TOPIC_SETTINGS.get('retention.ms') as SettingDefinition;
    const { source } = findTopicSetting(definition, this.layers);
    return source === 'default' && !isStrict(this.layers.static ?? new Map());
  }
}

/** The value that applies to a topic, as text, and where it comes from. */
export function findTopicSetting(
  definition: SettingDefinition,
  layers: TopicSettingLayers,
): { readonly value: string | null; readonly source: SettingSource } {
  const own = layers.topic?.get(definition.name);
  if (own !== undefined) return { value: own, source: 'topic' };
  return (
    inherited(definition, layers.broker, 'broker') ??
    inherited(definition, layers.cluster, 'clusterDefault') ??
    inherited(definition, layers.static, 'staticBroker') ?? {
      value: defaultText(definition),
      source: 'default',
    }
  );
}

function inherited(
  { synonyms }: SettingDefinition,
  rawValues: RawValues | undefined,
  source: SettingSource,
) {
  if (rawValues === undefined || synonyms === undefined) return undefined;
  for (const synonym of synonyms) {
    const text = rawValues.get(synonym.name);
    if (text === undefined) continue;
    if (source !== 'staticBroker' && !isValidForBrokers(synonym.name, text)) continue;
    return { value: synonymValue(synonym, text), source };
  }
  return undefined;
}

/** The controller of Apache Kafka stores any string as a dynamic setting of brokers. */
function isValidForBrokers(name: string, text: string): boolean {
  const definition = BROKER_SETTINGS.get(name);
  return definition === undefined || !isSettingProblem(parseSetting(definition, text));
}

/**
 * Validates the settings that a topic would have after a change. `existing` are its settings before
 * the change, `brokerProperties` provide the values of settings that the topic does not have.
 */
export function validateTopicSettings(
  topic: RawValues,
  existing: RawValues,
  brokerProperties: RawValues,
): SettingProblem | undefined {
  const table = TOPIC_SETTINGS_2_4;
  // This is the row `removed-topic-settings` in `differences.ts`.
  const known = isStrict(brokerProperties) ? topicSettingsOf(brokerProperties) : table;
  for (const name of topic.keys()) {
    // Karafka's command `topics` recognizes this message by its beginning.
    if (!known.has(name)) return invalidSetting(`Unknown topic config name: ${name}`);
  }
  const rawValues = new Map<string, string>();
  for (const definition of table.definitions) {
    // `parse` knows the defaults.
    const value =
      topic.get(definition.name) ?? inherited(definition, brokerProperties, 'staticBroker')?.value;
    if (typeof value === 'string') rawValues.set(definition.name, value);
  }
  const values = table.parse(rawValues);
  if (isSettingProblem(values)) return values;
  return compactionLagProblem(values) ?? remoteStorageProblem(values, existing);
}

function compactionLagProblem(values: SettingValues): SettingProblem | undefined {
  const min = values.get('min.compaction.lag.ms') as bigint;
  const max = values.get('max.compaction.lag.ms') as bigint;
  if (min <= max) return undefined;
  return invalidSetting(
    `min.compaction.lag.ms is ${min}, but must not exceed max.compaction.lag.ms, which is ${max}.`,
  );
}

/** ottla has no remote storage, so it responds like a Kafka broker on which it is disabled. */
function remoteStorageProblem(
  values: SettingValues,
  existing: RawValues,
): SettingProblem | undefined {
  if (values.get('remote.storage.enable') === true) {
    // Kafka's RemoteTopicCrudTest compares the part before the colon.
    return invalidSetting(
      'Tiered Storage functionality is disabled in the broker: ' +
        'ottla has no remote storage, so set remote.storage.enable to false.',
    );
  }
  const wasEnabled = existing.get('remote.storage.enable')?.trim().toLowerCase() === 'true';
  if (wasEnabled && values.get('remote.log.delete.on.disable') !== true) {
    return invalidSetting(
      'remote.storage.enable was true, so the topic may have records in remote storage. ' +
        'To give them up, also set remote.log.delete.on.disable=true.',
    );
  }
  return undefined;
}

function throttledReplicasProblem(value: SettingValue): string | undefined {
  const replicas = value as readonly string[];
  if (replicas.join('') === '*') return undefined;
  if (replicas.every((replica) => /^([0-9]+:[0-9]+)?$/.test(replica))) return undefined;
  return 'Write partition:broker pairs, like 0:1,1:2, or only * for all replicas';
}
