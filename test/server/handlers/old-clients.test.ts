/**
 * Responses for clients from the time when Kafka behaved differently
 * (docs/reference/differences.md).
 */
import { ApiVersions } from '../../../src/protocol/apis/api-versions';
import { DescribeConfigs } from '../../../src/protocol/apis/describe-configs';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { ListOffsets } from '../../../src/protocol/apis/list-offsets';
import { OffsetCommit } from '../../../src/protocol/apis/offset-commit';
import { OffsetFetch } from '../../../src/protocol/apis/offset-fetch';
import { Produce } from '../../../src/protocol/apis/produce';
import { TxnOffsetCommit } from '../../../src/protocol/apis/txn-offset-commit';
import { Errors } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { WholeNode } from '../support/whole-node';

const TOPIC = 2;
const LATEST = -1n;
const EARLIEST = -2n;

async function produce(node: WholeNode, topic: string, timestamp: number): Promise<number> {
  const records = buildBatch([{ key: null, value: Buffer.alloc(700_000), timestamp }]);
  const response = await node.ask(Produce, 7, {
    acks: 1,
    timeoutMs: 1000,
    topicData: [{ name: topic, partitionData: [{ index: 0, records }] }],
  });
  return response.responses[0]?.partitionResponses[0]?.errorCode ?? -1;
}

const describeTopic = async (node: WholeNode, version: number, keys: string[] | null) => {
  const resources = [{ resourceType: TOPIC, resourceName: 't', configurationKeys: keys }];
  const { results } = await node.ask(DescribeConfigs, version, { resources });
  return results[0];
};

test('DescribeConfigs has no error message before version 4, then an empty one', async () => {
  const node = await WholeNode.start();
  await node.createTopic('t');
  expect((await describeTopic(node, 3, null))?.errorMessage).toBeNull();
  expect((await describeTopic(node, 4, null))?.errorMessage).toBe('');
});

test('only ApiVersions 0 to 2 list the versions that Kafka 4 has removed', async () => {
  const node = await WholeNode.start();
  const firstVersions = async (version: number) => {
    const software = { clientSoftwareName: 'a', clientSoftwareVersion: '1' };
    const { apiKeys } = await node.ask(ApiVersions, version, software);
    return apiKeys.slice(0, 3).map(({ minVersion }) => minVersion);
  };
  expect(await firstVersions(2)).toEqual([0, 0, 0]);
  expect(await firstVersions(3)).toEqual([0, 4, 1]);
});

test('DescribeConfigs 0 says which values are defaults', async () => {
  const node = await WholeNode.start();
  await node.createTopic('t', { 'retention.ms': '5' });
  const isDefault = async (name: string) =>
    (await describeTopic(node, 0, [name]))?.configs[0]?.isDefault;
  expect([await isDefault('retention.ms'), await isDefault('segment.ms')]).toEqual([false, true]);
});

test('OffsetCommit 0 and OffsetFetch 0 work without FindCoordinator', async () => {
  const node = await WholeNode.start();
  await node.createTopic('t');
  const committed = async () => {
    const topics = [{ name: 't', partitionIndexes: [0] }];
    return (await node.ask(OffsetFetch, 0, { groupId: 'g', topics })).topics[0]?.partitions;
  };
  expect(await committed()).toMatchObject([{ errorCode: 0, committedOffset: -1n }]);
  for (const version of [0, 1]) {
    const committedOffset = BigInt(5 + version);
    const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: '' }];
    await node.ask(OffsetCommit, version, { groupId: 'g', topics: [{ name: 't', partitions }] });
    expect(await committed()).toMatchObject([{ errorCode: 0, committedOffset }]);
  }
});

