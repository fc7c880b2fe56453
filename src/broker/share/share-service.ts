/** All parts of share groups on this broker, except their members. It is loaded on first use. */
import type { MetadataDelta } from '../../metadata/image/delta';
import type { MetadataImage } from '../../metadata/image/image';
import { DEAD_LETTER_CLIENT_ID_SUFFIX } from '../../server/handlers/records/memory-check';
import type { ShareServices } from '../../server/services';
import { type EndOffsets, GroupStates } from '../../server/share/group-states';
import { SharePartitionManager } from '../../server/share/share-partition-manager';
import type { InterBrokerClient } from '../connections/inter-broker-client';
import { ShareCoordinatorService } from './coordinator';
import { DeadLetterWriter, PRODUCE_TIMEOUT_MS } from './dead-letters';
import { endOffsetsFinder } from './end-offsets';
import { isCurrentLeader } from './leader-check';
import type { ShareServiceOptions } from './options';
import { StatePersister } from './persister';

export class ShareService implements ShareServices {
  readonly groupStates: GroupStates;
  readonly endOffsets: EndOffsets;
  readonly coordinator: ShareCoordinatorService;
  readonly persister: StatePersister;
  readonly summaries: StatePersister;
  readonly deadLetters: DeadLetterWriter;
  readonly leader: SharePartitionManager;
  readonly #clients: InterBrokerClient[] = [];

  constructor(readonly options: ShareServiceOptions) {
    this.coordinator = new ShareCoordinatorService(options, options.settings, (key) =>
      this.leader.find(key)?.confirm(),
    );
    const writeTimeoutMs = options.settings.get('share.coordinator.write.timeout.ms');
    const stateClient = this.#newClient('share-state', writeTimeoutMs);
    this.persister = new StatePersister(options, this.coordinator, stateClient);
    const summariesClient = this.#newClient('share-summaries', writeTimeoutMs);
    this.summaries = new StatePersister(options, this.coordinator, summariesClient);
    const deadLetterClient = this.#newClient(DEAD_LETTER_CLIENT_ID_SUFFIX, PRODUCE_TIMEOUT_MS);
    this.deadLetters = new DeadLetterWriter(options, deadLetterClient);
    this.leader = new SharePartitionManager({
      ...options,
      offload: options.platform.offload,
      persister: this.persister,
      deadLetters: this.deadLetters,
      isCurrentLeader: (key, leaderEpoch) => isCurrentLeader(options, key, leaderEpoch),
    });
    const { persister } = this;
    const endOffsets = endOffsetsFinder(options, this.#newClient('offsets', writeTimeoutMs));
    this.endOffsets = endOffsets;
    this.groupStates = new GroupStates({ ...options, persister, endOffsets });
  }

  onMetadataUpdate(image: MetadataImage, delta: MetadataDelta): void {
    this.coordinator.onMetadataUpdate(image, delta);
    this.leader.onMetadataUpdate(image, delta);
  }

  close(): void {
    this.leader.close();
    this.persister.close();
    this.summaries.close();
    this.deadLetters.close();
    this.coordinator.close();
    for (const client of this.#clients) client.close();
  }

  /** Responses arrive in the order of requests, so each purpose has its own connections. */
  #newClient(purpose: string, replicationTimeoutMs: number): InterBrokerClient {
    const { clients, settings } = this.options;
    const client = clients.toBrokers({
      clientId: `broker-${settings.nodeId}-${purpose}`,
      // If a broker is frozen or unreachable, there must be time left to try its successor.
      requestTimeoutMs: replicationTimeoutMs + 2_000,
      reconnectBackoffMs: 50,
      reconnectBackoffMaxMs: 1_000,
    });
    this.#clients.push(client);
    return client;
  }
}
