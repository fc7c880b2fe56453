/**
 * Keeps this broker registered with the active controller (KIP-631): registers it, sends its
 * heartbeats, has it unfenced once it has caught up, and requests the controlled shutdown.
 */
import type { BrokerEpoch, NodeId, Uuid } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import { FEATURES_TO_REGISTER } from '../../metadata/features';
import type { MetadataCache } from '../../metadata/metadata-cache';
import { type Clock, clientWallMs, type Logger, type Timer } from '../../platform/platform';
import { BrokerHeartbeat } from '../../protocol/apis/broker-heartbeat';
import { BrokerRegistration } from '../../protocol/apis/broker-registration';
import { Errors, errorName } from '../../protocol/errors';
import { SECURITY_PROTOCOLS, type SecurityProtocol } from '../../settings/listeners';
import type { ControllerClient } from '../connections/controller-client';

/** Pause before a failed request is sent again. */
const RETRY_MS = 100;
/** Log a warning if the first registration takes longer. */
const REGISTRATION_WARNING_MS = 10_000;
/** A controlled shutdown ends without a controller if no heartbeat succeeds within this time. */
const CONTROLLER_LOST_MS = 5_000;

export interface BrokerLifecycleOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly controller: Pick<ControllerClient, 'sendAsNode'>;
  readonly metadata: MetadataCache;
  readonly nodeId: NodeId;
  readonly clusterId: string;
  /** Changes with each start of the process. */
  readonly incarnationId: Uuid;
  readonly rack: string | null;
  readonly listeners: readonly {
    readonly name: string;
    readonly host: string;
    readonly port: number;
    readonly protocol: SecurityProtocol;
  }[];
  /** The ids of the online log directories, and of those that have failed since startup. */
  readonly directories: () => {
    readonly online: readonly Uuid[];
    readonly offline: readonly Uuid[];
  };
  readonly previousBrokerEpoch: BrokerEpoch | undefined;
  /** `broker.heartbeat.interval.ms` */
  readonly heartbeatIntervalMs: number;
  /** `initial.broker.registration.timeout.ms` */
  readonly timeoutMs: number;
  /** See `RaftClient.leaderSilenceMs`. */
  readonly leaderSilenceMs: () => number;
  /** Called on an unexpected error, which is a bug. */
  readonly failed: (error: unknown) => void;
}

export class BrokerLifecycleManager {
  readonly #options: BrokerLifecycleOptions;
  #brokerEpoch: BrokerEpoch = -1;
  #wantsFence = true;
  #wantsShutDown = false;
  /** Null until a log directory is cordoned for the first time. */
  #cordoned: readonly Uuid[] | null = null;
  #timer: Timer | undefined;
  #heartbeat: Promise<void> | undefined;
  /** Something changed during a heartbeat: send the next one immediately after it. */
  #isHeartbeatDue = false;
  #acceptedHeartbeats = 0;
  /** When the last accepted heartbeat was sent. Wall time advances even while a process hangs. */
  #acceptedAtMs = -Infinity;
  #isStopped = false;
  /** Completes the controlled shutdown. */
  #shutdownGranted: (() => void) | undefined;
  /** Ends the pause before the next attempt to register. */
  #endPause: (() => void) | undefined;

  constructor(options: BrokerLifecycleOptions) {
    this.#options = options;
  }

  /** -1 until the broker is registered. */
  get brokerEpoch(): BrokerEpoch {
    return this.#brokerEpoch;
  }

