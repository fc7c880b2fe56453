/**
 * Controls the service `invoicer`. It reads `NAME.orders`, writes an invoice for each order to
 * `NAME.invoices`, and then emits `handled ID`. Its client keeps the default settings.
 */
import type { RunningBroker, RunningCluster } from '../../../src';
import type { Host, Service } from '../services/host';

export type Target = RunningBroker | RunningCluster;

/** What the service does wrong. */
type Bug = 'drops' | 'repeats' | 'miscalculates' | 'leaks' | 'aborts' | 'hangs' | 'never-reads';

/** For waits that must succeed, even on a very busy machine. */
export const LONG_TIMEOUT = { timeout: 90_000 };

export const topicsOf = (name: string) => [
  { topic: `${name}.orders`, partitions: 3 },
  `${name}.invoices`,
  `${name}.audit`,
];

let lastOrderId = 0;

export class Invoicer {
  /** The ids of the latest three orders. Their amounts are 1, 2 and 3. */
  orderIds: readonly string[] = [];
  #service: Service | undefined;
  #bug: Bug | undefined;

  /** `name` is also the group that the user's tests expect. */
  constructor(
    readonly name: string,
    readonly broker: Target,
    private readonly host: Host,
  ) {}

  /** The consumer starts at the latest offset. */
  async start(group = this.name): Promise<void> {
    await this.startWithoutWaiting(group);
    await this.broker.waitForGroup(group, LONG_TIMEOUT);
  }

  async startWithoutWaiting(group = this.name): Promise<void> {
    this.#service = this.host.run('invoicer', {
      servers: this.broker.bootstrapServers,
      name: this.name,
      group,
      topics: [`${this.name}.orders`],
      bug: this.#bug,
      ...(this.#bug === 'never-reads' && { behavior: 'pauses' }),
    });
    await this.#service.waitFor(/^started/);
  }

  async stop(): Promise<void> {
    await this.#service?.stop();
    this.#service = undefined;
  }

  async injectBug(bug: Bug): Promise<void> {
    this.#bug = bug;
    await this.#service?.update({ bug });
  }

  /** Writes one order to each partition. */
  async order(): Promise<void> {
    this.orderIds = [1, 2, 3].map(() => `order-${++lastOrderId}`);
    const orders = this.orderIds.map((id, partition) => ({
      partition,
      value: { id, amount: partition + 1, card: '4111-1111' },
    }));
    await this.broker.produce(`${this.name}.orders`, orders, LONG_TIMEOUT);
  }

  /** Relies on the events of the service, not on a helper under test. */
  async untilHandled(): Promise<void> {
    for (const id of this.orderIds) await this.#waitFor(new RegExp(`^handled ${id}$`));
  }

  async untilHanging(): Promise<void> {
    await this.#waitFor(/^hanging/);
  }

  #waitFor(pattern: RegExp): Promise<string> {
    if (this.#service === undefined) throw new Error(`${this.name} is not running`);
    return this.#service.waitFor(pattern);
  }
}
