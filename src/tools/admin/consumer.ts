/** Reads one topic without a group, so it commits nothing and disturbs no other consumer. */
import type { Offset } from '../../base/ids';
import type { BatchRecord } from '../../protocol/records/record';
import type { ClusterClient } from './cluster-client';
import { type Fetched, Fetcher } from './fetcher';
import type { Message } from './messages';
import { type OffsetRange, offsetsAt, type Position, partitionsOf } from './partitions';

export interface ConsumeOptions {
  readonly topic: string;
  /** All partitions by default. */
  readonly partition: number | undefined;
  /** A relative position counts from the end. */
  readonly from: Position;
  /** Waits for new records and partitions. Otherwise stops at the initial end offsets. */
  readonly follows: boolean;
  /** Leaves out records of open and aborted transactions. */
  readonly isReadCommitted: boolean;
  /** Called if the next offset no longer exists. Reading continues at the partition's start. */
  readonly lostPosition: (partition: number, offset: Offset) => void;
  /** Called before a record becomes a message. It can throw to stop the reading. */
  readonly check?: (record: BatchRecord) => void;
}

/** A small response can decompress to gigabytes, so it is yielded in parts of about this size. */
const YIELDED_BYTES = 1024 * 1024;

/**
 * Yields the messages of each partition in order. Rejects like `ClusterClient.retry`. A process
 * without a broker must call `prepareZstd()` first.
 */
export async function* consume(
  client: ClusterClient,
  options: ConsumeOptions,
): AsyncGenerator<Message[]> {
  const { follows, isReadCommitted } = options;
  let { from } = options;
  const fetcher = new Fetcher(client, {
    follows,
    isReadCommitted,
    partitions: () => partitionsOf(client, options.topic, options.partition),
    async starts(added) {
      const relativeTo = ({ end }: OffsetRange): Offset => end;
      const starts = await offsetsAt(client, added, from, { relativeTo, isReadCommitted });
      from = { kind: 'earliest' };
      return starts;
    },
    lostPosition: ({ partition }, offset) => options.lostPosition(partition, offset),
  });
  let isIdle = false;
  do {
    const results: Fetched[] = await client.retry(() => fetcher.fetch(isIdle));
    isIdle = results.every(({ records }) => !records?.length);
    for (const result of results) {
      const { partition } = result;
      let messages: Message[] = [];
      let bytes = 0;
      for (const record of fetcher.advance(result)) {
        options.check?.(record);
        const { key, value, headers, offset, timestamp } = record;
        messages.push({ key, value, headers, partition, offset, timestamp });
        bytes += record.sizeInBytes;
        if (bytes < YIELDED_BYTES) continue;
        yield messages;
        [messages, bytes] = [[], 0];
      }
      if (messages.length > 0) yield messages;
    }
    if (isIdle && !follows) await client.retry(() => fetcher.skipFinalGaps());
  } while (!fetcher.isDone);
}
