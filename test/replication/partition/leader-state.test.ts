import fc from 'fast-check';
import { monotonicMs } from '../../../src/base/times';
import { type BrokerLiveness, LeaderState } from '../../../src/replication/partition/leader-state';

const SELF = 1;
const LAG_MS = 30_000;
const at = monotonicMs;
const allWell: BrokerLiveness = {
  isAlive: () => true,
  isEligible: (_, epoch) => epoch !== undefined,
  isStale: () => false,
};

function lead(replicas: number[], isr: number[], epochStartOffset = 0): LeaderState {
  const leader = new LeaderState(SELF, epochStartOffset);
  leader.update({ replicas, isr }, at(0));
  return leader;
}

const fetched = (
  leader: LeaderState,
  id: number,
  endOffset: number,
  leaderEnd: number,
  nowMs = 0,
) => leader.fetched(id, { endOffset, startOffset: 0, brokerEpoch: 7 }, leaderEnd, at(nowMs));

const highWatermark = (leader: LeaderState, end: number, minIsr = 1, nowMs = 0, peers = allWell) =>
  leader.highWatermark(end, minIsr, LAG_MS, peers, at(nowMs));

test('a single replica commits all its records', () => {
  expect(highWatermark(lead([1], [1]), 42)).toBe(42);
});

test('the slowest ISR member limits the high watermark, other replicas do not', () => {
  const leader = lead([1, 2, 3], [1, 2]);
  fetched(leader, 2, 5, 10);
  fetched(leader, 3, 1, 10);
  expect(highWatermark(leader, 10, 1, LAG_MS + 1)).toBe(5);
  fetched(leader, 2, 9, 10);
  expect(highWatermark(leader, 10, 1, LAG_MS + 1)).toBe(9);
});

test('a caught-up replica that is about to join the ISR limits the high watermark', () => {
  const leader = lead([1, 2], [1]);
  fetched(leader, 2, 10, 10, 1);
  expect(highWatermark(leader, 12, 1, 2)).toBe(10);
  const ineligible = { ...allWell, isEligible: () => false };
  expect(highWatermark(leader, 12, 1, 2, ineligible)).toBe(12);
  expect(highWatermark(leader, 12, 1, LAG_MS + 2)).toBe(12);
});

test('an ISR member that has not fetched yet stops the high watermark', () => {
  expect(highWatermark(lead([1, 2], [1, 2]), 10)).toBe(-1);
});

test('the high watermark does not move below min.insync.replicas', () => {
  const leader = lead([1, 2, 3], [1]);
  expect(highWatermark(leader, 10, 2)).toBeUndefined();
  expect(leader.isUnderMinIsr(2)).toBe(true);
});

test('min.insync.replicas is limited to the number of replicas', () => {
  const leader = lead([1], [1]);
  expect(leader.effectiveMinIsr(3)).toBe(1);
  expect(highWatermark(leader, 10, 3)).toBe(10);
});

test('a pending ISR expansion counts at once, until the metadata image decides', () => {
  const leader = lead([1, 2], [1]);
  fetched(leader, 2, 8, 10);
  leader.beginIsrChange([1, 2]);
  expect(highWatermark(leader, 12, 1, LAG_MS + 1)).toBe(8);
  expect([...leader.maximalIsr]).toEqual([1, 2]);
  leader.update({ replicas: [1, 2], isr: [1] }, at(0));
  expect(highWatermark(leader, 12, 1, LAG_MS + 1)).toBe(12);
});

test('a follower was caught up at its previous fetch if it now has everything from then', () => {
  const leader = lead([1, 2], [1]);
  fetched(leader, 2, 0, 10, 1000);
  expect(leader.follower(2)?.caughtUpAtMs).toBe(Number.NEGATIVE_INFINITY);
  fetched(leader, 2, 10, 20, 2000);
  expect(leader.follower(2)?.caughtUpAtMs).toBe(1000);
  fetched(leader, 2, 20, 20, 3000);
  expect(leader.follower(2)?.caughtUpAtMs).toBe(3000);
});

test('a fetch of an unassigned replica is not recorded', () => {
  const leader = lead([1, 2], [1, 2]);
  expect(fetched(leader, 9, 5, 5)).toBe(false);
  expect(leader.follower(9)).toBeUndefined();
});

test('the state of a removed replica is deleted', () => {
  const leader = lead([1, 2, 3], [1, 2, 3]);
  fetched(leader, 2, 10, 10);
  leader.update({ replicas: [1, 2], isr: [1, 2] }, at(0));
  expect([...leader.followers.keys()]).toEqual([2]);
  expect(leader.follower(2)?.endOffset).toBe(10);
});

test('the next leader epoch keeps end offsets, but not when followers were caught up', () => {
  const leader = lead([1, 2, 3], [1, 2]);
  fetched(leader, 2, 10, 10, 5);
  fetched(leader, 3, 10, 10, 5);
  const next = leader.nextEpoch(10, [1, 2], at(100));
  next.update({ replicas: [1, 2, 3], isr: [1, 2] }, at(100));
  expect(next.epochStartOffset).toBe(10);
  expect(next.follower(2)).toMatchObject({ endOffset: 10, caughtUpAtMs: 100 });
  expect(next.follower(3)).toMatchObject({ caughtUpAtMs: Number.NEGATIVE_INFINITY });
});

