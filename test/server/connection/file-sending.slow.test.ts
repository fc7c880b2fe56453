/**
 * Compares the bytes that clients receive with those that the files had, on real sockets and a real
 * disk, while the files are truncated, written again and deleted, and descriptors are reused.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, fstatSync, mkdtempSync, openSync, rmSync, statfsSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import fc from 'fast-check';
import { nodeDisk } from '../../../src/platform/disk/node-disk';
import { silentLogger } from '../../../src/platform/logging/logger';
import { nodeNetwork } from '../../../src/platform/network/node-network';
import { systemLibc } from '../../../src/platform/network/sendfile';
import type { Link } from '../../../src/platform/platform';
import { BufferPool } from '../../../src/protocol/buffer-pool';
import { SendQueue } from '../../../src/server/connection/send-queue';
import { DelayedDeletion } from '../../../src/storage/files/delayed-deletion';
import { OpenFiles } from '../../../src/storage/files/open-files';
import { DataFile } from '../../../src/storage/segment/data-file';
import { PageCache } from '../../../src/storage/segment/page-cache';
import { ReadBuffer } from '../../../src/storage/segment/read-buffer';
import { Recorder } from '../../platform/network/network-contract';
import { skipIf } from '../../support/skip';
import { TestWorld } from '../../support/world';

const HOST = '127.0.0.1';
/** More than a socket holds. */
const SOURCE = randomBytes(12_000_000);
const dir = mkdtempSync(join(tmpdir(), 'ottla-sending-'));
afterAll(() => rmSync(dir, { recursive: true }));
const disk = nodeDisk();
const network = nodeNetwork({ log: silentLogger, keepsProcessAlive: true });
let fileCount = 0;

class TestFile {
  readonly data: DataFile;
  bytes = Buffer.alloc(0);

  constructor(openFiles: OpenFiles) {
    this.data = DataFile.create(join(dir, `${fileCount++}.log`), openFiles);
    this.append(fileCount % 1000, 6_000_000);
  }

  append(from: number, length: number): void {
    const more = SOURCE.subarray(from, from + length);
    void this.data.append(more);
    this.bytes = Buffer.concat([this.bytes, more]);
  }

  /** Afterwards other bytes are at the same positions. */
  rewriteFrom(position: number): void {
    const length = this.bytes.length - position;
    this.data.truncate(position);
    this.bytes = this.bytes.subarray(0, position);
    this.append(1000 + ((7 * this.data.truncationCount + position) % 1000), length);
  }

  remove(): void {
    this.data.close();
    disk.remove(this.data.path);
  }
}

/** A client that reads nothing until `read` is called, and the queue that sends to it. */
async function connected(minZeroCopyBytes: number) {
  let accept = (_: Link): void => undefined;
  const accepted = new Promise<Link>((resolve) => {
    accept = resolve;
  });
  const listening = await network.listen({ host: HOST, port: 0 }, (link) => {
    accept(link);
    return new Recorder();
  });
  const socket = connect(listening.port, HOST).pause();
  const closed = once(socket, 'close');
  const link = await accepted;
  await listening.close();
  const responseBuffers = new BufferPool();
  const options = { clock: { nextTurn: setImmediate }, responseBuffers, minZeroCopyBytes };
  const state = { isComplete: false, hasFailed: false };
  const queue: SendQueue = new SendQueue(link, options, (error) => {
    state.hasFailed ||= error !== undefined;
    if (state.hasFailed || (state.isComplete && queue.isEmpty)) link.end();
  });
  const chunks: Buffer[] = [];
  socket.on('data', (chunk: Buffer) => chunks.push(chunk));
  const readAll = async (): Promise<Buffer> => {
    state.isComplete = true;
    if (queue.isEmpty) link.end();
    socket.resume();
    await closed;
    queue.close();
    link.destroy();
    return Buffer.concat(chunks);
  };
  return { link, queue, socket, state, readAll };
}

/** Whether this machine can send without a copy. On Linux, the usual file systems must allow it. */
async function canSendFiles(): Promise<boolean> {
  const file = new TestFile(new OpenFiles(disk, 1));
  const { link, readAll } = await connected(1);
  const sent = link.trySendFile?.(file.data, 0, 10);
  await readAll();
  file.remove();
  return sent === 10;
}

const step = fc.record({
  action: fc.constantFrom('send', 'send', 'send', 'rewrite', 'replace', 'read', 'pause', 'wait'),
  file: fc.constantFrom(0, 0, 0, 1, 2),
  position: fc.oneof(fc.nat(10_000), fc.nat(10_000), fc.nat(3_000_000)),
  length: fc.constantFrom(1, 5000, 70_000, 1024 * 1024, 3_000_000),
});

