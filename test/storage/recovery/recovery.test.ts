/** Opening a log after a crash or a clean shutdown. */
import type { Log } from '../../../src/storage/log/log';
import {
  batchBy,
  batchOf,
  namesIn,
  offsetsOf,
  PARTITION_PATH,
  range,
  StorageFixture,
} from '../support';

const SMALL = {
  segmentBytes: 1000,
  indexIntervalBytes: 200,
  fileDeleteDelayMs: 0,
  retentionMs: -1,
};

/** A log of some segments with an idempotent producer, as a killed process leaves it. */
function killedLog(batches = 40): { fixture: StorageFixture; log: Log } {
  const fixture = new StorageFixture();
  const log = fixture.create(SMALL);
  for (let at = 0; at < batches; at++) {
    log.appendAsLeader(batchBy(7, 0, at, 1, 4e12 + at), at < 20 ? 1 : 2, 'client');
  }
  return { fixture, log };
}

const path = (name: string): string => `${PARTITION_PATH}/${name}`;

function lastLogFile(fixture: StorageFixture): string {
  const logs = namesIn(fixture.disk, PARTITION_PATH).filter((name) => name.endsWith('.log'));
  return path(logs[logs.length - 1] as string);
}

const warnings = (fixture: StorageFixture): string[] =>
  fixture.machine.lines.filter(({ level }) => level !== 'info').map(({ event }) => event);

test('a crash of the process loses neither records nor producer state', () => {
  const { fixture } = killedLog();
  const log = fixture.reopen(SMALL);
  expect(offsetsOf(log)).toEqual(range(0, 40));
  expect([log.epochForOffset(19), log.epochForOffset(20)]).toEqual([1, 2]);
  expect(log.appendAsLeader(batchBy(7, 0, 37, 1, 4e12), 2, 'client')).toMatchObject({
    outcome: 'duplicate',
    baseOffset: 37,
  });
  expect(warnings(fixture)).toEqual([]);
});

test('an incomplete batch at the end is removed', () => {
  const { fixture } = killedLog();
  const file = fixture.disk.open(lastLogFile(fixture), 'write');
  file.truncate(file.length() - 5);
  const log = fixture.reopen(SMALL);
  expect(offsetsOf(log)).toEqual(range(0, 39));
  expect(log.appendAsLeader(batchBy(7, 0, 39, 1, 4e12), 2, 'client')).toMatchObject({
    outcome: 'appended',
    baseOffset: 39,
  });
  expect(warnings(fixture)).toEqual(['truncated a log at the first invalid batch']);
});

test.each([
  ['zeros, as a file system leaves them', (at: number) => Buffer.alloc(at % 90)],
  ['half a header', () => batchOf(1).subarray(0, 30)],
  ['a batch whose checksum is wrong', () => flipped(batchOf(1, 1, { baseOffset: 40 }))],
  [
    'a batch with an offset that exists already',
    () => batchOf(1, 1, { baseOffset: 39, leaderEpoch: 2 }),
  ],
  ['a batch of an older leader', () => batchOf(1, 1, { baseOffset: 40, leaderEpoch: 1 })],
  ['a length beyond the end', () => withLength(0x7fffffff)],
  ['a negative length', () => withLength(-20)],
])('%s at the end: removed', (_, tail) => {
  const { fixture } = killedLog();
  const file = fixture.disk.open(lastLogFile(fixture), 'write');
  file.write([tail(77)], file.length());
  const log = fixture.reopen(SMALL);
  expect(offsetsOf(log)).toEqual(range(0, 40));
  expect(log.endOffset).toBe(40);
});

function flipped(bytes: Buffer): Buffer {
  bytes[bytes.length - 1] = (bytes[bytes.length - 1] as number) ^ 1;
  return bytes;
}

function withLength(length: number): Buffer {
  const bytes = batchOf(1, 1, { baseOffset: 40 });
  bytes.writeInt32BE(length, 8);
  return bytes;
}

test('corruption in the middle truncates the log and deletes the later segments', () => {
  const { fixture } = killedLog();
  const logs = namesIn(fixture.disk, PARTITION_PATH).filter((name) => name.endsWith('.log'));
  expect(logs.length).toBeGreaterThan(2);
  const second = logs[1] as string;
  fixture.disk.open(path(second), 'write').write([Buffer.from([255])], 300);
  const log = fixture.reopen(SMALL);
  expect(log.segmentCount).toBe(2);
  expect(log.endOffset).toBeLessThan(40);
  expect(offsetsOf(log)).toEqual(range(0, log.endOffset));
  const left = namesIn(fixture.disk, PARTITION_PATH).filter((name) => name.endsWith('.log'));
  expect(left).toEqual(logs.slice(0, 2));
});

test('if the last batches of a segment are missing, the later segments are deleted', () => {
  const { fixture } = killedLog();
  const first = fixture.disk.open(path('00000000000000000000.log'), 'write');
  first.truncate(first.length() / 2);
  const log = fixture.reopen(SMALL);
  expect(log.segmentCount).toBe(1);
  expect(offsetsOf(log)).toEqual(range(0, log.endOffset));
  expect(log.endOffset).toBeGreaterThan(0);
});

