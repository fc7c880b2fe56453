/** How much memory decompression takes, apart from its result. */
import { randomBytes } from 'node:crypto';
import { buildBatch } from '../../../../src/protocol/records/builder';
import { compress, decompress } from '../../../../src/protocol/records/compression/compression';
import { downConvertTask } from '../../../../src/protocol/records/message-set';

const MIB = 1024 * 1024;

afterEach(() => jest.restoreAllMocks());

test('the buffers of earlier batches do not pile up', () => {
  const compressed = compress('gzip', Buffer.alloc(MIB));
  let [least, growth] = [Infinity, 0];
  for (let count = 0; count < 80; count++) {
    decompress('gzip', compressed, MIB);
    const { arrayBuffers } = process.memoryUsage();
    least = Math.min(least, arrayBuffers);
    growth = Math.max(growth, arrayBuffers - least);
  }
  // V8 may free the buffers of one collection as late as at the start of the next.
  expect(growth).toBeLessThan(24 * MIB);
});

test.each(['gzip', 'lz4', 'snappy'] as const)('a large %s batch needs only one buffer', (type) => {
  const content = Buffer.concat([randomBytes(200_000), Buffer.alloc(3 * MIB, 'pattern')]);
  const compressed = compress(type, content);
  const concat = jest.spyOn(Buffer, 'concat');
  const decompressed = decompress(type, compressed, 16 * MIB);
  expect(concat).not.toHaveBeenCalled();
  expect(decompressed.equals(content)).toBe(true);
});

test('the conversion for an old consumer reads no batch after the response is full', () => {
  const records = [{ timestamp: 1, value: Buffer.alloc(1000) }];
  const batches = Buffer.concat(
    [0, 1].map((baseOffset) => buildBatch(records, { baseOffset, compression: 'gzip' })),
  );
  // Whoever reads the second batch will report this damage.
  batches.writeInt32BE(-1, batches.length - 4);
  const converted = downConvertTask.work({ batches, magic: 1, fetchOffset: 0, maxBytes: 100 });
  expect(converted.nextOffset).toBe(1);
  expect(converted.problem).toBeUndefined();
});
