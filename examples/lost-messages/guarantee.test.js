const { broker } = require('ottla/jest');
const { startBilling } = require('./billing');
const { Payments } = require('./payments');

let stop;
afterAll(() => stop());

test('billing loses no order', async () => {
  stop = await startBilling(new Payments());
  await broker.checkGuarantee({
    group: 'billing',
    outputs: ['invoices'],
    guarantee: 'at-least-once',
    produce: (round) => broker.produce('orders', [{ value: { id: `o${round}`, cents: 250 } }]),
  });
}, 120_000);
