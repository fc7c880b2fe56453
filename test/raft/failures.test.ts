import { InvariantError } from '../../src/base/invariant';
import { diskError } from '../../src/platform/disk/disk-error';
import { NotLeaderError } from '../../src/raft/listener';
import { StorageError, TooManyOpenFilesError } from '../../src/storage/errors';
import {
  acknowledge,
  append,
  type ClientNode,
  releaseSyncs,
  respond,
  respondWithBatches,
  startFollower,
  startLeader,
  startNode,
  watch,
} from './client-node';
import { endAt, requests, responses } from './core/messages';
import { batchOf } from './log/files';

const STORAGE_ERROR = { kind: 'failed', error: 'KAFKA_STORAGE_ERROR' };
const NOT_AVAILABLE = { kind: 'failed', error: 'BROKER_NOT_AVAILABLE' };

describe('a node leaves the quorum', () => {
  const fetchRecord = (node: ClientNode) => respondWithBatches(node, [batchOf(0, 4, 'a')], 1);

  test.each<[string, (node: ClientNode) => Promise<void>]>([
    [
      'a write fails',
      (node) => {
        node.disk.writableBytes = 0;
        return fetchRecord(node);
      },
    ],
    [
      'a flush fails',
      (node) => {
        node.disk.isSyncFailing = true;
        return fetchRecord(node);
      },
    ],
    [
      'its vote cannot be saved',
      async (node) => {
        node.disk.isSyncFailing = true;
        expect(await node.client.request(requests.vote({ epoch: 5 }))).toEqual(STORAGE_ERROR);
      },
    ],
    [
      'its listener throws',
      (node) => {
        node.listener.handleCommit = () => {
          throw new Error('unknown record');
        };
        return fetchRecord(node);
      },
    ],
    ['its transport has a bug', (node) => respond(node, new InvariantError('a bug'))],
    [
      'its directory fails while it saves an epoch',
      async (node) => {
        node.disk.isSyncHeld = true;
        void node.client.request(requests.vote({ epoch: 5 }));
        node.dir.fail('writing', new Error('the disk is full'));
        await node.world.settle();
        await releaseSyncs(node);
      },
    ],
  ])('once and for good if %s', async (_, fail) => {
    const node = await startFollower();
    const { client, listener, world, disk } = node;
    await fail(node);
    await world.settle();
    expect(listener.events.filter((event) => event.startsWith('failed'))).toHaveLength(1);
    expect(listener.leader).toMatchObject({ leaderId: undefined, isSelf: false });
    expect(client.failure).toBe(listener.failure);
    expect([node.transport.sent.length, node.timers.size]).toEqual([1, 0]);
    expect(await client.request(requests.vote({ epoch: 6 }))).toEqual(STORAGE_ERROR);
    const syncCount = disk.synced.length;
    await world.outcome(client.close(), 0);
    expect([disk.synced.length, disk.openHandles]).toEqual([syncCount, 0]);
  });

  test('and still responds if it cannot read the log for a fetch', async () => {
    const { world, disk, client } = await startLeader();
    disk.openLimit = 0;
    // The shortage makes the log close its files.
    expect(() => disk.assertCanOpen(1)).toThrow();
    disk.open = (path) => {
      throw diskError('EIO', 'open', path);
    };
    const response = client.request(requests.fetch({ fetchOffset: 0, lastFetchedEpoch: 0 }));
    expect(await world.outcome(response, 0)).toEqual(STORAGE_ERROR);
    expect(client.failure).toBeInstanceOf(StorageError);
  });

  test('and delivers nothing more, not even records that it has just committed', async () => {
    const node = await startLeader();
    await acknowledge(node, 1);
    await append(node, 'a');
    void node.client.request(requests.fetch({ fetchOffset: 2 }));
    node.disk.writableBytes = 0;
    expect(() => node.client.append(4, ['b'])).toThrow(StorageError);
    await node.world.settle();
    expect(node.listener.strings).toEqual([]);
  });

  test('if its own append fails', async () => {
    const { disk, client } = await startNode();
    disk.writableBytes = 0;
    expect(() => client.append(1, ['a'])).toThrow(StorageError);
    expect(client.failure).toBeInstanceOf(StorageError);
  });

  test('and is no longer about to lead, nor waits for a successor', async () => {
    const { world, dir, client } = await startLeader();
    dir.fail('writing', new Error('the disk is full'));
    await world.settle();
    expect(client.isAboutToLead).toBe(false);
    await world.outcome(client.close(), 0);
  });
});