test('ListOffsets 0 returns where segments start, the newest first', async () => {
  const node = await WholeNode.start();
  await node.createTopic('t', { 'segment.bytes': '1048576' });
  const startedAt = node.machine.clock.wallMs();
  for (let at = 0; at < 3; at++) expect(await produce(node, 't', startedAt)).toBe(0);
  const ask = async (timestamp: bigint, maxNumOffsets = 1, partitionIndex = 0) => {
    const partitions = [{ partitionIndex, timestamp, maxNumOffsets }];
    const response = await node.ask(ListOffsets, 0, {
      replicaId: -1,
      topics: [{ name: 't', partitions }],
    });
    return response.topics[0]?.partitions[0];
  };
  expect(await ask(LATEST)).toMatchObject({ errorCode: 0, oldStyleOffsets: [3] });
  expect(await ask(LATEST, 10)).toMatchObject({ oldStyleOffsets: [3, 2, 1, 0] });
  expect(await ask(EARLIEST)).toMatchObject({ oldStyleOffsets: [0] });
  expect(await ask(BigInt(startedAt) - 1n)).toMatchObject({ errorCode: 0, oldStyleOffsets: [] });
  expect(await ask(LATEST, 1, 9)).toMatchObject({ errorCode: Errors.UNKNOWN_TOPIC_OR_PARTITION });
});

test.each([
  [2, Errors.NONE],
  [3, Errors.INVALID_PRODUCER_ID_MAPPING],
])('TxnOffsetCommit %i of an unknown transaction stores nothing', async (version, errorCode) => {
  const node = await WholeNode.start();
  await node.createTopic('t');
  await node.ask(FindCoordinator, 0, { key: 'g' });
  await node.ask(FindCoordinator, 1, { key: 'tx', keyType: 1 });
  const partition = { partitionIndex: 0, committedOffset: 5n, committedMetadata: null };
  const response = await node.ask(TxnOffsetCommit, version, {
    transactionalId: 'tx',
    groupId: 'g',
    producerId: 999n,
    producerEpoch: 999,
    topics: [{ name: 't', partitions: [partition] }],
  });
  expect(response.topics[0]?.partitions).toMatchObject([{ errorCode }]);
  const groups = [{ groupId: 'g', topics: [{ name: 't', partitionIndexes: [0] }] }];
  const stored = await node.ask(OffsetFetch, 8, { groups, requireStable: true });
  expect(stored.groups[0]?.topics[0]?.partitions).toMatchObject([
    { errorCode: 0, committedOffset: -1n },
  ]);
});

describe('ottla.compatibility.level=2.4', () => {
  const LEVEL = { 'ottla.compatibility.level': '2.4' };

  test('topics have the defaults and settings of Kafka 2.4', async () => {
    const node = await WholeNode.start(LEVEL);
    expect(await node.createTopic('t')).toBe(0);
    const { configs = [] } = (await describeTopic(node, 2, null)) ?? {};
    const values = new Map(
      configs.map(({ name, value, configSource }) => [name, [value, configSource]]),
    );
    expect(values.get('max.message.bytes')).toEqual(['1000012', 5]);
    expect(values.get('min.insync.replicas')).toEqual(['1', 5]);
    expect(values.get('message.format.version')).toEqual(['2.4-IV1', 5]);
    expect(values.get('message.downconversion.enable')).toEqual(['true', 5]);
    expect(values.get('message.timestamp.difference.max.ms')).toEqual(['9223372036854775807', 5]);
  });

  test('message.timestamp.difference.max.ms limits both directions', async () => {
    const node = await WholeNode.start(LEVEL);
    await node.createTopic('t', { 'message.timestamp.difference.max.ms': '60000' });
    const now = node.machine.clock.wallMs();
    expect(await produce(node, 't', now)).toBe(0);
    expect(await produce(node, 't', now - 120_000)).toBe(Errors.INVALID_TIMESTAMP);
    expect(await produce(node, 't', now + 120_000)).toBe(Errors.INVALID_TIMESTAMP);
  });

  test('without it, the old settings work but are not listed', async () => {
    const node = await WholeNode.start();
    const settings = { 'message.timestamp.difference.max.ms': '60000' };
    expect(await node.createTopic('t', settings)).toBe(Errors.NONE);
    expect(await produce(node, 't', 0)).toBe(Errors.INVALID_TIMESTAMP);
    expect((await describeTopic(node, 2, Object.keys(settings)))?.configs).toEqual([]);
  });
});
