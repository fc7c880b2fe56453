import { ottla } from 'ottla/vitest/config';
import { defineConfig } from 'vitest/config';

export default defineConfig({
  plugins: [
    ottla({
      topics: [{ topic: 'orders', partitions: 2 }, 'retries', 'dead-letters', 'invoices', 'ledger'],
    }),
  ],
});
