/** Where the latest reads of a segment ended. The next read of each reader usually starts there. */
import type { Offset } from '../../base/ids';

/** With more readers than this, some have to use the index. */
const MAX_COUNT = 64;

export class RecentPositions {
  readonly #offsets: Offset[] = [];
  readonly #positions: number[] = [];
  /** Once the lists are full, this entry is the oldest. */
  #next = 0;

  get(offset: Offset): number | undefined {
    const at = this.#offsets.indexOf(offset);
    return at < 0 ? undefined : this.#positions[at];
  }

  /** The batch with `offset`, or else the next one, starts or will start at `position`. */
  add(offset: Offset, position: number): void {
    this.#offsets[this.#next] = offset;
    this.#positions[this.#next] = position;
    this.#next = (this.#next + 1) % MAX_COUNT;
  }
}
