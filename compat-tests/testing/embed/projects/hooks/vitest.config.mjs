import { ottla } from 'ottla/vitest/config';

const test = { include: ['vitest.test.mjs'], maxConcurrency: 2, setupFiles: './application.mjs' };
export default {
  plugins: [ottla({ topics: ['orders'] })],
  test: { ...test, sequence: { setupFiles: 'parallel' } },
};