test('offset gaps in compacted segments are normal', () => {
  const fixture = new StorageFixture();
  const log = fixture.create(SMALL);
  log.appendAsFollower(batchOf(1, 1, { baseOffset: 4, leaderEpoch: 0 }));
  log.appendAsFollower(batchOf(1, 1, { baseOffset: 10, leaderEpoch: 0 }));
  log.roll();
  log.appendAsFollower(batchOf(1, 1, { baseOffset: 20, leaderEpoch: 0 }));
  const active = fixture.disk.readFile(path('00000000000000000011.log'));
  fixture.disk.open(path('00000000000000000020.log'), 'create').write([active], 0);
  fixture.disk.remove(path('00000000000000000011.log'));
  expect(offsetsOf(fixture.reopen(SMALL))).toEqual([4, 10, 20]);
});

test('segments below the recovery point are not checked', () => {
  const { fixture } = killedLog();
  const file = fixture.disk.open(path('00000000000000000000.log'), 'write');
  file.write([Buffer.from([255])], 300);
  const log = fixture.reopen(SMALL, { recoveryPoint: 35 });
  expect(log.endOffset).toBe(40);
  expect(log.flushedEndOffset).toBeLessThanOrEqual(35);
});

test('all segments are checked if the recovery point is above the end of the log', () => {
  const { fixture } = killedLog();
  const first = fixture.disk.open(path('00000000000000000000.log'), 'write');
  first.truncate(first.length() / 2);
  const log = fixture.reopen(SMALL, { recoveryPoint: 1000 });
  expect(offsetsOf(log)).toEqual(range(0, log.endOffset));
  expect(log.segmentCount).toBe(1);
});

test('no segment is checked after a clean shutdown', async () => {
  const { fixture, log } = killedLog();
  await fixture.done(log.close());
  const file = fixture.disk.open(path('00000000000000000000.log'), 'write');
  file.write([Buffer.from([255])], 300);
  const again = fixture.reopen(SMALL, { isClean: true });
  expect([again.endOffset, again.flushedEndOffset]).toEqual([40, 40]);
});

test('a log with a corrupt last batch is recovered even after a clean shutdown', async () => {
  const { fixture, log } = killedLog();
  await fixture.done(log.close());
  const file = fixture.disk.open(lastLogFile(fixture), 'write');
  file.truncate(file.length() - 5);
  const again = fixture.reopen(SMALL, { isClean: true });
  expect(offsetsOf(again)).toEqual(range(0, 39));
});

test.each([true, false])('missing indexes are rebuilt (clean shutdown: %s)', async (isClean) => {
  const { fixture, log } = killedLog();
  await fixture.done(log.close());
  const before = indexFiles(fixture);
  for (const name of before.keys()) fixture.disk.remove(path(name));
  const again = fixture.reopen(SMALL, { isClean, recoveryPoint: 40 });
  expect(offsetsOf(again)).toEqual(range(0, 40));
  expect(again.offsetForTimestamp(4e12 + 33)).toMatchObject({ offset: 33 });
  await fixture.done(again.close());
  expect(indexFiles(fixture)).toEqual(before);
});

function indexFiles(fixture: StorageFixture): Map<string, string> {
  const names = namesIn(fixture.disk, PARTITION_PATH).filter((name) => name.endsWith('index'));
  return new Map(names.map((name) => [name, fixture.disk.readFile(path(name)).toString('hex')]));
}

test('indexes that a crash filled with zeros are rebuilt', () => {
  const { fixture } = killedLog();
  const last = lastLogFile(fixture).replace('.log', '.index');
  fixture.disk.open(last, 'create').write([Buffer.alloc(4096)], 0);
  const log = fixture.reopen(SMALL);
  expect(offsetsOf(log, 30)).toEqual(range(30, 40));
});

test('index files without a segment are deleted, unknown files are kept', () => {
  const { fixture } = killedLog();
  for (const name of ['00000000000000009999.index', '00000000000000000077.txnindex', 'notes']) {
    fixture.disk.open(path(name), 'create').close();
  }
  fixture.reopen(SMALL);
  const names = namesIn(fixture.disk, PARTITION_PATH);
  expect(names).not.toContain('00000000000000009999.index');
  expect(names).not.toContain('00000000000000000077.txnindex');
  expect(names).toContain('notes');
});

test('deleted segments and incomplete compactions are removed', () => {
  const { fixture } = killedLog();
  for (const name of ['00000000000000000500.log.deleted', '00000000000000000600.log.cleaned']) {
    fixture.disk.open(path(name), 'create').close();
  }
  fixture.disk.open(path('00000000000000000100-0000000001.checkpoint.deleted'), 'create').close();
  const log = fixture.reopen(SMALL);
  expect(offsetsOf(log)).toEqual(range(0, 40));
  const names = namesIn(fixture.disk, PARTITION_PATH);
  expect(names.filter((name) => /cleaned$|log\.deleted$/.test(name))).toEqual([]);
  expect(names).toContain('00000000000000000100-0000000001.checkpoint.deleted');
});

