/** The settings in force for one group: its own, or else those of the broker. */
import type { MetadataImage } from '../../metadata/image/image';
import { groupFlag, groupNumber } from '../../settings/group-settings';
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
  return {
    sessionTimeoutMs: groupNumber(own, `${type}.session.timeout.ms`, settings),
    heartbeatIntervalMs: groupNumber(own, `${type}.heartbeat.interval.ms`, settings),
    assignmentIntervalMs: groupNumber(own, `${type}.assignment.interval.ms`, settings),
    mayUseWorker: groupFlag(
      own,
      `${type}.assignor.offload.enable`,
      settings.get(`group.${type}.assignor.offload.enable`),
    ),
    assignor: own.get(`${type}.assignor.name`)?.trim(),
  };
}
