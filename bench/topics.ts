/** The topics of the rows. No row leaves data that the system would write during a later one. */
import { closeSync, fsyncSync, openSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { IResourceConfigEntry } from 'kafkajs';
import { recordCount } from '../src/protocol/records/batch';
import { fetchErrorAt, fetchFrame, produceErrorAt, produceFrame } from './frames';
import type { Job } from './job';
import type { LoadProcess } from './load';
import type { Target } from './targets';

export const PARTITIONS = 4;
const SEGMENT_BYTES = 1024 ** 3;
const DELETION_MS = 60_000;

export const upTo = (length: number): number[] => Array.from({ length }, (_, index) => index);
let created = 0;

/**
 * Creates a topic for `body`. Afterwards it deletes the topic, and waits until its files are gone.
 */
export async function withTopic<T>(
  target: Target,
  body: (topic: string) => Promise<T>,
  partitionCount = PARTITIONS,
  configEntries: IResourceConfigEntry[] = [],
): Promise<T> {
  const topic = `bench-${created++}`;
  await createTopic(target, topic, partitionCount, configEntries);
  const result = await body(topic);
  await target.admin.deleteTopics({ topics: [topic] });
  const deadline = performance.now() + DELETION_MS;
  while (partitionDirs(target, topic).length > 0) {
    if (performance.now() > deadline) throw new Error(`${target.name} does not delete ${topic}`);
    await sleep(10);
  }
  return result;
}

/** In a cluster, each node has a replica, and the first node leads all partitions. */
export async function createTopic(
  target: Target,
  topic: string,
  count: number,
  configEntries: IResourceConfigEntry[] = [],
): Promise<void> {
  await target.admin.connect();
  const replicas = target.pids.map((_, index) => index + 1);
  const replicaAssignment = upTo(count).map((partition) => ({ partition, replicas }));
  const placed = replicas.length === 1 ? { numPartitions: count } : { replicaAssignment };
  await target.admin.createTopics({
    topics: [{ topic, configEntries, ...placed }],
    waitForLeaders: true,
  });
  await waitForLeader(target, topic);
}

/**
 * Waits until the leader knows the topic. With Apache Kafka, it may learn of it later than other
 * brokers.
 */
export async function waitForLeader({ admin }: Target, topic: string): Promise<void> {
  for (const attempt of upTo(1000)) {
    try {
      await admin.fetchTopicOffsets(topic);
      return;
    } catch (error) {
      if (attempt === 999) throw error;
      await sleep(50);
    }
  }
}

interface BacklogShape {
  readonly batch: Buffer;
  readonly partitions: number;
  readonly bytes: number;
  /** The most that a consumer wants in one response. */
  readonly fetchBytes: number;
}

/** A topic that is filled once for each broker, and then only read. */
export class Backlog {
  /** The size of the whole batches in a response. Consumers drop a part of a batch after them. */
  readonly responseBytes: number;
  readonly #topic = `backlog-${created++}`;
  readonly #batchesPerFetch: number;
  readonly #fetchesPerPartition: number;

  constructor(readonly shape: BacklogShape) {
    this.#batchesPerFetch = Math.floor(shape.fetchBytes / shape.batch.length);
    this.responseBytes = this.#batchesPerFetch * shape.batch.length;
    this.#fetchesPerPartition = Math.ceil(shape.bytes / shape.partitions / this.responseBytes);
  }

  /** Also waits until the records are on the disk. */
  async fill(target: Target, load: LoadProcess): Promise<void> {
    const [topic, { batch, partitions }] = [this.#topic, this.shape];
    // A response ends with its segment. The prepared fetches need responses of the same size.
    const value = `${SEGMENT_BYTES - (SEGMENT_BYTES % this.responseBytes)}`;
    await createTopic(target, topic, partitions, [{ name: 'segment.bytes', value }]);
    for (const partition of upTo(partitions)) {
      await load.run({
        ...{ port: target.port, connections: 1, depth: 5, seconds: 600 },
        requests: this.#fetchesPerPartition * this.#batchesPerFetch,
        frames: [produceFrame(topic, partition, -1, batch)],
        errorAt: produceErrorAt(topic),
      });
    }
    for (const path of this.files(target)) {
      const file = openSync(path, 'r');
      fsyncSync(file);
      closeSync(file);
    }
  }

  /** The segments and their indexes. */
  files(target: Target): string[] {
    return partitionDirs(target, this.#topic).flatMap((dir) =>
      readdirSync(dir)
        .filter((name) => /\.(log|index|timeindex)$/.test(name))
        .map((name) => join(dir, name)),
    );
  }

  /**
   * One consumer for each partition reads it from its start. Like a real one, it sends a fetch only
   * when it has the response to the one before.
   */
  consumers(): Omit<Job, 'port' | 'seconds'> {
    const [topic, { batch, partitions, fetchBytes }] = [this.#topic, this.shape];
    const step = this.#batchesPerFetch * recordCount(batch, 0);
    const frames = upTo(this.#fetchesPerPartition).flatMap((at) =>
      upTo(partitions).map((partition) => fetchFrame(topic, partition, at * step, fetchBytes)),
    );
    return {
      ...{ connections: partitions, depth: 1, frames, partitionsFrames: true },
      errorAt: fetchErrorAt(topic),
      minResponseBytes: this.responseBytes,
    };
  }
}

export const partitionDirs = ({ logDirs }: Target, topic: string): string[] =>
  logDirs.flatMap((dir) =>
    readdirSync(dir)
      .filter((name) => name.startsWith(`${topic}-`))
      .map((name) => join(dir, name)),
  );