test('an interrupted swap of compacted segments is finished', async () => {
  const { fixture, log } = killedLog();
  await fixture.done(log.close());
  const names = namesIn(fixture.disk, PARTITION_PATH).filter((name) => name.endsWith('.log'));
  const whole = Buffer.concat(names.map((name) => fixture.disk.readFile(path(name))));
  fixture.disk.open(path('00000000000000000000.log.swap'), 'create').write([whole], 0);
  const again = fixture.reopen({ ...SMALL, segmentBytes: 1e6 }, { isClean: true });
  expect(again.segmentCount).toBe(1);
  expect(offsetsOf(again)).toEqual(range(0, 40));
});

test('a swap is undone if not all compacted segments were complete', async () => {
  const { fixture, log } = killedLog();
  await fixture.done(log.close());
  fixture.disk.open(path('00000000000000000005.log.swap'), 'create').close();
  fixture.disk.open(path('00000000000000000003.log.cleaned'), 'create').close();
  const again = fixture.reopen(SMALL, { isClean: true });
  expect(offsetsOf(again)).toEqual(range(0, 40));
  expect(namesIn(fixture.disk, PARTITION_PATH).join()).not.toMatch(/swap|cleaned/);
});

test('a log that ends below its start offset becomes empty and starts there', () => {
  const { fixture } = killedLog();
  const log = fixture.reopen(SMALL, { startOffset: 100, recoveryPoint: 100 });
  expect([log.startOffset, log.endOffset, log.segmentCount]).toEqual([100, 100, 1]);
  expect(log.latestEpoch).toBeUndefined();
  log.appendAsLeader(batchOf(1), 9, 'client');
  expect(offsetsOf(fixture.reopen(SMALL, { startOffset: 100 }))).toEqual([100]);
});

test('a start offset in the middle of a segment is kept', () => {
  const { fixture } = killedLog();
  const log = fixture.reopen(SMALL, { startOffset: 15 });
  expect(offsetsOf(log)).toEqual(range(15, 40));
  expect(log.epochForOffset(15)).toBe(1);
});

test('a corrupt leader epoch checkpoint is rebuilt from the batches', () => {
  const { fixture } = killedLog();
  fixture.disk.open(path('leader-epoch-checkpoint'), 'create').write([Buffer.from('0\nx\n')], 0);
  const log = fixture.reopen(SMALL, { recoveryPoint: 40 });
  expect([log.epochForOffset(0), log.epochForOffset(20)]).toEqual([1, 2]);
});

test.each([
  ['is older than a truncation', '0\n1\n9 0\n'],
  ['starts at a former start offset', '0\n1\n2 30\n'],
  ['is empty', '0\n0\n'],
])('a leader epoch checkpoint that %s is corrected from the batches', (_why, text) => {
  const { fixture } = killedLog();
  const file = fixture.disk.open(path('leader-epoch-checkpoint'), 'create');
  file.truncate(0);
  file.write([Buffer.from(text)], 0);
  const log = fixture.reopen(SMALL);
  expect(range(0, 40).map((offset) => log.epochForOffset(offset))).toEqual(
    range(0, 40).map((offset) => (offset < 20 ? 1 : 2)),
  );
});

test('a corrupt producer snapshot is replaced by reading the log', async () => {
  const { fixture, log } = killedLog();
  await fixture.done(log.close());
  for (const name of namesIn(fixture.disk, PARTITION_PATH)) {
    if (name.endsWith('.snapshot'))
      fixture.disk.open(path(name), 'write').write([Buffer.alloc(9)], 0);
  }
  const again = fixture.reopen(SMALL, { isClean: true });
  expect(again.activeProducers()).toMatchObject([{ producerId: 7, lastSequence: 39 }]);
});

test('retention deletes the snapshots of earlier shutdowns, so that startup does not wait for it', async () => {
  const fixture = new StorageFixture();
  let log = fixture.create();
  for (const sequence of range(0, 3)) {
    log.appendAsLeader(batchBy(7, 0, sequence, 1), 0, 'client');
    await fixture.done(log.close());
    log = fixture.reopen({}, { isClean: true });
  }
  const snapshots = () =>
    namesIn(fixture.disk, PARTITION_PATH).filter((name) => name.endsWith('.snapshot'));
  expect(snapshots()).toHaveLength(3);
  log.deleteOldSegments(fixture.machine.clock.wallMs());
  expect(snapshots()).toEqual(['00000000000000000003.snapshot']);
});

test('a log has the same end offset however often it is opened', () => {
  const { fixture } = killedLog();
  for (let at = 0; at < 5; at++) {
    const log = fixture.reopen(SMALL);
    expect(log.endOffset).toBe(40 + at);
    log.appendAsLeader(batchOf(1), 3, 'client');
  }
});
