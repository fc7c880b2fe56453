import { test } from 'ottla/vitest';
import { ottla } from 'ottla/vitest/config';
import { inject } from 'vitest';
import { defineConfig } from 'vitest/config';

export default defineConfig({ plugins: [ottla({ topics: ['orders'], shared: true })] });

export const brokers: string[] | undefined = inject('ottla')?.brokers;

test('the fixture has a type', async ({ broker }) => {
  await broker.waitForMessages('orders', 1);
  // @ts-expect-error a count is a number
  await broker.waitForMessages('orders', 'one');
});
