/** Reads one topic without a group, so it commits nothing and disturbs no other consumer. */
import type { Offset } from '../../base/ids';
import type { BatchRecord } from '../../protocol/records/record';
import type { ClusterClient } from './cluster-client';
import { Fetcher, type FetchResult } from './fetcher';
import type { Message } from './messages';
import { fetchPartitionStates, type Position, resolvePosition } from './partitions';

export interface ConsumeOptions {
  readonly topic: string;
  /** The only partition to read, or undefined for all. */
  readonly partition: number | undefined;
  /** Where to start. A relative position counts from the end. */
  readonly from: Position;
  /** Waits for new records and partitions. Otherwise stops at the initial end offsets. */
  readonly follows: boolean;
  /** Leaves out records of open and aborted transactions. */
  readonly isReadCommitted: boolean;
  /** Called if the next offset no longer exists. Reading continues at the partition's start. */
  readonly onOffsetOutOfRange: (partition: number, offset: Offset) => void;
  /** Called before a record becomes a message. It can throw to stop the reading. */
  readonly checkRecord?: (record: BatchRecord) => void;
}

/** A small response can decompress to gigabytes, so it is yielded in parts of about this size. */
const CHUNK_BYTES = 1024 * 1024;

/** Yields the messages of each partition in order. Retries until the client's timeout. */
export async function* consume(
  client: ClusterClient,
  options: ConsumeOptions,
): AsyncGenerator<Message[]> {
  const fetcher = createFetcher(client, options);
  // Leaders wait only after an empty fetch, so that an idle one does not hold up the others.
  let isIdle = false;
  do {
    const results: FetchResult[] = await client.retry(() => fetcher.fetch({ mayWait: isIdle }));
    isIdle = results.every(({ records }) => !records?.length);
    for (const result of results) {
      yield* toMessageChunks(fetcher.advance(result), result.partition, options);
    }
    if (isIdle && !options.follows) await client.retry(() => fetcher.skipFinalGaps());
  } while (!fetcher.isDone);
}

function createFetcher(client: ClusterClient, options: ConsumeOptions): Fetcher {
  const { isReadCommitted } = options;
  let startPosition = options.from;
  return new Fetcher(client, {
    stopsAtEnd: !options.follows,
    isReadCommitted,
    listPartitions: () => fetchPartitionStates(client, options.topic, options.partition),
    async createCursors(partitions) {
      const cursors = await resolvePosition(client, partitions, startPosition, {
        getOrigin: ({ end }) => end,
        isReadCommitted,
      });
      // Partitions that appear later, or that lose their position, are read from their start.
      startPosition = { kind: 'earliest' };
      return cursors;
    },
    onOffsetOutOfRange: ({ partition }, offset) => options.onOffsetOutOfRange(partition, offset),
  });
}

function* toMessageChunks(
  records: Iterable<BatchRecord>,
  partition: number,
  options: ConsumeOptions,
): Generator<Message[]> {
  let chunk: Message[] = [];
  let chunkBytes = 0;
  for (const record of records) {
    options.checkRecord?.(record);
    const { key, value, headers, offset, timestamp } = record;
    chunk.push({ key, value, headers, partition, offset, timestamp });
    chunkBytes += record.sizeInBytes;
    if (chunkBytes >= CHUNK_BYTES) {
      yield chunk;
      chunk = [];
      chunkBytes = 0;
    }
  }
  if (chunk.length > 0) yield chunk;
}
