/** Repeats the cycle that its argument names, and prints a `SoakResult` as JSON. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type * as Ottla from '../../src/index';
import { CYCLES, MESSAGES, TOPIC } from './cycles';

export interface Quarter {
  readonly cpuMsPerCycle: number;
  /** At the end of the quarter, after a garbage collection. */
  readonly heapBytes: number;
  /** Outside the heap. It includes the files of the broker, which are in memory. */
  readonly bufferBytes: number;
}

export interface SoakResult {
  readonly quarters: readonly Quarter[];
  /** The CPU time of one call of `groups()` after the last cycle. */
  readonly groupsCpuMs: number | undefined;
}

const GROUPS_TIMEOUT_MS = 300_000;

async function main(): Promise<SoakResult> {
  const cycle = CYCLES.find(({ name }) => name === process.argv[2]);
  if (cycle === undefined) throw new Error(`there is no cycle '${process.argv[2]}'`);
  const ottla: typeof Ottla = require(join(process.cwd(), 'dist/index.js'));
  const broker = await ottla.startBroker({ topics: [TOPIC] });
  await broker.produce(TOPIC, MESSAGES);
  const runCycle = await cycle.prepare(broker, ottla);
  const cyclesPerQuarter = cycle.count / 4;
  const quarters: Quarter[] = [];
  for (let quarter = 1; quarter <= 4; quarter++) {
    const cpuMs = await measureCpuMs(async () => {
      for (let index = 0; index < cyclesPerQuarter; index++) {
        await runCycle(`soak-${quarter}-${index}`);
      }
    });
    quarters.push({ cpuMsPerCycle: cpuMs / cyclesPerQuarter, ...(await measureMemory()) });
  }
  const listGroups = () => broker.groups({ timeout: GROUPS_TIMEOUT_MS });
  return { quarters, groupsCpuMs: cycle.listsGroups ? await measureCpuMs(listGroups) : undefined };
}

async function measureCpuMs(work: () => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}

async function measureMemory() {
  if (global.gc === undefined) throw new Error('this process needs --expose-gc');
  // Sockets close in later turns, and V8 frees buffers only after a collection.
  for (let round = 0; round < 2; round++) {
    await sleep(50);
    global.gc();
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return { heapBytes: heapUsed, bufferBytes: arrayBuffers };
}

// A running service would keep the process alive.
void main().then((result) => process.stdout.write(JSON.stringify(result), () => process.exit()));
