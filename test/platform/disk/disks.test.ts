import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import { nodeDisk } from '../../../src/platform/disk/node-disk';
import { silentLogger } from '../../../src/platform/logging/logger';
import { Machine } from '../../simulation/engine/machine';
import { skipWithoutProc } from '../../support/skip';
import { WindowsMachine } from '../../support/windows-machine';
import { TestWorld } from '../../support/world';
import { diskContract } from './disk-contract';

// The code for Windows works on every system, but Windows needs it.
for (const isWindows of process.platform === 'win32' ? [true] : [false, true]) {
  diskContract(`the real disk${isWindows ? ' with the code for Windows' : ''}`, () => {
    const parent = mkdtempSync(join(tmpdir(), 'ottla-disk-'));
    const disk = nodeDisk(undefined, isWindows);
    const root = join(parent, 'data');
    disk.makeDir(root);
    return {
      disk,
      root,
      wait: (promise) => promise,
      close: () => rmSync(parent, { recursive: true, force: true }),
    };
  });
}

diskContract('a disk with the rules of Windows', () => {
  const { disk } = new WindowsMachine();
  disk.makeDir('/data');
  return { disk, root: '/data', wait: (promise) => promise, close: () => undefined };
});

diskContract('the disk in memory', () => {
  const disk = memoryDisk();
  disk.makeDir('/data');
  return { disk, root: '/data', wait: (promise) => promise, close: () => undefined };
});

diskContract('the simulated disk', () => {
  const world = new TestWorld();
  const machine = new Machine(world.simulation, world.networks, 'node', 1);
  const { disk } = machine.boot(silentLogger).platform;
  disk.makeDir('/data');
  return { disk, root: '/data', wait: (promise) => world.outcome(promise), close: () => undefined };
});

skipWithoutProc.test(
  'creating a directory fails immediately if the system does not allow it',
  () => {
    expect(() => nodeDisk().makeDir('/proc/no-such-directory')).toThrow('ENOENT');
    expect(() => nodeDisk().makeDir('/proc/no-such-directory/within')).toThrow('ENOENT');
  },
);

test('a disk in memory has a limited capacity, and removed files free it', () => {
  const disk = memoryDisk({ capacityBytes: 1000 });
  const file = disk.open('/a', 'create');
  file.write([Buffer.alloc(600)], 0);
  expect(() => file.write([Buffer.alloc(600)], 600)).toThrow('ENOSPC');
  expect(() => file.truncate(1001)).toThrow('ENOSPC');
  file.write([Buffer.alloc(600, 1)], 0);
  file.truncate(100);
  file.write([Buffer.alloc(900)], 100);
  disk.remove('/a');
  const other = disk.open('/b', 'create');
  expect(() => other.write([Buffer.alloc(1)], 0)).toThrow('ENOSPC');
  file.close();
  other.write([Buffer.alloc(1000)], 0);
  expect(other.length()).toBe(1000);
});

test('Windows renames a directory while a file in it is closed, but still being loaded', async () => {
  const { disk } = new WindowsMachine();
  disk.makeDir('C:\\one');
  const file = disk.open('C:\\one\\file', 'create');
  const loading = file.load?.(0, 1);
  file.close();
  disk.rename('C:\\one', 'C:\\two');
  await loading;
  expect(disk.exists('C:\\two\\file')).toBe(true);
});
