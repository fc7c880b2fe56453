/**
 * Judges a run that delivers records twice once, however many processes and brokers it has. Each
 * broker leaves a report in the directory of the run, and the process that began the run adds them
 * up. `ottla exec` and `ottla start --test` use this too.
 */
import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { summarize } from '../delivery/summary';
import type { Redelivery } from '../delivery/types';
import { PLUMBING, type WithPlumbing } from '../plumbing';

/** It is plain JSON, so that other processes can join. */
export interface RedeliveryRun {
  readonly dir: string;
  /** Missing if all groups get their records twice. */
  readonly groups?: readonly string[];
}

interface Broker extends WithPlumbing {
  readonly env: Readonly<Record<string, string>>;
}

interface Report {
  readonly redeliveries?: readonly Redelivery[];
  readonly problem?: string;
  /** The process that will replace this report when it ends. */
  readonly pid?: number;
}

/** More than the 45 s for which a broker waits for the second deliveries. */
const LAST_REPORT_MS = 60_000;
const POLL_MS = 50;

/** The runs that this process has begun and not judged yet. */
const unjudged = new Set<string>();
let hasFailed = false;

/** The run of an `ottla exec --redeliver` around this process. */
export function outerRun(): RedeliveryRun | undefined {
  const { OTTLA_EXEC_REDELIVERY: json } = process.env;
  return json ? JSON.parse(json) : undefined;
}

/** Joins the outer run, whatever `option` says. Otherwise begins a run if `option` asks for one. */
export function beginRun(option: boolean | readonly string[] = false): RedeliveryRun | undefined {
  if (typeof option !== 'boolean' && !(Array.isArray(option) && option.length > 0)) {
    const given = JSON.stringify(option);
    throw new TypeError(`ottla's option 'redeliver' must be true, false or groups, not ${given}.`);
  }
  const outer = outerRun();
  if (outer !== undefined || option === false) return outer;
  const dir = mkdtempSync(join(tmpdir(), 'ottla-redelivery-'));
  unjudged.add(dir);
  process.off('exit', onExit).on('exit', onExit);
  return option === true ? { dir } : { dir, groups: option };
}

export async function joinRun(run: RedeliveryRun | undefined, broker: Broker): Promise<void> {
  if (run !== undefined)
    await broker[PLUMBING].startRedelivery(run.groups && { groups: run.groups });
}

/** For a broker that may end after the tests. The run waits for its report, or fails without it. */
export function promiseReport(run: RedeliveryRun, broker: Broker): void {
  const { pid } = process;
  const problem = `the broker in process ${pid} has not reported what it delivered twice.`;
  write(run, nameOf(broker), { problem, pid });
}

/** Waits for the second deliveries that are due. A later call replaces the broker's report. */
export async function report(run: RedeliveryRun | undefined, broker: Broker): Promise<void> {
  if (run === undefined) return;
  const name = nameOf(broker);
  const redeliveries = await broker[PLUMBING].redeliveries().catch((error: Error) => {
    // It has a file of its own, so that no later report hides it.
    write(run, `${name}-problem`, { problem: error.message });
    return [];
  });
  write(run, name, { redeliveries });
}

/**
 * Lets these brokers report. If this process has begun the run, it then prints the result. After a
 * failure, this resolves with false, and the process does not exit with code 0.
 */
export async function endRun(
  run: RedeliveryRun | undefined,
  ...brokers: Broker[]
): Promise<boolean> {
  await Promise.all(brokers.map((broker) => report(run, broker)));
  if (run === undefined || !unjudged.has(run.dir)) return true;
  const reports = await finalReports(run);
  forget(run.dir);
  const problems = reports.flatMap(({ problem }) => problem ?? []);
  const all = reports.flatMap(({ redeliveries = [] }) => redeliveries);
  // If a broker has no figures, the sum would be wrong.
  const { line, isFailure } =
    problems.length === 0
      ? summarize(all, run.groups)
      : { line: problems.map((problem) => `ottla: ${problem}`).join('\n'), isFailure: true };
  process.stderr.write(`${line}\n`);
  hasFailed ||= isFailure;
  return !isFailure;
}

/** Test runners call `process.exit(0)`, so only this listener can have the last word. */
function onExit(code: number): void {
  const isUnjudged = unjudged.size > 0;
  for (const dir of unjudged) forget(dir);
  if (code !== 0) return;
  if (isUnjudged) {
    process.stderr.write(
      'ottla: the run has ended before ottla could count what it delivered twice. ' +
        "With Jest, a globalTeardown of your own must call 'ottla/jest/global-teardown'.\n",
    );
  }
  if (isUnjudged || hasFailed) process.exitCode = 1;
}

function forget(dir: string): void {
  unjudged.delete(dir);
  rmSync(dir, { recursive: true, force: true });
}

/** Only the token always differs between two brokers. Only its owner can read the directory. */
const nameOf = ({ env }: Broker): string => String(env.OTTLA_TOKEN);

/** The process that judges may be reading the directory, and must not see half a report. */
function write({ dir }: RedeliveryRun, name: string, content: Report): void {
  const path = join(dir, name);
  writeFileSync(`${path}.part`, JSON.stringify(content));
  renameSync(`${path}.part`, `${path}.json`);
}

async function finalReports(run: RedeliveryRun): Promise<Report[]> {
  for (let waited = 0; waited < LAST_REPORT_MS; waited += POLL_MS) {
    if (!readReports(run).some(({ pid }) => pid !== undefined && isRunning(pid))) break;
    await sleep(POLL_MS);
  }
  return readReports(run);
}

function readReports({ dir }: RedeliveryRun): Report[] {
  return readdirSync(dir)
    .filter((name) => name.endsWith('.json'))
    .map((name) => JSON.parse(readFileSync(join(dir, name), 'utf8')));
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
