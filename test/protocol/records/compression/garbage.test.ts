/** The early collection of decompressed buffers. */
import { setImmediate } from 'node:timers/promises';
import { collectIfDue, trackGarbage } from '../../../../src/protocol/records/compression/garbage';

test('a major collection frees a buffer that has outlived the minor ones', async () => {
  const collect = (type: 'minor' | 'major') => {
    trackGarbage(2 ** 30);
    collectIfDue(type);
  };
  const buffers = [new ArrayBuffer(1024)];
  const reference = new WeakRef(buffers[0] as ArrayBuffer);
  for (let round = 0; round < 3; round++) collect('minor');
  buffers.pop();
  // A WeakRef keeps its target until the end of the turn.
  await setImmediate();
  collect('major');
  expect(reference.deref()).toBeUndefined();
});
