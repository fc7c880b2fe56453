/** How many fsyncs the start of a node needs. */
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import { startSingleNode } from '../support/single-node';
import { TestWorld } from '../support/world';

/** Every fsync takes this simulated time, so the time of a start counts those in a row. */
const SYNC_MS = 10;

test('the first start and a later one need exactly the documented fsyncs', async () => {
  const world = new TestWorld();
  const machine = world.machine('one');
  let all = 0;
  const sync = (): Promise<void> => {
    all += 1;
    return machine.clock.sleep(SYNC_MS);
  };
  const disk = memoryDisk();
  const [open, replace] = [disk.open.bind(disk), disk.replace.bind(disk)];
  disk.open = (path, mode) => Object.assign(open(path, mode), { sync });
  disk.syncDir = sync;
  disk.replace = (path, bytes) => replace(path, bytes).then(sync).then(sync);
  const countStart = async () => {
    all = 0;
    const startMs = world.simulation.nowMs;
    const node = await startSingleNode(world, { ...machine, disk });
    const counts = { all, inARow: Math.round((world.simulation.nowMs - startMs) / SYNC_MS) };
    await world.outcome(node.stop());
    return counts;
  };
  expect(await countStart()).toEqual({ all: 18, inARow: 9 });
  expect(await countStart()).toEqual({ all: 12, inARow: 9 });
});
