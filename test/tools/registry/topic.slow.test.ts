/** Who creates `_schemas`, and with which settings. */
import { type RunningBroker, startBroker } from '../../../src';
import { createLogger } from '../../../src/platform/logging/logger';
import { nodePlatform } from '../../../src/platform/node';
import type { ClusterClient } from '../../../src/tools/admin/cluster-client';
import { describeConfigs } from '../../../src/tools/admin/configs';
import { createTopics, listTopics } from '../../../src/tools/admin/topics';
import { DEFAULT_TRAITS, Machine } from '../../simulation/engine/machine';
import { BrokerCluster, hostOf } from '../../support/broker-cluster';
import { clientOf } from './support';

const topic = '_schemas';
const settings = { 'num.partitions': '3' };

async function shapeOf(client: ClusterClient) {
  const found = (await listTopics(client, { withInternal: true })).find(
    (one) => one.topic === topic,
  );
  const configs = await describeConfigs(client, { type: 'topic', name: topic });
  const policy = configs.find(({ name }) => name === 'cleanup.policy')?.value;
  return [found?.partitions, found?.replicationFactor, policy];
}

describe('on one broker', () => {
  let broker: RunningBroker;
  let client: ClusterClient;

  async function start(options: Parameters<typeof startBroker>[0] = {}): Promise<void> {
    broker = await startBroker({ settings, ...options });
    client = clientOf(nodePlatform(), [broker.bootstrapServers]);
  }

  afterEach(() => {
    client.close();
    return broker.stop();
  });

  test.each<[string, Parameters<typeof startBroker>[0], () => unknown]>([
    ['a Metadata request', {}, () => client.fetchMetadata([topic], { mayCreate: true })],
    [
      'a Metadata request to a strict broker',
      { strict: true },
      () => client.fetchMetadata([topic], { mayCreate: true }),
    ],
    ['a CreateTopics request', {}, () => createTopics(client, [{ topic }])],
    ['produce()', {}, () => broker.produce(topic, [{ key: '{}', value: null }])],
    ['the option topics', { topics: [topic] }, () => {}],
  ])('%s creates one compacted partition, which outlasts a reset', async (_, options, create) => {
    await start(options);
    await create();
    await broker.reset({ deleteTopics: true });
    expect(await shapeOf(client)).toEqual([1, 1, 'compact']);
  });

  test('what the creator has chosen stays', async () => {
    await start({ topics: [{ topic, partitions: 2, settings: { 'cleanup.policy': 'delete' } }] });
    expect(await shapeOf(client)).toEqual([2, 1, 'delete']);
  });
});

test('in a cluster, a Metadata request creates three replicas', async () => {
  const cluster = await BrokerCluster.start({
    roles: ['broker,controller', 'broker', 'broker', 'broker'],
    settings: { ...settings, 'default.replication.factor': '1' },
  });
  const machine = new Machine(cluster.simulation, cluster.networks, 'host100', 100, DEFAULT_TRAITS);
  const client = clientOf(machine.boot(createLogger(() => {})).platform, [`${hostOf(2)}:9092`]);
  await cluster.outcome(client.fetchMetadata([topic], { mayCreate: true }));
  expect(await cluster.outcome(shapeOf(client))).toEqual([1, 3, 'compact']);
});
