import fc from 'fast-check';
import { ZERO_UUID } from '../../src/base/ids';
import { type MonotonicMs, monotonicMs } from '../../src/base/times';
import { Errors } from '../../src/protocol/errors';
import {
  type FetchContext,
  type FetchPartitionKey,
  type FetchRequestPartition,
  type FetchResponsePartition,
  FetchSessionCache,
  type FetchSessionRequest,
} from '../../src/replication/fetch-session-cache';
import { nextEpoch } from '../../src/replication/fetch-session-epochs';
import { ANY_CHANGE, Change, Purgatory } from '../../src/replication/purgatory';

/** Changes are reported when the test calls `drain`. */
const purgatory = new Purgatory({
  setTimer: () => ({ cancel: () => undefined }),
  afterTurn: () => undefined,
});

const LIMITS = { maxSessions: 3, maxPartitions: 1000, evictionMs: 120_000 };
const noName = () => undefined;
const at = monotonicMs;

/** The session ids are 1, 2, 3 and so on. */
function newCache(limits: Partial<typeof LIMITS> = {}): FetchSessionCache {
  let next = 0;
  return new FetchSessionCache({ ...LIMITS, ...limits }, { below: () => next++ }, purgatory);
}

const wanted = (partition: number, fetchOffset = 0n, topic = 't'): FetchRequestPartition => ({
  topic,
  topicId: ZERO_UUID,
  partition,
  fetchOffset,
  currentLeaderEpoch: -1,
  lastFetchedEpoch: -1,
  logStartOffset: -1,
  maxBytes: 1000,
  highWatermark: 0n,
});

const request = (
  sessionId: number,
  sessionEpoch: number,
  partitions: readonly FetchRequestPartition[],
  more: Partial<FetchSessionRequest> = {},
): FetchSessionRequest => ({
  sessionId,
  sessionEpoch,
  usesTopicIds: false,
  isFromFollower: false,
  partitions,
  forgotten: [],
  maxPartitions: 1000,
  changes: ANY_CHANGE,
  ...more,
});

const result = (more: Partial<FetchResponsePartition> = {}): FetchResponsePartition => ({
  errorCode: 0,
  highWatermark: 5,
  logStartOffset: 0,
  recordBytes: 0,
  isRedirected: false,
  idleUntil: undefined,
  ...more,
});

function opened(context: FetchContext): Extract<FetchContext, { kind: 'fetch' }> {
  if (context.kind !== 'fetch') throw new Error(`the request failed with ${context.errorCode}`);
  return context;
}

function open(
  cache: FetchSessionCache,
  count: number,
  nowMs: MonotonicMs = at(0),
  more: Partial<FetchSessionRequest> = {},
): number {
  const partitions = Array.from({ length: count }, (_, index) => wanted(index));
  const context = opened(cache.newContext(request(0, 0, partitions, more), noName, nowMs));
  return context.finish(
    partitions.map(() => result()),
    nowMs,
  ).sessionId;
}

test('a full request opens a session with epoch 0, and none with epoch -1', () => {
  const cache = newCache();
  const full = opened(cache.newContext(request(0, 0, [wanted(0)]), noName, at(0)));
  expect(full.finish([result()], at(0))).toMatchObject({ errorCode: 0, sessionId: 1 });
  const without = opened(cache.newContext(request(0, -1, [wanted(0)]), noName, at(0)));
  expect(without.finish([result()], at(0))).toMatchObject({ errorCode: 0, sessionId: 0 });
  expect(cache.sessionCount).toBe(1);
});

test('if a request contains a partition twice, the last entry counts', () => {
  const twice = [wanted(0, 1n), wanted(1, 2n), wanted(0, 3n)];
  const context = opened(newCache().newContext(request(0, 0, twice), noName, at(0)));
  expect(
    context.partitions().map(({ partition, fetchOffset }) => [partition, fetchOffset]),
  ).toEqual([
    [0, 3n],
    [1, 2n],
  ]);
});

test('an unknown session, a wrong epoch and a switch to topic ids have their own error codes', () => {
  const cache = newCache();
  const id = open(cache, 1);
  const begin = (sessionId: number, epoch: number, usesTopicIds = false) =>
    cache.newContext(request(sessionId, epoch, [], { usesTopicIds }), noName, at(0));
  expect(begin(99, 1)).toEqual({ kind: 'error', errorCode: Errors.FETCH_SESSION_ID_NOT_FOUND });
  expect(begin(id, 2)).toEqual({ kind: 'error', errorCode: Errors.INVALID_FETCH_SESSION_EPOCH });
  expect(begin(id, 1, true)).toEqual({
    kind: 'error',
    errorCode: Errors.FETCH_SESSION_TOPIC_ID_ERROR,
  });
  expect(begin(id, 1).kind).toBe('fetch');
});

