/**
 * Controls one billing service. It reads `NAME.orders`, and writes an invoice for each order to
 * `NAME.invoices`. Many services share a process. That gets lines of the form `NUMBER NAME VERB
 * ARGUMENT`, and prints `done LINE` for each command and `NAME handled ID` for each order.
 */
import type { RunningBroker, RunningCluster } from '../../src';
import type { Server } from '../support/process';

export type Target = RunningBroker | RunningCluster;

/** What the service does wrong. The files `services.*` implement each of them. */
type Bug = 'drops' | 'repeats' | 'miscalculates' | 'leaks' | 'aborts' | 'hangs' | 'never-reads';

/** For waits that must succeed, even on a very busy machine. */
export const LONG_TIMEOUT = { timeout: 90_000 };

export const topicsOf = (name: string) => [
  { topic: `${name}.orders`, partitions: 3 },
  `${name}.invoices`,
  `${name}.audit`,
];

let lastNumber = 0;

export class Billing {
  /** The ids of the latest three orders. Their amounts are 1, 2 and 3. */
  orderIds: readonly string[] = [];
  #isRunning = false;

  /** `name` is also the group that the user's tests expect. */
  constructor(
    readonly name: string,
    readonly broker: Target,
    private readonly host: Server,
  ) {}

  /** The consumer starts at the latest offset. */
  async start(group = this.name): Promise<void> {
    await this.startWithoutWaiting(group);
    await this.broker.waitForGroup(group, LONG_TIMEOUT);
  }

  startWithoutWaiting(group = this.name): Promise<void> {
    this.#isRunning = true;
    return this.#command('start', group);
  }

  async stop(): Promise<void> {
    if (!this.#isRunning) return;
    this.#isRunning = false;
    await this.#command('stop', 'now');
  }

  plant(bug: Bug): Promise<void> {
    return this.#command('bug', bug);
  }

  /** Writes one order to each partition. */
  async order(): Promise<void> {
    this.orderIds = [1, 2, 3].map(() => `order-${++lastNumber}`);
    const orders = this.orderIds.map((id, partition) => ({
      partition,
      value: { id, amount: partition + 1, card: '4111-1111' },
    }));
    await this.broker.produce(`${this.name}.orders`, orders, LONG_TIMEOUT);
  }

  /** Waits for the service's own word, which does not depend on any helper. */
  async untilHandled(): Promise<void> {
    for (const id of this.orderIds) await this.#until(`${this.name} handled ${id}\n`);
  }

  untilHanging(): Promise<void> {
    return this.#until(`${this.name} hangs at `);
  }

  async #command(verb: string, argument: string): Promise<void> {
    const line = `${++lastNumber} ${this.name} ${verb} ${argument}\n`;
    this.host.write(line);
    await this.#until(`done ${line}`);
  }

  async #until(text: string): Promise<void> {
    try {
      await this.host.until(new RegExp(`^${text}`, 'm'), LONG_TIMEOUT.timeout);
    } catch (cause) {
      // The suite prints the output of the process only once.
      throw new Error(`The service did not print '${text.trim()}'.`, { cause });
    }
  }
}
