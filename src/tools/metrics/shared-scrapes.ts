/** Lets simultaneous scrapes share one body, and limits the memory that slow readers hold. */
import { nextTurn } from '../../base/next-turn';
import { sumBy } from '../../base/sum';
import { coalesceCalls } from '../../platform/disk/coalesce-calls';
import type { Clock } from '../../platform/platform';
import { HttpError } from '../http/types';

/** A fast reader causes no backpressure, so the stream must yield to the event loop by itself. */
const CHUNKS_PER_TURN = 8;

interface ScrapeBody {
  /** Undefined after eviction. */
  chunks: readonly Buffer[] | undefined;
  readonly bytes: number;
  readerCount: number;
}

/**
 * Runs at most one collection of the metrics at a time, and streams its result to each reader. If
 * the bodies being read exceed `maxHeldBytes`, it evicts the oldest ones.
 */
export class SharedScrapes {
  readonly #collect: () => Promise<ScrapeBody>;
  /** The bodies that are being read, the oldest first. */
  readonly #heldBodies = new Set<ScrapeBody>();

  constructor(
    private readonly clock: Pick<Clock, 'nextTurn'>,
    collect: () => Promise<readonly Buffer[]>,
    private readonly maxHeldBytes: number,
  ) {
    const collectBody = async (): Promise<ScrapeBody> => {
      const chunks = await collect();
      const bytes = sumBy(chunks, ({ length }) => length);
      return { chunks, bytes, readerCount: 0 };
    };
    // After a failed collection, the next scrape tries again.
    const isFailureFinal = false;
    this.#collect = coalesceCalls(collectBody, isFailureFinal);
  }

  /**
   * Resolves with a body that is not older than the call: all calls during one collection share the
   * next one. Reading it fails with an HttpError if newer bodies need the memory.
   */
  async scrape(): Promise<AsyncIterable<Buffer>> {
    return this.#read(await this.#collect());
  }

  async *#read(body: ScrapeBody): AsyncGenerator<Buffer> {
    body.readerCount += 1;
    this.#hold(body);
    try {
      for (let index = 0; ; index++) {
        if (index % CHUNKS_PER_TURN === 0) await nextTurn(this.clock);
        // A local reference to the chunks would keep an evicted body in memory.
        if (body.chunks === undefined) {
          throw new HttpError(503, 'The metrics were read too slowly.');
        }
        const chunk = body.chunks[index];
        if (chunk === undefined) return;
        yield chunk;
      }
    } finally {
      body.readerCount -= 1;
      if (body.readerCount === 0) this.#heldBodies.delete(body);
    }
  }

  /** Counts a body against the memory limit, and evicts older ones until the rest fits. */
  #hold(newest: ScrapeBody): void {
    this.#heldBodies.add(newest);
    let heldBytes = sumBy(this.#heldBodies, ({ bytes }) => bytes);
    for (const body of this.#heldBodies) {
      if (heldBytes <= this.maxHeldBytes || body === newest) return;
      body.chunks = undefined;
      heldBytes -= body.bytes;
      this.#heldBodies.delete(body);
    }
  }
}
