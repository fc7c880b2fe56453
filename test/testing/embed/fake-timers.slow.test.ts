import { Kafka, logLevel } from 'kafkajs';
import type { Channel as ChannelClass } from '../../../src/client/channel';
import type { Metadata as MetadataApi } from '../../../src/protocol/apis';
import type { Fetch as FetchApi } from '../../../src/protocol/apis/fetch';
import type { FindCoordinator as FindCoordinatorApi } from '../../../src/protocol/apis/find-coordinator';

afterEach(() => {
  jest.useRealTimers();
  jest.resetModules();
});

/** Loads the project again, like a test file that enables fake timers before its imports. */
function load() {
  const { startBroker } = require('../../../src') as typeof import('../../../src');
  const { Channel, channelBuffers } =
    require('../../../src/client/channel') as typeof import('../../../src/client/channel');
  const { nodePlatform } =
    require('../../../src/platform/node') as typeof import('../../../src/platform/node');
  const { clock, network } = nodePlatform({ keepsProcessAlive: false });
  const connect = (port: number): Promise<ChannelClass> =>
    Channel.connect(
      { clock, network, buffers: channelBuffers() },
      { host: '127.0.0.1', port, clientId: 'me', connectTimeoutMs: 5000, requestTimeoutMs: 5000 },
    );
  const { Metadata } = require('../../../src/protocol/apis/metadata') as {
    Metadata: typeof MetadataApi;
  };
  const { Fetch } = require('../../../src/protocol/apis/fetch') as { Fetch: typeof FetchApi };
  const { FindCoordinator } = require('../../../src/protocol/apis/find-coordinator') as {
    FindCoordinator: typeof FindCoordinatorApi;
  };
  return { startBroker, connect, Metadata, Fetch, FindCoordinator };
}

const KINDS = [
  ['modern', {}],
  ['legacy', { legacyFakeTimers: true }],
] as const;

describe.each(KINDS)('with %s fake timers', (_kind, config) => {
  beforeEach(() => {
    jest.useFakeTimers(config);
  });

  test('helpers wait in real time, also over the control port', async () => {
    const { startBroker, connectBroker } = require('../../../src') as typeof import('../../../src');
    const broker = await startBroker({ control: true });
    const remote = await connectBroker(broker.controlUrl, { token: broker.controlToken });
    for (const [topic, helpers] of Object.entries({ broker, remote })) {
      const waiting = helpers.waitForMessages(topic, 1, { as: 'json', timeout: 60_000 });
      await helpers.produce(topic, [{ key: new Uint8Array([97]), value: { n: 1 } }]);
      expect(await waiting).toMatchObject([{ key: 'a', value: { n: 1 } }]);
      await expect(helpers.waitForMessages(topic, 2, { timeout: 20 })).rejects.toThrow('1 of 2');
    }
    await broker.stop();
  });

  test('a broker starts, uses real time, and stops', async () => {
    const { startBroker, connect, Metadata, Fetch, FindCoordinator } = load();
    const broker = await startBroker({ topics: ['frozen'] });
    const channel = await connect(broker.port);
    const { topics } = await channel.request(Metadata, 12, {
      topics: [{ name: 'frozen' }],
      allowAutoTopicCreation: false,
      includeTopicAuthorizedOperations: false,
    });
    // There are no records, so the response depends on a timer of the broker.
    const fetched = await channel.request(Fetch, 12, {
      maxWaitMs: 30,
      minBytes: 1,
      topics: [
        {
          topic: 'frozen',
          partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1024 }],
        },
      ],
    });
    expect(fetched.responses?.[0]?.partitions[0]).toMatchObject({ errorCode: 0 });
    expect(topics?.[0]?.partitions.map(({ leaderId }) => leaderId)).toEqual([1]);
    const coordinator = await channel.request(FindCoordinator, 4, { coordinatorKeys: ['group'] });
    expect(coordinator.coordinators[0]).toMatchObject({ errorCode: 0, nodeId: 1 });
    channel.close();
    await broker.stop();
  });

  test('kafkajs can produce to it', async () => {
    const { startBroker } = load();
    const broker = await startBroker({ topics: ['frozen'] });
    const producer = new Kafka({ brokers: broker.brokers, logLevel: logLevel.NOTHING }).producer();
    await producer.connect();
    const sent = await producer.send({ topic: 'frozen', messages: [{ value: 'x' }] });
    expect(sent).toMatchObject([{ errorCode: 0, baseOffset: '0' }]);
    await producer.disconnect();
    await broker.stop();
  });
});

test('fake timers that are installed later do not stop a running broker', async () => {
  const { startBroker, connect, Fetch } = load();
  const broker = await startBroker({ topics: ['frozen'] });
  jest.useFakeTimers();
  jest.setSystemTime(new Date('2001-01-01'));
  const channel = await connect(broker.port);
  const fetched = await channel.request(Fetch, 12, {
    maxWaitMs: 30,
    minBytes: 1,
    topics: [
      { topic: 'frozen', partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1024 }] },
    ],
  });
  expect(fetched.errorCode).toBe(0);
  channel.close();
  await broker.stop();
});
