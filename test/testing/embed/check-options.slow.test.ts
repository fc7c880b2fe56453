import { connectBroker, startBroker, startCluster } from '../../../src';

test.each([
  [{ topcs: [] }, "startBroker: 'topcs' is unknown in options. Did you mean 'topics'?"],
  [{ image: 'x' }, "'image' is unknown in options. Valid fields: "],
  [{ dataFolder: 'x' }, "Did you mean 'dataDir'?"],
  [{ config: {} }, "Did you mean 'settings'?"],
  [{ 'num.partitions': 3 }, "Did you mean settings: { 'num.partitions': … }?"],
  [{ brokers: 3 }, 'Did you mean startCluster({ nodes })?'],
  [{ nodes: 3 }, "'nodes' is only for startCluster(), ottla exec, test runners"],
  [{ resetBeforeEach: true }, "'resetBeforeEach' is only for test runners"],
  [{ topics: [{ topic: 'a', numPartitions: 3 }] }, "Did you mean 'partitions'?"],
  [{ topics: 'orders' }, 'topics must be an array'],
  [{ topics: null }, 'topics must be an array'],
  [{ settings: null }, 'settings must be an object'],
  [{ settings: { 'log.dirs': undefined } }, 'the setting log.dirs must be a string'],
  [{ port: 1.5 }, 'port must be a number from 0 to 65535'],
  [{ control: 'yes' }, 'control must be true or false'],
  [{ users: 'alice' }, "users must be names like ['alice']"],
  [{ logLevel: 'warning' }, "the closest is 'warn'"],
  [9092, 'options must be an object, not 9092'],
])('startBroker(%j) is rejected with a suggestion', async (options, message) => {
  await expect(startBroker(options as never)).rejects.toThrow(message);
});

test('startCluster rejects unknown options too', async () => {
  await expect(startCluster({ brokers: 3 } as never)).rejects.toThrow("Did you mean 'nodes'?");
});

test.each([1.5, 0, '3'])('startCluster rejects %j nodes', async (nodes) => {
  await expect(startCluster({ nodes } as never)).rejects.toThrow('must be an integer');
});

test('a wrong topic is a TypeError, in this process and in another, and creates nothing', async () => {
  await using broker = await startBroker({ control: true });
  const remote = await connectBroker(broker.controlUrl, { token: broker.controlToken });
  const fields = [
    ...[1.5, 0, -1, '3', 2 ** 32 + 1, Number.NaN, null].map((partitions) => ({ partitions })),
    ...[null, 'a=b', new Map(), { 'retention.ms': null }].map((settings) => ({ settings })),
    ...[{ ifNotExists: 'no' }, { topic: undefined }, { topic: 5 }],
  ];
  const others = [null, 5, ['a'], '', 'a:', 'a:0', 'a:1.5', 'a:1:1', ':3', 'a:99999999999'];
  for (const topic of [...fields.map((field) => ({ topic: 'a', ...field })), ...others]) {
    for (const helpers of [broker, remote]) {
      await expect(helpers.createTopics(['first', topic] as never)).rejects.toMatchObject({
        name: 'TypeError',
        message: expect.stringContaining('must be'),
      });
    }
  }
  await expect(broker.messages('first')).rejects.toThrow('(topics: none)');
});

test('topics can be written as in the command, and a reset keeps them', async () => {
  await using broker = await startBroker({ topics: ['orders:6', 'a:2, b'] });
  await broker.reset();
  await broker.createTopics(['later:3']);
  for (const [topic, count] of Object.entries({ orders: 6, a: 2, b: 1, later: 3 })) {
    await expect(broker.messages(topic, { from: { 9: 0 } })).rejects.toThrow(`has ${count} part`);
  }
});
