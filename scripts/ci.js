/**
 * The order of the steps of `.ci/run`. `--all` adds the long suites, searches and the benchmark.
 */
const { spawnSync } = require('node:child_process');
const { parseArgs } = require('node:util');
const { print, Run, script, STEPS } = require('./steps');

const compat = (name, ...args) => script(name, 'printed', 'compat', ...args);
const part = (name) => compat(`clients, ${name}`, '--part', name);
const INSTALL = {
  name: "Debian's packages",
  counts: 'never',
  command: ['bash', '.ci/install', ...process.argv.slice(2)],
};
/** `npm test` beside the broker of `npm start`. */
const README = script('tests', 'printed', 'test:readme');
const PREPARE = script('downloads and builds for clients', 'never', 'compat', '--prepare');
const LONG_SIMULATION = script('simulation', 'printed', 'simulate', '--ci', '--all');
/** Prints the ratios next to those in bench/floor.json. Worse ratios do not make it fail. */
const SPEED = script('speed', 'once', 'bench', '--against', 'floor', '--repetitions', '2');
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

async function main() {
  const { all } = parseArgs({ options: { all: { type: 'boolean' } } }).values;
  const run = new Run();
  await run.together([STEPS.lint], [STEPS.layers, STEPS.package], [INSTALL]);
  // It runs alone, so that its duration is the one that a contributor sees.
  await run.together([README]);
  // These never wait and have no timeouts, so it does not matter when they get CPU time.
  const searches = all ? [LONG_SIMULATION, STEPS.fuzzer] : [STEPS.simulation];
  const background = searches.map((step) => run.inBackground(step));
  // The parts below share the cache directory, so it must be complete before they start.
  await run.together([STEPS.slow], [PREPARE]);
  await run.together([STEPS.browser]);
  if (all) {
    await run.together([compat('clients', '--all')]);
  } else {
    await run.together([part('computing')], [part('waiting')]);
    await run.together([part('alone')]);
  }
  for (const line of (await Promise.all(background)).flat()) print(line);
  if (all) await run.together([SPEED, INSTRUCTIONS]);
  if (spawnSync('git', ['rev-parse', 'HEAD']).status === 0) await run.together(TREE);
  else run.total.skipped += TREE.length;
  process.exitCode = run.end();
}

void main();
