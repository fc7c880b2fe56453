/** The effective settings of one group: its overrides, or else the broker's defaults. */
import type { MetadataImage } from '../../metadata/image/image';
import { groupFlag, groupNumber } from '../../settings/group-values';
import type { Settings } from '../../settings/settings';
import type { EpochGroup } from './group';

export interface GroupConfig {
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly assignmentIntervalMs: number;
  readonly mayUseWorker: boolean;
  /** The assignor if no member requests one; undefined for the broker's default. */
  readonly assignor: string | undefined;
}

/**
 * The names of the settings are written in full, so that a search finds them. A share group cannot
 * choose its assignor.
 */
const NAMES = {
  consumer: {
    session: 'consumer.session.timeout.ms',
    heartbeat: 'consumer.heartbeat.interval.ms',
    assignment: 'consumer.assignment.interval.ms',
    offload: 'consumer.assignor.offload.enable',
    brokerOffload: 'group.consumer.assignor.offload.enable',
    assignor: 'consumer.assignor.name',
  },
  share: {
    session: 'share.session.timeout.ms',
    heartbeat: 'share.heartbeat.interval.ms',
    assignment: 'share.assignment.interval.ms',
    offload: 'share.assignor.offload.enable',
    brokerOffload: 'group.share.assignor.offload.enable',
    assignor: undefined,
  },
  streams: {
    session: 'streams.session.timeout.ms',
    heartbeat: 'streams.heartbeat.interval.ms',
    assignment: 'streams.assignment.interval.ms',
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
  const { session, heartbeat, assignment, offload, brokerOffload, assignor } = NAMES[type];
  return {
    sessionTimeoutMs: groupNumber(own, session, settings),
    heartbeatIntervalMs: groupNumber(own, heartbeat, settings),
    assignmentIntervalMs: groupNumber(own, assignment, settings),
    mayUseWorker: groupFlag(own, offload, settings.get(brokerOffload)),
    assignor: assignor && own.get(assignor)?.trim(),
  };
}