  /** An upper bound for the time since the controller last heard from this broker. */
  get silentForMs(): number {
    return clientWallMs(this.#options.clock) - this.#acceptedAtMs;
  }

  /**
   * Rejects with an OperatorError if the controller rejects this broker, if there is no controller
   * in time, or if `stop` is called.
   */
  async register(): Promise<void> {
    const { clock, logger, timeoutMs } = this.#options;
    const untilMs = clock.monotonicMs() + timeoutMs;
    const warning = clock.setTimer(REGISTRATION_WARNING_MS, () =>
      logger.warn('this broker is not registered yet: it waits for an active controller'),
    );
    try {
      for (;;) {
        const { errorCode, brokerEpoch } = await this.#requestRegistration();
        if (errorCode === Errors.NONE) {
          this.#brokerEpoch = brokerEpoch;
          return;
        }
        if (!RETRIABLE.has(errorCode) || clock.monotonicMs() >= untilMs) {
          throw registrationError(errorCode);
        }
        await this.#pause();
        if (this.#isStopped)
          throw new OperatorError('This broker was stopped during registration.');
      }
    } finally {
      warning.cancel();
    }
  }

  /** Requests to be unfenced. Resolves when the metadata image of this node shows it. */
  async unfence(): Promise<void> {
    this.#wantsFence = false;
    const unfenced = this.#whenUnfenced();
    this.sendHeartbeat();
    await unfenced;
  }

  /** The controller gives no new replicas to a broker whose log directories are all cordoned. */
  reportCordoned(directoryIds: readonly Uuid[]): void {
    this.#cordoned = directoryIds;
    this.sendHeartbeat();
  }

  /** Sends a heartbeat now instead of at the next interval, such as after a directory failure. */
  sendHeartbeat(): void {
    // Before the registration, the controller would treat it as stale.
    if (this.#isStopped || this.#brokerEpoch < 0) return;
    this.#timer?.cancel();
    if (this.#heartbeat !== undefined) {
      this.#isHeartbeatDue = true;
      return;
    }
    this.#heartbeat = this.#requestHeartbeat().then(
      (nextMs) => this.#scheduleHeartbeat(nextMs),
      (error: unknown) => this.#options.failed(error),
    );
  }

  /**
   * Asks the controller to move the leadership of partitions to other brokers. Resolves when that
   * is done, after `timeoutMs`, or if there is no controller: then all other nodes have stopped.
   */
  async controlledShutdown(timeoutMs: number): Promise<void> {
    if (this.#brokerEpoch < 0) return;
    this.#wantsShutDown = true;
    const { clock } = this.#options;
    const untilMs = clock.monotonicMs() + timeoutMs;
    await new Promise<void>((resolve) => {
      let timer: Timer | undefined;
      this.#shutdownGranted = () => {
        timer?.cancel();
        resolve();
      };
      const checkController = (acceptedHeartbeats: number): void => {
        timer = clock.setTimer(CONTROLLER_LOST_MS, () => {
          const isLost = this.#acceptedHeartbeats === acceptedHeartbeats;
          if (isLost || clock.monotonicMs() >= untilMs) resolve();
          else checkController(this.#acceptedHeartbeats);
        });
      };
      checkController(this.#acceptedHeartbeats);
      this.sendHeartbeat();
    });
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#endPause?.();
    await this.#heartbeat;
  }

  #pause(): Promise<void> {
    if (this.#isStopped) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = this.#options.clock.setTimer(RETRY_MS, resolve);
      this.#endPause = () => {
        timer.cancel();
        resolve();
      };
    });
  }

  #requestRegistration() {
    const options = this.#options;
    const request = {
      brokerId: options.nodeId,
      clusterId: options.clusterId,
      incarnationId: options.incarnationId,
      listeners: options.listeners.map(({ name, host, port, protocol }) => ({
        name,
        host,
        port,
        securityProtocol: SECURITY_PROTOCOLS.indexOf(protocol),
      })),
      features: FEATURES_TO_REGISTER,
      rack: options.rack,
      logDirs: [...options.directories().online],
      previousBrokerEpoch: options.previousBrokerEpoch ?? -1,
    };
    return options.controller.sendAsNode(BrokerRegistration, request, 'heartbeat');
  }

