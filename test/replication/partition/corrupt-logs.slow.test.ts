/** A corrupt log of a follower in a cluster with real servers. */
import { Produce } from '../../../src/protocol/apis/produce';
import { Errors } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { CorruptLogError } from '../../../src/storage/errors';
import { ReplicaCluster } from '../replica-cluster';

const batchAt = (baseOffset: number, leaderEpoch = 0): Buffer =>
  buildBatch([{ timestamp: 1, value: `value ${baseOffset}` }], { baseOffset, leaderEpoch });

const produceTo = async (cluster: ReplicaCluster, index: number) => {
  const client = await cluster.connect(1);
  const records = buildBatch([{ timestamp: 1, value: 'v' }]);
  const topicData = [{ name: 't', partitionData: [{ index, records }] }];
  const response = await cluster.ask(client, Produce, 9, { acks: -1, timeoutMs: 5000, topicData });
  client.link.destroy();
  return response.responses[0]?.partitionResponses[0];
};

describe('a follower with one corrupt log', () => {
  const setUpCluster = async () => {
    const cluster = await ReplicaCluster.start(2);
    cluster.createTopic('t', [{ replicas: [1, 2] }, { replicas: [1, 2] }]);
    await cluster.world.advance(50);
    for (const index of [0, 1]) expect(await produceTo(cluster, index)).toMatchObject(OK);
    return { cluster, follower: cluster.node(2) };
  };
  const OK = { errorCode: Errors.NONE };

  test('continues to fetch its other partitions, and the corrupt one from its next leader', async () => {
    const { cluster, follower } = await setUpCluster();
    const { log } = follower.partition('t');
    // The follower must truncate these records in the next leader epoch.
    log?.appendAsFollower(batchAt(1));
    const path = '/data/t-0/00000000000000000000.log';
    const before = Buffer.from(follower.disk.readFile(path));
    const file = follower.disk.open(path, 'write');
    file.write([Buffer.alloc(before.length)], 0);
    cluster.change('t', { leader: 1, isr: [1] });
    await cluster.world.advance(3000);
    const errors = follower.machine.lines.filter(({ level }) => level === 'error');
    expect(errors.map(({ fields }) => fields)).toMatchObject([{ topic: 't', partition: 0 }]);
    expect(await produceTo(cluster, 1)).toMatchObject(OK);
    expect(follower.partition('t', 1).endOffset).toBe(2);
    file.write([before], 0);
    cluster.change('t', { leader: 1 });
    await cluster.world.advance(300);
    expect(await produceTo(cluster, 0)).toMatchObject(OK);
    expect(follower.partition('t').endOffset).toBe(2);
    expect(cluster.isrOf('t')).toEqual([1, 2]);
  });

  test('has no role in a partition if the corruption is found while it takes the role', async () => {
    const { cluster, follower } = await setUpCluster();
    const { log } = follower.partition('t');
    if (log === undefined) throw new Error('the partition is offline');
    log.truncateTo = () => {
      throw new CorruptLogError('no batch');
    };
    cluster.change('t', { leader: 1, isr: [1] });
    await cluster.world.advance(300);
    expect(follower.partition('t').followerRole).toBeUndefined();
    expect(await produceTo(cluster, 1)).toMatchObject(OK);
  });
});
