/** Files and connections share the limit of file descriptors. Some are reserved for files. */
import * as fs from 'node:fs';
import { devNull } from 'node:os';
import { FileDescriptors } from '../../../src/platform/process/file-descriptors';

const open = (): number => fs.openSync(devNull, 'r');

test('a connection is rejected if only reserved descriptors are left and no file can be closed', () => {
  const idle = open();
  const free = open();
  fs.closeSync(free);
  // An eighth of the limit is reserved. This limit makes the lowest free descriptor reserved.
  const descriptors = new FileDescriptors(free + Math.floor(free / 7));
  expect(descriptors.allowsConnection(free - 1)).toBe(true);
  expect(descriptors.allowsConnection(free)).toBe(false);
  const stop = descriptors.onShortage(() => fs.closeSync(idle));
  expect(descriptors.allowsConnection(free)).toBe(true);
  stop();
});

test('work that fails for lack of descriptors is repeated after files were closed', () => {
  const descriptors = new FileDescriptors();
  let isShort = true;
  const work = (): string => {
    if (isShort) throw Object.assign(new Error('too many open files'), { code: 'EMFILE' });
    return 'done';
  };
  expect(() => descriptors.retryOnShortage(work)).toThrow('too many open files');
  descriptors.onShortage(() => {
    isShort = false;
  });
  expect(descriptors.retryOnShortage(work)).toBe('done');
});
