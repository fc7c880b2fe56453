/** A node that has lost its metadata log, but still has its partitions. */

import { OperatorError } from '../../src/base/operator-error';
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import type { Disk } from '../../src/platform/platform';
import { createTopics } from '../../src/testing/embed/topics';
import { startSingleNode } from '../support/single-node';
import { TestWorld } from '../support/world';

const METADATA = '/data/__cluster_metadata-0';

const start = (world: TestWorld, disk: Disk) => startSingleNode(world, world.machine('one', disk));

/** The disk after a clean shutdown. */
async function stopped(topics: readonly string[]) {
  const world = new TestWorld();
  const disk = memoryDisk();
  const broker = await start(world, disk);
  await world.outcome(createTopics(broker, topics));
  await world.outcome(broker.stop());
  return { disk, world: new TestWorld(2) };
}

function removeAll(disk: Disk): void {
  for (const { name } of disk.list(METADATA)) disk.remove(`${METADATA}/${name}`);
}

function emptyLog(disk: Disk): void {
  for (const { name } of disk.list(METADATA)) {
    if (!name.endsWith('.log')) continue;
    const file = disk.open(`${METADATA}/${name}`, 'write');
    file.truncate(0);
    file.close();
  }
}

const LOSSES: Readonly<Record<string, (disk: Disk) => void>> = {
  'its directory is missing': (disk) => disk.removeDir(METADATA),
  'its directory is empty': removeAll,
  'its log is empty': emptyLog,
};

test.each(Object.entries(LOSSES))(
  'a node does not start if %s, and no partition is moved aside',
  async (_how, lose) => {
    const { disk, world } = await stopped(['kept']);
    lose(disk);
    const error: unknown = await start(world, disk).catch((reason: unknown) => reason);
    expect(error).toBeInstanceOf(OperatorError);
    expect(String(error)).toMatch(/contain 1 partitions, but .*__cluster_metadata-0 is missing/);
    const names = disk.list('/data').map(({ name }) => name);
    expect(names).toContain('kept-0');
    expect(names.filter((name) => name.endsWith('-stray'))).toEqual([]);
  },
);

test('a node without partitions starts with a new metadata log', async () => {
  const { disk, world } = await stopped([]);
  emptyLog(disk);
  const broker = await start(world, disk);
  await world.outcome(broker.stop());
});

test('a node starts if its metadata log is complete', async () => {
  const { disk, world } = await stopped(['kept']);
  const broker = await start(world, disk);
  await world.outcome(broker.stop());
  expect(disk.list('/data').map(({ name }) => name)).toContain('kept-0');
});
