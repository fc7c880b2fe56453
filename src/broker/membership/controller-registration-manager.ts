/**
 * Registers this controller with the active one (KIP-919): its listeners and the features that it
 * supports. Repeats that after each change of the active controller until the image shows it.
 */
import type { NodeId, Uuid } from '../../base/ids';
import { FEATURES_TO_REGISTER, supports } from '../../metadata/features';
import type { Clock, Logger, Timer } from '../../platform/platform';
import { ControllerRegistration } from '../../protocol/apis/controller-registration';
import { Errors, errorName } from '../../protocol/errors';
import { type ListenerConfig, SECURITY_PROTOCOLS } from '../../settings/listeners';
import type { ControllerClient } from '../connections/controller-client';
import type { MetadataQuorum } from '../metadata-quorum';

/** Pause before a failed registration is sent again. */
const RETRY_MS = 100;

export interface ControllerRegistrationOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly controller: ControllerClient;
  readonly quorum: MetadataQuorum;
  readonly nodeId: NodeId;
  /** Changes with each start of the process. */
  readonly incarnationId: Uuid;
  /** The listeners of this controller, with their real ports. */
  readonly listeners: readonly ListenerConfig[];
  /** Called on an unexpected error, which is a bug. */
  readonly failed: (error: unknown) => void;
}

export class ControllerRegistrationManager {
  readonly #options: ControllerRegistrationOptions;
  readonly #unsubscribe: readonly (() => void)[];
  #request: Promise<void> | undefined;
  #retry: Timer | undefined;
  #isStopped = false;

  /** Starts to register at once. */
  constructor(options: ControllerRegistrationOptions) {
    this.#options = options;
    const { quorum, nodeId } = options;
    this.#unsubscribe = [
      quorum.onLeaderChange(() => this.#registerIfNeeded()),
      quorum.metadata.subscribe((_image, { controllers, features }) => {
        if (controllers.has(nodeId) || features.size > 0) this.#registerIfNeeded();
      }),
    ];
    this.#registerIfNeeded();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#retry?.cancel();
    for (const unsubscribe of this.#unsubscribe) unsubscribe();
    await this.#request;
  }

  get #isRegistered(): boolean {
    const { quorum, nodeId, incarnationId } = this.#options;
    return quorum.metadata.image.controllers.get(nodeId)?.incarnationId === incarnationId;
  }

  #registerIfNeeded(): void {
    const { quorum, clock, failed } = this.#options;
    const hasLeader = quorum.leaderId !== undefined;
    // An empty metadata log has no metadata.version yet, and old ones have no registrations.
    const { metadataVersion } = quorum.metadata.image;
    const isReady = hasLeader && supports.controllerRegistration(metadataVersion);
    if (this.#isStopped || !isReady || this.#isRegistered || this.#request !== undefined) return;
    this.#retry?.cancel();
    this.#request = this.#register().then(
      (isDone) => {
        this.#request = undefined;
        if (isDone || this.#isStopped) return;
        this.#retry = clock.setTimer(RETRY_MS, () => this.#registerIfNeeded());
      },
      (error: unknown) => failed(error),
    );
  }

  async #register(): Promise<boolean> {
    const { controller, logger, nodeId, incarnationId, listeners } = this.#options;
    const { errorCode } = await controller.sendAsNode(ControllerRegistration, {
      controllerId: nodeId,
      incarnationId,
      zkMigrationReady: false,
      listeners: listeners.map(({ advertised: { name, host, port }, protocol }) => ({
        name,
        host,
        port,
        securityProtocol: SECURITY_PROTOCOLS.indexOf(protocol),
      })),
      features: FEATURES_TO_REGISTER,
    });
    if (errorCode === Errors.NONE) return true;
    logger.debug('controller registration was rejected', { error: errorName(errorCode) });
    return false;
  }
}
