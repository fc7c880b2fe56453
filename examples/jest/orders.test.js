const { broker } = require('ottla/jest');
const { placeOrder } = require('../app.cjs');

test('an order reaches Kafka', async () => {
  await placeOrder('tea');
  expect(await broker.messages('orders', { as: 'string' })).toMatchObject([{ value: 'tea' }]);
});
