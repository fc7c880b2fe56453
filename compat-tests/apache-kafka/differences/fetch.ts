/** Claims about how long a Fetch waits, and what it returns. */
import { Fetch } from '../../../src/protocol/apis';
import { buildBatch } from '../../../src/protocol/records/builder';
import { until } from '../../support/until';
import { batchOf, type Draft, type Node, requireNoError, takesAtLeast } from './client';
import type { Claim, Probe } from './probe';

export const MAX_WAIT_MS = 8000;
const FULL = [400, 400, 400, 400, 400, 400];
/** The next batch is so much younger that it starts a segment. */
const ROLL = 0;

async function waits(node: Node, topic: string, offsets: bigint[], limits: Draft<typeof Fetch>) {
  const partitions = offsets.map((fetchOffset, partition) => ({
    partition,
    fetchOffset,
    partitionMaxBytes: 1000,
  }));
  const request = { minBytes: 1, maxWaitMs: MAX_WAIT_MS, topics: [{ topic, partitions }] };
  const connection = await node.connect();
  return takesAtLeast(MAX_WAIT_MS, async () => {
    const { responses } = await connection.ask(Fetch, { ...request, ...limits }, 12);
    requireNoError(responses[0]?.partitions[0]);
  });
}

/** `logs` has the sizes of the batches in each partition. Each partition has a limit of 1000. */
const withBacklog = (
  expected: 'waits' | 'returns',
  condition: string,
  logs: number[][],
  limits: Draft<typeof Fetch>,
): Probe => ({
  row: 'same',
  claim: `despite a backlog, a Fetch ${expected} if ${condition}`,
  async observe(target, name) {
    const node = await target.node();
    const replicas = logs.map(() => [1]);
    await node.createTopic(name, replicas, { 'segment.ms': '60000' });
    for (const [index, sizes] of logs.entries()) {
      let timestamp = Date.now();
      for (const size of sizes) {
        if (size === ROLL) timestamp += 120_000;
        else await node.write(name, batchOf(size, timestamp), index);
      }
    }
    const offsets = logs.map(() => 0n);
    const results = [0, 1].map((isolationLevel) =>
      waits(node, name, offsets, { ...limits, isolationLevel }),
    );
    return Promise.all(results);
  },
  kafka: Array(2).fill(expected === 'waits'),
  ottla: Array(2).fill(expected === 'waits'),
});

export const FETCH_CLAIMS: readonly Claim[] = [
  {
    row: 'ottla.fetch.max.wait.ms',
    claim: 'a Fetch that finds nothing waits as long as it has asked',
    async observe(target, name) {
      const node = await target.node();
      await node.createTopic(name);
      return waits(node, name, [0n], {});
    },
    kafka: true,
    ottla: false,
  },
  {
    row: 'whole-batches',
    claim: 'a Fetch fills its limit with a part of a batch',
    async observe(target, topic) {
      const node = await target.node();
      await node.createTopic(topic);
      for (const size of FULL) await node.write(topic, batchOf(size));
      const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }];
      const { responses } = await node.ask(Fetch, { topics: [{ topic, partitions }] }, 12);
      return responses[0]?.partitions[0]?.records?.length;
    },
    kafka: 1000,
    ottla: 800,
  },
  {
    row: 'controller-fetch-versions',
    claim: 'a controller advertises Fetch from version 4 on',
    reason: "The probes connect only to brokers. Kafka's own ApiVersionsRequestTest shows it.",
  },
  withBacklog('waits', 'min bytes exceed the limit of its partition', [FULL], { minBytes: 1001 }),
  withBacklog('returns', 'min bytes equal that limit', [FULL], { minBytes: 1000 }),
  withBacklog('waits', 'only one of two partitions is full', [FULL, [400]], { minBytes: 1500 }),
  withBacklog('returns', 'two limits add up to min bytes', [FULL, FULL], { minBytes: 2000 }),
  withBacklog('returns', 'max bytes are lower', [FULL], { minBytes: 5000, maxBytes: 1000 }),
  withBacklog('returns', 'it reads an older segment', [[400, ROLL, 400]], { minBytes: 5000 }),
  withBacklog('returns', 'the first batch alone is enough', [[1600]], { minBytes: 1600 }),
  withBacklog('returns', 'it and the next limit are enough', [[1600], FULL], { minBytes: 2600 }),
  withBacklog('waits', 'they lack one byte', [[1600], FULL], { minBytes: 2601 }),
  {
    row: 'same',
    claim: 'a read_committed Fetch beyond the last stable offset does not wait',
    async observe(target, name) {
      const node = await target.node();
      await node.createTopic(name);
      const { producerId, producerEpoch } = await node.producer(name);
      const producer = { producerId, producerEpoch, baseSequence: 0, isTransactional: true };
      const batch = buildBatch([{ timestamp: Date.now() }], producer);
      await until(async () => (await node.tryToWrite(name, batch, 0, name))?.errorCode === 0);
      return waits(node, name, [1n], { isolationLevel: 1 });
    },
    kafka: false,
    ottla: false,
  },
];
