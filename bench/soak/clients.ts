/**
 * The short-lived clients of the soak benchmark. They need little CPU time and never sleep, so that
 * they do not hide what the broker costs. All functions reject if the broker reports an error.
 */
import { nodePlatform } from '../../src/platform/node';
import { AddPartitionsToTxn } from '../../src/protocol/apis/add-partitions-to-txn';
import { EndTxn } from '../../src/protocol/apis/end-txn';
import { Fetch } from '../../src/protocol/apis/fetch';
import { InitProducerId } from '../../src/protocol/apis/init-producer-id';
import { Produce } from '../../src/protocol/apis/produce';
import { buildBatch } from '../../src/protocol/records/builder';
import { ClusterClient, checkResult } from '../../src/tools/admin/cluster-client';
import { GroupMember } from '../../src/tools/admin/group-member';
import { fetchCommittedOffsets } from '../../src/tools/admin/offsets';
import { createNetworkTransport } from '../../src/tools/admin/transport';

const TIMEOUT_MS = 30_000;
/** Later versions are for brokers only. */
const ADD_PARTITIONS_VERSION = 3;
const NODE_ID = 1;

const platform = nodePlatform();

/** Runs `work` with a new client of a single broker, and then closes its connection. */
export async function withClient(
  { port }: { readonly port: number },
  clientId: string,
  work: (client: ClusterClient) => Promise<unknown>,
): Promise<void> {
  const node = { id: NODE_ID, host: '127.0.0.1', port };
  const options = { bootstrapServers: [node], clientId, timeoutMs: TIMEOUT_MS };
  const network = createNetworkTransport(platform, options);
  // With two connections for each client, a run could use up the ephemeral ports.
  const transport = { ...network, connect: () => network.connect(node) };
  const client = new ClusterClient(platform, transport, TIMEOUT_MS);
  try {
    await client.fetchMetadata([]);
    await work(client);
  } finally {
    client.close();
  }
}

export async function join(client: ClusterClient, group: string, topic: string) {
  const membership = { group, sessionTimeoutMs: TIMEOUT_MS, listTopics: async () => [topic] };
  const member = new GroupMember(client, membership);
  await client.retry(() => member.join());
  return member;
}

/** Joins the group, reads and commits the first record of partition 0, and leaves. */
export async function consume(client: ClusterClient, group: string, topic: string): Promise<void> {
  const member = await join(client, group, topic);
  await fetchCommittedOffsets(client, group, { topic, partition: 0 });
  const { responses } = await client.sendToAny(Fetch, {
    maxWaitMs: 0,
    minBytes: 1,
    topics: [{ topic, partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1 }] }],
  });
  const { records } = checkResult(responses[0]?.partitions[0], topic);
  if (!records?.length) throw new Error(`${topic} has no record`);
  const hasCommitted = await member.commit([{ topic, partition: 0, offset: 1 }]);
  if (!hasCommitted) throw new Error(`${group} could not commit`);
  await member.leave();
}

/** Writes a record to partition 0 as a new idempotent producer. */
export async function produce(client: ClusterClient, topic: string): Promise<void> {
  await writeRecord(client, topic, await initProducer(client, null));
}

/** Writes a record to partition 0 in a transaction, and commits it. */
export async function transact(client: ClusterClient, transactionalId: string, topic: string) {
  await client.retry(() => client.findCoordinator('transaction', transactionalId));
  const producer = await initProducer(client, transactionalId);
  const producerId = BigInt(producer.producerId);
  const { producerEpoch } = producer;
  const partitions = {
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: [{ name: topic, partitions: [0] }],
  };
  // If this request fails, the write fails too.
  await client.sendToBroker(NODE_ID, AddPartitionsToTxn, partitions, ADD_PARTITIONS_VERSION);
  await writeRecord(client, topic, producer);
  const commit = { transactionalId, producerId, producerEpoch, committed: true };
  checkResult(await client.sendToAny(EndTxn, commit), transactionalId);
}

interface Producer {
  readonly transactionalId: string | null;
  readonly producerId: number;
  readonly producerEpoch: number;
}

function initProducer(client: ClusterClient, transactionalId: string | null): Promise<Producer> {
  return client.retry(async () => {
    const request = { transactionalId, transactionTimeoutMs: TIMEOUT_MS };
    const response = await client.sendToAny(InitProducerId, request);
    const { producerId, producerEpoch } = checkResult(response, 'a new producer');
    return { transactionalId, producerId, producerEpoch };
  });
}

async function writeRecord(client: ClusterClient, topic: string, producer: Producer) {
  const { transactionalId, producerId, producerEpoch } = producer;
  const records = buildBatch([{ timestamp: Date.now(), value: Buffer.from('value') }], {
    producerId,
    producerEpoch,
    baseSequence: 0,
    isTransactional: transactionalId !== null,
  });
  const { responses } = await client.sendToAny(Produce, {
    transactionalId,
    acks: -1,
    timeoutMs: TIMEOUT_MS,
    topicData: [{ name: topic, partitionData: [{ index: 0, records }] }],
  });
  checkResult(responses[0]?.partitionResponses[0], topic);
}