  /** Sends one heartbeat and returns the time until the next one. */
  async #requestHeartbeat(): Promise<number> {
    const { controller, nodeId, metadata, directories, heartbeatIntervalMs } = this.#options;
    const isFenceWanted = (): boolean => this.#wantsFence || this.#hasNoOnlineDir;
    const fence = isFenceWanted();
    const shutDown = this.#wantsShutDown;
    const request = {
      brokerId: nodeId,
      brokerEpoch: this.#brokerEpoch,
      currentMetadataOffset: metadata.appliedOffset,
      wantFence: fence,
      wantShutDown: shutDown,
      offlineLogDirs: [...directories().offline],
      cordonedLogDirs: this.#cordoned,
    };
    // This node's own controller accepts heartbeats even if it is partitioned from the others.
    const sentAtMs = clientWallMs(this.#options.clock) - this.#options.leaderSilenceMs();
    const response = await controller.sendAsNode(BrokerHeartbeat, request, 'heartbeat');
    if (response.errorCode === Errors.STALE_BROKER_EPOCH) return this.#registerAgain();
    if (response.errorCode !== Errors.NONE) return RETRY_MS;
    this.#acceptedHeartbeats += 1;
    this.#acceptedAtMs = Math.max(this.#acceptedAtMs, sentAtMs);
    if (response.shouldShutDown) this.#shutdownGranted?.();
    if (fence !== isFenceWanted() || shutDown !== this.#wantsShutDown) return 0;
    const isGranted = shutDown ? response.shouldShutDown : response.isFenced === fence;
    return isGranted ? heartbeatIntervalMs : Math.min(RETRY_MS, heartbeatIntervalMs);
  }

  #scheduleHeartbeat(delayMs: number): void {
    this.#heartbeat = undefined;
    if (this.#isStopped) return;
    if (this.#isHeartbeatDue) {
      this.#isHeartbeatDue = false;
      this.sendHeartbeat();
      return;
    }
    this.#timer = this.#options.clock.setTimer(delayMs, () => this.sendHeartbeat());
  }

  /**
   * The controller does not know this incarnation of the broker, or knows a newer one. Returns the
   * time until the next heartbeat.
   */
  async #registerAgain(): Promise<number> {
    const { logger, heartbeatIntervalMs } = this.#options;
    if (this.#hasNoOnlineDir) return heartbeatIntervalMs;
    const { errorCode, brokerEpoch } = await this.#requestRegistration();
    const error = errorName(errorCode);
    const fields = { brokerEpoch: this.#brokerEpoch, error };
    logger.recurring('warn', 'registration is stale: registering this broker again', fields, error);
    if (errorCode !== Errors.NONE) {
      const isRetriable = RETRIABLE.has(errorCode);
      return isRetriable ? Math.min(RETRY_MS, heartbeatIntervalMs) : heartbeatIntervalMs;
    }
    this.#brokerEpoch = brokerEpoch;
    return 0;
  }

  /** All log directories have failed: this broker asks to be fenced while its node stops. */
  get #hasNoOnlineDir(): boolean {
    return this.#options.directories().online.length === 0;
  }

  #whenUnfenced(): Promise<void> {
    const { metadata, nodeId } = this.#options;
    // After a crash the image may still show the previous incarnation, which was not fenced.
    const isUnfenced = () => {
      const broker = metadata.image.broker(nodeId);
      return broker?.epoch === this.#brokerEpoch && !broker.isFenced;
    };
    return new Promise((resolve) => {
      if (isUnfenced()) {
        resolve();
        return;
      }
      const unsubscribe = metadata.subscribe((image) => {
        if (!isUnfenced()) {
          // The controller unfences a broker that has applied its own registration.
          const isRegistered = image.broker(nodeId)?.epoch === this.#brokerEpoch;
          if (isRegistered) metadata.whenApplied(image.offset, () => this.sendHeartbeat());
          return;
        }
        unsubscribe();
        metadata.whenApplied(image.offset, resolve);
      });
    });
  }
}

export const noControllerError = (): OperatorError =>
  new OperatorError(
    'No active controller was found in time. Check that the controllers in ' +
      'controller.quorum.voters or controller.quorum.bootstrap.servers are running.',
  );

function registrationError(errorCode: number): OperatorError {
  if (errorCode === Errors.NOT_CONTROLLER) return noControllerError();
  return new OperatorError(
    `The controller rejected the registration of this broker: ${errorName(errorCode)}.`,
  );
}

/** Transient errors: there is no controller yet, or the previous incarnation is not fenced. */
const RETRIABLE: ReadonlySet<number> = new Set([
  Errors.NOT_CONTROLLER,
  Errors.DUPLICATE_BROKER_REGISTRATION,
  Errors.REQUEST_TIMED_OUT,
  Errors.BROKER_NOT_AVAILABLE,
]);
