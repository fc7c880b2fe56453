import { startBroker } from 'ottla';
import { placeOrder } from '../app.cjs';

Deno.test('an order reaches Kafka', async () => {
  await using broker = await startBroker({ topics: ['orders'] });
  Object.assign(process.env, broker.env);
  await placeOrder('tea');
  await broker.waitForMessages('orders', 1, { as: 'string', where: { value: 'tea' } });
});
