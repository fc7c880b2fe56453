/** The entry point of the child process of `startBroker({ process: true })`. */
import { type RunningBroker, startBroker } from '../../index';
import type { ChildEnvelope, FromChild, SentError, ToChild } from '../embed/child-messages';

let broker: RunningBroker | undefined;

// The parent is gone. A broker inside its process would have died just as abruptly.
process.on('disconnect', () => process.exit());
// Ctrl-C reaches all processes of a terminal, but the parent may still need its broker to clean up.
process.on('SIGINT', () => undefined);
process.on('message', (message: ToChild) => {
  handleMessage(message).catch((error: Error) => end({ error: plain(error) }));
});

async function handleMessage(message: ToChild): Promise<void> {
  if (message.type === 'stop') {
    await broker?.stop();
    return end({});
  }
  const onLog = (line: string) => send({ type: 'log', line });
  const { options, sendsLog } = message;
  broker = await startBroker({
    ...options,
    ...(sendsLog && { onLog }),
    control: true,
    process: false,
  });
  broker.failed.catch((error: Error) => send({ type: 'failed', error: plain(error) }));
  send({ type: 'started', fields: broker });
}

/** This fails only if the parent is gone. The event `disconnect` then follows. */
function send(message: FromChild, afterwards = (): void => undefined): void {
  process.send?.({ ottla: message } satisfies ChildEnvelope, afterwards);
}

function end(result: { readonly error?: SentError }): void {
  send({ type: 'ending', ...result }, () => process.exit());
}

/** These three fields are not enumerable, so JSON would leave them out. */
function plain(error: Error): SentError {
  const { name, message, stack = message } = error;
  return { ...error, name, message, stack };
}
