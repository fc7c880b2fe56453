/**
 * Runs all checks and prints `N passed, N failed, N skipped` at the end. Steps that print such a
 * line themselves count with its numbers, other steps count as one. Any step that fails or crashes
 * makes the whole run fail. `--all` adds the long suites of `npm run compat`.
 */
const { spawn, spawnSync } = require('node:child_process');
const { constants, setPriority } = require('node:os');

const script = (name, ...args) => ['npm', ['run', '--silent', name, '--', ...args]];
const firstSteps = [
  ['tests', 'npm', ['test', '--silent']],
  ['slow tests', ...script('test:slow')],
  ['browser tests', ...script('test:browser')],
  ['package', ...script('build')],
  // Prints the ratios next to those in bench/floor.json. Worse ratios do not make it fail.
  ['speed', ...script('bench', '--against', 'floor', '--repetitions', '2')],
];
const compatOptions = process.argv.includes('--all') ? ['--all'] : [];
const clientSteps = [['client compatibility', ...script('compat', ...compatOptions)]];
/** These never wait and have no timeouts, so they use the CPU time that the clients leave. */
const backgroundSteps = [
  ['lint and types', ...script('lint')],
  ['layers', ...script('layers')],
  ['simulation', ...script('simulate', '--ci')],
  ['fuzzer', ...script('fuzz')],
];
/** The other steps must not change or leave files. */
const treeSteps = [
  ['tree', 'git', ['diff', '--exit-code', '--stat', 'HEAD']],
  ['leftovers', 'sh', ['-c', '! git ls-files --others --exclude-standard | grep .']],
];
/** These steps have not run to their end unless they print their counts. */
const stepsWithCounts = [
  'tests',
  'slow tests',
  'browser tests',
  'client compatibility',
  'simulation',
];
const closingLine = /^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$/;
/** How Jest and `npm run compat` begin the report of a failed test. */
const failureLine = /^\s*● (?!Console)|\bFAILED\b/;
const LINES_OF_A_FAILURE = 12;
const LINES_OF_A_STEP = 60;

/** The end of the output repeats the failures, because log viewers often show only the end. */
const failures = [];
const total = { passed: 0, failed: 0, skipped: 0 };
const print = (line) => process.stdout.write(`${line}\n`);

if (require.main === module) void main();

async function main() {
  await runSteps(firstSteps, print);
  const lines = [];
  await Promise.all([
    runSteps(clientSteps, print),
    runSteps(backgroundSteps, (line) => lines.push(line), constants.priority.PRIORITY_LOW),
  ]);
  lines.forEach(print);
  if (spawnSync('git', ['rev-parse', 'HEAD']).status === 0) await runSteps(treeSteps, print);
  else total.skipped += treeSteps.length;
  failures.forEach(print);
  print(`\n${total.passed} passed, ${total.failed} failed, ${total.skipped} skipped`);
  process.exitCode = total.failed === 0 ? 0 : 1;
}

async function runSteps(steps, say, priority) {
  for (const [name, command, args] of steps) {
    say(`\n== ${name}: ${command} ${args.join(' ')}`);
    const startedAt = Date.now();
    const { exitCode, counts, output } = await run(command, args, say, priority);
    const step = countsOfStep(name, exitCode, counts);
    for (const key of Object.keys(total)) total[key] += step[key];
    const seconds = ((Date.now() - startedAt) / 1000).toFixed(0);
    say(`== ${name}: ${step.failed > 0 ? 'FAILED, ' : ''}exit ${exitCode} after ${seconds} s`);
    if (step.failed > 0) failures.push(`\n== what failed in ${name}:`, ...failuresIn(output));
  }
}

/** The lines of a failed step that tell why. If it names no test, these are its last lines. */
function failuresIn(output) {
  const lines = output.trimEnd().split('\n');
  const reports = lines.filter((_, at) =>
    lines.slice(Math.max(0, at + 1 - LINES_OF_A_FAILURE), at + 1).some((l) => failureLine.test(l)),
  );
  const chosen = reports.length > 0 ? reports : lines.slice(-LINES_OF_A_FAILURE);
  return chosen.slice(0, LINES_OF_A_STEP).map((line) => `  | ${line.slice(0, 200)}`);
}

/** What a step adds to the total. `counts` are those that it has printed, if any. */
function countsOfStep(name, exitCode, counts) {
  const isOneCheck = exitCode === 0 && !stepsWithCounts.includes(name);
  const step = counts ?? { passed: isOneCheck ? 1 : 0, failed: 0, skipped: 0 };
  const isWell = exitCode === 0 && step.passed > 0;
  return isWell ? step : { ...step, failed: Math.max(step.failed, 1) };
}

/** Runs one step and shows its output. Resolves with the exit code, last counts and output. */
function run(command, args, say, priority) {
  return new Promise((resolve) => {
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    if (priority !== undefined && child.pid !== undefined) setPriority(child.pid, priority);
    let counts;
    let rest = '';
    let output = '';
    child.stderr.setEncoding('utf8').on('data', (chunk) => {
      output += chunk;
      process.stderr.write(chunk);
    });
    child.stdout.setEncoding('utf8').on('data', (chunk) => {
      output += chunk;
      rest += chunk;
      const lines = rest.split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) {
        const match = closingLine.exec(line.trim());
        if (match) counts = toCounts(match);
        else say(line);
      }
    });
    child.on('error', (error) => resolve({ exitCode: 127, counts, output: error.message }));
    child.on('close', (exitCode) => resolve({ exitCode: exitCode ?? 1, counts, output }));
  });
}

function toCounts(match) {
  return { passed: Number(match[1]), failed: Number(match[2]), skipped: Number(match[3] ?? 0) };
}

module.exports = { countsOfStep, failuresIn };
