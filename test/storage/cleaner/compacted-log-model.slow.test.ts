/** Compares a compacted log with a list of records after random operations. */
import fc from 'fast-check';
import { sampleRuns } from '../../support/variants';
import {
  batchesOf,
  CleanerFixture,
  COMPACTED,
  cleanerSettings,
  EMPTY_KEY,
  temporaryFiles,
  textOf,
} from './support';

interface Entry {
  readonly offset: number;
  readonly key: string;
  readonly text: string;
  readonly timestamp: number;
  /** When a cleaning first saw the tombstone. */
  cleanedAt?: number;
}

/** What the log must contain. */
class List {
  entries: Entry[] = [];
  endOffset = 0;
  /** Where batches start. Replication truncates only there. */
  boundaries: number[] = [];

  append(texts: readonly string[], timestamp: number): void {
    this.boundaries.push(this.endOffset);
    for (const text of texts) {
      this.entries.push({ offset: this.endOffset++, key: text.charAt(0), text, timestamp });
    }
  }

  keep(from: number, until: number): void {
    this.entries = this.entries.filter(({ offset }) => offset >= from && offset < until);
    this.boundaries = this.boundaries.filter((offset) => offset >= from && offset < until);
    this.endOffset = until;
  }

  compact(until: number, now: number): void {
    const old = this.entries.filter(({ offset }) => offset < until);
    const newest = new Map(old.map((entry) => [entry.key, entry]));
    this.entries = this.entries.filter((entry) => {
      if (entry.offset >= until) return true;
      if (entry.text === entry.key) entry.cleanedAt ??= now;
      const isExpired = now - (entry.cleanedAt ?? now) >= DELETE_RETENTION_MS;
      return newest.get(entry.key) === entry && !isExpired;
    });
  }
}

/** Much longer than all cleanings together, so that only the step `wait` lets tombstones expire. */
const DELETE_RETENTION_MS = 30 * COMPACTED.deleteRetentionMs;
const SETTINGS = { segmentBytes: 300, deleteRetentionMs: DELETE_RETENTION_MS };
/** The second map has room for two keys. */
const CLEANERS = [
  cleanerSettings(),
  cleanerSettings({ 'log.cleaner.dedupe.buffer.size': 72, 'log.cleaner.io.buffer.size': 200 }),
];

const word = fc.tuple(fc.constantFrom(...'abcd', EMPTY_KEY), fc.constantFrom('', '=', '=1', '=2'));
const step = fc.record({
  kind: fc.constantFrom(
    ...([
      'append',
      'append',
      'append',
      'append',
      'append',
      'compact',
      'compact',
      'compact',
      'roll',
    ] as const),
    ...(['wait', 'wait', 'wait', 'truncate', 'delete', 'restart', 'crash'] as const),
  ),
  texts: fc.array(
    word.map((parts) => parts.join('')),
    { minLength: 1, maxLength: 4 },
  ),
  at: fc.nat(1000),
});

test('a compacted log returns the same as a list after appends, truncations, deletions and restarts', async () => {
  const steps = fc.array(step, { maxLength: 60, size: 'max' });
  await fc.assert(
    fc.asyncProperty(steps, fc.nat(CLEANERS.length - 1), async (all, cleaner) => {
      const table = await CleanerFixture.start(SETTINGS, CLEANERS[cleaner]);
      const list = new List();
      for (const { kind, texts, at } of all) {
        const { log } = table;
        const now = table.machine.clock.wallMs();
        const offset = log.startOffset + (at % (log.endOffset - log.startOffset + 1));
        if (kind === 'truncate') {
          const boundary = list.boundaries[at % list.boundaries.length] ?? list.endOffset;
          log.truncateTo(boundary);
          list.keep(0, boundary);
          // The segment is active and dirty again, so the time of its tombstones starts anew.
          const { baseOffset } = log.segments.active;
          for (const entry of list.entries) if (entry.offset >= baseOffset) delete entry.cleanedAt;
        }
        // A follower fetches after a truncation, and a cleaning needs something new.
        if (kind === 'append' || kind === 'truncate' || kind === 'compact') {
          table.write(texts.join(' '), { compression: at % 5 === 0 ? 'gzip' : 'none' });
          list.append(texts, now);
        }
        if (kind === 'roll' || kind === 'compact') log.roll();
        if (kind === 'compact') {
          list.compact(list.endOffset, now);
          await table.compact();
        } else if (kind === 'wait') {
          await table.world.advance(DELETE_RETENTION_MS);
        } else if (kind === 'delete') {
          log.increaseStartOffset(offset);
          log.deleteOldSegments(now);
          list.keep(offset, list.endOffset);
          // Until the checkpoint has the start offset.
          await table.world.advance(100);
        } else if (kind === 'restart' || kind === 'crash') {
          await table.stop(kind === 'restart');
          await table.open();
        }
        compare(table, list, at);
      }
      expect(temporaryFiles(table.disk)).toEqual([]);
    }),
    { numRuns: sampleRuns(40) },
  );
});

function compare({ log }: CleanerFixture, list: List, at: number): void {
  const middle = log.startOffset + (at % (log.endOffset - log.startOffset + 1));
  for (const from of [log.startOffset, middle]) {
    const read = batchesOf(log, from, at).flatMap(({ records }) => records);
    const expected = list.entries.filter(({ offset }) => offset >= from);
    expect(read.map((one) => `${one.offset} ${textOf(one)} ${one.timestamp}`).join()).toBe(
      expected.map((one) => `${one.offset} ${one.text} ${one.timestamp}`).join(),
    );
  }
  const timestamp = list.entries[at % list.entries.length]?.timestamp ?? 0;
  const first = list.entries.find((entry) => entry.timestamp >= timestamp);
  expect([log.endOffset, log.offsetForTimestamp(timestamp)?.offset]).toEqual([
    list.endOffset,
    first?.offset,
  ]);
}
