/** Bugs in compaction that only a crash reveals. The crash search must find each of them. */
import {
  type CheckpointEntry,
  CLEANER_OFFSET_FILE,
  OffsetCheckpoints,
  RECOVERY_POINT_FILE,
} from '../../../src/storage/log-dir/offset-checkpoints';
import { LogSegment } from '../../../src/storage/segment/segment';
import { LogSegments } from '../../../src/storage/segment/segments';
import { type PlantedBug, patch, withPlanted } from '../planted/planted-bug';
import { searchCrashes } from './crash-search';

interface CompactionBug extends Pick<PlantedBug, 'name' | 'plant'> {
  /** The expected message of the violation. */
  readonly failure: RegExp;
}

export const COMPACTION_BUGS: readonly CompactionBug[] = [
  {
    name: 'swaps-before-flushing',
    failure: /lost|no valid batch/,
    plant: () =>
      patch(
        LogSegment.prototype,
        'sync',
        (sync) =>
          async function (this: LogSegment) {
            if (!this.data.path.endsWith('.cleaned')) await sync.call(this);
          },
      ),
  },
  {
    name: 'swaps-without-syncing-the-directory',
    failure: /lost|has reappeared|follows|cleaning failed/,
    plant: () =>
      patch(
        LogSegments.prototype,
        'replace',
        (replace) =>
          function* (this: LogSegments, ...all) {
            Array.from(replace.apply(this, all));
            yield;
          },
      ),
  },
  {
    // The checkpoint says that all flushed records are clean as soon as the cleaning begins.
    name: 'checkpoints-before-cleaning',
    failure: /has reappeared/,
    plant: () => {
      let recoveryPoints: readonly CheckpointEntry[] = [];
      return patch(
        OffsetCheckpoints.prototype,
        'write',
        (write) =>
          function (this: OffsetCheckpoints, file, entries) {
            if (file === RECOVERY_POINT_FILE) recoveryPoints = entries;
            const isCleaner = file === CLEANER_OFFSET_FILE && entries.length > 0;
            return write.call(this, file, isCleaner ? recoveryPoints : entries);
          },
      );
    },
  },
];

/** The history that `--ci --all` searches completely. So it is known to pass without these bugs. */
export const CI_COMPACTION_SEED = 2;
/** These bugs show at many operations, so a sample is enough. */
const STRIDE = 4;

/** Returns the violation. Throws if the search finds none, or another one. */
export async function findCompactionBug(plant: CompactionBug): Promise<string> {
  try {
    await withPlanted(plant, () => searchCrashes(CI_COMPACTION_SEED, STRIDE));
  } catch (error) {
    const { message } = error as Error;
    if (plant.failure.test(message)) return message;
    throw error;
  }
  throw new Error('the search did not find the bug');
}
