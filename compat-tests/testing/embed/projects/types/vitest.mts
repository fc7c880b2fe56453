import { test } from 'ottla/vitest';
import { ottla } from 'ottla/vitest/config';
import { inject } from 'vitest';
import { defineConfig } from 'vitest/config';

defineConfig({ plugins: [ottla({ topics: ['orders'], shared: true })] });

inject('ottla')?.brokers satisfies string[] | undefined;

test('the fixture has a type', async ({ broker, expect }) => {
  await expect(broker).not.toHaveMessage('orders', { key: 'a' }, { during: 0 });
  // @ts-expect-error a message has no such field
  await expect(broker).toHaveMessage('orders', { kye: 'a' });
  await broker.waitForMessages('orders', 1);
  // @ts-expect-error a count is a number
  await broker.waitForMessages('orders', 'one');
});
