import { BufferPool, keepRecords } from '../../src/protocol/buffer-pool';

const MIB = 1024 * 1024;

test('a released buffer is reused for the same size', () => {
  const pool = new BufferPool();
  const buffer = pool.allocate(3000);
  expect(buffer.length).toBe(4096);
  pool.release(buffer);
  expect(pool.allocate(4000)).toBe(buffer);
});

test.each([
  [5, true],
  [16, true],
  [17, false],
])('kept records of %i MiB survive the release of their buffer (reused: %s)', (size, isReused) => {
  const pool = new BufferPool();
  const buffer = pool.allocate(size * MIB).fill(1);
  const kept = keepRecords(buffer.subarray(0, 3));
  pool.release(buffer);
  expect([...kept]).toEqual([1, 1, 1]);
  expect(pool.allocate(size * MIB) === buffer).toBe(isReused);
});

test.each([
  [1, 16],
  [5, 8],
  [16, 4],
])('of many free buffers of %i MiB, the pool keeps %i', (size, keptCount) => {
  const pool = new BufferPool();
  const allocateMany = () => Array.from({ length: keptCount + 2 }, () => pool.allocate(size * MIB));
  const released = allocateMany();
  for (const buffer of released) pool.release(buffer);
  expect(allocateMany().filter((buffer) => released.includes(buffer)).length).toBe(keptCount);
});

test('in tests, released buffers are overwritten, to reveal code that still uses them', () => {
  const pool = new BufferPool();
  const buffer = pool.allocate(10).fill(1);
  pool.release(buffer);
  expect(buffer.includes(1)).toBe(false);
});
