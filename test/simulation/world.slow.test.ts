import type { Platform } from '../../src/platform/platform';
import { isSampling, sampleSeeds } from '../support/variants';
import { startBrokerNode } from './broker-node';
import { RandomStream } from './engine/random-stream';
import { plantedBugNamed } from './planted/all-bugs';
import { withFewClients } from './planted/few-clients';
import { withPlanted } from './planted/planted-bug';
import { runSeed } from './run-seed';
import { firstFailure, plantedWorld } from './searches';
import { shrink } from './shrink';
import { defaultLayout } from './world/cluster-layout';
import { describeFault, drawFaults, type Fault } from './world/faults';
import { DEFAULT_LIMITS, drawScenario } from './world/scenario';
import type { WorldOptions } from './world/world';

/** A short simulation of one node. `beforeStart` runs at each of its starts. */
const smallWorld = (seed: number, beforeStart?: (platform: Platform) => void): WorldOptions => ({
  seed,
  limits: {
    nodes: 1,
    maxMembers: 1,
    maxAdmins: 0,
    maxTransactors: 0,
    minSafetyMs: 4000,
    maxSafetyMs: 8000,
  },
  startNode: async (platform, ...rest) => {
    beforeStart?.(platform);
    return startBrokerNode(platform, ...rest);
  },
});

test('a correct node passes with all kinds of faults', async () => {
  let crashes = 0;
  for (const seed of sampleSeeds(5, 1)) {
    const report = await runSeed(smallWorld(seed));
    expect(report.failure).toBeUndefined();
    expect(report.counts.acknowledged).toBeGreaterThan(0);
    expect(report.counts.commits).toBeGreaterThan(0);
    crashes += report.crashes;
  }
  if (!isSampling()) expect(crashes).toBeGreaterThan(2);
});

test.each(['process-crash', 'power-loss', 'pause', 'cut'] as const)(
  'a node that is lost by a %s is fenced, and stays so until the clients have finished',
  async (kind) => {
    const scenario = {
      ...withFewClients(drawScenario(new RandomStream(1, 'scenario'), DEFAULT_LIMITS)),
      nodes: 3,
      shape: defaultLayout(3),
      safetyMs: 0,
      lostNode: { node: 2, kind, workMs: 25_000 },
    };
    const lines: string[] = [];
    const log = (line: string) => lines.push(line);
    const report = await runSeed({ seed: 1, startNode: startBrokerNode, scenario, log });
    expect(report.failure).toBeUndefined();
    const events: string[] =
      lines.join('\n').match(/is lost|have ended|(un)?fenced(?=.*"brokerId":2)/g) ?? [];
    const sinceLoss = new Set(events.slice(events.indexOf('is lost')));
    expect([...sinceLoss]).toEqual(['is lost', 'fenced', 'have ended', 'unfenced']);
  },
);

test('all kinds of faults occur', () => {
  const plan = { nodes: 3, safetyMs: 300_000, meanGapMs: 1000 };
  const faults = drawFaults(new RandomStream(1, 'faults'), { ...plan, crashes: ['power-loss'] });
  expect([...new Set(faults.map(({ kind }) => kind))].sort()).toEqual([
    ...['clock-jump', 'crash', 'cut', 'disk-failure', 'disk-full', 'half-open'],
    ...['pause', 'reset', 'restart', 'slow', 'slow-disk'],
  ]);
  expect(faults.every(({ atMs }, index) => atMs >= (faults[index - 1]?.atMs ?? 0))).toBe(true);
  expect(faults.every((fault) => describeFault(fault).includes(fault.kind))).toBe(true);
});

test('two runs of one seed have the same trace', async () => {
  for (const seed of sampleSeeds(2, 1)) {
    const [one, two] = [await runSeed(smallWorld(seed)), await runSeed(smallWorld(seed))];
    expect(two.traceHash).toBe(one.traceHash);
    expect(two.events).toBe(one.events);
    expect(two.counts).toEqual(one.counts);
  }
});

test('the trace detects a node whose timers differ between runs', async () => {
  const traces = new Set<string>();
  for (let run = 0; run < 2; run += 1) {
    const world = smallWorld(4, ({ clock }) => clock.setTimer(100 * (run + 1), () => undefined));
    traces.add((await runSeed(world)).traceHash);
  }
  expect(traces.size).toBe(2);
});

test('a bug that is planted into the real broker is detected', async () => {
  const plant = plantedBugNamed('skips-truncation');
  // Seed 3 finds it today, but that changes with the order in which the broker does things.
  const report = await withPlanted(plant, () =>
    firstFailure(plant.maxSeeds, (attempt) => plantedWorld(plant, 2 + attempt)),
  );
  expect(report.failure).toBeDefined();
});

test('the faults of a failing seed are reduced to the necessary ones, which fail again', async () => {
  const failToRestart = ({ disk }: Platform): void => {
    if (disk.exists('/data/meta.properties')) throw new Error('the node cannot restart');
  };
  const failed = await firstFailure(10, (seed) => smallWorld(seed, failToRestart));
  const options = smallWorld(failed.seed, failToRestart);
  const { report } = await shrink(options, failed);
  expect(report.failure?.message).toContain('the node cannot restart');
  expect(report.faults.length).toBeLessThan(failed.faults.length);
  const recorded = JSON.parse(JSON.stringify(report.faults)) as readonly Fault[];
  const again = await runSeed({ ...options, faults: recorded });
  expect(again.failure?.message).toBe(report.failure?.message);
  expect(again.traceHash).toBe(report.traceHash);
});

test('an unhandled exception fails the seed', async () => {
  const report = await runSeed(
    smallWorld(1, ({ clock }) =>
      clock.setTimer(2000, () => {
        throw new Error('a callback failed');
      }),
    ),
  );
  expect(report.failure?.message).toContain('a callback failed');
});
