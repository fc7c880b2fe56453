/** Queries the state of topics, groups and transactions from the brokers. */
import { DescribeProducers } from '../../../../src/protocol/apis/describe-producers';
import { FindCoordinator } from '../../../../src/protocol/apis/find-coordinator';
import { ListOffsets } from '../../../../src/protocol/apis/list-offsets';
import { ListTransactions } from '../../../../src/protocol/apis/list-transactions';
import { Metadata } from '../../../../src/protocol/apis/metadata';
import { OffsetFetch } from '../../../../src/protocol/apis/offset-fetch';
import type { LocalCluster } from '../../../support/local-cluster';

const LATEST = -1n;
const OPEN_STATES = ['Ongoing', 'PrepareCommit', 'PrepareAbort', 'PrepareEpochFence'];

/** Returns the last stable offsets for `committed`, otherwise the high watermarks. */
export async function endOffsets(
  cluster: LocalCluster,
  topic: string,
  isolation: 'committed' | 'uncommitted',
): Promise<readonly number[]> {
  const leaders = await leadersOf(cluster, topic);
  const ends: number[] = [];
  for (const [partition, leader] of leaders.entries()) {
    const request = {
      replicaId: -1,
      isolationLevel: isolation === 'committed' ? 1 : 0,
      topics: [{ name: topic, partitions: [{ partitionIndex: partition, timestamp: LATEST }] }],
    };
    const { topics } = await cluster.request(ListOffsets, 7, request, leader);
    ends.push(expectSuccess(topics[0]?.partitions[0]).offset);
  }
  return ends;
}

/** Returns the committed offset for each partition of a topic, or 0. */
export async function committedOffsets(
  cluster: LocalCluster,
  groupId: string,
  topic: string,
  partitions: number,
): Promise<readonly number[]> {
  const { coordinators } = await cluster.request(FindCoordinator, 4, {
    coordinatorKeys: [groupId],
  });
  const coordinator = expectSuccess(coordinators[0]).nodeId;
  const partitionIndexes = Array.from({ length: partitions }, (_, at) => at);
  const request = {
    groups: [{ groupId, topics: [{ name: topic, partitionIndexes }] }],
    requireStable: true,
  };
  const { groups } = await cluster.request(OffsetFetch, 8, request, coordinator);
  const found = expectSuccess(groups[0]).topics[0]?.partitions ?? [];
  return partitionIndexes.map((index) => {
    const partition = expectSuccess(found.find(({ partitionIndex }) => partitionIndex === index));
    return Math.max(0, Number(partition.committedOffset));
  });
}

/** Returns the open transactions, according to coordinators and to partition leaders. */
export async function openTransactions(
  cluster: LocalCluster,
  outputs: readonly string[],
): Promise<readonly string[]> {
  const open: string[] = [];
  for (const { nodeId } of cluster.nodes) {
    const request = { stateFilters: OPEN_STATES, producerIdFilters: [] };
    const { transactionStates } = expectSuccess(
      await cluster.request(ListTransactions, 1, request, nodeId),
    );
    for (const { transactionalId, transactionState } of transactionStates) {
      open.push(`${transactionalId} is ${transactionState} at node ${nodeId}`);
    }
  }
  for (const topic of [...outputs, '__consumer_offsets']) {
    const leaders = await leadersOf(cluster, topic);
    for (const [partition, leader] of leaders.entries()) {
      const request = { topics: [{ name: topic, partitionIndexes: [partition] }] };
      const { topics } = await cluster.request(DescribeProducers, 0, request, leader);
      for (const producer of expectSuccess(topics[0]?.partitions[0]).activeProducers) {
        if (producer.currentTxnStartOffset === -1) continue;
        const { producerId, currentTxnStartOffset } = producer;
        open.push(
          `${topic}-${partition}: producer ${producerId} is open since ${currentTxnStartOffset}`,
        );
      }
    }
    const stable = await endOffsets(cluster, topic, 'committed');
    const ends = await endOffsets(cluster, topic, 'uncommitted');
    ends.forEach((end, partition) => {
      if (stable[partition] !== end) {
        open.push(`${topic}-${partition} is stable up to ${stable[partition]} of ${end}`);
      }
    });
  }
  return open;
}

/** Returns the leader of each partition. */
export async function leadersOf(cluster: LocalCluster, name: string): Promise<readonly number[]> {
  const { topics } = await cluster.request(Metadata, 12, {
    topics: [{ name }],
    allowAutoTopicCreation: false,
  });
  const { partitions } = expectSuccess(topics[0]);
  return [...partitions]
    .sort((one, other) => one.partitionIndex - other.partitionIndex)
    .map(({ leaderId }) => leaderId);
}

function expectSuccess<Response extends { readonly errorCode: number }>(
  response: Response | undefined,
): Response {
  if (response === undefined) throw new Error('the response lacks the requested entry');
  if (response.errorCode !== 0) throw new Error(`error ${response.errorCode}`);
  return response;
}
