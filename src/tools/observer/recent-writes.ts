/** How many records were recently written to a topic, and by whom. Times are monotonic. */

const WRITE_HISTORY_SECONDS = 60;

export class RecentWrites {
  lastMs = 0;
  lastClientId = '';
  /** A ring buffer with the record count of each second, up to that of `lastMs`. */
  readonly #counts = new Uint32Array(WRITE_HISTORY_SECONDS);

  add(count: number, clientId: string, receivedAtMs: number): void {
    // A request that has waited may have been overtaken by a later one.
    const nowMs = Math.max(receivedAtMs, this.lastMs);
    const counts = this.#counts;
    const second = Math.floor(nowMs / 1000);
    const passed = Math.min(second - Math.floor(this.lastMs / 1000), counts.length);
    for (let back = 0; back < passed; back++) counts[(second - back) % counts.length] = 0;
    (counts[second % counts.length] as number) += count;
    this.lastMs = nowMs;
    this.lastClientId = clientId;
  }

  /** Starts with the current second. */
  perSecond(nowMs: number): number[] {
    return Array.from({ length: WRITE_HISTORY_SECONDS }, (_, back) => {
      const second = Math.floor(nowMs / 1000) - back;
      return second * 1000 > this.lastMs ? 0 : (this.#counts[second % this.#counts.length] ?? 0);
    });
  }
}
