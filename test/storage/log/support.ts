/** Logs with small segments. */
import type { Log } from '../../../src/storage/log/log';
import type { LogSettings } from '../../../src/storage/settings';
import { FaultyDisk } from '../faulty-disk';
import { batchOf, StorageFixture } from '../support';

export const SMALL = {
  segmentBytes: 1000,
  indexIntervalBytes: 200,
  fileDeleteDelayMs: 0,
  retentionMs: -1,
};

/** A log with `count` batches of two records. */
export function logOf(count: number, settings = SMALL): { fixture: StorageFixture; log: Log } {
  const fixture = new StorageFixture();
  const log = fixture.create(settings);
  for (let at = 0; at < count; at++) log.appendAsLeader(batchOf(2, 1000 + at), 0, 'client');
  return { fixture, log };
}

/** An empty log on a disk that records its syncs and can fail. */
export function watchedLog(settings: Partial<LogSettings> = {}) {
  const disk = new FaultyDisk();
  const fixture = new StorageFixture(disk);
  const log = fixture.create({ ...SMALL, ...settings });
  const append = (bytes = batchOf(2), leaderEpoch = 0) =>
    log.appendAsLeader(bytes, leaderEpoch, 'coordinator');
  return { disk, fixture, log, append };
}
