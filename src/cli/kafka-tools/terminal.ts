/** Gives a tool the streams and signals of this process. */
import { constants } from 'node:os';
import { systemErrorCode } from '../../base/system-error';
import { printError, reportFailure } from '../output';
import { ECHO_MS, STOP_SIGNALS } from '../signals';
import type { Terminal } from './tool';

export function processTerminal(): Terminal {
  // A reader such as `head` closes the pipe when it has enough. Like Kafka's tools, these still
  // finish their work and end with their own exit code.
  for (const stream of [process.stdout, process.stderr]) {
    stream.on('error', (error) => {
      if (!isClosedPipe(error)) process.exit(reportFailure(error));
    });
  }
  let isOutputClosed = false;
  const write: Terminal['write'] = (data) =>
    new Promise((resolve) => {
      process.stdout.write(data, (error) => {
        if (error) isOutputClosed = true;
        resolve();
      });
    });
  return {
    env: process.env,
    input: () => process.stdin,
    write,
    isOutputClosed: () => isOutputClosed,
    warn: printError,
    onStop: handleSignals(),
  };
}

/** Windows has the second code. */
const isClosedPipe = (error: Error): boolean => /^(EPIPE|EOF)$/.test(systemErrorCode(error) ?? '');

/** Every tool needs handlers, because the first process of a container has no default ones. */
function handleSignals(): Terminal['onStop'] {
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
  return (ofTool) => {
    stop = ofTool;
  };
}
