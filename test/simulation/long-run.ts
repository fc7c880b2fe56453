/**
 * Runs three nodes with little load for days of simulated time. Their memory and the metadata log
 * must not grow.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { ZERO_UUID } from '../../src/base/ids';
import { CreateTopics } from '../../src/protocol/apis/create-topics';
import { DeleteTopics } from '../../src/protocol/apis/delete-topics';
import { Produce } from '../../src/protocol/apis/produce';
import { Errors } from '../../src/protocol/errors';
import { buildBatch } from '../../src/protocol/records/builder';
import { BrokerCluster } from '../support/broker-cluster';
import { expectNoError } from './clients/cluster-view';

export interface LongRunSample {
  readonly day: number;
  /** The heap of the process after garbage collection. */
  readonly heapBytes: number;
  /** The size of the largest metadata log directory of all nodes. */
  readonly metadataBytes: number;
  readonly checkpoints: number;
  /** The log start offset of the metadata log on the active controller. */
  readonly startOffset: number;
  readonly endOffset: number;
  readonly cpuSeconds: number;
}

/**
 * The tolerance for random changes of the heap. A leak that grows by the hour exceeds it within a
 * day.
 */
const HEAP_SLACK_BYTES = 24 * 2 ** 20;

/** Returns what has grown since the first sample, or undefined. */
export function growth(first: LongRunSample, later: LongRunSample): string | undefined {
  if (later.heapBytes > first.heapBytes + HEAP_SLACK_BYTES) return 'the heap has grown';
  if (later.metadataBytes > METADATA_BYTES) return 'the metadata log has grown';
  if (later.startOffset <= first.startOffset) return 'no snapshot has truncated the metadata log';
  return undefined;
}

const MINUTE_MS = 60_000;
const METADATA_DIR = '/data/__cluster_metadata-0';
const RETENTION_BYTES = 32 * 1024;
/**
 * Small values, so that old records are deleted. By default a segment has a gigabyte or a week of
 * records.
 */
const SETTINGS = {
  'internal.metadata.log.segment.bytes': String(RETENTION_BYTES / 4),
  'metadata.max.retention.bytes': String(RETENTION_BYTES),
};
/** The retained data, the active segment, snapshots, and files that wait for deletion. */
const METADATA_BYTES = 2 * RETENTION_BYTES;
const MINUTES_BETWEEN_TOPICS = 10;

/**
 * Writes one record per minute, and creates and deletes a topic every ten minutes. Takes samples
 * after the first hour and at the end of each day. `onSample` gets each sample immediately.
 */
export async function longRun(
  days: number,
  onSample: (sample: LongRunSample) => void,
): Promise<readonly LongRunSample[]> {
  setFlagsFromString('--expose_gc');
  const collectGarbage = runInNewContext('gc') as () => void;
  const role = 'broker,controller' as const;
  const cluster = await BrokerCluster.start({ roles: [role, role, role], settings: SETTINGS });
  await createTopic(cluster, 'light', 3);
  const samples: LongRunSample[] = [];
  const sample = (day: number): void => {
    // Do not keep the log lines, because they would use memory.
    cluster.lines.length = 0;
    collectGarbage();
    const { user, system } = process.cpuUsage();
    const taken = {
      day,
      heapBytes: process.memoryUsage().heapUsed,
      ...metadataOf(cluster),
      cpuSeconds: Math.round((user + system) / 1e6),
    };
    samples.push(taken);
    onSample(taken);
  };
  const hours = days * 24;
  for (let hour = 0; hour < hours; hour += 1) {
    // In the first hour, codecs and caches are filled, and the first checkpoint is written.
    if (hour === 1 || (hour > 0 && hour % 24 === 0)) sample(hour / 24);
    for (let minute = 0; minute < 60; minute += 1) {
      await produce(cluster, minute % 3);
      if (minute % MINUTES_BETWEEN_TOPICS === 0)
        await createAndDeleteTopic(cluster, `${hour}-${minute}`);
      await cluster.advance(MINUTE_MS);
    }
  }
  sample(days);
  return samples;
}

async function createAndDeleteTopic(cluster: BrokerCluster, name: string): Promise<void> {
  await createTopic(cluster, name, 1);
  const answer = await cluster.ask(2, DeleteTopics, {
    topics: [{ name, topicId: ZERO_UUID }],
    topicNames: [],
    timeoutMs: 30_000,
  });
  expectNoError(answer.responses[0]?.errorCode ?? Errors.UNKNOWN_SERVER_ERROR, 'DeleteTopics');
}

async function createTopic(cluster: BrokerCluster, name: string, partitions: number) {
  const topic = { name, numPartitions: partitions, replicationFactor: 3 };
  const answer = await cluster.ask(1, CreateTopics, {
    topics: [{ ...topic, assignments: [], configs: [] }],
    timeoutMs: 30_000,
  });
  expectNoError(answer.topics[0]?.errorCode ?? Errors.UNKNOWN_SERVER_ERROR, 'CreateTopics');
}

function metadataOf(cluster: BrokerCluster) {
  const dirs = cluster.ids.map((id) => cluster.filesOf(id, METADATA_DIR));
  const sizes = dirs.map((files) => files.reduce((sum, { bytes }) => sum + bytes, 0));
  const { startOffset, endOffset } = cluster.activeController.quorum.raftClient;
  return {
    metadataBytes: Math.max(...sizes),
    checkpoints: Math.max(
      ...dirs.map((files) => files.filter(({ name }) => name.endsWith('.checkpoint')).length),
    ),
    startOffset,
    endOffset,
  };
}

async function produce(cluster: BrokerCluster, index: number): Promise<void> {
  const topic = cluster.broker(1).quorum.metadata.image.topicByName('light');
  const leader = topic?.partitions.get(index)?.leader;
  if (topic === undefined || leader === undefined) throw new Error('the topic has no leader');
  const records = buildBatch([{ timestamp: 0, value: 'little' }], {});
  const answer = await cluster.ask(leader, Produce, {
    acks: -1,
    timeoutMs: 30_000,
    topicData: [{ name: topic.name, topicId: topic.id, partitionData: [{ index, records }] }],
  });
  const { errorCode } = answer.responses[0]?.partitionResponses[0] ?? {};
  expectNoError(errorCode ?? Errors.UNKNOWN_SERVER_ERROR, 'Produce');
}
