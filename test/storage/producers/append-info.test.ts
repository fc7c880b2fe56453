/** Which batches of idempotent and transactional producers are new, duplicates or rejected. */

import { wallMs } from '../../../src/base/times';
import { Errors } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { CorruptRecordError } from '../../../src/protocol/records/corrupt-record-error';
import {
  type AppendOptions,
  beginVerification,
  ProducerAppendInfo,
  type ProducerOrigin,
} from '../../../src/storage/producers/append-info';
import { ProducerStateManager } from '../../../src/storage/producers/state-manager';
import { batchBy, batchOf, markerBy } from '../support';

const UNCHECKED: AppendOptions = { verification: 'unchecked' };

/** Updates producer state like a log, but without a log. */
class Fixture {
  readonly producers = new ProducerStateManager();
  offset = 0;

  append(bytes: Buffer, origin: ProducerOrigin = 'client', checks: AppendOptions = UNCHECKED) {
    const append = new ProducerAppendInfo(this.producers, origin, checks);
    const objection = append.add(bytes, 0, this.offset);
    if (objection !== undefined) return objection;
    const aborted = append.commit();
    const count = bytes.readInt32BE(23) + 1;
    this.offset += count;
    return { outcome: 'appended', baseOffset: this.offset - count, aborted };
  }

  /** The broker starts to verify the transaction of a batch with that sequence. */
  verify(producerEpoch: number, baseSequence: number, supportsEpochBump = true) {
    const beginning = { producerId: 7, producerEpoch, baseSequence, supportsEpochBump };
    return this.producers.verifications.begin(beginning, wallMs(0));
  }

  state(producerId = 7) {
    return this.producers.get(producerId);
  }
}

const APPENDED = { outcome: 'appended' };
const OUT_OF_ORDER = { outcome: 'rejected', errorCode: Errors.OUT_OF_ORDER_SEQUENCE_NUMBER };
const STALE_EPOCH = { outcome: 'rejected', errorCode: Errors.INVALID_PRODUCER_EPOCH };
const NOT_VERIFIED = { outcome: 'rejected', errorCode: Errors.INVALID_TXN_STATE };

const data = (epoch: number, sequence: number) =>
  batchBy(7, epoch, sequence, 1, 1000, { isTransactional: true });

describe('sequences', () => {
  test('continue without gaps', () => {
    const fixture = new Fixture();
    expect(fixture.append(batchBy(7, 0, 0, 3))).toMatchObject(APPENDED);
    expect(fixture.append(batchBy(7, 0, 3, 2))).toMatchObject(APPENDED);
    expect(fixture.append(batchBy(7, 0, 6))).toMatchObject(OUT_OF_ORDER);
    expect(fixture.append(batchBy(7, 0, 5))).toMatchObject(APPENDED);
  });

  test('can start anywhere for an unknown producer', () => {
    expect(new Fixture().append(batchBy(7, 0, 1234))).toMatchObject(APPENDED);
  });

  test('start at 0 in a new epoch', () => {
    const fixture = new Fixture();
    fixture.append(batchBy(7, 0, 0));
    expect(fixture.append(batchBy(7, 1, 1))).toMatchObject(OUT_OF_ORDER);
    expect(fixture.append(batchBy(7, 1, 0))).toMatchObject(APPENDED);
    expect(fixture.state()?.batches).toHaveLength(1);
  });

  test('continue with 0 after 2^31 - 1, also within a batch', () => {
    const fixture = new Fixture();
    fixture.append(batchBy(7, 0, 0x7fffffff - 1, 2));
    expect(fixture.append(batchBy(7, 0, 0, 1))).toMatchObject(APPENDED);
    const other = new Fixture();
    const wrapping = batchBy(7, 0, 0x7fffffff, 3);
    other.append(wrapping);
    expect(other.append(wrapping)).toMatchObject({ outcome: 'duplicate' });
    expect(other.append(batchBy(7, 0, 2))).toMatchObject(APPENDED);
  });

  test('are not checked in batches of a coordinator', () => {
    const fixture = new Fixture();
    const batch = batchOf(1, 1000, {
      producerId: 7,
      producerEpoch: 3,
      baseSequence: 5,
      isTransactional: true,
    });
    expect(fixture.append(batch, 'coordinator')).toMatchObject(APPENDED);
    expect(fixture.append(batch, 'coordinator')).toMatchObject(APPENDED);
  });

  test('of different producers are independent', () => {
    const fixture = new Fixture();
    fixture.append(batchBy(7, 0, 0));
    expect(fixture.append(batchBy(8, 0, 0))).toMatchObject(APPENDED);
    expect(fixture.append(batchBy(7, 0, 1))).toMatchObject(APPENDED);
    expect(fixture.producers.count).toBe(2);
  });
});

