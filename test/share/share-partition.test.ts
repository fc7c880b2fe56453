/**
 * The states of records on the leader: examples from Kafka 4.4, and random runs against a model.
 */
import { ApiError, Errors } from '../../src/protocol/errors';
import {
  type Acknowledgement,
  type OffsetRange,
  readAcknowledgements,
} from '../../src/share/acknowledgements';
import type { DeadLetterRange, StateBatch } from '../../src/share/persister';
import { ACKNOWLEDGE_TYPES, type AcknowledgeType } from '../../src/share/record-state';
import type { ShareRules } from '../../src/share/rules';
import { type AcquireRequest, type LogSpan, SharePartition } from '../../src/share/share-partition';
import { seededRandom } from '../support/seeded-random';

const RULES: ShareRules = {
  deliveryCountLimit: 5,
  hasDeadLetters: false,
  lockDurationMs: 1000,
  windowSize: 100,
  mayRenew: true,
  isReadCommitted: false,
  offsetReset: 'earliest',
};
const [AVAILABLE, ACKNOWLEDGED, ARCHIVING, ARCHIVED] = [0, 2, 3, 4];

const stored = (firstOffset: number, lastOffset: number, deliveryState: number, count: number) => ({
  firstOffset,
  lastOffset,
  deliveryState,
  deliveryCount: count,
});

/** A log with batches of these sizes. A negative size stands for skipped offsets. */
function logOf(sizes: readonly number[]): LogSpan[] {
  let next = 0;
  return sizes.map((size) => {
    next += Math.abs(size);
    return { firstOffset: next - Math.abs(size), lastOffset: next - 1, isSkipped: size < 0 };
  });
}

class Leader {
  readonly records: SharePartition;
  readonly rules: ShareRules;
  readonly log: readonly LogSpan[];
  /** What `onGivenUp` has reported. */
  readonly givenUp: OffsetRange[] = [];
  nowMs = 0;

  constructor(
    sizes: number[],
    rules: Partial<ShareRules> = {},
    start = 0,
    state: StateBatch[] = [],
  ) {
    this.log = logOf(sizes);
    this.rules = { ...RULES, ...rules };
    this.records = new SharePartition(start, state, this.rules, ({ firstOffset, lastOffset }) =>
      this.givenUp.push({ firstOffset, lastOffset }),
    );
  }

  acquire(asked: Partial<AcquireRequest> = {}) {
    const request = { memberId: 'a', maxRecords: 500, isExact: false, batchSize: 500, ...asked };
    const from = this.records.nextOffset(this.rules);
    const spans = this.log.filter(({ lastOffset }) => lastOffset >= from);
    return this.records.acquire(spans, request, this.rules, this.nowMs);
  }

  /** For example `0-9:1 10-19:2`, with the delivery count after each range. */
  fetch(asked: Partial<AcquireRequest> = {}): string {
    return this.acquire(asked)
      .map((one) => `${one.firstOffset}-${one.lastOffset}:${one.deliveryCount}`)
      .join(' ');
  }

  tryAll(memberId: string, all: readonly Acknowledgement[]): number {
    try {
      this.records.acknowledge(memberId, all, this.rules, this.nowMs);
      return Errors.NONE;
    } catch (error) {
      if (error instanceof ApiError) return error.code;
      throw error;
    }
  }

  say(type: AcknowledgeType, firstOffset: number, lastOffset: number, memberId = 'a'): number {
    return this.tryAll(memberId, [{ type, firstOffset, lastOffset }]);
  }

  write(isStored = true) {
    const change = this.records.takeWrite(false);
    this.records.finishWrite(isStored);
    return change;
  }
}

