import { connectBroker } from 'ottla';
import { placeOrder } from '../app.cjs';

const broker = await connectBroker();

it('an order reaches Kafka', async () => {
  await placeOrder('tea');
  await broker.waitForMessages('orders', 1, { as: 'string', where: { value: 'tea' } });
});
