/** Reads the headers of batches that are about to be appended, before anything changes. */
import type { Offset } from '../../base/ids';
import { Errors } from '../../protocol/errors';
import * as batch from '../../protocol/records/batch';
import { batchSizeAt } from '../../protocol/records/batches';
import { OffsetsOutOfOrderError } from '../errors';
import type { ProducerAppendInfo } from '../producers/append-info';
import type { BatchMetadata } from '../producers/state-manager';
import * as header from '../segment/batch-header';
import type { AppendResult } from './types';

export interface AppendInfo {
  readonly baseOffset: Offset;
  /** Inclusive. */
  readonly lastOffset: Offset;
  /** -1 if no record has a timestamp. */
  readonly maxTimestamp: number;
}

/**
 * For validated batches. Returns the offsets that they get if the first one gets `baseOffset`. If
 * they must not be appended, because of a duplicate or a rejection, returns the append's result.
 */
export function analyzeAsLeader(
  bytes: Buffer,
  baseOffset: Offset,
  producers: ProducerAppendInfo,
): AppendInfo | AppendResult {
  let maxTimestamp = batch.NO_TIMESTAMP;
  let nextOffset = baseOffset;
  for (let at = 0; at < bytes.length; at += batch.sizeInBytes(bytes, at)) {
    if (batch.hasProducerId(bytes, at)) {
      const problem = producers.add(bytes, at, nextOffset);
      if (problem?.outcome === 'duplicate') return duplicateResult(problem.batch);
      if (problem !== undefined) return problem;
    }
    maxTimestamp = Math.max(maxTimestamp, batch.maxTimestamp(bytes, at));
    nextOffset += batch.lastOffsetDelta(bytes, at) + 1;
  }
  return { baseOffset, lastOffset: nextOffset - 1, maxTimestamp };
}

function duplicateResult({ lastOffset, offsetDelta, timestamp }: BatchMetadata): AppendResult {
  const baseOffset = lastOffset - offsetDelta;
  return { outcome: 'duplicate', baseOffset, lastOffset, maxTimestamp: timestamp };
}

/** Writes base offsets and leader epoch into the batches. The CRC does not cover these fields. */
export function assignOffsets(bytes: Buffer, baseOffset: Offset, leaderEpoch: number): void {
  let nextOffset = baseOffset;
  for (let at = 0; at < bytes.length; at += batch.sizeInBytes(bytes, at)) {
    batch.setBaseOffset(bytes, at, nextOffset);
    batch.setLeaderEpoch(bytes, at, leaderEpoch);
    nextOffset += batch.lastOffsetDelta(bytes, at) + 1;
  }
}

/** Throws OffsetsOutOfOrderError unless the batches are complete and continue at `endOffset`. */
export function analyzeAsFollower(
  bytes: Buffer,
  endOffset: Offset,
  producers: ProducerAppendInfo,
): AppendInfo {
  let maxTimestamp = batch.NO_TIMESTAMP;
  let nextOffset = endOffset;
  for (let at = 0; at < bytes.length; ) {
    const size = batchSizeAt(bytes, at, bytes.length);
    const baseOffset = size > 0 ? batch.baseOffset(bytes, at) : -1;
    if (baseOffset < nextOffset) {
      const found = size > 0 ? `offset ${baseOffset}` : 'an incomplete batch';
      throw new OffsetsOutOfOrderError(
        `expected a batch from offset ${nextOffset} on, but found ${found} at position ${at}`,
      );
    }
    if (header.hasProducerId(bytes, at)) producers.add(bytes, at, baseOffset);
    maxTimestamp = Math.max(maxTimestamp, header.maxTimestamp(bytes, at));
    nextOffset = header.lastOffset(bytes, at) + 1;
    at += size;
  }
  return { baseOffset: batch.baseOffset(bytes, 0), lastOffset: nextOffset - 1, maxTimestamp };
}

/** The rejection of batches that do not fit into a segment. */
export const recordListTooLarge = (size: number, segmentBytes: number): AppendResult => ({
  outcome: 'rejected',
  errorCode: Errors.RECORD_LIST_TOO_LARGE,
  message:
    `${size} bytes of records do not fit into a segment of ${segmentBytes} bytes. ` +
    'Send smaller batches, or raise segment.bytes of the topic.',
});
