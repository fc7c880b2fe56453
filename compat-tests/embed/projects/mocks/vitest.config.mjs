import { ottla } from 'ottla/vitest/config';

export default {
  plugins: [ottla({ topics: ['orders'], resetBeforeEach: true })],
  // The hook of the plugin must have a timeout of its own.
  test: { include: ['vitest.test.mjs'], testTimeout: 120_000, hookTimeout: 1 },
};
