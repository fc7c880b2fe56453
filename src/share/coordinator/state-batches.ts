/** Merges the ranges of record states that the leaders of a partition have written. */
import type { Offset } from '../../base/ids';
import type { StateBatch } from '../persister';

/**
 * Returns batches in ascending order, without overlaps and without offsets below `startOffset`.
 * Where batches overlap, the higher delivery count wins, and then the higher state. So the order of
 * writes does not matter, and a write may be repeated.
 *
 * `stored` must be an earlier result. `changes` may be in any order and may overlap.
 */
export function mergeBatches(
  stored: readonly StateBatch[],
  changes: readonly StateBatch[],
  startOffset: Offset,
): readonly StateBatch[] {
  if (stored.length === 0 && isMerged(changes, startOffset)) return changes;
  return overlay(stored, withoutOverlaps(changes), startOffset);
}

/** The batches of a leader usually need no merge, and this check is much cheaper than one. */
const isMerged = (batches: readonly StateBatch[], startOffset: Offset): boolean =>
  batches.every((batch, at) => {
    if (batch.firstOffset > batch.lastOffset) return false;
    if (at === 0) return batch.firstOffset >= startOffset;
    const previous = batches[at - 1] as StateBatch;
    const gap = batch.firstOffset - previous.lastOffset - 1;
    return gap > 0 || (gap === 0 && compare(previous, batch) !== 0);
  });

/** A merge sort, so that no order of the batches takes quadratic time. */
function withoutOverlaps(batches: readonly StateBatch[]): readonly StateBatch[] {
  const isInOrder = batches.every(
    ({ firstOffset, lastOffset }, at) =>
      firstOffset <= lastOffset && firstOffset > (batches[at - 1]?.lastOffset ?? -Infinity),
  );
  if (isInOrder) return batches;
  // A single batch is out of order only if it ends before it begins. Then it has no records.
  if (batches.length === 1) return [];
  const half = batches.length >> 1;
  const [left, right] = [batches.slice(0, half), batches.slice(half)];
  return overlay(withoutOverlaps(left), withoutOverlaps(right), -Infinity);
}

/** Both lists are in order and have no overlaps within themselves. */
function overlay(
  left: readonly StateBatch[],
  right: readonly StateBatch[],
  startOffset: Offset,
): StateBatch[] {
  const merged: StateBatch[] = [];
  for (let from = startOffset, leftAt = 0, rightAt = 0; ; ) {
    while ((left[leftAt]?.lastOffset ?? Infinity) < from) leftAt++;
    while ((right[rightAt]?.lastOffset ?? Infinity) < from) rightAt++;
    const one = left[leftAt];
    const other = right[rightAt];
    from = Math.max(from, Math.min(one?.firstOffset ?? Infinity, other?.firstOffset ?? Infinity));
    const winner = winnerOf(covering(one, from), covering(other, from));
    if (winner === undefined) return merged;
    const next = Math.min(nextBoundary(one, from), nextBoundary(other, from));
    const { deliveryState, deliveryCount } = winner;
    const last = merged.at(-1);
    const continuesLast = last?.lastOffset === from - 1 && compare(last, winner) === 0;
    if (continuesLast) merged.pop();
    const firstOffset = continuesLast ? last.firstOffset : from;
    merged.push({ firstOffset, lastOffset: next - 1, deliveryState, deliveryCount });
    from = next;
  }
}

const covering = (batch: StateBatch | undefined, offset: Offset) =>
  batch !== undefined && batch.firstOffset <= offset ? batch : undefined;

/** The first offset above `offset` that enters or leaves the batch. */
function nextBoundary(batch: StateBatch | undefined, offset: Offset): Offset {
  if (batch === undefined) return Infinity;
  return batch.firstOffset > offset ? batch.firstOffset : batch.lastOffset + 1;
}

const winnerOf = (one: StateBatch | undefined, other: StateBatch | undefined) =>
  one === undefined || (other !== undefined && compare(other, one) > 0) ? other : one;

const compare = (one: StateBatch, other: StateBatch): number =>
  one.deliveryCount - other.deliveryCount || one.deliveryState - other.deliveryState;
