const { broker } = require('ottla/jest');
const { startBilling } = require('./billing');
const { Payments } = require('./payments');

let stop;
afterAll(() => stop());

test('an order is charged once, although its commit comes too late', async () => {
  const payments = new Payments();
  stop = await startBilling(payments);
  const commit = await broker.hold({ api: 'OffsetCommit', group: 'billing', nth: 1 });
  await broker.produce('orders', [{ value: { id: 'a', cents: 250 } }]);
  await commit.waitForRequests();
  await broker.rebalance('billing', { wait: false });
  await commit.release();
  await broker.waitForMessages('invoices', 2, { timeout: 30_000 });
  expect(payments.charged).toEqual([250]);
}, 60_000);
