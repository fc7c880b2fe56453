/** Lets simultaneous scrapes share one body, and limits the memory that slow readers hold. */
import { nextTurn } from '../../base/next-turn';
import { coalesceCalls } from '../../platform/disk/coalesce-calls';
import type { Clock } from '../../platform/platform';
import { HttpError } from '../http/types';

/** A fast reader never lets a write wait, so the writing must pause by itself. */
const CHUNKS_PER_TURN = 8;

interface ScrapeBody {
  /** Undefined after eviction. */
  chunks: readonly Buffer[] | undefined;
  readonly bytes: number;
  readers: number;
}

export class SharedScrapes {
  readonly #collect: () => Promise<ScrapeBody>;
  /** The bodies that are being read, the oldest first. */
  readonly #held = new Set<ScrapeBody>();

  constructor(
    private readonly clock: Pick<Clock, 'nextTurn'>,
    collect: () => Promise<readonly Buffer[]>,
    private readonly maxHeldBytes: number,
  ) {
    this.#collect = coalesceCalls(async () => {
      const chunks = await collect();
      return { chunks, bytes: chunks.reduce((sum, { length }) => sum + length, 0), readers: 0 };
    }, false);
  }

  /**
   * All calls during one collection share the next one. Reading fails with an HttpError if newer
   * bodies need the memory.
   */
  async next(): Promise<AsyncIterable<Buffer>> {
    return this.#read(await this.#collect());
  }

  async *#read(text: ScrapeBody): AsyncGenerator<Buffer> {
    text.readers += 1;
    this.#hold(text);
    try {
      for (let at = 0; ; at++) {
        if (at % CHUNKS_PER_TURN === 0) await nextTurn(this.clock);
        if (text.chunks === undefined)
          throw new HttpError(503, 'The metrics were read too slowly.');
        const chunk = text.chunks[at];
        if (chunk === undefined) return;
        yield chunk;
      }
    } finally {
      text.readers -= 1;
      if (text.readers === 0) this.#held.delete(text);
    }
  }

  #hold(newest: ScrapeBody): void {
    this.#held.add(newest);
    let bytes = [...this.#held].reduce((sum, text) => sum + text.bytes, 0);
    for (const text of this.#held) {
      if (bytes <= this.maxHeldBytes || text === newest) return;
      text.chunks = undefined;
      bytes -= text.bytes;
      this.#held.delete(text);
    }
  }
}
