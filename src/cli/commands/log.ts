/** `ottla log dump` and `ottla log verify`. They only read, and exit with 1 on corruption. */
import { once } from 'node:events';
import { statSync } from 'node:fs';
import type { Argv } from 'yargs';
import type { DumpOptions } from '../log/dump';
import { FAILED, isClosedPipe, printError, printLine } from '../shared/output';

/** Declares the subcommands of `ottla log`. Each loads its code only when it runs. */
export function addLogCommands(yargs: Argv): Argv {
  return yargs
    .option('json', { type: 'boolean', describe: 'print JSON, one object on each line' })
    .command(
      'dump <files..>',
      'show segments, indexes, snapshots and checkpoints',
      (subparser) =>
        subparser.positional('files', { type: 'string', array: true, demandOption: true }).options({
          batches: { type: 'boolean', describe: 'show the headers of batches instead of records' },
          topic: { type: 'string', describe: 'decode records as those of this internal topic' },
        }),
      (argv) => runDump(argv.files, argv),
    )
    .command(
      'verify <dir>',
      "check a log directory or a partition's directory for corruption",
      (subparser) => subparser.positional('dir', { type: 'string', demandOption: true }),
      (argv) => runVerify(argv.dir, argv),
    )
    .demandCommand(1, 'ottla: the log command is missing, for example `ottla log verify DIR`.');
}

async function runDump(files: readonly string[], options: DumpOptions): Promise<void> {
  const { dumpFile }: typeof import('../log/dump') = require('../log/dump');
  exitOnClosedPipe();

  for (const file of files) {
    // This throws for a wrong file name, which must not be reported as corruption.
    statSync(file);
    const reportProblem = (problem: string): void => {
      printError(`${file}: ${problem}`);
      process.exitCode = FAILED;
    };
    for (const text of dumpFile(file, options, reportProblem)) {
      const canWriteMore = process.stdout.write(`${text}\n`);
      if (!canWriteMore) await once(process.stdout, 'drain');
    }
  }
}

async function runVerify(dir: string, options: { json: boolean | undefined }): Promise<void> {
  const { verify }: typeof import('../log/verify') = require('../log/verify');
  exitOnClosedPipe();

  const { checked, problems } = verify(dir);
  if (problems.length > 0) process.exitCode = FAILED;
  if (options.json) {
    printLine(JSON.stringify({ ...checked, problems }));
    return;
  }
  for (const { file, problem } of problems) printLine(`${file}: ${problem}`);
  const counts = Object.entries({ ...checked, problems: problems.length });
  printLine(counts.map(([name, count]) => `${name}: ${count}`).join(', '));
}

/** A reader such as `head` closes the pipe when it has seen enough, which is not a failure. */
function exitOnClosedPipe(): void {
  process.stdout.on('error', (error) => {
    if (isClosedPipe(error)) process.exit();
    throw error;
  });
}
