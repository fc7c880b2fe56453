/** One run: start a cluster and a workload, inject faults, and check the outcome. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LocalCluster } from '../../support/local-cluster';
import { ChaosCluster } from './cluster';
import { type FaultHints, FaultInjector, type FaultSchedule } from './faults';
import { Report } from './report';

/** The clients of a run and their checks. They add violations and figures to the report. */
export interface Workload extends FaultHints {
  /** Resolves when the clients are ready for faults. */
  start(): Promise<void>;
  /** Injects faults into the clients themselves until `signal` is aborted. */
  runFaults?(signal: AbortSignal): Promise<void>;
  describeProgress(): string;
  /** After the last fault: lets the clients finish, and checks what needs running nodes. */
  finish(): Promise<void>;
  /** Checks the log directories after all nodes have shut down. */
  checkLogDirs?(): void;
  /** Stops the clients that still run. */
  close(): Promise<void>;
}

export interface RunContext {
  readonly cluster: LocalCluster;
  readonly report: Report;
  readonly dir: string;
}

export interface RunOptions<W extends Workload = Workload> {
  /** For the nodes' data, all log files and the report. */
  readonly dir: string;
  readonly nodes: number;
  readonly settings: Readonly<Record<string, string>>;
  readonly createWorkload: (context: RunContext) => W;
  /** Random faults, or a function that injects its own. */
  readonly faults: FaultSchedule | ((context: RunContext, workload: W) => Promise<void>);
  readonly onProgress?: (line: string) => void;
}

const PROGRESS_MS = 5_000;

/** Never rejects because of the cluster or the clients: their errors become violations. */
export async function runChaos<W extends Workload>(options: RunOptions<W>): Promise<Report> {
  const { dir, nodes, settings, faults, onProgress } = options;
  const report = new Report(dir);
  const cluster = new ChaosCluster(report);
  let workload: W | undefined;
  const progressTimer = setInterval(
    () => onProgress?.(workload?.describeProgress() ?? 'starting the nodes'),
    PROGRESS_MS,
  );
  try {
    await cluster.start(dir, nodes, settings);
    const context = { cluster: cluster.local, report, dir };
    workload = options.createWorkload(context);
    await workload.start();
    await cluster.waitUntilHealthy();
    report.logEvent('faults begin');
    if (typeof faults === 'function') await faults(context, workload);
    else await runSchedule(new FaultInjector(cluster, report, workload), workload, faults);
    report.logEvent('faults have ended');
    await workload.finish();
    await cluster.waitUntilHealthy();
    await cluster.stop();
    workload.checkLogDirs?.();
  } catch (error) {
    report.addViolation(`the run was aborted: ${error instanceof Error ? error.stack : error}`);
  } finally {
    clearInterval(progressTimer);
    await workload?.close();
    await cluster.close();
  }
  writeFileSync(join(dir, 'report.txt'), `${report}\n`);
  return report;
}

async function runSchedule(injector: FaultInjector, workload: Workload, schedule: FaultSchedule) {
  const controller = new AbortController();
  const timer = setTimeout(() => controller.abort(), schedule.durationMs);
  const { signal } = controller;
  const tasks = [injector.runFaults(schedule, signal), workload.runFaults?.(signal)];
  try {
    await Promise.all(tasks);
  } finally {
    // If one task has failed, the other must not go on to restart processes.
    clearTimeout(timer);
    controller.abort();
    await Promise.allSettled(tasks);
  }
}
