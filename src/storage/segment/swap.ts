/**
 * Replaces old segments with a compacted one on disk, with Kafka's file names. The new
 * files are written as `.cleaned`. When all of them have been renamed to `.swap`, the swap is
 * decided: after a crash, the next startup finishes it with the same steps.
 */
import type { Offset } from '../../base/ids';
import type { Disk } from '../../platform/platform';
import {
  type FileState,
  type FileStates,
  SEGMENT_SUFFIXES,
  type SegmentSuffix,
  segmentPath,
} from '../files/names';

export interface Swap {
  /** The partition's directory. */
  readonly dir: string;
  readonly baseOffset: Offset;
  /** The offset after the last batch of the new segment. */
  readonly endOffset: Offset;
  /** The base offsets of the old segments, ascending. */
  readonly replaced: readonly Offset[];
  readonly deleteSegment: (baseOffset: Offset) => void;
  /** The new files have other names now. */
  readonly renamed?: (states: FileStates) => void;
}

/**
 * The caller must sync the directory after each step, because a power loss can keep any part of the
 * changes since the last sync.
 */
export function* swapSteps(disk: Disk, swap: Swap): Generator<void, void> {
  const rename = (suffix: SegmentSuffix, from: FileState, to: FileState): void => {
    const path = segmentPath(swap.dir, swap.baseOffset, suffix);
    if (disk.exists(path + from)) disk.rename(path + from, path + to);
  };
  for (const suffix of SEGMENT_SUFFIXES) rename(suffix, '.cleaned', '.swap');
  swap.renamed?.({ data: '.swap', indexes: '.swap' });
  yield;
  for (const baseOffset of swap.replaced) {
    swap.deleteSegment(baseOffset);
    // Recovery cannot know that the segments after the last new batch belong to the swap. They are
    // deleted one by one, so that a value never outlives the tombstone that deleted it.
    if (baseOffset >= swap.endOffset || baseOffset === swap.replaced.at(-1)) yield;
  }
  // The data file is renamed first. While it is `.swap`, recovery treats plain indexes as old ones.
  rename('.log', '.swap', '');
  swap.renamed?.({ data: '', indexes: '.swap' });
  yield;
  for (const suffix of SEGMENT_SUFFIXES) rename(suffix, '.swap', '');
  swap.renamed?.({ data: '', indexes: '' });
  yield;
}
