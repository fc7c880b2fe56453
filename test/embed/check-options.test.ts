import { startBroker, startCluster } from '../../src';

test.each([
  [{ topcs: [] }, "startBroker: 'topcs' is unknown in options. Did you mean 'topics'?"],
  [{ dataDir: 'x' }, "Did you mean 'dataFolder'?"],
  [{ config: {} }, "Did you mean 'settings'?"],
  [{ 'num.partitions': 3 }, "Did you mean settings: { 'num.partitions': … }?"],
  [{ brokers: 3 }, 'Did you mean startCluster({ brokers })?'],
  [{ topics: [{ topic: 'a', numPartitions: 3 }] }, "Did you mean 'partitions'?"],
  [{ topics: 'orders' }, 'topics must be an array'],
  [9092, 'options must be an object, not 9092'],
])('startBroker(%j) is rejected with a suggestion', async (options, message) => {
  await expect(startBroker(options as never)).rejects.toThrow(message);
});

test('startCluster rejects unknown options too', async () => {
  await expect(startCluster({ nodes: 3 } as never)).rejects.toThrow("Did you mean 'brokers'?");
});
