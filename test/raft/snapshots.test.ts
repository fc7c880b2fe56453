import { InvariantError } from '../../src/base/invariant';
import { wallMs } from '../../src/base/times';
import { diskError } from '../../src/platform/disk/disk-error';
import { voterSet } from '../../src/raft/core/voter-set';
import { controlBatch } from '../../src/raft/log/control-records';
import { listSnapshots, SnapshotReader } from '../../src/raft/log/snapshots';
import { StorageError } from '../../src/storage/errors';
import {
  append,
  type ClientNode,
  releaseSyncs,
  respond,
  respondWithBatches,
  startFollower,
  startLeader,
  startNode,
  watch,
  winNextElection,
} from './client-node';
import { endAt, requests, responses, voterOf } from './core/messages';
import {
  batchOf,
  createDisk,
  describeSnapshots,
  LOG,
  snapshotBatches,
  snapshotPath,
  writeSnapshot,
} from './log/files';

const AFTER_EACH_BATCH = { maxRecordBytesBetweenSnapshots: 1 };

test('the node writes a snapshot after enough records, and deletes the log before it', async () => {
  const disk = createDisk();
  const settings = {
    maxRecordBytesBetweenSnapshots: 2000,
    maxRetentionBytes: 6000,
    logSegmentBytes: 2000,
  };
  const { world, listener, client } = await startNode({ disk, settings });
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
  const second = await startNode({ disk, settings });
  expect(second.listener.events[1]).toMatch(/^snapshot \d+-1: text-0-/);
  expect(second.listener.strings).toEqual(listener.strings);
});

test('a snapshot is postponed while the listener cannot provide its records', async () => {
  const disk = createDisk();
  const { world, listener, client, lines } = await startNode({ disk, settings: AFTER_EACH_BATCH });
  listener.canSnapshot = false;
  client.append(1, ['a']);
  await world.advance(100);
  expect(listSnapshots(disk, LOG)).toEqual([]);
  expect(lines.filter(({ level }) => level === 'error')).toEqual([]);
  listener.canSnapshot = true;
  client.append(1, ['b']);
  await world.advance(100);
  expect(listSnapshots(disk, LOG)).toMatchObject([{ id: { offset: 3, epoch: 1 } }]);
});

describe('a snapshot is due', () => {
  test('exactly after the configured bytes, without those of control batches', async () => {
    const maxRecordBytesBetweenSnapshots = 2 * batchOf(0, 1, 'a').length;
    const node = await startNode({ settings: { maxRecordBytesBetweenSnapshots } });
    for (const record of 'abcde') await append(node, record);
    expect(describeSnapshots(node.disk)).toEqual(['3 complete', '5 complete']);
  });

  test.each([
    [1000, ['3 complete', '5 complete']],
    [0, []],
  ])('after an interval of %d ms: %j', async (maxSnapshotIntervalMs, snapshots) => {
    const node = await startNode({ settings: { maxSnapshotIntervalMs } });
    for (const delayMs of [999, 1, 999, 1]) {
      await node.world.advance(delayMs);
      await append(node, 'a');
    }
    // A control batch alone is no reason for a snapshot.
    await node.world.advance(1000);
    node.client.upgradeKraftVersion(1, false);
    await node.world.settle();
    expect(describeSnapshots(node.disk)).toEqual(snapshots);
  });

  test.each([
    [100, 0, []],
    [101, 0, ['106 complete']],
    [101, -1, []],
  ])(
    'after a replay of %d records with a retention of %d bytes: %j',
    async (count, maxRetentionBytes, snapshots) => {
      const disk = createDisk();
      writeSnapshot(disk, endAt(5, 3));
      const first = await startFollower({ disk });
      await respondWithBatches(
        first,
        [batchOf(5, 4, 'a'), batchOf(6, 4, ...'b'.repeat(count - 1))],
        5,
      );
      await first.world.outcome(first.client.close());
      const second = await startFollower({ disk, settings: { maxRetentionBytes } });
      await respondWithBatches(second, [], 6);
      await respondWithBatches(second, [], 5 + count);
      await respondWithBatches(second, [batchOf(5 + count, 4, 'c')], 6 + count);
      expect(describeSnapshots(disk).slice(1)).toEqual(snapshots);
    },
  );
});