describe('a duplicate batch', () => {
  test('is recognized if it is one of the last five, and has its original offset', () => {
    const fixture = new Fixture();
    for (let at = 0; at < 6; at++) fixture.append(batchBy(7, 0, at * 2, 2));
    expect(fixture.append(batchBy(7, 0, 2, 2))).toMatchObject({
      outcome: 'duplicate',
      batch: { lastOffset: 3, offsetDelta: 1 },
    });
    expect(fixture.append(batchBy(7, 0, 10, 2))).toMatchObject({ outcome: 'duplicate' });
    expect(fixture.append(batchBy(7, 0, 0, 2))).toMatchObject(OUT_OF_ORDER);
  });

  test('has the same first and last sequence', () => {
    const fixture = new Fixture();
    fixture.append(batchBy(7, 0, 0, 4));
    expect(fixture.append(batchBy(7, 0, 0, 3))).toMatchObject(OUT_OF_ORDER);
    expect(fixture.append(batchBy(7, 0, 1, 3))).toMatchObject(OUT_OF_ORDER);
  });

  test('from an older epoch is rejected because of its epoch', () => {
    const fixture = new Fixture();
    fixture.append(batchBy(7, 0, 0));
    fixture.append(batchBy(7, 1, 0));
    expect(fixture.append(batchBy(7, 0, 0))).toMatchObject(STALE_EPOCH);
  });
});

describe('transactions', () => {
  test('start with the first transactional batch and end with a marker', () => {
    const fixture = new Fixture();
    fixture.append(batchOf(5));
    fixture.append(data(0, 0));
    fixture.append(data(0, 1));
    expect(fixture.state()?.currentTxnFirstOffset).toBe(5);
    expect(fixture.append(markerBy(7, 0, 'commit', 4), 'coordinator')).toMatchObject(APPENDED);
    expect(fixture.state()).toMatchObject({ currentTxnFirstOffset: -1, coordinatorEpoch: 4 });
    expect(fixture.append(data(0, 2))).toMatchObject(APPENDED);
    expect(fixture.state()?.currentTxnFirstOffset).toBe(8);
  });

  test('do not allow non-transactional batches of the same producer', () => {
    const fixture = new Fixture();
    fixture.append(data(0, 0));
    expect(fixture.append(batchBy(7, 0, 1))).toMatchObject({
      outcome: 'rejected',
      errorCode: Errors.INVALID_TXN_STATE,
    });
  });

  test('reject markers with an older coordinator epoch or producer epoch', () => {
    const fixture = new Fixture();
    fixture.append(data(1, 0));
    fixture.append(markerBy(7, 1, 'commit', 4), 'coordinator');
    expect(fixture.append(markerBy(7, 1, 'abort', 3), 'coordinator')).toMatchObject({
      outcome: 'rejected',
      errorCode: Errors.TRANSACTION_COORDINATOR_FENCED,
    });
    expect(fixture.append(markerBy(7, 0, 'abort', 4), 'coordinator')).toMatchObject(STALE_EPOCH);
  });

  test('require sequence 0 after a marker with a new epoch', () => {
    const fixture = new Fixture();
    fixture.append(data(0, 0));
    fixture.append(markerBy(7, 1, 'commit', 4), 'coordinator');
    expect(fixture.append(data(1, 1))).toMatchObject(OUT_OF_ORDER);
    expect(fixture.append(data(1, 0))).toMatchObject(APPENDED);
  });
});

