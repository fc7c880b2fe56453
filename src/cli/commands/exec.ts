/** `ottla exec`: runs a command, usually tests, with a broker that exists only for it. */
import { spawn } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { isatty } from 'node:tty';
import { parseArgs } from 'node:util';
import { errorMessage, systemErrorCode } from '../../base/system-error';
import { nodeClientProperties } from '../../broker/plan/client-access';
import { workerFile } from '../../broker/worker-file';
import { MEMORY_FULL_EVENT } from '../../platform/disk/memory-account';
import { openLogFile } from '../../platform/logging/log-file';
import { nodePlatform } from '../../platform/node';
import type { JournalEntry } from '../../testing/helpers/types';
import { checkOptions } from '../../testing/options/check';
import { type ExecContext, readExecContext } from '../../testing/options/exec-context';
import type { BrokerOptions } from '../../testing/options/types';
import { PLUMBING } from '../../testing/plumbing';
import { reserveTemporaryFile, startForTests } from '../exec/broker';
import { printDuplicates } from '../exec/duplicate';
import { BROKER_FLAGS, parseFlags, resolvePaths } from '../exec/flags';
import { inheritOptions } from '../exec/merge';
import { ExitError, FAILED, printError, reportCrash, USAGE } from '../shared/output';
import { onStop, onStopSignal } from '../shared/signals';
import { killProcessTree, spawnOnWindows } from '../windows-command';

/** No command has such a name, so it is recognized without `--file`. */
const SETTINGS_FILE = /\.(ya?ml|properties)$/i;
/** How many warnings, and how many errors, are kept for the report of a failure. */
const MAX_LOG_LINES = 20;
/** Forwarded to the command, in addition to the stop signals. Windows does not have them. */
const FORWARDED = ['SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'] as const;
/** The exit codes of a shell. */
const NOT_EXECUTABLE = 126;
const NOT_FOUND = 127;

/** `args` are the arguments after `exec`. Sets the process's exit code to the command's. */
export async function execCommand(args: readonly string[]): Promise<void> {
  const { flags, command } = parseExec(args);
  const ownOptions = parseFlags(flags);
  checkOptions('command', ownOptions);
  // In `ottla exec --strict -- npm test`, the script of the suite can be an `ottla exec` too.
  const outer = readExecContext();
  const options = outer ? inheritOptions(ownOptions, outer.options) : ownOptions;
  if (outer !== undefined) writeFileSync(outer.bypassedFile, '');
  const { logFile, duplicate } = options;
  if (duplicate?.length === 0) {
    throw new ExitError(USAGE, 'ottla: --duplicate needs topics, like orders,payments.');
  }
  const warnings: string[] = [];
  const errors: string[] = [];
  const appendToFile = logFile === undefined ? undefined : openLogFile(logFile);
  const platform = nodePlatform({
    level: chooseLogLevel(options),
    onLog: (line) => {
      if (line.includes('"level":"warn"')) warnings.push(line);
      if (line.includes('"level":"error"')) errors.push(line);
      if (warnings.length > MAX_LOG_LINES) warnings.shift();
      if (errors.length > MAX_LOG_LINES) errors.shift();
      printIfMemoryIsFull(line);
      appendToFile?.(line);
    },
    workerFile,
    keepsProcessAlive: false,
  });
  const duplicatesFile = outer?.options.duplicate ? outer.duplicatesFile : reserveTemporaryFile();
  const { broker, failed, access, files } = await startForTests(options, platform, duplicatesFile);
  if (broker.consoleUrl !== undefined) printError(`ottla: the console is at ${broker.consoleUrl}`);
  let crashCode = 0;
  failed.catch((error: unknown) => {
    crashCode = reportCrash(error);
  });
  const context: ExecContext = {
    options: resolvePaths(options),
    controlUrl: broker.controlUrl ?? '',
    controlToken: broker.controlToken ?? '',
    pid: process.pid,
    waitTimeout: broker.waitTimeout,
    duplicatesFile,
    usedFile: reserveTemporaryFile(),
    bypassedFile: reserveTemporaryFile(),
  };
  const env = { ...broker.env, OTTLA_EXEC_OPTIONS: JSON.stringify(context) };
  const exitCode = await run(command, env, hintIfMissing(command));
  process.exitCode = exitCode || crashCode;
  const isBypassed = existsSync(context.bypassedFile) && !existsSync(context.usedFile);
  if (isBypassed) warnOfClients(await broker.requests(), broker.bootstrapServers);
  const unusedFaults = await broker[PLUMBING].checkFaults().then(() => undefined, errorMessage);
  if (exitCode === 0) {
    if (unusedFaults !== undefined) {
      printError(`ottla: ${unusedFaults}`);
      process.exitCode ||= FAILED;
    }
  } else if (isBypassed) {
    printError(
      `\nottla: ${command[0]} failed with exit code ${exitCode}. The tests started their own ` +
        'brokers. For the log of those, give the tests the option logFile.',
    );
  } else {
    const { failureReport }: typeof import('../failure-report') = require('../failure-report');
    printError(`\nottla: ${command[0]} failed with exit code ${exitCode}.`);
    const ca = files?.caCertificate ?? '';
    const security = access && nodeClientProperties(access, broker.bootstrapServers, ca);
    // The report shows the last lines, and warnings must not displace an error.
    const logLines = [...warnings, ...errors];
    printError(await failureReport({ broker, logLines, unusedFaults, logFile, security }));
  }
  if (duplicate !== undefined && printDuplicates(duplicatesFile, duplicate) === 0) {
    process.exitCode ||= FAILED;
  }
  // A broker in memory needs no shutdown, and does not keep the process alive.
  if (options.dataDir !== undefined) await broker.stop();
}

