import { test } from 'ottla/vitest';
import { expect, inject } from 'vitest';
import { report } from './report.js';

test('the file has a broker', async ({ broker }) => {
  if (inject('ottlaOptions').shared) expect(inject('ottla').brokers).toEqual(broker.brokers);
  await report(broker, process.env.VITEST_POOL_ID);
});
