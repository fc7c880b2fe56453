/**
 * `npm run simulate` runs simulations with random seeds until it is stopped or `--hours` have
 * passed. USAGE describes the options.
 */

import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { numberOf } from '../../compat-tests/support/command-line';
import { sample } from '../../compat-tests/support/sample';
import { startBrokerNode } from './broker-node';
import { searchCrashes } from './compaction/crash-search';
import { CI_COMPACTION_SEED, COMPACTION_BUGS, findCompactionBug } from './compaction/planted';
import { growth, longRun } from './long-run';
import { PLANTED_BUGS, plantedBugNamed } from './planted/all-bugs';
import { withPlanted } from './planted/planted-bug';
import { runSeed } from './run-seed';
import { findPlanted } from './searches';
import { shrink } from './shrink';
import { sourceHash } from './source-hash';
import { searchTransactions, TRANSACTION_SEARCHES } from './transaction-search';
import type { TransactionCounts } from './transactions/transaction-history';
import { describeFault } from './world/faults';
import { DEFAULT_LIMITS, FOCUSES, type Focus, type ScenarioLimits } from './world/scenario';
import type { Story, WorldOptions, WorldReport } from './world/world';

const USAGE = `Usage: npm run simulate -- [options]
  --seed N        runs the simulation of seed N and prints every log line
  --seeds A..B    runs the seeds A to B
  --hours H       runs random seeds for H hours (0.1 is 6 minutes)
  --ci            runs the seeds of CI, the first one twice to compare its traces
  --all           with --ci: runs more seeds and longer searches, and then checks that each
                  planted bug is detected
  --sample N      with --ci: runs an eighth of the seeds and planted bugs, chosen by the seed N
  --replay FILE   replays the seed, scenario and faults in a JSON file
  --nodes N       the number of nodes; 1 by default, or 1, 3 and 5 in turn with --hours
  --focus KIND    each simulation has a group of this type, share or streams, and few other clients
  --lost-node     in each simulation, the clients must finish without one node; --nodes is then 3
                  by default
  --plain         no simulation has a share group, a streams group or a lost node by chance
  --days D        runs three nearly idle nodes for D simulated days and reports their resource usage
  --plant NAME    adds this bug from planted/ to the broker
  --compaction    with --seeds: crashes a compacted log at each of its disk operations
  --twice         runs each seed twice, comparing traces
  --no-shrink     does not minimize the list of faults when a seed fails
`;

/** The simulations that CI runs, by number of nodes. */
const CI_WORLDS = [
  { nodes: 1, seeds: 4, allSeeds: 40 },
  { nodes: 3, seeds: 1, allSeeds: 12 },
];
/** CI also loses one of three nodes. Today, the first two seeds lose a broker after its restart. */
const CI_LOST_NODE_SEEDS = { seeds: [7, 8], allSeeds: [7, 8, 9, 10, 11, 12] };
/** Up to this seed, a complete run of CI runs each simulation twice. Others repeat only seed 1. */
const LAST_REPEATED_SEED = 6;
/** A sample has one in this many seeds and planted bugs. */
const SAMPLE_DIVISOR = 8;
/** Only a complete run searches all disk operations and seeds. Others do one in this many. */
const SEARCH_DIVISOR = 5;

/** Today, the seeds from here on need the least time until everything has happened. */
const FIRST_COVER_SEED = 3;
const MAX_COVER_SEEDS = 30;

/** The numbers of nodes, in turn. */
const NODES = [1, 3, 1, 3, 1, 5];