describe('acquiring', () => {
  test('MaxRecords rounds up to the end of a batch, unless it is exact', () => {
    const leader = new Leader([10, 10, 10]);
    expect(leader.fetch({ maxRecords: 3, isExact: true })).toBe('0-2:1');
    expect(leader.fetch({ maxRecords: 8 })).toBe('3-9:1 10-19:1');
  });

  test('BatchSize splits ranges at the borders of batches', () => {
    expect(new Leader([4, 4, 4, 4]).fetch({ batchSize: 5 })).toBe('0-7:1 8-15:1');
  });

  test('one open record stops a full window, and redelivery continues inside (KAFKA-19808)', () => {
    const leader = new Leader([60, 60, 60]);
    expect(leader.fetch()).toBe('0-119:1');
    leader.say('accept', 2, 119);
    leader.say('release', 1, 1);
    leader.write();
    expect([leader.fetch(), leader.fetch()]).toEqual(['1-1:2', '']);
    leader.say('accept', 0, 1);
    leader.write();
    expect(leader.fetch()).toBe('120-179:1');
  });

  test('failing records come in smaller parts, and alone for their last attempt', () => {
    const leader = new Leader([16]);
    const seen = Array.from({ length: 13 }, () => {
      const text = leader.fetch();
      leader.records.release('a', leader.rules);
      return text;
    });
    const singles = [0, 1, 2, 3, 4, 5, 6, 7].map((offset) => `${offset}-${offset}:5`);
    expect(seen).toEqual(['0-15:1', '0-15:2', '0-15:3', '0-7:4', ...singles, '8-15:4']);
  });

  test('failing records share no response with others', () => {
    const leader = new Leader([4, 4, 4], {}, 0, [stored(4, 7, AVAILABLE, 3)]);
    const seen = Array.from({ length: 4 }, () => leader.fetch());
    expect(seen).toEqual(['0-3:1', '4-5:4', '6-7:4', '8-11:1']);
  });

  test('holes in the stored state are delivered, from a start inside a batch (KAFKA-19954)', () => {
    const state = [stored(5, 6, ACKNOWLEDGED, 1), stored(9, 11, AVAILABLE, 1)];
    expect(new Leader([10, 10], {}, 3, state).fetch()).toBe('3-4:1 7-8:1 9-11:2 12-19:1');
  });

  test.each([
    [2, 100, 1],
    [3, 100, 2],
    [4, 100, 6],
    [7, 100, 11],
    [500, 13, 12],
    [500, 10, 7],
  ])('for %i records and a window of %i, the log is read up to %i', (count, windowSize, last) => {
    const state = [stored(3, 5, ACKNOWLEDGED, 1), stored(8, 9, ARCHIVED, 1)];
    const { records, rules } = new Leader([20], { windowSize }, 0, state);
    expect(records.lastWantedOffset(count, rules)).toBe(last);
  });

  test('only records that were read are delivered, and a redelivery ends with its batch', () => {
    const leader = new Leader([4, 4, 4], {}, 0, [stored(0, 11, AVAILABLE, 1)]);
    expect(leader.fetch({ maxRecords: 1 })).toBe('0-3:2');
    const request = { memberId: 'a', maxRecords: 500, isExact: true, batchSize: 500 };
    expect(leader.records.acquire(leader.log.slice(1, 2), request, leader.rules, 0)).toEqual([
      { firstOffset: 4, lastOffset: 7, deliveryCount: 2 },
    ]);
  });

  test('skipped offsets are archived, also if they were available before', () => {
    const leader = new Leader([-5, 2, -1_000_000_000, 2], {}, 0, [stored(0, 3, AVAILABLE, 1)]);
    expect(leader.fetch()).toBe('5-6:1 1000000007-1000000008:1');
    expect(leader.write()).toMatchObject({ startOffset: 5, deliveryCompleteCount: 1_000_000_000 });
  });
});