describe('a snapshot that the node writes', () => {
  test.each([1, 3])(
    'up to offset %d has the time, voters and level as of its end',
    async (endOffset) => {
      const node = await startFollower({ settings: AFTER_EACH_BATCH });
      const [committed, uncommitted] = [voterSet([voterOf(2)]), voterSet([voterOf(3)])] as const;
      const options = { epoch: 4, timestampMs: wallMs(1000) };
      const upgrade = controlBatch(
        [
          { kind: 'kraft-version', level: 1 },
          { kind: 'voters', voters: committed },
        ],
        { ...options, baseOffset: 1 },
      );
      const change = controlBatch([{ kind: 'voters', voters: uncommitted }], {
        ...options,
        baseOffset: 3,
      });
      await respondWithBatches(node, [batchOf(0, 4, 'a'), upgrade, change], endOffset);
      const id = endAt(endOffset, 4);
      const upgraded = {
        kraftVersion: { offset: 2, level: 1 },
        voters: { offset: 2, set: committed },
      };
      expect(new SnapshotReader(node.disk, snapshotPath(id), id).head).toEqual({
        lastContainedLogTimestampMs: 1000,
        quorum: endOffset === 1 ? {} : upgraded,
      });
    },
  );

  test('is the only one in progress, and shutdown waits for it', async () => {
    const node = await startFollower({ settings: AFTER_EACH_BATCH });
    await respondWithBatches(node, [batchOf(0, 4, 'a'), batchOf(1, 4, 'b')], 0);
    node.disk.isSyncHeld = true;
    await respondWithBatches(node, [], 1);
    node.disk.isSyncHeld = false;
    await respondWithBatches(node, [], 2);
    const closing = watch(node.client.close());
    await node.world.settle();
    expect([describeSnapshots(node.disk), closing.result]).toEqual([['1 partial'], undefined]);
    await releaseSyncs(node);
    expect([describeSnapshots(node.disk), node.disk.openHandles]).toEqual([['1 complete'], 0]);
  });

  test.each([
    [false, ['2 complete']],
    [true, []],
  ])(
    'in several slices, with a shutdown in between (%s), leaves %j',
    async (shutsDown, snapshots) => {
      const node = await startNode({ settings: AFTER_EACH_BATCH });
      node.listener.snapshotRecords = () => {
        if (shutsDown) node.clock.nextTurn(() => void node.client.close());
        return [['x'.repeat(1_100_000)]];
      };
      await append(node, 'a');
      expect(describeSnapshots(node.disk)).toEqual(snapshots);
    },
  );

  test('is removed if the disk fails, and the node leaves the quorum', async () => {
    const node = await startNode({ settings: AFTER_EACH_BATCH });
    node.client.append(1, ['a']);
    node.disk.writableBytes = 0;
    await node.world.settle();
    expect(describeSnapshots(node.disk)).toEqual([]);
    expect(node.listener.failure).toBeInstanceOf(StorageError);
  });

  test('stops the process if it reveals a bug', async () => {
    const node = await startNode({ settings: AFTER_EACH_BATCH });
    node.listener.snapshotRecords = function* () {
      yield ['a'];
      throw new InvariantError('a bug');
    };
    await expect(append(node, 'a')).rejects.toThrow(InvariantError);
  });
});

