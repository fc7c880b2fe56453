/** How a leader changes its ISR, commits records and throttles its followers. */
import { after } from '../../../src/base/times';
import type { PartitionRegistration as Registration } from '../../../src/metadata/image/topics';
import { Errors } from '../../../src/protocol/errors';
import { LeaderState } from '../../../src/replication/partition/leader-state';
import { partitionSettings } from '../../../src/replication/partition/settings';
import { whenReplicated } from '../../../src/replication/partition/when-replicated';
import { Change } from '../../../src/replication/purgatory';
import { topicSettings } from '../../support/settings';
import { batch, reading, SELF, setUp, spyOnRelease, TOPIC_ID } from './support';

const LAG_MS = 30_000;

/** The leader of the replicas 1, 2 and 3. It has appended three records in this epoch. */
function lead(isr: readonly number[], settings: Readonly<Record<string, string>> = {}) {
  const fixture = setUp(settings);
  const { partition, machine, applyRegistration } = fixture;
  const first = { replicas: [SELF, 2, 3], isr, leaderEpoch: 4, partitionEpoch: 7 };
  applyRegistration(first);
  partition.appendAsLeader(batch(3), false);
  return {
    ...fixture,
    publish: (change: Partial<Registration>) =>
      applyRegistration({ ...first, partitionEpoch: 8, ...change }),
    shrinkAfter: (delayMs: number) =>
      partition.shrinkIsr(after(machine.clock.monotonicMs(), delayMs)),
    proposedIsrs: () =>
      fixture.isrChanges.map((change) => change.isr.map(({ brokerId }) => brokerId)),
  };
}

test('a follower that catches up is proposed once, with the epochs that fence the change', () => {
  const { partition, fetchAs, isrChanges } = lead([SELF, 3]);
  fetchAs(2, 3);
  fetchAs(2, 3);
  expect(isrChanges).toMatchObject([
    {
      topicId: TOPIC_ID,
      partition: 0,
      leaderEpoch: 4,
      partitionEpoch: 7,
      isr: [
        { brokerId: SELF, brokerEpoch: 10 },
        { brokerId: 3, brokerEpoch: -1 },
        { brokerId: 2, brokerEpoch: 20 },
      ],
    },
  ]);
  expect(partition.leaderState?.isr).toEqual(new Set([SELF, 3]));
});

test('a follower needs the committed records to join the ISR, but not the others', () => {
  const { fetchAs, proposedIsrs } = lead([SELF, 3]);
  fetchAs(3, 2);
  fetchAs(2, 1);
  expect(proposedIsrs()).toEqual([]);
  fetchAs(2, 2);
  expect(proposedIsrs()).toEqual([[SELF, 3, 2]]);
});

test.each([
  ['stays leader', SELF],
  ['has followed in between', 3],
])('a follower needs all records of earlier epochs if the broker %s', (_, leader) => {
  const { fetchAs, publish, isrChanges } = lead([SELF, 3]);
  publish({ leader, leaderEpoch: 5 });
  publish({ leaderEpoch: 6, partitionEpoch: 9 });
  fetchAs(2, 2);
  expect(isrChanges).toEqual([]);
  fetchAs(2, 3);
  expect(isrChanges).toMatchObject([{ leaderEpoch: 6, partitionEpoch: 9 }]);
});

test('only a new leader epoch starts an epoch in the log, even without records', () => {
  const { partition, log, publish } = lead([SELF]);
  publish({});
  expect([log.latestEpoch, partition.leaderState?.epochStartOffset]).toEqual([4, 0]);
  publish({ leaderEpoch: 5, partitionEpoch: 9 });
  expect([log.latestEpoch, partition.leaderState?.epochStartOffset]).toEqual([5, 3]);
});

