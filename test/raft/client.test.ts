import { OperatorError } from '../../src/base/operator-error';
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import type { Disk } from '../../src/platform/platform';
import { RaftClient } from '../../src/raft/client';
import { voterSet } from '../../src/raft/core/voter-set';
import { BatchTooLargeError, NotLeaderError } from '../../src/raft/listener';
import { MAX_BATCH_BYTES } from '../../src/raft/log/batches';
import { decodeQuorumState } from '../../src/raft/log/quorum-state-file';
import { encodeSnapshot, listSnapshots } from '../../src/raft/log/snapshots';
import type { QuorumSettings } from '../../src/raft/options';
import { LogDir } from '../../src/storage/log-dir/log-dir';
import { DEFAULT_QUORUM_SETTINGS } from '../support/settings';
import { type TestMachine, TestWorld } from '../support/world';
import { StringListener, stringSerde } from './string-listener';

const DIRECTORY = 'mABQqJbFRSGbaoaJnXTEKA';
const ENDPOINT = { name: 'CONTROLLER', host: 'localhost', port: 9093 };
const LOG = '/data/__cluster_metadata-0';

interface Node {
  readonly machine: TestMachine;
  readonly listener: StringListener;
  readonly client: RaftClient<string>;
}

interface Options {
  readonly settings?: Partial<QuorumSettings>;
  readonly isDynamic?: boolean;
  readonly dir?: LogDir;
}

async function start(
  world: TestWorld,
  disk: Disk,
  { settings, isDynamic = false, dir = new LogDir('/data', DIRECTORY) }: Options = {},
): Promise<Node> {
  const machine = world.machine('one', disk);
  const listener = new StringListener();
  const client = await world.outcome(
    RaftClient.open({
      platform: machine,
      dir,
      clusterId: 'cluster',
      nodeId: 1,
      isController: true,
      listenerName: 'CONTROLLER',
      endpoints: [ENDPOINT],
      staticVoters: isDynamic ? [] : [{ id: 1, host: 'localhost', port: 9093 }],
      bootstrapServers: [],
      settings: { ...DEFAULT_QUORUM_SETTINGS, ...settings },
      serde: stringSerde,
      listener,
      transport: undefined,
    }),
  );
  await world.advance(100);
  return { machine, listener, client };
}

function writeBootstrap(disk: Disk, records: readonly string[]): void {
  disk.makeDir(LOG);
  const parts = encodeSnapshot({
    serde: stringSerde,
    epoch: 0,
    lastContainedLogTimestampMs: 0 as never,
    nowMs: 0 as never,
    kraftVersion: 1,
    voters: voterSet([
      {
        key: { id: 1, directoryId: DIRECTORY },
        endpoints: [ENDPOINT],
        minKraftVersion: 0,
        maxKraftVersion: 1,
      },
    ]),
    records: [records],
  });
  const file = disk.open(`${LOG}/00000000000000000000-0000000000.checkpoint`, 'create');
  let position = 0;
  for (const part of parts) {
    file.write([part], position);
    position += part.length;
  }
  file.close();
}

const newData = (): Disk => {
  const disk = memoryDisk();
  disk.makeDir('/data');
  return disk;
};

test('the only voter leads at once, and its records are committed when they are durable', async () => {
  const world = new TestWorld();
  const { listener, client } = await start(world, newData());
  expect(listener.events).toEqual([
    'leader of epoch 1: nobody',
    '0-0 of epoch 1: (control)',
    'high watermark 1',
    'caught up',
    'leader of epoch 1: self',
  ]);
  expect(client.append(1, ['a', 'b'])).toEqual({ baseOffset: 1, lastOffset: 2 });
  expect(client.append(1, ['c'])).toEqual({ baseOffset: 3, lastOffset: 3 });
  expect(client.highWatermark).toBe(1);
  await world.advance(100);
  expect(client.highWatermark).toBe(4);
  expect(listener.events.slice(5)).toEqual([
    '1-2 of epoch 1: a b',
    '3-3 of epoch 1: c',
    'high watermark 4',
  ]);
});

test('an append can consist of several batches, and appends nothing if one is too large', async () => {
  const world = new TestWorld();
  const { listener, client } = await start(world, newData());
  expect(client.append(1, ['a', 'b', 'c', 'd', 'e'], 2)).toEqual({ baseOffset: 1, lastOffset: 5 });
  const tooLarge = 'x'.repeat(MAX_BATCH_BYTES);
  expect(() => client.append(1, ['f', 'g', tooLarge], 2)).toThrow(BatchTooLargeError);
  expect(client.append(1, ['h'])).toEqual({ baseOffset: 6, lastOffset: 6 });
  await world.advance(100);
  expect(listener.events.slice(5)).toEqual([
    '1-2 of epoch 1: a b',
    '3-4 of epoch 1: c d',
    '5-5 of epoch 1: e',
    '6-6 of epoch 1: h',
    'high watermark 7',
  ]);
});

test('an idle node that is the only voter writes nothing and sets no timer', async () => {
  const world = new TestWorld();
  const disk = newData();
  const { client } = await start(world, disk);
  const before = client.endOffset;
  await world.advance(3_600_000);
  expect(client.endOffset).toBe(before);
});

test('a node cannot append in an epoch that it does not lead', async () => {
  const world = new TestWorld();
  const { client } = await start(world, newData());
  expect(() => client.append(2, ['a'])).toThrow(NotLeaderError);
  client.resign(1);
  expect(() => client.append(1, ['a'])).toThrow(NotLeaderError);
});