describe('retention', () => {
  /** The snapshots end at 2, 3 and 4, and are 200, 100 and 0 ms old. */
  async function writeThreeSnapshots(maxRetentionBytes: number, maxRetentionMs: number) {
    const node = await startNode({
      settings: { ...AFTER_EACH_BATCH, maxRetentionBytes, maxRetentionMs },
    });
    for (const record of 'abc') {
      await node.world.advance(100);
      await append(node, record);
    }
    await node.world.advance(120_000);
    await node.world.outcome(node.client.close());
    expect(node.disk.openHandles).toBe(0);
    expect(node.lines.filter(({ level }) => level === 'error')).toEqual([]);
    return node;
  }

  function sizeOf({ disk }: ClientNode, suffix: string): number {
    const files = disk.list(LOG).filter(({ name }) => name.endsWith(suffix));
    return files.reduce((sum, { name }) => sum + disk.readFile(`${LOG}/${name}`).length, 0);
  }

  test.each([
    [-1, 0],
    [200, 0],
    [199, 3],
    [0, 4],
  ])('of %d ms starts the log at %d', async (retentionMs, startOffset) => {
    expect((await writeThreeSnapshots(-1, retentionMs)).client.startOffset).toBe(startOffset);
  });

  test('by size counts the log and the snapshots', async () => {
    const unlimited = await writeThreeSnapshots(-1, -1);
    const totalBytes = sizeOf(unlimited, '.log') + sizeOf(unlimited, '.checkpoint');
    expect(unlimited.disk.list(LOG).filter(({ name }) => name.endsWith('.log'))).toHaveLength(1);
    expect((await writeThreeSnapshots(totalBytes, -1)).client.startOffset).toBe(0);
    expect((await writeThreeSnapshots(totalBytes - 1, -1)).client.startOffset).toBe(3);
  });

  test('of 0 bytes keeps only the latest snapshot', async () => {
    const node = await writeThreeSnapshots(0, -1);
    expect([describeSnapshots(node.disk), sizeOf(node, '.log')]).toEqual([['4 complete'], 0]);
  });
});

describe('a snapshot that the node fetches', () => {
  const voters = voterSet([voterOf(1), voterOf(2)]);
  const createBytes = () => Buffer.concat(snapshotBatches({ kraftVersion: 1, voters }));

  async function fetchFirstPart(node: ClientNode, bytes = createBytes()): Promise<void> {
    await respond(node, responses.fetch({ outcome: { kind: 'snapshot', id: endAt(20, 3) } }));
    await respond(
      node,
      responses.fetchSnapshot({ size: bytes.length, bytes: bytes.subarray(0, 9) }),
    );
  }

  const fetchRest = (node: ClientNode, bytes = createBytes()) =>
    respond(
      node,
      responses.fetchSnapshot({ position: 9, size: bytes.length, bytes: bytes.subarray(9) }),
    );

  test('replaces the log, the voters and the delivered state once it is durable', async () => {
    const maxRecordBytesBetweenSnapshots = 2 * batchOf(0, 1, 'a').length;
    const node = await startFollower({ settings: { maxRecordBytesBetweenSnapshots } });
    await respondWithBatches(node, [batchOf(0, 1, 'a')], 1);
    await fetchFirstPart(node);
    node.disk.isSyncHeld = true;
    await fetchRest(node);
    expect([describeSnapshots(node.disk), node.client.endOffset]).toEqual([['20 partial'], 1]);
    node.disk.releaseSyncs();
    await node.world.settle();
    expect([node.disk.synced.at(-1), node.client.endOffset]).toEqual([`${LOG}/`, 1]);
    await releaseSyncs(node);
    await respondWithBatches(node, [batchOf(20, 4, 'b')], 21);
    expect(node.listener.events.slice(4)).toEqual([
      'snapshot 20-3: old',
      'high watermark 20',
      '20-20 of epoch 4: b',
      'high watermark 21',
    ]);
    expect(node.disk.exists(`${LOG}/00000000000000000000.log`)).toBe(false);
    expect(node.client.voters).toEqual(voters);
    await node.world.outcome(node.client.close());
    expect([describeSnapshots(node.disk), node.disk.openHandles]).toEqual([['20 complete'], 0]);
    expect(node.timers.size).toBe(0);
  });

  test('outdates a snapshot that the node is still writing', async () => {
    const node = await startFollower({ settings: { ...AFTER_EACH_BATCH, maxRetentionMs: -1 } });
    await respondWithBatches(node, [batchOf(0, 1, 'a')], 0);
    node.disk.isSyncHeld = true;
    await respondWithBatches(node, [], 1);
    node.disk.isSyncHeld = false;
    await fetchFirstPart(node);
    await fetchRest(node);
    await releaseSyncs(node);
    await winNextElection(node);
    const request = requests.fetch({ epoch: 5, fetchOffset: 20, lastFetchedEpoch: 3 });
    expect(await node.client.request(request)).toMatchObject({ outcome: { kind: 'read' } });
  });

  test.each<[string, (node: ClientNode) => Promise<unknown>]>([
    ['the leader changes', ({ client }) => client.request(requests.beginEpoch({ epoch: 5 }))],
    ['the node shuts down', ({ client }) => client.close()],
  ])('is removed if %s', async (_, interrupt) => {
    const node = await startFollower();
    await fetchFirstPart(node);
    await node.world.outcome(interrupt(node));
    expect(describeSnapshots(node.disk)).toEqual([]);
    await node.world.outcome(node.client.close());
    expect(node.disk.openHandles).toBe(0);
  });

  test('does not replace the log if it is corrupt', async () => {
    const node = await startFollower();
    await fetchFirstPart(node, Buffer.alloc(100));
    await fetchRest(node, Buffer.alloc(100));
    expect([node.listener.failure?.name, node.client.endOffset]).toEqual([
      'CorruptMetadataError',
      0,
    ]);
  });

  test('does not replace the log if its fsync fails', async () => {
    const node = await startFollower();
    await fetchFirstPart(node);
    jest.spyOn(node.disk, 'sync').mockRejectedValueOnce(diskError('EIO', 'fdatasync', LOG));
    await fetchRest(node);
    expect(node.listener.failure?.message).toContain('EIO');
    expect(node.listener.events.filter((event) => event.startsWith('failed'))).toHaveLength(1);
    expect(node.client.endOffset).toBe(0);
    await node.world.outcome(node.client.close(), 0);
  });

  test('becomes durable and replaces the log when files can be opened again', async () => {
    const node = await startFollower();
    await fetchFirstPart(node);
    node.disk.openLimit = 0;
    await fetchRest(node);
    node.disk.openLimit = Infinity;
    node.disk.isSyncHeld = true;
    await node.world.advance(200);
    expect(node.client.endOffset).toBe(0);
    await releaseSyncs(node);
    expect(node.listener.strings).toEqual(['old']);
  });
});

