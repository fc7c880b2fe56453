/**
 * The only handler of the signals that stop a command, such as SIGTERM and SIGINT. The first one
 * stops the command cleanly, and the second one exits immediately (docs/decisions/signals.md).
 */
import { constants } from 'node:os';
import { systemErrorCode } from '../../base/system-error';
import type { KafkaNode } from '../../broker/node';
import { printError, reportCrash } from './output';

/** Closing this many logs is quick, so no progress is printed. */
const MAX_LOGS_WITHOUT_PROGRESS = 100;
/** How often the progress of a slow shutdown is printed. */
const PROGRESS_INTERVAL_MS = 1_000;
/** How long a signal during startup waits for startup to finish. */
const STARTUP_GRACE_MS = 1_000;
/** Under npm, ottla receives Ctrl-C from the terminal, and within this time again from npm. */
const DUPLICATE_WINDOW_MS = 500;
const PARENT_CHECK_INTERVAL_MS = 200;

/** On Windows they come only from the console: Ctrl-C, Ctrl-Break, and closing its window. */
const STOP_SIGNALS: readonly NodeJS.Signals[] =
  process.platform === 'win32' ? ['SIGINT', 'SIGBREAK', 'SIGHUP'] : ['SIGTERM', 'SIGINT'];

type SignalListener = (signal: NodeJS.Signals, isFirst: boolean) => void;
type StoppableNode = Pick<KafkaNode, 'stop'>;

let currentListener: SignalListener | undefined;
let hasReceivedSignal = false;
/** The first signal, for as long as npm may forward a duplicate. */
let recentSignal: NodeJS.Signals | undefined;

/** Passes each stop signal except duplicates to `listener`, which replaces any earlier one. */
export function onStopSignal(listener: SignalListener): void {
  if (currentListener === undefined) {
    for (const signal of STOP_SIGNALS) process.on(signal, () => handleSignal(signal));
  }
  currentListener = listener;
}

function handleSignal(signal: NodeJS.Signals): void {
  if (signal === recentSignal) return;

  const isFirst = !hasReceivedSignal;
  hasReceivedSignal = true;
  if (isFirst) {
    recentSignal = signal;
    const clearRecentSignal = (): void => {
      recentSignal = undefined;
    };
    // If shutdown blocks the event loop, Node.js runs this timer before it delivers a duplicate
    // that arrived meanwhile. `setImmediate` keeps the window open until after that delivery.
    setTimeout(() => setImmediate(clearRecentSignal), DUPLICATE_WINDOW_MS).unref();
  }
  currentListener?.(signal, isFirst);
}

/** Returns the exit code that a shell reports for a process that this signal has ended. */
export const toExitCode = (signal: NodeJS.Signals): number => 128 + constants.signals[signal];

/**
 * Makes the first signal call `stop` with its exit code. The second one calls `kill` and exits.
 * This replaces any earlier listener of `onStop` or `onStopSignal`.
 */
export function onStop(stop: (exitCode: number) => void, kill?: () => void): void {
  onStopSignal((signal, isFirst) => {
    if (isFirst) return stop(toExitCode(signal));
    kill?.();
    process.exit(toExitCode(signal));
  });
}

export interface StopController {
  /** Stops the node, like the first signal. */
  stop(): void;
  /** Call this when the node has started. If a signal came earlier, the node stops at once. */
  onNodeStarted(node: StoppableNode): void;
}

/** Makes a signal stop the node that the caller is about to start, and then exit the process. */
export function stopOnSignals(): StopController {
  let startedNode: StoppableNode | undefined;
  let exitTimer: NodeJS.Timeout | undefined;
  let isStopping = false;
  const requestStop = (exitCodeDuringStartup: number): void => {
    if (isStopping) return;
    isStopping = true;
    if (startedNode === undefined) {
      // The node has not accepted any data, so exiting in the middle of startup loses nothing.
      exitTimer = setTimeout(() => process.exit(exitCodeDuringStartup), STARTUP_GRACE_MS).unref();
    } else {
      void stopAndExit(startedNode);
    }
  };

  onStop(requestStop);
  return {
    stop: () => requestStop(toExitCode('SIGTERM')),
    onNodeStarted(node) {
      startedNode = node;
      clearTimeout(exitTimer);
      if (isStopping) void stopAndExit(node);
    },
  };
}

/** From now on, a bug or a failed disk ends the process with a report. */
export function exitOnFailure({ failed }: Pick<KafkaNode, 'failed'>): void {
  process.on('uncaughtException', (error) => process.exit(reportCrash(error)));
  failed.catch((error: unknown) => process.exit(reportCrash(error)));
}

/**
 * Stops `target` when standard input closes, for `--stop-at-eof`. On Windows, a program has no
 * signal that stops another one cleanly.
 */
export function stopAtEof(target: Pick<StopController, 'stop'>): void {
  const { stdin } = process;
  stdin.on('end', () => target.stop()).resume();
  // An open standard input must not keep the process alive after a failed startup.
  if ('unref' in stdin) stdin.unref();
}

/**
 * Calls `listener` repeatedly once the parent process has exited, even by SIGKILL. The end of a
 * pipe does not always show that, because forked children of the parent keep it open.
 * The polling keeps this process alive.
 */
export function onParentExit(listener: () => void): void {
  const parentPid = process.ppid;
  setInterval(() => {
    if (hasParentExited(parentPid)) listener();
  }, PARENT_CHECK_INTERVAL_MS);
}

function hasParentExited(parentPid: number): boolean {
  // Windows keeps the old id. Other systems give an orphan a new parent.
  if (process.platform !== 'win32') return process.ppid !== parentPid;
  try {
    // Signal 0 only tests whether the process exists.
    process.kill(parentPid, 0);
    return false;
  } catch (error) {
    return systemErrorCode(error) === 'ESRCH';
  }
}

async function stopAndExit(node: StoppableNode): Promise<void> {
  let lastReportMs = Date.now();
  try {
    await node.stop((closedLogs, totalLogs) => {
      if (totalLogs <= MAX_LOGS_WITHOUT_PROGRESS) return;
      if (Date.now() - lastReportMs < PROGRESS_INTERVAL_MS) return;
      lastReportMs = Date.now();
      printError(`ottla: stopping, ${closedLogs} of ${totalLogs} logs closed`);
    });
    process.exit(0);
  } catch (error) {
    process.exit(reportCrash(error));
  }
}
