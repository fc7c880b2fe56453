import { test as base, expect } from '@playwright/test';
import { startBroker } from 'ottla';
import { placeOrder } from '../app.cjs';

const test = base.extend({
  broker: [
    async ({}, use) => {
      const broker = await startBroker({ topics: ['orders'] });
      Object.assign(process.env, broker.env);
      await use(broker);
      await broker.stop();
    },
    { scope: 'worker' },
  ],
});
test.beforeEach(({ broker }) => broker.reset());

test('an order reaches Kafka', async ({ broker }) => {
  await placeOrder('tea');
  expect(await broker.messages('orders', { as: 'string' })).toMatchObject([{ value: 'tea' }]);
});