describe('acknowledging', () => {
  test('a write has the start offset that holds after it, which moves only then', () => {
    const leader = new Leader([10]);
    leader.fetch();
    leader.say('accept', 0, 5);
    leader.say('reject', 8, 8);
    expect(leader.records.takeWrite(false)).toEqual({
      startOffset: 6,
      deliveryCompleteCount: 1,
      stateBatches: [stored(8, 8, ARCHIVED, 1)],
    });
    expect(leader.records.startOffset).toBe(0);
    leader.records.finishWrite(true);
    expect(leader.records.startOffset).toBe(6);
  });

  test('a start offset is still written after the write of a higher one has failed', () => {
    const leader = new Leader([10]);
    leader.fetch();
    leader.say('accept', 0, 5);
    leader.write(false);
    expect(leader.write()).toBeUndefined();
    leader.records.skipTo(3);
    expect([leader.write()?.startOffset, leader.write()]).toEqual([3, undefined]);
  });

  test('records that are acquired before their release is written are stored as released', () => {
    const leader = new Leader([4]);
    leader.fetch();
    leader.records.release('a', leader.rules);
    expect(leader.fetch({ maxRecords: 2, isExact: true })).toBe('0-1:2');
    const stateBatches = [stored(0, 1, AVAILABLE, 1), stored(2, 3, AVAILABLE, 1)];
    expect(leader.write()?.stateBatches).toEqual(stateBatches);
  });

  test('only a request that does more than renew waits for a write', () => {
    const leader = new Leader([4]);
    leader.fetch();
    const needsWrite = (...types: AcknowledgeType[]) => {
      const all = types.map((type, at) => ({ type, firstOffset: at, lastOffset: at }));
      return leader.records.acknowledge('a', all, leader.rules, 0);
    };
    expect([needsWrite('renew'), needsWrite('renew', 'accept')]).toEqual([false, true]);
  });

  test('a lock ends at its deadline, also before its timer has run', () => {
    const leader = new Leader([4]);
    leader.fetch();
    leader.nowMs = RULES.lockDurationMs - 1;
    expect(leader.say('accept', 0, 0)).toBe(Errors.NONE);
    leader.nowMs += 1;
    expect(leader.say('accept', 1, 1)).toBe(Errors.INVALID_RECORD_STATE);
    expect(leader.records.expireLocks(leader.rules, leader.nowMs)).toBe(3);
  });

  test('errors are those of Kafka', () => {
    const leader = new Leader([10], { mayRenew: false });
    expect(leader.say('accept', 0, 0)).toBe(Errors.INVALID_RECORD_STATE);
    leader.fetch();
    expect(leader.say('accept', 0, 10)).toBe(Errors.INVALID_REQUEST);
    expect(leader.say('accept', 0, 9, 'b')).toBe(Errors.INVALID_RECORD_STATE);
    expect(leader.say('renew', 0, 9)).toBe(Errors.INVALID_RECORD_STATE);
  });

  test('a late acknowledgement does not disturb a log start that has moved (KAFKA-19859)', () => {
    const leader = new Leader([5, 5, 5]);
    leader.fetch({ maxRecords: 5 });
    leader.records.skipTo(7);
    expect(leader.say('release', 0, 4)).toBe(Errors.NONE);
    expect(leader.write()?.startOffset).toBe(7);
    expect(leader.fetch()).toBe('7-14:1');
  });

  test('the end of a session releases records behind those of others, and keeps counts (KAFKA-19953, 19972)', () => {
    const leader = new Leader([9]);
    for (const memberId of ['a', 'b', 'a'])
      leader.fetch({ memberId, maxRecords: 3, isExact: true });
    leader.records.release('a', leader.rules);
    expect(leader.fetch()).toBe('0-2:2 6-8:2');
  });

  test('a new leader resumes dead letters, and holds the start offset until they are written', () => {
    const state = [stored(0, 1, ARCHIVING, 1), stored(2, 2, ARCHIVING, 5)];
    const { records } = new Leader([5], {}, 0, state);
    const dead = records.takeDeadLetterRanges();
    expect(dead.map(({ cause }) => cause)).toEqual(['rejected', 'delivery-limit']);
    expect([records.takeDeadLetterRanges(), records.startOffset]).toEqual([[], 0]);
    records.archive(dead);
    expect(records.takeWrite(false)?.startOffset).toBe(3);
  });

  const batch = (first: number, last: number, ...acknowledgeTypes: number[]) => ({
    firstOffset: BigInt(first),
    lastOffset: BigInt(last),
    acknowledgeTypes,
  });

  test('adjacent offsets with the same type become one range', () => {
    expect(readAcknowledgements([batch(2, 4, 1, 1, 0), batch(5, 9, 4)], true)).toEqual([
      { firstOffset: 2, lastOffset: 3, type: 'accept' },
      { firstOffset: 4, lastOffset: 4, type: 'gap' },
      { firstOffset: 5, lastOffset: 9, type: 'renew' },
    ]);
  });

  test.each([
    ['a reversed range', [batch(1, 0, 1)]],
    ['overlapping ranges', [batch(0, 1, 1), batch(1, 2, 1)]],
    ['no type', [batch(0, 0)]],
    ['too few types', [batch(0, 2, 1, 1)]],
    ['an unknown type', [batch(0, 1, 1, 5)]],
    ['a negative type', [batch(0, 1, -1)]],
    ['renew without IsRenewAck', [batch(0, 1, 4)]],
  ])('the format is invalid with %s', (_name, batches) => {
    expect(readAcknowledgements(batches, false)).toBeUndefined();
  });
});

