/** Measures restarts and stops with many partitions and with a large log, and `--durable`. */
import { closeSync, ftruncateSync, openSync, readdirSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { type OttlaProcess, startOttla, temporaryDir } from '../compat-tests/support/ottla';
import { TopicClient } from '../compat-tests/support/topic-client';
import { setBaseOffset } from '../src/protocol/records/batch';
import { buildBatch } from '../src/protocol/records/builder';
import { segmentPath } from '../src/storage/files/names';
import { batchOf, produceErrorAt, produceFrame } from './frames';
import { LoadProcess } from './load';
import type { StorageCommand } from './options';
import { cpuSeconds, measureRound, residentMebibytes } from './resource-usage';
import { formatWarmUp, warmUp } from './warm-up';

const MIB = 1024 * 1024;
const PARTITIONS_PER_TOPIC = 500;
const SEGMENTS = 100;
const SPARSE_BATCH_BYTES = 16 * MIB;
const WARM_UP = { periodSeconds: 2, maxSeconds: 30 };

export async function measureStorage({ parts, partitions }: StorageCommand): Promise<void> {
  if (parts.includes('partitions')) await inDir((dir) => manyPartitions(dir, partitions));
  if (parts.includes('large')) {
    for (const batches of [1, 64]) await inDir((dir) => largeLog(dir, batches));
  }
  if (parts.includes('durable')) {
    for (const flags of [[], ['--durable']]) await inDir((dir) => produce(dir, flags));
  }
}

/** The worst case: every partition has new records and producer state at each stop. */
async function manyPartitions(dir: string, partitions: number): Promise<void> {
  printLine(`${partitions} partitions`);
  let ottla = await startOttla(dir);
  const forEachTopic = async (work: (topic: TopicClient) => Promise<void>): Promise<void> => {
    for (let left = partitions; left > 0; left -= PARTITIONS_PER_TOPIC) {
      const count = Math.min(left, PARTITIONS_PER_TOPIC);
      await work(new TopicClient(ottla.bootstrapServers, `many-${left}`, count));
    }
  };
  const write = (baseSequence: number) =>
    forEachTopic((topic) =>
      topic.writeToAll('value', { producerId: 1, producerEpoch: 0, baseSequence }),
    );
  await timed('create', () => forEachTopic((topic) => topic.create()));
  await timed('write to each', () => write(0));
  await ottla.stop('SIGKILL');
  ottla = await restart('restart after SIGKILL', dir);
  await timed('first clean stop', () => ottla.stop());
  ottla = await restart('restart after a clean stop', dir);
  await write(1);
  await timed('clean stop after a write to each', () => ottla.stop());
  ottla = await startOttla(dir);
  await timed('clean stop without writes', () => ottla.stop());
}

async function largeLog(dir: string, batchesPerSegment: number): Promise<void> {
  const gibibytes = (SEGMENTS * batchesPerSegment * SPARSE_BATCH_BYTES) / 1024 / MIB;
  printLine(`one log of ${gibibytes.toFixed(1)} GiB in ${SEGMENTS} segments`);
  const first = await startOttla(dir);
  await new TopicClient(first.bootstrapServers, 'large', 1).create();
  await first.stop();
  writeSparseSegments(join(dir, 'large-0'), batchesPerSegment);
  // This start builds the indexes.
  await (await startOttla(dir)).stop();
  await (await restart('restart after a clean stop', dir)).stop('SIGKILL');
  await (await restart('restart after SIGKILL (checks one segment)', dir)).stop();
}

/** The batches are valid. Their values are zeros, which need no space on the disk. */
function writeSparseSegments(path: string, batchesPerSegment: number): void {
  const record = { timestamp: Date.now(), value: Buffer.alloc(SPARSE_BATCH_BYTES) };
  const batch = buildBatch([record], { leaderEpoch: 0 });
  rmSync(segmentPath(path, 0, '.index'));
  for (let segment = 0; segment < SEGMENTS; segment++) {
    const baseOffset = segment * batchesPerSegment;
    const file = openSync(segmentPath(path, baseOffset, '.log'), 'w');
    for (let at = 0; at < batchesPerSegment; at++) {
      setBaseOffset(batch, 0, baseOffset + at);
      writeSync(file, batch, 0, 128, at * batch.length);
    }
    ftruncateSync(file, batchesPerSegment * batch.length);
    closeSync(file);
  }
}

async function produce(dir: string, flags: readonly string[]): Promise<void> {
  printLine(`produce one record of 100 B with acks=all, ${flags[0] ?? 'default'}`);
  const ottla = await startOttla(dir, flags);
  const load = new LoadProcess();
  try {
    const topic = new TopicClient(ottla.bootstrapServers, 't', 1);
    await topic.create();
    const frames = [produceFrame('t', 0, -1, batchOf(100, 1))];
    const job = { port: topic.port, depth: 1, seconds: 3, frames, errorAt: produceErrorAt('t') };
    for (const connections of [1, 64]) {
      const rate = async (): Promise<number> => {
        const { requests, seconds } = await load.run({ ...job, connections, seconds: 1 });
        return requests / seconds;
      };
      const warmedUp = await warmUp(() => measureRound([ottla.server.pid], rate), WARM_UP);
      const { requests, seconds, latency } = await load.run({ ...job, connections });
      const latencies = `p50 ${latency.p50.toFixed(2)} ms, p99 ${latency.p99.toFixed(2)} ms`;
      row(`${connections} at a time`, `${Math.round(requests / seconds)} requests/s, ${latencies}`);
      row('', formatWarmUp('warm-up', warmedUp));
    }
  } finally {
    load.stop();
    await ottla.stop();
  }
}

async function restart(name: string, dir: string): Promise<OttlaProcess> {
  const ottla = await timed(name, () => startOttla(dir));
  const { pid } = ottla.server;
  const files = readdirSync(`/proc/${pid}/fd`).length;
  const memory = residentMebibytes([pid]).toFixed(0);
  row('', `CPU ${cpuSeconds([pid]).toFixed(2)} s, ${memory} MiB, ${files} open files`);
  return ottla;
}

async function timed<Result>(name: string, work: () => Promise<Result>): Promise<Result> {
  const startedAt = performance.now();
  const result = await work();
  row(name, `${((performance.now() - startedAt) / 1000).toFixed(2)} s`);
  return result;
}

async function inDir(work: (dir: string) => Promise<void>): Promise<void> {
  const dir = temporaryDir();
  try {
    await work(dir.path);
  } finally {
    dir.end();
  }
}

const row = (name: string, text: string): void => printLine(`  ${name.padEnd(44)} ${text}`);

function printLine(line: string): void {
  process.stdout.write(`${line}\n`);
}
