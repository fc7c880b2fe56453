import { silentLogger } from '../../../src/platform/logging/logger';
import { MetadataLog } from '../../../src/raft/log/metadata-log';
import { StorageError } from '../../../src/storage/errors';
import { LogDir } from '../../../src/storage/log-dir/log-dir';
import { Machine } from '../../simulation/engine/machine';
import type { SimulatedDisk } from '../../simulation/engine/simulated-disk';
import { DEFAULT_QUORUM_SETTINGS } from '../../support/settings';
import { TestWorld } from '../../support/world';

const VOTE = { epoch: 1, leaderId: undefined, voted: undefined, voters: [1], kraftVersion: 0 };

/** An open metadata log on a simulated disk that can fail. */
async function setUp() {
  const world = new TestWorld();
  const machine = new Machine(world.simulation, world.networks, 'one', 1);
  const { platform } = machine.boot(silentLogger);
  const dir = new LogDir('/data', 'mABQqJbFRSGbaoaJnXTEKA');
  const opened = await world.outcome(MetadataLog.open(platform, dir, DEFAULT_QUORUM_SETTINGS));
  return { world, disk: machine.disk as SimulatedDisk, dir, opened };
}

test.each(['write', 'sync', 'name'] as const)(
  'the log directory goes offline if a vote cannot be saved (%s fails)',
  async (operation) => {
    const { world, disk, dir, opened } = await setUp();
    await world.outcome(opened.writeElectionState(VOTE));
    expect(dir.isOffline).toBe(false);
    disk.failAt(0, operation, 'EIO');
    const failure = await world.outcome(
      opened.writeElectionState({ ...VOTE, epoch: 2 }).then(
        () => undefined,
        (error: unknown) => error,
      ),
    );
    expect(failure).toBeInstanceOf(StorageError);
    expect(String(failure)).toContain('quorum-state');
    expect(dir.isOffline).toBe(true);
    // A restart still finds the last vote that was saved.
    expect(opened.readElectionState()?.epoch).toBe(1);
  },
);

test('saving a vote is retried while no file can be opened', async () => {
  const { world, disk, dir, opened } = await setUp();
  for (const after of [0, 1, 2]) disk.failAt(after, 'write', 'EMFILE');
  await world.outcome(opened.writeElectionState(VOTE));
  expect(disk.failuresLeft).toBe(0);
  expect(opened.readElectionState()?.epoch).toBe(1);
  expect(dir.isOffline).toBe(false);
});
