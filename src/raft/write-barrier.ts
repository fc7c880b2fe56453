/**
 * Blocks all further work on the metadata log while something has to become durable first: the
 * election state or a snapshot. It also blocks while no file can be opened.
 */
import type { Platform } from '../platform/platform';
import { isTooManyOpenFiles } from '../storage/errors';
import { TOO_MANY_OPEN_FILES_RETRY_MS } from '../storage/files/sync';

export interface WriteBarrierOptions {
  /** The node has left the quorum: work that still waits is dropped. */
  readonly isStopped: () => boolean;
  /** Called when other work may continue. */
  readonly released: () => void;
  readonly failed: (error: unknown) => void;
}

export class WriteBarrier {
  readonly #platform: Pick<Platform, 'clock' | 'log'>;
  readonly #options: WriteBarrierOptions;
  readonly #waiting: (() => void)[] = [];
  #isActive = false;
  #openError: unknown;

  constructor(platform: Pick<Platform, 'clock' | 'log'>, options: WriteBarrierOptions) {
    this.#platform = platform;
    this.#options = options;
  }

  get isActive(): boolean {
    return this.#isActive;
  }

  /** Set while no file can be opened. */
  get openError(): unknown {
    return this.#openError;
  }

  /** Blocks everything else until `write` is done and `next` has run. */
  waitFor(write: Promise<void>, next: () => void): void {
    const { isStopped, released, failed } = this.#options;
    const release = (): void => {
      this.#isActive = false;
      for (const resolve of this.#waiting.splice(0)) resolve();
    };
    this.#isActive = true;
    write.then(
      () => {
        release();
        if (isStopped()) return;
        try {
          next();
        } catch (error) {
          failed(error);
        }
        released();
      },
      (error: unknown) => {
        release();
        failed(error);
      },
    );
  }

  /** Runs `work` again from the start after each failure, so it must skip what it has done. */
  retryWhileTooManyOpenFiles(work: () => void): void {
    try {
      work();
      this.#openError = undefined;
    } catch (error) {
      if (!isTooManyOpenFiles(error)) throw error;
      const { clock, log } = this.#platform;
      log.recurring('warn', 'metadata log is blocked because too many files are open', { error });
      this.#openError = error;
      const retry = () => this.retryWhileTooManyOpenFiles(work);
      this.waitFor(clock.sleep(TOO_MANY_OPEN_FILES_RETRY_MS), retry);
    }
  }

  async whenReleased(): Promise<void> {
    if (this.#isActive) await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }
}
