/** The topics that a cluster creates by itself while one of its three brokers is not active. */
import {
  OFFSETS_TOPIC,
  SCHEMAS_TOPIC,
  SHARE_STATE_TOPIC,
  TRANSACTIONS_TOPIC,
} from '../../src/base/ids';
import { PartitionIndexes } from '../../src/controller/partition-indexes';
import { FindCoordinator } from '../../src/protocol/apis/find-coordinator';
import { Metadata } from '../../src/protocol/apis/metadata';
import { BrokerCluster } from '../support/broker-cluster';

const SHARE_PARTITION_KEY = `g:${Buffer.alloc(16, 1).toString('base64url')}:0`;

const askForMetadata = (cluster: BrokerCluster, name: string) =>
  cluster.ask(1, Metadata, { topics: [{ name }], allowAutoTopicCreation: true });
const findCoordinator = (cluster: BrokerCluster, keyType: number, key: string) =>
  cluster.ask(1, FindCoordinator, { keyType, coordinatorKeys: [key] });

afterEach(() => jest.restoreAllMocks());

describe.each(['false', 'true'])('with ottla.internal.topics.fit.cluster=%s', (fitsCluster) => {
  test.each<[string, (cluster: BrokerCluster, topic: string) => Promise<unknown>]>([
    ['orders', askForMetadata],
    [SCHEMAS_TOPIC, askForMetadata],
    [OFFSETS_TOPIC, (cluster) => findCoordinator(cluster, 0, 'g')],
    [TRANSACTIONS_TOPIC, (cluster) => findCoordinator(cluster, 1, 'tx')],
    [SHARE_STATE_TOPIC, (cluster) => findCoordinator(cluster, 2, SHARE_PARTITION_KEY)],
  ])('%s waits for a controlled shutdown, then includes the fenced broker', async (topic, use) => {
    const cluster = await BrokerCluster.start({
      roles: ['broker,controller', 'broker', 'broker'],
      settings: {
        'default.replication.factor': '3',
        'ottla.internal.topics.fit.cluster': fitsCluster,
      },
    });
    const image = () => cluster.broker(1).services.image();
    // The shutdown lasts while the controller believes that the broker leads a partition.
    const leadsAny = jest.spyOn(PartitionIndexes.prototype, 'leadsAny').mockReturnValue(true);
    const stopping = cluster.broker(3).stop();
    await cluster.until(() => image().broker(3)?.isInControlledShutdown === true);
    await use(cluster, topic);
    expect(image().broker(3)).toMatchObject({ isFenced: false, isInControlledShutdown: true });
    expect(image().topicByName(topic)).toBeUndefined();

    leadsAny.mockRestore();
    await cluster.outcome(stopping);
    await use(cluster, topic);
    const placements = [...(image().topicByName(topic)?.partitions ?? [])].map(
      ({ replicas, isr }) => `replicas ${[...replicas].sort()}, ISR ${[...isr].sort()}`,
    );
    expect(new Set(placements)).toEqual(new Set(['replicas 1,2,3, ISR 1,2']));
  });
});
