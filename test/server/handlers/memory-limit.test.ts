/** Batches that wait for a worker thread count against the memory limit, which is 4 MiB here. */
import { randomBytes } from 'node:crypto';
import { MemoryAccount } from '../../../src/platform/disk/memory-account';
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import { WorkerLostError } from '../../../src/platform/workers/worker-lost-error';
import { Produce } from '../../../src/protocol/apis/produce';
import { Errors } from '../../../src/protocol/errors';
import { type BatchOptions, buildBatch } from '../../../src/protocol/records/builder';
import { WholeNode } from '../support/whole-node';

const MIB = 1024 * 1024;
const value = randomBytes(0.25 * MIB);
let account: MemoryAccount;
let node: WholeNode;

beforeEach(async () => {
  jest.spyOn(process, 'constrainedMemory').mockReturnValue(16 * MIB);
  account = new MemoryAccount({ warn: jest.fn() });
  node = await WholeNode.start({}, memoryDisk({ account }));
  await node.createTopic('t');
  // This leaves room for two batches.
  while (account.hasRoomFor(2.5 * value.length)) account.add(1024);
});

afterEach(() => {
  account.close();
  jest.restoreAllMocks();
});

/** Sends batches that are too large for the event loop, in one request on a new connection. */
async function send(count = 1, options: BatchOptions = {}) {
  const records = buildBatch([{ timestamp: 0, value }], { ...options, compression: 'lz4' });
  const topicData = [{ name: 't', partitionData: Array(count).fill({ index: 0, records }) }];
  node.reconnect();
  node.client.send(Produce, 9, { acks: 1, timeoutMs: 1000, topicData });
  await node.world.advance(100);
  return node.client;
}

async function errorOf(options?: BatchOptions) {
  const { responses } = (await send(1, options)).response(Produce, 9);
  return responses[0]?.partitionResponses[0]?.errorCode;
}

test('a batch is rejected without a task if the waiting ones have taken the room', async () => {
  const run = jest.spyOn(node.machine.offload, 'run').mockReturnValue(new Promise(jest.fn()));
  await send();
  await send();
  expect(await errorOf()).toBe(Errors.POLICY_VIOLATION);
  expect(run).toHaveBeenCalledTimes(2);
});

test('an appended batch counts only once, and its retry succeeds at the limit', async () => {
  const first = { producerId: 7000, producerEpoch: 0, baseSequence: 0 };
  expect(await errorOf(first)).toBe(Errors.NONE);
  expect(await errorOf({ ...first, baseSequence: 1 })).toBe(Errors.NONE);
  expect(await errorOf({ ...first, baseSequence: 2 })).toBe(Errors.POLICY_VIOLATION);
  expect(await errorOf(first)).toBe(Errors.NONE);
});

test('a batch that fits is accepted, although its copy would not fit a second time', async () => {
  account.add(-MIB);
  const records = buildBatch([{ timestamp: 0, value: randomBytes(900_000) }], {
    compression: 'lz4',
  });
  while (account.hasRoomFor(records.length + 2048)) account.add(1024);
  const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }];
  node.client.send(Produce, 9, { acks: 1, timeoutMs: 1000, topicData });
  await node.world.advance(100);
  const { responses } = node.client.response(Produce, 9);
  expect(responses[0]?.partitionResponses[0]?.errorCode).toBe(Errors.NONE);
});

test('if a thread is lost, all batches of its request give their room back', async () => {
  jest.spyOn(node.machine.offload, 'run').mockRejectedValueOnce(new WorkerLostError('lost'));
  await send(2);
  expect([await errorOf(), await errorOf()]).toEqual([Errors.NONE, Errors.NONE]);
});
