import { diskError } from '../../src/platform/disk/disk-error';
import type { Disk, DiskFile, OpenMode } from '../../src/platform/platform';
import { StorageError, TooManyOpenFilesError } from '../../src/storage/errors';
import type { FaultyDisk } from '../storage/faulty-disk';
import { sampleVariants } from '../support/variants';
import { voterOf } from './core/messages';
import { QuorumCluster } from './quorum-cluster';

/** Three nodes. One is stopped, and the others have deleted the records that it needs next. */
async function withNodeFarBehind() {
  const settings = {
    maxRecordBytesBetweenSnapshots: 2000,
    maxRetentionBytes: 4000,
    logSegmentBytes: 2000,
    fetchSnapshotMaxBytes: 500,
  };
  const cluster = await QuorumCluster.start({ nodes: 3, voters: 3, settings });
  const follower = [1, 2, 3].find((id) => id !== cluster.leader.id) as number;
  await cluster.stop(follower);
  for (let i = 0; i < 100; i++) {
    cluster.append(`text-${i}-${'x'.repeat(80)}`);
    await cluster.world.advance(50);
  }
  expect(cluster.leader.client.startOffset).toBeGreaterThan(20);
  return { cluster, follower };
}

/** Makes this disk operation fail for all snapshots that are being written. */
function failSnapshots(disk: Disk, failing: 'open' | 'write' | 'sync' | 'rename'): void {
  const open = disk.open.bind(disk);
  const rename = disk.rename.bind(disk);
  const isPart = (path: string): boolean => path.endsWith('.checkpoint.part');
  const fail = (path: string): never => {
    throw diskError('EIO', failing, path);
  };
  Object.assign(disk, {
    open: (path: string, mode: OpenMode): DiskFile => {
      if (!isPart(path)) return open(path, mode);
      if (failing === 'open') return fail(path);
      const file = open(path, mode);
      if (failing === 'write') Object.assign(file, { write: () => fail(path) });
      if (failing === 'sync') Object.assign(file, { sync: async () => fail(path) });
      return file;
    },
    rename: (from: string, to: string): void =>
      failing === 'rename' && isPart(from) ? fail(from) : rename(from, to),
  });
}

