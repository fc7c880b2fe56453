/** Simulations in which the real broker once failed, reduced to the necessary faults. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { startBrokerNode } from './broker-node';
import { runSeed } from './run-seed';
import type { Story, WorldReport } from './world/world';

const DIR = join(__dirname, 'stories');

const stories = readdirSync(DIR).map((name): Story & { readonly title: string } =>
  JSON.parse(readFileSync(join(DIR, name), 'utf8')),
);

const run = (story: Story): Promise<WorldReport> =>
  runSeed({ ...story, startNode: startBrokerNode });

const reports = new Map<Story, WorldReport>();

test.each(stories)('$title, and nothing is lost', async (story) => {
  const report = await run(story);
  reports.set(story, report);
  expect(report.failure).toBeUndefined();
  expect(report.counts.acknowledged).toBeGreaterThan(0);
});

test('a simulation of the real broker is reproducible', async () => {
  const story = stories[1] as Story;
  const one = reports.get(story) ?? (await run(story));
  const two = await run(story);
  expect(two.traceHash).toBe(one.traceHash);
  expect(two.events).toBe(one.events);
});
