/** Validates the acknowledgements in a request. `share-partition.ts` applies them. */
import type { Offset } from '../base/ids';
import { ACKNOWLEDGE_TYPES, type AcknowledgeType } from './record-state';

/** Both offsets are included. */
export interface OffsetRange {
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
}

export const sizeOf = (range: OffsetRange): number => range.lastOffset - range.firstOffset + 1;

export interface Acknowledgement extends OffsetRange {
  readonly type: AcknowledgeType;
}

/** As in a request: one type for the whole range, or one for each offset. */
export interface AcknowledgementBatch {
  readonly firstOffset: bigint;
  readonly lastOffset: bigint;
  readonly acknowledgeTypes: readonly number[];
}

/** Returns ascending ranges with one type each, or undefined for INVALID_REQUEST. */
export function readAcknowledgements(
  batches: readonly AcknowledgementBatch[],
  mayRenew: boolean,
): readonly Acknowledgement[] | undefined {
  const ranges: Acknowledgement[] = [];
  let previous = -1n;
  for (const { firstOffset, lastOffset, acknowledgeTypes: types } of batches) {
    if (firstOffset <= previous || lastOffset < firstOffset) return undefined;
    if (types.length !== 1 && BigInt(types.length) !== lastOffset - firstOffset + 1n) {
      return undefined;
    }
    previous = lastOffset;
    const base = Number(firstOffset);
    for (let from = 0, to = 1; to <= types.length; to++) {
      if (types[to] === types[from]) continue;
      const type = ACKNOWLEDGE_TYPES[types[from] ?? -1];
      if (type === undefined || (type === 'renew' && !mayRenew)) return undefined;
      const last = to === types.length ? Number(lastOffset) : base + to - 1;
      ranges.push({ firstOffset: base + from, lastOffset: last, type });
      from = to;
    }
  }
  return ranges;
}
