/**
 * The order of the steps of `.ci/run`. `--all` adds the long suites, searches and measurements, and
 * samples large matrices. With it, `--sample SEED` repeats a sample, and `--full` omits nothing.
 */
const { spawnSync } = require('node:child_process');
const { randomInt } = require('node:crypto');
const { parseArgs } = require('node:util');
const SCHEDULE = require('../compat-tests/schedule');
const { Run, script, STEPS } = require('./steps');

const { all, full, sample } = parseArgs({
  options: {
    all: { type: 'boolean' },
    full: { type: 'boolean' },
    sample: { type: 'string', default: `${randomInt(1, 1_000_000)}` },
  },
}).values;
const ifSampled = all && !full ? ['--sample', sample] : [];
const ifAll = all ? ['--all'] : [];
/** How many suites of each load run at the same time. The figures suit two cores. */
const CONCURRENCY = all ? { waits: 3, computes: 2, timed: 2 } : { waits: 2, computes: 1, timed: 1 };
/** The nightly job must fail if it skips these suites, for example after a failed download. */
const REQUIRED_SUITES = full ? ['apache-kafka'] : [];

const INSTALL = {
  name: "Debian's packages",
  counts: 'never',
  command: ['bash', '.ci/install', ...ifAll],
};
/** `npm test` beside the broker of `npm start`, and never as root. */
const README = script('tests', 'printed', 'test:readme');
const PREPARE = script('downloads and builds for suites', 'never', 'compat', '--prepare', ...ifAll);
/**
 * Lint and the simulation have no timeouts, so they can wait for the CPU time that other steps
 * leave. The fuzzer cannot, because it also starts real brokers.
 */
const BACKGROUND = [
  { ...STEPS.lint, niceness: 19 },
  { ...script('simulation', 'printed', 'simulate', '--ci', ...ifAll, ...ifSampled), niceness: 19 },
  ...(all ? [script('fuzzer', 'once', 'fuzz', ...ifSampled)] : []),
];
/** Fails if a request or a start needs 5 % more than bench/instruction-counts.json says. */
const INSTRUCTIONS = {
  ...script('instructions', 'printed', 'bench', '--instructions'),
  niceness: 5,
};
/** The other steps must not change or leave files. */
const TREE = [
  { name: 'tree', command: ['git', 'diff', '--exit-code', '--stat', 'HEAD'] },
  {
    name: 'leftovers',
    command: ['sh', '-c', '! git ls-files --others --exclude-standard | grep .'],
  },
].map((step) => ({ ...step, counts: 'once' }));

/** A step for each suite with this load. The longest come first, so that all end close together. */
function suitesWith(load) {
  return SCHEDULE.filter((suite) => suite.load === load)
    .filter(({ scope }) => scope === 'ci' || (all && scope === 'all'))
    .sort((first, second) => second.seconds - first.seconds)
    .map(({ name }) => {
      const counts = REQUIRED_SUITES.includes(name) ? 'printed' : 'skippable';
      return script(name, counts, 'compat', all ? '--all' : '--short', name, ...ifSampled);
    });
}

async function main() {
  const run = new Run();
  await run.inParallel([STEPS.layers, STEPS.package, INSTALL]);
  // It runs alone, so that its duration is the one that a contributor sees.
  await run.inOrder([README]);
  const background = run.inParallel(BACKGROUND);
  const runSuites = (load) => run.inParallel(suitesWith(load), CONCURRENCY[load]);
  // The suites share the cache directory, so it must be complete before the first one starts.
  await Promise.all([run.inOrder([STEPS.slow, STEPS.browser]), run.inParallel([PREPARE])]);
  const computing = suitesWith('computes').values();
  await Promise.all([
    run.inParallel(computing, CONCURRENCY.computes),
    // The waiting suites end first, which leaves room for one more of the others.
    runSuites('waits').then(() => run.inParallel(computing, 1)),
  ]);
  await run.inOrder(suitesWith('alone'));
  // The longest timed suite mostly waits, which leaves one core for the instruction counts.
  await Promise.all([runSuites('timed'), run.inParallel(all ? [INSTRUCTIONS] : []), background]);
  if (spawnSync('git', ['rev-parse', 'HEAD']).status === 0) await run.inOrder(TREE);
  else run.total.skipped += TREE.length;
  if (ifSampled.length > 0) run.say(`\n== to repeat this run: .ci/run --all --sample ${sample}`);
  process.exitCode = run.end();
}

void main();
