/** `npm run torture` applies faults to a cluster of real processes and prints the progress. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { commandLine } from '../support/command-line';
import { parseOptions, USAGE } from './options';
import { printed, replayCommand } from './report';
import { type Progress, Storm } from './run';

void main();

async function main(): Promise<void> {
  const typed = commandLine(USAGE, parseOptions);
  // Node.js exits by itself if the run waits for something that can no longer happen.
  process.exitCode = 1;
  const dir = typed.dir ?? mkdtempSync(join(tmpdir(), 'ottla-torture-'));
  mkdirSync(dir, { recursive: true });
  const options = { ...typed, dir };
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(130));
  execFileSync(process.execPath, ['scripts/build.js'], { stdio: 'inherit' });
  say(`${replayCommand(options)}, in ${dir}`);
  const storm = new Storm(options);
  const isTerminal = process.stdout.isTTY === true;
  const timer = setInterval(
    () =>
      process.stdout.write(
        isTerminal ? `\r\x1b[K${line(storm.progress)}` : `${line(storm.progress)}\n`,
      ),
    isTerminal ? 500 : 10_000,
  );
  const report = await storm.run();
  clearInterval(timer);
  if (isTerminal) say('');
  say(printed(report));
  const file = join(dir, 'report.json');
  writeFileSync(file, `${JSON.stringify(report, null, 2)}\n`);
  const isWell = report.violationCount === 0;
  if (isWell && typed.dir === undefined) rmSync(dir, { recursive: true });
  else say(`report, log lines and data: ${dir}`);
  // A kafkajs client that still retries would keep the process running.
  process.exit(isWell ? 0 : 1);
}

function line({ elapsedMs, ledger, faults, nodes, stage }: Progress): string {
  const consumed = ledger.groups.map(({ name, consumed }) => `${name} ${consumed}`).join(', ');
  const rebalances = ledger.groups.reduce((sum, group) => sum + group.rebalances, 0);
  return [
    `${Math.round(elapsedMs / 1_000)} s`,
    stage,
    `${ledger.acknowledged} acknowledged`,
    `consumed: ${consumed}`,
    `${rebalances} joins`,
    `${faults} faults`,
    nodes.map(({ id, state }) => `${id} ${state}`).join(', '),
    `longest pause ${(ledger.longestPauseMs / 1_000).toFixed(1)} s`,
  ].join(' | ');
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}