test('a session closes when its last partition is forgotten', () => {
  const cache = newCache();
  const id = open(cache, 1);
  const context = opened(
    cache.newContext(request(id, 1, [], { forgotten: [wanted(0)] }), noName, at(0)),
  );
  expect(context.partitions()).toEqual([]);
  expect(context.finish([], at(0)).sessionId).toBe(0);
  expect([cache.sessionCount, cache.partitionCount]).toEqual([0, 0]);
});

test('each response contains a partition with an error, and so does the first one after it', () => {
  const cache = newCache();
  const id = open(cache, 1);
  const included: boolean[] = [];
  const results = [
    result(),
    result({ errorCode: 6 }),
    result({ errorCode: 6 }),
    result(),
    result(),
  ];
  results.forEach((result, index) => {
    const context = opened(cache.newContext(request(id, index + 1, []), noName, at(0)));
    included.push(context.finish([result], at(0)).included(0));
  });
  expect(included).toEqual([false, true, true, true, false]);
});

test('a response that finishes after the next request of its session is an error', () => {
  const cache = newCache();
  const id = open(cache, 1);
  const late = opened(cache.newContext(request(id, 1, []), noName, at(0)));
  opened(cache.newContext(request(id, 2, []), noName, at(0)));
  expect(late.finish([result({ recordBytes: 9 })], at(0))).toMatchObject({
    errorCode: Errors.INVALID_FETCH_SESSION_EPOCH,
    sessionId: id,
  });
});

test('partitions that returned records go to the end, so that all get a turn', () => {
  const cache = newCache();
  const id = open(cache, 3);
  const first = opened(cache.newContext(request(id, 1, []), noName, at(0)));
  first.finish([result({ recordBytes: 10 }), result(), result()], at(0));
  const second = opened(cache.newContext(request(id, 2, []), noName, at(0)));
  expect(second.partitions().map(({ partition }) => partition)).toEqual([1, 2, 0]);
});

test('an unknown topic id is resolved once the metadata image contains it', () => {
  const cache = newCache();
  const byId = { ...wanted(0), topic: '', topicId: 'AAAAAAAAAAAAAAAAAAAAAB' };
  const usesTopicIds = true;
  const full = opened(cache.newContext(request(0, 0, [byId], { usesTopicIds }), noName, at(0)));
  const id = full.finish([result()], at(0)).sessionId;
  const next = opened(cache.newContext(request(id, 1, [], { usesTopicIds }), () => 'named', at(0)));
  expect(next.partitions()[0]?.topic).toBe('named');
});

describe('when the cache is full', () => {
  test('a fetch gets no session while all others are in use', () => {
    const cache = newCache();
    for (let count = 0; count < LIMITS.maxSessions; count += 1) open(cache, 1);
    expect(open(cache, 1)).toBe(0);
    expect(cache.sessionCount).toBe(LIMITS.maxSessions);
  });

  test('the least recently used session is evicted once it is stale', () => {
    const cache = newCache();
    const ids = [open(cache, 9), open(cache, 9), open(cache, 9)];
    const later = at(LIMITS.evictionMs);
    cache.newContext(request(ids[0] as number, 1, []), noName, later);
    expect(open(cache, 1, at(LIMITS.evictionMs + 1))).toBeGreaterThan(0);
    expect(cache.newContext(request(ids[1] as number, 1, []), noName, later)).toMatchObject({
      errorCode: Errors.FETCH_SESSION_ID_NOT_FOUND,
    });
  });

  test('an old session is evicted by one of at least the same size', () => {
    const cache = newCache();
    const ids = [open(cache, 3), open(cache, 2), open(cache, 4)];
    const later = at(LIMITS.evictionMs + 1);
    for (const id of ids) cache.newContext(request(id, 1, []), noName, later);
    expect(open(cache, 1, later)).toBe(0);
    expect(open(cache, 2, later)).toBeGreaterThan(0);
    expect(cache.newContext(request(ids[1] as number, 2, []), noName, later).kind).toBe('error');
    expect(cache.newContext(request(ids[0] as number, 2, []), noName, later).kind).toBe('fetch');
  });

  test("a follower evicts a consumer's session at once, but never the reverse", () => {
    const cache = newCache({ maxSessions: 1 });
    open(cache, 5);
    expect(open(cache, 1, at(0), { isFromFollower: true })).toBeGreaterThan(0);
    expect(open(cache, 9, at(LIMITS.evictionMs))).toBe(0);
  });

  test('consumers that hold all partitions make room for a follower, and followers do not', () => {
    const cache = newCache({ maxSessions: 9, maxPartitions: 8 });
    const follow = (count: number) => open(cache, count, at(0), { isFromFollower: true });
    follow(2);
    for (let count = 0; count < 3; count++) open(cache, 2);
    expect(follow(3)).toBeGreaterThan(0);
    expect([cache.sessionCount, cache.partitionCount]).toEqual([3, 7]);
    expect(follow(4)).toBe(0);
  });
});

