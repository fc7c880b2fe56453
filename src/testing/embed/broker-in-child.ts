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
import type { FromChild, SentError, StartedFields, ToChild } from './child-messages';

/** Node.js cannot run TypeScript sources, so they use the built file too. */
const DIST = __filename.endsWith('.js') ? __dirname : join(__dirname, '../../../dist');

interface Options {
  readonly control?: boolean;
  readonly waitTimeout?: number;
  readonly onLog?: (line: string) => void;
}

/** Resolves with a `RunningBroker`. If it rejects, the child has exited. */
export async function startBrokerInChild({ onLog, ...given }: Options): Promise<object> {
  const options: Options = JSON.parse(toJson('startBroker', given));
  const started = deferred<StartedFields>();
  const failed = deferred<never>();
  let ending: { readonly error?: SentError } | undefined;
  const child = startChild<ToChild, FromChild>(
    join(DIST, 'testing/runners/broker-process.js'),
    (message) => {
      if (message.type === 'started') started.resolve(message.fields);
      else if (message.type === 'log') onLog?.(message.line);
      else if (message.type === 'failed') failed.reject(errorOf(message.error));
      else ending = message;
    },
  );
  const ended = child.ended.then((reason) => {
    if (ending !== undefined) return ending.error && errorOf(ending.error);
    const error = new Error(`The broker process ${reason}.`);
    failed.reject(error);
    return error;
  });
  void ended.then(started.reject);

  let stopped: Promise<void> | undefined;
  const stop = (): Promise<void> => {
    stopped ??= keepProcessAlive(async () => {
      child.send({ type: 'stop' });
      const error = await ended;
      // If the child has died, there is nothing left to stop, and `failed` has the reason.
      if (ending?.error !== undefined) throw error;
    });
    return stopped;
  };

  child.send({ type: 'start', options, sendsLog: onLog !== undefined });
  const fields = await started.promise;
  const remote = await connect(fields.controlUrl, {
    token: fields.controlToken,
    waitTimeout: options.waitTimeout,
  }).catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  const { OTTLA_URL, OTTLA_TOKEN, ...env } = remote.env;
  return {
    // JSON leaves out what is undefined.
    httpUrl: undefined,
    consoleUrl: undefined,
    registryUrl: undefined,
    ...fields,
    ...remote,
    ...(options.control !== true && { controlUrl: undefined, controlToken: undefined, env }),
    failed: failed.promise,
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

const errorOf = (sent: SentError): Error =>
  Object.assign(sent.name === 'TypeError' ? new TypeError() : new Error(), sent);
