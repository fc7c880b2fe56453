/** Gives a tool the streams and signals of this process. */
import { isClosedPipe, printError, reportFailure } from '../shared/output';
import { onStop } from '../shared/signals';
import type { Terminal } from './tool';

export function processTerminal(): Terminal {
  // A reader such as `head` closes the pipe when it has enough. Like Kafka's tools, these still
  // finish their work and exit with their own exit code.
  for (const stream of [process.stdout, process.stderr]) {
    stream.on('error', (error) => {
      if (!isClosedPipe(error)) process.exit(reportFailure(error));
    });
  }
  // Every tool needs a signal handler, because PID 1 in a container has no default handler.
  onStop((exitCode) => process.exit(exitCode));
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
    onStop,
  };
}
