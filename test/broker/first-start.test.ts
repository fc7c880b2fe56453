/** What the start of a new node asks of its disk, and that it can be interrupted anywhere. */
import { startNode } from '../../src/broker/start-node';
import { silentLogger } from '../../src/platform/logger';
import { memoryDisk } from '../../src/platform/memory-disk';
import { type CrashKind, Machine } from '../simulation/engine/machine';
import { singleNodeProperties } from '../support/single-node-properties';
import { startSoleNode } from '../support/sole-node';
import { TestWorld } from '../support/world';

/** Every fsync takes this simulated time, so the time of a start counts those in a row. */
const SYNC_MS = 10;

test('the first start and a later one need no more fsyncs than they used to', async () => {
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
  disk.syncFolder = sync;
  disk.replace = (path, bytes) => replace(path, bytes).then(sync).then(sync);
  const countStart = async () => {
    all = 0;
    const startMs = world.simulation.nowMs;
    const node = await startSoleNode(world, { ...machine, disk });
    const counts = { all, inARow: Math.round((world.simulation.nowMs - startMs) / SYNC_MS) };
    await world.outcome(node.stop());
    return counts;
  };
  expect(await countStart()).toEqual({ all: 18, inARow: 9 });
  expect(await countStart()).toEqual({ all: 12, inARow: 9 });
});

test.each<CrashKind>(['process-crash', 'power-loss'])(
  'a node whose first start ends in a %s at any disk operation can start again',
  async (kind) => {
    let at = 0;
    for (let isComplete = false; !isComplete; at++) {
      const world = new TestWorld(at);
      const machine = new Machine(world.simulation, world.networks, 'one', 50);
      machine.makePeace();
      const first = machine.boot(silentLogger);
      machine.disk?.crashAt(at, (doPart) => machine.crash(kind, doPart));
      const properties = singleNodeProperties('one');
      let clusterId: string | undefined;
      startNode({ platform: first.platform, properties, localHost: () => 'one' }).then(
        (node) => {
          clusterId = node.clusterId;
        },
        (error: unknown) => expect(first.life.isOver || error).toBe(true),
      );
      const hasEnded = () => first.life.isOver || clusterId !== undefined;
      await world.simulation.run(world.simulation.nowMs + 60_000, hasEnded);
      isComplete = !first.life.isOver;
      if (isComplete) {
        machine.disk?.crashAt(Number.POSITIVE_INFINITY, () => undefined);
        machine.crash(kind);
      }
      const node = await startSoleNode(world, {
        ...machine.boot(silentLogger).platform,
        lines: [],
      });
      expect(node.whyNotReady).toBeUndefined();
      if (isComplete) expect(node.clusterId).toBe(clusterId);
    }
    expect(at).toBeGreaterThan(30);
  },
);