describe('the first unstable offset', () => {
  const dataBy = (producerId: number, sequence: number, epoch = 0) =>
    batchBy(producerId, epoch, sequence, 1, 1000, { isTransactional: true });

  test('is the first offset of the oldest ongoing transaction', () => {
    const fixture = new Fixture();
    expect(fixture.producers.firstUnstableOffset).toBeUndefined();
    fixture.append(dataBy(7, 0));
    fixture.append(dataBy(8, 0));
    fixture.append(dataBy(7, 1));
    expect(fixture.producers.firstUnstableOffset).toBe(0);
    fixture.append(markerBy(7, 0, 'commit', 1), 'coordinator');
    fixture.producers.highWatermarkChanged(4);
    expect(fixture.producers.firstUnstableOffset).toBe(1);
  });

  test('does not advance before the marker is below the high watermark', () => {
    const fixture = new Fixture();
    fixture.append(dataBy(7, 0));
    fixture.append(markerBy(7, 0, 'commit', 1), 'coordinator');
    fixture.producers.highWatermarkChanged(1);
    expect(fixture.producers.firstUnstableOffset).toBe(0);
    fixture.producers.highWatermarkChanged(2);
    expect(fixture.producers.firstUnstableOffset).toBeUndefined();
  });

  test('stays at a transaction that started first and ended last', () => {
    const fixture = new Fixture();
    fixture.append(dataBy(7, 0));
    fixture.append(dataBy(8, 0));
    fixture.append(markerBy(8, 0, 'commit', 1), 'coordinator');
    fixture.append(markerBy(7, 0, 'commit', 1), 'coordinator');
    expect(fixture.producers.firstUnstableOffset).toBe(0);
    fixture.producers.highWatermarkChanged(3);
    expect(fixture.producers.firstUnstableOffset).toBe(0);
    fixture.producers.highWatermarkChanged(4);
    expect(fixture.producers.firstUnstableOffset).toBeUndefined();
  });

  test('determines the last stable offset of an aborted transaction', () => {
    const fixture = new Fixture();
    fixture.append(dataBy(7, 0));
    fixture.append(dataBy(8, 0));
    expect(fixture.append(markerBy(8, 0, 'abort', 1), 'coordinator')).toMatchObject({
      aborted: [{ producerId: 8, firstOffset: 1, lastOffset: 2, lastStableOffset: 0 }],
    });
    expect(fixture.append(markerBy(7, 0, 'abort', 1), 'coordinator')).toMatchObject({
      aborted: [{ producerId: 7, firstOffset: 0, lastOffset: 3, lastStableOffset: 4 }],
    });
  });

  test('ignores a marker without a transaction', () => {
    const fixture = new Fixture();
    expect(fixture.append(markerBy(7, 0, 'abort', 1), 'coordinator')).toMatchObject({
      aborted: [],
    });
    expect(fixture.producers.firstUnstableOffset).toBeUndefined();
  });

  test('includes the ongoing transactions of a snapshot, in any order', () => {
    const fixture = new Fixture();
    fixture.append(dataBy(8, 0));
    fixture.append(dataBy(7, 0));
    const states = [fixture.state(7), fixture.state(8)].filter((state) => state !== undefined);
    const other = new Fixture();
    other.producers.restore(states);
    other.offset = 2;
    expect(other.producers.firstUnstableOffset).toBe(0);
    other.append(markerBy(8, 0, 'commit', 1), 'follower');
    other.producers.highWatermarkChanged(3);
    expect(other.producers.firstUnstableOffset).toBe(1);
  });
});