test('the cache never has more partitions than the limit', () => {
  const cache = newCache({ maxPartitions: 4 });
  const id = open(cache, 3);
  expect(open(cache, 2)).toBe(0);
  const more = [wanted(7), wanted(8)];
  expect(cache.newContext(request(id, 1, more), noName, at(0))).toMatchObject({
    errorCode: Errors.FETCH_SESSION_ID_NOT_FOUND,
  });
  expect(cache.partitionCount).toBe(0);
});

/** What can happen between two fetches of a client. */
type Step =
  | { readonly kind: 'want'; readonly partition: number; readonly offset: number }
  | { readonly kind: 'forget'; readonly partition: number }
  | { readonly kind: 'append'; readonly partition: number }
  | { readonly kind: 'fail'; readonly partition: number; readonly errorCode: number }
  | { readonly kind: 'fetch' };

const PARTITIONS = 5;
const partition = fc.nat(PARTITIONS - 1);
const step: fc.Arbitrary<Step> = fc.oneof(
  fc.record({ kind: fc.constant('want' as const), partition, offset: fc.nat(9) }),
  fc.record({ kind: fc.constant('forget' as const), partition }),
  fc.record({ kind: fc.constant('append' as const), partition }),
  fc.record({
    kind: fc.constant('fail' as const),
    partition,
    errorCode: fc.constantFrom(0, 1, 6),
  }),
  fc.record({ kind: fc.constant('fetch' as const) }),
);

test('after each incremental response the client knows the same as after a full fetch', () => {
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const cache = newCache();
      const truth = Array.from({ length: PARTITIONS }, () => ({ highWatermark: 0, errorCode: 0 }));
      const wants = new Map<number, FetchRequestPartition>([[0, wanted(0)]]);
      const changed = new Set<number>([0]);
      const forgotten = new Map<number, FetchPartitionKey>();
      const known = new Map<number, { highWatermark: number; errorCode: number }>();
      let sessionId = 0;
      let epoch = 0;
      const fetch = () => {
        if (wants.size === 0) return;
        const named = epoch === 0 ? [...wants.keys()] : [...changed];
        const context = opened(
          cache.newContext(
            request(
              sessionId,
              epoch,
              named.map((index) => wants.get(index) as FetchRequestPartition),
              { forgotten: [...forgotten.values()] },
            ),
            noName,
            at(0),
          ),
        );
        changed.clear();
        for (const index of forgotten.keys()) known.delete(index);
        forgotten.clear();
        const read = context.partitions();
        const byNumber = (one: FetchRequestPartition, other: FetchRequestPartition) =>
          one.partition - other.partition;
        expect([...read].sort(byNumber)).toEqual([...wants.values()].sort(byNumber));
        const results = read.map(({ partition: index }) => result(truth[index]));
        const finished = context.finish(results, at(0));
        read.forEach(({ partition: index }, position) => {
          const current = truth[index] as { highWatermark: number; errorCode: number };
          const before = known.get(index);
          if (finished.included(position)) known.set(index, { ...current });
          else expect(before).toEqual(current);
          const isRepeated = before !== undefined && epoch !== 0 && current.errorCode === 0;
          if (
            isRepeated &&
            before.highWatermark === current.highWatermark &&
            before.errorCode === 0
          ) {
            expect(finished.included(position)).toBe(false);
          }
        });
        expect(finished.sessionId).toBe(sessionId || 1);
        sessionId = finished.sessionId;
        epoch += 1;
      };
      for (const next of steps) {
        switch (next.kind) {
          case 'want':
            wants.set(next.partition, wanted(next.partition, BigInt(next.offset)));
            changed.add(next.partition);
            forgotten.delete(next.partition);
            break;
          case 'forget':
            // A session without partitions closes, so this client always keeps one.
            if (next.partition === 0 || !wants.delete(next.partition)) break;
            changed.delete(next.partition);
            forgotten.set(next.partition, wanted(next.partition));
            break;
          case 'append':
            (truth[next.partition] as { highWatermark: number }).highWatermark += 1;
            break;
          case 'fail':
            (truth[next.partition] as { errorCode: number }).errorCode = next.errorCode;
            break;
          case 'fetch':
            fetch();
        }
      }
      fetch();
    }),
    { numRuns: 300 },
  );
});

