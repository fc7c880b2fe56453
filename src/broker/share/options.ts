/** The dependencies of the share group components. */
import type { Platform } from '../../platform/platform';
import type { Purgatory } from '../../replication/purgatory';
import type { GroupCoordinator } from '../../server/coordinators';
import type { Counters } from '../../server/counters';
import type { Settings } from '../../settings/settings';
import type { ClientFactory } from '../connections/client-factory';
import type { ControllerClient } from '../connections/controller-client';
import type { CoordinatorContext } from '../coordination/runtime';
import type { PartitionSettingsCache } from '../partition-settings-cache';

export interface ShareServiceOptions extends CoordinatorContext {
  readonly groups: GroupCoordinator;
  readonly platform: Platform;
  readonly settings: Settings;
  readonly partitionSettings: PartitionSettingsCache;
  readonly purgatory: Purgatory;
  readonly counters: Counters;
  readonly clients: ClientFactory;
  readonly controller: ControllerClient;
}