interface Totals {
  seeds: number;
  runs: number;
  failed: number;
  events: number;
  crashes: number;
  cleanings: number;
  acknowledged: number;
  commits: number;
  transactions: TransactionCounts;
  simulatedMs: number;
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      seed: { type: 'string' },
      sample: { type: 'string' },
      seeds: { type: 'string' },
      hours: { type: 'string' },
      days: { type: 'string' },
      replay: { type: 'string' },
      nodes: { type: 'string' },
      focus: { type: 'string' },
      plant: { type: 'string' },
      ci: { type: 'boolean', default: false },
      all: { type: 'boolean', default: false },
      'lost-node': { type: 'boolean', default: false },
      plain: { type: 'boolean', default: false },
      compaction: { type: 'boolean', default: false },
      twice: { type: 'boolean', default: false },
      'no-shrink': { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) {
    process.stdout.write(USAGE);
    return;
  }
  // Node.js exits by itself if a simulation waits for something that can no longer happen.
  process.exitCode = 1;
  if (values.days !== undefined) return runForDays(numberOf('days', values.days));
  const plant = values.plant === undefined ? undefined : plantedBugNamed(values.plant);
  const focus = values.focus === undefined ? plant?.focus : focusOf(values.focus);
  const losesNode = values['lost-node'] || plant?.needsLostNode === true;
  const nodes = values.nodes ?? plant?.nodes.toString() ?? (losesNode ? '3' : undefined);
  const search = { ...values, focus, nodes, losesNode };
  const isVerbose = values.seed !== undefined || values.replay !== undefined;
  const isComplete = values.all && values.sample === undefined;
  const runsTwice = (seed: number): boolean =>
    values.twice || (values.ci && seed <= (isComplete ? LAST_REPEATED_SEED : 1));
  const run = new Run(!values['no-shrink'], runsTwice, isVerbose);
  const runAll = async (): Promise<void> => {
    for (const options of worlds(search)) {
      await (values.compaction ? crashCompaction(run, options.seed) : run.world(options));
    }
  };
  await (plant === undefined ? runAll() : withPlanted(plant, runAll));
  if (values.ci) await simulateNewGroups(run, values.all);
  if (values.ci) await runSearches(run, isComplete ? 1 : SEARCH_DIVISOR);
  if (values.ci && values.all) await findPlantedBugs(run, values.sample);
  run.close();
}

const sampleOf = <Item>(name: string, items: readonly Item[], seed: string | undefined) =>
  sample(name, items, items.length / SAMPLE_DIVISOR, seed);

function focusOf(name: string): Focus {
  const focus = FOCUSES.find((one) => one === name);
  if (focus === undefined) throw new Error(`--focus must be ${FOCUSES.join(' or ')}, not ${name}`);
  return focus;
}

/** Simulates each of the newer kinds of groups once, or until each kind of event has happened. */
async function simulateNewGroups(run: Run, coversAllEvents: boolean): Promise<void> {
  for (const focus of FOCUSES) {
    if (coversAllEvents) await run.check(`${focus} groups`, () => cover(run, focus));
    else await run.world(worldOf(FIRST_COVER_SEED, { nodes: 3, focus, tinyTurnsProbability: 0 }));
  }
}

/** Searches compaction and the transaction coordinator for bugs. */
async function runSearches(run: Run, divisor: number): Promise<void> {
  await crashCompaction(run, CI_COMPACTION_SEED, divisor);
  for (const search of TRANSACTION_SEARCHES) {
    await run.check(`transactions: ${search.name}`, async () => {
      const seeds = Math.ceil(search.seeds / divisor);
      const { found, committed } = await searchTransactions(search.options, seeds);
      if (found !== undefined) throw new Error(`seed ${found.seed}: ${found.problems.join('; ')}`);
      return `${committed} committed`;
    });
  }
}

/** Tests the simulation itself: it must find each bug that is planted on purpose. */
async function findPlantedBugs(run: Run, sampleSeed: string | undefined): Promise<void> {
  for (const plant of sampleOf('planted bugs', PLANTED_BUGS, sampleSeed)) {
    await run.check(`planted bug ${plant.name}`, async () => {
      const { seed, failure } = await findPlanted(plant);
      return `found with seed ${seed}: ${failure?.message}`;
    });
  }
  for (const plant of sampleOf('planted bugs of compaction', COMPACTION_BUGS, sampleSeed)) {
    await run.check(
      `planted bug ${plant.name}`,
      async () => `found with ${await findCompactionBug(plant)}`,
    );
  }
}

/**
 * A check proves nothing if no simulation reaches the situation that it checks. So this runs
 * clusters until each kind of event has happened.
 */
async function cover(run: Run, focus: Focus): Promise<string> {
  for (let seed = FIRST_COVER_SEED; seed < FIRST_COVER_SEED + MAX_COVER_SEEDS; seed += 1) {
    await run.world(worldOf(seed, { nodes: 3, focus, tinyTurnsProbability: 0 }));
    if (run.missingEvents(focus).length === 0)
      return `all event types were covered by seed ${seed}`;
  }
  throw new Error(`no simulation had any ${run.missingEvents(focus).join(', ')}`);
}

const worldOf = (seed: number, limits: Partial<ScenarioLimits>): WorldOptions => ({
  seed,
  startNode: startBrokerNode,
  limits: { ...DEFAULT_LIMITS, hasCompaction: true, ...limits },
});

const crashCompaction = (run: Run, seed: number, stride = 1): Promise<void> =>
  run.check(`compaction, seed ${seed}`, async () => `${await searchCrashes(seed, stride)} crashes`);

