import { QuorumCluster } from './quorum-cluster';

test.each([300, 450, 600])(
  'a quorum with a short election timeout gets a leader if saving a vote takes %d ms',
  async (saveMs) => {
    const settings = { electionTimeoutMs: 250 };
    const cluster = await QuorumCluster.start({ nodes: 3, voters: 3, settings });
    for (const { machine } of cluster.nodes.values()) {
      const { disk, clock } = machine;
      const replace = disk.replace.bind(disk);
      disk.replace = (path, bytes) => clock.sleep(saveMs).then(() => replace(path, bytes));
    }
    await cluster.stop(cluster.leader.id);
    await cluster.world.advance(50_000);
    cluster.append('committed');
    await cluster.world.advance(1000);
    expect(Object.values(cluster.strings)).toEqual(['committed', 'committed']);
  },
);