describe('a proposed ISR member that lacks the last record', () => {
  async function propose() {
    const leader = lead([SELF]);
    leader.fetchAs(2, 3);
    leader.partition.appendAsLeader(batch(1), true);
    // After this time, only the proposal makes the leader wait for that follower.
    await leader.world.advance(LAG_MS + 1);
    expect(leader.proposedIsrs()).toEqual([[SELF, 2]]);
    return { ...leader, change: leader.isrChanges[0] };
  }

  test.each([
    ['NONE', 8],
    ['NONE', 9],
    ['FENCED_LEADER_EPOCH', 7],
    ['INVALID_UPDATE_VERSION', 7],
    ['INVALID_REQUEST', 0],
    ['NEW_LEADER_ELECTED', 0],
    ['UNKNOWN_TOPIC_ID', 0],
    ['UNKNOWN_TOPIC_OR_PARTITION', 0],
  ] as const)(
    'may be in the ISR after %s with epoch %i, so the write waits',
    async (error, partitionEpoch) => {
      const { partition, change, fetchAs, isrChanges } = await propose();
      change?.completed(Errors[error], partitionEpoch);
      expect(partition.allAcksResult(3)).toBeUndefined();
      expect(partition.leaderState?.isr).toEqual(new Set([SELF]));
      fetchAs(2, 4);
      expect(partition.allAcksResult(3)).toBe(Errors.NONE);
      expect(isrChanges).toHaveLength(1);
    },
  );

  test.each([
    ['NONE', 7],
    ['INELIGIBLE_REPLICA', 0],
    ['OPERATION_NOT_ATTEMPTED', 0],
  ] as const)(
    'is not in the ISR after %s with epoch %i, and is proposed again',
    async (error, partitionEpoch) => {
      const { partition, change, fetchAs, isrChanges } = await propose();
      change?.completed(Errors[error], partitionEpoch);
      expect(partition.allAcksResult(3)).toBe(Errors.NONE);
      fetchAs(2, 4);
      expect(isrChanges.map((each) => each.isCurrent())).toEqual([false, true]);
    },
  );

  test.each([{}, { leaderEpoch: 5 }, { leader: 2, leaderEpoch: 5 }])(
    'is no longer proposed after a metadata image with %j',
    async (next) => {
      const { change, publish } = await propose();
      expect(change?.isCurrent()).toBe(true);
      publish(next);
      expect(change?.isCurrent()).toBe(false);
    },
  );
});

test('a proposed member does not count for min.insync.replicas before a write', () => {
  const { partition, fetchAs, publish } = lead([SELF], { 'min.insync.replicas': '2' });
  fetchAs(2, 3);
  expect(partition.checkAppend(true)).toBe(Errors.NOT_ENOUGH_REPLICAS);
  expect(partition.highWatermark).toBe(0);
  publish({ isr: [SELF, 2] });
  expect(partition.checkAppend(true)).toBe(Errors.NONE);
  expect(partition.allAcksResult(2)).toBe(Errors.NONE);
});

test('a lagging follower is proposed for removal, but counts until the image', async () => {
  const { world, partition, fetchAs, shrinkAfter, proposedIsrs, isrChanges, publish } = lead([
    SELF,
    2,
    3,
  ]);
  fetchAs(2, 3);
  fetchAs(3, 2);
  shrinkAfter(LAG_MS);
  expect(proposedIsrs()).toEqual([]);
  await world.advance(LAG_MS + 1);
  shrinkAfter(0);
  isrChanges[0]?.completed(Errors.NONE, 8);
  shrinkAfter(1);
  expect(proposedIsrs()).toEqual([[SELF, 2]]);
  expect(partition.highWatermark).toBe(2);
  publish({ isr: [SELF, 2] });
  expect(partition.highWatermark).toBe(3);
});

test('the lag of a follower of an idle partition begins with the next append', async () => {
  const { world, partition, fetchAs, shrinkAfter, proposedIsrs } = lead([SELF, 2]);
  fetchAs(2, 3);
  await world.advance(2 * LAG_MS);
  partition.appendAsLeader(batch(2), true);
  shrinkAfter(LAG_MS);
  expect(proposedIsrs()).toEqual([]);
});

test('a response has the high watermark after its own fetch, which never decreases', () => {
  const { fetchAs } = lead([SELF, 2]);
  expect([2, 1, 3].map((offset) => fetchAs(2, offset).highWatermark)).toEqual([2, 2, 3]);
});

