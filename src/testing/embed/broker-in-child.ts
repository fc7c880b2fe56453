/**
 * `startBroker({ process: true })`. The child process runs an ordinary broker, and the helpers use
 * its control port, like those of `connectBroker()`. Only startup, shutdown, log lines and failures
 * are IPC messages between the two processes.
 */
import { join } from 'node:path';
import { deferred } from '../../base/deferred';
import { keepProcessAlive } from '../../platform/clock/keep-alive';
import { startChild } from '../../platform/process/child-process';
import { connect } from '../control/client';
import { toJson } from '../helpers/arguments';
import type { StartBrokerOptions } from '../options/types';
import type {
  ChildMessage,
  EndingMessage,
  ParentMessage,
  SerializedError,
  StartedFields,
} from './child-messages';
import type { Running } from './start-common';

/** The child needs the built file, even if this code runs from its TypeScript source in a test. */
const DIST_DIR = __filename.endsWith('.js') ? __dirname : join(__dirname, '../../../dist');
const CHILD_SCRIPT = join(DIST_DIR, 'testing/runners/broker-process.js');

/**
 * Starts a broker in a child process. The result has all members of a `RunningBroker`, but its type
 * names only those that this file implements. If it rejects, the child has exited.
 */
export async function startBrokerInChild({
  onLog,
  ...otherOptions
}: StartBrokerOptions): Promise<Pick<Running, 'failed' | 'stop'>> {
  // `toJson` rejects the values that would silently get lost on the way to the child.
  const options: StartBrokerOptions = JSON.parse(toJson('startBroker', otherOptions));
  const brokerProcess = new BrokerProcess(onLog);
  const stop = (): Promise<void> => brokerProcess.stop();

  const fields = await brokerProcess.start(options);
  const remoteBroker = await connect(fields.controlUrl, {
    token: fields.controlToken,
    waitTimeout: options.waitTimeout,
  }).catch(async (error: unknown) => {
    await stop();
    throw error;
  });

  const broker = {
    // JSON leaves out the fields that are undefined, but every broker has these keys.
    httpUrl: undefined,
    consoleUrl: undefined,
    registryUrl: undefined,
    ...fields,
    ...remoteBroker,
    failed: brokerProcess.failed,
    stop,
    [Symbol.asyncDispose]: stop,
  };
  if (options.control === true) return broker;

  // The child always opens its control port, but this user has not asked to see it.
  const { OTTLA_URL, OTTLA_TOKEN, ...env } = remoteBroker.env;
  const hiddenControlFields = { controlUrl: undefined, controlToken: undefined, env };
  return { ...broker, ...hiddenControlFields };
}

/** Spawns the child, and turns its messages and its exit into promises. */
class BrokerProcess {
  readonly #startup = deferred<StartedFields>();
  readonly #failure = deferred<never>();
  readonly #child = startChild<ParentMessage, ChildMessage>(CHILD_SCRIPT, (message) =>
    this.#onMessage(message),
  );
  readonly #exited = this.#child.ended.then((reason) => this.#onExit(reason));
  /** The child's last message. A child that exits without it has crashed or was killed. */
  #endingMessage: EndingMessage | undefined;
  #stopping: Promise<void> | undefined;

  constructor(private readonly onLog: StartBrokerOptions['onLog']) {}

  /** Rejects if the broker fails or its process dies. Never resolves. */
  get failed(): Promise<never> {
    return this.#failure.promise;
  }

  start(options: StartBrokerOptions): Promise<StartedFields> {
    this.#child.send({ type: 'start', options, forwardsLog: this.onLog !== undefined });
    return this.#startup.promise;
  }

  /** Resolves when the child has exited. Rejects if the shutdown fails, but not after a crash. */
  stop(): Promise<void> {
    this.#stopping ??= keepProcessAlive(async () => {
      this.#child.send({ type: 'stop' });
      await this.#exited;
      const error = this.#endingMessage?.error;
      if (error !== undefined) throw deserializeError(error);
    });
    return this.#stopping;
  }

  #onMessage(message: ChildMessage): void {
    switch (message.type) {
      case 'started':
        this.#startup.resolve(message.fields);
        break;
      case 'log':
        this.onLog?.(message.line);
        break;
      case 'failed':
        this.#failure.reject(deserializeError(message.error));
        break;
      case 'ending':
        this.#endingMessage = message;
        break;
      default:
        message satisfies never;
    }
  }

  /** Reports a crash or a failed start. Rejecting `#startup` has no effect once it has resolved. */
  #onExit(reason: string): void {
    if (this.#endingMessage === undefined) {
      const error = new Error(`The broker process ${reason}.`);
      this.#failure.reject(error);
      this.#startup.reject(error);
    } else if (this.#endingMessage.error !== undefined) {
      this.#startup.reject(deserializeError(this.#endingMessage.error));
    }
  }
}

/** Restores the class TypeError, by which users recognize an invalid option. */
function deserializeError(fields: SerializedError): Error {
  const error = fields.name === 'TypeError' ? new TypeError() : new Error();
  return Object.assign(error, fields);
}
