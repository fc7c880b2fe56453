import { ottla } from 'ottla/vitest/config';

export default {
  plugins: [ottla(JSON.parse(process.env.OPTIONS))],
  test: { include: ['*.test.mjs'], isolate: false, minWorkers: 2, testTimeout: 60_000 },
};
