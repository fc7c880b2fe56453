/** The memory that a node counts for work in progress ends with that node. */
import { randomBytes } from 'node:crypto';
import { deferred } from '../../../src/base/deferred';
import { MemoryAccount } from '../../../src/platform/disk/memory-account';
import { Produce } from '../../../src/protocol/apis';
import { buildBatch } from '../../../src/protocol/records/builder';
import { start } from '../idle/simulated-broker';

const records = buildBatch([{ timestamp: 0, value: randomBytes(900_000) }], { compression: 'lz4' });

/** Returns how many batches would fit, including a fraction. */
function measureRoom(): number {
  const account = new MemoryAccount({ warn: jest.fn() });
  let roomBytes = account.limitBytes;
  while (!account.hasRoomFor(roomBytes)) roomBytes -= 1024;
  return roomBytes / records.length;
}

test.each(['kill', 'stop'] as const)(
  '%s() frees the room of the batches that wait for a thread, but not of those in a log',
  async (method) => {
    const { cluster, connect, produce } = await start();
    await produce('invoices', [{ value: records }]);
    const room = measureRoom();
    const taskStarted = deferred<void>();
    jest.spyOn(cluster.platform.offload, 'run').mockImplementation(() => {
      taskStarted.resolve();
      return deferred<never>().promise;
    });

    const partitionData = [0, 1].map((index) => ({ index, records }));
    const request = { acks: 1, timeoutMs: 1000, topicData: [{ name: 'orders', partitionData }] };
    const channel = await connect();
    const failing = expect(channel.request(Produce, 9, request)).rejects.toThrow();
    await taskStarted.promise;
    expect(measureRoom()).toBeCloseTo(room - 2, 0);

    await cluster.node(1)[method]();
    await failing;
    expect(measureRoom()).toBeCloseTo(room, 0);
  },
);
