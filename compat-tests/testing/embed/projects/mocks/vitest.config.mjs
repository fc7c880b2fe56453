import { ottla } from 'ottla/vitest/config';

export default {
  plugins: [ottla({ topics: ['orders'] })],
  test: { include: ['vitest.test.mjs'], testTimeout: 120_000 },
};
