/**
 * Keeps the broker of the current test file, and prepares it for each test. The integrations of
 * Jest, Vitest and node:test all use it.
 */
import type { RemoteBroker, ResetOptions, RunnerOptions } from '../../index';
import type { ReadyLine } from '../control/api';
import { connect } from '../control/client';
import { PLUMBING } from '../plumbing';
import { type RunnerTest, RunningTests } from './running-tests';
import { requireAwait, requireRedelivery } from './test-checks';

/**
 * The timeout of the hooks that call `reset()`. A reset waits for stopped nodes and for Kafka
 * Streams, which can take longer than test runners allow by default.
 */
export const RESET_TIMEOUT_MS = 120_000;

/** The id of the outermost suite for `startSetup`, which is the whole test file. */
export const FILE_SUITE = '';

/** A timer with a longer delay fires at once. */
const MAX_TIMER_MS = 2 ** 31 - 1;

/**
 * How many waits of the helpers fit into a test's timeout. An assertion waits twice: for its
 * messages, and until the consumers are idle. The test must outlast both to show our explanation,
 * and the third share is for its own code.
 */
const WAITS_PER_TEST = 3;

/** A test that does not await one of these would pass whatever its result is. */
const WAITING_HELPERS = [
  'waitForMessages',
  'expectMessages',
  'waitForGroup',
  'waitForIdle',
  'checkGuarantee',
  'redeliver',
  'rebalance',
] as const;

/** The broker is kept in a global, because test runners load a module several times. */
const CURRENT_BROKER = Symbol.for('ottla.broker');
const globals = globalThis as { [CURRENT_BROKER]?: RemoteBroker };

/** Connects to the broker of the `ottla start --test` that has printed this line. */
export function connectToCommand(readyLine: ReadyLine): Promise<RemoteBroker> {
  const { controlUrl, controlToken, waitTimeout } = readyLine;
  return connect(controlUrl, { token: controlToken, waitTimeout });
}

/** Returns the broker of this test file, or undefined before `installBroker`. */
export function getCurrentBroker(): RemoteBroker | undefined {
  return globals[CURRENT_BROKER];
}

/**
 * Exposes the broker to the tests, and through `process.env` to the application. Returns the same
 * broker, whose helpers now fail a test that misuses them.
 */
export function installBroker(broker: RemoteBroker): RemoteBroker {
  addChecksToHelpers(broker);
  globals[CURRENT_BROKER] = broker;
  Object.assign(process.env, broker.env);
  return broker;
}

function addChecksToHelpers(broker: RemoteBroker): void {
  // This wrapper awaits the helper, so it must be inside the one that detects a missing `await`.
  broker.redeliver = requireRedelivery(broker);
  for (const name of WAITING_HELPERS) {
    // The helpers differ in their signatures, and the wrapper passes everything through.
    const helper = broker[name] as (...args: unknown[]) => Promise<never>;
    broker[name] = (...args: unknown[]) => requireAwait(formatCall(name, args), helper(...args));
  }
}

function formatCall(helperName: string, [topicOrGroup]: readonly unknown[]): string {
  return typeof topicOrGroup === 'string' ? `${helperName}('${topicOrGroup}')` : `${helperName}()`;
}

/**
 * Returns the options of the reset before each test, or undefined if there is none. By default,
 * nothing resets a broker that other workers use, or whose data should outlast it.
 */
function chooseReset(options: RunnerOptions): ResetOptions | undefined {
  const { shared, dataDir, resetBeforeEach = !shared && dataDir === undefined } = options;
  if (resetBeforeEach === false) return undefined;
  return resetBeforeEach === true ? {} : resetBeforeEach;
}

/** Prepares a broker for the suites and the tests of one file. */
export class TestPreparer {
  readonly #runningTests = new RunningTests();
  readonly #resetOptions: ResetOptions | undefined;
  /** The preparation for the first of the running tests, which the others wait for too. */
  #preparation: Promise<void> | undefined;
  /** The suite whose setup has started last, unless a test or a teardown has run since then. */
  #lastSetup: string | undefined;

  constructor(
    private readonly broker: RemoteBroker | Promise<RemoteBroker>,
    private readonly options: RunnerOptions,
  ) {
    this.#resetOptions = chooseReset(options);
    // A data directory can hold what the tests of an earlier run have left.
    this.#lastSetup = options.dataDir === undefined ? FILE_SUITE : undefined;
  }

  /**
   * Prepares the broker for the setup hooks of an inner suite as `beforeTest` does for a test, and
   * rejects in the same case. There is no reset directly after the setup of an outer suite. The id
   * `suite` must be unique in the file.
   */
  async beforeSuite(suite: string, outerSuites: readonly string[]): Promise<void> {
    if (this.#resetOptions === undefined || !this.#runningTests.isEmpty) return;
    // If the last setup is not an outer one, its suite has ended, and its teardown may have run.
    const followsOuterSetup = outerSuites.some((outerSuite) => outerSuite === this.#lastSetup);
    this.#lastSetup = suite;
    try {
      await this.#checkSetup(outerSuites);
    } finally {
      // Jest runs the suite's hooks even if the check fails.
      if (!followsOuterSetup) await this.#prepare();
    }
    await this.startSetup(suite);
  }

  /** Attributes the following calls of `produce()` to the setup of a suite. */
  async startSetup(suite: string): Promise<void> {
    // The broker could not tell the messages of the hooks from those of a running test.
    if (this.#resetOptions === undefined || !this.#runningTests.isEmpty) return;
    const broker = await this.broker;
    await broker[PLUMBING].startSetup(suite);
  }

  /**
   * Resets the broker if the options ask for it, unless another test is running. Rejects if the
   * setup of one of the test's `suites` has produced messages, which the reset removes.
   */
  async beforeTest(test: RunnerTest, suites: readonly string[]): Promise<void> {
    this.onTestOrTeardown();
    const setupCheck = this.#checkSetup(suites);
    if (this.#runningTests.add(test)) this.#preparation = setupCheck.then(() => this.#prepare());
    await Promise.all([setupCheck, this.#preparation]);
  }

  /** Keeps later tests from resetting the broker while this one runs. */
  addRunningTest(test: RunnerTest): void {
    this.onTestOrTeardown();
    this.#runningTests.add(test);
  }

  /** Notes that a test or a teardown runs, so that the next setup gets a reset. */
  onTestOrTeardown(): void {
    this.#lastSetup = undefined;
  }

  /** Ends a test before its `hasEnded` says so. */
  afterTest(test: RunnerTest): void {
    this.#runningTests.delete(test);
  }

  async #checkSetup(suites: readonly string[]): Promise<void> {
    if (this.#resetOptions === undefined) return;
    const broker = await this.broker;
    await broker[PLUMBING].checkSetup(suites, 'beforeEach');
  }

  async #prepare(): Promise<void> {
    const broker = await this.broker;
    if (this.#resetOptions !== undefined) await broker.reset(this.#resetOptions);
    // A shared broker may be in the middle of another worker's test.
    if (!this.options.shared) await broker[PLUMBING].startTest();
  }
}

/** Returns the timeout of tests or hooks in milliseconds, for users who have set none. */
export function chooseRunnerTimeout(runnerDefaultMs: number, waitTimeoutMs: number): number {
  const timeoutMs = Math.max(WAITS_PER_TEST * waitTimeoutMs, runnerDefaultMs);
  return Math.min(timeoutMs, MAX_TIMER_MS);
}