async function runForDays(days: number): Promise<void> {
  const [first, ...later] = await longRun(days, (sample) => print(JSON.stringify(sample)));
  const { user, system } = process.cpuUsage();
  print(`${((user + system) / 1e6).toFixed(0)} CPU seconds, on src/ ${sourceHash()}`);
  const wrong = later.map((sample) => first && growth(first, sample)).find(Boolean);
  if (wrong === undefined) process.exitCode = 0;
  else print(wrong);
  print(wrong === undefined ? '1 passed, 0 failed, 0 skipped' : '0 passed, 1 failed, 0 skipped');
}

function* worlds(values: {
  readonly seed?: string | undefined;
  readonly seeds?: string | undefined;
  readonly sample?: string | undefined;
  readonly hours?: string | undefined;
  readonly replay?: string | undefined;
  readonly nodes: string | undefined;
  readonly focus: Focus | undefined;
  readonly losesNode: boolean;
  readonly ci: boolean;
  readonly all: boolean;
  readonly plain: boolean;
}): Generator<WorldOptions> {
  // CI has its own simulations for share groups, streams groups and lost nodes.
  const probability = values.ci || values.plain ? 0 : 0.25;
  const world = (
    seed: number,
    nodes = numberOf('nodes', values.nodes ?? '1'),
    losesNode = values.losesNode,
  ) =>
    worldOf(seed, {
      nodes,
      focus: values.focus,
      newGroupProbability: probability,
      lostNodeProbability: losesNode ? 1 : probability,
    });
  if (values.replay !== undefined) {
    const story = JSON.parse(readFileSync(values.replay, 'utf8')) as Story;
    yield { ...world(story.seed), ...story };
  } else if (values.seed !== undefined) {
    yield world(Number(values.seed));
  } else if (values.seeds !== undefined) {
    const [first = 1, last = first] = values.seeds.split('..').map(Number);
    for (let seed = first; seed <= last; seed += 1) yield world(seed);
  } else if (values.ci) {
    for (const { nodes, seeds, allSeeds } of CI_WORLDS) {
      const last = values.all ? allSeeds : seeds;
      // Seed 1 is in every sample, so that the traces of two runs are always compared.
      yield world(1, nodes);
      const others = Array.from({ length: last - 1 }, (_, index) => index + 2);
      for (const seed of sampleOf(`seeds for --nodes ${nodes}`, others, values.sample)) {
        yield world(seed, nodes);
      }
    }
    for (const seed of CI_LOST_NODE_SEEDS[values.all ? 'allSeeds' : 'seeds']) {
      yield world(seed, 3, true);
    }
  } else {
    const untilMs = performance.now() + Number(values.hours ?? 'Infinity') * 3_600_000;
    for (let seed = Math.floor(Date.now() / 1000); performance.now() < untilMs; seed += 1) {
      const drawn = NODES[seed % NODES.length] as number;
      yield world(seed, Number(values.nodes ?? drawn));
    }
  }
}

