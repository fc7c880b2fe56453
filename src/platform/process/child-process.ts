/** Runs a script in another process of Node.js, and exchanges JSON messages with it. */
import { fork } from 'node:child_process';
import { childEnvironment, unwrapMessages } from './child-isolation';

export interface Child<Message> {
  send(message: Message): void;
  /** Resolves after the last message, with the reason: for example `got SIGKILL`. */
  readonly ended: Promise<string>;
}

/**
 * The child does not keep this process alive. It gets the event `disconnect` when this process or
 * thread ends, even after SIGKILL, because the operating system then closes the channel. It must
 * send each message in an `Envelope`.
 */
export function startChild<Sent extends object, Received>(
  file: string,
  receive: (message: Received) => void,
): Child<Sent> {
  const env = childEnvironment();
  // The child shares our standard error. A pipe would fill up while this process is blocked.
  const child = fork(file, { env, execArgv: [], stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
  child.on('message', unwrapMessages(receive));
  child.unref();
  // Bun has no such method, and needs none.
  child.channel?.unref?.();
  return {
    // This fails only if the child is gone, and `ended` reports that.
    send: (message) => void child.send?.(message, () => undefined),
    ended: new Promise((resolve) => {
      child.on('error', ({ message }) => resolve(`could not run (${message})`));
      child.on('close', (code, signal) =>
        resolve(signal === null ? `exited with code ${code}` : `got ${signal}`),
      );
    }),
  };
}
