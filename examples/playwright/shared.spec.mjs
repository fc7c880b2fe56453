import { test } from '@playwright/test';
import { connectBroker } from 'ottla';

test('an order on the website reaches Kafka', async ({ request }) => {
  const broker = await connectBroker();
  await request.post(`${process.env.SHOP_URL}/orders`, { data: 'tea' });
  await broker.waitForMessages('orders', 1, { as: 'string', where: { value: 'tea' } });
});
