/**
 * Lets a busy process accept many connections in a row. libuv accepts one connection in each turn
 * of the event loop, and a turn that serves many clients is long. While connections arrive,
 * established ones therefore pause after their next read, which keeps the turns short.
 */
import timers from 'node:timers';

const { setImmediate } = timers;

/** After either limit the established connections get a turn, so a flood cannot starve them. */
export const MAX_BURST_CONNECTIONS = 128;
const MAX_BURST_CPU_MS = 50;
/**
 * The TLS handshakes of a burst run in one turn after it, and each takes up to 5 ms. With a higher
 * weight, 100 new clients would need more than 10 round trips of an established client to log in.
 */
export const TLS_CONNECTION_WEIGHT = 2;

export class AcceptBursts {
  /** True from an accepted connection until a turn without one, or until a limit is reached. */
  isRunning = false;
  /**
   * Connections postpone their queued requests while this is true. They cannot use `isRunning`:
   * in a flood one burst follows the other, so they would never get a turn.
   */
  isPastFirstTurn = false;
  #accepted = 0;
  #waiting: (() => void)[] = [];

  /**
   * Call this for each connection that a listener accepts, even if it is closed at once. It counts
   * as `weight` connections.
   */
  onAccepted(weight = 1): void {
    this.#accepted += weight;
    if (this.isRunning) return;
    this.isRunning = true;
    this.#checkAfterTurn(0, cpuMs());
  }

  /** Calls `callback` when the running burst ends, or else after this turn's reads. */
  afterwards(callback: () => void): void {
    if (this.isRunning) this.#waiting.push(callback);
    else setImmediate(callback);
  }

  #checkAfterTurn(acceptedBefore: number, startCpuMs: number): void {
    setImmediate(() => {
      this.isPastFirstTurn = true;
      const accepted = this.#accepted;
      const isWithinLimits =
        accepted < MAX_BURST_CONNECTIONS && cpuMs() - startCpuMs < MAX_BURST_CPU_MS;
      if (accepted > acceptedBefore && isWithinLimits) this.#checkAfterTurn(accepted, startCpuMs);
      else this.#end();
    });
  }

  #end(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#accepted = 0;
    this.isRunning = false;
    this.isPastFirstTurn = false;
    for (const callback of waiting) callback();
  }
}

/** Other programs on the machine slow down the turns, but they should not shorten the bursts. */
function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
