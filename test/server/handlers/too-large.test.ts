/** Clients learn only that records are too large. The log says which setting rejects them. */
import { IncrementalAlterConfigs, ListOffsets, Produce } from '../../../src/protocol/apis';
import { errorName } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { compressed, message } from '../../support/message-sets';
import { WholeNode } from '../support/whole-node';

const MIB = 1024 * 1024;
const RECORD_LIMIT = 'max.decompressed.message.bytes';

const batchOf = (bytes: number, compression: 'none' | 'gzip') =>
  buildBatch([{ timestamp: 1, value: Buffer.alloc(bytes) }], { compression });

async function produce(node: WholeNode, records: Buffer, version = 9): Promise<string> {
  const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }];
  const { responses } = await node.ask(Produce, version, { acks: 1, topicData });
  return errorName(responses[0]?.partitionResponses[0]?.errorCode ?? -1);
}

const warningsOf = ({ machine }: WholeNode) =>
  machine.lines
    .filter(({ level, event }) => level === 'warn' && !event.includes('KIP-896'))
    .map(({ fields }) => fields);

const naming = (setting: string) => ({ topic: 't', fix: expect.stringContaining(setting) });

// biome-ignore format: a table
test.each<[string, string, Record<string, string>, () => Buffer, string, number?]>([
  ['a large batch', 'max.message.bytes', { 'max.message.bytes': '1000' }, () => batchOf(2000, 'none'), 'MESSAGE_TOO_LARGE'],
  ['a batch that grows in the topic', 'max.message.bytes', { 'max.message.bytes': '1000', 'compression.type': 'uncompressed' }, () => batchOf(2000, 'gzip'), 'MESSAGE_TOO_LARGE'],
  ['a batch larger than a segment', 'segment.bytes', { 'segment.bytes': `${MIB}`, 'max.message.bytes': `${2 * MIB}` }, () => batchOf(MIB, 'none'), 'RECORD_LIST_TOO_LARGE'],
  ['a large compressed record', RECORD_LIMIT, { [RECORD_LIMIT]: '1000' }, () => batchOf(2000, 'gzip'), 'INVALID_RECORD'],
  ['a batch that decompresses to too much', RECORD_LIMIT, {}, () => batchOf(17 * MIB, 'gzip'), 'MESSAGE_TOO_LARGE'],
  ['a large message of an old client', RECORD_LIMIT, { [RECORD_LIMIT]: '1000' }, () => compressed(1, 'gzip', message(1, 0, Buffer.alloc(2000))), 'CORRUPT_MESSAGE', 2],
])('%s is logged once, with %s', async (_, setting, settings, records, error, version = 9) => {
  const node = await WholeNode.start();
  await node.createTopic('t', settings);
  const batch = records();
  const errors = [await produce(node, batch, version), await produce(node, batch, version)];
  expect(errors).toEqual([error, error]);
  expect(warningsOf(node)).toMatchObject([naming(setting)]);
});

test('a stored record that is too large for a search by time is logged', async () => {
  const node = await WholeNode.start();
  await node.createTopic('t');
  await produce(node, batchOf(2000, 'gzip'));
  const configs = [{ name: RECORD_LIMIT, value: '1000', configOperation: 0 }];
  const resources = [{ resourceType: 2, resourceName: 't', configs }];
  await node.ask(IncrementalAlterConfigs, 1, { resources });
  const topics = [{ name: 't', partitions: [{ partitionIndex: 0, timestamp: 1n }] }];
  await node.ask(ListOffsets, 7, { replicaId: -1, topics });
  expect(warningsOf(node)).toMatchObject([naming(RECORD_LIMIT)]);
});

test('a request that is too large is logged, also if it is the first of its connection', async () => {
  const node = await WholeNode.start({ 'socket.request.max.bytes': '1000' });
  await expect(produce(node, batchOf(2000, 'none'))).rejects.toThrow();
  expect(warningsOf(node)).toMatchObject([
    { fix: expect.stringContaining('socket.request.max.bytes') },
  ]);
});
