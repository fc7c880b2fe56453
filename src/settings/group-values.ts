/** The effective values for one group: its own, or else those of the broker. */
import type { BrokerSettingName } from './broker-settings';
import type { Settings } from './settings';

const row = <Name extends string>(
  name: Name,
  ofBroker: `group.${Name}`,
  min?: string,
  max?: string,
) => ({ name, ofBroker, min, max });

/**
 * The numbers that a group can set, each with the broker's settings for its default and its limits.
 * The names are written in full, so that a search finds them.
 */
// biome-ignore format: a table
export const GROUP_BOUNDS = [
  row('consumer.heartbeat.interval.ms', 'group.consumer.heartbeat.interval.ms',
    'group.consumer.min.heartbeat.interval.ms', 'group.consumer.max.heartbeat.interval.ms'),
  row('consumer.session.timeout.ms', 'group.consumer.session.timeout.ms',
    'group.consumer.min.session.timeout.ms', 'group.consumer.max.session.timeout.ms'),
  row('consumer.assignment.interval.ms', 'group.consumer.assignment.interval.ms',
    'group.consumer.min.assignment.interval.ms', 'group.consumer.max.assignment.interval.ms'),
  row('share.heartbeat.interval.ms', 'group.share.heartbeat.interval.ms',
    'group.share.min.heartbeat.interval.ms', 'group.share.max.heartbeat.interval.ms'),
  row('share.session.timeout.ms', 'group.share.session.timeout.ms',
    'group.share.min.session.timeout.ms', 'group.share.max.session.timeout.ms'),
  row('share.record.lock.duration.ms', 'group.share.record.lock.duration.ms',
    'group.share.min.record.lock.duration.ms', 'group.share.max.record.lock.duration.ms'),
  row('share.delivery.count.limit', 'group.share.delivery.count.limit',
    'group.share.min.delivery.count.limit', 'group.share.max.delivery.count.limit'),
  row('share.partition.max.record.locks', 'group.share.partition.max.record.locks',
    'group.share.min.partition.max.record.locks', 'group.share.max.partition.max.record.locks'),
  row('share.assignment.interval.ms', 'group.share.assignment.interval.ms',
    'group.share.min.assignment.interval.ms', 'group.share.max.assignment.interval.ms'),
  row('streams.heartbeat.interval.ms', 'group.streams.heartbeat.interval.ms',
    'group.streams.min.heartbeat.interval.ms', 'group.streams.max.heartbeat.interval.ms'),
  row('streams.session.timeout.ms', 'group.streams.session.timeout.ms',
    'group.streams.min.session.timeout.ms', 'group.streams.max.session.timeout.ms'),
  row('streams.num.standby.replicas', 'group.streams.num.standby.replicas',
    undefined, 'group.streams.max.standby.replicas'),
  row('streams.assignment.interval.ms', 'group.streams.assignment.interval.ms',
    'group.streams.min.assignment.interval.ms', 'group.streams.max.assignment.interval.ms'),
  row('streams.task.offset.interval.ms', 'group.streams.task.offset.interval.ms',
    'group.streams.min.task.offset.interval.ms'),
  row('streams.num.warmup.replicas', 'group.streams.num.warmup.replicas',
    undefined, 'group.streams.max.warmup.replicas'),
  row('streams.initial.rebalance.delay.ms', 'group.streams.initial.rebalance.delay.ms'),
  row('streams.acceptable.recovery.lag', 'group.streams.acceptable.recovery.lag'),
];

const BOUNDS_BY_NAME = new Map(GROUP_BOUNDS.map((bounds) => [bounds.name as string, bounds]));

/** The group settings whose default is the broker's setting `group.NAME`. */
type NameWithDefault<Name = BrokerSettingName> = Name extends `group.${infer Rest}` ? Rest : never;

/**
 * The effective number for a group that has the settings `own`: its own value, or else the
 * broker's. The broker's limits may have changed since the group got its value, so they reapply.
 */
export function groupNumber(
  own: ReadonlyMap<string, string>,
  name: NameWithDefault,
  settings: Settings,
): number {
  const ofBroker = (setting: string) => Number(settings.get(setting as BrokerSettingName));
  // A name from the table is a much faster key than one that is built here.
  const { ofBroker: setting = `group.${name}`, min, max } = BOUNDS_BY_NAME.get(name) ?? {};
  if (!own.has(name)) return ofBroker(setting);
  const value = Math.max(Number(own.get(name)), min === undefined ? -Infinity : ofBroker(min));
  return Math.min(value, max === undefined ? Infinity : ofBroker(max));
}

/** The effective boolean for a group that has the settings `own`. */
export function groupFlag(
  own: ReadonlyMap<string, string>,
  name: string,
  otherwise: boolean,
): boolean {
  const text = own.get(name);
  return text === undefined ? otherwise : text.trim().toLowerCase() === 'true';
}