describe('a quorum of three nodes', () => {
  test('elects a leader, and all nodes receive its records', async () => {
    const cluster = await QuorumCluster.start({ nodes: 3, voters: 3 });
    cluster.append('a', 'b');
    await cluster.world.advance(1000);
    expect(cluster.strings).toEqual({ 1: 'a b', 2: 'a b', 3: 'a b' });
    const { leader } = cluster;
    for (const { client } of cluster.nodes.values()) {
      expect(client.leader.leaderId).toBe(leader.id);
      expect(client.highWatermark).toBe(client.endOffset);
    }
  });

  test('elects a new leader while the old one shuts down', async () => {
    const cluster = await QuorumCluster.start({ nodes: 3, voters: 3 });
    cluster.append('a');
    await cluster.world.advance(100);
    const first = cluster.leader.id;
    await cluster.stop(first);
    await cluster.world.advance(300);
    expect(cluster.leader.id).not.toBe(first);
    cluster.append('b');
    await cluster.start(first);
    await cluster.world.advance(3000);
    expect(cluster.strings).toEqual({ 1: 'a b', 2: 'a b', 3: 'a b' });
  });

  test('continues while one node is stopped, which catches up later', async () => {
    const cluster = await QuorumCluster.start({ nodes: 3, voters: 3 });
    const follower = [1, 2, 3].find((id) => id !== cluster.leader.id) as number;
    await cluster.stop(follower);
    for (let i = 0; i < 20; i++) cluster.append(`text-${i}`);
    await cluster.world.advance(3000);
    await cluster.start(follower);
    await cluster.world.advance(5000);
    expect(new Set(Object.values(cluster.strings)).size).toBe(1);
    expect(cluster.node(follower).listener.strings).toHaveLength(20);
  });

  test('sends a snapshot to a node that is far behind', async () => {
    const { cluster, follower } = await withNodeFarBehind();
    const { listener } = await cluster.start(follower);
    await cluster.world.advance(5000);
    expect(listener.events.filter((line) => line.startsWith('snapshot'))).toHaveLength(1);
    expect(listener.strings).toEqual(cluster.leader.listener.strings);
    cluster.append('last');
    await cluster.world.advance(1000);
    expect(listener.strings.at(-1)).toBe('last');
  });

  test.each(sampleVariants(['open', 'write', 'sync', 'rename'] as const, 1))(
    'loses a node that cannot write a snapshot (%s fails), because its log directory is offline',
    async (operation) => {
      const { cluster, follower } = await withNodeFarBehind();
      failSnapshots(cluster.disks.get(follower) as Disk, operation);
      const { listener } = await cluster.start(follower);
      await cluster.world.advance(5000);
      expect(listener.failure).toBeInstanceOf(StorageError);
      expect(listener.events.filter((line) => line.startsWith('failed'))).toHaveLength(1);
      expect(listener.failure?.message).toMatch(/^using .data.__cluster_metadata-0 failed: EIO/);
    },
  );

  test('has followers that acknowledge records before they report them as applied', async () => {
    const cluster = await QuorumCluster.start({ nodes: 3, voters: 3, reportsAppliedOffset: true });
    const { leader } = cluster;
    const [applying, idle] = [...cluster.nodes.values()].filter(({ id }) => id !== leader.id);
    cluster.append('a');
    cluster.append('b');
    await cluster.world.advance(1000);
    const committed = leader.client.highWatermark;
    expect(committed).toBe(leader.client.endOffset);
    cluster.fetches.splice(0);
    applying?.client.applied(committed - 1);
    await cluster.world.advance(1000);
    const reportedBy = (id: number | undefined) =>
      cluster.fetches.flatMap(({ request: { replica, highWatermark, fetchOffset } }) =>
        replica.id === id ? [{ highWatermark, fetchOffset }] : [],
      );
    const reported = reportedBy(idle?.id);
    // The leader responds at once, but there is only one Fetch per 100 ms.
    expect(reported.length).toBeGreaterThan(5);
    expect(reported.length).toBeLessThanOrEqual(10);
    for (const each of reported) expect(each).toEqual({ highWatermark: 0, fetchOffset: committed });
    cluster.fetches.splice(0);
    applying?.client.applied(committed);
    await cluster.world.advance(1000);
    expect(reportedBy(applying?.id)[0]).toEqual({
      highWatermark: committed,
      fetchOffset: committed,
    });
    // There is nothing new for this node, so the leader delays the response to its Fetch.
    expect(reportedBy(applying?.id)).toHaveLength(2);
  });

  test('continues after a restart of all nodes', async () => {
    const cluster = await QuorumCluster.start({ nodes: 3, voters: 3 });
    cluster.append('a');
    await cluster.world.advance(1000);
    for (const id of [1, 2, 3]) await cluster.stop(id);
    for (const id of [1, 2, 3]) await cluster.start(id);
    await cluster.world.advance(5000);
    cluster.append('b');
    await cluster.world.advance(1000);
    expect(cluster.strings).toEqual({ 1: 'a b', 2: 'a b', 3: 'a b' });
  });

  test('has a broker as observer', async () => {
    const cluster = await QuorumCluster.start({ nodes: 4, voters: 3, brokers: [4] });
    cluster.append('a');
    await cluster.world.advance(1000);
    expect(cluster.node(4).listener.strings).toEqual(['a']);
    const status = cluster.leader.client.status();
    expect(status?.observers.map(({ key }) => key.id)).toEqual([4]);
    expect(status?.voters.every(({ endOffset }) => endOffset === status.highWatermark)).toBe(true);
  });
});

describe('a dynamic quorum', () => {
  test('adds a voter that has caught up, and removes one', async () => {
    const cluster = await QuorumCluster.start({ nodes: 2, voters: 1, isDynamic: true });
    cluster.append('a');
    await cluster.world.advance(1000);
    expect(cluster.node(2).listener.strings).toEqual(['a']);
    const { key: voter, endpoints } = voterOf(2);
    const added = await cluster.world.outcome(
      cluster.node(1).client.request({
        kind: 'add-voter',
        clusterId: 'cluster',
        timeoutMs: 1000,
        voter,
        endpoints,
        ackWhenCommitted: true,
      }),
    );
    expect(added).toEqual({ kind: 'add-voter', error: 'NONE' });
    expect([...cluster.node(2).client.voters.keys()]).toEqual([1, 2]);
    const removed = await cluster.world.outcome(
      cluster.node(1).client.request({
        kind: 'remove-voter',
        clusterId: 'cluster',
        voter: voterOf(1).key,
      }),
    );
    expect(removed).toEqual({ kind: 'remove-voter', error: 'NONE' });
    await cluster.world.advance(5000);
    expect(cluster.leader.id).toBe(2);
    cluster.append('b');
    await cluster.world.advance(2000);
    expect(cluster.strings).toEqual({ 1: 'a b', 2: 'a b' });
  });

  test('is joined by controllers with auto-join', async () => {
    const settings = { autoJoinIsEnabled: true };
    const cluster = await QuorumCluster.start({ nodes: 3, voters: 1, isDynamic: true, settings });
    await cluster.world.advance(20_000);
    expect([...cluster.leader.client.voters.keys()].sort()).toEqual([1, 2, 3]);
  });
});

