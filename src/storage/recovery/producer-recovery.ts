/** Rebuilds the producer state of a log from the latest snapshot and the batches after it. */

import type { Offset } from '../../base/ids';
import { clientWallMs } from '../../platform/platform';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import type { StorageContext } from '../context';
import { CorruptLogError } from '../errors';
import { ProducerAppendInfo } from '../producers/append-info';
import type { ProducerSnapshots } from '../producers/snapshots';
import { isExpired, type ProducerStateManager } from '../producers/state-manager';
import type { BatchIterator } from '../segment/batch-iterator';
import type { LogSegment } from '../segment/segment';
import type { LogSegments } from '../segment/segments';

/** How many bytes to process between two yields. */
const CHUNK_BYTES = 1024 * 1024;

/**
 * Makes `producers` the state at `endOffset`. Removes the snapshots outside [startOffset,
 * endOffset] and corrupt ones. Kafka also removes the one at the start offset, and so loses
 * producers whose records were all deleted. Yields the number of bytes it has processed since the
 * last time.
 */
export function* rebuildProducerState(
  context: StorageContext,
  segments: readonly LogSegment[],
  snapshots: ProducerSnapshots,
  producers: ProducerStateManager,
  startOffset: Offset,
  endOffset: Offset,
): Generator<number, void> {
  snapshots.removeWhere((offset) => offset > endOffset || offset < startOffset);
  loadLatestSnapshot(context, snapshots, producers, startOffset);
  for (const [index, segment] of segments.entries()) {
    const next = segments[index + 1]?.baseOffset ?? Number.POSITIVE_INFINITY;
    if (next <= producers.endOffset || segment.baseOffset >= endOffset) continue;
    try {
      yield* addSegment(segment, producers, endOffset);
    } catch (error) {
      if (!(error instanceof CorruptLogError)) throw error;
      // Continue with the next segment. Reads of the corrupt batch will report the error.
      context.log.error('segment is corrupt', { path: segment.data.path, error });
    }
  }
  producers.endOffset = endOffset;
}

/** Makes `producers` the state at `endOffset` after the log was truncated there. */
export function truncateProducers(
  context: StorageContext,
  { list, snapshots }: LogSegments,
  producers: ProducerStateManager,
  startOffset: Offset,
  endOffset: Offset,
): void {
  if (producers.count === 0) {
    // A truncation cannot add producers, so there is nothing to rebuild.
    snapshots.removeWhere((offset) => offset > endOffset);
    producers.clear(endOffset);
    return;
  }
  const rebuilding = rebuildProducerState(
    context,
    list,
    snapshots,
    producers,
    startOffset,
    endOffset,
  );
  while (rebuilding.next().done !== true);
}

function* addSegment(
  segment: LogSegment,
  producers: ProducerStateManager,
  endOffset: Offset,
): Generator<number, void> {
  const batches = segment.batchesFrom(producers.endOffset);
  let unreportedBytes = 0;
  while (batches.next() && batches.baseOffset < endOffset) {
    if (batches.lastOffset >= producers.endOffset) addBatch(segment, batches, producers);
    unreportedBytes += batches.size;
    if (unreportedBytes < CHUNK_BYTES) continue;
    yield unreportedBytes;
    unreportedBytes = 0;
  }
}

function loadLatestSnapshot(
  context: StorageContext,
  snapshots: ProducerSnapshots,
  producers: ProducerStateManager,
  startOffset: Offset,
): void {
  producers.clear(startOffset);
  const now = clientWallMs(context.clock);
  for (let offset = snapshots.latest; offset !== undefined; offset = snapshots.latest) {
    const states = snapshots.read(offset);
    if (states !== undefined) {
      const { producerIdExpirationMs } = context;
      producers.restore(states.filter((state) => !isExpired(state, now, producerIdExpirationMs)));
      producers.endOffset = offset;
      return;
    }
    context.log.warn('producer snapshot is corrupt and was deleted', {
      path: snapshots.pathOf(offset),
    });
    snapshots.remove(offset);
  }
}

function addBatch(
  segment: LogSegment,
  batches: BatchIterator,
  producers: ProducerStateManager,
): void {
  const { baseOffset, lastOffset } = batches;
  if (batches.hasProducerId) {
    const bytes = batches.isControl ? segment.readBatch(batches) : batches.header;
    const info = new ProducerAppendInfo(producers, 'follower');
    try {
      info.add(bytes, 0, baseOffset);
    } catch (error) {
      if (!(error instanceof CorruptRecordError)) throw error;
      throw new CorruptLogError(`the marker at offset ${baseOffset} is corrupt`, { cause: error });
    }
    // The transaction index already has the aborted transactions that this returns.
    info.commit();
  }
  producers.endOffset = lastOffset + 1;
}