describe('an idle partition', () => {
  const idlePartition = (cache: FetchSessionCache, watchers = purgatory.newWatchers()) => {
    const id = open(cache, 3);
    const first = opened(cache.newContext(request(id, 1, []), noName, at(0)));
    first.partitions();
    first.finish([result(), result({ idleUntil: watchers }), result()], at(0));
    return { id, watchers };
  };
  const fetch = (
    cache: FetchSessionCache,
    id: number,
    epoch: number,
    more: FetchRequestPartition[] = [],
  ) => {
    const context = opened(cache.newContext(request(id, epoch, more), noName, at(0)));
    const partitions = context.partitions().map(({ partition }) => partition);
    return { context, partitions };
  };

  test('is not read again before it changes or gets a new fetch offset', () => {
    const cache = newCache();
    const { id, watchers } = idlePartition(cache);
    const before = fetch(cache, id, 2);
    expect(before.partitions).toEqual([0, 2]);
    expect(before.context.idleCount()).toBe(1);
    watchers.changed(Change.end);
    purgatory.drain();
    expect(fetch(cache, id, 3).partitions).toEqual([0, 2, 1]);
    const other = newCache();
    const named = idlePartition(other);
    expect(fetch(other, named.id, 2, [wanted(1, 7n)]).partitions).toEqual([0, 2, 1]);
  });

  test('notifies the watchers of its session, which then returns the partition', () => {
    const cache = newCache();
    const { id, watchers } = idlePartition(cache);
    const { watch } = fetch(cache, id, 2).context;
    watch?.listenTo([undefined, undefined]);
    let calls = 0;
    watch?.watchers.addListener(() => calls++);
    watchers.changed(Change.highWatermark);
    purgatory.drain();
    expect(calls).toBe(1);
    expect(watch?.takeChanged().map(({ request }) => request.partition)).toEqual([1]);
    expect(watch?.takeChanged()).toEqual([]);
  });

  test('is returned once, however often it changes while no request waits', () => {
    const cache = newCache();
    const { id, watchers } = idlePartition(cache);
    const { watch } = fetch(cache, id, 2).context;
    for (let round = 0; round < 10; round++) {
      watchers.changed(Change.end);
      purgatory.drain();
    }
    expect(watch?.takeChanged().map(({ request }) => request.partition)).toEqual([1]);
    watchers.changed(Change.end);
    purgatory.drain();
    cache.newContext(request(id, 3, [], { forgotten: [wanted(1)] }), noName, at(0));
    expect(watch?.takeChanged()).toEqual([]);
  });

  test('is returned after a change during a wait, even if it was active before', () => {
    const cache = newCache();
    const id = open(cache, 1);
    const watchers = purgatory.newWatchers();
    const { watch } = fetch(cache, id, 1).context;
    watch?.listenTo([watchers]);
    watchers.changed(Change.role);
    purgatory.drain();
    expect(watch?.takeChanged()).toHaveLength(1);
  });

  test('stays idle after changes that the client does not wait for', () => {
    const cache = newCache();
    const watchers = purgatory.newWatchers();
    const id = open(cache, 1, at(0), { changes: Change.highWatermark });
    const first = opened(cache.newContext(request(id, 1, []), noName, at(0)));
    first.finish([result({ idleUntil: watchers })], at(0));
    watchers.changed(Change.end);
    purgatory.drain();
    expect(fetch(cache, id, 2).partitions).toEqual([]);
    watchers.changed(Change.highWatermark);
    purgatory.drain();
    expect(fetch(cache, id, 3).partitions).toEqual([0]);
  });
});

test.each([
  ['more partitions than one request may have', [wanted(1), wanted(2)]],
  ['a name that no topic can have', [wanted(0, 0n, 'x'.repeat(250))]],
])('a session ends if requests add %s', (_, added) => {
  const cache = newCache();
  const sessionId = open(cache, 1, at(0));
  const next = request(sessionId, 1, added, { maxPartitions: 2 });
  expect(cache.newContext(next, noName, at(0))).toEqual({
    kind: 'error',
    errorCode: Errors.FETCH_SESSION_ID_NOT_FOUND,
  });
  expect(cache.partitionCount).toBe(0);
});

const begin = (cache: FetchSessionCache, ...fields: Parameters<typeof request>) =>
  cache.newContext(request(...fields), noName, at(0));

