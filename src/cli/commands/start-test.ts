/**
 * `ottla start --test`: the broker of `ottla exec`, for a test process that starts it as its child.
 * The presets and the packages for Python and Java use it, and so can any other language.
 */
import { fstatSync } from 'node:fs';
import { LANGUAGES, type Language, setOutputLanguage } from '../../base/language';
import { checkOptions } from '../../testing/options/check';
import type { EntryPoint } from '../../testing/options/table';
import type { BrokerOptions } from '../../testing/options/types';
import { type ChildBroker, type EndOptions, startChildBroker } from '../exec/child-broker';
import { BROKER_FLAGS, type FlagValues, parseBrokerArgs, parseFlags } from '../exec/flags';
import { mergeOptions } from '../exec/merge';
import { chooseBroker } from '../exec/runner-broker';
import { ExitError, FAILED, printError, printLine, reportFailure, USAGE } from '../shared/output';
import { onParentExit, onStopSignal } from '../shared/signals';

export const TEST_OPTIONS = {
  test: { type: 'boolean', describe: 'a broker for the tests that start it; see --test --help' },
  ...BROKER_FLAGS,
  runner: {
    type: 'string',
    describe: 'The name of the test runner. With it, the options of `ottla exec` apply.',
  },
  shared: { type: 'string', describe: 'All workers of the --runner with this id share a broker.' },
  json: { type: 'boolean', describe: 'A start error is a line of JSON too, as with --runner.' },
  language: {
    type: 'string',
    describe: 'Start errors and warnings use the names of node (the default), python or java.',
  },
} as const;

type Flags = FlagValues & {
  readonly runner?: string;
  readonly shared?: string;
  readonly json?: boolean;
  readonly language?: string;
};

/** These presets implement `shared` and `resetBeforeEach`, and pass them here for validation. */
const PRESET_RUNNERS = ['jest', 'vitest', 'node:test'];
const STDIN_FD = 0;

/**
 * Starts a broker, prints its addresses as a line of JSON, and exits when the parent no longer
 * needs it. `args` are the arguments after `start`.
 */
export async function runStartTest(args: readonly string[]): Promise<void> {
  const flags: Flags = parseBrokerArgs(args, TEST_OPTIONS, 'See `ottla start --test --help`.');
  if (flags.language !== undefined) setOutputLanguage(parseLanguage(flags.language));
  // The parent may be gone, or may have closed its end of a pipe.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);

  let broker: ChildBroker | undefined;
  let isEnding = false;
  onEndRequest((endOptions) => {
    // The parent has given up while the broker was still starting.
    if (broker === undefined) process.exit(FAILED);
    // A parent that exits also closes its pipe, but the result must be reported only once.
    if (isEnding) return;
    isEnding = true;
    void broker.end(endOptions).catch(reportFailure).then(process.exit);
  });

  try {
    broker = await startBroker(flags);
  } catch (error) {
    // A runner shows the error as that of a test, so it must not be mixed with the log.
    const print = flags.json || flags.runner !== undefined ? printErrorAsJson : printError;
    process.exit(reportFailure(error, print));
  }
  printLine(JSON.stringify(broker.readyLine));
}

function parseLanguage(name: string): Language {
  const language = LANGUAGES.get(name);
  if (language !== undefined) return language;
  const validNames = [...LANGUAGES.keys()].join(', ');
  throw new ExitError(USAGE, `ottla: --language must be one of ${validNames}, not '${name}'.`);
}

function printErrorAsJson(message: string): void {
  printLine(JSON.stringify({ ready: false, error: message }));
}

function startBroker(flags: Flags): Promise<ChildBroker> {
  const { runner, shared: sharedRunId } = flags;
  const flagOptions = parseFlags(flags);
  checkOptions('command', flagOptions);
  const entryPoint = runner !== undefined && PRESET_RUNNERS.includes(runner) ? 'runner' : 'command';
  const options = mergeOptions(readOptionsVariable('OTTLA_OPTIONS', entryPoint), flagOptions);
  const defaults = readOptionsVariable('OTTLA_DEFAULT_OPTIONS', 'command');

  if (runner !== undefined) return chooseBroker({ runner, options, defaults, sharedRunId });
  if (sharedRunId !== undefined) throw new ExitError(USAGE, 'ottla: --shared needs --runner.');
  return startChildBroker(mergeOptions(defaults, options));
}

/** Unlike an argument, a variable needs no quoting, and hides its passwords from other users. */
function readOptionsVariable(variable: string, entryPoint: EntryPoint): BrokerOptions {
  let options: unknown;
  try {
    options = JSON.parse(process.env[variable] || '{}');
  } catch {
    throw new ExitError(USAGE, `ottla: ${variable} must be JSON, like {"topics":["orders"]}.`);
  }
  checkOptions(entryPoint, options);
  return options as BrokerOptions;
}

/**
 * Calls `listener` when the parent exits, closes its pipe to this process, or sends a signal. A
 * parent that writes `stop` to the pipe asks for a clean stop, which names the remaining clients.
 */
function onEndRequest(listener: (options: EndOptions) => void): void {
  const end = () => listener({ stopsCleanly: false });
  const input = fstatSync(STDIN_FD);
  // Many languages give a child an empty file by default. Its EOF is not a request to stop.
  const hasPipe = !input.isCharacterDevice() && !input.isFile();
  if (hasPipe) {
    process.stdin.on('end', end).on('error', end);
    process.stdin.on('data', (data) => {
      // The parent must send the word in a single write.
      if (String(data).trim() === 'stop') listener({ stopsCleanly: true });
    });
  }

  onParentExit(end);
  onStopSignal((signal) => {
    // Ctrl-C reaches all processes of a terminal, but the parent may need its broker to clean up.
    if (!hasPipe || signal !== 'SIGINT') end();
  });
}
