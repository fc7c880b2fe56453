/** Lets simultaneous scrapes share one text, and limits the memory that slow readers hold. */
import { nextTurn } from '../../base/next-turn';
import { coalesceCalls } from '../../platform/coalesce-calls';
import type { Clock } from '../../platform/platform';
import { HttpError } from '../http/types';

/** A fast reader never lets a write wait, so the writing must pause by itself. */
const PIECES_PER_TURN = 8;

interface Text {
  /** Undefined after it was taken from its readers. */
  pieces: readonly Buffer[] | undefined;
  readonly bytes: number;
  readers: number;
}

export class SharedScrapes {
  readonly #collect: () => Promise<Text>;
  /** The texts that someone is reading, the oldest first. */
  readonly #held = new Set<Text>();

  constructor(
    private readonly clock: Pick<Clock, 'nextTurn'>,
    collect: () => Promise<readonly Buffer[]>,
    private readonly maxHeldBytes: number,
  ) {
    this.#collect = coalesceCalls(async () => {
      const pieces = await collect();
      return { pieces, bytes: pieces.reduce((sum, { length }) => sum + length, 0), readers: 0 };
    }, false);
  }

  /**
   * All calls during one collection share the next one. Reading fails with an HttpError if newer
   * texts need the memory.
   */
  async next(): Promise<AsyncIterable<Buffer>> {
    return this.#read(await this.#collect());
  }

  async *#read(text: Text): AsyncGenerator<Buffer> {
    text.readers += 1;
    this.#hold(text);
    try {
      for (let at = 0; ; at++) {
        if (at % PIECES_PER_TURN === 0) await nextTurn(this.clock);
        if (text.pieces === undefined)
          throw new HttpError(503, 'The metrics were read too slowly.');
        const piece = text.pieces[at];
        if (piece === undefined) return;
        yield piece;
      }
    } finally {
      text.readers -= 1;
      if (text.readers === 0) this.#held.delete(text);
    }
  }

  #hold(newest: Text): void {
    this.#held.add(newest);
    let bytes = [...this.#held].reduce((sum, text) => sum + text.bytes, 0);
    for (const text of this.#held) {
      if (bytes <= this.maxHeldBytes || text === newest) return;
      text.pieces = undefined;
      bytes -= text.bytes;
      this.#held.delete(text);
    }
  }
}
