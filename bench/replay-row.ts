/** Measures how much a consumer that reads old records from disk delays a producer. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { batchOf, fetchErrorAt, fetchFrame, produceErrorAt, produceFrame } from './frames';
import type { JobReport } from './job';
import type { LoadProcess } from './load';
import { diskReadBytes } from './resource-usage';
import type { Figure, Row } from './rows';
import type { Target } from './targets';
import { Backlog, withTopic } from './topics';

const KIB = 1024;
const REPLAYED_BYTES = 3e9;
/** The system may keep a few pages, for example those that a socket still uses. */
const MIN_SHARE_FROM_DISK = 0.98;
/** A JVM optimizes a method after about 15,000 calls, and one replay has only 3,000 fetches. */
const WARM_UP_FETCHES = 200_000;
const TMPFS = 0x01021994;

/** With these arguments, GNU dd removes a file from the page cache. That needs no root. */
const evicting = (file: string): string[] => [`if=${file}`, 'iflag=nocache', 'count=0'];

/** The producer runs in `second`, so that it never waits for the consumer's process. */
export function replayRow(second: LoadProcess): Row {
  const backlog = new Backlog({
    batch: batchOf(KIB, 64 * KIB),
    partitions: 1,
    bytes: REPLAYED_BYTES,
    fetchBytes: 1024 * KIB,
  });
  return {
    name: 'one node: a producer of single records while a consumer replays 3 GB from disk',
    goals: { replay: 1, p50: 1, p99: 1 },
    missing,
    prepare: async (target, load) => {
      await backlog.fill(target, load);
      await withTopic(target, async (topic) => {
        const producer = producerOf(target, topic);
        await second.run({ ...producer, seconds: 1, requests: 10 });
        const fetches = { frames: [fetchFrame(topic, 0, 0, KIB)], errorAt: fetchErrorAt(topic) };
        await Promise.all([
          second.run({ ...producer, seconds: 600 }),
          load
            .run({ ...producer, ...fetches, seconds: 600, requests: WARM_UP_FETCHES })
            .finally(() => second.finish()),
        ]);
      });
    },
    run: async (target, load) => {
      const { port, pids } = target;
      const consumer = backlog.consumers();
      for (const file of backlog.files(target)) {
        execFileSync('dd', evicting(file), { stdio: 'pipe' });
      }
      return withTopic(target, async (topic) => {
        const producer = producerOf(target, topic);
        // The first request for a new topic opens files.
        await second.run({ ...producer, seconds: 1, requests: 10 });
        const alone = await second.run({ ...producer, seconds: 1 });
        const before = diskReadBytes(pids);
        const [beside, replay] = await Promise.all([
          second.run({ ...producer, seconds: 600 }),
          load
            .run({ ...consumer, port, seconds: 600, requests: consumer.frames.length })
            .finally(() => second.finish()),
        ]);
        const bytes = replay.requests * backlog.responseBytes;
        const fromDisk = diskReadBytes(pids) - before;
        if (fromDisk < MIN_SHARE_FROM_DISK * bytes) {
          throw new Error(`${target.name} read only ${fromDisk} of ${bytes} bytes from the disk`);
        }
        const value = bytes / 1e6 / replay.seconds;
        return [
          { name: 'replay', unit: 'MB/s', value, isBetterWhen: 'more' },
          ...latencies(beside, ''),
          { name: 'produced', unit: 'records/s', value: rateOf(beside), isBetterWhen: 'more' },
          ...latencies(alone, ' alone'),
          { name: 'from disk', unit: 'MB', value: fromDisk / 1e6 },
        ];
      });
    },
  };
}

/** It waits for each response, so its p99 shows what most requests wait for, not rare pauses. */
const producerOf = ({ port }: Target, topic: string) => ({
  ...{ port, connections: 1, depth: 1 },
  frames: [produceFrame(topic, 0, -1, batchOf(100, 1))],
  errorAt: produceErrorAt(topic),
});

const rateOf = ({ requests, seconds }: JobReport): number => requests / seconds;

const latencies = ({ latency }: JobReport, suffix: string): Figure[] =>
  (['p50', 'p99', 'p999'] as const).map((share) => ({
    name: share + suffix,
    unit: 'ms',
    value: latency[share],
    isBetterWhen: 'less',
  }));

function missing(): string | undefined {
  if (!existsSync('/proc/self/io')) return 'this system does not count the reads from its disk';
  if (statfsSync(tmpdir()).type === TMPFS) return `${tmpdir()} is in memory; set TMPDIR`;
  const { status } = spawnSync('dd', evicting(__filename));
  return status === 0 ? undefined : 'it needs GNU dd to remove files from the page cache';
}
