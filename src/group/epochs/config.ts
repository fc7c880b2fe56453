/** The settings in force for one group: its own, or else those of the broker. */

import type { MetadataImage } from '../../metadata/image/image';
import type { Settings } from '../../settings/settings';
import type { EpochGroup } from './group';

export interface GroupConfig {
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly assignmentIntervalMs: number;
  readonly mayUseWorker: boolean;
  /** The assignor if no member asks for one; undefined for the broker's default. */
  readonly assignor: string | undefined;
}

export function groupConfig(
  { groupId, type }: EpochGroup,
  image: MetadataImage,
  settings: Settings,
): GroupConfig {
  const own = image.configOf({ type: 'group', name: groupId });
  const duration = (
    name: `${'session.timeout' | 'heartbeat.interval' | 'assignment.interval'}.ms`,
  ) => {
    const value = own.get(`${type}.${name}`);
    if (value === undefined) return settings.get(`group.${type}.${name}`);
    // The broker's limits may have changed since the group got its value.
    const atLeastMin = Math.max(Number(value), settings.get(`group.${type}.min.${name}`));
    return Math.min(atLeastMin, settings.get(`group.${type}.max.${name}`));
  };
  const offload = own.get(`${type}.assignor.offload.enable`)?.trim().toLowerCase();
  return {
    sessionTimeoutMs: duration('session.timeout.ms'),
    heartbeatIntervalMs: duration('heartbeat.interval.ms'),
    assignmentIntervalMs: duration('assignment.interval.ms'),
    mayUseWorker:
      offload === undefined
        ? settings.get(`group.${type}.assignor.offload.enable`)
        : offload === 'true',
    assignor: own.get(`${type}.assignor.name`)?.trim(),
  };
}
