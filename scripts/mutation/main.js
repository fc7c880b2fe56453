/**
 * `npm run test:mutation` has Stryker make one small change to the source at a time, which is
 * called a mutant, and lists those that the fast tests do not detect. It works in a temporary copy.
 */
const { randomInt } = require('node:crypto');
const { mkdtempSync, rmSync } = require('node:fs');
const { availableParallelism, tmpdir } = require('node:os');
const { join } = require('node:path');
const { parseArgs } = require('node:util');
const { commandLine, numberOf } = require('../../compat-tests/support/command-line');
const { sample } = require('../../compat-tests/support/sample');
const { print } = require('../steps');
const { findFastTests, findOwnTests, findSources } = require('./files');
const { describeMutant, formatRange, listMutants, summarize } = require('./mutants');

const USAGE = `npm run test:mutation -- PATH … [--mutants N] [--seed N] [--tests PATH]

  PATH       a file or directory in src/
  --mutants  the size of the sample; by default 50
  --seed     chooses the sample; by default a random number
  --tests    a file or directory of fast tests; may be repeated. By default, the tests are those of
             each module, such as test/group for src/group/classic.`;

main(commandLine(USAGE, parse)).catch((error) => {
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 1;
});

function parse(args) {
  const { values, positionals: paths } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      mutants: { type: 'string', default: '50' },
      seed: { type: 'string', default: `${randomInt(1, 1_000_000)}` },
      tests: { type: 'string', multiple: true },
      help: { type: 'boolean' },
    },
  });
  if (values.help) return undefined;
  if (paths.length === 0) throw new Error('Name a file or directory in src/.');
  const sources = findSources(paths);
  return {
    sources,
    tests: values.tests === undefined ? findOwnTests(sources) : findFastTests(values.tests),
    sampleSize: numberOf('mutants', values.mutants),
    seed: values.seed,
  };
}

async function main({ sources, tests, sampleSize, seed }) {
  const allMutants = await listMutants(sources);
  if (allMutants.length === 0) throw new Error('These files have no code to mutate.');
  // The line that `sample` prints would name the option of the suites, which is `--sample`.
  const mutants = sample('mutants', allMutants, sampleSize, seed, () => {});
  print(`--seed ${seed} selects ${mutants.length} of ${allMutants.length} mutants.`);
  print(`Running ${tests.length} test files without a mutant, to see which code each one covers.`);
  print(summarize(await runStryker(mutants, tests)));
}

async function runStryker(mutants, tests) {
  const temporaryDir = mkdtempSync(join(tmpdir(), 'ottla-mutation-'));
  // Stryker turns Ctrl-C into an exit.
  process.on('exit', () => rmSync(temporaryDir, { recursive: true, force: true, maxRetries: 3 }));

  const { Stryker } = await import('@stryker-mutator/core');
  const stryker = new Stryker({
    mutate: mutants.map(formatRange),
    plugins: [join(__dirname, 'plugins.mjs')],
    testRunner: 'ottla',
    reporters: ['ottla'],
    ottla: { sample: mutants.map(describeMutant), tests, temporaryDir },
    warnings: { unknownOptions: false, slow: false },
    logLevel: 'warn',
    tempDirName: join(temporaryDir, 'stryker'),
    ignorePatterns: ['/build', '/coverage', '/release', '/ottla-data', '/ottla-cluster'],
    disableTypeChecks: false,
    concurrency: availableParallelism(),
    // A timeout counts as a detection, so a busy machine must not cause one.
    timeoutFactor: 3,
    timeoutMS: 30_000,
    dryRunTimeoutMinutes: 30,
  });
  return stryker.runMutationTest();
}