/** One record, with the rules written out once more. */
interface ModelRecord {
  state: 'available' | 'acquired' | 'archiving' | 'finished';
  count: number;
  owner: string;
  untilMs: number;
  /** The outcome of an acknowledgement that is not stored yet. */
  next: ModelRecord['state'] | undefined;
  isSent: boolean;
  /** Why the record has failed, or will have failed when `next` is stored. */
  cause?: DeadLetterRange['cause'] | undefined;
}

test('random runs agree with a model that has one entry for each record', () => {
  for (let seed = 0; seed < 60; seed++) {
    try {
      runAgainstModel(seededRandom(seed));
    } catch (error) {
      throw new Error(`seed ${seed}: ${error}`, { cause: error });
    }
  }
});

/** `expect` is too slow for the inner loop. */
function same(actual: unknown, expected: unknown): void {
  if (JSON.stringify(actual) !== JSON.stringify(expected)) expect(actual).toEqual(expected);
}

const offsetsOf = ({ firstOffset, lastOffset }: { firstOffset: number; lastOffset: number }) =>
  Array.from({ length: lastOffset - firstOffset + 1 }, (_, index) => firstOffset + index);

function runAgainstModel(draw: (bound: number) => number): void {
  const sizes = Array.from({ length: 20 }, () => (1 + draw(5)) * (draw(6) === 0 ? -1 : 1));
  const given = { deliveryCountLimit: 2 + draw(5), hasDeadLetters: draw(2) === 0, windowSize: 20 };
  const leader = new Leader(sizes, given);
  const { records, rules } = leader;
  const model = leader.log.flatMap((span) =>
    offsetsOf(span).map((): ModelRecord => {
      const state = span.isSkipped ? 'finished' : 'available';
      return { state, count: 0, owner: '', untilMs: 0, next: undefined, isSent: false };
    }),
  );
  const at = (offset: number) => model[offset] as ModelRecord;
  const givenUp = rules.hasDeadLetters ? 'archiving' : 'finished';
  const released = ({ count }: ModelRecord) =>
    count < rules.deliveryCountLimit ? 'available' : givenUp;
  const isLocked = ({ state, next }: ModelRecord) => state === 'acquired' && next === undefined;
  const causeOfRelease = (one: ModelRecord): ModelRecord['cause'] =>
    released(one) === 'available' ? undefined : 'delivery-limit';
  /** The offsets that have failed in the current step. */
  const failed: number[] = [];
  /** Returns how many locks have expired. */
  const expire = (nowMs: number): number => {
    const expired = model.filter((one) => isLocked(one) && one.untilMs <= nowMs);
    for (const one of expired) {
      Object.assign(one, { state: released(one), cause: causeOfRelease(one) });
      if (one.cause !== undefined) failed.push(model.indexOf(one));
    }
    return expired.length;
  };
  let write: ReturnType<SharePartition['takeWrite']>;
  /** The offsets that a new leader would not deliver, and those that it must not. */
  const storedAsDone = new Set<number>();
  const confirmed = new Set<number>();

  const fetch = (memberId: string): void => {
    const request = { memberId, maxRecords: 1 + draw(12), isExact: draw(2) === 0, batchSize: 4 };
    const lowest = model.findIndex(({ state }) => state === 'available');
    const isInWindow = lowest >= 0 && lowest < records.endOffset;
    const before = records.endOffset;
    const wasFull = before - records.startOffset >= rules.windowSize;
    const got = leader.acquire(request).flatMap((range) => {
      for (const offset of offsetsOf(range)) same(range.deliveryCount, at(offset).count + 1);
      return offsetsOf(range);
    });
    const available = model.flatMap(({ state }, offset) => (state === 'available' ? [offset] : []));
    same(got, available.slice(0, got.length));
    same(got.length > 0, lowest >= 0 && (isInWindow || !wasFull));
    if (wasFull) same(records.endOffset, before);
    if (request.isExact) same(got.length <= request.maxRecords, true);
    for (const one of got.map(at)) {
      const untilMs = leader.nowMs + rules.lockDurationMs;
      Object.assign(one, { state: 'acquired', count: one.count + 1, owner: memberId, untilMs });
      if (one.count === rules.deliveryCountLimit && one.count > 2) same(got.length, 1);
    }
  };

  const acknowledge = (memberId: string): void => {
    const mine = (one: ModelRecord) => isLocked(one) && one.owner === memberId;
    const all = model.flatMap((one, offset) => {
      const isChosen = offset < records.endOffset && (mine(one) ? draw(3) > 0 : draw(200) === 0);
      const type = ACKNOWLEDGE_TYPES[draw(5)] as AcknowledgeType;
      return isChosen ? [{ firstOffset: offset, lastOffset: offset, type }] : [];
    });
    const open = all.filter(({ firstOffset }) => firstOffset >= records.startOffset);
    const isValid = open
      .map(({ firstOffset }) => at(firstOffset))
      .every((one) => mine(one) && one.untilMs > leader.nowMs);
    same(leader.tryAll(memberId, all), isValid ? Errors.NONE : Errors.INVALID_RECORD_STATE);
    for (const { firstOffset, type } of isValid ? open : []) {
      const one = at(firstOffset);
      if (type === 'renew') one.untilMs = leader.nowMs + rules.lockDurationMs;
      else if (type === 'release') one.next = released(one);
      else one.next = type === 'reject' ? givenUp : 'finished';
      if (type === 'release') one.cause = causeOfRelease(one);
      if (type === 'reject') one.cause = 'rejected';
    }
  };

  const startOrFinishWrite = (): void => {
    if (write === undefined) {
      write = records.takeWrite(false);
      for (const one of model) one.isSent = one.next !== undefined;
      const done = model
        .slice(0, records.endOffset)
        .filter((one) => (one.next ?? one.state) === 'finished');
      if (write) same(write.startOffset + write.deliveryCompleteCount, done.length);
      return;
    }
    const isStored = draw(4) > 0;
    records.finishWrite(isStored);
    model.forEach((one, offset) => {
      if (!one.isSent) return;
      if (isStored) one.state = one.next ?? one.state;
      else one.cause = undefined;
      if (one.cause !== undefined) failed.push(offset);
      if (isStored && one.state !== 'available') confirmed.add(offset);
      Object.assign(one, { next: undefined, isSent: false });
    });
    const below = stored(0, write.startOffset - 1, ARCHIVED, 0);
    for (const batch of isStored ? [below, ...write.stateBatches] : []) {
      if (batch.deliveryState !== AVAILABLE)
        for (const one of offsetsOf(batch)) storedAsDone.add(one);
    }
    same(
      [...confirmed].filter((offset) => !storedAsDone.has(offset)),
      [],
    );
    same(
      [...storedAsDone].filter((offset) => /available|acquired/.test(at(offset).state)),
      [],
    );
    write = undefined;
  };

  const others = [
    (memberId: string) => {
      records.release(memberId, rules);
      for (const one of model) if (one.owner === memberId) one.untilMs = -Infinity;
      expire(-Infinity);
    },
    () => {
      leader.nowMs += draw(700);
      same(records.expireLocks(rules, leader.nowMs), expire(leader.nowMs));
    },
    () => {
      const dead = records.takeDeadLetterRanges();
      records.archive(dead);
      for (const range of dead) {
        for (const one of offsetsOf(range).map(at)) {
          same([one.state, one.cause, one.count], ['archiving', range.cause, range.deliveryCount]);
          one.state = 'finished';
        }
      }
    },
    () => {
      const logStart = Math.min(model.length, records.startOffset + draw(3));
      records.skipTo(logStart);
      for (const one of model.slice(0, logStart)) {
        Object.assign(one, { state: 'finished', next: undefined, isSent: false });
      }
    },
  ];
  const steps = [fetch, fetch, acknowledge, acknowledge, startOrFinishWrite, startOrFinishWrite];
  for (let step = 0; step < 120; step++) {
    (draw(4) === 0 ? others[draw(4)] : steps[draw(6)])?.(`member-${draw(3)}`);
    const firstOpen = model.findIndex(({ state }) => state !== 'finished');
    same(records.startOffset, Math.min(records.endOffset, firstOpen < 0 ? Infinity : firstOpen));
    same(
      records.locks.flatMap((lock) => offsetsOf(lock).map((offset) => [offset, lock.memberId])),
      model.flatMap((one, offset) => (isLocked(one) ? [[offset, one.owner]] : [])),
    );
    same(leader.givenUp.splice(0).flatMap(offsetsOf), failed.splice(0));
    same(records.nextExpiryMs, Math.min(...model.filter(isLocked).map(({ untilMs }) => untilMs)));
    same(
      records.holdsAny('member-0'),
      model.some(({ state, owner }) => state === 'acquired' && owner === 'member-0'),
    );
  }
  // When all changes are stored, each failed record is due for its dead letter.
  if (write !== undefined) startOrFinishWrite();
  leader.write();
  const archiving = ({ state, next }: ModelRecord) => (next ?? state) === 'archiving';
  same(
    records.takeDeadLetterRanges().flatMap(offsetsOf),
    model.flatMap((one, offset) => (archiving(one) ? [offset] : [])),
  );
}