test('a follower does not commit records that the leader still has to flush', () => {
  const { fetchAs } = lead([SELF, 2], { 'flush.messages': '1' });
  expect(fetchAs(2, 3)).toMatchObject({ errorCode: Errors.NONE, highWatermark: 0 });
});

test.each([
  [3, { leaderEpoch: 3 }, Errors.FENCED_LEADER_EPOCH],
  [3, { leaderEpoch: 5 }, Errors.UNKNOWN_LEADER_EPOCH],
  [4, {}, Errors.OFFSET_OUT_OF_RANGE],
  [3, { lastFetchedEpoch: 3 }, Errors.NONE],
])(
  'a fetch from %i with %j fails or diverges, so it commits nothing',
  (offset, more, errorCode) => {
    const { partition, fetchAs } = lead([SELF, 2]);
    expect(fetchAs(2, offset, more).errorCode).toBe(errorCode);
    expect(partition.highWatermark).toBe(0);
  },
);

test('an old leader epoch is reported before an unknown replica', () => {
  expect(lead([SELF]).fetchAs(9, 0, { leaderEpoch: 3 }).errorCode).toBe(Errors.FENCED_LEADER_EPOCH);
});

test('waiting requests are notified when the last follower has deleted its records', () => {
  const { partition, fetchAs, changesOf } = lead([SELF, 2, 3]);
  for (const id of [2, 3]) fetchAs(id, 3);
  partition.deleteRecords(2n);
  expect(changesOf(() => partition.deleteRecords(2n))).toEqual([]);
  expect(changesOf(() => fetchAs(2, 3, { startOffset: 2 }))).toEqual([]);
  expect(changesOf(() => fetchAs(3, 3, { startOffset: 2 }))).toEqual([Change.logStart]);
});

test('only the leader names followers from which consumers can read', () => {
  const { partition, fetchAs, publish } = lead([SELF, 2, 3]);
  fetchAs(2, 3);
  expect([...partition.inSyncFollowersAt(1n)].map(([id]) => id)).toEqual([2]);
  publish({ leader: 2, leaderEpoch: 5 });
  expect([...partition.inSyncFollowersAt(1n)]).toEqual([]);
});

test('a new log completes the writes of the old one, which may then fail', async () => {
  const { partition, machine, dir, world } = lead([SELF], { 'flush.messages': '1' });
  const { log } = setUp();
  log.appendAsLeader(batch(3), 4, 'client');
  partition.replaceLog(log, machine.clock.monotonicMs());
  expect(partition.allAcksResult(2)).toBe(Errors.NONE);
  dir.fail('writing', new Error('EIO'));
  await world.settle();
  expect(partition.isLeader).toBe(true);
});

describe('the replication quota', () => {
  const THROTTLED = { 'leader.replication.throttled.replicas': '0:1' };
  const BYTES = batch(3).length;

  /** Only follower 2 is in sync, and one response exceeds the quota. */
  function throttle(settings: Readonly<Record<string, string>>) {
    const leader = lead([SELF, 2], settings);
    leader.fetchAs(2, 3);
    leader.quota.bytesPerSecond = BYTES - 1;
    const readBytes = (id: number) => leader.fetchAs(id, 0).sizeInBytes;
    return { ...leader, readBytes };
  }

  test('counts all followers, but limits only those outside the ISR', () => {
    const { partition, readBytes, fetchAs } = throttle(THROTTLED);
    expect([2, 3, 2].map(readBytes)).toEqual([BYTES, 0, BYTES]);
    expect(fetchAs(3, 0)).toMatchObject({ errorCode: 0, highWatermark: 3, slice: undefined });
    const waiting = { ...reading(), minBytes: 1000 };
    expect([2, 3].map((id) => partition.readableBytesForFollower(id, waiting))).toEqual([BYTES, 0]);
    expect(partition.readableBytesForFollower(3, { ...waiting, leaderEpoch: 3 })).toBe(Infinity);
  });

  test('releases the records that it holds back', () => {
    const { log, readBytes } = throttle(THROTTLED);
    readBytes(2);
    const release = spyOnRelease(log);
    readBytes(3);
    expect(release).toHaveBeenCalledTimes(1);
  });

  test('neither counts nor limits a replica that is not throttled as leader', () => {
    const others = {
      'leader.replication.throttled.replicas': '0:3,1:1',
      'follower.replication.throttled.replicas': '*',
    };
    const { partition, readBytes } = throttle(others);
    expect([3, 3].map(readBytes)).toEqual([BYTES, BYTES]);
    partition.applySettings(partitionSettings(topicSettings(THROTTLED)));
    expect([3, 3].map(readBytes)).toEqual([BYTES, 0]);
    partition.applySettings(partitionSettings(topicSettings(others)));
    expect(partition.readableBytesForFollower(3, { ...reading(), minBytes: 1000 })).toBe(BYTES);
  });
});

