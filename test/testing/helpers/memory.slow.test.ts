/** What a broker in a container of 512 MiB refuses to decompress. */
import { type RunningBroker, startBroker } from '../../../src';
import { nodePlatform } from '../../../src/platform/node';
import { Produce } from '../../../src/protocol/apis/produce';
import { buildBatch, type RecordIn } from '../../../src/protocol/records/builder';
import { checkResult } from '../../../src/tools/admin/cluster-client';
import { clientOf } from '../../tools/registry/support';

const MIB = 1024 * 1024;
let broker: RunningBroker;

beforeAll(async () => {
  jest.spyOn(process, 'constrainedMemory').mockReturnValue(512 * MIB);
  broker = await startBroker({ settings: { 'message.max.bytes': 10 * MIB } });
});
afterAll(() => broker.stop());

async function write(topic: string, entries: readonly Omit<RecordIn, 'timestamp'>[]) {
  await broker.createTopics([{ topic, ifNotExists: true }]);
  const timestamp = Date.now();
  const records = buildBatch(
    entries.map((entry) => ({ ...entry, timestamp })),
    { compression: 'gzip' },
  );
  const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }];
  const client = clientOf(nodePlatform(), [broker.bootstrapServers]);
  const sent = client.sendToAny(Produce, { acks: -1, timeoutMs: 60_000, topicData });
  const { responses } = await sent.finally(() => client.close());
  checkResult(responses[0]?.partitionResponses[0], topic);
}

test('a batch may decompress to 32 MiB, however large its topic lets it be', async () => {
  await write('limit', [{ value: Buffer.alloc(31 * MIB) }]);
  const tooLarge = write('limit', [{ value: Buffer.alloc(33 * MIB) }]);
  await expect(tooLarge).rejects.toThrow('MESSAGE_TOO_LARGE');
});

test.each([
  ['values', [{ value: Buffer.alloc(20 * MIB) }]],
  ['records', Array(50_000).fill({})],
  ['headers', [{ headers: Array(100_000).fill({ key: '', value: null }) }]],
])('messages() rejects %s that would fill the memory', async (topic, entries) => {
  await write(topic, entries);
  await write(topic, entries);
  const count = (from = {}) => broker.messages(topic, { from }).then(({ length }) => length);
  await expect(count()).rejects.toThrow(/more than 32 MiB of memory.*the option from/);
  expect(await count({ 0: entries.length })).toBe(entries.length);
});

test('reads at the same time share the limit', async () => {
  for (let count = 0; count < 4; count++) await write('shared', [{ value: Buffer.alloc(6 * MIB) }]);
  const results = await Promise.allSettled([1, 2, 3].map(() => broker.messages('shared')));
  expect(results.map(({ status }) => status)).toContain('rejected');
  expect(await broker.messages('shared')).toHaveLength(4);
});