test('acknowledgements cannot split a huge batch into any number of ranges', () => {
  const leader = new Leader([1_000_000]);
  leader.fetch();
  leader.nowMs += 1;
  const renewals = Array.from({ length: 50_001 }, (_, at): Acknowledgement => {
    return { type: 'renew', firstOffset: 2 * at, lastOffset: 2 * at };
  });
  expect(leader.tryAll('a', renewals)).toBe(Errors.INVALID_REQUEST);
  expect(leader.records.locks).toHaveLength(1);
  expect(leader.say('accept', 0, 999_999)).toBe(Errors.NONE);
});

test('invalid stored batches break no invariant of the window', () => {
  const random = seededRandom(7);
  const offsets = [-5, -1, 0, 1, 2, 5, 9, 10, 30, 2 ** 53 - 1, 2 ** 53, 2 ** 63];
  const anyOffset = () => offsets[random(offsets.length)] ?? 0;
  for (let round = 0; round < 300; round++) {
    const state = [0, 1, 2].map(() => stored(anyOffset(), anyOffset(), random(7) - 1, random(9)));
    const leader = new Leader([10, 10], {}, random(3), state);
    expect(() => {
      leader.say('accept', anyOffset(), anyOffset());
      for (const { firstOffset } of leader.acquire())
        leader.say('release', firstOffset, firstOffset);
      leader.write();
      leader.records.archive(leader.records.takeDeadLetterRanges());
    }).not.toThrow();
  }
});

test('an invariant stops a caller that would archive records which nobody has given up', () => {
  const leader = new Leader([10]);
  leader.fetch();
  const dead = { firstOffset: 2, lastOffset: 3, deliveryCount: 1, cause: 'rejected' } as const;
  expect(() => leader.records.archive([dead])).toThrow('only archiving records');
});
