/** The settings in force for one group: its own, or else those of the broker. */
import type { MetadataImage } from '../../metadata/image/image';
import { groupFlag, groupNumber } from '../../settings/group-values';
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

/**
 * The names of the settings are written in full, so that a search finds them. A share group cannot
 * choose its assignor.
 */
const NAMES = {
  consumer: {
    offload: 'consumer.assignor.offload.enable',
    brokerOffload: 'group.consumer.assignor.offload.enable',
    assignor: 'consumer.assignor.name',
  },
  share: {
    offload: 'share.assignor.offload.enable',
    brokerOffload: 'group.share.assignor.offload.enable',
    assignor: undefined,
  },
  streams: {
    offload: 'streams.assignor.offload.enable',
    brokerOffload: 'group.streams.assignor.offload.enable',
    assignor: 'streams.assignor.name',
  },
} as const;

export function groupConfig(
  { groupId, type }: EpochGroup,
  image: MetadataImage,
  settings: Settings,
): GroupConfig {
  const own = image.configOf({ type: 'group', name: groupId });
  const { offload, brokerOffload, assignor } = NAMES[type];
  return {
    sessionTimeoutMs: groupNumber(own, `${type}.session.timeout.ms`, settings),
    heartbeatIntervalMs: groupNumber(own, `${type}.heartbeat.interval.ms`, settings),
    assignmentIntervalMs: groupNumber(own, `${type}.assignment.interval.ms`, settings),
    mayUseWorker: groupFlag(own, offload, settings.get(brokerOffload)),
    assignor: assignor && own.get(assignor)?.trim(),
  };
}
