/**
 * Reads the CPU time and the memory of processes from Linux. The CPU time does not include time
 * that the hypervisor gave to others.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { systemErrorCode } from '../src/base/system-error';
import type { Round } from './warm-up';

/** The smallest size that Linux uses. */
const PAGE_BYTES = 4096;

/** The CPU seconds that all threads of these processes have used so far. */
export const cpuSeconds = (pids: readonly number[]): number =>
  pids.reduce((sum, pid) => sum + cpuSecondsOf(pid), 0);

/** The bytes that these processes have read from a disk so far, and not from the page cache. */
export const diskReadBytes = (pids: readonly number[]): number =>
  pids.reduce((sum, pid) => sum + numberIn(`/proc/${pid}/io`, /^read_bytes: (\d+)/m), 0);

/** How much data may wait in the page cache before the system begins to write it to the disk. */
export const writeBackBytes = (): number =>
  numberIn('/proc/vmstat', /^nr_dirty_background_threshold (\d+)/m) * PAGE_BYTES;

const numberIn = (file: string, pattern: RegExp): number =>
  Number(pattern.exec(readFileSync(file, 'utf8'))?.[1]);

/** The resident memory of these processes in MiB. */
export const residentMebibytes = (pids: readonly number[]): number =>
  pids.reduce((sum, pid) => sum + residentMebibytesOf(pid), 0);

/**
 * The most memory that was resident since `resetPeakMemory`, in MiB. NaN if the process has exited.
 */
export const peakMebibytes = (pid: number): number =>
  Number(/VmHWM:\s+(\d+)/.exec(readIfRunning(`/proc/${pid}/status`))?.[1]) / 1024;

export const resetPeakMemory = (pid: number): void => writeFileSync(`/proc/${pid}/clear_refs`, '5');

/** The CPU seconds that the main thread has used so far. 0 if the process has exited. */
export const mainThreadSeconds = (pid: number): number => threadSeconds(pid, pid);

/** Runs one round of a warm-up on these processes. `load` returns the rate that it reached. */
export async function measureRound(
  pids: readonly number[],
  load: () => Promise<number>,
): Promise<Round> {
  const before = { ms: performance.now(), cpu: cpuSeconds(pids), compilers: compilerThreads(pids) };
  const rate = await load();
  let compilerSeconds = 0;
  for (const [thread, seconds] of compilerThreads(pids)) {
    compilerSeconds += Math.max(0, seconds - (before.compilers.get(thread) ?? 0));
  }
  const seconds = (performance.now() - before.ms) / 1000;
  return { rate, seconds, cpuSeconds: cpuSeconds(pids) - before.cpu, compilerSeconds };
}

/** The CPU seconds of each thread in which a JVM compiles. A JVM adds and ends such threads. */
function compilerThreads(pids: readonly number[]): Map<string, number> {
  return new Map(
    pids.flatMap((pid) =>
      readdirSync(`/proc/${pid}/task`)
        .filter((thread) =>
          /^C[12] Compiler/.test(readIfRunning(`/proc/${pid}/task/${thread}/comm`)),
        )
        .map((thread) => [thread, threadSeconds(pid, thread)] as const),
    ),
  );
}

const threadSeconds = (pid: number, thread: number | string): number =>
  Number(readIfRunning(`/proc/${pid}/task/${thread}/schedstat`).split(' ')[0]) / 1e9;

/** The file is empty if its process or thread has ended. */
function readIfRunning(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes(systemErrorCode(error) ?? '')) return '';
    throw error;
  }
}

function cpuSecondsOf(pid: number): number {
  const threads = readdirSync(`/proc/${pid}/task`);
  return threads.reduce((sum, thread) => sum + threadSeconds(pid, thread), 0);
}

function residentMebibytesOf(pid: number): number {
  const text = readFileSync(`/proc/${pid}/status`, 'utf8');
  return Number(/VmRSS:\s+(\d+)/.exec(text)?.[1] ?? 0) / 1024;
}
