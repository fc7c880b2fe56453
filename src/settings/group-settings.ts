/** The settings of groups: the table, and their validation. */

import { isoDurationMs } from '../base/iso-duration';
import { defaultFromBroker } from './broker-settings';
import {
  atLeast,
  invalidSetting,
  isSettingProblem,
  oneOf,
  readList,
  type SettingDefinition,
  type SettingProblem,
  SettingsTable,
  type SettingValue,
  type SettingValues,
  settingOfType,
} from './definition';
import { GROUP_BOUNDS } from './group-values';

const bool = settingOfType('boolean');
const string = settingOfType('string');
const int = settingOfType('int');
const long = settingOfType('long');
const list = settingOfType('list');

const validOffsetReset = {
  kind: 'custom',
  text: '[latest, earliest, by_duration:PnDTnHnMn.nS]',
  problem: offsetResetProblem,
} as const;

// biome-ignore format: a table
export const GROUP_SETTINGS = new SettingsTable<SettingDefinition>([
  int('consumer.session.timeout.ms',
    defaultFromBroker('group.consumer.session.timeout.ms'), 'medium',
    'How long after its last heartbeat a member is removed from the consumer group.',
    { valid: atLeast(1) }),
  int('consumer.heartbeat.interval.ms',
    defaultFromBroker('group.consumer.heartbeat.interval.ms'), 'medium',
    'How often the members of the consumer group send a heartbeat.',
    { valid: atLeast(1) }),
  int('consumer.assignment.interval.ms',
    defaultFromBroker('group.consumer.assignment.interval.ms'), 'medium',
    'The minimum interval between assignments of the consumer group.',
    { valid: atLeast(0) }),
  bool('consumer.assignor.offload.enable',
    defaultFromBroker('group.consumer.assignor.offload.enable'), 'medium',
    'Whether a large assignment of the consumer group is calculated on another thread.',
    { isInternal: true }),
  string('consumer.assignor.name', null, 'medium',
    'The assignor of the consumer group if no member requests one. Only ottla has this setting.',
    { isInternal: true }),
  int('share.session.timeout.ms', defaultFromBroker('group.share.session.timeout.ms'), 'medium',
    'How long after its last heartbeat a member is removed from the share group.',
    { valid: atLeast(1) }),
  int('share.heartbeat.interval.ms',
    defaultFromBroker('group.share.heartbeat.interval.ms'), 'medium',
    'How often the members of the share group send a heartbeat.',
    { valid: atLeast(1) }),
  int('share.record.lock.duration.ms',
    defaultFromBroker('group.share.record.lock.duration.ms'), 'medium',
    'The duration of the acquisition lock that a consumer holds on a record.',
    { valid: atLeast(1000) }),
  int('share.delivery.count.limit', defaultFromBroker('group.share.delivery.count.limit'), 'medium',
    'How often the share group delivers a record before it gives up on it.',
    { valid: atLeast(2) }),
  int('share.partition.max.record.locks',
    defaultFromBroker('group.share.partition.max.record.locks'), 'medium',
    'The maximum number of records of one partition that the share group can process at the same ' +
    'time.',
    { valid: atLeast(100) }),
  string('share.auto.offset.reset', 'latest', 'medium',
    'Where the share group starts in a new partition: `earliest`, `latest`, or `by_duration:` ' +
    'and how long ago, as an ISO 8601 duration.', { valid: validOffsetReset }),
  string('share.isolation.level', 'read_uncommitted', 'medium',
    'Whether the share group receives records of open and aborted transactions.',
    { valid: oneOf('read_committed', 'read_uncommitted') }),
  bool('share.renew.acknowledge.enable', 'true', 'medium',
    'Whether consumers of the share group can renew the acquisition lock on a record.'),
  int('share.assignment.interval.ms',
    defaultFromBroker('group.share.assignment.interval.ms'), 'medium',
    'The minimum interval between assignments of the share group.',
    { valid: atLeast(0) }),
  bool('share.assignor.offload.enable',
    defaultFromBroker('group.share.assignor.offload.enable'), 'medium',
    'Whether the assignment of the share group is calculated on another thread.',
    { isInternal: true }),
  int('streams.session.timeout.ms', defaultFromBroker('group.streams.session.timeout.ms'), 'medium',
    'How long after its last heartbeat a member is removed from the streams group.',
    { valid: atLeast(1) }),
  int('streams.heartbeat.interval.ms',
    defaultFromBroker('group.streams.heartbeat.interval.ms'), 'medium',
    'How often the members of the streams group send a heartbeat.',
    { valid: atLeast(1) }),
  int('streams.num.standby.replicas',
    defaultFromBroker('group.streams.num.standby.replicas'), 'medium',
    'The number of standby replicas of each task.', { valid: atLeast(0) }),
  int('streams.initial.rebalance.delay.ms',
    defaultFromBroker('group.streams.initial.rebalance.delay.ms'), 'medium',
    'How long the new streams group waits for more members before its first assignment.',
    { valid: atLeast(0) }),
  int('streams.assignment.interval.ms',
    defaultFromBroker('group.streams.assignment.interval.ms'), 'medium',
    'The minimum interval between assignments of the streams group.',
    { valid: atLeast(0) }),
  bool('streams.assignor.offload.enable',
    defaultFromBroker('group.streams.assignor.offload.enable'), 'medium',
    'Whether the assignment of the streams group is calculated on another thread.',
    { isInternal: true }),
  int('streams.task.offset.interval.ms',
    defaultFromBroker('group.streams.task.offset.interval.ms'), 'medium',
    'How often the members of the streams group report the offsets of their tasks.',
    { valid: atLeast(1), isInternal: true }),
  int('streams.num.warmup.replicas',
    defaultFromBroker('group.streams.num.warmup.replicas'), 'medium',
    'The maximum number of warm-up replicas.',
    { valid: atLeast(0), isInternal: true, isIgnored: true }),
  list('streams.rack.aware.assignment.tags',
    defaultFromBroker('group.streams.rack.aware.assignment.tags'), 'low',
    'The client tags that each member should have. The heartbeat response reports missing tags.',
    { valid: { kind: 'list', values: [], mayBeEmpty: true } }),
  long('streams.acceptable.recovery.lag',
    defaultFromBroker('group.streams.acceptable.recovery.lag'), 'medium',
    'The maximum lag, in records, at which a replica of a task can take over that task.',
    { valid: atLeast(0), isInternal: true }),
  string('streams.assignor.name', null, 'medium',
    'The assignor of the streams group; if not set, the first one in `group.streams.assignors`.',
    { synonyms: [{ name: 'group.streams.assignors' }] }),
  string('errors.deadletterqueue.topic.name', '', 'medium',
    'The dead-letter topic of the share group. If empty, undeliverable records are dropped.'),
  bool('errors.deadletterqueue.copy.record.enable', 'false', 'medium',
    'Whether a record is copied to the dead-letter topic in full, or only its topic, partition ' +
    'and offset.'),
]);

