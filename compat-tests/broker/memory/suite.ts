/**
 * A broker in memory and in a real cgroup rejects large batches before the kernel kills it. The
 * cases are the sizes that docs/reference/storage.md#the-memory-limit promises. The first has
 * larger batches, which fit because they are small on the wire.
 */
import { ok } from 'node:assert';
import { randomFillSync } from 'node:crypto';
import { Produce } from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { type Connection, closeConnections, Node } from '../../apache-kafka/differences/client';
import { COMMAND } from '../../support/ottla';
import type { OwnBrokersSuite } from '../../support/suite';
import { Cgroup, whyNoCgroup } from './cgroup';

const PRODUCERS = 8;
const CODECS = ['gzip', 'snappy', 'lz4', 'zstd'] as const;
const RECORD_BYTES = 10_000;
const TIMEOUT_MS = 120_000;

interface Load {
  readonly containerMib: number;
  /** The size of a batch without compression. */
  readonly batchMb: number;
  /** The part of each record that cannot be compressed. */
  readonly randomPercent: number;
  /** `compression.type` of the topic. */
  readonly target: string;
}

const LOADS: readonly Load[] = [
  { containerMib: 256, batchMb: 8, randomPercent: 0, target: 'uncompressed' },
  { containerMib: 256, batchMb: 4, randomPercent: 90, target: 'uncompressed' },
  { containerMib: 512, batchMb: 8, randomPercent: 90, target: 'uncompressed' },
  { containerMib: 512, batchMb: 8, randomPercent: 90, target: 'zstd' },
];

export const suite: OwnBrokersSuite = {
  name: 'memory',
  broker: 'own',
  missing: async () => whyNoCgroup(),
  cases: LOADS.map((load) => ({
    name:
      `a broker in ${load.containerMib} MiB survives batches of ${load.batchMb} MB, ` +
      `${load.randomPercent} % random, with compression.type=${load.target}`,
    isLong: true,
    matrix: 'loads',
    run: () => fillBroker(load),
  })),
};

async function fillBroker(load: Load): Promise<void> {
  const batches = CODECS.map((compression) => buildBatch(recordsOf(load), { compression }));
  const cgroup = new Cgroup(load.containerMib);
  const args = [COMMAND, 'start', '--memory', '--port', '0', '--json'];
  const server = cgroup.start(process.execPath, args);
  try {
    const port = Number((await server.until(/"bootstrapServers":"[^"]*:(\d+)"/))[1]);
    const node = new Node(port);
    const settings = { 'compression.type': load.target, 'max.message.bytes': '10000000' };
    await node.createTopic('t', undefined, settings);
    const connections = await Promise.all(Array.from({ length: PRODUCERS }, () => node.connect()));
    await Promise.all(connections.map((connection) => produceUntilFull(connection, batches)));
    await server.until(/rejecting records at the memory limit/);
  } finally {
    closeConnections();
    await server.stop('SIGKILL');
    console.log(`peak memory: ${cgroup.peakMib} of ${load.containerMib} MiB`);
    cgroup.remove();
  }
}

function recordsOf({ batchMb, randomPercent }: Load) {
  return Array.from({ length: (batchMb * 1_000_000) / RECORD_BYTES }, () => ({
    timestamp: Date.now(),
    value: randomFillSync(Buffer.alloc(RECORD_BYTES), 0, (RECORD_BYTES * randomPercent) / 100),
  }));
}

/** Sends the batches in turn, until the broker has rejected all of them in a row. */
async function produceUntilFull(connection: Connection, batches: readonly Buffer[]): Promise<void> {
  for (let isFull = false; !isFull; ) {
    isFull = true;
    for (const records of batches) {
      const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }];
      const request = { acks: -1, timeoutMs: TIMEOUT_MS, topicData };
      const { responses } = await connection.ask(Produce, request, 9);
      const errorCode = responses[0]?.partitionResponses[0]?.errorCode;
      if (errorCode === Errors.NONE) isFull = false;
      else ok(errorCode === Errors.POLICY_VIOLATION, `Produce failed with error ${errorCode}`);
    }
  }
}
