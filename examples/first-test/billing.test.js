const { broker } = require('ottla/jest');
const billing = require('./billing'); // Your service, with any Kafka client.

beforeAll(() => billing.start());
afterAll(() => billing.stop());

test('only the paid order gets an invoice', async () => {
  await broker.produce('orders', [{ value: { paid: true } }, { value: { paid: false } }]);
  // No sleep and no polling: this waits until the service has processed both orders.
  await expect(broker).toHaveMessageCount('invoices', 1);
});