test('a static quorum can be upgraded after every voter has sent its directory id', async () => {
  const cluster = await QuorumCluster.start({ nodes: 3, voters: 3 });
  await cluster.world.advance(10_000);
  expect(cluster.leader.client.upgradeKraftVersion(1, true)).toBe('NONE');
  expect(cluster.leader.client.kraftVersion).toBe(0);
  expect(cluster.leader.client.upgradeKraftVersion(1, false)).toBe('NONE');
  await cluster.world.advance(2000);
  for (const { client } of cluster.nodes.values()) {
    expect(client.kraftVersion).toBe(1);
    expect(client.voters.get(2)).toEqual(voterOf(2));
  }
});

describe('a node that cannot open files for a while', () => {
  const SETTINGS = { logSegmentBytes: 300 };
  const DESCRIPTORS_LEFT = sampleVariants([0, 1, 3], 1);

  /** Sets how many files the node can have open, for three seconds. */
  async function limit(cluster: QuorumCluster, ids: readonly number[], left: number) {
    for (const id of ids) (cluster.disks.get(id) as FaultyDisk).openLimit = left;
    await cluster.world.advance(3_000);
    for (const id of ids) {
      (cluster.disks.get(id) as FaultyDisk).openLimit = Number.POSITIVE_INFINITY;
    }
    await cluster.world.advance(10_000);
  }

  function expectNoFailure(cluster: QuorumCluster): void {
    for (const { client } of cluster.nodes.values()) expect(client.failure).toBeUndefined();
  }

  test.each(DESCRIPTORS_LEFT)(
    'rejects appends, or replicates them later (%d descriptors left)',
    async (left) => {
      const cluster = await QuorumCluster.start({ nodes: 3, voters: 3, settings: SETTINGS });
      const { world } = cluster;
      const appended: string[] = [];
      for (const ids of [[1], [2], [3], [1, 2, 3]]) {
        const limited = limit(cluster, ids, left);
        for (let at = 0; at < 10; at++) {
          const text = `${ids.join('')}-${at}-${'x'.repeat(60)}`;
          try {
            cluster.append(text);
            appended.push(text);
          } catch (error) {
            expect(error).toBeInstanceOf(TooManyOpenFilesError);
          }
        }
        await limited;
        expectNoFailure(cluster);
      }
      cluster.append('end');
      await world.advance(3_000);
      const all = [...appended, 'end'].join(' ');
      expect(cluster.strings).toEqual({ 1: all, 2: all, 3: all });
    },
  );

  test.each(DESCRIPTORS_LEFT)(
    'truncates its diverging log later (%d descriptors left)',
    async (left) => {
      const cluster = await QuorumCluster.start({ nodes: 3, voters: 3, settings: SETTINGS });
      const { id: former } = cluster.leader;
      const others = [1, 2, 3].filter((id) => id !== former);
      for (const id of others) await cluster.stop(id);
      for (let at = 0; at < 10; at++) cluster.append(`lost-${at}-${'x'.repeat(60)}`);
      await cluster.stop(former);
      for (const id of others) await cluster.start(id);
      await cluster.world.advance(10_000);
      cluster.append('kept');
      await cluster.start(former);
      await limit(cluster, [former], left);
      expectNoFailure(cluster);
      expect(cluster.strings).toEqual({ 1: 'kept', 2: 'kept', 3: 'kept' });
    },
  );

  test.each(DESCRIPTORS_LEFT)('fetches a snapshot later (%d descriptors left)', async (left) => {
    const { cluster, follower } = await withNodeFarBehind();
    await cluster.start(follower);
    await limit(cluster, [follower], left);
    expectNoFailure(cluster);
    const { leader } = cluster;
    expect(cluster.node(follower).listener.strings).toEqual(leader.listener.strings);
  });
});
