/**
 * Chooses the broker for a worker of a test runner: its own, one that the workers share, or that
 * of `ottla exec`. This is the only place that does so, for all languages.
 */
import { writeFileSync } from 'node:fs';
import { Server, type Socket } from 'node:net';
import { inspect } from 'node:util';
import { InUseError, OperatorError } from '../../base/operator-error';
import { asError, systemErrorCode } from '../../base/system-error';
import { readLine } from '../../platform/network/read-line';
import { connectBroker } from '../../testing/connect-broker';
import type { ReadyLine } from '../../testing/control/api';
import { buildInfo } from '../../testing/control/methods';
import { checkCombination } from '../../testing/options/check';
import { type ExecContext, readExecContext } from '../../testing/options/exec-context';
import type { BrokerOptions } from '../../testing/options/types';
import { markBypassed } from './bypass';
import { type ChildBroker, startChildBroker } from './child-broker';
import { listenOrConnect } from './local-socket';
import { inheritOptions, mergeOptions } from './merge';

/** The worker of a test runner that has started this process. */
interface RunnerWorker {
  /** The name of the test runner, such as `jest`. */
  readonly runner: string;
  /** What the user has configured for the suite. */
  readonly options: BrokerOptions;
  /** What the integration of the runner sets unless the user does. */
  readonly defaults: BrokerOptions;
  /** With the option `shared`, an id that all workers of this run have. */
  readonly sharedRunId: string | undefined;
}

/** Equal options give the same string, whatever the order of their keys is. */
const INSPECT_OPTIONS = { sorted: true, depth: null, maxArrayLength: null, maxStringLength: null };
const SHARED_FIX = "set the option 'shared' if your tests need no reset";
const PYTHON_FIX = `${SHARED_FIX}, or else run pytest with -n 0`;
const JAVA_FIX = 'run one test at a time in one JVM (-DforkCount=1, or maxParallelForks = 1)';
/** What a user must do so that each runner needs only one broker. */
const ONE_BROKER_FIXES = new Map([
  ['jest', `${SHARED_FIX}, or else run Jest with --runInBand`],
  ['vitest', `${SHARED_FIX}, or else run Vitest with --no-file-parallelism`],
  ['node:test', `${SHARED_FIX}, or else run Node.js with --test-concurrency=1`],
  ['pytest', PYTHON_FIX],
  ['unittest', PYTHON_FIX],
  ['junit', JAVA_FIX],
  ['spring', JAVA_FIX],
]);

/** Finds or starts the broker for a worker. Rejects with an error that names a wrong option. */
export async function chooseBroker(worker: RunnerWorker): Promise<ChildBroker> {
  // These two configure the runner, and not the broker.
  const { shared = false, resetBeforeEach = false, ...suiteOptions } = worker.options;
  checkCombination('runner', { shared, resetBeforeEach });

  const exec = readExecContext();
  // The broker of `ottla exec` is already running, so it cannot take options from the suite.
  const isOnlyShared = worker.sharedRunId !== undefined && Object.keys(suiteOptions).length === 0;
  if (exec !== undefined && isOnlyShared) return connectToExecBroker(exec);

  const workerOptions = mergeOptions(worker.defaults, suiteOptions);
  const options = exec ? inheritOptions(workerOptions, exec.options) : workerOptions;
  const start = () =>
    startOwnBroker(options, exec).catch((error: unknown) => {
      throw explainCollision(error, worker, exec);
    });
  if (worker.sharedRunId === undefined) return start();
  return shareBroker(`${worker.sharedRunId} ${inspect(options, INSPECT_OPTIONS)}`, start);
}

async function startOwnBroker(
  options: BrokerOptions,
  exec: ExecContext | undefined,
): Promise<ChildBroker> {
  const duplicatesFile = exec?.options.duplicate ? exec.duplicatesFile : undefined;
  const broker = await startChildBroker(options, duplicatesFile);
  if (exec !== undefined) markBypassed(exec, broker.readyLine.consoleUrl);
  return broker;
}

async function connectToExecBroker(exec: ExecContext): Promise<ChildBroker> {
  const { controlUrl, controlToken, waitTimeout } = exec;
  const broker = await connectBroker(controlUrl, { token: controlToken, waitTimeout });
  writeFileSync(exec.usedFile, '');
  return toRemoteBroker({
    ready: true,
    ...buildInfo(broker),
    controlUrl,
    controlToken,
    pid: exec.pid,
  });
}

/** Wraps the broker of another process. That process ends it, so `end` just returns exit code 0. */
function toRemoteBroker(readyLine: ReadyLine): ChildBroker {
  return { readyLine, end: async () => 0 };
}

/** The first process with this name starts the broker. The others stay connected to it. */
async function shareBroker(name: string, start: () => Promise<ChildBroker>): Promise<ChildBroker> {
  for (;;) {
    const endpoint = await listenOrConnect(name);
    if (endpoint instanceof Server) return serveBroker(endpoint, start());
    const line = await readReadyLine(endpoint);
    // Without a line, the first process has ended, or could not start the broker.
    if (line !== undefined) return toRemoteBroker(JSON.parse(line));
  }
}

function readReadyLine(socket: Socket): Promise<string | undefined> {
  // The first process can reset the connection at any time by exiting.
  socket.on('error', () => undefined);
  return readLine(socket).catch((error: unknown) => {
    // A line that is too long would come again, so another attempt cannot help.
    if (systemErrorCode(error) === undefined) throw error;
    return undefined;
  });
}

/**
 * Sends the ready line to each worker that connects. The broker outlives its own worker until all
 * of those have disconnected. The server is the lock on the broker's name, so it stays open until
 * this process exits, even if the broker cannot start.
 */
async function serveBroker(
  server: Server,
  pendingBroker: Promise<ChildBroker>,
): Promise<ChildBroker> {
  const disconnects = new Set<Promise<unknown>>();
  server.on('connection', (socket) => {
    disconnects.add(new Promise((resolve) => socket.on('close', resolve)));
    socket.on('error', () => socket.destroy()).resume();
    pendingBroker.then(
      ({ readyLine }) => socket.write(`${JSON.stringify(readyLine)}\n`),
      () => socket.destroy(),
    );
  });

  const broker = await pendingBroker;
  return {
    readyLine: broker.readyLine,
    async end(options) {
      // The loop also visits the connections that arrive while it waits.
      for (const disconnect of disconnects) await disconnect;
      // A worker that connects now waits until this process exits, and then starts a new broker.
      server.removeAllListeners('connection');
      return broker.end(options);
    },
  };
}

/**
 * Rewrites the error for a port or directory that is in use. Its usual advice is to stop the other
 * program, but here that is probably another test broker. Returns other errors unchanged.
 */
function explainCollision(
  error: unknown,
  worker: RunnerWorker,
  exec: ExecContext | undefined,
): unknown {
  // The reader of compose files wraps an error to add the name of the service.
  const collision = [error, asError(error).cause].find((cause) => cause instanceof InUseError);
  if (collision === undefined) return error;

  const sentences = [collision.problem];
  if (worker.sharedRunId === undefined) {
    const fix = ONE_BROKER_FIXES.get(worker.runner) ?? 'run one worker';
    sentences.push(`Each worker starts its own broker. If there are several, ${fix}.`);
  } else {
    sentences.push('Workers share a broker only if their options are equal.');
  }
  if (exec !== undefined) {
    sentences.push("If you also gave it to 'ottla exec', remove it there.");
  }
  sentences.push('Otherwise another program is using it.');
  return new OperatorError(sentences.join(' '), { cause: error });
}
