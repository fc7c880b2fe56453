/**
 * Runs the steps of `.ci/run` and `npm run check`, and prints `N passed, N failed, N skipped` at
 * the end. Any step that fails or crashes makes the whole run fail.
 *
 * A step has a `name`, a `command` as an array of arguments, and `counts`:
 *
 * - `printed`: it ends with such a line itself. Without one it has not run to its end.
 * - `skippable`: the same, but it may skip all its tests, because it needs other tools.
 * - `once`: it is one check.
 * - `never`: it only installs something, so it counts only if it fails.
 *
 * With a `niceness`, a step gets the CPU time that other steps leave. `env` has additional
 * environment variables.
 */
const { spawn } = require('node:child_process');
const { createInterface } = require('node:readline');

const CLOSING_LINE = /^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$/;
/** How Jest and `npm run compat` begin the report of a failed test. */
const FAILURE_LINE = /^\s*● (?!Console)|\bFAILED\b/;
/** Runs a command, and then writes the CPU time of all its processes to the descriptor 3. */
const WITH_CPU_TIME = '"$@" 3>&-; code=$?; times >&3; exit $code';
const MAX_LINES_OF_A_FAILURE = 12;
const MAX_LINES_OF_A_STEP = 60;

/**
 * The scripts' wall times without a sample, as compat-tests/schedule.js has for the suites. The
 * timeouts of GitHub's jobs follow from them.
 */
const FULL_SECONDS = {
  lint: 91,
  layers: 50,
  test: 302,
  'test:readme': 435,
  'test:slow': 1941,
  'test:browser': 427,
  simulate: 771,
  fuzz: 796,
};

const print = (line) => process.stdout.write(`${line}\n`);

/** A step that runs a script of package.json. */
const script = (name, counts, scriptName, ...args) => ({
  name,
  counts,
  command: ['npm', 'run', '--silent', scriptName, '--', ...args],
  fullSeconds: FULL_SECONDS[scriptName],
});

const STEPS = {
  lint: script('lint and types', 'once', 'lint'),
  layers: script('layers', 'once', 'layers'),
  package: script('package', 'once', 'build'),
  tests: script('tests', 'printed', 'test'),
  slow: script('slow tests', 'printed', 'test:slow'),
  browser: script('browser tests', 'printed', 'test:browser'),
  simulation: script('simulation', 'printed', 'simulate', '--ci'),
  fuzzer: script('fuzzer', 'once', 'fuzz'),
};

class Run {
  total = { passed: 0, failed: 0, skipped: 0 };
  #startedAt = Date.now();
  #failures = [];
  #durations = [];

  constructor(say = print) {
    this.say = say;
  }

  /** Runs the steps one after another, and prints their output at once. */
  async inOrder(steps) {
    for (const step of steps) await this.#run(step, this.say);
  }

  /**
   * Runs `count` of the steps at a time, in their order. The output of a step appears when it has
   * ended, so that it does not mix with that of other steps. Several calls can share an iterator.
   */
  async inParallel(steps, count = steps.length) {
    const queue = steps[Symbol.iterator]();
    const work = async () => {
      for (const step of queue) {
        const lines = [];
        await this.#run(step, (line) => lines.push(line));
        for (const line of lines) this.say(line);
      }
    };
    await Promise.all(Array.from({ length: count }, work));
  }

