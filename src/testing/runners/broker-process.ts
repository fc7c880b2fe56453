/**
 * The entry point of the child process of `startBroker({ process: true })`. It starts and stops an
 * ordinary broker when its parent, `embed/broker-in-child.ts`, says so.
 */
import { type RunningBroker, type StartBrokerOptions, startBroker } from '../../index';
import type {
  ChildEnvelope,
  ChildMessage,
  EndingMessage,
  ParentMessage,
  SerializedError,
} from '../embed/child-messages';

let broker: RunningBroker | undefined;

// The parent is gone. A broker inside its process would have died just as abruptly.
process.on('disconnect', () => process.exit());
// Ctrl-C reaches all processes of a terminal, but the parent may still need its broker to clean up.
process.on('SIGINT', () => undefined);
process.on('message', (message: ParentMessage) => {
  handleMessage(message).catch((error: Error) => {
    sendAndExit({ type: 'ending', error: serializeError(error) });
  });
});

async function handleMessage(message: ParentMessage): Promise<void> {
  if (message.type === 'start') {
    const { options, forwardsLog } = message;
    await start(forwardsLog ? { ...options, onLog: forwardLogLine } : options);
  } else {
    message.type satisfies 'stop';
    await broker?.stop();
    sendAndExit({ type: 'ending' });
  }
}

async function start(options: StartBrokerOptions): Promise<void> {
  // The parent calls the helpers through the control port.
  broker = await startBroker({ ...options, control: true, process: false });
  broker.failed.catch((error: Error) => send({ type: 'failed', error: serializeError(error) }));
  // The message travels as JSON, which leaves out the broker's methods.
  send({ type: 'started', fields: broker });
}

function forwardLogLine(line: string): void {
  send({ type: 'log', line });
}

/**
 * Always passes a callback, so that a failure does not become an `error` event. Sending fails only
 * if the parent is gone, and the event `disconnect` then ends this process.
 */
function send(message: ChildMessage, onSent = (): void => undefined): void {
  process.send?.({ ottla: message } satisfies ChildEnvelope, onSent);
}

function sendAndExit(message: EndingMessage): void {
  send(message, () => process.exit());
}

function serializeError(error: Error): SerializedError {
  // These three fields are not enumerable, so JSON would leave them out.
  const { name, message, stack = message } = error;
  return { ...error, name, message, stack };
}
