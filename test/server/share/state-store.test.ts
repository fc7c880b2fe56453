/** When the leader of a share partition trusts its copy of the stored state. */
import { deferred } from '../../../src/base/deferred';
import { ZERO_UUID } from '../../../src/base/ids';
import { silentLogger } from '../../../src/platform/logging/logger';
import { Errors } from '../../../src/protocol/errors';
import type { Partition } from '../../../src/replication/partition/partition';
import {
  CONFIRMED_FOR_MS,
  StateStore,
  type StateStoreContext,
} from '../../../src/server/share/state-store';
import type { StateSummary } from '../../../src/share/persister';

const KEY = { groupId: 'g', topicId: ZERO_UUID, partition: 1 };
const STORED = { isStored: true };
const TIMED_OUT = { errorCode: Errors.REQUEST_TIMED_OUT, errorMessage: null };
const REPLACED = { errorCode: Errors.NOT_LEADER_OR_FOLLOWER, outdated: 'replaced' };

const change = (startOffset: number, deliveryCompleteCount = 0) => ({
  startOffset,
  deliveryCompleteCount,
  stateBatches: [],
});

const summary = (fields: Partial<StateSummary> = {}): StateSummary => ({
  stateEpoch: 4,
  leaderEpoch: 7,
  startOffset: 10,
  deliveryCompleteCount: 0,
  ...fields,
});

/** The stored start offset is 10, and the cluster has other brokers. */
async function load() {
  const time = { nowMs: 0, tick: 0 };
  const persister = {
    read: jest.fn().mockResolvedValue({ stateEpoch: 4, startOffset: 10, stateBatches: [] }),
    readSummary: jest.fn().mockResolvedValue(summary()),
    write: jest.fn().mockResolvedValue(STORED),
  };
  const partition = { topic: 't', index: 1, isLeader: true, leaderEpoch: 7, endOffset: 100 };
  const context = {
    clock: { monotonicMs: () => time.nowMs },
    logger: silentLogger,
    persister,
    nextTick: () => ++time.tick,
    hasOtherBrokers: () => true,
  } as unknown as StateStoreContext;
  const store = new StateStore(KEY, partition as unknown as Partition, context);
  await store.load('earliest');
  return { store, persister, time };
}

test.each(['read', 'readSummary', 'write'] as const)(
  'the response to %s confirms the state as of its request',
  async (operation) => {
    const { store, persister, time } = await load();
    const calls = {
      read: () => store.load('earliest'),
      readSummary: () => store.confirm(),
      write: () => store.write(change(10)),
    };
    time.nowMs = 500;
    const tick = ++time.tick;
    expect(store.hasContactedSince(tick)).toBe(false);
    persister[operation].mockClear();
    const done = calls[operation]();
    time.nowMs += CONFIRMED_FOR_MS;
    await done;
    expect(persister[operation]).toHaveBeenCalledTimes(1);
    expect([store.isConfirmationOld, store.hasContactedSince(tick)]).toEqual([false, true]);
    expect(store.isLeadershipProven(tick)).toBe(operation === 'write');
    time.nowMs += 1;
    expect(store.isConfirmationOld).toBe(true);
  },
);

test('a failed write proves nothing, but its start offset may be stored', async () => {
  const { store, persister, time } = await load();
  const tick = ++time.tick;
  persister.write.mockResolvedValueOnce(TIMED_OUT);
  await store.write(change(20));
  expect([store.isLeadershipProven(tick), store.startOffset]).toEqual([false, 10]);
  expect(store.confirmation).toBe('failed');
  await store.write(change(15));
  const outcomes: unknown[] = [];
  for (const startOffset of [14, 15, 20, 21]) {
    persister.readSummary.mockResolvedValueOnce(summary({ startOffset }));
    outcomes.push(await store.confirm());
  }
  expect(outcomes).toEqual([REPLACED, undefined, undefined, REPLACED]);
});

test.each([
  [{ deliveryCompleteCount: 3 }, undefined],
  [{ deliveryCompleteCount: 4 }, undefined],
  [{ deliveryCompleteCount: -1 }, undefined],
  [{ deliveryCompleteCount: 0 }, 'replaced'],
  [{ deliveryCompleteCount: 3, stateEpoch: 3 }, 'replaced'],
  [{ deliveryCompleteCount: 3, leaderEpoch: 0 }, undefined],
  [{ deliveryCompleteCount: 3, leaderEpoch: 8 }, 'deposed'],
])('after a write with the count 3, the summary %j means %s', async (fields, outdated) => {
  const { store, persister } = await load();
  await store.write(change(10, 3));
  persister.readSummary.mockResolvedValueOnce(summary(fields));
  expect((await store.confirm())?.outdated).toBe(outdated);
});

test('a summary may be older than a write that ends while it is read', async () => {
  const { store, persister } = await load();
  const response = deferred<StateSummary>();
  persister.readSummary.mockReturnValueOnce(response.promise);
  const confirmed = store.confirm();
  await store.write(change(20));
  expect(store.confirmation).toBe('asking');
  response.resolve(summary());
  expect([await confirmed, store.confirmation]).toEqual([undefined, 'valid']);
});

test.each(['fails', 'outlasts the leader'])(
  'nothing is written if the check before a late write %s',
  async (outcome) => {
    const { store, persister, time } = await load();
    time.nowMs += CONFIRMED_FOR_MS + 1;
    if (outcome === 'fails') persister.readSummary.mockResolvedValueOnce(TIMED_OUT);
    const written = store.write(change(20));
    if (outcome !== 'fails') store.close();
    expect(await written).toHaveProperty('errorCode');
    expect(persister.write).not.toHaveBeenCalled();
  },
);

test.each([
  ['NOT_COORDINATOR', 'COORDINATOR_NOT_AVAILABLE', undefined],
  ['COORDINATOR_NOT_AVAILABLE', 'COORDINATOR_NOT_AVAILABLE', undefined],
  ['COORDINATOR_LOAD_IN_PROGRESS', 'COORDINATOR_NOT_AVAILABLE', undefined],
  ['NETWORK_EXCEPTION', 'COORDINATOR_NOT_AVAILABLE', undefined],
  ['UNKNOWN_TOPIC_OR_PARTITION', 'UNKNOWN_TOPIC_OR_PARTITION', 'replaced'],
  ['FENCED_STATE_EPOCH', 'NOT_LEADER_OR_FOLLOWER', 'replaced'],
  ['FENCED_LEADER_EPOCH', 'NOT_LEADER_OR_FOLLOWER', 'deposed'],
] as const)('%s from the coordinator becomes %s', async (error, expected, outdated) => {
  const { store, persister } = await load();
  persister.write.mockResolvedValueOnce({ errorCode: Errors[error], errorMessage: null });
  expect(await store.write(change(20))).toEqual({ errorCode: Errors[expected], outdated });
});
