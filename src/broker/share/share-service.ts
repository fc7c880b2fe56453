/** All parts of share groups on this broker, except the members. It is loaded on first use. */
import type { MetadataDelta } from '../../metadata/image/delta';
import type { MetadataImage } from '../../metadata/image/image';
import type { Platform } from '../../platform/platform';
import type { Purgatory } from '../../replication/purgatory';
import type { ShareServices } from '../../server/services';
import type { Settings } from '../../settings/settings';
import type { DeadLetters, Persister } from '../../share/persister';
import type { ClientFactory } from '../connections/client-factory';
import type { ControllerClient } from '../connections/controller-client';
import type { CoordinatorContext } from '../coordination/runtime';

export interface ShareServiceOptions extends CoordinatorContext {
  readonly platform: Platform;
  readonly settings: Settings;
  readonly purgatory: Purgatory;
  readonly clients: ClientFactory;
  readonly controller: ControllerClient;
}

export class ShareService implements ShareServices {
  declare readonly persister: Persister;
  declare readonly deadLetters: DeadLetters;

  constructor(readonly options: ShareServiceOptions) {}

  onMetadataUpdate(_image: MetadataImage, _delta: MetadataDelta): void {}

  close(): void {}
}