test.each([
  ['with zero-copy', 1],
  ['with zero-copy for large slices', 131_072],
  ['without zero-copy', Number.POSITIVE_INFINITY],
])('a client never receives other bytes than those of its responses, %s', async (_, minBytes) => {
  const property = fc.asyncProperty(
    fc.array(step, { minLength: 8, maxLength: 14 }),
    async (steps) => {
      // With fewer descriptors than files, their numbers are reused all the time.
      const openFiles = new OpenFiles(disk, 2);
      const files = [0, 1, 2].map(() => new TestFile(openFiles));
      let nowMs = 0;
      const pageCache = new PageCache({ monotonicMs: () => nowMs as never });
      const { queue, socket, state, readAll } = await connected(minBytes);
      const expected: Buffer[] = [];
      for (const { action, file: index, position, length } of steps) {
        const file = files[index] as TestFile;
        if (action === 'send') {
          const loadBytes = (start: number, end: number) => pageCache.load(file.data, start, end);
          const header = Buffer.from(`${position} ${length}`);
          queue.add([header, file.data.slice(position, length, new ReadBuffer(), { loadBytes })]);
          queue.flush();
          expected.push(header, file.bytes.subarray(position, position + length));
        } else if (action === 'rewrite') file.rewriteFrom(position);
        else if (action === 'replace') {
          file.remove();
          files[index] = new TestFile(openFiles);
        } else if (action === 'read') socket.resume();
        else if (action === 'pause') socket.pause();
        else nowMs += 5000;
        await nextTurn();
      }
      const received = await readAll();
      for (const file of files) file.remove();
      const all = Buffer.concat(expected);
      expect(received.equals(all.subarray(0, received.length))).toBe(true);
      if (!state.hasFailed) expect(received.length).toBe(all.length);
      else expect(steps.some(({ action }) => action === 'rewrite')).toBe(true);
    },
  );
  await fc.assert(property, { numRuns: 20 });
});

test.each([1, 100, 4096, 10_000])(
  'bytes that wait in a socket stay as they are if their file is truncated to %i bytes',
  async (position) => {
    const file = new TestFile(new OpenFiles(disk, 1));
    const before = file.bytes.subarray(0, 30_000);
    const { queue, readAll } = await connected(1);
    queue.add([file.data.slice(0, before.length, new ReadBuffer())]);
    queue.flush();
    expect(queue.isEmpty).toBe(true);
    file.rewriteFrom(position);
    expect((await readAll()).equals(before)).toBe(true);
    expect(disk.readFile(file.data.path).equals(file.bytes)).toBe(true);
    file.remove();
  },
);

test('bytes that wait in a socket stay as they are if their file is deleted in steps', async () => {
  const file = new TestFile(new OpenFiles(disk, 1));
  file.append(0, 10_777_216 + 1000);
  const before = file.bytes.subarray(0, 30_000);
  const { queue, readAll } = await connected(1);
  queue.add([file.data.slice(0, before.length, new ReadBuffer())]);
  queue.flush();
  expect(queue.isEmpty).toBe(true);
  file.data.close();
  const { clock } = new TestWorld().machine('one');
  new DelayedDeletion(disk, clock, silentLogger).schedule(file.data.path, 'file', 0);
  expect(disk.exists(file.data.path)).toBe(false);
  expect((await readAll()).equals(before)).toBe(true);
});

test('nothing is sent to a file that has the descriptor of a closed socket', async () => {
  const { link, readAll } = await connected(1);
  link.destroy();
  const others = Array.from({ length: 20 }, (_, at) => openSync(join(dir, `other-${at}`), 'w'));
  const file = new TestFile(new OpenFiles(disk, 1));
  expect(link.trySendFile?.(file.data, 0, 1000) ?? 0).toBe(0);
  expect(others.map((other) => fstatSync(other).size)).toEqual(others.map(() => 0));
  for (const other of others) closeSync(other);
  file.remove();
  await readAll();
});

type Libc = ReturnType<typeof systemLibc>;
const TMPFS = 0x01021994;
const hasUsualDisk = process.platform === 'linux' && statfsSync(dir).type !== TMPFS;
const testWithSendfile = skipIf(!hasUsualDisk, 'sendfile needs Linux and a real disk').test;

testWithSendfile('Linux is told once that a file is replayed', async () => {
  const told = jest.spyOn(systemLibc() as NonNullable<Libc>, 'expectSequentialReads');
  const file = new TestFile(new OpenFiles(disk, 1));
  await file.data.load(0, 65_536);
  expect(told).not.toHaveBeenCalled();
  for (const position of [0, 1_000_000]) await file.data.load(position, 1_000_000);
  expect(told.mock.results).toEqual([{ type: 'return', value: undefined }]);
  told.mockRestore();
  file.remove();
});

testWithSendfile('Linux sends without a copy, and leaves no file behind', async () => {
  expect(await canSendFiles()).toBe(true);
  expect(disk.list(dir).filter(({ name }) => name.endsWith('.deleted'))).toEqual([]);
});