test('the only voter leads again in a later epoch after it has resigned', async () => {
  const world = new TestWorld();
  const { listener, client } = await start(world, newData());
  client.resign(1);
  await world.advance(5000);
  expect(listener.events.slice(5)).toEqual([
    'leader of epoch 1: nobody',
    'leader of epoch 3: nobody',
    '1-1 of epoch 3: (control)',
    'high watermark 2',
    'leader of epoch 3: self',
  ]);
});

test('after a restart, all records are still there and the node leads a new epoch', async () => {
  const world = new TestWorld();
  const disk = newData();
  const first = await start(world, disk);
  first.client.append(1, ['a', 'b']);
  await world.advance(100);
  await world.outcome(first.client.close());
  const second = await start(world, disk);
  expect(second.listener.events).toEqual([
    'leader of epoch 2: nobody',
    '0-0 of epoch 1: (control)',
    '1-2 of epoch 1: a b',
    '3-3 of epoch 2: (control)',
    'high watermark 4',
    'caught up',
    'leader of epoch 2: self',
  ]);
  expect(decodeQuorumState(disk.readFile(`${LOG}/quorum-state`))).toMatchObject({
    epoch: 2,
    leaderId: 1,
    kraftVersion: 0,
  });
});

test.each([
  '',
  '{"leaderId":1,"lead',
  '\0\0\0\0',
  '[]',
  '{"data_version":7}',
  '{"data_version":1,"leaderId":1,"votedId":-1,"leaderEpoch":"one"}',
])(
  'a corrupt quorum-state file (%j) makes startup fail with an error that names the file',
  async (bytes) => {
    const world = new TestWorld();
    const disk = memoryDisk();
    const first = await start(world, disk);
    await world.outcome(first.client.close());
    await world.outcome(disk.replace(`${LOG}/quorum-state`, Buffer.from(bytes)));
    const failed = await start(world, disk).catch((error: unknown) => error);
    expect(failed).toBeInstanceOf(OperatorError);
    expect(String(failed)).toContain(`${LOG}/quorum-state is corrupt`);
  },
);

test('the first leader of a dynamic quorum copies the voters from the bootstrap snapshot to the log', async () => {
  const world = new TestWorld();
  const disk = newData();
  writeBootstrap(disk, ['metadata.version 33']);
  const first = await start(world, disk, { isDynamic: true });
  expect(first.client.bootstrapRecords()).toEqual(['metadata.version 33']);
  expect(first.listener.events).toEqual([
    'leader of epoch 1: nobody',
    '0-2 of epoch 1: (control)',
    'high watermark 3',
    'caught up',
    'leader of epoch 1: self',
  ]);
  expect(first.client.kraftVersion).toBe(1);
  await world.outcome(first.client.close());
  const second = await start(world, disk, { isDynamic: true });
  expect(second.listener.events.at(-4)).toBe('3-3 of epoch 2: (control)');
});

test('the node writes a snapshot after enough records, and deletes the log before it', async () => {
  const world = new TestWorld();
  const disk = newData();
  const settings = {
    maxRecordBytesBetweenSnapshots: 2000,
    maxRetentionBytes: 6000,
    logSegmentBytes: 2000,
  };
  const { listener, client } = await start(world, disk, { settings });
  for (let i = 0; i < 100; i++) {
    client.append(1, [`text-${i}-${'x'.repeat(100)}`]);
    await world.advance(50);
  }
  expect(client.startOffset).toBeGreaterThan(50);
  await world.advance(120_000);
  const files = listSnapshots(disk, LOG);
  expect(files.length).toBeLessThan(5);
  expect(files.every(({ state }) => state === 'complete')).toBe(true);
  await world.outcome(client.close());
  const second = await start(world, disk, { settings });
  expect(second.listener.events[1]).toMatch(/^snapshot \d+-1: text-0-/);
  expect(second.listener.strings).toEqual(listener.strings);
});

test('a snapshot is postponed while the listener cannot provide its records', async () => {
  const world = new TestWorld();
  const disk = newData();
  const { listener, client } = await start(world, disk, {
    settings: { maxRecordBytesBetweenSnapshots: 1 },
  });
  listener.canSnapshot = false;
  client.append(1, ['a']);
  await world.advance(100);
  expect(listSnapshots(disk, LOG)).toEqual([]);
  listener.canSnapshot = true;
  client.append(1, ['b']);
  await world.advance(100);
  expect(listSnapshots(disk, LOG)).toMatchObject([{ id: { offset: 3, epoch: 1 } }]);
});

test('a node whose log directory fails leaves the quorum', async () => {
  const world = new TestWorld();
  const disk = newData();
  const dir = new LogDir('/data', DIRECTORY);
  const { listener, client } = await start(world, disk, { dir });
  const waiting = client.request({
    kind: 'fetch',
    clusterId: null,
    replica: { id: 7, directoryId: undefined },
    epoch: 1,
    fetchOffset: 1,
    lastFetchedEpoch: 1,
    highWatermark: Number.POSITIVE_INFINITY,
    maxWaitMs: 500,
    maxBytes: 1000,
  });
  const failure = dir.fail('writing', new Error('the disk is full'));
  await world.advance(10);
  expect(await waiting).toEqual({ kind: 'failed', error: 'KAFKA_STORAGE_ERROR' });
  expect(listener.events.slice(5)).toEqual([
    'leader of epoch 1: nobody',
    'failed: writing failed: the disk is full',
  ]);
  expect(() => client.append(1, ['a'])).toThrow(failure);
});
