/** `ottla log dump` and `ottla log verify`. They only read, and exit with 1 on corruption. */
import { once } from 'node:events';
import { statSync } from 'node:fs';
import type { Argv } from 'yargs';
import { systemErrorCode } from '../../base/system-error';
import { prepareZstd } from '../../protocol/records/compression/zstd';
import type { DumpOptions } from '../log/dump';
import { printError, printLine } from '../shared/output';

const CORRUPT = 1;

export function logCommands(yargs: Argv): Argv {
  return yargs
    .option('json', { type: 'boolean', describe: 'print JSON, one object on each line' })
    .command(
      'dump <files..>',
      'show segments, indexes, snapshots and checkpoints',
      (flags) =>
        flags.positional('files', { type: 'string', array: true, demandOption: true }).options({
          batches: { type: 'boolean', describe: 'show the headers of batches instead of records' },
          topic: { type: 'string', describe: 'decode records as those of this internal topic' },
        }),
      (argv) => dumpCommand(argv.files, argv),
    )
    .command(
      'verify <dir>',
      "check a log directory or a partition's directory for corruption",
      (flags) => flags.positional('dir', { type: 'string', demandOption: true }),
      (argv) => verifyCommand(argv.dir, argv.json === true),
    )
    .demandCommand(1, 'ottla: the log command is missing, for example `ottla log verify DIR`.');
}

async function dumpCommand(files: readonly string[], options: DumpOptions): Promise<void> {
  const { dumpFile }: typeof import('../log/dump') = require('../log/dump');
  await prepare();
  for (const file of files) {
    // Throws for a wrong file name, which is not corruption.
    statSync(file);
    const report = (problem: string): void => {
      printError(`${file}: ${problem}`);
      process.exitCode = CORRUPT;
    };
    for (const text of dumpFile(file, options, report)) {
      if (!process.stdout.write(`${text}\n`)) await once(process.stdout, 'drain');
    }
  }
}

async function verifyCommand(dir: string, isJson: boolean): Promise<void> {
  const { verify }: typeof import('../log/verify') = require('../log/verify');
  await prepare();
  const { checked, problems } = verify(dir);
  if (problems.length > 0) process.exitCode = CORRUPT;
  if (isJson) {
    printLine(JSON.stringify({ ...checked, problems }));
    return;
  }
  for (const { file, problem } of problems) printLine(`${file}: ${problem}`);
  const counts = Object.entries({ ...checked, problems: problems.length });
  printLine(counts.map(([name, count]) => `${name}: ${count}`).join(', '));
}

async function prepare(): Promise<void> {
  process.stdout.on('error', (error) => {
    // A reader such as `head` has closed the pipe.
    if (systemErrorCode(error) === 'EPIPE') process.exit();
    throw error;
  });
  await prepareZstd();
}
