const { broker } = require('ottla/jest');
const { startBilling } = require('./billing');

const placed = new Date('2026-03-01T12:00:00Z');
let stop;

beforeAll(async () => {
  await broker.registerSchema('orders-value', {
    type: 'record',
    name: 'Order',
    fields: [
      { name: 'id', type: 'string' },
      { name: 'cents', type: 'long' },
      { name: 'placed', type: { type: 'long', logicalType: 'timestamp-millis' } },
    ],
  });
  stop = await startBilling();
});
afterAll(() => stop());

test('an order gets an invoice', async () => {
  await broker.produce('orders', [{ value: { id: 'a', cents: 500, placed } }], { schema: true });
  await expect(broker).toHaveMessage('invoices', {
    value: { orderId: 'a', cents: 800, due: new Date('2026-03-08T12:00:00Z') },
  });
});

test('a free order gets none', async () => {
  await broker.produce('orders', [{ value: { id: 'b', cents: 0, placed } }], { schema: true });
  await expect(broker).not.toHaveMessage('invoices', { value: { orderId: 'b' } });
});
