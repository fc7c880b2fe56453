/** `ottla exec`: runs a command, usually tests, with a broker that exists only for it. */
import { spawn } from 'node:child_process';
import { isatty } from 'node:tty';
import { parseArgs } from 'node:util';
import { invariant } from '../../base/invariant';
import { setOutputLanguage } from '../../base/language';
import { systemErrorCode } from '../../base/system-error';
import { nodeClientProperties } from '../../broker/plan/client-access';
import { workerFile } from '../../broker/worker-file';
import { MEMORY_FULL_EVENT } from '../../platform/disk/memory-account';
import { openLogFile } from '../../platform/logging/log-file';
import { nodePlatform } from '../../platform/node';
import { checkOptions } from '../../testing/options/check';
import { type ExecContext, readExecContext } from '../../testing/options/exec-context';
import type { BrokerOptions } from '../../testing/options/types';
import {
  describeUnusedFaults,
  reserveTemporaryFile,
  type StartedBroker,
  startForTests,
} from '../exec/broker';
import { isBypassed, markBypassed, printConsolesOfTests } from '../exec/bypass';
import { printDuplicates } from '../exec/duplicate';
import {
  BROKER_FLAGS,
  FLAG_LANGUAGE,
  type FlagValues,
  parseBrokerArgs,
  parseFlags,
  resolvePaths,
} from '../exec/flags';
import { inheritOptions } from '../exec/merge';
import { ExitError, FAILED, printError, reportCrash, USAGE } from '../shared/output';
import { onStop, onStopSignal, toExitCode } from '../shared/signals';
import type { TestBroker } from '../start/run-embedded';
import { killProcessTree, spawnOnWindows } from '../windows-command';
import { SETTINGS_FILE } from './start-options';

/** The command that the user wants to run. */
interface Command {
  readonly program: string;
  readonly args: readonly string[];
}

/** A running broker, and what the report of a failure needs to know about it. */
interface ExecBroker extends StartedBroker {
  readonly log: BrokerLog;
  readonly context: ExecContext;
  readonly options: BrokerOptions;
}

/** How many warnings, and how many errors, are kept for the report of a failure. */
const MAX_LOG_LINES = 20;
/** Forwarded to the command, in addition to the stop signals. Windows does not have them. */
const FORWARDED_SIGNALS = ['SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'] as const;
/** A shell uses these exit codes if it cannot run a command. */
const EXIT_NOT_EXECUTABLE = 126;
const EXIT_NOT_FOUND = 127;
const STDIN_FD = 0;
const HELP_AND_VERSION_FLAGS = ['-h', '-v', '--help', '--version'];
const EXAMPLE = 'Example: ottla exec --topics orders:6 -- npm test';

/**
 * Starts a broker and runs the command in `args`, which are the arguments after `exec`. The process
 * gets the command's exit code. It also fails if the broker crashed, or if an injected fault or
 * `--duplicate` had no effect.
 */
export async function runExec(args: readonly string[]): Promise<void> {
  const { flags, command } = parseCommandLine(args);
  const execBroker = await startBroker(parseFlags(flags)).catch((error: unknown) => {
    // This error is about the user's flags. A running broker's warnings are about calls of helpers.
    setOutputLanguage(FLAG_LANGUAGE);
    throw error;
  });
  const { broker, failed, context, options } = execBroker;
  if (broker.consoleUrl !== undefined) printError(`ottla: the console is at ${broker.consoleUrl}`);
  if (options.console) printConsolesOfTests(context);
  // The broker can also fail after the command has ended, for example while it flushes its logs.
  failed.catch((error: unknown) => {
    const crashExitCode = reportCrash(error);
    process.exitCode ||= crashExitCode;
  });

  const env = { ...getUserVariables(), ...broker.env, OTTLA_EXEC_OPTIONS: JSON.stringify(context) };
  const exitCode = await runCommand(command, env);
  if (exitCode !== 0) process.exitCode = exitCode;

  if (isBypassed(context)) await warnOfStrayClients(broker);
  const unusedFaults = await describeUnusedFaults(broker);
  if (exitCode !== 0) {
    await explainFailure(execBroker, command, exitCode, unusedFaults);
  } else if (unusedFaults !== undefined) {
    printError(`ottla: ${unusedFaults}`);
    process.exitCode ||= FAILED;
  }

  if (options.duplicate !== undefined) {
    const duplicateCount = printDuplicates(context.duplicatesFile, options.duplicate);
    if (duplicateCount === 0) process.exitCode ||= FAILED;
  }
  // A broker in memory needs no shutdown, and does not keep the process alive.
  if (options.dataDir !== undefined) await broker.stop();
}