describe('transaction version 2 (KIP-890)', () => {
  const V2: AppendOptions = { transactionVersion: 2 };

  test('a marker must have a higher epoch than the records', () => {
    const fixture = new Fixture();
    fixture.append(data(3, 0));
    const late = markerBy(7, 3, 'abort', 1);
    expect(fixture.append(late, 'coordinator', V2)).toMatchObject(STALE_EPOCH);
    expect(fixture.append(markerBy(7, 4, 'abort', 1), 'coordinator', V2)).toMatchObject(APPENDED);
    expect(fixture.state()).toMatchObject({ producerEpoch: 4, currentTxnFirstOffset: -1 });
  });

  test('a marker can be written again after its transaction has ended', () => {
    const fixture = new Fixture();
    fixture.append(data(3, 0));
    fixture.append(markerBy(7, 4, 'commit', 1), 'coordinator', V2);
    expect(fixture.append(markerBy(7, 4, 'commit', 1), 'coordinator', V2)).toMatchObject(APPENDED);
  });

  test('a marker can have the epoch of the records if that is the highest epoch', () => {
    const fixture = new Fixture();
    fixture.append(data(0x7fff, 0));
    const marker = markerBy(7, 0x7fff, 'commit', 1);
    expect(fixture.append(marker, 'coordinator', V2)).toMatchObject(APPENDED);
  });

  test('a client cannot start a transaction without verification', () => {
    const fixture = new Fixture();
    expect(fixture.append(data(0, 0), 'client', {})).toMatchObject(NOT_VERIFIED);
    const verification = fixture.verify(0, 0);
    expect(fixture.append(data(0, 0), 'client', { verification })).toMatchObject(APPENDED);
    // The transaction has started, so the next batches need no verification.
    expect(fixture.append(data(0, 1), 'client', {})).toMatchObject(APPENDED);
  });

  test('a verification is not valid for the next transaction', () => {
    const fixture = new Fixture();
    const verification = fixture.verify(0, 0, false);
    fixture.append(markerBy(7, 0, 'abort', 1), 'coordinator');
    expect(fixture.append(data(0, 0), 'client', { verification })).toMatchObject(NOT_VERIFIED);
  });

  test('a verification remains valid if a marker starts its epoch', () => {
    const fixture = new Fixture();
    fixture.append(data(0, 0));
    const verification = fixture.verify(1, 0);
    fixture.append(markerBy(7, 1, 'commit', 1), 'coordinator', V2);
    expect(fixture.append(data(1, 0), 'client', { verification })).toMatchObject(APPENDED);
  });

  test('of several batches that wait for verification the one with the lowest sequence comes first', () => {
    const fixture = new Fixture();
    fixture.verify(0, 5, false);
    const verification = fixture.verify(0, 3, false);
    expect(fixture.append(data(0, 5), 'client', { verification })).toMatchObject(OUT_OF_ORDER);
    expect(fixture.append(data(0, 3), 'client', { verification })).toMatchObject(APPENDED);
  });

  test('a new epoch resets the lowest sequence', () => {
    const fixture = new Fixture();
    fixture.verify(0, 0, false);
    const verification = fixture.verify(1, 4, false);
    expect(verification.lowestSequence).toBe(4);
  });

  test('an unknown producer starts a transaction with sequence 0', () => {
    const fixture = new Fixture();
    const verification = fixture.verify(0, 6);
    expect(fixture.append(data(0, 6), 'client', { verification })).toMatchObject(OUT_OF_ORDER);
    const older = new Fixture();
    const byVersion1 = older.verify(0, 6, false);
    const appended = older.append(data(0, 6), 'client', { verification: byVersion1 });
    expect(appended).toMatchObject(APPENDED);
  });

  test('an old epoch is reported before a missing verification', () => {
    const fixture = new Fixture();
    fixture.append(data(4, 0));
    expect(fixture.append(data(3, 0), 'client', {})).toMatchObject(STALE_EPOCH);
  });

  test('a verification expires like an idle producer', () => {
    const fixture = new Fixture();
    const verification = fixture.verify(0, 0);
    fixture.producers.removeExpired(wallMs(1000), 1000);
    expect(fixture.append(data(0, 0), 'client', { verification })).toMatchObject(NOT_VERIFIED);
  });
});