test('an epoch is valid only once, and 1 follows the highest one', () => {
  const cache = newCache();
  const id = open(cache, 1);
  begin(cache, id, 1, []);
  expect(begin(cache, id, 1, [])).toMatchObject({ errorCode: Errors.INVALID_FETCH_SESSION_EPOCH });
  expect(nextEpoch(2 ** 31 - 1)).toBe(1);
});

test.each([0, -1])('epoch %i closes the session, and a throttled response opens none', (epoch) => {
  const cache = newCache();
  const context = opened(begin(cache, open(cache, 1), epoch, [wanted(0)]));
  expect(context.finishEmpty()).toEqual({ errorCode: 0, sessionId: 0 });
  expect([context.idleCount(), cache.sessionCount]).toEqual([0, 0]);
});

test('a late response leaves a changed partition to the next one', () => {
  const cache = newCache();
  const id = open(cache, 1);
  const contexts = [1, 2].map((epoch) => opened(begin(cache, id, epoch, [])));
  const results = [result({ highWatermark: 6 })];
  expect(contexts.map((each) => each.finish(results, at(0)).included(0))).toEqual([false, true]);
});

test('a response contains each change of the log start offset once', () => {
  const cache = newCache();
  const id = open(cache, 1);
  const included = [2, 2, 1].map((logStartOffset, index) => {
    const context = opened(begin(cache, id, index + 1, []));
    return context.finish([result({ logStartOffset })], at(0)).included(0);
  });
  expect(included).toEqual([true, false, true]);
});

test.each([
  ['names', ['a', 'b'].map((topic) => wanted(0, 0n, topic)), false],
  ['unknown ids', ['a', 'b'].map((topicId) => ({ ...wanted(0, 0n, ''), topicId })), true],
])('a session distinguishes topics by their %s', (_, partitions, usesTopicIds) => {
  const cache = newCache();
  opened(begin(cache, 0, 0, partitions, { usesTopicIds })).finish([result(), result()], at(0));
  expect(opened(begin(cache, 1, 1, [], { usesTopicIds })).partitions()).toEqual(partitions);
  expect(cache.partitionCount).toBe(2);
});

test('a session may reach each limit', () => {
  const cache = newCache({ maxPartitions: 2 });
  const longest = wanted(0, 0n, 'x'.repeat(249));
  const more = { maxPartitions: 2, forgotten: [wanted(0)] };
  expect(begin(cache, open(cache, 2), 1, [longest], more).kind).toBe('fetch');
});

test('a follower that can never fit evicts nobody', () => {
  const cache = newCache({ maxPartitions: 2 });
  open(cache, 1);
  expect([open(cache, 3, at(0), { isFromFollower: true }), cache.sessionCount]).toEqual([0, 1]);
});

test('a session id that is in use is not given out again', () => {
  const draws = [4, 4, 6];
  const cache = new FetchSessionCache(LIMITS, { below: () => draws.shift() ?? 0 }, purgatory);
  expect([open(cache, 1), open(cache, 1)]).toEqual([5, 7]);
});

test('of the old sessions in use, that of the consumer with the lowest id is evicted', () => {
  const cache = newCache();
  open(cache, 1, at(1000), { isFromFollower: true });
  open(cache, 2, at(1000));
  open(cache, 2, at(1000));
  for (const id of [1, 3, 2]) cache.newContext(request(id, 1, []), noName, at(5000));
  expect(open(cache, 2, at(1000 + LIMITS.evictionMs))).toBe(0);
  expect(open(cache, 2, at(1001 + LIMITS.evictionMs))).toBe(4);
  expect([1, 2, 3].map((id) => begin(cache, id, 2, []).kind)).toEqual(['fetch', 'error', 'fetch']);
});

test('a waiting request reads an idle partition when its current replica changes', () => {
  const cache = newCache();
  const [former, current] = [purgatory.newWatchers(), purgatory.newWatchers()];
  opened(begin(cache, 0, 0, [wanted(0)])).finish([result({ idleUntil: former })], at(0));
  opened(begin(cache, 1, 1, [wanted(0)])).finish([result({ idleUntil: current })], at(0));
  const context = opened(begin(cache, 1, 2, []));
  former.changed(Change.end);
  purgatory.drain();
  expect(context.partitions()).toEqual([]);
  current.changed(Change.end);
  purgatory.drain();
  expect(context.partitions()).toEqual([wanted(0)]);
  context.watch?.listenTo([undefined]);
  expect(context.watch?.takeChanged()).toEqual([]);
  current.changed(Change.end);
  purgatory.drain();
  expect(context.watch?.takeChanged()[0]?.watchers).toBe(current);
});
