/** The transaction index of a log, and transactions whose first records were deleted. */
import { batchBy, batchOf, markerBy, PARTITION_PATH, StorageFixture } from '../support';
import { SMALL } from './support';

/** New enough that no producer expires. */
const NOW = 4e12;

describe('the transaction index', () => {
  const data = (producerId: number) => batchBy(producerId, 0, 0, 1, NOW, { isTransactional: true });
  const index = `${PARTITION_PATH}/${'0'.repeat(20)}.txnindex`;

  async function closedLog(): Promise<StorageFixture> {
    const fixture = new StorageFixture();
    const log = fixture.create();
    log.appendAsLeader(data(7), 1, 'coordinator');
    log.appendAsLeader(data(8), 1, 'coordinator');
    log.appendAsLeader(markerBy(8, 0, 'abort', 1, NOW), 1, 'coordinator');
    log.appendAsLeader(markerBy(7, 0, 'commit', 1, NOW), 1, 'coordinator');
    await fixture.done(log.close());
    return fixture;
  }
  const ABORTED = { producerId: 8, firstOffset: 1, lastOffset: 2, lastStableOffset: 0 };

  test('has the format of Kafka', async () => {
    const fixture = await closedLog();
    const bytes = fixture.disk.readFile(index);
    expect(bytes.length).toBe(34);
    expect(bytes.readInt16BE(0)).toBe(0);
    expect([2, 10, 18, 26].map((at) => Number(bytes.readBigInt64BE(at)))).toEqual([8, 1, 2, 0]);
    const log = fixture.reopen({}, { recoveryPoint: 4, isClean: true, highWatermark: 4 });
    expect(log.abortedTransactions(0, 4)).toEqual([ABORTED]);
  });

  test('does not exist if no transaction was aborted', async () => {
    const fixture = new StorageFixture();
    const log = fixture.create();
    log.appendAsLeader(data(7), 1, 'coordinator');
    log.appendAsLeader(markerBy(7, 0, 'commit', 1, NOW), 1, 'coordinator');
    await fixture.done(log.close());
    expect(fixture.disk.exists(index)).toBe(false);
  });

  test.each([
    ['cut short', (bytes: Buffer) => bytes.subarray(0, 20)],
    ['of an unknown version', (bytes: Buffer) => Buffer.from(bytes).fill(9, 0, 2)],
    ['from another segment', (bytes: Buffer) => Buffer.from(bytes).fill(0xff, 18, 26)],
    ['not sorted', (bytes: Buffer) => Buffer.concat([bytes, bytes])],
  ])('is rebuilt if it is %s, even after a clean shutdown', async (_, damage) => {
    const fixture = await closedLog();
    const corrupt = damage(fixture.disk.readFile(index));
    const file = fixture.disk.open(index, 'create');
    file.write([corrupt], 0);
    file.truncate(corrupt.length);
    file.close();
    const log = fixture.reopen({}, { recoveryPoint: 4, isClean: true, highWatermark: 4 });
    expect(log.abortedTransactions(0, 4)).toEqual([ABORTED]);
    expect(fixture.machine.lines.map(({ event }) => event)).toContain(
      'transaction index is corrupt and will be rebuilt',
    );
  });

  test('is deleted with its segment', async () => {
    const fixture = await closedLog();
    const log = fixture.reopen(SMALL, { recoveryPoint: 4, isClean: true, highWatermark: 4 });
    log.roll();
    log.appendAsLeader(batchOf(1, NOW), 1, 'client');
    log.setHighWatermark(5);
    log.increaseStartOffset(4);
    expect(log.deleteOldSegments(fixture.context.clock.wallMs())).toBe(1);
    expect(log.abortedTransactions(4, 5)).toEqual([]);
    expect(fixture.disk.exists(index)).toBe(false);
  });
});

test('an ongoing transaction whose first records were deleted keeps the last stable offset at the start', () => {
  const fixture = new StorageFixture();
  const log = fixture.create();
  for (let at = 0; at < 4; at++) {
    log.appendAsLeader(batchBy(7, 0, at, 1, NOW, { isTransactional: true }), 1, 'coordinator');
  }
  log.setHighWatermark(4);
  log.increaseStartOffset(2);
  expect(log.lastStableOffset).toBe(2);
  log.appendAsLeader(markerBy(7, 0, 'abort', 1, NOW), 1, 'coordinator');
  log.setHighWatermark(5);
  expect(log.lastStableOffset).toBe(5);
  expect(log.abortedTransactions(2, 5)).toMatchObject([{ firstOffset: 0, lastOffset: 4 }]);
});