test('a follower accepts everything that its leader accepted', () => {
  const fixture = new Fixture();
  fixture.append(batchBy(7, 5, 0), 'follower');
  expect(fixture.append(batchBy(7, 3, 99), 'follower')).toMatchObject(APPENDED);
  expect(fixture.state()).toMatchObject({ producerEpoch: 3 });
});

test('if one batch of an append is rejected, the others do not change the producer state', () => {
  const producers = new ProducerStateManager();
  const good = new ProducerAppendInfo(producers, 'coordinator');
  good.add(batchBy(7, 1, 0), 0, 0);
  expect(good.add(batchBy(7, 0, 0), 0, 1)).toMatchObject(STALE_EPOCH);
  expect(producers.count).toBe(0);
});

test('an idle producer expires unless it has an ongoing transaction', () => {
  const fixture = new Fixture();
  fixture.append(batchBy(7, 0, 0, 1, 1000));
  fixture.append(batchBy(8, 0, 0, 1, 1000, { isTransactional: true }));
  fixture.producers.removeExpired(wallMs(1999), 1000);
  expect(fixture.producers.count).toBe(2);
  fixture.producers.removeExpired(wallMs(2000), 1000);
  expect(fixture.state(7)).toBeUndefined();
  expect(fixture.state(8)).toBeDefined();
});

test('a producer is idle from the time of the broker at which it wrote its last batch', () => {
  const fixture = new Fixture();
  for (const sequence of [0, 1, 2]) fixture.append(batchBy(7, 0, sequence, 1, 1000));
  const brokerTimeOf = (offset: number, timestamp: number) => timestamp + offset * 100;
  fixture.producers.removeExpired(wallMs(2199), 1000, brokerTimeOf);
  expect(fixture.producers.count).toBe(1);
  fixture.producers.removeExpired(wallMs(2200), 1000, brokerTimeOf);
  expect(fixture.producers.count).toBe(0);
});

test('a producer is described by its last batch or marker, even if that has an older timestamp', () => {
  const fixture = new Fixture();
  const { producers } = fixture;
  fixture.append(batchBy(7, 0, 0, 1, 3000));
  fixture.append(batchBy(7, 0, 1, 2, 2000));
  fixture.append(data(0, 3));
  expect(producers.activeProducers()).toEqual([
    {
      producerId: 7,
      producerEpoch: 0,
      coordinatorEpoch: -1,
      lastTimestamp: 1000,
      lastSequence: 3,
      currentTxnFirstOffset: 3,
    },
  ]);
  expect(producers.lastRecords().get(7)).toEqual({ producerEpoch: 0, lastDataOffset: 3 });
  fixture.append(markerBy(7, 1, 'commit', 0, 500), 'coordinator');
  expect(producers.activeProducers()).toMatchObject([
    { coordinatorEpoch: 0, lastTimestamp: 500, lastSequence: -1, currentTxnFirstOffset: -1 },
  ]);
  expect(producers.lastRecords().get(7)).toEqual({ producerEpoch: 1, lastDataOffset: undefined });
});

test('each batch of an append continues the earlier batches of its own producer', () => {
  const fixture = new Fixture();
  fixture.append(batchBy(7, 0, 5));
  const append = new ProducerAppendInfo(fixture.producers, 'client');
  expect(append.add(batchBy(7, 0, 6), 0, 1)).toBeUndefined();
  expect(append.add(batchBy(8, 0, 0), 0, 2)).toBeUndefined();
  expect(append.add(batchBy(7, 0, 7), 0, 3)).toBeUndefined();
  expect(append.add(batchBy(7, 0, 9), 0, 4)).toMatchObject(OUT_OF_ORDER);
  append.commit();
  expect(fixture.state()?.batches.map(({ lastOffset }) => lastOffset)).toEqual([0, 1, 3]);
});

