/** The scaling curves: what grows in each of them, and the load at each point. */

import { classicGroup } from '../classic-group';
import { batchOf, fetchErrorAt, fetchFrame, produceErrorAt, produceFrame } from '../frames';
import type { Job } from '../job';
import type { LoadProcess } from '../load';
import { heartbeatLoad } from '../small-requests';
import type { Target } from '../targets';
import { waitForLeader } from '../topics';

const KIB = 1024;
const MIB = 1024 * KIB;
/** Kafka rejects requests that create much more at once. */
const MAX_PARTITIONS_PER_TOPIC = 1000;

export interface PointLoad {
  readonly job: Pick<Job, 'connections' | 'depth' | 'frames' | 'errorAt'>;
  /** How much of the curve's unit one request is worth. Default: 1. */
  readonly unitsPerRequest?: number;
  /** The topic to delete after the measurement. */
  readonly topic?: string;
}

export interface Curve {
  /** The name of the chart's file. */
  readonly name: string;
  readonly title: string;
  /** What `points` count. */
  readonly axis: string;
  readonly unit: 'requests/s' | 'MB/s';
  readonly points: readonly number[];
  /** The load writes so much that each round needs a new topic. Otherwise the disk is the limit. */
  readonly fillsDisk?: boolean;
  prepare(point: number, target: Target, load: LoadProcess): Promise<PointLoad>;
}

const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index);

async function createTopic(
  target: Target,
  topic: string,
  numPartitions: number,
  settings: Record<string, number> = {},
): Promise<void> {
  const configEntries = Object.entries({ 'file.delete.delay.ms': 0, ...settings }).map(
    ([name, value]) => ({ name, value: `${value}` }),
  );
  await target.admin.createTopics({
    topics: [{ topic, numPartitions, configEntries }],
    timeout: 30_000,
    waitForLeaders: false,
  });
  await waitForLeader(target, topic);
}

const produceLoad = (topic: string, partitions: number, batch: Buffer) => ({
  frames: upTo(partitions).map((index) => produceFrame(topic, index, -1, batch)),
  errorAt: produceErrorAt(topic),
});

let batchTopics = 0;

export const CURVES: readonly Curve[] = [
  {
    name: 'connections',
    title: 'Produce, one record of 100 B per request',
    axis: 'connections',
    unit: 'requests/s',
    points: [1, 10, 100, 1000, 5000],
    async prepare(connections, target) {
      const topic = `connections-${connections}`;
      await createTopic(target, topic, 4);
      return { topic, job: { connections, depth: 1, ...produceLoad(topic, 4, batchOf(100, 1)) } };
    },
  },
  {
    name: 'batches',
    title: 'Produce, 4 connections with 2 requests in flight each',
    axis: 'bytes per batch',
    unit: 'MB/s',
    points: [100, KIB, 16 * KIB, 128 * KIB, MIB, 4 * MIB],
    fillsDisk: true,
    async prepare(bytes, target) {
      const topic = `batches-${batchTopics++}`;
      await createTopic(target, topic, 4, { 'max.message.bytes': 5 * MIB });
      // The headers of a batch and a record take about 70 bytes.
      const batch = batchOf(Math.min(bytes - 70, KIB), bytes);
      const job = { connections: 4, depth: 2, ...produceLoad(topic, 4, batch) };
      return { topic, job, unitsPerRequest: batch.length / 1e6 };
    },
  },
  {
    name: 'members',
    title: 'Heartbeats of one classic group, one connection per member',
    axis: 'members',
    unit: 'requests/s',
    points: [1, 10, 100, 500, 2000],
    async prepare(size, { port }) {
      const members = await classicGroup(port, `members-${size}`, size);
      return { job: { connections: size, depth: 1, ...heartbeatLoad(members) } };
    },
  },
  {
    name: 'segments',
    title: 'Fetches of 64 KiB that jump between old segments in the page cache',
    axis: 'segments of 1 MiB',
    unit: 'MB/s',
    points: [1, 10, 100, 1500],
    async prepare(segments, target, load) {
      const topic = `segments-${segments}`;
      await createTopic(target, topic, 1, { 'segment.bytes': MIB });
      const batch = batchOf(63 * KIB, 1);
      const perSegment = Math.floor(MIB / batch.length);
      const requests = (segments + 1) * perSegment;
      const { port } = target;
      await load.run({
        port,
        connections: 1,
        depth: 2,
        seconds: 300,
        requests,
        ...produceLoad(topic, 1, batch),
      });
      const frames = upTo(perSegment).flatMap((offset) =>
        upTo(segments).map((segment) =>
          fetchFrame(topic, 0, segment * perSegment + offset, batch.length),
        ),
      );
      const job = { connections: 4, depth: 2, frames, errorAt: fetchErrorAt(topic) };
      return { topic, job, unitsPerRequest: batch.length / 1e6 };
    },
  },
  // The last curve, because its topics stay: each point adds to those of the previous one.
  {
    name: 'partitions',
    title: 'Produce to all partitions in turn, one record of 100 B per request, 32 connections',
    axis: 'partitions',
    unit: 'requests/s',
    points: [1, 10, 100, 1000, 10_000],
    async prepare(partitions, target) {
      const existing = await target.admin.listTopics();
      const size = Math.min(partitions, MAX_PARTITIONS_PER_TOPIC);
      const topicOf = (index: number): string => `partitions-${size}-${index}`;
      const topics = upTo(partitions / size).map(topicOf);
      for (const topic of topics)
        if (!existing.includes(topic)) await createTopic(target, topic, size);
      const frames = topics.flatMap((topic) => produceLoad(topic, size, batchOf(100, 1)).frames);
      return { job: { connections: 32, depth: 1, frames, errorAt: produceErrorAt(topicOf(0)) } };
    },
  },
];
