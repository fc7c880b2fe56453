/**
 * Delays responses until all unfenced brokers have applied the change. A client can then use a new
 * topic on any broker. There is a timeout, and fenced brokers are ignored.
 */
import type { NodeId, Offset } from '../base/ids';
import type { Timers } from '../state-machine/timers';

export interface VisibilityOptions {
  /** `ottla.metadata.visible.timeout.ms`. */
  readonly timeoutMs: number;
  readonly timers: Timers;
  /** The unfenced brokers in the newest metadata image. */
  readonly unfenced: () => Iterable<NodeId>;
}

interface Waiter {
  readonly offset: Offset;
  readonly settle: () => void;
}

export class MetadataVisibility {
  private readonly reported = new Map<NodeId, Offset>();
  private readonly waiters = new Set<Waiter>();

  constructor(private readonly options: VisibilityOptions) {}

  /** The broker has applied the record at `offset`. */
  report(broker: NodeId, offset: Offset): void {
    if (offset <= (this.reported.get(broker) ?? -1)) return;
    this.reported.set(broker, offset);
    this.check();
  }

  /** Call when a broker was fenced, unfenced or unregistered. */
  brokersChanged(): void {
    this.check();
  }

  /** Call when the controller becomes active: it does not know yet what brokers have applied. */
  reset(): void {
    this.reported.clear();
  }

  /**
   * Resolves when all unfenced brokers have applied the record at `offset`, or after the timeout.
   * Returns `undefined` if they already have.
   */
  wait(offset: Offset): Promise<void> | undefined {
    if (this.isVisible(offset)) return undefined;
    const { timers, timeoutMs } = this.options;
    return new Promise((resolve) => {
      const waiter: Waiter = {
        offset,
        settle: () => {
          timer.cancel();
          this.waiters.delete(waiter);
          resolve();
        },
      };
      const timer = timers.setTimer(timeoutMs, () => waiter.settle());
      this.waiters.add(waiter);
    });
  }

  private check(): void {
    for (const waiter of [...this.waiters]) {
      if (this.isVisible(waiter.offset)) waiter.settle();
    }
  }

  private isVisible(offset: Offset): boolean {
    for (const broker of this.options.unfenced()) {
      if ((this.reported.get(broker) ?? -1) < offset) return false;
    }
    return true;
  }
}
