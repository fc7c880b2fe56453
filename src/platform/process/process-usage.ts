/** The resource usage of this process, for metrics. Load this file only when it is needed. */
import * as fs from 'node:fs';
import { monitorEventLoopDelay, performance } from 'node:perf_hooks';
import { promisify } from 'node:util';
import { getHeapStatistics } from 'node:v8';
import { systemErrorCode } from '../../base/system-error';

/** Totals count from process startup. Undefined means that the system does not report a value. */
export interface ProcessUsage {
  /** Milliseconds since 1970. */
  readonly startedAtMs: number;
  readonly cpuMs: number;
  readonly residentBytes: number | undefined;
  readonly heapBytes: number;
  /** How long the event loop has waited for events, and how long it has worked. */
  readonly idleMs: number;
  readonly activeMs: number;
  /** The 99th percentile since the previous `read`. */
  readonly loopDelayMs: number;
  readonly openDescriptors: number | undefined;
  readonly diskReadBytes: number | undefined;
  readonly diskWrittenBytes: number | undefined;
}

const RESOLUTION_MS = 10;

// Loading node:fs/promises would block the event loop for several milliseconds.
const opendir = promisify(fs.opendir);
const readFile = promisify(fs.readFile);

/** It wakes the event loop 100 times a second until it is closed. */
export class ProcessMonitor {
  readonly #delays = monitorEventLoopDelay({ resolution: RESOLUTION_MS });

  constructor() {
    this.#delays.enable();
  }

  async read(): Promise<ProcessUsage> {
    const [residentBytes, openDescriptors, io] = await Promise.all([
      // On Linux, Node.js reads this from /proc too.
      readIfAvailable(async () => process.memoryUsage.rss()),
      onLinux(countDescriptors),
      onLinux(() => readFile('/proc/self/io', 'latin1')),
    ]);
    const ioField = (name: string): number | undefined => {
      const digits = new RegExp(`^${name}: (\\d+)$`, 'm').exec(io ?? '')?.[1];
      return digits === undefined ? undefined : Number(digits);
    };
    // The monitor records the time between its ticks, which includes the resolution.
    const loopDelayMs = Math.max(0, this.#delays.percentile(99) / 1e6 - RESOLUTION_MS);
    this.#delays.reset();
    const { user, system } = process.cpuUsage();
    const { idle, active } = performance.eventLoopUtilization();
    return {
      startedAtMs: performance.timeOrigin,
      cpuMs: (user + system) / 1000,
      residentBytes,
      heapBytes: getHeapStatistics().used_heap_size,
      idleMs: idle,
      activeMs: active,
      loopDelayMs,
      openDescriptors,
      diskReadBytes: ioField('read_bytes'),
      diskWrittenBytes: ioField('write_bytes'),
    };
  }

  close(): void {
    this.#delays.disable();
  }
}

/** Reads in chunks, because there may be 100,000. */
async function countDescriptors(): Promise<number> {
  // The directory lists the descriptor with which it is read.
  let count = -1;
  for await (const _ of await opendir('/proc/self/fd', { bufferSize: 256 })) count += 1;
  return count;
}

async function onLinux<Value>(read: () => Promise<Value>): Promise<Value | undefined> {
  return process.platform === 'linux' ? readIfAvailable(read) : undefined;
}

/** Returns undefined if a sandbox hides the file, or if no descriptor is left to read it. */
async function readIfAvailable<Value>(read: () => Promise<Value>): Promise<Value | undefined> {
  try {
    return await read();
  } catch (error) {
    if (systemErrorCode(error) === undefined) throw error;
    return undefined;
  }
}
