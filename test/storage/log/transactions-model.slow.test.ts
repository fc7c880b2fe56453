/** Last stable offset and aborted transactions, compared with a simple model. */
import fc from 'fast-check';
import * as batch from '../../../src/protocol/records/batch';
import type { Log } from '../../../src/storage/log/log';
import { sampleRuns } from '../../support/variants';
import { batchBy, batchOf, markerBy, namesIn, PARTITION_PATH, StorageFixture } from '../support';

type Kind = 'data' | 'commit' | 'abort' | 'plain';

interface Entry {
  readonly kind: Kind;
  readonly producerId: number;
  readonly baseOffset: number;
  readonly lastOffset: number;
}

interface Transaction {
  readonly producerId: number;
  readonly firstOffset: number;
  /** The offset of the marker. Undefined while the transaction is ongoing. */
  readonly lastOffset: number | undefined;
  readonly isAborted: boolean;
}

/** What was appended, and the transactions that follow from it. */
class Model {
  entries: Entry[] = [];
  endOffset = 0;
  highWatermark = 0;
  /** False after a restart or a truncation: the log no longer knows unreplicated markers. */
  isExact = true;

  append(kind: Kind, producerId: number, count: number): void {
    const [baseOffset, lastOffset] = [this.endOffset, this.endOffset + count - 1];
    this.entries.push({ kind, producerId, baseOffset, lastOffset });
    this.endOffset = lastOffset + 1;
  }

  truncateTo(offset: number): void {
    this.entries = this.entries.filter(({ lastOffset }) => lastOffset < offset);
    this.endOffset = offset;
    this.highWatermark = Math.min(this.highWatermark, offset);
    this.isExact = false;
  }

  startAt(offset: number): void {
    this.truncateTo(0);
    this.endOffset = offset;
    this.highWatermark = offset;
  }

  transactions(): Transaction[] {
    const open = new Map<number, number>();
    const found: Transaction[] = [];
    for (const { kind, producerId, baseOffset } of this.entries) {
      const firstOffset = open.get(producerId);
      if (kind === 'data' && firstOffset === undefined) open.set(producerId, baseOffset);
      if (kind === 'data' || kind === 'plain' || firstOffset === undefined) continue;
      open.delete(producerId);
      const isAborted = kind === 'abort';
      found.push({ producerId, firstOffset, lastOffset: baseOffset, isAborted });
    }
    for (const [producerId, firstOffset] of open) {
      found.push({ producerId, firstOffset, lastOffset: undefined, isAborted: false });
    }
    return found;
  }

  /** The first offset of the oldest transaction that is ongoing or has an unreplicated marker. */
  undecided(areEndsBelieved: boolean): number {
    const undecided = this.transactions().filter(({ lastOffset }) => {
      return lastOffset === undefined || (!areEndsBelieved && lastOffset >= this.highWatermark);
    });
    return Math.min(this.highWatermark, ...undecided.map(({ firstOffset }) => firstOffset));
  }

  aborted(from: number, until: number) {
    return this.transactions()
      .filter(({ isAborted, firstOffset, lastOffset = -1 }) => {
        return isAborted && firstOffset < until && lastOffset >= from;
      })
      .map(({ producerId, firstOffset, lastOffset }) => ({ producerId, firstOffset, lastOffset }))
      .sort((a, b) => a.firstOffset - b.firstOffset);
  }
}

interface Written {
  readonly kind: Kind;
  readonly producerId: number;
  readonly count: number;
}

type Step =
  | { readonly kind: 'lead'; readonly written: Written }
  | { readonly kind: 'follow'; readonly all: readonly Written[] }
  | { readonly kind: 'truncate' | 'startAt' | 'commit'; readonly at: number }
  | { readonly kind: 'read'; readonly from: number; readonly until: number }
  | { readonly kind: 'roll' | 'write' | 'restart' | 'crash' };

const share = fc.double({ min: 0, max: 1, noNaN: true });
const written: fc.Arbitrary<Written> = fc.record({
  kind: fc.constantFrom<Kind[]>('data', 'data', 'data', 'commit', 'abort', 'abort', 'plain'),
  producerId: fc.integer({ min: 1, max: 4 }),
  count: fc.integer({ min: 1, max: 3 }),
});
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 10, arbitrary: fc.record({ kind: fc.constant('lead'), written }) },
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant('follow'),
      all: fc.array(written, { minLength: 1, maxLength: 12 }),
    }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('truncate'), at: share }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('startAt'), at: share }) },
  { weight: 5, arbitrary: fc.record({ kind: fc.constant('commit'), at: share }) },
  { weight: 5, arbitrary: fc.record({ kind: fc.constant('read'), from: share, until: share }) },
  {
    weight: 4,
    arbitrary: fc.record({ kind: fc.constantFrom('roll', 'write', 'restart', 'crash') }),
  },
) as fc.Arbitrary<Step>;

/** Small segments, so that transactions span several. */
const SETTINGS = {
  segmentBytes: 600,
  indexIntervalBytes: 150,
  segmentMs: Number.POSITIVE_INFINITY,
  retentionMs: -1,
  fileDeleteDelayMs: 0,
};
/** New enough that no producer expires. */
const NOW = 4e12;