describe("the wait for the replication of the broker's own write", () => {
  type Leader = ReturnType<typeof lead>;

  test.each([
    ['NONE', ({ fetchAs }: Leader) => fetchAs(2, 3)],
    ['NOT_LEADER_OR_FOLLOWER', ({ publish }: Leader) => publish({ leader: 2, leaderEpoch: 5 })],
    ['KAFKA_STORAGE_ERROR', ({ partition }: Leader) => partition.goOffline()],
    ['REQUEST_TIMED_OUT', ({ world }: Leader) => world.advance(20)],
  ] as const)('can end with %s', async (error, end) => {
    const leader = lead([SELF, 2]);
    const { partition, purgatory, world } = leader;
    const result = whenReplicated(partition, 2, { purgatory, timeoutMs: 500 });
    leader.fetchAs(2, 2);
    await world.advance(490);
    expect(purgatory.count).toBe(1);
    await end(leader);
    expect(await world.outcome(Promise.resolve(result), 0)).toBe(Errors[error]);
  });

  test('needs no promise if the write is committed', () => {
    const { partition, purgatory } = lead([SELF]);
    expect(whenReplicated(partition, 2, { purgatory, timeoutMs: 500 })).toBe(Errors.NONE);
  });
});

describe('an invariant stops a leader before a bug in its rules', () => {
  afterEach(() => jest.restoreAllMocks());

  function leading(isr: readonly number[], texts = {}) {
    const { partition, applyRegistration, isrChanges } = setUp(texts);
    applyRegistration({ replicas: [SELF, 2], isr });
    const append = () => partition.appendAsLeader(batch(3), false);
    return { partition, append, isrChanges };
  }

  test.each([
    ['records that a follower lacks', [SELF, 2], '1', 3, 'each replica'],
    ['records that it lacks itself', [SELF], '1', 4, 'the leader has written'],
    ['with too few replicas', [SELF], '2', 3, 'too small'],
  ])('commits %s', (_, isr, minIsr, highWatermark, sentence) => {
    const { partition, append } = leading(isr, { 'min.insync.replicas': minIsr });
    jest.spyOn(LeaderState.prototype, 'highWatermark').mockReturnValue(highWatermark);
    expect(append).toThrow(sentence);
    expect(partition.highWatermark).toBe(0);
  });

  test('removes the leader from the ISR', () => {
    const { shrinkAfter } = lead([SELF, 2]);
    jest.spyOn(LeaderState.prototype, 'outOfSync').mockReturnValue([SELF]);
    expect(() => shrinkAfter(0)).toThrow('never removes itself');
  });

  test('adds a follower to the ISR that lacks committed records', () => {
    const { partition, append, isrChanges } = leading([SELF]);
    append();
    jest.spyOn(LeaderState.prototype, 'canJoinIsr').mockReturnValue(true);
    const read = reading({ upTo: 'end', leaderEpoch: 0 });
    const fetch = { ...read, startOffset: 0, brokerEpoch: 5, isFirstRead: true };
    expect(() => partition.readForFollower(2, fetch)).toThrow('a new ISR member');
    expect(isrChanges).toEqual([]);
  });
});
