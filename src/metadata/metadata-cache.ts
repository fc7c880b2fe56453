/** The metadata that this node currently uses, and the listeners that react to changes. */
import type { Offset } from '../base/ids';
import type { MetadataDelta } from './image/delta';
import { MetadataImage } from './image/image';

/**
 * Called once for each new image, in the order of subscription. It never runs while an append or
 * another listener is in progress. Its cost should depend on the size of `delta`, not of the image.
 */
export type MetadataListener = (image: MetadataImage, delta: MetadataDelta) => void;

interface Publication {
  readonly image: MetadataImage;
  readonly delta: MetadataDelta;
}

interface Waiter {
  readonly offset: Offset;
  readonly run: () => void;
}

/** Holds the current metadata image for request handlers, and publishes new ones to listeners. */
export class MetadataCache {
  private readonly listeners: MetadataListener[] = [];
  private readonly queue: Publication[] = [];
  private waiters: Waiter[] = [];
  private isScheduled = false;
  private current = MetadataImage.empty;
  private applied: Offset = -1;

  /** `afterTurn` runs a function after the current event has been handled. */
  constructor(private readonly afterTurn: (run: () => void) => void) {}

  /** The newest image that was published to the listeners. */
  get image(): MetadataImage {
    return this.current;
  }

  /** Offset of the last record that all listeners have applied; -1 if there is none. */
  get appliedOffset(): Offset {
    return this.applied;
  }

  /** Returns a function that removes the listener. */
  subscribe(listener: MetadataListener): () => void {
    this.listeners.push(listener);
    return () => {
      const at = this.listeners.indexOf(listener);
      if (at >= 0) this.listeners.splice(at, 1);
    };
  }

  /** Queues an image. Images must come in the order of their offsets. */
  publish(image: MetadataImage, delta: MetadataDelta): void {
    this.queue.push({ image, delta });
    if (this.isScheduled) return;
    this.isScheduled = true;
    this.afterTurn(() => {
      this.drain();
    });
  }

  /** Calls `run` once all listeners have applied the record at `offset`. */
  whenApplied(offset: Offset, run: () => void): void {
    if (offset <= this.applied) run();
    else this.waiters.push({ offset, run });
  }

  private drain(): void {
    this.isScheduled = false;
    for (let next = this.queue.shift(); next !== undefined; next = this.queue.shift()) {
      this.current = next.image;
      for (const listener of [...this.listeners]) listener(next.image, next.delta);
      this.applied = next.image.offset;
    }
    const due = this.waiters.filter((waiter) => waiter.offset <= this.applied);
    if (due.length === 0) return;
    this.waiters = this.waiters.filter((waiter) => waiter.offset > this.applied);
    for (const waiter of due) waiter.run();
  }
}
