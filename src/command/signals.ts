/**
 * Handles signals such as SIGTERM and SIGINT: the first one stops the node cleanly, the second one
 * ends the process immediately.
 */
import { constants } from 'node:os';
import type { KafkaNode } from '../broker/node';
import { printError, reportCrash } from './output';

/** Stopping this many partitions is quick, so no progress is printed. */
const QUIET_STOP_PARTITIONS = 100;
/** How often the progress of a slow stop is printed. */
const PROGRESS_MS = 1_000;
/** How long a signal during the start waits for the start to finish. */
const START_MS = 1_000;
/** If ottla runs under npm, it receives Ctrl-C twice: from the terminal and from npm. */
export const ECHO_MS = 100;

/** On Windows they come only from the console: Ctrl-C, Ctrl-Break, and closing its window. */
export const STOP_SIGNALS: readonly NodeJS.Signals[] =
  process.platform === 'win32' ? ['SIGINT', 'SIGBREAK', 'SIGHUP'] : ['SIGTERM', 'SIGINT'];

export interface Signals {
  /** Stops the node, like the first signal. */
  stop(): void;
  /** Call this when the node has started. It stops immediately if a signal came before. */
  nodeRuns(broker: Pick<KafkaNode, 'stop'>): void;
}

export function stopOnSignals(): Signals {
  let running: Pick<KafkaNode, 'stop'> | undefined;
  let endOfStart: NodeJS.Timeout | undefined;
  let asked: { readonly signal: NodeJS.Signals; readonly atMs: number } | undefined;
  const signalled = (signal: NodeJS.Signals): void => {
    const endAtOnce = () => process.exit(128 + constants.signals[signal]);
    const isEcho = signal === asked?.signal && Date.now() - asked.atMs < ECHO_MS;
    if (isEcho) return;
    if (asked !== undefined) endAtOnce();
    asked = { signal, atMs: Date.now() };
    if (running !== undefined) void stop(running);
    // The node has not accepted any data, so a crash loses nothing.
    else endOfStart = setTimeout(endAtOnce, START_MS).unref();
  };
  for (const signal of STOP_SIGNALS) process.on(signal, () => signalled(signal));
  return {
    stop() {
      if (asked === undefined) signalled('SIGTERM');
    },
    nodeRuns(broker) {
      running = broker;
      clearTimeout(endOfStart);
      if (asked !== undefined) void stop(broker);
    },
  };
}

/**
 * For commands without a node. Signals end the process until the returned function gets a `stop`.
 * From then on, the first one calls `stop`, and only the second one ends the process.
 */
export function handleSignals(): (stop: (exitCode: number) => void) => void {
  let stop: (exitCode: number) => void = (exitCode) => process.exit(exitCode);
  let firstAtMs: number | undefined;
  for (const signal of STOP_SIGNALS) {
    const exitCode = 128 + constants.signals[signal];
    process.on(signal, () => {
      if (firstAtMs === undefined) {
        firstAtMs = performance.now();
        stop(exitCode);
      } else if (performance.now() - firstAtMs >= ECHO_MS) process.exit(exitCode);
    });
  }
  return (ofCommand) => {
    stop = ofCommand;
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
  // An open standard input must not keep the process alive after a failed start.
  if ('unref' in stdin) stdin.unref();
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
