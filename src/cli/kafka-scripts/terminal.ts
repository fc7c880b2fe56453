/** Gives Kafka's scripts the streams and signals of the real process, where tests pass a fake. */
import { isClosedPipe, printError, reportFailure } from '../shared/output';
import { onStop } from '../shared/signals';
import type { Terminal } from './tool';

/** Creates the terminal, and installs process-wide handlers for signals and for stream errors. */
export function createProcessTerminal(): Terminal {
  // A reader such as `head` closes the pipe when it has enough. As in Kafka, the tool still
  // finishes its work and exits with its own exit code.
  for (const stream of [process.stdout, process.stderr]) {
    stream.on('error', (error) => {
      if (!isClosedPipe(error)) process.exit(reportFailure(error));
    });
  }

  // Every tool needs a signal handler, because PID 1 in a container has no default handler.
  onStop((exitCode) => process.exit(exitCode));

  let isOutputClosed = false;
  const write = (data: string | Buffer): Promise<void> =>
    new Promise((resolve) => {
      process.stdout.write(data, (error) => {
        if (error) isOutputClosed = true;
        resolve();
      });
    });

  return {
    env: process.env,
    openInput: () => process.stdin,
    write,
    isOutputClosed: () => isOutputClosed,
    warn: printError,
    onStop,
  };
}
