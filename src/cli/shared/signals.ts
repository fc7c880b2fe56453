/**
 * The only handler of the signals that stop a command, such as SIGTERM and SIGINT. The first one
 * stops the command cleanly, and the second one exits immediately (docs/decisions/signals.md).
 */
import { constants } from 'node:os';
import { systemErrorCode } from '../../base/system-error';
import type { KafkaNode } from '../../broker/node';
import { printError, reportCrash } from './output';

/** Stopping this many partitions is quick, so no progress is printed. */
const QUIET_STOP_PARTITIONS = 100;
/** How often the progress of a slow shutdown is printed. */
const PROGRESS_MS = 1_000;
/** How long a signal during startup waits for startup to finish. */
const START_MS = 1_000;
/** Under npm, ottla receives Ctrl-C from the terminal, and within this time again from npm. */
const DUPLICATE_MS = 500;
const PARENT_CHECK_MS = 200;

/** On Windows they come only from the console: Ctrl-C, Ctrl-Break, and closing its window. */
const STOP_SIGNALS: readonly NodeJS.Signals[] =
  process.platform === 'win32' ? ['SIGINT', 'SIGBREAK', 'SIGHUP'] : ['SIGTERM', 'SIGINT'];

type Listener = (signal: NodeJS.Signals, isFirst: boolean) => void;

let listener: Listener | undefined;
let hasReceived = false;
/** The first signal, for as long as npm may forward a duplicate. */
let recentSignal: NodeJS.Signals | undefined;

/** From now on, `next` gets each stop signal except duplicates, replacing the last listener. */
export function onStopSignal(next: Listener): void {
  if (listener === undefined) {
    for (const signal of STOP_SIGNALS) process.on(signal, () => receive(signal));
  }
  listener = next;
}

function receive(signal: NodeJS.Signals): void {
  if (signal === recentSignal) return;
  const isFirst = !hasReceived;
  hasReceived = true;
  if (isFirst) {
    recentSignal = signal;
    const endEcho = (): void => {
      recentSignal = undefined;
    };
    // If shutdown blocks the event loop, timers run before a duplicate that arrived meanwhile.
    setTimeout(() => setImmediate(endEcho), DUPLICATE_MS).unref();
  }
  listener?.(signal, isFirst);
}

/**
 * From now on, the first signal calls `stop` with the exit code that a shell gives that signal.
 * The second one calls `kill` and exits.
 */
export function onStop(stop: (exitCode: number) => void, kill?: () => void): void {
  onStopSignal((signal, isFirst) => {
    const exitCode = 128 + constants.signals[signal];
    if (isFirst) return stop(exitCode);
    kill?.();
    process.exit(exitCode);
  });
}

export interface Signals {
  /** Stops the node, like the first signal. */
  stop(): void;
  /** Call this when the node has started. It stops immediately if a signal came before. */
  onNodeStarted(broker: Pick<KafkaNode, 'stop'>): void;
}

/** For a command that is about to start a node. */
export function stopOnSignals(): Signals {
  let running: Pick<KafkaNode, 'stop'> | undefined;
  let endOfStart: NodeJS.Timeout | undefined;
  let isRequested = false;
  const requestStop = (exitCode: number): void => {
    if (isRequested) return;
    isRequested = true;
    if (running !== undefined) void stop(running);
    // The node has not accepted any data, so a crash loses nothing.
    else endOfStart = setTimeout(() => process.exit(exitCode), START_MS).unref();
  };
  onStop(requestStop);
  return {
    stop: () => requestStop(128 + constants.signals.SIGTERM),
    onNodeStarted(broker) {
      running = broker;
      clearTimeout(endOfStart);
      if (isRequested) void stop(broker);
    },
  };
}

/** From now on, a bug or a failed disk ends the process with a report. */
export function exitOnFailure({ failed }: Pick<KafkaNode, 'failed'>): void {
  process.on('uncaughtException', (error) => process.exit(reportCrash(error)));
  failed.catch((error: unknown) => process.exit(reportCrash(error)));
}

/** For `--stop-at-eof`. On Windows, a program has no signal that stops another one cleanly. */
export function stopAtEof(running: Pick<Signals, 'stop'>): void {
  const { stdin } = process;
  stdin.on('end', () => running.stop()).resume();
  // An open standard input must not keep the process alive after a failed startup.
  if ('unref' in stdin) stdin.unref();
}

/**
 * Calls `end` when the process that started this one has exited, even by SIGKILL. The end of a pipe
 * does not always show that, because forked children of the parent keep it open.
 * This keeps the process alive.
 */
export function onParentExit(end: () => void): void {
  const parent = process.ppid;
  const isGone = (): boolean => {
    // Windows keeps the old id. Other systems give an orphan a new parent.
    if (process.platform !== 'win32') return process.ppid !== parent;
    try {
      return !process.kill(parent, 0);
    } catch (error) {
      return systemErrorCode(error) === 'ESRCH';
    }
  };
  setInterval(() => isGone() && end(), PARENT_CHECK_MS);
}

async function stop(broker: Pick<KafkaNode, 'stop'>): Promise<void> {
  let toldAtMs = Date.now();
  try {
    await broker.stop((closed, total) => {
      if (total <= QUIET_STOP_PARTITIONS || Date.now() - toldAtMs < PROGRESS_MS) return;
      toldAtMs = Date.now();
      printError(`ottla: stopping, ${closed} of ${total} logs closed`);
    });
    process.exit(0);
  } catch (error) {
    process.exit(reportCrash(error));
  }
}
