/** After a restart, a node knows the same leader epochs of its metadata log as before. */
import fc from 'fast-check';
import { wallMs } from '../../../src/base/times';
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import { nodePlatform } from '../../../src/platform/node';
import { LogView, type OffsetAndEpoch } from '../../../src/raft/core/log-view';
import { dataBatch } from '../../../src/raft/log/batches';
import { MetadataLog } from '../../../src/raft/log/metadata-log';
import { encodeSnapshot, RawSnapshotWriter } from '../../../src/raft/log/snapshots';
import { LogDir } from '../../../src/storage/log-dir/log-dir';
import { DEFAULT_QUORUM_SETTINGS } from '../../support/settings';
import { stringSerde } from '../string-listener';

const SETTINGS = { ...DEFAULT_QUORUM_SETTINGS, logSegmentBytes: 300 };

/** A metadata log whose process is killed again and again, and the epoch that each record has. */
class CrashingLog {
  readonly #platform = { ...nodePlatform(), disk: memoryDisk() };
  #dir!: MetadataLog;
  /** The epoch of each record. */
  readonly #epochs: number[] = [];
  #made = 0;

  async open(): Promise<void> {
    this.#platform.disk.makeDir('/data');
    await this.crash();
  }

  /** Opens the log again without closing it. */
  async crash(): Promise<void> {
    const dir = new LogDir('/data', 'mABQqJbFRSGbaoaJnXTEKA');
    this.#dir = await MetadataLog.open(this.#platform, dir, SETTINGS);
  }

  append(newerBy: number): void {
    const epoch = (this.#epochs.at(-1) ?? 1) + newerBy;
    const baseOffset = this.#epochs.length;
    this.#dir.log.appendAsFollower(
      dataBatch([Buffer.from('record')], { baseOffset, epoch, timestampMs: wallMs(0) }),
    );
    this.#epochs.push(epoch);
  }

  async checkpoint(back: number): Promise<void> {
    const offset = this.#epochs.length - back;
    if (offset <= (this.#dir.view().latestSnapshot?.offset ?? 0)) return;
    const id = this.#endAt(offset);
    const partial = new RawSnapshotWriter(
      this.#platform.disk,
      this.#dir.path,
      id,
      `${this.#made++}`,
    );
    const parts = encodeSnapshot({
      serde: stringSerde,
      epoch: id.epoch,
      lastContainedLogTimestampMs: wallMs(0),
      nowMs: wallMs(0),
      kraftVersion: 0,
      voters: undefined,
      records: [],
    });
    for (const part of parts) partial.append(part);
    await partial.freeze();
    this.#dir.log.setHighWatermark(offset);
  }

  applyRetention(): void {
    const next = this.#dir.view().snapshots[1];
    if (next === undefined) return;
    this.#dir.log.setHighWatermark(next.offset);
    this.#dir.deleteBefore(next);
  }

  /** Removes uncommitted records, as when the leader has different ones. */
  truncate(by: number): void {
    const least = this.#dir.view().latestSnapshot?.offset ?? 0;
    const offset = Math.max(least, this.#epochs.length - by);
    this.#dir.log.truncateTo(offset);
    this.#epochs.length = Math.min(offset, this.#epochs.length);
  }

  /** Wherever the log is truncated, the epoch of its last record is known. */
  check(): void {
    const { startOffset, epochs, snapshots, latestSnapshot } = this.#dir.view();
    const least = Math.max(latestSnapshot?.offset ?? 0, startOffset);
    for (let offset = least; offset <= this.#epochs.length; offset++) {
      const endOffset = this.#epochs.length;
      const view = new LogView({ startOffset, endOffset, epochs, snapshots });
      expect(view.validate(offset, this.#endAt(offset).epoch)).toEqual({ kind: 'valid' });
      view.truncateTo(offset);
      expect(view.end).toEqual(this.#endAt(offset));
    }
  }

  #endAt(offset: number): OffsetAndEpoch {
    return { offset, epoch: this.#epochs[offset - 1] ?? 0 };
  }
}

test('the epochs of a log are known after truncation, retention and restarts', async () => {
  const step = fc.record({
    what: fc.constantFrom('append', 'append', 'checkpoint', 'retention', 'truncate', 'crash'),
    by: fc.nat(4),
  });
  const runs = fc.asyncProperty(fc.array(step, { minLength: 5, maxLength: 60 }), async (steps) => {
    const log = new CrashingLog();
    await log.open();
    for (const { what, by } of steps) {
      if (what === 'append') log.append(by % 3);
      else if (what === 'checkpoint') await log.checkpoint(by);
      else if (what === 'retention') log.applyRetention();
      else if (what === 'truncate') log.truncate(by);
      else {
        await log.crash();
        log.check();
      }
    }
  });
  await fc.assert(runs, { numRuns: 300 });
});
