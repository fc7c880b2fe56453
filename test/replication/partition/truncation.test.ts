import fc from 'fast-check';
import type { LeaderEpoch } from '../../../src/base/ids';
import { setBaseOffset, setLeaderEpoch } from '../../../src/protocol/records/batch';
import { buildBatch } from '../../../src/protocol/records/builder';
import { checkRecords, truncationOffset } from '../../../src/replication/partition/follower-role';
import { type EpochEntry, LeaderEpochCache } from '../../../src/storage/log/leader-epochs';
import { message } from '../../support/message-sets';

/** The part of a log that truncation reads. */
const logOf = (starts: readonly EpochEntry[], endOffset: number) => {
  const epochs = new LeaderEpochCache(starts);
  return {
    endOffset,
    endOffsetForEpoch: (epoch: LeaderEpoch) => epochs.endOffsetFor(epoch, endOffset),
  };
};

const starts = (...pairs: readonly (readonly [number, number])[]): EpochEntry[] =>
  pairs.map(([epoch, startOffset]) => ({ epoch, startOffset }));

const batchAt = (baseOffset: number, leaderEpoch: number): Buffer => {
  const batch = buildBatch([{ timestamp: 1, value: `value ${baseOffset}` }]);
  setBaseOffset(batch, 0, baseOffset);
  setLeaderEpoch(batch, 0, leaderEpoch);
  return batch;
};

test.each([
  ['the leader ends a common epoch earlier', starts([1, 0], [2, 5]), 9, [1, 4], 4],
  ['our log ends the epoch earlier', starts([1, 0], [2, 5]), 9, [1, 7], 5],
  ['we do not have the epoch: the end of the next lower one', starts([1, 0], [4, 5]), 9, [3, 8], 5],
  ['the epoch is lower than all of ours: the start of our first one', starts([4, 5]), 9, [3, 8], 5],
  ['the end of an epoch that we lack does not count', starts([1, 0], [4, 5]), 9, [3, 2], 5],
  ['the epoch is higher than all of ours', starts([1, 0]), 9, [3, 6], 6],
  ['a higher epoch ends after our log', starts([1, 0]), 3, [3, 6], 3],
  ['only the end offset differs', starts([1, 0]), 9, [1, 6], 6],
  ['our log ends before that offset', starts([1, 0]), 3, [1, 6], 3],
] as const)('truncation offset: %s', (_, epochs, end, [epoch, endOffset], expected) => {
  expect(truncationOffset(logOf(epochs, end), { epoch, endOffset })).toBe(expected);
});

/** Two logs that are equal up to some offset and then have records of different leaders. */
const twoLogs = fc
  .record({
    shared: fc.array(fc.nat(3), { maxLength: 8 }),
    left: fc.array(fc.nat(3), { maxLength: 8 }),
    right: fc.array(fc.nat(3), { maxLength: 8 }),
  })
  .map(({ shared, left, right }) => {
    // Each record has an epoch. Epochs increase, and the logs share none after the fork.
    let epoch = 0;
    const common = shared.map((step) => (epoch += step));
    const fork = epoch;
    let ours = fork;
    const own = left.map((step) => (ours += 2 * step + (ours === fork ? 1 : 0)));
    let theirs = fork;
    const other = right.map((step) => (theirs += 2 * step + (theirs === fork ? 2 : 0)));
    return { follower: [...common, ...own], leader: [...common, ...other], agree: common.length };
  });

const epochsOf = (records: readonly number[]): EpochEntry[] =>
  records.flatMap((epoch, offset) =>
    records[offset - 1] === epoch ? [] : [{ epoch, startOffset: offset }],
  );

test('repeated truncation keeps exactly the common part of the two logs', () => {
  fc.assert(
    fc.property(twoLogs, ({ follower, leader, agree }) => {
      // The leader's epoch is higher than all others.
      const newest = Math.max(0, ...follower, ...leader) + 1;
      const leading = logOf(
        [...epochsOf(leader), ...starts([newest, leader.length])],
        leader.length,
      );
      let records = [...follower];
      for (let round = 0; round < 20; round++) {
        const last = records[records.length - 1];
        if (last === undefined) break;
        const end = leading.endOffsetForEpoch(last);
        if (end === undefined) throw new Error('the newest epoch is above all');
        if (end.epoch >= last && end.endOffset >= records.length) break;
        records = records.slice(0, truncationOffset(logOf(epochsOf(records), records.length), end));
      }
      expect(records).toEqual(leader.slice(0, records.length));
      expect(records.length).toBeGreaterThanOrEqual(Math.min(agree, follower.length));
    }),
  );
});

test('an incomplete last batch is left for the next fetch', () => {
  const whole = Buffer.concat([batchAt(0, 1), batchAt(1, 1)]);
  const torn = Buffer.concat([whole, batchAt(2, 1).subarray(0, 40)]);
  const checked = checkRecords(torn, 1);
  expect(checked).toEqual({ kind: 'valid', bytes: whole });
  expect(checkRecords(null, 1)).toMatchObject({ kind: 'valid', bytes: { length: 0 } });
});

test('batches with a later leader epoch than expected are left out', () => {
  const first = batchAt(0, 3);
  const bytes = Buffer.concat([first, batchAt(1, 4), batchAt(2, 3)]);
  expect(checkRecords(bytes, 3)).toEqual({ kind: 'valid', bytes: first });
});

test('nothing is appended from a response with a wrong checksum', () => {
  const bytes = Buffer.concat([batchAt(0, 1), batchAt(1, 1)]);
  bytes[bytes.length - 3] = (bytes[bytes.length - 3] ?? 0) ^ 1;
  expect(checkRecords(bytes, 1)).toEqual({
    kind: 'corrupt',
    reason: 'the batch at offset 1 has a wrong checksum',
  });
  expect(checkRecords(Buffer.alloc(100), 1)).toMatchObject({ kind: 'corrupt' });
});

test.each([0, 1])(
  'messages with magic %i have their own checksum, and no leader epoch',
  (magic) => {
    const bytes = Buffer.concat([...'abcd'].map((value, offset) => message(magic, offset, value)));
    expect(checkRecords(bytes, 0)).toEqual({ kind: 'valid', bytes });
    bytes.write('x', bytes.length - 1);
    expect(checkRecords(bytes, 0).kind).toBe('corrupt');
  },
);
