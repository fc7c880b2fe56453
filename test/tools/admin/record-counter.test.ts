/** What counting a part of a compacted batch costs. */
import { nodeClock } from '../../../src/platform/clock/node-clock';
import { buildBatch } from '../../../src/protocol/records/builder';
import type { ClusterClient } from '../../../src/tools/admin/cluster-client';
import { POLLING_BUDGET, RecordCounter } from '../../../src/tools/admin/record-counter';

test.each([
  ['counts the records of a small batch', 10, { records: 2, unseen: 0 }],
  ['does not decompress megabytes on the event loop', 1024 * 1024, { records: 0, unseen: 4 }],
])('at the edge of a range, the counter %s', async (_, size, expected) => {
  const records = buildBatch(
    [0, 2, 4].map((offset) => ({ offset, timestamp: 1, value: Buffer.alloc(size) })),
    { compression: 'gzip' },
  );
  const fetched = {
    partitionIndex: 0,
    errorCode: 0,
    highWatermark: 5,
    lastStableOffset: 5,
    records,
  };
  const client = {
    platform: { clock: nodeClock() },
    sendToBroker: async () => ({ responses: [{ topic: 't', partitions: [fetched] }] }),
  };
  const counter = new RecordCounter(client as unknown as ClusterClient, POLLING_BUDGET);
  const range = { topic: 't', partition: 0, leader: 1, from: 1, to: 5 };
  expect(await counter.count([range])).toMatchObject([expected]);
});
