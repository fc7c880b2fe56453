import { FaultyDisk } from '../storage/faulty-disk';
import { sampleVariants } from '../support/variants';
import { QuorumCluster } from './quorum-cluster';

test.each(sampleVariants([300, 450, 600], 1))(
  'a quorum with a short election timeout gets a leader if saving a vote takes %d ms',
  async (saveMs) => {
    const settings = { electionTimeoutMs: 250 };
    const cluster = new QuorumCluster({ nodes: 3, voters: 3, settings });
    for (const id of [1, 2, 3]) {
      const disk = new FaultyDisk();
      const { clock } = cluster.world.machine(`disk-${id}`, disk);
      const replace = disk.replace.bind(disk);
      disk.replace = (path, bytes) => clock.sleep(saveMs).then(() => replace(path, bytes));
      disk.makeDir('/data');
      cluster.disks.set(id, disk);
      await cluster.start(id);
    }
    await cluster.world.advance(50_000);
    // This needs a first leader, and the append needs its successor.
    await cluster.stop(cluster.leader.id);
    await cluster.world.advance(50_000);
    cluster.append('committed');
    await cluster.world.advance(1000);
    expect(Object.values(cluster.strings)).toEqual(['committed', 'committed']);
  },
);