  /** Prints the summary, and returns the exit code. Log viewers often show only the end. */
  end() {
    const { passed, failed, skipped } = this.total;
    const cpuSeconds = this.#durations.reduce((sum, [, , cpu]) => sum + cpu, 0);
    const rows = [
      ['start', 'wall', 'CPU', 'step'],
      ...this.#durations.toSorted(([first], [second]) => first - second),
      [0, secondsSince(this.#startedAt), cpuSeconds, 'total'],
    ];
    this.say('\n== durations in seconds (the CPU time of containers and daemons is missing)');
    for (const row of rows) {
      const figures = row.slice(0, 3).map((figure) => `${figure}`.padStart(6));
      this.say(`${figures.join('')}  ${row[3]}`);
    }
    for (const line of this.#failures) this.say(line);
    this.say(`\n${passed} passed, ${failed} failed, ${skipped} skipped`);
    return failed === 0 ? 0 : 1;
  }

  async #run(step, say) {
    say(`\n== ${step.name}: ${step.command.join(' ')}`);
    const [startedAt, start] = [Date.now(), secondsSince(this.#startedAt)];
    const { exitCode, printed, output, cpuSeconds } = await execute(step, say);
    const counts = countsOfStep(step, exitCode, printed);
    for (const key of Object.keys(counts)) this.total[key] += counts[key];
    const seconds = secondsSince(startedAt);
    const hasFailed = counts.failed > 0;
    say(`== ${step.name}: ${hasFailed ? 'FAILED, ' : ''}exit ${exitCode} after ${seconds} s`);
    if (hasFailed) this.#failures.push(`\n== what failed in ${step.name}:`, ...failuresIn(output));
    this.#durations.push([start, seconds, cpuSeconds, step.name]);
  }
}

const secondsSince = (startedAt) => Math.round((Date.now() - startedAt) / 1000);

/** The lines of a failed step that tell why. If it names no test, these are its last lines. */
function failuresIn(output) {
  const lines = output.trimEnd().split('\n');
  const reports = lines.filter((_, at) =>
    lines
      .slice(Math.max(0, at + 1 - MAX_LINES_OF_A_FAILURE), at + 1)
      .some((line) => FAILURE_LINE.test(line)),
  );
  const chosen = reports.length > 0 ? reports : lines.slice(-MAX_LINES_OF_A_FAILURE);
  return chosen.slice(0, MAX_LINES_OF_A_STEP).map((line) => `  | ${line.slice(0, 200)}`);
}

/** What a step adds to the total. `printed` are the counts of its closing line, if it had one. */
function countsOfStep({ counts }, exitCode, printed) {
  const passed = exitCode === 0 && counts === 'once' ? 1 : 0;
  const step = printed ?? { passed, failed: 0, skipped: 0 };
  const isSkipped = counts === 'skippable' && step.skipped > 0;
  const isOk = exitCode === 0 && (step.passed > 0 || counts === 'never' || isSkipped);
  return isOk ? step : { ...step, failed: Math.max(step.failed, 1) };
}

/** Runs one step and shows its output. Resolves with its exit code, counts, output and CPU time. */
function execute({ command, niceness, env }, say) {
  return new Promise((resolve) => {
    const nice = niceness === undefined ? [] : ['nice', '-n', `${niceness}`];
    const child = spawn('/bin/sh', ['-c', WITH_CPU_TIME, 'sh', ...nice, ...command], {
      stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
      env: { ...process.env, ...env },
    });
    let times = '';
    child.stdio[3].on('data', (chunk) => {
      times += chunk;
    });
    let printed;
    let output = '';
    for (const input of [child.stdout, child.stderr]) {
      createInterface({ input }).on('line', (line) => {
        output += `${line}\n`;
        const match = input === child.stdout ? CLOSING_LINE.exec(line.trim()) : null;
        if (match === null) return say(line);
        const [passed, failed, skipped] = match.slice(1).map((count) => Number(count ?? 0));
        printed = { passed, failed, skipped };
      });
    }
    child.on('error', (error) => resolve({ exitCode: 127, output: error.message, cpuSeconds: 0 }));
    child.on('close', (exitCode) => {
      resolve({ exitCode: exitCode ?? 1, printed, output, cpuSeconds: secondsIn(times) });
    });
  });
}

/** Adds up what the shell's `times` prints, for example `0m1.5s 2m3.25s`. */
function secondsIn(times) {
  const all = [...times.matchAll(/(\d+)m([\d.]+)/g)];
  return Math.round(all.reduce((sum, [, minutes, seconds]) => sum + 60 * minutes + +seconds, 0));
}

module.exports = { countsOfStep, failuresIn, FULL_SECONDS, print, Run, script, STEPS };
