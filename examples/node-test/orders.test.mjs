import assert from 'node:assert';
import { test } from 'node:test';
import { useBroker } from 'ottla/node-test';

const broker = await useBroker({ topics: ['orders'] });
const { placeOrder } = await import('../app.cjs'); // now process.env has the address

test('an order reaches Kafka', async () => {
  await placeOrder('tea');
  const [order] = await broker.waitForMessages('orders', 1, { as: 'string' });
  assert.equal(order.value, 'tea');
});
