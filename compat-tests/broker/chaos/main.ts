/** `npm run chaos`. USAGE in `options.ts` describes it. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { commandLine } from '../../support/command-line';
import { temporaryDir } from '../../support/ottla';
import { parseOptions, USAGE } from './options';
import { RecordsWorkload } from './records/workload';
import { runChaos, type Workload } from './run';
import { TRANSACTION_SETTINGS, TransactionsWorkload } from './transactions/workload';

// Exit normally, so that the nodes and workers are killed.
process.once('SIGINT', () => process.exit(130));
process.once('SIGTERM', () => process.exit(143));
// Node.js exits by itself if the run waits for something that can no longer happen.
process.exitCode = 1;

void main();

async function main(): Promise<void> {
  const command = commandLine(USAGE, parseOptions);
  const { nodes, faults, transactions } = command;
  for (const client of transactions?.clients ?? []) {
    const reason = await client.missing();
    if (reason !== undefined) throw new Error(`${client.name} cannot run, because ${reason}`);
  }
  execFileSync(process.execPath, ['scripts/build.js'], { stdio: 'inherit' });
  const dir = resolve(command.dir ?? temporaryDir().path);
  mkdirSync(dir, { recursive: true });
  print(`seed ${faults.seed}, in ${dir}`);
  const report = await runChaos<Workload>({
    dir,
    nodes,
    faults,
    settings: { ...(transactions && TRANSACTION_SETTINGS), ...command.settings },
    createWorkload: (context) =>
      transactions ? new TransactionsWorkload(context, transactions) : new RecordsWorkload(context),
    onProgress: (line) => print(`${new Date().toISOString().slice(11, 19)} ${line}`),
  });
  print(`${report}`);
  const hasPassed = report.violations.length === 0;
  if (hasPassed && command.dir === undefined) rmSync(dir, { recursive: true });
  else print(`the report, logs and data are in ${dir}`);
  // A kafkajs client that still retries would keep the process running.
  process.exit(hasPassed ? 0 : 1);
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
