/**
 * Runs the steps of `.ci/run` and `npm run check`, and prints `N passed, N failed, N skipped` at
 * the end. Any step that fails or crashes makes the whole run fail.
 *
 * A step has a `name`, a `command` as a list of words, and `counts`:
 *
 * - `printed`: it ends with such a line itself. Without one it has not run to its end.
 * - `once`: it is one check.
 * - `never`: it only installs something, so it counts only if it fails.
 */
const { spawn } = require('node:child_process');
const { constants, setPriority } = require('node:os');
const { createInterface } = require('node:readline');

const CLOSING_LINE = /^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$/;
/** How Jest and `npm run compat` begin the report of a failed test. */
const FAILURE_LINE = /^\s*● (?!Console)|\bFAILED\b/;
/** How `npm run compat` ends a suite. */
const DURATION_LINE = /^([\w-]+): took (\d+) s$/gm;
const MAX_LINES_OF_A_FAILURE = 12;
const MAX_LINES_OF_A_STEP = 60;

const print = (line) => process.stdout.write(`${line}\n`);

/** A step that runs a script of package.json. */
const script = (name, counts, scriptName, ...args) => ({
  name,
  counts,
  command: ['npm', 'run', '--silent', scriptName, '--', ...args],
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

  /**
   * Runs the lists at the same time, and the steps of each list in their order. The output of the
   * first list appears at once, and that of the others at the end, so that lines do not mix.
   */
  async together(first, ...others) {
    const [, ...outputs] = await Promise.all([
      this.#inOrder(first, this.say),
      ...others.map((steps) => this.#quietly(steps)),
    ]);
    for (const line of outputs.flat()) this.say(line);
  }

  /** Runs a step with the CPU time that other steps leave. Resolves with its lines. */
  inBackground(step) {
    return this.#quietly([{ ...step, priority: constants.priority.PRIORITY_LOW }]);
  }

  /** Prints the summary, and returns the exit code. Log viewers often show only the end. */
  end() {
    const { passed, failed, skipped } = this.total;
    const rows = [...this.#durations, [secondsSince(this.#startedAt), 'in all']];
    this.say('\n== durations (some steps run at the same time)');
    for (const [seconds, what] of rows) this.say(`${`${seconds}`.padStart(6)} s  ${what}`);
    for (const line of this.#failures) this.say(line);
    this.say(`\n${passed} passed, ${failed} failed, ${skipped} skipped`);
    return failed === 0 ? 0 : 1;
  }

  async #quietly(steps) {
    const lines = [];
    await this.#inOrder(steps, (line) => lines.push(line));
    return lines;
  }

  async #inOrder(steps, say) {
    for (const step of steps) {
      say(`\n== ${step.name}: ${step.command.join(' ')}`);
      const startedAt = Date.now();
      const { exitCode, printed, output } = await execute(step, say);
      const counts = countsOfStep(step, exitCode, printed);
      for (const key of Object.keys(counts)) this.total[key] += counts[key];
      const seconds = secondsSince(startedAt);
      const hasFailed = counts.failed > 0;
      say(`== ${step.name}: ${hasFailed ? 'FAILED, ' : ''}exit ${exitCode} after ${seconds} s`);
      if (hasFailed)
        this.#failures.push(`\n== what failed in ${step.name}:`, ...failuresIn(output));
      const suites = [...output.matchAll(DURATION_LINE)]
        .filter(([, , took]) => took > 0)
        .sort((first, second) => second[2] - first[2])
        .map(([, suite, took]) => `${suite} ${took}`);
      const details = suites.length > 0 ? `: ${suites.join(', ')}` : '';
      this.#durations.push([seconds, step.name + details]);
    }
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
  const isWell = exitCode === 0 && (step.passed > 0 || counts === 'never');
  return isWell ? step : { ...step, failed: Math.max(step.failed, 1) };
}

/** Runs one step and shows its output. Resolves with the exit code, last counts and output. */
function execute({ command: [program, ...args], priority }, say) {
  return new Promise((resolve) => {
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    if (priority !== undefined && child.pid !== undefined) setPriority(child.pid, priority);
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
    child.on('error', (error) => resolve({ exitCode: 127, printed, output: error.message }));
    child.on('close', (exitCode) => resolve({ exitCode: exitCode ?? 1, printed, output }));
  });
}

module.exports = { countsOfStep, failuresIn, print, Run, script, STEPS };
