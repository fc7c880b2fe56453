/**
 * `ottla start --test`: the broker of `ottla exec`, for a test process that starts it as its child.
 * The packages for Python and Java use it, and so can any other language.
 */
import { fstatSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { errorMessage } from '../../base/system-error';
import { workerFile } from '../../broker/worker-file';
import { nodePlatform } from '../../platform/node';
import type { ReadyLine } from '../../testing/control/api';
import { infoOf } from '../../testing/control/methods';
import { PLUMBING } from '../../testing/plumbing';
import { startForTests } from '../exec/broker';
import { printDuplicates } from '../exec/duplicate';
import { ExitError, FAILED, printError, printLine, reportFailure, USAGE } from '../shared/output';
import { exitOnFailure, onParentExit, onStopSignal } from '../shared/signals';
import { EXEC_OPTIONS, logFileWriter } from './exec-options';
import { logLevelOf, START_OPTIONS } from './start-options';

export const TEST_OPTIONS = {
  test: { type: 'boolean', describe: 'a broker for the tests that start it; see --test --help' },
  ...EXEC_OPTIONS,
  'log-level': START_OPTIONS['log-level'],
} as const;

type Started = Awaited<ReturnType<typeof startForTests>>;

/** `--test` does what these flags do, so they are accepted. */
const IMPLIED = /^--(memory|control|json|stop-at-eof)$/;

/** `args` are the arguments after `start`. */
export async function startTestCommand(args: readonly string[]): Promise<void> {
  const options = parseOptions(args);
  const appendToFile = logFileWriter(options['log-file']);
  // The parent may be gone, or may have closed its end of a pipe.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  const platform = nodePlatform({
    level: logLevelOf(options['log-level'] ?? 'warn'),
    onLog: (line) => {
      process.stderr.write(line);
      appendToFile?.(line);
    },
    workerFile,
  });
  let running: Started | undefined;
  let isEnding = false;
  onEnd(() => {
    // A parent that exits also closes its pipe, but the result must be reported only once.
    if (!isEnding) void end(running);
    isEnding = true;
  });
  running = await startForTests(options, platform).catch((error) =>
    process.exit(reportFailure(error)),
  );
  const { broker, failed, variables } = running;
  exitOnFailure({ failed });
  Object.assign(broker.env, variables);
  const { controlUrl = '', controlToken = '' } = broker;
  const { pid } = process;
  const line: ReadyLine = { ready: true, ...infoOf(broker), controlUrl, controlToken, pid };
  printLine(JSON.stringify(line));
}

function parseOptions(args: readonly string[]) {
  try {
    const own = args.filter((arg) => !IMPLIED.test(arg));
    const parsed = parseArgs({ args: own, options: TEST_OPTIONS, allowPositionals: true });
    const [file, other] = [parsed.values.file ?? [], parsed.positionals].flat();
    if (other !== undefined) throw new Error(`there can be only one file, but '${other}' follows`);
    return { ...parsed.values, ...(file !== undefined && { file }) };
  } catch (error) {
    const [problem] = errorMessage(error).split(/\.(?:\s|$)/);
    throw new ExitError(USAGE, `ottla: ${problem}. See \`ottla start --test --help\`.`);
  }
}

/** Calls `listener` when the parent exits, closes its pipe to this process, or sends a signal. */
function onEnd(listener: () => void): void {
  const input = fstatSync(0);
  // Many languages give a child an empty file by default. Its EOF is not a request to stop.
  const hasPipe = !input.isCharacterDevice() && !input.isFile();
  if (hasPipe) process.stdin.on('end', listener).on('error', listener).resume();
  onParentExit(listener);
  onStopSignal((signal) => {
    // Ctrl-C reaches all processes of a terminal, but the parent may need its broker to clean up.
    if (!hasPipe || signal !== 'SIGINT') listener();
  });
}

/** The data is in memory, so the broker needs no clean shutdown. */
async function end(running: Started | undefined): Promise<void> {
  if (running === undefined) process.exit(FAILED);
  const { broker, duplicate } = running;
  let exitCode = 0;
  await broker[PLUMBING].checkFaults().catch((error: unknown) => {
    printError(`ottla: ${errorMessage(error)}`);
    exitCode = FAILED;
  });
  // A count of 0 is not a failure, because this broker may have served only some tests.
  if (duplicate !== undefined) printDuplicates(duplicate);
  process.exit(exitCode);
}
