/** The order of the steps of `.ci/run`. `--all` adds the long suites, searches and measurements. */
const { spawnSync } = require('node:child_process');
const { availableParallelism } = require('node:os');
const { parseArgs } = require('node:util');
const SCHEDULE = require('../compat-tests/schedule');
const { Run, script, STEPS } = require('./steps');

const { all } = parseArgs({ options: { all: { type: 'boolean' } } }).values;
const ifAll = all ? ['--all'] : [];

const INSTALL = {
  name: "Debian's packages",
  counts: 'never',
  command: ['bash', '.ci/install', ...ifAll],
};
/** `npm test` beside the broker of `npm start`. */
const README = script('tests', 'printed', 'test:readme');
const PREPARE = script('downloads and builds for suites', 'never', 'compat', '--prepare', ...ifAll);
/** These never wait and have no timeouts, so it does not matter when they get CPU time. */
const SEARCHES = [
  script('simulation', 'printed', 'simulate', '--ci', ...ifAll),
  ...(all ? [STEPS.fuzzer] : []),
].map((step) => ({ ...step, niceness: 19 }));
/** Fails if a request or a start needs 5 % more than bench/instruction-counts.json says. */
const INSTRUCTIONS = script('instructions', 'printed', 'bench', '--instructions');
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
    .map(({ name }) => script(name, 'skippable', 'compat', all ? '--all' : '--short', name));
}

async function main() {
  const run = new Run();
  await run.inParallel([STEPS.lint, STEPS.layers, STEPS.package, INSTALL]);
  // It runs alone, so that its duration is the one that a contributor sees.
  await run.inOrder([README]);
  const searches = run.inParallel(SEARCHES);
  // The suites share the cache directory, so it must be complete before the first one starts.
  const prepared = run.inParallel([PREPARE]);
  const waiting = prepared.then(() => run.inParallel(suitesWith('waits'), 3));
  await run.inParallel([STEPS.slow, STEPS.browser], 1);
  await prepared;
  await run.inParallel(suitesWith('computes'), availableParallelism());
  await waiting;
  await run.inParallel(suitesWith('timed'), all ? 3 : 1);
  await searches;
  if (all) await run.inOrder([INSTRUCTIONS]);
  if (spawnSync('git', ['rev-parse', 'HEAD']).status === 0) await run.inOrder(TREE);
  else run.total.skipped += TREE.length;
  process.exitCode = run.end();
}

void main();
