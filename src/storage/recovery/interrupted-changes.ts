/**
 * Finishes or undoes the deletions and compactions that were in progress in a partition's directory
 * when the previous process exited. Compaction writes new segments as `.cleaned`, renames them to
 * `.swap` when they are complete, then replaces the old segments.
 */
import type { Offset } from '../../base/ids';
import type { Disk } from '../../platform/platform';
import type { StorageContext } from '../context';
import {
  isTemporaryFile,
  parseSegmentFile,
  type SegmentFileName,
  segmentPath,
} from '../files/names';
import { BatchIterator } from '../segment/batch-iterator';
import { DataFile } from '../segment/data-file';
import { type Swap, swapSteps } from '../segment/swap';

/** What is left in the directory. All offsets are base offsets. */
export interface DirContents {
  /** Ascending. */
  readonly segments: readonly Offset[];
  readonly segmentsWithoutIndex: ReadonlySet<Offset>;
  readonly transactionIndexes: ReadonlySet<Offset>;
  /** Ascending. */
  readonly snapshots: readonly Offset[];
}

interface FoundFile extends SegmentFileName {
  readonly path: string;
}

/**
 * Deletes `.deleted` and `.cleaned` files. Replaces the old segments with `.swap` segments. The
 * exception is a `.cleaned` segment at or below them: then not all new files were complete.
 * Deletes indexes without a segment. Other files stay. Yields when the directory must be synced.
 */
export function* finishInterruptedChanges(
  context: StorageContext,
  dir: string,
): Generator<'sync', DirContents> {
  const { disk } = context;
  const found = findFiles(disk, dir);
  if (found.every(({ state }) => state === '')) return deleteOrphans(disk, found);
  const cleaned = found.filter(({ state }) => state === '.cleaned');
  const lowestCleaned = Math.min(...cleaned.map(({ offset }) => offset));
  const swaps = found.filter(({ state }) => state === '.swap');
  const incomplete = swaps.filter(({ offset }) => offset >= lowestCleaned);
  for (const { path } of incomplete) disk.remove(path);
  // Only the `.cleaned` files show that these were incomplete, so they must be deleted last.
  if (incomplete.length > 0) yield 'sync';
  for (const { state, path } of found) {
    if (state === '.deleted' || state === '.cleaned') disk.remove(path);
  }
  for (const baseOffset of new Set(swaps.map(({ offset }) => offset))) {
    if (baseOffset >= lowestCleaned) continue;
    for (const _ of swapSteps(disk, interruptedSwap(context, dir, baseOffset))) yield 'sync';
  }
  return deleteOrphans(disk, findFiles(disk, dir));
}

/** Also removes the temporary files that it comes across. */
function findFiles(disk: Disk, dir: string): FoundFile[] {
  const found: FoundFile[] = [];
  for (const { name, isDir } of disk.list(dir)) {
    if (isDir) continue;
    const file = parseSegmentFile(name);
    if (file !== undefined) found.push({ path: `${dir}/${name}`, ...file });
    else if (isTemporaryFile(name)) disk.remove(`${dir}/${name}`);
  }
  return found;
}

/** If only indexes are still `.swap`, the old segments are already gone. */
function interruptedSwap(context: StorageContext, dir: string, baseOffset: Offset): Swap {
  const { disk } = context;
  const data = `${segmentPath(dir, baseOffset, '.log')}.swap`;
  const endOffset = disk.exists(data) ? endOffsetOf(context, data, baseOffset) : baseOffset;
  const old = findFiles(disk, dir).filter(
    ({ offset, state }) => state === '' && offset >= baseOffset && offset < endOffset,
  );
  const deleteSegment = (deleted: Offset): void => {
    for (const { offset, path } of old) if (offset === deleted) disk.remove(path);
  };
  const replaced = [...new Set(old.map(({ offset }) => offset))];
  return { dir, baseOffset, endOffset, replaced, deleteSegment };
}

function deleteOrphans(disk: Disk, found: readonly FoundFile[]): DirContents {
  const names = new Set(found.map(({ offset, suffix }) => `${offset}${suffix}`));
  const segments: Offset[] = [];
  const segmentsWithoutIndex = new Set<Offset>();
  const transactionIndexes = new Set<Offset>();
  const snapshots: Offset[] = [];
  for (const { offset, suffix, path } of found) {
    if (suffix === '.log') {
      segments.push(offset);
      const hasIndexes = names.has(`${offset}.index`) && names.has(`${offset}.timeindex`);
      if (!hasIndexes) segmentsWithoutIndex.add(offset);
    } else if (suffix === '.snapshot') {
      snapshots.push(offset);
    } else if (!names.has(`${offset}.log`)) {
      disk.remove(path);
    } else if (suffix === '.txnindex') {
      transactionIndexes.add(offset);
    }
  }
  return { segments, segmentsWithoutIndex, transactionIndexes, snapshots };
}

function endOffsetOf(context: StorageContext, path: string, baseOffset: Offset): Offset {
  const data = DataFile.open(path, context.openFiles);
  const batches = new BatchIterator(data, context.readBuffer, 0, data.size);
  // Even an empty segment replaces the one with its name.
  let end = baseOffset + 1;
  while (batches.next()) end = batches.lastOffset + 1;
  data.close();
  return end;
}
