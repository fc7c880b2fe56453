import { randomBytes } from 'node:crypto';
import { connect } from 'node:net';
import fc from 'fast-check';
import { deferred } from '../../../src/base/deferred';
import { silentLogger } from '../../../src/platform/logging/logger';
import { nodeNetwork } from '../../../src/platform/network/node-network';
import type { Link } from '../../../src/platform/platform';
import { BufferPool } from '../../../src/protocol/buffer-pool';
import { SendQueue } from '../../../src/server/connection/send-queue';
import type { FileSlice } from '../../../src/storage/log/log';
import { Recorder } from '../../platform/network/network-contract';

const HOST = '127.0.0.1';
/** More than the system buffers, so that some direct writes are incomplete or rejected. */
const SOURCE = randomBytes(5_000_000);
const FILE: FileSlice['file'] = {
  read: (into, offset, length, position) => SOURCE.copy(into, offset, position, position + length),
  sendTo: () => undefined,
  loadBytes: () => undefined,
};
const optionsWith = (responseBuffers: BufferPool) => ({
  clock: { nextTurn: setImmediate },
  responseBuffers,
  minZeroCopyBytes: 1000,
});
const part = fc.record({
  position: fc.nat(1000),
  length: fc.constantFrom(1, 60, 200, 20_000, 300_000, 4_000_000),
  isFile: fc.boolean(),
  isFlushed: fc.boolean(),
});

test.each([
  ['to the descriptor', true],
  ['to the stream', false],
])('a client receives all parts in order if they are written %s', async (_, readsInPlace) => {
  const network = nodeNetwork({ log: silentLogger, keepsProcessAlive: true, readsInPlace });
  const property = fc.asyncProperty(
    fc.array(part, { minLength: 6, maxLength: 10 }),
    async (parts) => {
      const buffers = new BufferPool();
      let released = 0;
      const listening = await network.listen({ host: HOST, port: 0 }, (link) => {
        const endIfSent = (): void => {
          if (queue.isEmpty) link.end();
        };
        const queue = new SendQueue(link, optionsWith(buffers), endIfSent);
        setImmediate(() => {
          for (const { position, length, isFile, isFlushed } of parts) {
            const slice: FileSlice = { file: FILE, position, length, release: () => released++ };
            queue.add([isFile ? slice : SOURCE.subarray(position, position + length)]);
            if (isFlushed) queue.flush();
          }
          queue.flush();
          endIfSent();
        });
        return new Recorder();
      });
      const received = Buffer.concat(await connect(listening.port, HOST).toArray());
      await listening.close();
      const sent = parts.map(({ position, length }) =>
        SOURCE.subarray(position, position + length),
      );
      expect(received.equals(Buffer.concat(sent))).toBe(true);
      expect(released).toBe(parts.filter(({ isFile }) => isFile).length);
      expect(buffers.allocatedBytes).toBe(0);
    },
  );
  await fc.assert(property, { numRuns: 12 });
});

test('a small response goes before a large one of the same turn, but only on other links', async () => {
  const writes: string[] = [];
  const queueOf = (name: string): SendQueue => {
    const tryWrite = (_: Uint8Array, start: number, end: number): number => {
      const length = end - start;
      writes.push(`${name} ${length}`);
      return length;
    };
    return new SendQueue({ tryWrite } as Link, optionsWith(new BufferPool()), () => undefined);
  };
  const [consumer, producer] = [queueOf('consumer'), queueOf('producer')];
  for (const [queue, length] of [
    [consumer, 1_000_000],
    [consumer, 20],
    [producer, 50],
  ] as const) {
    queue.add([SOURCE.subarray(0, length)]);
    queue.flush();
  }
  await new Promise(setImmediate);
  expect(writes).toEqual(['producer 50', 'consumer 1000000', 'consumer 20']);
});

test('clients that do not read get small chunks once the large ones take 64 MiB', async () => {
  const buffers = new BufferPool();
  const stuck = { queuedBytes: 0, write: () => undefined } as unknown as Link;
  for (let client = 0; client < 320; client++) {
    const queue = new SendQueue(stuck, optionsWith(buffers), () => undefined);
    const slice: FileSlice = { file: FILE, position: 0, length: 4_000_000, release: () => 0 };
    queue.add([slice]);
    queue.flush();
  }
  await new Promise(setImmediate);
  expect(buffers.allocatedBytes).toBe((64 + 16) * 1024 * 1024);
});

test.each([50, 300_000])('a last flush sends %i bytes at once, and only once', async (length) => {
  const tryWrite = jest.fn((_: Uint8Array, start: number, end: number) => end - start);
  const link: Pick<Link, 'tryWrite'> = { tryWrite };
  const queue = new SendQueue(link as Link, optionsWith(new BufferPool()), () => undefined);
  queue.add([SOURCE.subarray(0, length)]);
  queue.flush();
  queue.flushAndClose();
  expect(tryWrite).toHaveReturnedWith(length);
  await new Promise(setImmediate);
  expect(tryWrite).toHaveBeenCalledTimes(1);
});

describe('a file that cannot be sent ends the queue, and everything is released', () => {
  const error = new Error('the disk has failed');
  const fail = (): never => {
    throw error;
  };

  test.each<[string, Partial<FileSlice['file']>, Partial<Link>, RegExp]>([
    ['it was truncated', { read: () => 5 }, {}, /truncated/],
    ['reading fails', { read: fail }, {}, /disk has failed/],
    ['loading fails', { loadBytes: () => Promise.reject(error) }, {}, /disk has failed/],
    ['sending without a copy fails', {}, { trySendFile: fail }, /disk has failed/],
  ])('if %s', async (_, file, link, message) => {
    const [write, release, onSent] = [jest.fn(), jest.fn(), jest.fn()];
    const buffers = new BufferPool();
    const queue = new SendQueue({ ...link, write } as Link, optionsWith(buffers), onSent);
    const slice: FileSlice = { file: { ...FILE, ...file }, position: 7, length: 20_000, release };
    queue.add([slice, SOURCE.subarray(0, 10), { ...slice, file: FILE } as FileSlice]);
    queue.flush();
    await new Promise(setImmediate);
    expect(onSent.mock.calls).toMatchObject([[{ message: expect.stringMatching(message) }]]);
    expect(write).not.toHaveBeenCalled();
    expect(release).toHaveBeenCalledTimes(2);
    expect(buffers.allocatedBytes).toBe(0);
  });
});

test('a slice is read only after it was loaded, and later parts wait for it', async () => {
  const loading = deferred<void>();
  const loadBytes = jest.fn(() => loading.promise);
  const written: Buffer[] = [];
  const tryWrite = (bytes: Uint8Array, start: number, end: number): number => {
    written.push(Buffer.from(bytes.subarray(start, end)));
    return end - start;
  };
  const queue = new SendQueue({ tryWrite } as Link, optionsWith(new BufferPool()), () => undefined);
  const file = { ...FILE, loadBytes };
  const slice: FileSlice = { file, position: 10, length: 20_000, release: () => undefined };
  queue.add([SOURCE.subarray(0, 10), slice, SOURCE.subarray(20_010, 20_020)]);
  queue.flush();
  queue.flush();
  expect(written).toEqual([SOURCE.subarray(0, 10)]);
  expect(loadBytes.mock.calls).toEqual([[10, 20_010]]);
  loading.resolve();
  await new Promise(setImmediate);
  expect(Buffer.concat(written)).toEqual(SOURCE.subarray(0, 20_020));
  expect(queue.isEmpty).toBe(true);
});
