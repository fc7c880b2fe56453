/** The start offsets of leader epochs, also after truncations. */

import fc from 'fast-check';
import { LeaderEpochCache } from '../../../src/storage/log/leader-epochs';
import { batchOf } from '../support';

const THREE = [
  { epoch: 1, startOffset: 10 },
  { epoch: 3, startOffset: 20 },
  { epoch: 5, startOffset: 40 },
];

test('an epoch ends where the next one starts, and the latest at the end of the log', () => {
  const epochs = new LeaderEpochCache(THREE);
  expect(epochs.endOffsetFor(1, 100)).toEqual({ epoch: 1, endOffset: 20 });
  expect(epochs.endOffsetFor(5, 100)).toEqual({ epoch: 5, endOffset: 100 });
});

test('for an epoch without an entry the result is the next lower one, if there is any', () => {
  const epochs = new LeaderEpochCache(THREE);
  expect(epochs.endOffsetFor(4, 100)).toEqual({ epoch: 3, endOffset: 40 });
  expect(epochs.endOffsetFor(0, 100)).toEqual({ epoch: 0, endOffset: 10 });
  expect(epochs.endOffsetFor(6, 100)).toBeUndefined();
  expect(epochs.endOffsetFor(-1, 100)).toBeUndefined();
  expect(new LeaderEpochCache().endOffsetFor(0, 0)).toBeUndefined();
});

test('an offset has the latest epoch that starts at or below it', () => {
  const epochs = new LeaderEpochCache(THREE);
  expect([9, 10, 19, 20, 1000].map((offset) => epochs.epochForOffset(offset))).toEqual([
    undefined,
    1,
    1,
    3,
    5,
  ]);
});

test('a new epoch replaces the entries that contradict it', () => {
  const epochs = new LeaderEpochCache(THREE);
  epochs.assign(6, 30);
  expect(epochs.entries).toEqual([
    { epoch: 1, startOffset: 10 },
    { epoch: 3, startOffset: 20 },
    { epoch: 6, startOffset: 30 },
  ]);
});

test('assigning the latest epoch again changes nothing', () => {
  const epochs = new LeaderEpochCache(THREE);
  epochs.assign(5, 60);
  expect(epochs.entries).toEqual(THREE);
  expect(epochs.hasUnsavedChanges).toBe(false);
});

test('truncating the end removes the epochs that start there', () => {
  const epochs = new LeaderEpochCache(THREE);
  epochs.truncateFromEnd(40);
  expect(epochs.entries).toEqual(THREE.slice(0, 2));
  expect(epochs.hasUnsavedChanges).toBe(true);
});

test('truncating the start moves the start of the current epoch', () => {
  const epochs = new LeaderEpochCache(THREE);
  epochs.truncateFromStart(25);
  expect(epochs.entries).toEqual([
    { epoch: 3, startOffset: 25 },
    { epoch: 5, startOffset: 40 },
  ]);
  epochs.markSaved();
  epochs.truncateFromStart(25);
  epochs.truncateFromStart(3);
  expect(epochs.hasUnsavedChanges).toBe(false);
});

test('epochs and offsets always increase from entry to entry', () => {
  const step = fc.record({
    kind: fc.constantFrom('assign', 'fromEnd', 'fromStart'),
    epoch: fc.nat(20),
    offset: fc.nat(100),
  });
  fc.assert(
    fc.property(fc.array(step), (steps) => {
      const epochs = new LeaderEpochCache();
      for (const { kind, epoch, offset } of steps) {
        if (kind === 'assign') epochs.assign(epoch, offset);
        else if (kind === 'fromEnd') epochs.truncateFromEnd(offset);
        else epochs.truncateFromStart(offset);
        const { entries } = epochs;
        for (let at = 1; at < entries.length; at++) {
          expect(entries[at]?.epoch).toBeGreaterThan(entries[at - 1]?.epoch as number);
          expect(entries[at]?.startOffset).toBeGreaterThan(entries[at - 1]?.startOffset as number);
        }
      }
    }),
  );
});

test('recovered batches get the epochs they contain, whatever the checkpoint said', () => {
  const steps = fc.array(fc.record({ newerBy: fc.nat(2), length: fc.integer({ min: 1, max: 3 }) }));
  const rising = (each: readonly { newerBy: number; length: number }[]) => {
    let at = { epoch: 0, startOffset: 0 };
    return each.map(({ newerBy, length }) => {
      at = { epoch: at.epoch + newerBy, startOffset: at.startOffset + length };
      return at;
    });
  };
  fc.assert(
    fc.property(steps, steps, (noted, written) => {
      const epochs = new LeaderEpochCache(rising(noted));
      const batches = rising(written);
      for (const { epoch, startOffset } of batches) epochs.assignFromRecovery(epoch, startOffset);
      for (const { epoch, startOffset } of batches) {
        expect(epochs.epochForOffset(startOffset)).toBe(epoch);
      }
    }),
  );
});

test.each([
  ['a newer epoch at the same offset', 6, 40, 2, 40],
  ['the latest epoch at a lower offset', 5, 30, 2, 30],
  ['an older epoch at a higher offset', 3, 50, 1, 20],
  ['a newer epoch at a higher offset', 6, 50, 3, 50],
])(
  '%s makes the checkpoint outdated from the first change on',
  (_, epoch, startOffset, kept, changedAt) => {
    const epochs = new LeaderEpochCache(THREE);
    epochs.assign(epoch, startOffset);
    expect(epochs.entries).toEqual([...THREE.slice(0, kept), { epoch, startOffset }]);
    expect(epochs.hasUnsavedChangesBelow(changedAt)).toBe(false);
    expect(epochs.hasUnsavedChangesBelow(changedAt + 1)).toBe(true);
  },
);

test.each([
  [0, true],
  [39, true],
  [40, false],
  [41, false],
])(
  'after a truncation to %i, the checkpoint must be written even without new records: %s',
  (endOffset, isOutdated) => {
    const epochs = new LeaderEpochCache(THREE);
    epochs.truncateFromEnd(endOffset);
    expect(epochs.hasUnsavedChangesBelow(endOffset)).toBe(isOutdated);
  },
);

test.each([
  [11, [{ epoch: 1, startOffset: 11 }, ...THREE.slice(1)]],
  [20, THREE.slice(1)],
])('a start offset of %i changes the checkpoint', (startOffset, entries) => {
  const epochs = new LeaderEpochCache(THREE);
  epochs.truncateFromStart(startOffset);
  expect(epochs.entries).toEqual(entries);
  expect(epochs.hasUnsavedChanges).toBe(true);
});

test('batches that agree with the checkpoint change nothing', () => {
  const epochs = new LeaderEpochCache(THREE);
  epochs.assignFromRecovery(3, 25);
  epochs.assign(5, 40);
  expect(epochs.entries).toEqual(THREE);
  expect(epochs.hasUnsavedChanges).toBe(false);
});

test('fetched batches start their epochs, unless they have none', () => {
  const epochs = new LeaderEpochCache();
  const batches = [-1, 0, 0, 2].map((leaderEpoch, index) =>
    batchOf(2, 1, { leaderEpoch, baseOffset: 2 * index }),
  );
  epochs.assignFromBatches(Buffer.concat(batches));
  expect(epochs.entries).toEqual([
    { epoch: 0, startOffset: 2 },
    { epoch: 2, startOffset: 6 },
  ]);
});
