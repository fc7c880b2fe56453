import { ottla } from 'ottla/vitest/config';

export default {
  plugins: process.env.PRESET === 'with' ? [ottla({ resetBeforeEach: false })] : [],
  test: { include: ['*.test.mjs'], testTimeout: 60_000 },
};
