/** Tests that a user would write, without sleeps. Right tests must pass, and wrong ones fail. */
import { equal, ok } from 'node:assert/strict';
import type { RunningBroker } from '../../../src';
import { seededRandom } from '../../../test/support/seeded-random';
import type { Order, Orders } from './orders';

type Test = (broker: RunningBroker, orders: Orders) => Promise<void>;

export const FALSE_PASS = 'the wrong test passed';

function expectRow(order: Order): Test {
  return async (broker, orders) => {
    const id = await orders.place(order);
    await broker.waitForIdle();
    ok(orders.hasRow(id), 'the row is missing');
  };
}

/** Resolves if the assertion fails with this message. A timeout is not enough. */
function expectFailure(
  order: Order,
  message: string,
  assertion: (broker: RunningBroker, hasRow: () => boolean) => Promise<unknown>,
): Test {
  return async (broker, orders) => {
    const id = await orders.place(order);
    const outcome = await assertion(broker, () => orders.hasRow(id)).then(() => FALSE_PASS, String);
    // After a false pass, the handler still runs, and would also spoil the next test.
    await broker.waitForMessages('audit', 1, { where: { value: { id } } });
    ok(outcome.includes(message), outcome);
  };
}

const TESTS: Readonly<Record<string, Test>> = {
  async 'right: the order gets an invoice'(broker, orders) {
    const id = await orders.place();
    await broker.waitForMessages('invoices', 1, { where: { value: { id } } });
  },
  async 'right: the first invoice belongs to this test'(broker, orders) {
    const id = await orders.place();
    const [invoice] = await broker.waitForMessages('invoices', 1);
    equal(JSON.parse(String(invoice?.value)).id, id);
  },
  async 'right: an invalid order becomes a dead letter'(broker, orders) {
    await orders.place({ kind: 'invalid' });
    await broker.waitForMessages('dead-letters', 1);
  },
  async 'right: the test ends 200 ms before its handler'(broker, orders) {
    await orders.place({ auditMs: 200 });
    await broker.waitForMessages('invoices', 1);
  },
  async 'right: a free order has no audit record'(broker, orders) {
    await orders.place({ kind: 'free' });
    await broker.expectMessages('audit', 0);
  },
  async 'right: an order has one audit record'(broker, orders) {
    await orders.place();
    await broker.expectMessages('audit', 1);
  },
  async 'right: ten orders get ten invoices'(broker, orders) {
    for (let count = 0; count < 10; count++) await orders.place();
    await broker.expectMessages('invoices', 10);
  },
  'right: the row exists': expectRow({}),
  'right: the row exists after a query of 100 ms': expectRow({ queryMs: 100 }),
  'right: the row exists after a query of 300 ms': expectRow({ queryMs: 300 }),
  'wrong: there is no invoice': expectFailure({}, 'but found 1:', (broker) =>
    broker.expectMessages('invoices', 0),
  ),
  'wrong: no invoice comes after 800 ms': expectFailure(
    { queryMs: 800 },
    'but found 1:',
    (broker) => broker.expectMessages('invoices', 0),
  ),
  'wrong: no duplicate comes after 800 ms': expectFailure(
    { duplicateAfterMs: 800 },
    'but found 2:',
    (broker) => broker.expectMessages('invoices', 1),
  ),
  'wrong: no row comes after 300 ms': expectFailure(
    { queryMs: 300 },
    'the row exists',
    async (broker, hasRow) => {
      await broker.waitForIdle();
      ok(!hasRow(), 'the row exists');
    },
  ),
};

export interface Result {
  readonly test: string;
  /** It includes the reset after the test, which waits for the rest of the handler. */
  readonly seconds: number;
  /** Why the verdict is wrong. It is undefined if a right test passed or a wrong test failed. */
  readonly problem: string | undefined;
}

/** Runs each test `runs` times. The seed chooses the order. */
export async function runOrdinaryTests(
  broker: RunningBroker,
  orders: Orders,
  runs: number,
  seed: number,
): Promise<Result[]> {
  const random = seededRandom(seed);
  const shuffled: { name: string; run: Test }[] = [];
  for (const [name, run] of Object.entries(TESTS)) {
    for (let count = 0; count < runs; count++) {
      shuffled.splice(random(shuffled.length + 1), 0, { name, run });
    }
  }
  const results: Result[] = [];
  await broker.reset();
  for (const { name, run } of shuffled) {
    const startedAt = performance.now();
    const problem = await run(broker, orders).then(() => undefined, String);
    await broker.reset();
    results.push({ test: name, seconds: (performance.now() - startedAt) / 1000, problem });
  }
  return results;
}