async function startBroker(flagOptions: BrokerOptions): Promise<ExecBroker> {
  checkOptions('command', flagOptions);
  // In `ottla exec --strict -- npm test`, the script of the suite can be an `ottla exec` too.
  const outerExec = readExecContext();
  const options = outerExec ? inheritOptions(flagOptions, outerExec.options) : flagOptions;
  if (outerExec !== undefined) markBypassed(outerExec);
  if (options.duplicate?.length === 0) {
    throw new ExitError(USAGE, 'ottla: --duplicate needs topics, like orders,payments.');
  }

  const log = new BrokerLog(options.logFile);
  checkLogLevel(options);
  const platform = nodePlatform({
    level: options.logLevel ?? 'info',
    onLog: (line) => log.append(line),
    workerFile,
    keepsProcessAlive: false,
  });
  // An outer `exec --duplicate` fails if its file lists no duplicates, so this broker adds to it.
  const duplicatesFile = outerExec?.options.duplicate
    ? outerExec.duplicatesFile
    : reserveTemporaryFile();
  const startedBroker = await startForTests(options, platform, duplicatesFile);

  const { controlUrl, controlToken, waitTimeout } = startedBroker.broker;
  invariant(controlUrl && controlToken, 'a test broker of the command has a control port');
  const context: ExecContext = {
    options: resolvePaths(options),
    controlUrl,
    controlToken,
    pid: process.pid,
    waitTimeout,
    duplicatesFile,
    usedFile: reserveTemporaryFile(),
    bypassedFile: reserveTemporaryFile(),
  };
  return { ...startedBroker, log, context, options };
}

/** Prints what the broker knows about why the command may have failed. */
async function explainFailure(
  { broker, nodes, access, files, log, context, options }: ExecBroker,
  { program }: Command,
  exitCode: number,
  unusedFaults: string | undefined,
): Promise<void> {
  if (isBypassed(context)) {
    printError(
      `\nottla: ${program} failed with exit code ${exitCode}. The tests started their own ` +
        'brokers. For the log of those, give the tests the option logFile.',
    );
    return;
  }

  // A run that succeeds does not pay for loading the report's code.
  const { buildFailureReport }: typeof import('../failure-report') = require('../failure-report');
  printError(`\nottla: ${program} failed with exit code ${exitCode}.`);
  // Without TLS there is no certificate, and the path is not used.
  const caFile = files?.caCertificate ?? '';
  const report = await buildFailureReport({
    broker,
    nodes,
    logLines: log.recentProblems,
    unusedFaults,
    logFile: options.logFile,
    security: access && nodeClientProperties(access, broker.bootstrapServers, caFile),
  });
  printError(report);
}

/** If a service and its tests use different brokers, a test that expects no message passes. */
async function warnOfStrayClients(broker: TestBroker): Promise<void> {
  const request = (await broker.requests()).at(-1);
  if (request === undefined) return;
  const lines = [
    `ottla: the client ${JSON.stringify(request.clientId)} used the broker of exec at ` +
      `${broker.bootstrapServers}, but the tests started their own. To use one broker:`,
    "- Make 'shared' the only option of the tests, and give the others to exec (not in Java).",
    '- Or replace the preset, fixture or annotation and its options with connectBroker(), ' +
      'Broker.connect() in Python, or Ottla.connect() in Java.',
    "- If the client has a fixed address, move 'port' or 'file' from exec to the tests' options.",
    '- If it reads the address as pytest imports it, set ottla_early = true.',
  ];
  printError(lines.join('\n'));
}

