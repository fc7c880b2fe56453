/** Clients of a simulated broker that send only the requests that a test tells them to. */
import { invariant } from '../../../src/base/invariant';
import {
  AddOffsetsToTxn,
  AddPartitionsToTxn,
  EndTxn,
  Fetch,
  InitProducerId,
  Produce,
  TxnOffsetCommit,
} from '../../../src/protocol/apis';
import { buildBatch } from '../../../src/protocol/records/builder';
import { fetchedRecords } from '../../../src/protocol/records/fetched';
import { NO_BYTES } from '../../../src/protocol/schema';
import { ClusterClient, checkResult } from '../../../src/tools/admin/cluster-client';
import { commitOffsets, fetchCommittedOffsets } from '../../../src/tools/admin/offsets';
import { describeTransaction } from '../../../src/tools/admin/transactions';
import { createNetworkTransport } from '../../../src/tools/admin/transport';
import { type SimulatedBroker, start } from '../idle/simulated-broker';

const TIMEOUT_MS = 60_000;

/**
 * Each node leads one partition of `t` and of each internal topic. So the ids `a` and `b` have
 * their coordinators on different nodes.
 */
export const startTwoNodes: typeof start = (options = {}) =>
  start({
    nodes: 2,
    topics: ['t:2'],
    resetQuietPeriod: 0,
    ...options,
    settings: {
      'offsets.topic.num.partitions': 2,
      'transaction.state.log.num.partitions': 2,
      'share.coordinator.state.topic.num.partitions': 2,
      ...options.settings,
    },
  });

export const startOneNode: typeof start = (options = {}) =>
  start({ topics: ['t'], resetQuietPeriod: 0, ...options });

/** A client that finds the leaders and coordinators. */
export function clientOf({ cluster }: SimulatedBroker, clientId = 'shop'): ClusterClient {
  const bootstrapServers = cluster.nodes.map(({ host, port }) => ({ host, port }));
  const options = { bootstrapServers, clientId, timeoutMs: TIMEOUT_MS };
  const transport = createNetworkTransport(cluster.platform, options);
  return new ClusterClient(cluster.platform, transport, TIMEOUT_MS);
}

/** Writes one batch to `t`, in which each value is also the key. */
export async function write(broker: SimulatedBroker, values: Iterable<string>, partition = 0) {
  const messages = Array.from(values, (value) => ({ key: value, value, partition }));
  await broker.produce('t', messages);
}

/** `offset:value` of the committed records. */
export async function contents(broker: SimulatedBroker, topic = 't'): Promise<string[]> {
  const messages = await broker.messages(topic, { as: 'string' });
  return messages.map(({ offset, value }) => `${offset}:${value}`);
}

/** The log of each node for a partition. */
export function listLogs({ cluster }: SimulatedBroker, partition = 0, topic = 't') {
  return cluster.runningBrokers.map(({ replicas }) => {
    const log = replicas.get(topic, partition)?.log;
    invariant(log !== undefined, 'each node has a replica');
    return log;
  });
}

async function findLeader(client: ClusterClient): Promise<number> {
  const [topic] = (await client.fetchMetadata(['t'])).topics;
  const partition = topic?.partitions.find(({ partitionIndex }) => partitionIndex === 0);
  return checkResult(partition, 't-0').leaderId;
}

/** Fetches from `t-0`, which gives the client a position. Returns `offset:value` of the records. */
export async function fetchFrom(client: ClusterClient, offset: number, maxWaitMs = 0) {
  const partitions = [{ partition: 0, fetchOffset: BigInt(offset), partitionMaxBytes: 10_000 }];
  const request = { maxWaitMs, minBytes: 1, topics: [{ topic: 't', partitions }] };
  const { responses } = await client.sendToBroker(await findLeader(client), Fetch, request);
  const { records } = checkResult(responses[0]?.partitions[0], 't-0');
  return fetchedRecords(records ?? NO_BYTES, offset, []).records.map(
    (record) => `${record.offset}:${Buffer.from(record.value ?? [])}`,
  );
}

export const commit = (client: ClusterClient, group: string, newOffset: number, partition = 0) =>
  client.retry(() => commitOffsets(client, group, [{ topic: 't', partition, newOffset }]));

/** The committed offsets of a group, by partition name. */
export async function offsetsOf(client: ClusterClient, group: string) {
  const offsets = await client.retry(() => fetchCommittedOffsets(client, group));
  return Object.fromEntries(Array.from(offsets, ([name, { offset }]) => [name, offset]));
}

/** A transactional producer for `t-0`, with a timeout of 10 minutes. An error code rejects. */
export async function producerOf(broker: SimulatedBroker, transactionalId: string) {
  const client = clientOf(broker, transactionalId);
  const { producerId, producerEpoch } = await client.retry(async () => {
    const request = { transactionalId, transactionTimeoutMs: 600_000 };
    const response = client.sendToCoordinator(
      'transaction',
      transactionalId,
      InitProducerId,
      request,
    );
    return checkResult(await response, 'InitProducerId');
  });
  const producer = { producerId: BigInt(producerId), producerEpoch };
  const identity = { transactionalId, ...producer };
  const coordinator = await client.findCoordinator('transaction', transactionalId);
  // Newer versions belong to KIP-890, in which each transaction has its own epoch.
  const channel = await broker.connect(transactionalId, coordinator.port);
  let baseSequence = 0;

  return {
    async send(value: string) {
      await channel.request(AddPartitionsToTxn, 1, {
        v3AndBelowTransactionalId: transactionalId,
        v3AndBelowProducerId: producer.producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [{ name: 't', partitions: [0] }],
      });
      const options = { ...producer, baseSequence: baseSequence++, isTransactional: true };
      const records = buildBatch([{ timestamp: broker.clock.wallMs(), key: 'k', value }], options);
      const { responses } = await client.sendToBroker(await findLeader(client), Produce, {
        transactionalId,
        acks: -1,
        timeoutMs: TIMEOUT_MS,
        topicData: [{ name: 't', partitionData: [{ index: 0, records }] }],
      });
      checkResult(responses[0]?.partitionResponses[0], 'Produce');
    },
    async sendOffset(groupId: string, committedOffset: bigint) {
      await offsetsOf(client, groupId);
      await channel.request(AddOffsetsToTxn, 1, { ...identity, groupId });
      const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: '' }];
      const request = { ...identity, groupId, topics: [{ name: 't', partitions }] };
      const { port } = await client.findCoordinator('group', groupId);
      const groupChannel = await broker.connect(transactionalId, port);
      const { topics } = await groupChannel.request(TxnOffsetCommit, 2, request);
      checkResult(topics[0]?.partitions[0], 'TxnOffsetCommit');
    },
    /** Resolves when the markers have been written. */
    async end(outcome: 'commit' | 'abort') {
      const committed = outcome === 'commit';
      checkResult(await channel.request(EndTxn, 1, { ...identity, committed }), 'EndTxn');
      await broker.clock.sleep(10);
    },
    async disconnect() {
      channel.close();
      client.close();
      await broker.clock.sleep(1);
    },
  };
}

export async function transactionStateOf(broker: SimulatedBroker, id: string): Promise<string> {
  return (await describeTransaction(clientOf(broker), id)).state;
}