describe('a marker', () => {
  const CONTROL = { producerId: 7, producerEpoch: 0, isTransactional: true, isControl: true };

  test.each([
    [1, 2, STALE_EPOCH],
    [1, 3, APPENDED],
    [1, 4, APPENDED],
    [2, 2, STALE_EPOCH],
    [2, 3, STALE_EPOCH],
    [2, 4, APPENDED],
  ])(
    'of version %i and epoch %i after records of epoch 3: %j',
    (transactionVersion, epoch, result) => {
      const fixture = new Fixture();
      fixture.append(data(3, 0));
      const marker = markerBy(7, epoch, 'commit', 0);
      expect(fixture.append(marker, 'coordinator', { transactionVersion })).toMatchObject(result);
      expect(fixture.producers.isInTransaction(7, 3)).toBe(result !== APPENDED);
    },
  );

  test('of an old producer epoch is rejected even without an ongoing transaction', () => {
    const fixture = new Fixture();
    fixture.append(markerBy(7, 3, 'commit', 0), 'coordinator');
    const late = markerBy(7, 2, 'abort', 0);
    expect(fixture.append(late, 'coordinator', { transactionVersion: 2 })).toMatchObject(
      STALE_EPOCH,
    );
  });

  test('fences nothing on a follower', () => {
    const fixture = new Fixture();
    fixture.append(markerBy(7, 3, 'commit', 5), 'follower');
    for (const bytes of [data(2, 0), batchBy(7, 2, 1), markerBy(7, 1, 'abort', 4)]) {
      expect(fixture.append(bytes, 'follower')).toMatchObject(APPENDED);
    }
  });

  test.each([
    ['commit', false],
    ['abort', true],
  ] as const)('for a %s needs an entry in the transaction index: %s', (kind, aborts) => {
    const append = new ProducerAppendInfo(new ProducerStateManager(), 'follower');
    expect(append.abortsAny).toBe(false);
    append.add(data(0, 0), 0, 0);
    append.add(markerBy(7, 0, kind, 0), 0, 1);
    expect(append.abortsAny).toBe(aborts);
    expect(append.commit()).toHaveLength(aborts ? 1 : 0);
  });

  test.each([
    ['no key', null, Buffer.alloc(6)],
    ['a short key', Buffer.alloc(3), Buffer.alloc(6)],
    ['no value', Buffer.alloc(4), null],
    ['a short value', Buffer.alloc(4), Buffer.alloc(5)],
  ])('with %s is corrupt', (_, key, value) => {
    const marker = buildBatch([{ timestamp: 1, key, value }], CONTROL);
    expect(() => new Fixture().append(marker, 'follower')).toThrow(CorruptRecordError);
  });

  test('that compaction has emptied says nothing about the next sequence', () => {
    const fixture = new Fixture();
    fixture.append(buildBatch([], { ...CONTROL, lastOffset: 0 }), 'follower');
    expect(fixture.append(batchBy(7, 0, 12))).toMatchObject(APPENDED);
  });
});