/** Receives the broker's log as JSON lines, and keeps it out of the command's output. */
class BrokerLog {
  readonly #warnings: string[] = [];
  readonly #errors: string[] = [];
  readonly #appendToFile: ((line: string) => void) | undefined;

  constructor(file: string | undefined) {
    this.#appendToFile = file === undefined ? undefined : openLogFile(file);
  }

  /** Errors come last, because the report shows the last lines and must not lose an error. */
  get recentProblems(): string[] {
    return [...this.#warnings, ...this.#errors];
  }

  append(line: string): void {
    // This avoids parsing each line. Text in a value cannot match, because its quotes are escaped.
    if (line.includes('"level":"warn"')) this.#warnings.push(line);
    if (line.includes('"level":"error"')) this.#errors.push(line);
    if (this.#warnings.length > MAX_LOG_LINES) this.#warnings.shift();
    if (this.#errors.length > MAX_LOG_LINES) this.#errors.shift();

    // This cannot wait for a failure: with `acks=0`, a command loses records and still succeeds.
    if (line.includes(`"event":"${MEMORY_FULL_EVENT}"`)) {
      const { fix }: { fix: string } = JSON.parse(line);
      printError(`ottla: ${MEMORY_FULL_EVENT}. ${fix}`);
    }
    this.#appendToFile?.(line);
  }
}

/** Throws ExitError if nobody would see the lines of the requested level. */
function checkLogLevel({ logLevel, logFile }: BrokerOptions): void {
  if (logFile === undefined && (logLevel === 'info' || logLevel === 'debug')) {
    throw new ExitError(
      USAGE,
      'ottla: exec prints only warnings and errors. ' +
        `For --log-level ${logLevel}, add --log-file FILE.`,
    );
  }
}

/** Whether the line has `--help` or `--version`, and no command that would then not run. */
export function asksForHelpOrVersion(args: readonly string[]): boolean {
  const { options, program } = splitCommandLine(args);
  const hasFlag = options.some(({ rawName }) => HELP_AND_VERSION_FLAGS.includes(rawName));
  return hasFlag && program === undefined;
}

/**
 * Finds the user's program, and the options before it. The program is the argument after `--`, or
 * else the first one that is not an option or file. `--` is optional, because npm removes it.
 */
function splitCommandLine(args: readonly string[]) {
  // Unknown options are accepted here, because they may belong to the user's command.
  const config = { args: [...args], options: BROKER_FLAGS, strict: false, tokens: true } as const;
  const { tokens } = parseArgs(config);
  const optionsEnd = tokens.find(({ kind }) => kind === 'option-terminator')?.index ?? args.length;
  const [firstWord, secondWord] = tokens.filter((token) => token.kind === 'positional');
  const hasFile =
    firstWord !== undefined && firstWord.index < optionsEnd && SETTINGS_FILE.test(firstWord.value);
  const program = hasFile ? secondWord : firstWord;
  const commandStart = program?.index ?? args.length;
  const options = tokens
    .filter((token) => token.kind === 'option')
    .filter(({ index }) => index < commandStart);
  return { options, program, hasSeparator: optionsEnd < commandStart };
}

/** Throws ExitError if the line is invalid, or if it is unclear which program should run. */
function parseCommandLine(args: readonly string[]): { flags: FlagValues; command: Command } {
  const { options, program, hasSeparator } = splitCommandLine(args);
  if (program === undefined || program.value === '') throw usageError('the command is missing.');
  const command = { program: program.value, args: args.slice(program.index + 1) };

  for (const { name, rawName } of options) {
    if (HELP_AND_VERSION_FLAGS.includes(rawName)) {
      throw usageError(
        `with ${rawName}, nothing would run. Remove it, or put it after the command.`,
      );
    }
    if (!(name in BROKER_FLAGS)) throw usageError(`exec has no option ${rawName}: see --help.`);
  }
  // Users of Docker write `--env NAME=value`, but here `--env` takes no value.
  if (!hasSeparator && /^\w+=/.test(command.program)) {
    throw new ExitError(USAGE, `ottla: to set a variable, write --export ${command.program}.`);
  }
  const flags = parseBrokerArgs(args.slice(0, program.index), BROKER_FLAGS, EXAMPLE);
  if (!hasSeparator && options.length > 0) rejectValueAsProgram(args[program.index - 1], command);
  return { flags, command };
}

/**
 * Without `--` before it, the program may be meant as the value of an option. `true` and `users`
 * are programs too, and would succeed in place of the tests.
 */
function rejectValueAsProgram(previousArg = '', { program, args }: Command): void {
  const isAfterFlag = previousArg.startsWith('--') && !previousArg.includes('=');
  if (isAfterFlag && (program === 'true' || program === 'false')) {
    throw usageError(`${previousArg} takes no value. Write it alone, or leave it out.`);
  }
  // In `--strict npm test -- --ci`, the `--` belongs to npm, because `--ci` is not a program.
  if (args.some((arg, index) => args[index - 1] === '--' && !arg.startsWith('-'))) {
    throw usageError(
      `cannot tell whether '${program}' is the command. If it is, put \`--\` before it. ` +
        'If you did, and npm, Yarn or PowerShell has removed it, write it twice.\n' +
        'Otherwise separate the items of a list with commas, or put --file before a file.',
    );
  }
}

function usageError(problem: string): ExitError {
  return new ExitError(USAGE, `ottla: ${problem} ${EXAMPLE}`);
}

/**
 * The launchers of the wheel and the archive rename NODE_OPTIONS, so that it does not affect the
 * broker. The user's command gets the variable back under its real name.
 */
function getUserVariables(): NodeJS.ProcessEnv {
  const { OTTLA_EXEC_NODE_OPTIONS: NODE_OPTIONS, ...variables } = process.env;
  return NODE_OPTIONS === undefined ? variables : { ...variables, NODE_OPTIONS };
}

/** Runs the command, forwards signals to it, and resolves with the exit code that a shell gives. */
async function runCommand(command: Command, env: NodeJS.ProcessEnv): Promise<number> {
  const isWindows = process.platform === 'win32';
  // The handlers come first, so that a signal cannot end this process and orphan the command. They
  // run in a later turn of the event loop, when `child` exists.
  const forwardSignal = (signal: NodeJS.Signals): void => {
    if (isWindows) killProcessTree(child);
    else child.kill(signal);
  };
  onStopSignal((signal, isFirst) => {
    // A terminal sends Ctrl-C to the command too. A second SIGINT would interrupt its clean-up.
    const isFromTerminal = isWindows || (signal === 'SIGINT' && isatty(STDIN_FD));
    if (isFirst && isFromTerminal) return;
    forwardSignal(signal);
  });
  if (!isWindows) {
    for (const signal of FORWARDED_SIGNALS) process.on(signal, forwardSignal);
  }

  const spawnChild = isWindows ? spawnOnWindows : spawn;
  const child = spawnChild(command.program, command.args, { stdio: 'inherit', env });
  try {
    return await new Promise<number>((resolve, reject) => {
      child.on('error', (error) => reject(explainSpawnError(error, command)));
      child.on('exit', (code, signal) => resolve(code ?? toExitCode(signal ?? 'SIGKILL')));
    });
  } finally {
    for (const signal of FORWARDED_SIGNALS) process.off(signal, forwardSignal);
    // This replaces the handler above, because no command is left to forward a signal to.
    onStop((exitCode) => process.exit(exitCode));
  }
}

function explainSpawnError(error: Error, { program, args }: Command): ExitError {
  if (systemErrorCode(error) !== 'ENOENT') {
    return new ExitError(EXIT_NOT_EXECUTABLE, `ottla: cannot run ${program}: ${error.message}.`);
  }
  const sentences = [`ottla: cannot run ${program}: command not found.`];
  // `ottla exec kafka.conf -- npm test` treats the argument before `--` as the command.
  if ([program, ...args].includes('--')) {
    sentences.push('If it is a configuration file, add --file.');
  }
  return new ExitError(EXIT_NOT_FOUND, sentences.join(' '));
}