test('a log has the same last stable offset and aborted transactions as the model', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(step, { minLength: 1, maxLength: 60 }), async (steps) => {
      const fixture = new StorageFixture();
      const model = new Model();
      let log = fixture.create(SETTINGS);
      for (const one of steps) {
        if (one.kind === 'restart' || one.kind === 'crash') {
          log = await reopen(fixture, log, one.kind === 'restart');
          model.isExact = false;
        } else {
          act(log, model, one);
        }
        expect(log.endOffset).toBe(model.endOffset);
        checkDecided(log, model);
      }
      checkAborted(log, model, log.startOffset, log.endOffset);
      log = await reopen(fixture, log, true);
      checkAborted(log, model, log.startOffset, log.endOffset);
      checkFiles(fixture, model);
    }),
    { numRuns: sampleRuns(300) },
  );
});

async function reopen(fixture: StorageFixture, log: Log, isClean: boolean): Promise<Log> {
  const { startOffset, endOffset, highWatermark } = log;
  if (isClean) await fixture.done(log.close());
  const recoveryPoint = isClean ? endOffset : log.flushedEndOffset;
  return fixture.reopen(SETTINGS, { startOffset, recoveryPoint, highWatermark, isClean });
}

function act(log: Log, model: Model, one: Step): void {
  switch (one.kind) {
    case 'lead': {
      const bytes = bytesOf(one.written);
      model.append(one.written.kind, one.written.producerId, recordsIn(bytes));
      expect(log.appendAsLeader(bytes, 1, 'coordinator')).toMatchObject({ outcome: 'appended' });
      break;
    }
    case 'follow': {
      const all = one.all.map((each) => {
        const bytes = bytesOf(each);
        batch.setBaseOffset(bytes, 0, model.endOffset);
        batch.setLeaderEpoch(bytes, 0, 1);
        model.append(each.kind, each.producerId, recordsIn(bytes));
        return bytes;
      });
      log.appendAsFollower(Buffer.concat(all));
      break;
    }
    case 'truncate': {
      const offset = log.startOffset + Math.round(one.at * (model.endOffset - log.startOffset));
      const straddling = model.entries.find((e) => e.baseOffset < offset && e.lastOffset >= offset);
      const boundary = straddling?.baseOffset ?? offset;
      if (boundary < model.endOffset) model.truncateTo(boundary);
      log.truncateTo(boundary);
      break;
    }
    case 'startAt': {
      const offset = model.endOffset + Math.round(one.at * 5);
      model.startAt(offset);
      log.truncateFullyAndStartAt(offset);
      break;
    }
    case 'commit': {
      const { highWatermark, endOffset } = model;
      model.highWatermark = highWatermark + Math.round(one.at * (endOffset - highWatermark));
      log.setHighWatermark(model.highWatermark);
      break;
    }
    case 'read': {
      const from = log.startOffset + Math.round(one.from * (model.endOffset - log.startOffset));
      checkAborted(log, model, from, from + Math.round(one.until * (model.endOffset - from)));
      break;
    }
    case 'roll':
      log.roll();
      break;
    case 'write':
      log.writeIndexes();
      break;
  }
}

function bytesOf({ kind, producerId, count }: Written): Buffer {
  if (kind === 'plain') return batchOf(count, NOW);
  if (kind === 'data') return batchBy(producerId, 0, 0, count, NOW, { isTransactional: true });
  return markerBy(producerId, 0, kind, 1, NOW);
}

const recordsIn = (bytes: Buffer): number => batch.lastOffsetDelta(bytes, 0) + 1;

/**
 * As in Kafka, a producer snapshot does not contain unreplicated markers. After a restart they
 * count as replicated. That is safe, because the coordinator had decided before it sent the marker.
 */
function checkDecided(log: Log, model: Model): void {
  const { lastStableOffset } = log;
  expect(log.highWatermark).toBe(model.highWatermark);
  if (model.isExact) expect(lastStableOffset).toBe(model.undecided(false));
  expect(lastStableOffset).toBeGreaterThanOrEqual(model.undecided(false));
  expect(lastStableOffset).toBeLessThanOrEqual(model.undecided(true));
}

function checkAborted(log: Log, model: Model, from: number, until: number): void {
  const found = log.abortedTransactions(from, until);
  expect(found.map(({ lastStableOffset: _, ...rest }) => rest)).toEqual(model.aborted(from, until));
  for (const { lastOffset, lastStableOffset } of found) {
    expect(lastStableOffset).toBeLessThanOrEqual(lastOffset + 1);
  }
}

/** The index files contain exactly the aborted transactions. */
function checkFiles(fixture: StorageFixture, model: Model): void {
  const files = namesIn(fixture.disk, PARTITION_PATH).filter((name) => name.endsWith('.txnindex'));
  const aborted = model.transactions().filter(({ isAborted }) => isAborted);
  let entries = 0;
  for (const name of files) {
    const bytes = fixture.disk.readFile(`${PARTITION_PATH}/${name}`);
    expect(bytes.length % 34).toBe(0);
    entries += bytes.length / 34;
  }
  expect(entries).toBe(aborted.length);
}
