/** The settings in force for one consumer group: its own, or else those of the broker. */
import type { MetadataImage } from '../../metadata/image/image';
import type { Settings } from '../../settings/settings';
import type { GroupConfig } from '../epochs/update';

export function groupConfig(
  groupId: string,
  image: MetadataImage,
  settings: Settings,
): GroupConfig {
  const own = image.configOf({ type: 'group', name: groupId });
  // The broker's limits may have changed since the group got its value.
  const within = (name: string, min: number, max: number): number | undefined =>
    own.has(name) ? Math.min(Math.max(Number(own.get(name)), min), max) : undefined;
  const offload = own.get('consumer.assignor.offload.enable')?.trim().toLowerCase();
  return {
    sessionTimeoutMs:
      within(
        'consumer.session.timeout.ms',
        settings.get('group.consumer.min.session.timeout.ms'),
        settings.get('group.consumer.max.session.timeout.ms'),
      ) ?? settings.get('group.consumer.session.timeout.ms'),
    heartbeatIntervalMs:
      within(
        'consumer.heartbeat.interval.ms',
        settings.get('group.consumer.min.heartbeat.interval.ms'),
        settings.get('group.consumer.max.heartbeat.interval.ms'),
      ) ?? settings.get('group.consumer.heartbeat.interval.ms'),
    assignmentIntervalMs:
      within(
        'consumer.assignment.interval.ms',
        settings.get('group.consumer.min.assignment.interval.ms'),
        settings.get('group.consumer.max.assignment.interval.ms'),
      ) ?? settings.get('group.consumer.assignment.interval.ms'),
    mayUseWorker:
      offload === undefined
        ? settings.get('group.consumer.assignor.offload.enable')
        : offload === 'true',
    assignor: own.get('consumer.assignor.name')?.trim(),
  };
}
