/** A broker must not ask the controller for what the cluster's metadata.version lacks. */
import { directoryOf } from '../../src/metadata/image/topics';
import { AlterReplicaLogDirs, CreateTopics, UpdateFeatures } from '../../src/protocol/apis';
import { errorName } from '../../src/protocol/errors';
import { BrokerCluster } from '../support/broker-cluster';

const BROKER = 2;
const LEVEL_OF_3_7_IV2 = 17;

async function startWithTopic(releaseVersion: string, settings = {}): Promise<BrokerCluster> {
  const cluster = await BrokerCluster.start({
    roles: ['controller', 'broker'],
    releaseVersion,
    settingsOfNodes: { [BROKER]: settings },
  });
  await cluster.ask(BROKER, CreateTopics, {
    topics: [
      { name: 'orders', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] },
    ],
    timeoutMs: 1000,
  });
  return cluster;
}

test.each(['3.3-IV3', '3.6-IV2', '3.7-IV1', '3.7-IV2', '3.9-IV0'])(
  'a cluster with metadata.version %s logs no warning',
  async (releaseVersion) => {
    const cluster = await startWithTopic(releaseVersion);
    await cluster.advance(15_000);
    expect(cluster.lines.filter(({ level }) => level === 'warn' || level === 'error')).toEqual([]);
  },
);

test('a broker reports the directories of its replicas after an upgrade to 3.7-IV2', async () => {
  const cluster = await startWithTopic('3.7-IV1');
  await cluster.advance(1000);
  await cluster.ask(BROKER, UpdateFeatures, {
    featureUpdates: [
      { feature: 'metadata.version', maxVersionLevel: LEVEL_OF_3_7_IV2, upgradeType: 1 },
    ],
  });
  await cluster.advance(1000);
  const { image } = cluster.activeController.quorum.metadata;
  const partition = image.topicByName('orders')?.partitions.get(0);
  expect(partition && directoryOf(partition, BROKER)).toBe(cluster.directoryId(BROKER));
});

test('below 3.7-IV2, a move to another directory is refused, because it could never end', async () => {
  const cluster = await startWithTopic('3.7-IV1', { 'log.dirs': '/data,/other' });
  const errors: string[] = [];
  for (const path of ['/data', '/other']) {
    const dirs = [{ path, topics: [{ name: 'orders', partitions: [0] }] }];
    const { results } = await cluster.ask(BROKER, AlterReplicaLogDirs, { dirs });
    errors.push(errorName(results[0]?.partitions[0]?.errorCode ?? -1));
  }
  // The replica is already in one of the two.
  expect(errors.sort()).toEqual(['NONE', 'UNSUPPORTED_VERSION']);
});
