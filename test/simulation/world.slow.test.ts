import { Stream } from './engine/seeds';
import { withPlanted } from './planted/plant';
import { plantOf } from './planted/plants';
import { runSeed } from './run-seed';
import { FLAWS, type FlawSearch, findFlaw, firstFailure, plantedWorld, toyWorld } from './searches';
import { shrink } from './shrink';
import { type Flaw, startToyNode } from './toy-node';
import { describeFault, drawFaults, type Fault } from './world/faults';
import type { WorldReport } from './world/world';

const runToy = (seed: number, flaw: Flaw = 'none'): Promise<WorldReport> =>
  runSeed(toyWorld(seed, flaw));

test('a correct node passes with all kinds of faults', async () => {
  let crashes = 0;
  for (let seed = 1; seed <= 5; seed += 1) {
    const report = await runToy(seed);
    expect(report.failure).toBeUndefined();
    expect(report.counts.acknowledged).toBeGreaterThan(0);
    expect(report.counts.commits).toBeGreaterThan(0);
    crashes += report.crashes;
  }
  expect(crashes).toBeGreaterThan(2);
});

test('all kinds of faults occur', () => {
  const plan = { nodes: 3, safetyMs: 300_000, meanGapMs: 1000 };
  const faults = drawFaults(new Stream(1, 'faults'), { ...plan, crashes: ['power-loss'] });
  expect([...new Set(faults.map(({ kind }) => kind))].sort()).toEqual([
    ...['clock-jump', 'crash', 'cut', 'disk-failure', 'disk-full', 'half-open'],
    ...['pause', 'reset', 'restart', 'slow', 'slow-disk'],
  ]);
  expect(faults.every(({ atMs }, index) => atMs >= (faults[index - 1]?.atMs ?? 0))).toBe(true);
  expect(faults.every((fault) => describeFault(fault).includes(fault.kind))).toBe(true);
});

test('two runs of one seed have the same trace', async () => {
  for (let seed = 1; seed <= 2; seed += 1) {
    const [one, two] = [await runToy(seed), await runToy(seed)];
    expect(two.traceHash).toBe(one.traceHash);
    expect(two.events).toBe(one.events);
    expect(two.counts).toEqual(one.counts);
  }
});

test('a node that is not deterministic is detected by its trace', async () => {
  const traces = new Set<string>();
  for (let run = 0; run < 3; run += 1) {
    traces.add((await runToy(4, 'is-not-deterministic')).traceHash);
  }
  expect(traces.size).toBeGreaterThan(1);
});

/** `npm run simulate -- --ci --all` searches for all of them. */
const SAMPLE: readonly Flaw[] = ['forgets-commits', 'hangs', 'miscounts'];

test.each(FLAWS.filter(({ flaw }) => SAMPLE.includes(flaw)))(
  'a node that $flaw is detected',
  async (search) => {
    expect((await findFlaw(search)).failure).toBeDefined();
  },
);

test('a bug that is planted into the real broker is detected', async () => {
  const plant = plantOf('keeps-what-it-should-cut');
  // Seed 3 finds it today, but that changes with the order in which the broker does things.
  const report = await withPlanted(plant, () =>
    firstFailure(plant.maxSeeds, (attempt) => plantedWorld(plant, 2 + attempt)),
  );
  expect(report.failure).toBeDefined();
});

test('the faults of a failing seed are reduced to the necessary ones, which fail again', async () => {
  const search = FLAWS.find(({ flaw }) => flaw === 'forgets-commits') as FlawSearch;
  const failed = await findFlaw(search);
  const options = toyWorld(failed.seed, search.flaw);
  const { report } = await shrink(options, failed);
  expect(report.failure).toBeDefined();
  expect(report.faults.length).toBeLessThan(failed.faults.length);
  const recorded = JSON.parse(JSON.stringify(report.faults)) as readonly Fault[];
  const again = await runSeed({ ...options, faults: recorded });
  expect(again.failure?.message).toBe(report.failure?.message);
  expect(again.traceHash).toBe(report.traceHash);
});

test('an unhandled exception fails the seed', async () => {
  const report = await runSeed({
    ...toyWorld(1, 'none'),
    startNode: async (platform, nodeId, scenario) => {
      const node = await startToyNode(platform, nodeId, scenario, 'none');
      platform.clock.setTimer(2000, () => {
        throw new Error('a callback failed');
      });
      return node;
    },
  });
  expect(report.failure?.message).toContain('a callback failed');
});
