import { test } from 'ottla/vitest';
import { placeOrder } from '../app.cjs';

test('an order reaches Kafka', async ({ broker, expect }) => {
  await placeOrder('tea');
  expect(await broker.messages('orders', { as: 'string' })).toMatchObject([{ value: 'tea' }]);
});