/** If a service and its tests use different brokers, a test that expects no message passes. */
function warnOfClients(requests: readonly JournalEntry[], address: string): void {
  const request = requests.at(-1);
  if (request === undefined) return;
  printError(
    `ottla: the client ${JSON.stringify(request.clientId)} used the broker of exec at ` +
      `${address}, but the tests started their own, because they have options or several ` +
      "workers. If your service has a fixed address, move 'port' or 'file' from exec to the " +
      'options of the tests.',
  );
}

/** This cannot wait for a failure: with `acks=0`, a command loses records and still succeeds. */
function printIfMemoryIsFull(logLine: string): void {
  if (!logLine.includes(`"event":"${MEMORY_FULL_EVENT}"`)) return;
  const { fix } = JSON.parse(logLine) as { fix: string };
  printError(`ottla: ${MEMORY_FULL_EVENT}. ${fix}`);
}

/** Throws ExitError if nobody would see the lines of the given level. */
function chooseLogLevel({ logLevel: given, logFile }: BrokerOptions) {
  if (logFile === undefined && (given === 'info' || given === 'debug')) {
    throw new ExitError(
      USAGE,
      `ottla: exec prints only warnings and errors. For --log-level ${given}, add --log-file FILE.`,
    );
  }
  return given ?? 'info';
}

/** Finds `--help` or `--version`. Options after the user's command belong to that command. */
export function findHelpOrVersion(args: readonly string[]): string | undefined {
  const config = { args: [...args], options: BROKER_FLAGS, strict: false, tokens: true } as const;
  for (const token of parseArgs(config).tokens) {
    if (token.kind !== 'option') {
      if (token.kind === 'option-terminator' || !SETTINGS_FILE.test(token.value)) break;
    } else if (/^(-h|-v|--help|--version)$/.test(token.rawName)) return token.rawName;
  }
  return undefined;
}

/** The command starts after `--`, or else at the first argument that is not an option or file. */
function parseExec(args: readonly string[]) {
  const usage = 'Example: ottla exec --topics orders:6 -- npm test';
  const config = { args: [...args], options: BROKER_FLAGS };
  const { tokens } = parseArgs({ ...config, strict: false, tokens: true });
  const end = tokens.find(({ kind }) => kind === 'option-terminator')?.index ?? args.length;
  const [first, second] = tokens.filter((token) => token.kind === 'positional');
  const isFile = first !== undefined && first.index < end && SETTINGS_FILE.test(first.value);
  const program = isFile ? second : first;
  if (program === undefined) throw new ExitError(USAGE, `ottla: the command is missing. ${usage}`);
  const start = program.index;
  for (const token of tokens) {
    if (token.kind !== 'option' || token.index > start || token.name in BROKER_FLAGS) continue;
    throw new ExitError(USAGE, `ottla: exec has no option ${token.rawName}: see --help. ${usage}`);
  }
  // Docker has `--env NAME=value`.
  if (start < end && /^\w+=/.test(program.value)) {
    throw new ExitError(USAGE, `ottla: to set a variable, write --export ${program.value}.`);
  }
  try {
    const { values } = parseArgs({ ...config, args: args.slice(0, start), allowPositionals: true });
    if (isFile && values.file !== undefined) throw new Error('there can be only one file');
    return {
      flags: isFile ? { ...values, file: first.value } : values,
      command: args.slice(start),
    };
  } catch (error) {
    throw new ExitError(USAGE, `ottla: ${errorMessage(error)}. ${usage}`);
  }
}

/**
 * The launchers of the wheel and the archive rename NODE_OPTIONS, so that it does not affect the
 * broker. The user's command gets the variable back under its real name.
 */
function userVariables(): NodeJS.ProcessEnv {
  const { OTTLA_EXEC_NODE_OPTIONS: NODE_OPTIONS, ...others } = process.env;
  return NODE_OPTIONS === undefined ? others : { ...others, NODE_OPTIONS };
}

/** `ottla exec kafka.conf -- npm test` treats the argument before `--` as the command. */
const hintIfMissing = (command: readonly string[]): string =>
  command.includes('--') ? '. If it is a configuration file, add --file' : '';

/** Resolves with the exit code; 128 + the number of the signal if one killed the command. */
function run(command: readonly string[], env: NodeJS.ProcessEnv, hint: string): Promise<number> {
  const [program = '', ...args] = command;
  const isWindows = process.platform === 'win32';
  const forward = (signal: NodeJS.Signals): void => {
    if (isWindows) killProcessTree(child);
    else child.kill(signal);
  };
  onStopSignal((signal, isFirst) => {
    // A terminal sends Ctrl-C to the command too. A second SIGINT would interrupt its clean-up.
    const isFromTerminal = isWindows || (signal === 'SIGINT' && isatty(0));
    if (!(isFirst && isFromTerminal)) forward(signal);
  });
  if (!isWindows) for (const signal of FORWARDED) process.on(signal, forward);
  const start = isWindows ? spawnOnWindows : spawn;
  const child = start(program, args, { stdio: 'inherit', env: { ...userVariables(), ...env } });
  return new Promise<number>((resolve, reject) => {
    child.on('error', (error) => {
      const isMissing = systemErrorCode(error) === 'ENOENT';
      const reason = isMissing ? `command not found${hint}` : error.message;
      const exitCode = isMissing ? NOT_FOUND : NOT_EXECUTABLE;
      reject(new ExitError(exitCode, `ottla: cannot run ${program}: ${reason}.`));
    });
    child.on('exit', (code, signal) =>
      resolve(code ?? 128 + constants.signals[signal ?? 'SIGKILL']),
    );
  }).finally(() => {
    for (const signal of FORWARDED) process.off(signal, forward);
    onStop((exitCode) => process.exit(exitCode));
  });
}
