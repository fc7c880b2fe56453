/** Simulations in which the real broker once failed, reduced to the necessary faults. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { startBrokerNode } from './broker-node';
import { runSeed } from './run-seed';
import type { Story } from './world/world';

const DIR = join(__dirname, 'stories');

const stories = readdirSync(DIR).map((name): Story & { readonly title: string } =>
  JSON.parse(readFileSync(join(DIR, name), 'utf8')),
);

test.each(stories)('$title, and nothing is lost', async (story) => {
  const report = await runSeed({ ...story, startNode: startBrokerNode });
  expect(report.failure).toBeUndefined();
  expect(report.counts.acknowledged).toBeGreaterThan(0);
});
