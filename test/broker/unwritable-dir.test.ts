/** A node starts with a data directory to which it cannot write. */
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import { createTopics } from '../../src/testing/embed/topics';
import { batchOf } from '../storage/support';
import { startSingleNode } from '../support/single-node';
import { TestWorld } from '../support/world';

async function startWithFailure(state: string, code: string, path = '/data/file') {
  const world = new TestWorld();
  const disk = memoryDisk();
  const start = () => startSingleNode(world, world.machine('one', disk));
  if (state === 'empty') disk.makeDir('/data');
  if (state === 'formatted') await world.outcome((await start()).close());

  const syscall = state === 'missing' ? 'mkdir' : 'open';
  for (const method of ['makeDir', 'lock', 'replace'] as const) {
    jest.spyOn(disk, method).mockImplementation(() => {
      throw Object.assign(new Error(code), { code, syscall, path });
    });
  }
  return start();
}

describe.each(['missing', 'empty', 'formatted'])('a directory that is %s', (state) => {
  test.each(['EACCES', 'EPERM', 'EROFS'])('gets advice after %s', async (code) => {
    await expect(startWithFailure(state, code)).rejects.toThrow(
      `Cannot write to the data directory: ${code}. Make it writable, or choose another`,
    );
  });
});

test('a directory whose parent cannot be created gets advice', async () => {
  await expect(startWithFailure('missing', 'EROFS', '/')).rejects.toThrow('Make it writable');
});

test.each(['ENOSPC', 'EDQUOT', 'EIO'])('a disk with %s keeps its own advice', async (code) => {
  await expect(startWithFailure('formatted', code)).rejects.toThrow('Free up space');
});

test('an error that is not from a full or broken disk gets no advice about the disk', async () => {
  await expect(startWithFailure('formatted', 'EISDIR')).rejects.toThrow(/failed: EISDIR\.$/);
});

test('a damaged partition.metadata gets only its own advice', async () => {
  const world = new TestWorld();
  const disk = memoryDisk();
  const start = () => startSingleNode(world, world.machine('one', disk));
  const node = await start();
  await world.outcome(createTopics(node, [{ topic: 't' }]));
  node.replicas.get('t', 0)?.log?.appendAsLeader(batchOf(1), 0, 'client');
  await world.outcome(node.stop());
  await disk.replace('/data/t-0/partition.metadata', Buffer.from('x'));
  await expect(start()).rejects.toThrow(/Restore the file, or move .* the log directory\.$/);
});

test('the data directory is not blamed for a file outside of it', async () => {
  await expect(startWithFailure('empty', 'EACCES', '/password')).rejects.toThrow(/^EACCES$/);
});
