import { test } from 'ottla/vitest';
import { report } from './report.js';

for (const step of ['prepare', 'probe']) {
  test(step, ({ broker }) => report(step, process.env, broker.waitTimeout));
}
