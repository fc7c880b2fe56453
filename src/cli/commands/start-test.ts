/**
 * `ottla start --test`: the broker of `ottla exec`, for a test process that starts it as its child.
 * The presets and the packages for Python and Java use it, and so can any other language.
 */
import { fstatSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { errorMessage } from '../../base/system-error';
import { checkOptions } from '../../testing/options/check';
import type { EntryPoint } from '../../testing/options/table';
import type { BrokerOptions } from '../../testing/options/types';
import { type ChildBroker, startChildBroker } from '../exec/child-broker';
import { BROKER_FLAGS, parseFlags } from '../exec/flags';
import { mergeOptions } from '../exec/merge';
import { chooseBroker } from '../exec/runner-broker';
import { ExitError, FAILED, printLine, reportFailure, USAGE } from '../shared/output';
import { onParentExit, onStopSignal } from '../shared/signals';

export const TEST_OPTIONS = {
  test: { type: 'boolean', describe: 'a broker for the tests that start it; see --test --help' },
  ...BROKER_FLAGS,
  runner: {
    type: 'string',
    describe: 'The name of the test runner. With it, the options of `ottla exec` apply.',
  },
  'several-workers': { type: 'boolean', describe: 'The --runner has more than one worker.' },
  shared: { type: 'string', describe: 'All workers of the --runner with this id share a broker.' },
} as const;

type Flags = ReturnType<typeof parseCommandLine>;

/** They also pass `shared` and `resetBeforeEach`, which they implement, to have them validated. */
const PRESETS: readonly unknown[] = ['jest', 'vitest', 'node:test'];
/** `--test` does what these flags do, so they are accepted. */
const IMPLIED = /^--(memory|control|json|stop-at-eof)$/;

/** `args` are the arguments after `start`. */
export async function startTestCommand(args: readonly string[]): Promise<void> {
  const flags = parseCommandLine(args);
  // The parent may be gone, or may have closed its end of a pipe.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  let broker: ChildBroker | undefined;
  let isEnding = false;
  onEnd((stopsCleanly) => {
    if (broker === undefined) process.exit(FAILED);
    // A parent that exits also closes its pipe, but the result must be reported only once.
    if (!isEnding) void broker.end(stopsCleanly).catch(reportFailure).then(process.exit);
    isEnding = true;
  });
  try {
    broker = await start(flags);
  } catch (error) {
    // A runner shows the error as that of a test, so it must not be mixed with the log.
    const printAsJson = (message: string) =>
      printLine(JSON.stringify({ ready: false, error: message }));
    process.exit(reportFailure(error, flags.runner === undefined ? undefined : printAsJson));
  }
  printLine(JSON.stringify(broker.readyLine));
}

function start(flags: Flags): Promise<ChildBroker> {
  const { runner, shared: sharedRunId, 'several-workers': hasSeveralWorkers = false } = flags;
  const flagOptions = parseFlags(flags);
  checkOptions('command', flagOptions);
  const entryPoint = PRESETS.includes(runner) ? 'runner' : 'command';
  const options = mergeOptions(readOptions('OTTLA_OPTIONS', entryPoint), flagOptions);
  const defaults = readOptions('OTTLA_DEFAULT_OPTIONS', 'command');
  if (runner !== undefined) {
    return chooseBroker({ runner, options, defaults, hasSeveralWorkers, sharedRunId });
  }
  if (sharedRunId !== undefined || hasSeveralWorkers) {
    throw new ExitError(USAGE, 'ottla: --shared and --several-workers need --runner.');
  }
  return startChildBroker(mergeOptions(defaults, options));
}

/** Unlike an argument, a variable needs no quoting, and hides its passwords from other users. */
function readOptions(variable: string, entryPoint: EntryPoint): BrokerOptions {
  let options: BrokerOptions;
  try {
    options = JSON.parse(process.env[variable] || '{}');
  } catch {
    throw new ExitError(USAGE, `ottla: ${variable} must be JSON, like {"topics":["orders"]}.`);
  }
  checkOptions(entryPoint, options);
  return options;
}

function parseCommandLine(args: readonly string[]) {
  try {
    const ownArgs = args.filter((arg) => !IMPLIED.test(arg));
    const parsed = parseArgs({ args: ownArgs, options: TEST_OPTIONS, allowPositionals: true });
    const [file, other] = [Reflect.get(parsed.values, 'file') ?? [], parsed.positionals].flat();
    if (other !== undefined) throw new Error(`there can be only one file, but '${other}' follows`);
    return { ...parsed.values, file };
  } catch (error) {
    const [problem] = errorMessage(error).split(/\.(?:\s|$)/);
    throw new ExitError(USAGE, `ottla: ${problem}. See \`ottla start --test --help\`.`);
  }
}

/**
 * Calls `listener` when the parent exits, closes its pipe to this process, or sends a signal. A
 * parent that writes `stop` to the pipe asks for a clean stop, which names the remaining clients.
 */
function onEnd(listener: (stopsCleanly: boolean) => void): void {
  const end = () => listener(false);
  const input = fstatSync(0);
  // Many languages give a child an empty file by default. Its EOF is not a request to stop.
  const hasPipe = !input.isCharacterDevice() && !input.isFile();
  if (hasPipe) {
    process.stdin.on('end', end).on('error', end);
    process.stdin.on('data', (data) => {
      if (String(data).trim() === 'stop') listener(true);
    });
  }
  onParentExit(end);
  onStopSignal((signal) => {
    // Ctrl-C reaches all processes of a terminal, but the parent may need its broker to clean up.
    if (!hasPipe || signal !== 'SIGINT') end();
  });
}