/**
 * Validates the settings that a group would have after a change. `brokerValue` returns a broker
 * setting as text.
 */
export function validateGroupSettings(
  group: ReadonlyMap<string, string>,
  brokerValue: (name: string) => string,
): SettingProblem | undefined {
  for (const name of group.keys()) {
    if (!GROUP_SETTINGS.has(name)) return invalidSetting(`Unknown group config name: ${name}`);
  }
  const tags = duplicateTagProblem(group);
  if (tags !== undefined) return tags;
  const read = GROUP_SETTINGS.parse(group);
  if (isSettingProblem(read)) return read;
  const values = new Map([...read].filter(([name]) => group.has(name)));
  return (
    boundsProblem(values, brokerValue) ??
    assignorProblem(values, brokerValue) ??
    consumerAssignorProblem(values, brokerValue) ??
    sessionProblem(values, brokerValue) ??
    deadLetterProblem(values)
  );
}

function duplicateTagProblem(group: ReadonlyMap<string, string>): SettingProblem | undefined {
  const name = 'streams.rack.aware.assignment.tags';
  const text = group.get(name)?.trim() ?? '';
  const tags = readList(text);
  if (new Set(tags).size === tags.length) return undefined;
  return invalidSetting(`${name} is ${text}: list each tag only once.`);
}

