import { ZERO_UUID } from '../../../src/base/ids';
import { OperatorError } from '../../../src/base/operator-error';
import { silentLogger } from '../../../src/platform/logging/logger';
import { MetadataLog } from '../../../src/raft/log/metadata-log';
import {
  decodeQuorumState,
  encodeQuorumState,
  readQuorumState,
} from '../../../src/raft/log/quorum-state-file';
import { StorageError } from '../../../src/storage/errors';
import { LogDir } from '../../../src/storage/log-dir/log-dir';
import { Machine } from '../../simulation/engine/machine';
import type { SimulatedDisk } from '../../simulation/engine/simulated-disk';
import { DEFAULT_QUORUM_SETTINGS } from '../../support/settings';
import { TestWorld } from '../../support/world';
import { keyOf, keyWithoutDirectory } from '../core/messages';
import { createDisk, LOG } from './files';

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

const VERSION_0 = {
  clusterId: '',
  leaderId: -1,
  leaderEpoch: 1,
  votedId: -1,
  appliedOffset: 0,
  currentVoters: [{ voterId: 1 }],
  data_version: 0,
};
const VERSION_1 = {
  leaderId: -1,
  leaderEpoch: 1,
  votedId: 2,
  votedDirectoryId: ZERO_UUID,
  data_version: 1,
};
const DYNAMIC_VOTE = { ...VOTE, voters: [], kraftVersion: 1 };

const decode = (fields: unknown) => decodeQuorumState(Buffer.from(JSON.stringify(fields)));

test.each([
  [VOTE, VERSION_0],
  [
    { ...VOTE, leaderId: 0 },
    { ...VERSION_0, leaderId: 0 },
  ],
  [
    { ...VOTE, voted: keyWithoutDirectory(0) },
    { ...VERSION_0, votedId: 0 },
  ],
  [{ ...DYNAMIC_VOTE, voted: keyWithoutDirectory(2) }, VERSION_1],
  [
    { ...DYNAMIC_VOTE, voted: keyOf(2) },
    { ...VERSION_1, votedDirectoryId: keyOf(2).directoryId },
  ],
])("the state %j is written and read in Kafka's format", (state, fields) => {
  expect(encodeQuorumState(state).toString()).toBe(JSON.stringify(fields));
  expect(decode(fields)).toEqual(state);
});

test.each([
  null,
  7,
  { ...VERSION_1, data_version: 2 },
  { ...VERSION_1, leaderEpoch: 1.5 },
  { ...VERSION_1, votedId: undefined },
])('the content %j is corrupt', (fields) => {
  expect(() => decode(fields)).toThrow(OperatorError);
});

test('optional fields of the wrong type or version are ignored', () => {
  const fields = {
    ...VERSION_0,
    votedId: 2,
    votedDirectoryId: 'x',
    currentVoters: [null, { voterId: 1 }],
  };
  expect(decode(fields)).toEqual({ ...VOTE, voted: keyWithoutDirectory(2) });
  expect(decode({ ...VERSION_1, votedDirectoryId: 7 }).voted).toEqual(keyWithoutDirectory(2));
});

test('a file that cannot be read is not reported as corrupt', () => {
  const disk = createDisk();
  disk.makeDir(`${LOG}/quorum-state`);
  expect(() => readQuorumState(disk, LOG)).toThrow(/^EISDIR/);
});
