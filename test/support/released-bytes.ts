/**
 * Every test overwrites the bytes of a request or a pooled buffer as soon as they become invalid,
 * so that code which keeps them without a copy fails. This applies to all fixtures.
 */

// This also covers tests that reset the modules, and costs nothing in files that need no buffers.
jest.doMock('../../src/protocol/buffer-pool', () => {
  const buffers = jest.requireActual<typeof import('../../src/protocol/buffer-pool')>(
    '../../src/protocol/buffer-pool',
  );
  buffers.overwriteReleasedBytes();
  return buffers;
});
