const { broker } = require('ottla/jest');
const { startBilling } = require('./billing');
const { Payments } = require('./payments');

const payments = new Payments();
let stop;
beforeAll(async () => {
  stop = await startBilling(payments);
}, 30_000);
afterAll(() => stop(), 30_000);

test('an order is charged once', async () => {
  await broker.produce('orders', [{ value: { id: 'a', cents: 250 } }]);
  await broker.waitForLag('billing');
  expect(payments.charged).toEqual([250]);
});