function boundsProblem(
  values: SettingValues,
  brokerValue: (name: string) => string,
): SettingProblem | undefined {
  for (const { name, min, max } of GROUP_BOUNDS) {
    const value = values.get(name);
    if (value === undefined) continue;
    const least = min === undefined ? Number.NEGATIVE_INFINITY : Number(brokerValue(min));
    const most = max === undefined ? Number.POSITIVE_INFINITY : Number(brokerValue(max));
    if (Number(value) >= least && Number(value) <= most) continue;
    // Kafka's ConfigCommandIntegrationTest compares these messages.
    if (min === undefined) return invalidSetting(`${name} must be less than or equal to ${most}`);
    if (max === undefined)
      return invalidSetting(`${name} must be greater than or equal to ${least}`);
    return invalidSetting(`${name} must be in the range ${least} to ${most} inclusive.`);
  }
  return undefined;
}

function assignorProblem(
  values: SettingValues,
  brokerValue: (name: string) => string,
): SettingProblem | undefined {
  const name = 'streams.assignor.name';
  const chosen = values.get(name);
  if (chosen === undefined) return undefined;
  const known = assignorNames(readList(brokerValue('group.streams.assignors')));
  if (known.includes(String(chosen))) return undefined;
  // Kafka's StreamsGroupHeartbeatRequestTest compares the part before the colon.
  const problem = `'${String(chosen)}' is not a registered task assignor`;
  return invalidSetting(`${problem}: set ${name} to one of ${known.join(', ')}.`);
}

/** The short names for `group.consumer.assignors`, which may also list Kafka's Java classes. */
export const assignorNames = (listed: readonly string[]): readonly string[] =>
  listed.map((name) => KAFKA_ASSIGNOR.exec(name)?.[1]?.toLowerCase() ?? name);

const KAFKA_ASSIGNOR =
  /^org\.apache\.kafka\.coordinator\.group\.(?:streams\.)?assignor\.(\w+?)(?:Task)?Assignor$/;

function consumerAssignorProblem(
  values: SettingValues,
  brokerValue: (name: string) => string,
): SettingProblem | undefined {
  const chosen = values.get('consumer.assignor.name');
  if (chosen === undefined) return undefined;
  const known = assignorNames(readList(brokerValue('group.consumer.assignors')));
  if (known.includes(String(chosen))) return undefined;
  return invalidSetting(`consumer.assignor.name must be one of: ${known.join(', ')}.`);
}

function sessionProblem(
  values: SettingValues,
  brokerValue: (name: string) => string,
): SettingProblem | undefined {
  for (const kind of ['consumer', 'share', 'streams']) {
    const session = `${kind}.session.timeout.ms`;
    const heartbeat = `${kind}.heartbeat.interval.ms`;
    if (!values.has(session) && !values.has(heartbeat)) continue;
    const effective = (name: string): number =>
      Number(values.get(name) ?? brokerValue(`group.${name}`));
    if (effective(session) > effective(heartbeat)) continue;
    // Kafka's ConfigCommandIntegrationTest compares this message.
    return invalidSetting(`${session} must be greater than ${heartbeat}`);
  }
  return undefined;
}

function deadLetterProblem(values: SettingValues): SettingProblem | undefined {
  const name = 'errors.deadletterqueue.topic.name';
  const topic = values.get(name);
  if (typeof topic !== 'string' || !topic.startsWith('__')) return undefined;
  return invalidSetting(`${name} is ${topic}, but the prefix __ is reserved for internal topics.`);
}

function offsetResetProblem(value: SettingValue): string | undefined {
  const text = String(value);
  const lower = text.toLowerCase();
  if (lower === 'earliest' || lower === 'latest') return undefined;
  const duration = /^by_duration:(.+)$/i.exec(text)?.[1];
  if (duration !== undefined && isoDurationMs(duration) !== undefined) return undefined;
  return 'Use earliest, latest, or by_duration: and an ISO 8601 duration, like by_duration:PT1H';
}