test('the low watermark is the lowest log start offset of all live replicas', () => {
  const leader = lead([1, 2, 3], [1]);
  leader.fetched(2, { endOffset: 9, startOffset: 4, brokerEpoch: 1 }, 9, at(0));
  leader.fetched(3, { endOffset: 9, startOffset: 2, brokerEpoch: 1 }, 9, at(0));
  expect(leader.lowWatermark(6, allWell)).toBe(2);
  expect(leader.lowWatermark(6, { ...allWell, isAlive: (id) => id !== 3 })).toBe(4);
  expect(leader.lowWatermark(1, allWell)).toBe(1);
});

test('every ISR member has all records below the high watermark', () => {
  const ends = fc.array(fc.nat(50), { minLength: 0, maxLength: 4 });
  fc.assert(
    fc.property(ends, fc.nat(50), fc.integer({ min: 1, max: 4 }), (followers, ownEnd, minIsr) => {
      const ids = followers.map((_, index) => index + 2);
      const isr = [1, ...ids.filter((id) => id % 2 === 0)];
      const leader = lead([1, ...ids], isr);
      followers.forEach((end, index) => {
        fetched(leader, index + 2, Math.min(end, ownEnd), ownEnd, 5);
      });
      const result = highWatermark(leader, ownEnd, minIsr, LAG_MS * 2);
      if (isr.length < Math.min(minIsr, ids.length + 1)) {
        expect(result).toBeUndefined();
        return;
      }
      const inSync = followers.filter((_, index) => isr.includes(index + 2));
      expect(result).toBe(Math.min(ownEnd, ...inSync.map((end) => Math.min(end, ownEnd))));
    }),
  );
});

test('a follower can join the ISR with all committed records and its current broker epoch', () => {
  const leader = lead([1, 2, 3], [1], 10);
  expect(leader.canJoinIsr(2, 0, allWell)).toBe(false);
  fetched(leader, 2, 9, 12);
  // Records of earlier epochs may be committed above our high watermark.
  expect(leader.canJoinIsr(2, 5, allWell)).toBe(false);
  fetched(leader, 2, 10, 12);
  expect(leader.canJoinIsr(2, 5, allWell)).toBe(true);
  expect(leader.canJoinIsr(2, 11, allWell)).toBe(false);
  expect(leader.canJoinIsr(2, 5, { ...allWell, isEligible: () => false })).toBe(false);
});

test('there is no further ISR change while one is pending', () => {
  const leader = lead([1, 2, 3], [1, 3]);
  fetched(leader, 2, 10, 10);
  const pending = leader.beginIsrChange([1, 3, 2]);
  expect(leader.pending).toBe(pending);
  expect(leader.canJoinIsr(2, 10, allWell)).toBe(false);
  expect(leader.outOfSync(10, LAG_MS, at(LAG_MS + 1))).toEqual([]);
  leader.cancelIsrChange();
  expect(leader.pending).toBeUndefined();
  expect([...leader.maximalIsr]).toEqual([1, 3]);
  expect(leader.outOfSync(10, LAG_MS, at(LAG_MS + 1))).toEqual([3]);
});

test('a pending ISR shrink does not count before it is made', () => {
  const leader = lead([1, 2], [1, 2]);
  fetched(leader, 2, 3, 10);
  leader.beginIsrChange([1]);
  expect([...leader.maximalIsr].sort()).toEqual([1, 2]);
  expect(highWatermark(leader, 10, 1, LAG_MS + 1)).toBe(3);
});

test('consumers can read from in-sync followers that have the offset', () => {
  const leader = lead([1, 2, 3, 4], [1, 2, 3]);
  leader.fetched(2, { endOffset: 8, startOffset: 5, brokerEpoch: 7 }, 10, at(0));
  leader.fetched(4, { endOffset: 10, startOffset: 0, brokerEpoch: 7 }, 10, at(0));
  const readable = (offset: number) => [...leader.inSyncFollowersAt(offset)].map(([id]) => id);
  expect([4, 5, 8, 9].map(readable)).toEqual([[], [2], [2], []]);
});

test('a follower of an idle partition counts as caught up until the next append', () => {
  const leader = lead([1, 2], [1, 2]);
  fetched(leader, 2, 10, 10, 0);
  leader.appended(10, at(500_000));
  expect(leader.outOfSync(11, LAG_MS, at(500_000 + LAG_MS))).toEqual([]);
  // A further append does not count as being caught up again.
  leader.appended(11, at(510_000));
  expect(leader.outOfSync(12, LAG_MS, at(500_001 + LAG_MS))).toEqual([2]);
});

test('a follower that keeps fetching but never catches up falls out of sync', () => {
  const leader = lead([1, 2, 3], [1, 2, 3]);
  fetched(leader, 3, 20, 20);
  fetched(leader, 2, 5, 10, 1000);
  fetched(leader, 2, 9, 20, 2000);
  expect(leader.outOfSync(20, LAG_MS, at(LAG_MS))).toEqual([]);
  expect(leader.outOfSync(20, LAG_MS, at(LAG_MS + 1))).toEqual([2]);
});

test('a fetch reports whether the end offset of the follower has changed', () => {
  const leader = lead([1, 2], [1, 2]);
  expect([5, 5, 4].map((offset) => fetched(leader, 2, offset, 10))).toEqual([true, false, true]);
});

test('a broker without a replica can neither join the ISR nor stay in it', () => {
  const leader = lead([1], [1, 2]);
  expect(leader.canJoinIsr(3, 0, allWell)).toBe(false);
  expect(leader.outOfSync(0, LAG_MS, at(0))).toEqual([2]);
});
