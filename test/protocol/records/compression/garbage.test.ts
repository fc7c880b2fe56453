/** The early collection of decompressed buffers. */

import { setImmediate } from 'node:timers/promises';
import v8 from 'node:v8';
import vm from 'node:vm';
import { claimProcess } from '../../../../src/base/own-process';
import {
  collectIfDue,
  freeBuffer,
  trackGarbage,
} from '../../../../src/protocol/records/compression/garbage';

test('a major collection frees a buffer that has outlived the minor ones', async () => {
  claimProcess();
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

test('an embedded broker neither sets a flag of V8 nor looks for its collector', () => {
  const setFlags = jest.spyOn(v8, 'setFlagsFromString');
  const createContext = jest.spyOn(vm, 'runInNewContext');
  jest.isolateModules(() => {
    const embedded = require('../../../../src/protocol/records/compression/garbage');
    embedded.trackGarbage(2 ** 30);
    embedded.collectIfDue('major');
  });
  expect(setFlags).not.toHaveBeenCalled();
  expect(createContext).not.toHaveBeenCalled();
});

describe('freeBuffer', () => {
  test('frees the whole buffer behind a large view', () => {
    claimProcess();
    for (const size of [64 * 1024, 1024 * 1024]) {
      const bytes = Buffer.alloc(size);
      freeBuffer(bytes.subarray(1));
      expect(bytes.buffer.byteLength).toBe(0);
    }
  });

  test('keeps the buffer behind a small view, which may be a pool', () => {
    claimProcess();
    const pool = Buffer.alloc(64 * 1024);
    freeBuffer(pool.subarray(0, Buffer.poolSize / 2 - 1));
    expect(pool.length).toBe(64 * 1024);
  });

  test('frees nothing in an embedded broker', () => {
    const bytes = Buffer.alloc(64 * 1024);
    jest.isolateModules(() => {
      require('../../../../src/protocol/records/compression/garbage').freeBuffer(bytes);
    });
    expect(bytes.length).toBe(64 * 1024);
  });
});
