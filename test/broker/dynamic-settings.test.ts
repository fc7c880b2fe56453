import { ApiVersions } from '../../src/protocol/apis/api-versions';
import { DescribeProducers } from '../../src/protocol/apis/describe-producers';
import { IncrementalAlterConfigs } from '../../src/protocol/apis/incremental-alter-configs';
import { Produce } from '../../src/protocol/apis/produce';
import { buildBatch } from '../../src/protocol/records/builder';
import { RawClient } from '../server/support/raw-client';
import { WholeNode } from '../server/support/whole-node';

const STATIC = 'PLAINTEXT://one:9092,CONTROLLER://one:9093';
const withNew = (protocol: string) => ({
  listeners: `${STATIC},NEW://one:9094`,
  'listener.security.protocol.map': `PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,NEW:${protocol}`,
});

const change = (resourceType: number, settings: Readonly<Record<string, string>>) => {
  const configs = Object.entries(settings).map(([name, value]) => ({
    name,
    value,
    configOperation: 0,
  }));
  return { resources: [{ resourceType, resourceName: '1', configs }], validateOnly: false };
};

/** Returns the error message. */
const alter = async (node: WholeNode, settings: Readonly<Record<string, string>>) =>
  (await node.ask(IncrementalAlterConfigs, 1, change(4, settings))).responses[0]?.errorMessage;

async function connectToNew({ world }: WholeNode, host: string): Promise<RawClient> {
  const client = new RawClient(world.machine(host).network, 'one', 9094);
  client.send(ApiVersions, 0, {});
  await world.advance(100);
  return client;
}

test('a listener can be added, survives a restart, and can be removed', async () => {
  const first = await WholeNode.start();
  expect(await alter(first, withNew('PLAINTEXT'))).toBeNull();
  expect((await connectToNew(first, 'a')).responses()).toHaveLength(1);
  await first.world.outcome(first.node.stop());
  const second = await WholeNode.start({}, first.machine.disk);
  const client = await connectToNew(second, 'b');
  expect(client.responses()).toHaveLength(1);
  expect(await alter(second, { listeners: STATIC })).toBeNull();
  expect(client.isClosed).toBe(true);
  expect((await connectToNew(second, 'c')).responses()).toEqual([]);
});

test('changes with which a listener could not work are rejected', async () => {
  const node = await WholeNode.start();
  expect(await alter(node, withNew('SSL'))).toMatch('has no certificate');
  expect(await alter(node, withNew('SASL_PLAINTEXT'))).toMatch('set sasl.enabled.mechanisms');
  const secured = await WholeNode.start({
    ...withNew('SASL_PLAINTEXT'),
    'sasl.enabled.mechanisms': 'SCRAM-SHA-256',
  });
  expect(await alter(secured, withNew('PLAINTEXT'))).toMatch('needs a restart');
  expect(await alter(secured, { listeners: STATIC })).toMatch('is advertised');
  expect(await alter(secured, { 'sasl.enabled.mechanisms': 'PLAIN' })).toMatch('has no users');
});

test('log levels can be changed on the listener of a controller', async () => {
  const { world, machine } = await WholeNode.start();
  const client = new RawClient(world.machine('admin').network, 'one', 9093);
  client.send(IncrementalAlterConfigs, 1, change(8, { root: 'ERROR' }));
  await world.advance(1_000);
  expect(client.response(IncrementalAlterConfigs, 1).responses).toMatchObject([{ errorCode: 0 }]);
  expect(machine.log.levels.general).toBe('error');
});

test('a new producer.id.expiration.ms applies at once', async () => {
  const node = await WholeNode.start({ 'producer.id.expiration.check.interval.ms': '1000' });
  await node.createTopic('t');
  const producer = { producerId: 1, producerEpoch: 0, baseSequence: 0 };
  const records = buildBatch([{ timestamp: node.machine.clock.wallMs() }], producer);
  await node.ask(Produce, 7, {
    acks: 1,
    topicData: [{ name: 't', partitionData: [{ index: 0, records }] }],
  });
  const producers = async () => {
    await node.world.advance(35_000);
    const { topics } = await node.ask(DescribeProducers, 0, {
      topics: [{ name: 't', partitionIndexes: [0] }],
    });
    return topics[0]?.partitions[0]?.activeProducers;
  };
  expect(await producers()).toHaveLength(1);
  await alter(node, { 'producer.id.expiration.ms': '1000' });
  expect(await producers()).toEqual([]);
});
