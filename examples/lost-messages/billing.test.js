const { broker } = require('ottla/jest');
const { startBilling } = require('./billing');
const { Payments } = require('./payments');

const payments = new Payments();
let stop;
beforeAll(async () => {
  stop = await startBilling(payments);
});
afterAll(() => stop());

test('an order is charged once', async () => {
  await broker.produce('orders', [{ value: { id: 'a', cents: 250 } }]);
  await broker.waitForIdle();
  expect(payments.charged).toEqual([250]);
});
