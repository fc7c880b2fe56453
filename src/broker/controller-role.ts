/**
 * The controller role, apart from handling requests as the active controller: the node registers,
 * detects crashed brokers, and stops after them.
 */
import type { Platform } from '../platform/platform';
import type { ListenerConfig } from '../settings/listeners';
import type { Settings } from '../settings/settings';
import type { ControllerClient } from './connections/controller-client';
import { randomUuid } from './format/random-uuid';
import { BrokerFailureDetector } from './membership/broker-failure-detector';
import { ControllerRegistrationManager } from './membership/controller-registration-manager';
import type { MetadataQuorum } from './metadata-quorum';

/** How long a stopping controller waits for brokers that are stopping too. */
const BROKER_SHUTDOWN_TIMEOUT_MS = 2_000;
/** Brokers that stop together with this controller have requested their shutdown by then. */
const SHUTDOWN_NOTICE_MS = 150;

export interface ControllerRoleOptions {
  readonly platform: Platform;
  readonly settings: Settings;
  readonly quorum: MetadataQuorum;
  readonly controller: ControllerClient;
  /** The listeners of this controller, with their real ports. */
  readonly listeners: readonly ListenerConfig[];
  /** Called on an unexpected error, which is a bug. */
  readonly failed: (error: unknown) => void;
}

export class ControllerRole {
  readonly heartbeats: BrokerFailureDetector;
  readonly #options: ControllerRoleOptions;
  readonly #registration: ControllerRegistrationManager;

  constructor(options: ControllerRoleOptions) {
    const { platform, settings, quorum } = options;
    const { clock, network, random, log } = platform;
    const { nodeId } = settings;
    this.#options = options;
    this.heartbeats = new BrokerFailureDetector({
      clock,
      network,
      logger: log.with({ module: 'controller' }),
      quorum,
      nodeId,
      isEnabled: settings.isLenient('crash-detection'),
      graceMs: settings.get('ottla.broker.lost.grace.ms'),
    });
    this.#registration = new ControllerRegistrationManager({
      ...options,
      clock,
      logger: log,
      nodeId,
      incarnationId: randomUuid(random),
    });
  }

  /**
   * Waits until brokers that are stopping have completed their controlled shutdown. When a whole
   * cluster stops, they need a majority of its controllers for that.
   */
  async awaitBrokerShutdowns(): Promise<void> {
    const { platform, quorum } = this.#options;
    if (quorum.voters.size < 2) return;
    const { clock } = platform;
    await clock.sleep(SHUTDOWN_NOTICE_MS);
    if (!this.#isAnyBrokerStopping) return;
    await new Promise<void>((resolve) => {
      const timer = clock.setTimer(BROKER_SHUTDOWN_TIMEOUT_MS, () => done());
      const unsubscribe = quorum.metadata.subscribe(() => {
        if (!this.#isAnyBrokerStopping) done();
      });
      const done = (): void => {
        timer.cancel();
        unsubscribe();
        resolve();
      };
    });
  }

  async stop(): Promise<void> {
    this.heartbeats.close();
    await this.#registration.stop();
  }

  get #isAnyBrokerStopping(): boolean {
    const { quorum, settings } = this.#options;
    return [...quorum.metadata.image.brokers.values()].some(
      ({ id, isFenced, isInControlledShutdown }) =>
        id !== settings.nodeId && isInControlledShutdown && !isFenced,
    );
  }
}
