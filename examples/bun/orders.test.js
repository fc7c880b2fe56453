import { expect, test } from 'bun:test';
import { startBroker } from 'ottla';
import { placeOrder } from '../app.cjs';

test('an order reaches Kafka', async () => {
  await using broker = await startBroker({ topics: ['orders'] });
  Object.assign(process.env, broker.env);
  await placeOrder('tea');
  expect(await broker.messages('orders', { as: 'string' })).toMatchObject([{ value: 'tea' }]);
});