describe('while no file can be opened', () => {
  /** A segment has room for two short batches. */
  const SMALL_SEGMENTS = { settings: { logSegmentBytes: 200 } };

  async function allowFiles({ disk, world, client }: ClientNode): Promise<void> {
    await world.advance(250);
    disk.openLimit = Infinity;
    await world.advance(200);
    expect(client.failure).toBeUndefined();
  }

  test('a follower keeps fetched records, and appends them later', async () => {
    const node = await startFollower(SMALL_SEGMENTS);
    await respondWithBatches(node, [batchOf(0, 4, 'a'), batchOf(1, 4, 'b')], 2);
    node.disk.openLimit = 0;
    await respondWithBatches(node, [batchOf(2, 4, 'c')], 3);
    expect([node.listener.strings, node.transport.sent.length]).toEqual([['a', 'b'], 2]);
    await allowFiles(node);
    expect([node.listener.strings, node.transport.sent.length]).toEqual([['a', 'b', 'c'], 3]);
  });

  test('a follower delivers committed records later', async () => {
    const node = await startFollower(SMALL_SEGMENTS);
    await respondWithBatches(node, [batchOf(0, 4, 'a')], 0);
    node.disk.openLimit = 0;
    // The shortage makes the log close its files.
    expect(() => node.disk.assertCanOpen(1)).toThrow();
    await respondWithBatches(node, [], 1);
    expect(node.listener.strings).toEqual([]);
    await allowFiles(node);
    expect(node.listener.strings).toEqual(['a']);
  });

  test('a leader refuses appends, also behind a control batch that has to wait', async () => {
    const node = await startNode(SMALL_SEGMENTS);
    await append(node, 'a');
    node.disk.openLimit = 0;
    expect(() => node.client.append(1, ['refused'])).toThrow(TooManyOpenFilesError);
    node.client.upgradeKraftVersion(1, false);
    expect(() => node.client.append(1, ['refused'])).toThrow(TooManyOpenFilesError);
    await allowFiles(node);
    await append(node, 'b');
    expect(node.listener.strings).toEqual(['a', 'b']);
  });
});

describe('a node that shuts down', () => {
  test('waits up to 700 ms for a successor, and votes meanwhile', async () => {
    const { world, client } = await startLeader();
    const transfer = watch(client.transferLeadership());
    await world.advance(699);
    expect(await client.request(requests.vote({ epoch: 5, end: endAt(1, 4) }))).toMatchObject({
      isGranted: true,
    });
    expect(transfer.result).toBeUndefined();
    await world.outcome(client.close(), 20);
  });

  test.each<[string, (node: ClientNode) => unknown]>([
    ['another voter leads', ({ client }) => client.request(requests.beginEpoch({ epoch: 5 }))],
    ['its directory fails', ({ dir }) => dir.fail('writing', new Error('the disk is full'))],
  ])('stops waiting when %s', async (_, endWait) => {
    const node = await startLeader();
    const transfer = node.client.transferLeadership();
    await endWait(node);
    await node.world.outcome(transfer, 0);
    expect(node.timers.size).toBe(0);
  });

  test('resigns, releases everything, and handles nothing afterwards', async () => {
    const node = await startLeader();
    const { world, client, disk, transport, listener } = node;
    await acknowledge(node, 1);
    await world.outcome(client.close());
    await world.outcome(client.close(), 0);
    expect(transport.sent.at(-1)?.request.kind).toBe('end-quorum-epoch');
    expect([transport.isClosed, node.timers.size, disk.openHandles]).toEqual([true, 0, 0]);
    listener.events.length = 0;
    await respond(node, responses.vote({ leader: { leaderId: 2, epoch: 9, endpoints: [] } }));
    expect(await client.request(requests.vote({ epoch: 5 }))).toEqual(NOT_AVAILABLE);
    expect(() => client.append(4, ['a'])).toThrow(NotLeaderError);
    expect([client.election.epoch, listener.events]).toEqual([4, []]);
  });

  test('flushes the records that are not durable yet', async () => {
    const { world, client, disk } = await startNode();
    disk.synced.length = 0;
    client.append(1, ['a']);
    await world.outcome(client.close());
    expect(disk.synced).toContainEqual(expect.stringMatching(/\.log$/));
  });

  test('waits for a write in progress, and drops the work behind it', async () => {
    const node = await startFollower();
    node.disk.isSyncHeld = true;
    const response = node.client.request(requests.beginEpoch({ epoch: 5 }));
    node.disk.isSyncHeld = false;
    const closing = watch(node.client.close());
    expect(await node.world.outcome(response)).toEqual(NOT_AVAILABLE);
    expect(closing.result).toBeUndefined();
    await releaseSyncs(node);
    expect(closing.result).toBeDefined();
    expect([node.transport.sent.length, node.listener.leader?.epoch]).toEqual([1, 4]);
  });
});