describe('a verification', () => {
  function begin({ producers }: Fixture, producerEpoch: number, producerId = 7, nowMs = 0) {
    const request = { producerId, producerEpoch, baseSequence: 0, supportsEpochBump: false };
    return beginVerification(producers, request, wallMs(nowMs));
  }

  test('is refused for an old epoch, and needless during a transaction of the same epoch', () => {
    const fixture = new Fixture();
    fixture.append(data(3, 0));
    expect(begin(fixture, 2)).toMatchObject(STALE_EPOCH);
    expect(begin(fixture, 3)).toBe('open');
    expect(begin(fixture, 4)).toMatchObject({ producerEpoch: 4 });
    expect(fixture.append(data(4, 0), 'client', {})).toMatchObject(NOT_VERIFIED);
  });

  test.each(['client', 'coordinator'] as const)(
    'of an ended transaction does not let a %s start the next one',
    (origin) => {
      const fixture = new Fixture();
      const old = fixture.verify(0, 0, false);
      fixture.append(data(0, 0), origin, { verification: old });
      fixture.append(markerBy(7, 0, 'abort', 0), 'coordinator');
      const current = fixture.verify(0, 1, false);
      expect(begin(fixture, 0)).toBe(current);
      for (const verification of [old, 'open'] as const) {
        expect(fixture.append(data(0, 1), origin, { verification })).toMatchObject(NOT_VERIFIED);
      }
    },
  );

  test.each([0, 2])('with epoch %i ends at a marker with epoch 1', (epoch) => {
    const fixture = new Fixture();
    fixture.verify(epoch, 0);
    fixture.append(markerBy(7, 1, 'abort', 0), 'coordinator');
    expect(fixture.producers.verifications.get(7)).toBeUndefined();
  });

  test('lasts until the first transactional batch of its producer', () => {
    const fixture = new Fixture();
    fixture.append(batchBy(7, 0, 0));
    const verification = fixture.verify(0, 2);
    fixture.append(batchBy(7, 0, 1));
    fixture.append(batchBy(8, 0, 0, 1, 1000, { isTransactional: true }));
    expect(fixture.append(data(0, 2), 'client', { verification })).toMatchObject(APPENDED);
    expect(fixture.producers.verifications.get(7)).toBeUndefined();
  });

  test.each([
    [2, 4, 3, 5],
    [3, 4, 3, 4],
    [3, 6, 3, 5],
    [4, 6, 4, 6],
  ])(
    'of epoch 3, sequence 5 and then of %i, %i waits for %i, %i',
    (epoch, sequence, ...expected) => {
      const fixture = new Fixture();
      const guard = fixture.verify(3, 5);
      expect(fixture.verify(epoch, sequence)).toBe(guard);
      expect([guard.producerEpoch, guard.lowestSequence]).toEqual(expected);
    },
  );

  test('does not expire early, or together with an older one', () => {
    const fixture = new Fixture();
    begin(fixture, 0, 7, 5000);
    const newer = begin(fixture, 0, 8, 5001);
    fixture.producers.removeExpired(wallMs(6000), 1000);
    expect(fixture.producers.verifications.get(7)).toBeUndefined();
    expect(fixture.producers.verifications.get(8)).toBe(newer);
  });
});

test('the first unstable offset is the lowest of the ongoing and the unreplicated transactions', () => {
  const fixture = new Fixture();
  for (const sequence of [0, 1, 2, 3]) {
    fixture.append(data(0, sequence));
    if (sequence < 3) fixture.append(markerBy(7, 0, 'commit', 0), 'coordinator');
  }
  const offsets = [1, 2, 3, 6].map((highWatermark) => {
    fixture.producers.highWatermarkChanged(highWatermark);
    return fixture.producers.firstUnstableOffset;
  });
  expect(offsets).toEqual([0, 2, 2, 6]);
});

test('a transaction at offset 0 does not expire, and is restored from a snapshot', () => {
  const fixture = new Fixture();
  fixture.append(data(0, 0));
  fixture.append(batchBy(8, 0, 0, 1, 9000));
  fixture.producers.removeExpired(wallMs(9000), 1000);
  const restored = new ProducerStateManager();
  restored.restore(fixture.producers.all());
  expect([restored.count, restored.firstUnstableOffset]).toEqual([2, 0]);
  restored.clear(5);
  expect([restored.count, restored.firstUnstableOffset]).toEqual([0, undefined]);
});

test.each([
  [0, 5],
  [1, 0],
])('a gap in epoch %i is reported with the expected sequence %i', (epoch, sequence) => {
  const fixture = new Fixture();
  fixture.append(batchBy(7, 0, 4));
  expect(fixture.append(batchBy(7, epoch, 9))).toMatchObject({
    message: expect.stringContaining(`expects ${sequence}.`),
  });
});
