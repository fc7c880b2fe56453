/** Runs the integration tests from Apache Kafka's published jars on ottla, or on Kafka itself. */
import { availableParallelism } from 'node:os';
import { freePorts } from '../../support/free-port';
import { commonOptions, temporaryDir } from '../../support/ottla';
import type { ClientTestsSuite, SuiteOptions } from '../../support/suite';
import {
  type Broker,
  checkCoverage,
  type Expectation,
  readExpectations,
  selectTests,
} from './expectations';
import { listTests, missingHarness } from './install';
import { print, Report } from './report';
import { bundleNodeServer, Worker } from './worker';

/** The tests often wait, so there are more workers than cores. Each can need 1 GB of memory. */
const MAX_WORKERS = Math.min(availableParallelism() + 3, 8);
/** Starting a worker costs about as much as running this many tests. */
const MIN_TESTS_PER_WORKER = 5;
/** This is several times as many as the largest cluster needs. */
const PORTS_PER_WORKER = 100;
const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'];

export const suite: ClientTestsSuite = { name: 'apache-kafka', missing: missingHarness, runTests };

async function runTests(options: SuiteOptions) {
  if (options.isReference && commonOptions.length > 0) {
    throw new Error('--set applies only to ottla: remove it or --reference');
  }
  const expectations = readExpectations();
  checkCoverage(expectations, listTests());
  const { selected, excluded } = selectTests(expectations, options, print);
  // The runner reports a pattern that matches nothing.
  if (selected.length === 0) return { passed: 0, failed: 0, skipped: 0 };

  const queue = Array.from({ length: options.rounds }, () => selected).flat();
  const run = new Run(options.isReference ? 'kafka' : 'ottla', queue);
  await run.execute();
  const { report, isInterrupted } = run;
  report.printSummary(excluded.length);
  if (isInterrupted) print('apache-kafka: FAILED because the run was interrupted');
  const { passed, unexpected, timing, 'known failure': known } = report.counts;
  const failed = unexpected + (isInterrupted ? 1 : 0);
  return { passed, failed, skipped: 0, uncounted: known + timing, isInterrupted };
}

/** Distributes the tests among the workers, and leaves no process or temporary file behind. */
class Run {
  readonly report: Report;
  isInterrupted = false;
  readonly #dir = temporaryDir();
  readonly #workers = new Set<Worker>();

  constructor(
    private readonly broker: Broker,
    private readonly queue: Expectation[],
  ) {
    this.report = new Report(broker);
  }

  async execute(): Promise<void> {
    const interrupt = (): void => {
      this.isInterrupted = true;
      void this.#stopWorkers();
    };
    for (const signal of STOP_SIGNALS) process.on(signal, interrupt);
    try {
      if (this.broker === 'ottla') await bundleNodeServer(this.#dir.path);
      const length = Math.min(MAX_WORKERS, Math.ceil(this.queue.length / MIN_TESTS_PER_WORKER));
      await Promise.all(Array.from({ length }, () => this.#drainQueue()));
    } finally {
      await this.#stopWorkers();
      this.#dir.end();
      for (const signal of STOP_SIGNALS) process.off(signal, interrupt);
    }
  }

  /** Replaces the worker after an unexpected result, which may have left it in any state. */
  async #drainQueue(): Promise<void> {
    const ports = await freePorts(PORTS_PER_WORKER);
    while (this.queue.length > 0) {
      const worker = new Worker(this.broker, this.#dir.path, ports);
      this.#workers.add(worker);
      await this.#runUntilUnexpected(worker);
      await worker.stop();
      this.#workers.delete(worker);
    }
  }

  async #runUntilUnexpected(worker: Worker): Promise<void> {
    for (let row = this.queue.shift(); row !== undefined; row = this.queue.shift()) {
      const startedAtMs = Date.now();
      const result = await worker.run(row.test);
      if (this.isInterrupted) return;
      const verdict = this.report.add(row, result, Date.now() - startedAtMs, worker.logFile);
      if (verdict === 'unexpected') return;
    }
  }

  async #stopWorkers(): Promise<void> {
    this.queue.length = 0;
    await Promise.all(Array.from(this.#workers, (worker) => worker.stop()));
  }
}
