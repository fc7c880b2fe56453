/** Measures whether an embedded broker gets slower or larger with its age. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import type { Selection } from '../options';
import { printLine } from '../report';
import type { Quarter, SoakResult } from './cycle-process';
import { CYCLES, type Cycle } from './cycles';

const MIB = 1024 * 1024;
/** The last quarter is compared with the second, because V8 compiles during the first. */
const MAX_CPU_RATIO = 1.2;
/** During the last quarter. Compiled code and the journal vary by more than half of this. */
const MAX_HEAP_GROWTH_BYTES = MIB;
const COLUMNS = [
  'cycle',
  'count',
  'CPU ms per cycle, by quarter',
  'last / second',
  'heap MiB, by quarter',
  'buffers MiB, by quarter',
  'goal',
];

/** Prints a table in Markdown, with one row for each selected cycle. */
export function measureSoak(select: Selection): void {
  const selected = select(CYCLES.map(({ name }) => name));
  const notes: string[] = [];
  printRow(COLUMNS);
  printRow(COLUMNS.map(() => '---'));
  for (const cycle of CYCLES.filter(({ name }) => selected.has(name))) {
    const { quarters, groupsCpuMs } = runInNewProcess(cycle);
    printRow(formatCells(cycle, quarters));
    if (groupsCpuMs !== undefined) {
      notes.push(`groups() with ${cycle.count} groups: ${groupsCpuMs.toFixed(0)} ms of CPU time`);
    }
  }
  for (const note of notes) printLine(`\n${note}`);
}

function runInNewProcess({ name }: Cycle): SoakResult {
  const args = ['--expose-gc', '-r', 'ts-node/register', join(__dirname, 'cycle-process.ts'), name];
  return JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' }));
}

function formatCells({ name, count, keeps }: Cycle, quarters: readonly Quarter[]): string[] {
  const [, second, third, last] = quarters;
  if (!second || !third || !last) throw new Error(`'${name}' did not report four quarters`);
  const cpuRatio = last.cpuMsPerCycle / second.cpuMsPerCycle;
  const heapGrowthBytes = last.heapBytes - third.heapBytes;
  const missed: string[] = [];
  if (cpuRatio > MAX_CPU_RATIO) missed.push('CPU');
  if (keeps === undefined && heapGrowthBytes > MAX_HEAP_GROWTH_BYTES) missed.push('heap');
  return [
    keeps === undefined ? name : `${name} (keeps ${keeps})`,
    String(count),
    quarters.map(({ cpuMsPerCycle }) => cpuMsPerCycle.toFixed(2)).join(', '),
    cpuRatio.toFixed(2),
    quarters.map(({ heapBytes }) => (heapBytes / MIB).toFixed(1)).join(', '),
    quarters.map(({ bufferBytes }) => (bufferBytes / MIB).toFixed(1)).join(', '),
    missed.length === 0 ? 'met' : `NOT MET: ${missed.join(', ')}`,
  ];
}

function printRow(cells: readonly string[]): void {
  printLine(`| ${cells.join(' | ')} |`);
}
