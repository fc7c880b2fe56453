/**
 * Queues password checks that need a slow hash. Anyone can trigger them, so the queue is bounded,
 * and it serves users and addresses round-robin. Only one check runs at a time, because the threads
 * that compute the hashes also write the logs to disk.
 */
import { deferred } from '../../base/deferred';
import { groupBy } from '../../base/group-by';

const MAX_WAITING = 256;
const MAX_WAITING_PER_USER = 32;

export interface LoginAttempt {
  readonly user: string;
  readonly clientHost: string;
  /** Aborted when the client disconnects. */
  readonly signal: AbortSignal;
}

interface Check extends Omit<LoginAttempt, 'signal'> {
  readonly id: string;
  /** One for each client that waits for this check. */
  readonly signals: AbortSignal[];
  readonly run: () => Promise<void>;
  readonly hasRun: ReturnType<typeof deferred<boolean>>;
}

export class PasswordQueue {
  #waiting: Check[] = [];
  #isRunning = false;

  /**
   * Attempts with the same `id` share one check, so a client can open many connections at once.
   * Resolves with false if the check was dropped, because the queue was full or its clients
   * disconnected.
   */
  add(id: string, { user, clientHost, signal }: LoginAttempt, run: () => Promise<void>) {
    this.#dropAbandoned();
    let check = this.#waiting.find((other) => other.id === id);
    if (check === undefined) {
      check = { id, user, clientHost, run, signals: [], hasRun: deferred<boolean>() };
      this.#waiting.push(check);
      this.#dropExcess(user);
    }
    check.signals.push(signal);
    if (!this.#isRunning) void this.#runAll();
    return check.hasRun.promise;
  }

  async #runAll(): Promise<void> {
    this.#isRunning = true;
    for (let check = this.#next(); check !== undefined; check = this.#next()) {
      const { run, hasRun, user, clientHost } = check;
      await run().then(() => hasRun.resolve(true), hasRun.reject);
      // Move the other checks of this user and this address to the back of the queue.
      const rank = (other: Check) =>
        (other.user === user ? 2 : 0) + (other.clientHost === clientHost ? 1 : 0);
      this.#waiting.sort((a, b) => rank(a) - rank(b));
    }
    this.#isRunning = false;
  }

  #next(): Check | undefined {
    this.#dropAbandoned();
    return this.#waiting.shift();
  }

  #dropAbandoned(): void {
    this.#drop(({ signals }) => signals.every(({ aborted }) => aborted));
  }

  /** Drops a check of the busiest client. Dropping the newest would let a flood block everyone. */
  #dropExcess(user: string): void {
    const ofUser = this.#waiting.filter((check) => check.user === user);
    if (ofUser.length <= MAX_WAITING_PER_USER && this.#waiting.length <= MAX_WAITING) return;
    const dropped = oldestOfBusiest(ofUser.length > MAX_WAITING_PER_USER ? ofUser : this.#waiting);
    this.#drop((check) => check === dropped);
  }

  #drop(isDropped: (check: Check) => boolean): void {
    for (const { hasRun } of this.#waiting.filter(isDropped)) hasRun.resolve(false);
    this.#waiting = this.#waiting.filter((check) => !isDropped(check));
  }
}

/** The first of the checks whose user and address have the most checks together. */
function oldestOfBusiest(checks: readonly Check[]): Check | undefined {
  const byUser = groupBy(checks, ({ user }) => user);
  const byHost = groupBy(checks, ({ clientHost }) => clientHost);
  const counts = checks.map(
    ({ user, clientHost }) =>
      (byUser.get(user)?.length ?? 0) + (byHost.get(clientHost)?.length ?? 0),
  );
  return checks[counts.indexOf(Math.max(...counts))];
}
