/** How replication sends requests to the active controller. */
import type { BrokerEpoch, NodeId } from '../base/ids';
import type { Clock, Logger, Timer } from '../platform/platform';
import type { AnyApi, RequestDraft, ResponseOf } from '../protocol/api';

/** The connection to the active controller, whichever node that is. */
export interface ControllerLink {
  /**
   * Uses the newest version that both sides support. If no controller can be reached in time, it
   * rejects or resolves with an error code.
   */
  sendAsNode<A extends AnyApi>(api: A, draft: RequestDraft<A>): Promise<ResponseOf<A>>;
}

export interface ControllerSenderOptions {
  readonly nodeId: NodeId;
  readonly clock: Pick<Clock, 'setTimer' | 'afterTurn' | 'nextTurn'>;
  readonly logger: Logger;
  readonly controller: ControllerLink;
  /** The epoch of this broker's registration; -1 = not registered yet. */
  readonly brokerEpoch: () => BrokerEpoch;
}

export interface ControllerRequestsOptions {
  readonly clock: Pick<Clock, 'setTimer' | 'afterTurn'>;
  /** Sends everything that is pending. Resolves with true if there is more to send. */
  readonly send: () => Promise<boolean>;
  /** `send` rejected. */
  readonly failed: (error: unknown) => void;
}

/**
 * Sends one request at a time. Everything that becomes pending in one turn of the event loop, or
 * while a request is in flight, is sent together.
 */
export class ControllerRequests {
  readonly #options: ControllerRequestsOptions;
  #retry: Timer | undefined;
  #isScheduled = false;
  #isSending = false;
  #isStopped = false;

  constructor(options: ControllerRequestsOptions) {
    this.#options = options;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Something is pending: calls `send` after this turn, or when the current request is done. */
  schedule(): void {
    const isWaiting = this.#isScheduled || this.#isSending || this.#retry !== undefined;
    if (isWaiting || this.#isStopped) return;
    this.#isScheduled = true;
    this.#options.clock.afterTurn(() => {
      this.#isScheduled = false;
      if (!this.#isStopped) void this.#send();
    });
  }

  /** Sends nothing until `delayMs` have passed. */
  retryAfter(delayMs: number): void {
    this.#retry ??= this.#options.clock.setTimer(delayMs, () => {
      this.#retry = undefined;
      this.schedule();
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#retry?.cancel();
  }

  async #send(): Promise<void> {
    let hasMore = false;
    this.#isSending = true;
    try {
      hasMore = await this.#options.send();
    } catch (error) {
      if (!this.#isStopped) this.#options.failed(error);
    } finally {
      this.#isSending = false;
    }
    if (hasMore) this.schedule();
  }
}
