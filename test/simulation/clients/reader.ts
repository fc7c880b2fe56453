/** Reads a partition with Fetch requests without a session. */
import type { Channel } from '../../../src/client/channel';
import { Fetch, ListOffsets } from '../../../src/protocol/apis';
import { hasValidCrc } from '../../../src/protocol/records/batch';
import { batchPositions } from '../../../src/protocol/records/batches';
import { readAllRecords } from '../../../src/protocol/records/record';
import { type ReadRecord, shortValue, Violation } from '../world/history';
import { type ClusterView, expectNoError } from './cluster-view';

/**
 * The last version in which only leaders respond (KIP-392). A lagging replica would not know the
 * offset.
 */
const FETCH_VERSION = 10;
const LIST_OFFSETS_VERSION = 5;
const LATEST = -1n;

export interface ReadOptions {
  readonly maxWaitMs: number;
  readonly maxBytes: number;
}

/** Returns the records from `offset` on that one Fetch from the leader returns. */
export async function readFrom(
  cluster: ClusterView,
  topic: string,
  partition: number,
  offset: number,
  options: ReadOptions,
): Promise<readonly ReadRecord[]> {
  return recordsIn(await fetchBatches(cluster, topic, partition, offset, options), offset);
}

/** Returns the bytes that one Fetch from the leader returns. */
export async function fetchBatches(
  cluster: ClusterView,
  topic: string,
  partition: number,
  offset: number,
  options: ReadOptions,
): Promise<Buffer | null> {
  const channel = await cluster.leader(topic, partition);
  const currentLeaderEpoch = cluster.leaderEpoch(topic, partition);
  const wanted = { partition, currentLeaderEpoch, fetchOffset: BigInt(offset) };
  const answer = await channel.request(Fetch, FETCH_VERSION, {
    maxWaitMs: options.maxWaitMs,
    minBytes: 1,
    maxBytes: options.maxBytes,
    isolationLevel: 0,
    topics: [{ topic, partitions: [{ ...wanted, partitionMaxBytes: options.maxBytes }] }],
    forgottenTopicsData: [],
  });
  expectNoError(answer.errorCode, 'Fetch');
  const result = answer.responses[0]?.partitions[0];
  if (result === undefined) return null;
  expectNoError(result.errorCode, `Fetch of ${topic}-${partition} from ${offset}`);
  return result.records;
}

/** Returns the offset after the last record that consumers can read. */
export async function endOffset(
  channel: Channel,
  topic: string,
  partition: number,
): Promise<number> {
  const answer = await channel.request(ListOffsets, LIST_OFFSETS_VERSION, {
    replicaId: -1,
    isolationLevel: 0,
    topics: [{ name: topic, partitions: [{ partitionIndex: partition, timestamp: LATEST }] }],
  });
  const result = answer.topics[0]?.partitions[0];
  if (result === undefined) throw new Error('ListOffsets returned no result for the partition');
  expectNoError(result.errorCode, 'ListOffsets');
  return result.offset;
}

/** Decodes the batches of a response. Like clients, it skips records before `offset`. */
function recordsIn(records: Buffer | null, offset: number): ReadRecord[] {
  if (records === null) return [];
  const found: ReadRecord[] = [];
  for (const position of batchPositions(records)) {
    if (!hasValidCrc(records, position)) throw new Violation('Fetch returned a corrupt batch');
    for (const record of readAllRecords(records, position)) {
      if (record.offset < offset) continue;
      found.push({ offset: record.offset, value: shortValue(record.value?.toString() ?? '') });
    }
  }
  return found;
}
