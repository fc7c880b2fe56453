import { test } from 'node:test';
import { useBroker } from 'ottla/node-test';
import { report } from './report.js';

const broker = await useBroker(JSON.parse(process.env.SUITE_OPTIONS)).catch(async (error) => {
  // node:test prints nothing about this file until all earlier files have finished.
  await report('failure', {});
  throw error;
});

for (const step of ['prepare', 'probe']) {
  test(step, () => report(step, process.env, broker.waitTimeout));
}
