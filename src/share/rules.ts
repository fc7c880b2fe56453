/** The settings of a share group that the leader of a partition applies. */
import type { MetadataImage } from '../metadata/image/image';
import { groupFlag, groupNumber } from '../settings/group-values';
import type { Settings } from '../settings/settings';
import type { DeliveryRules } from './record-state';

export interface ShareRules extends DeliveryRules {
  readonly lockDurationMs: number;
  /** The greatest distance from the start offset at which new records are delivered. */
  readonly windowSize: number;
  readonly mayRenew: boolean;
  readonly isReadCommitted: boolean;
  /** The value of `share.auto.offset.reset`, in lower case. */
  readonly offsetReset: string;
}

export function shareRules(
  groupId: string,
  image: MetadataImage,
  settings: Settings,
  hasDeadLetters: boolean,
): ShareRules {
  const own = image.configOf({ type: 'group', name: groupId });
  const word = (name: string) => own.get(name)?.trim().toLowerCase();
  return {
    deliveryCountLimit: groupNumber(own, 'share.delivery.count.limit', settings),
    hasDeadLetters,
    lockDurationMs: groupNumber(own, 'share.record.lock.duration.ms', settings),
    windowSize: groupNumber(own, 'share.partition.max.record.locks', settings),
    mayRenew: groupFlag(own, 'share.renew.acknowledge.enable', true),
    isReadCommitted: word('share.isolation.level') === 'read_committed',
    offsetReset: word('share.auto.offset.reset') ?? 'latest',
  };
}
