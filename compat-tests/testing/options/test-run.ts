/** Runs the adapters of an entry point, and keeps their tests waiting while the suite probes. */
import { equal, notEqual } from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { cpSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { WITH_NODE } from '../../distribution/packages/java';
import { dirForAllCases } from '../../distribution/packages/support';
import { Server } from '../../support/process';
import { QUIET_ENV, ROOT } from '../embed/project';
import type { EntryPoint, Options } from './entry-point';

/** Maven may have to download its plugins first. */
const TIMEOUT_MS = 600_000;
/** Jest, pytest, Maven and parallel.js print this at once. Others report the step `failure`. */
const WORKER_FAILURE = /FAIL|\] ERROR /;

/** What a test knows about its broker. */
export interface Report {
  readonly dir: string;
  readonly env: Readonly<Record<string, string>>;
  readonly pid: number;
  /** That of the helpers in the test. The command of `ottla exec` has no helpers. */
  readonly waitTimeout: number | undefined;
}

export interface Setup {
  readonly entryPoint: EntryPoint;
  readonly options: Options;
  readonly workers: number;
  readonly isSerial?: boolean;
  /** A command that runs the tests, such as `ottla exec --`. */
  readonly wrapper?: readonly string[];
}

/** Each file of a runner has two tests. Other entry points have only the second step. */
interface Steps {
  prepare?(report: Report): Promise<void>;
  /** Gets the reports of all workers at once, or with `isSerial`, one at a time. */
  probe(reports: readonly Report[]): Promise<void>;
}

/** Rejects if a step does, if the tests fail, or if a test file has not reported its broker. */
export async function expectSuccess(setup: Setup, steps: Steps): Promise<void> {
  const events = new EventEmitter();
  const waiting: Report[] = [];
  let probedCount = 0;
  const { exitCode, output } = await runTests(setup, async (step, report, workerFailure) => {
    if (step === 'prepare') return steps.prepare?.(report);
    waiting.push(report);
    if (!setup.isSerial && waiting.length < setup.workers) {
      await Promise.race([once(events, 'probed'), workerFailure]);
      return;
    }
    probedCount += waiting.length;
    await steps.probe(waiting.splice(0)).finally(() => events.emit('probed'));
  });
  equal(exitCode, 0, output);
  equal(probedCount, setup.workers, output);
}

/** Returns the output. Each worker keeps its broker until another fails or all have a broker. */
export async function expectFailure(setup: Setup): Promise<string> {
  const events = new EventEmitter();
  let startedCount = 0;
  const { exitCode, output } = await runTests(setup, async (step, _, workerFailure) => {
    if (step === 'prepare') return;
    startedCount += 1;
    if (startedCount === setup.workers) events.emit('started');
    else await Promise.race([once(events, 'started'), workerFailure]);
  });
  notEqual(startedCount, setup.workers, `Each worker has started a broker.\n${output}`);
  notEqual(exitCode, 0, output);
  notEqual(exitCode, null, `A signal has ended the tests.\n${output}`);
  return output;
}

/** The test continues when this has settled. */
type StepListener = (
  step: string,
  report: Report,
  workerFailure: Promise<unknown>,
) => Promise<void>;

async function runTests(setup: Setup, onStep: StepListener) {
  const { entryPoint, options, workers, isSerial = false, wrapper = [] } = setup;
  const dir = createProject();
  const command = await entryPoint.setUp({ dir, options, workers, isSerial });
  const [program = '', ...args] = [...wrapper, ...command];
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const env = {
    ...QUIET_ENV,
    ...WITH_NODE,
    OTTLA_CACHE: join(dir, '../cache'),
    SUITE_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    SUITE_OPTIONS: JSON.stringify(options),
    // Only the option `env` may make a broker read this.
    KAFKA_LOG_MESSAGE_TIMESTAMP_TYPE: 'LogAppendTime',
  };
  const tests = new Server(program, args, env, dir);
  const events = new EventEmitter();
  const workerFailure = Promise.race([
    once(events, 'failure'),
    // After the timeout, the workers also continue, and the caller finds that some are missing.
    Promise.allSettled([tests.until(WORKER_FAILURE, TIMEOUT_MS / 2)]),
  ]);
  const errors: unknown[] = [];
  server.on('request', async (request, response) => {
    try {
      const { step, report } = await readReport(request, dir);
      if (step === 'failure') events.emit('failure');
      else await onStep(step, report, workerFailure);
    } catch (error) {
      errors.push(error);
    }
    response.setHeader('connection', 'close').end();
  });
  const timer = setTimeout(() => {
    errors.push(new Error(`The tests have not ended after ${TIMEOUT_MS} ms:\n${tests.output}`));
    server.closeAllConnections();
    void tests.stop();
  }, TIMEOUT_MS);
  await tests.ended;
  clearTimeout(timer);
  server.close();
  rmSync(dir, { recursive: true, force: true });
  if (errors.length > 0) throw errors[0];
  return { exitCode: tests.exitCode, output: tests.output };
}

async function readReport(request: IncomingMessage, dir: string) {
  const { pathname, searchParams } = new URL(request.url ?? '', 'http://localhost');
  const waitTimeout = searchParams.get('waitTimeout');
  const report: Report = {
    dir,
    env: Object.fromEntries(new URLSearchParams(await text(request))),
    pid: Number(searchParams.get('pid')),
    waitTimeout: waitTimeout ? Number(waitTimeout) : undefined,
  };
  return { step: pathname.slice(1), report };
}

let projectsDir: string | undefined;

function createProject(): string {
  projectsDir ??= installPackage();
  const dir = mkdtempSync(join(projectsDir, 'project-'));
  cpSync(join(__dirname, 'adapters'), dir, { recursive: true });
  return dir;
}

/**
 * Returns a directory in which Node.js finds ottla and the runners. `npm pack` would also build the
 * types, which takes longer than the short tests of this suite.
 */
function installPackage(): string {
  const root = dirForAllCases('ottla-options-');
  symlinkSync(join(ROOT, 'node_modules'), join(root, 'node_modules'));
  const dir = join(root, 'projects');
  for (const name of ['package.json', 'dist']) {
    cpSync(join(ROOT, name), join(dir, 'node_modules/ottla', name), { recursive: true });
  }
  return dir;
}