class Run {
  readonly #shrinks: boolean;
  readonly #runsTwice: (seed: number) => boolean;
  readonly #isVerbose: boolean;
  readonly #startMs = performance.now();
  readonly #totals: Totals = {
    seeds: 0,
    runs: 0,
    failed: 0,
    events: 0,
    crashes: 0,
    cleanings: 0,
    acknowledged: 0,
    commits: 0,
    transactions: { committed: 0, aborted: 0, unknown: 0, fenced: 0 },
    simulatedMs: 0,
  };

  readonly #groupTotals = { share: new Map<string, number>(), streams: new Map<string, number>() };

  constructor(shrinks: boolean, runsTwice: (seed: number) => boolean, isVerbose: boolean) {
    this.#shrinks = shrinks;
    this.#runsTwice = runsTwice;
    this.#isVerbose = isVerbose;
  }

  async world(options: WorldOptions): Promise<void> {
    const log = this.#isVerbose ? { log: (line: string) => print(line) } : {};
    const report = await runSeed({ ...options, ...log });
    this.#totals.seeds += 1;
    this.#count(report);
    if (report.failure !== undefined) {
      this.#totals.failed += 1;
      await this.#printFailure(options, report);
    } else if (this.#runsTwice(options.seed)) {
      const again = await runSeed(options);
      this.#count(again);
      if (again.traceHash === report.traceHash) return;
      this.#totals.failed += 1;
      print(
        `seed ${report.seed} FAILED: two runs differ, ${report.traceHash} and ${again.traceHash}`,
      );
    }
  }

  /** Counts one search as passed or failed, and prints its result. */
  async check(name: string, search: () => Promise<string>): Promise<void> {
    this.#totals.seeds += 1;
    try {
      print(`${name}: ${await search()}`);
    } catch (error) {
      this.#totals.failed += 1;
      print(`${name} FAILED: ${error instanceof Error ? error.message : error}`);
    }
  }

  /** The kinds of events that no simulation with such a group has had so far. */
  missingEvents(focus: Focus): readonly string[] {
    return [...this.#groupTotals[focus]].filter(([, count]) => count === 0).map(([name]) => name);
  }

  /** Prints the summary and sets the exit code. */
  close(): void {
    const { seeds, runs, failed, events, crashes, acknowledged, commits, simulatedMs } =
      this.#totals;
    if (seeds === 0) throw new Error(`The options select no seed.\n${USAGE}`);
    const seconds = (performance.now() - this.#startMs) / 1000;
    print(
      `${seeds} seeds: ${events} events, ${crashes} crashes, ${acknowledged} acknowledged records, ` +
        `${this.#totals.cleanings} cleanings, ${commits} commits, ${describeCounts(this.#totals.transactions)}, ${(simulatedMs / 3_600_000).toFixed(1)} simulated hours, ` +
        `${runs} runs, ${(seconds / Math.max(runs, 1)).toFixed(2)} s a run`,
    );
    for (const focus of FOCUSES) {
      const counts = Array.from(this.#groupTotals[focus], ([name, count]) => `${count} ${name}`);
      if (counts.length > 0) print(`${focus} groups: ${counts.join(', ')}`);
    }
    const { user, system } = process.cpuUsage();
    print(`${((user + system) / 1e6).toFixed(0)} CPU seconds, on src/ ${sourceHash()}`);
    print(`${seeds - failed} passed, ${failed} failed, 0 skipped`);
    if (failed === 0) process.exitCode = 0;
  }

  #count(report: WorldReport): void {
    const totals = this.#totals;
    totals.runs += 1;
    totals.events += report.events;
    totals.cleanings += report.cleanings;
    totals.crashes += report.crashes;
    totals.acknowledged += report.counts.acknowledged;
    totals.commits += report.counts.commits;
    totals.simulatedMs += report.simulatedMs;
    for (const key of Object.keys(totals.transactions) as (keyof TransactionCounts)[]) {
      totals.transactions[key] += report.transactions[key];
    }
    for (const focus of FOCUSES) {
      const sums = this.#groupTotals[focus];
      for (const [name, count] of Object.entries(report.groups[focus] ?? {})) {
        sums.set(name, (sums.get(name) ?? 0) + count);
      }
    }
  }

  async #printFailure(options: WorldOptions, failed: WorldReport): Promise<void> {
    print(`seed ${failed.seed} FAILED: ${failed.failure?.message}`);
    let report = failed;
    if (this.#shrinks) {
      const shrunk = await shrink(options, failed);
      report = shrunk.report;
      print(
        `  ${report.faults.length} of ${failed.faults.length} faults are enough (${shrunk.runs} runs):`,
      );
      print(`  ${report.failure?.message}`);
    }
    for (const fault of report.faults) print(`  ${describeFault(fault)}`);
    const { nodes, lostNode } = failed.scenario;
    if (lostNode !== undefined) print(`  then a node is lost: ${JSON.stringify(lostNode)}`);
    print(causes(report.failure).replace(/^/gm, '  '));
    const focus = options.limits?.focus;
    const option = `${nodes === 1 ? '' : ` --nodes ${nodes}`}${focus ? ` --focus ${focus}` : ''}`;
    const plain = options.limits?.newGroupProbability ? '' : ' --plain';
    const lost = options.limits?.lostNodeProbability === 1 ? ' --lost-node' : '';
    print(`  to reproduce: npm run simulate -- --seed ${failed.seed}${option}${plain}${lost}`);
    const { seed, scenario, faults } = report;
    print(`  as a story:      ${JSON.stringify({ seed, scenario, faults } satisfies Story)}`);
  }
}

const describeCounts = ({ committed, aborted, unknown, fenced }: TransactionCounts): string =>
  `transactions: ${committed} committed, ${aborted} aborted, ${unknown} unknown, ${fenced} fenced`;

/** Returns the innermost stack, which shows where the error happened. */
function causes(error: unknown): string {
  let innermost = error;
  while (innermost instanceof Error && innermost.cause instanceof Error) {
    innermost = innermost.cause;
  }
  return innermost instanceof Error ? (innermost.stack ?? innermost.message) : String(innermost);
}

const print = (line: string): void => void process.stdout.write(`${line}\n`);

void main();