describe('a snapshot that the leader serves', () => {
  const PATH = snapshotPath(endAt(5, 3));

  function startWithSnapshot(): Promise<ClientNode> {
    const disk = createDisk();
    writeSnapshot(disk, endAt(5, 3));
    return startLeader({ disk });
  }

  test('arrives in parts of the requested size, up to its last byte', async () => {
    const { client, disk } = await startWithSnapshot();
    const file = disk.readFile(PATH);
    const { openHandles } = disk;
    for (const position of [0, 7, file.length - 1, file.length]) {
      expect(await client.request(requests.fetchSnapshot({ position }))).toMatchObject({
        error: position < file.length ? 'NONE' : 'POSITION_OUT_OF_RANGE',
        position,
        size: file.length,
        bytes: file.subarray(position, position + 100),
      });
    }
    expect(disk.openHandles).toBe(openHandles);
  });

  test('is withheld from an older epoch, and is not found after its deletion', async () => {
    const { client, disk } = await startWithSnapshot();
    const empty = { size: 0, bytes: Buffer.alloc(0) };
    expect(await client.request(requests.fetchSnapshot({ epoch: 3 }))).toMatchObject({
      ...empty,
      error: 'FENCED_LEADER_EPOCH',
    });
    disk.remove(PATH);
    expect(await client.request(requests.fetchSnapshot())).toMatchObject({
      ...empty,
      error: 'SNAPSHOT_NOT_FOUND',
    });
  });

  test.each([
    ['EMFILE', false],
    ['EIO', true],
  ] as const)(
    'fails the request after %s (the node leaves the quorum: %s)',
    async (code, hasFailed) => {
      const { world, client, disk } = await startWithSnapshot();
      disk.open = () => {
        throw diskError(code, 'open', PATH);
      };
      const response = await world.outcome(client.request(requests.fetchSnapshot()), 0);
      expect(response).toEqual({ kind: 'failed', error: 'KAFKA_STORAGE_ERROR' });
      expect(client.failure !== undefined).toBe(hasFailed);
    },
  );
});

test('after a restart, the listener starts with the latest snapshot', async () => {
  const first = await startNode({ settings: AFTER_EACH_BATCH });
  await append(first, 'a');
  await append(first, 'b');
  await first.world.outcome(first.client.close());
  const { listener } = await startNode({ disk: first.disk });
  expect(listener.events[1]).toBe('snapshot 3-1: a b');
  expect(listener.strings).toEqual(['a', 'b']);
});
