import { expect as importedExpect } from '@jest/globals';
import { broker } from 'ottla/jest';

test('the matchers and the values have types', async () => {
  await expect(broker).toHaveMessage('orders', ({ key }) => key === 'a', { as: 'string' });
  await importedExpect(broker).not.toHaveMessage(
    'orders',
    { key: 'a' },
    { ignoreGroups: ['audit'] },
  );
  // @ts-expect-error a count is a number
  await expect(broker).toHaveMessageCount('orders', 'one');
  const [order] = await broker.waitForMessages<{ item: string }>('orders', 1, { as: 'json' });
  // @ts-expect-error an order has no price
  order.value.price;
});
