/**
 * A test runner and a reporter for Stryker.
 *
 * For each mutant, Stryker's own runner for Jest loads every test file that imports the source,
 * which is most of them here. This one runs only the files that have executed the mutated code, and
 * stops at the first failed test.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, join } from 'node:path';
import { commonTokens, declareClassPlugin, PluginKind } from '@stryker-mutator/api/plugin';
import { DryRunStatus, MutantRunStatus, TestStatus } from '@stryker-mutator/api/test-runner';
import { describeMutant, formatResult, isSampled, NOT_SAMPLED } from './mutants.js';

const JEST = createRequire(import.meta.url).resolve('jest/bin/jest');
/** Code that runs this many times as often as without the mutant is in an endless loop. */
const HIT_LIMIT_FACTOR = 100;
const MIN_HIT_LIMIT = 1_000_000;
const MIN_TEST_TIMEOUT_MS = 10_000;

/** Stryker creates one in each of its processes, whose working directory is the temporary copy. */
class JestRunner {
  static inject = [commonTokens.options];
  #options;
  #coverageFile;

  constructor(options) {
    this.#options = options;
    this.#coverageFile = join(options.ottla.temporaryDir, 'coverage.jsonl');
  }

  capabilities() {
    return { reloadEnvironment: true };
  }

  /** Runs the tests without a mutant. Stryker gets no coverage, so it asks about every mutant. */
  async dryRun() {
    const run = this.#runJest(this.#options.ottla.tests, { coverageFile: this.#coverageFile });
    if (!run.hasPassed) return { status: DryRunStatus.Error, errorMessage: run.output };

    const tests = this.#readCoverage().map(({ path, durationMs }) => ({
      id: path,
      name: path,
      status: TestStatus.Success,
      timeSpentMs: durationMs,
    }));
    return { status: DryRunStatus.Complete, tests };
  }

  async mutantRun({ activeMutant: mutant }) {
    if (!this.#options.ottla.sample.includes(describeMutant(mutant))) {
      return { status: MutantRunStatus.Error, errorMessage: NOT_SAMPLED };
    }
    const files = this.#findCoveringFiles(mutant);
    if (files.length === 0) return { status: MutantRunStatus.Survived, nrOfTests: 0 };

    const paths = files.map(({ path }) => path);
    const maxHits = Math.max(...files.map(({ hits }) => hits[mutant.id]));
    const hitLimit = MIN_HIT_LIMIT + HIT_LIMIT_FACTOR * maxHits;
    const timeoutsMs = files.map(({ durationMs }) => this.#options.timeoutFactor * durationMs);
    const timeouts = {
      testTimeoutMs: MIN_TEST_TIMEOUT_MS + Math.max(...timeoutsMs),
      runTimeoutMs: timeoutsMs.reduce((sumMs, fileMs) => sumMs + fileMs, this.#options.timeoutMS),
    };
    const run = this.#runJest(paths, { activeMutant: mutant.id, hitLimit }, timeouts);

    const nrOfTests = files.length;
    if (run.hasPassed) return { status: MutantRunStatus.Survived, nrOfTests };

    const failedTest = /^FAIL (.+)/m.exec(run.output)?.[1];
    // An overloaded machine can cause a timeout or a crash too.
    const needsControlRun = run.hasTimedOut || failedTest === undefined;
    if (needsControlRun && !this.#runJest(paths, {}, timeouts).hasPassed) {
      return { status: MutantRunStatus.Error, errorMessage: 'the tests also fail without it' };
    }
    if (run.hasTimedOut) return { status: MutantRunStatus.Timeout };
    const failureMessage = failedTest ?? 'the process crashed';
    return { status: MutantRunStatus.Killed, failureMessage, killedBy: [], nrOfTests };
  }

  /** A file with the name of the source is the most likely to fail. The others follow by speed. */
  #findCoveringFiles(mutant) {
    const ownName = `${basename(mutant.fileName, '.ts')}.test.ts`;
    const getRank = ({ path, durationMs }) => (basename(path) === ownName ? 0 : durationMs);
    return this.#readCoverage()
      .filter(({ hits }) => mutant.id in hits)
      .sort((first, second) => getRank(first) - getRank(second));
  }

  #readCoverage() {
    const lines = readFileSync(this.#coverageFile, 'utf8').trim().split('\n');
    return lines.map((line) => JSON.parse(line));
  }

  /** Runs the files in this order, in one process. `environment.js` reads `runOptions`. */
  #runJest(paths, runOptions, { testTimeoutMs, runTimeoutMs } = {}) {
    const args = ['--config=scripts/mutation/jest.config.js', '--runInBand', '--runTestsByPath'];
    if (testTimeoutMs !== undefined) args.push(`--testTimeout=${testTimeoutMs}`);
    // Tests that are stopped early leave their temporary files behind.
    const { temporaryDir } = this.#options.ottla;
    const variables = { TMPDIR: temporaryDir, MUTATION_RUN: JSON.stringify(runOptions) };

    const { status, stderr, error } = spawnSync(process.execPath, [JEST, ...args, ...paths], {
      env: { ...process.env, ...variables },
      stdio: ['ignore', 'ignore', 'pipe'],
      encoding: 'utf8',
      maxBuffer: Number.POSITIVE_INFINITY,
      timeout: runTimeoutMs,
      killSignal: 'SIGKILL',
    });
    if (error !== undefined && error.code !== 'ETIMEDOUT') throw error;
    const hasTimedOut = error !== undefined || stderr.includes('Exceeded timeout');
    return { hasPassed: status === 0, hasTimedOut, output: stderr };
  }
}

class SampleReporter {
  onMutantTested(result) {
    if (isSampled(result)) process.stdout.write(`${formatResult(result)}\n`);
  }
}

export const strykerPlugins = [
  declareClassPlugin(PluginKind.TestRunner, 'ottla', JestRunner),
  declareClassPlugin(PluginKind.Reporter, 'ottla', SampleReporter),
];
