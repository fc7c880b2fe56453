/** Keeps the snapshots of a cluster, and counts them against its memory limit. */
import { ArgumentError } from '../../base/argument-error';
import { OperatorError } from '../../base/operator-error';
import type { MemoryAccount } from '../../platform/disk/memory-account';
import type { StatePart } from './part';

const GIB = 2 ** 30;
const MAX_SNAPSHOTS = 100;
const MAX_TOTAL_BYTES = GIB;
/** A reset keeps the snapshots, so they must leave most of the memory limit to the topics. */
const MEMORY_SHARE = 1 / 4;

export interface SavedState {
  readonly byPart: ReadonlyMap<StatePart, unknown>;
  /** The size of the records on the leaders. */
  readonly sizeInBytes: number;
  /** The size of the records on all replicas together. */
  readonly replicatedBytes: number;
}

export class SnapshotStore {
  /** By id. The least recently used snapshot comes first. */
  readonly #snapshots = new Map<string, SavedState>();
  readonly #maxBytes: number;
  #totalBytes = 0;

  constructor(private readonly memory: MemoryAccount | undefined) {
    const memoryBytes = MEMORY_SHARE * (memory?.limitBytes ?? Infinity);
    this.#maxBytes = Math.min(MAX_TOTAL_BYTES, Math.floor(memoryBytes));
  }

  /** Stores a new snapshot, and drops the least recently used ones beyond the limits. */
  add(id: string, state: SavedState): void {
    const snapshots = this.#snapshots;
    snapshots.set(id, state);

    let bytes = this.#totalBytes + state.sizeInBytes;
    for (const [oldestId, { sizeInBytes }] of snapshots) {
      if (snapshots.size <= MAX_SNAPSHOTS && bytes <= this.#maxBytes) break;
      snapshots.delete(oldestId);
      bytes -= sizeInBytes;
    }
    this.memory?.add(bytes - this.#totalBytes);
    this.#totalBytes = bytes;
  }

  /** Returns a snapshot, and marks it as the most recently used. Throws if it is unknown. */
  use(id: string): SavedState {
    const state = this.#snapshots.get(id);
    if (state === undefined) {
      throw new ArgumentError(
        'This broker has no such snapshot: pass the result of `await snapshot()`. Only the last ' +
          `${MAX_SNAPSHOTS} snapshots are kept, up to ${this.#maxBytes} bytes in all.`,
      );
    }
    this.#snapshots.delete(id);
    this.#snapshots.set(id, state);
    return state;
  }

  checkRoomToSave(sizeInBytes: number): void {
    if (sizeInBytes > this.#maxBytes) {
      const limit = `A snapshot holds at most ${this.#maxBytes}.`;
      const problem = `The topics have ${sizeInBytes} bytes. ${limit}`;
      const advice = `With dataDir, it holds ${MAX_TOTAL_BYTES / GIB} GiB.`;
      throw new OperatorError(sizeInBytes <= MAX_TOTAL_BYTES ? `${problem} ${advice}` : problem);
    }
    // Beyond the maximum, older snapshots make room.
    this.#checkMemory('snapshot', Math.min(sizeInBytes, this.#maxBytes - this.#totalBytes));
  }

  /** `currentBytes` is the size of the records on all replicas, which the restore frees. */
  checkRoomToRestore({ replicatedBytes }: SavedState, currentBytes: number): void {
    this.#checkMemory('restore', replicatedBytes - currentBytes);
  }

  #checkMemory(helper: 'snapshot' | 'restore', addedBytes: number): void {
    const { memory } = this;
    if (memory === undefined || addedBytes <= 0 || memory.hasRoomFor(addedBytes)) return;
    throw new OperatorError(`${helper}: the records do not fit. ${memory.limitMessage}`);
  }
}
