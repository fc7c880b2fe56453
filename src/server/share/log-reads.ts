/** The log reads of a share partition: finds batch boundaries and a group's start offset. */
import { groupBy } from '../../base/group-by';
import type { Offset } from '../../base/ids';
import { isoDurationMs } from '../../base/iso-duration';
import type { Clock, Offload } from '../../platform/platform';
import { Errors } from '../../protocol/errors';
import { isTransactional, magic, producerId } from '../../protocol/records/batch';
import {
  CodecUnavailableError,
  CorruptRecordError,
} from '../../protocol/records/corrupt-record-error';
import type { Partition } from '../../replication/partition/partition';
import { ok, type Result, rejected } from '../../replication/partition/reads';
import type { LogSpan } from '../../share/share-partition';
import {
  type AbortedTransaction,
  EARLIEST_TIMESTAMP,
  LATEST_TIMESTAMP,
  type Log,
} from '../../storage/log/log';
import { findRecordTask } from '../../storage/log/read';
import type { BatchIterator } from '../../storage/segment/batch-iterator';

/** Reading this many headers takes about a millisecond if the batches are small. */
const MAX_BATCHES = 2000;
/** How many offsets after the wanted ones are searched for a record that is not skipped. */
const LOOK_AHEAD = 100_000;

export interface SpanRequest {
  readonly from: Offset;
  /** The spans end with the batch that has this offset, unless all of them are skipped. */
  readonly lastWanted: Offset;
  /** Exclusive. It must be above `from`. */
  readonly until: Offset;
  readonly maxBytes: number;
  readonly atLeastOneBatch: boolean;
  readonly isReadCommitted: boolean;
}

/**
 * Describes the log from `from` on, without holes, and reads only the headers of batches for that.
 * The batches are in one segment. Throws StorageError or CorruptLogError.
 */
export function readSpans(log: Log, request: SpanRequest): readonly LogSpan[] {
  const { from, lastWanted, until, maxBytes } = request;
  // With `maxBytes`, the log would look for a batch that is 50 MiB ahead, perhaps on the disk.
  const first = log.read(from, { until, maxBytes: 0, atLeastOneBatch: true });
  first?.slice?.release();
  if (first === undefined || (first.sizeInBytes > maxBytes && !request.atLeastOneBatch)) return [];
  if (first.sizeInBytes === 0) return [skipped(from, until)];
  const end = Math.max(first.nextOffset, Math.min(until, lastWanted + LOOK_AHEAD));
  const { segments } = log;
  const spans: LogSpan[] = [];
  const aborted = request.isReadCommitted ? abortedByProducer(log, from, end) : NONE;
  try {
    const batches = segments.at(segments.indexOf(first.baseOffset)).batchesFrom(first.baseOffset);
    let hasRecords = false;
    let bytes = 0;
    for (let next = from; spans.length < MAX_BATCHES && batches.next(); ) {
      const { baseOffset, lastOffset } = batches;
      if (lastOffset < next) continue;
      bytes += batches.size;
      if (lastOffset >= until || baseOffset >= end || (bytes > maxBytes && spans.length > 0)) break;
      // The header of a compressed batch in an old format does not tell where the batch starts.
      if (baseOffset > next && magic(batches.header, 0) >= 2) {
        spans.push(skipped(next, baseOffset));
        next = baseOffset;
      }
      const isSkipped = aborted.size > 0 && isAborted(batches, aborted);
      spans.push({ firstOffset: next, lastOffset, isSkipped });
      hasRecords ||= !isSkipped;
      if (hasRecords && lastOffset >= lastWanted) break;
      next = lastOffset + 1;
    }
  } catch (error) {
    throw log.dir.toStorageError(`reading ${log.path}`, error);
  }
  return spans;
}

const skipped = (firstOffset: Offset, until: Offset): LogSpan => ({
  firstOffset,
  lastOffset: until - 1,
  isSkipped: true,
});

/** The transactions of each producer, with the earliest at the end. */
type Aborted = ReadonlyMap<number, AbortedTransaction[]>;
const NONE: Aborted = new Map();

function abortedByProducer(log: Log, from: Offset, until: Offset): Aborted {
  const all = [...log.abortedTransactions(from, until)].reverse();
  return groupBy(all, (transaction) => transaction.producerId);
}

/** Markers are not skipped: as in Kafka, a member acquires them and reports them as gaps. */
function isAborted({ header, baseOffset, isControl, hasProducerId }: BatchIterator, all: Aborted) {
  if (!hasProducerId || isControl || !isTransactional(header, 0)) return false;
  const ofProducer = all.get(producerId(header, 0)) ?? [];
  while ((ofProducer.at(-1)?.lastOffset ?? Infinity) < baseOffset) ofProducer.pop();
  return (ofProducer.at(-1)?.firstOffset ?? Infinity) <= baseOffset;
}

/** Applies `share.auto.offset.reset`. Without a recent enough record, it returns the log end. */
export async function chooseStartOffset(
  partition: Partition,
  offsetReset: string,
  { clock, offload }: { readonly clock: Clock; readonly offload: Offload },
): Promise<Result<Offset>> {
  let timestamp = offsetReset === 'earliest' ? EARLIEST_TIMESTAMP : LATEST_TIMESTAMP;
  const durationMs = isoDurationMs(offsetReset.replace('by_duration:', ''));
  if (durationMs !== undefined) timestamp = Math.max(0, clock.wallMs() - durationMs);
  const expected = { leaderEpoch: -1, isLeaderRequired: true };
  let unsearched: Offset | undefined;
  try {
    const found = partition.offsetForTimestamp(timestamp, 'high-watermark', expected);
    if (found.kind === 'rejected') return found;
    if (found.value?.unfinished === undefined) {
      return ok(found.value?.offset ?? partition.highWatermark);
    }
    unsearched = found.value.offset;
    const record = await offload.run(findRecordTask, found.value.unfinished);
    return ok(typeof record === 'object' ? record.offset : unsearched);
  } catch (error) {
    // Errors lose their class between threads. Whatever failed there, the group can start with the
    // first record of the batch, and so misses none.
    if (unsearched !== undefined) return ok(unsearched);
    if (error instanceof CodecUnavailableError) {
      return rejected(Errors.UNSUPPORTED_COMPRESSION_TYPE, error.message);
    }
    if (!(error instanceof CorruptRecordError)) throw error;
    return rejected(Errors.CORRUPT_MESSAGE, '');
  }
}
