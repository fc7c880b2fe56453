/** Moves the leader of a partition as an operator does: reorders the replicas, then elects. */

import { OperatorError } from '../../base/operator-error';
import { electLeader } from '../../tools/admin/partitions';
import type { Nodes } from './nodes';
import { NotReadyError, type Wait, waitFor } from './wait';

/** The requests in which a client notices that a leader or a coordinator has moved. */
export const LEADER_APIS = ['Produce', 'Fetch', 'ListOffsets', 'ShareFetch', 'ShareAcknowledge'];
/** Only a strict broker adds OffsetFetch. If that request fails, librdkafka may never read. */
export const GROUP_APIS = [
  'JoinGroup',
  'SyncGroup',
  'Heartbeat',
  'ConsumerGroupHeartbeat',
  'ShareGroupHeartbeat',
  'StreamsGroupHeartbeat',
  'OffsetCommit',
  'TxnOffsetCommit',
];
export const TRANSACTION_APIS = [
  'InitProducerId',
  'AddPartitionsToTxn',
  'AddOffsetsToTxn',
  'EndTxn',
];

/** Resolves with the new leader when it serves the partition. A single broker stays the leader. */
export function moveLeader(
  nodes: Nodes,
  topic: string,
  index: number,
  wait: Wait & { readonly to?: number },
): Promise<number> {
  const name = `${topic}-${index}`;
  let { to } = wait;
  return waitFor(wait, async () => {
    const partition = nodes.topic(topic).partitions.get(index);
    if (partition === undefined)
      throw new OperatorError(`${wait.call}: there is no partition ${name}.`);
    const { leader, replicas, isr } = partition;
    if (nodes.isSingle) to ??= replicas[0];
    else if (replicas.length === 1) {
      throw new OperatorError(
        `${wait.call}: ${name} has only one replica. Use a higher replication factor.`,
      );
    }
    const isReady = (id: number) =>
      isr.includes(id) && nodes.running.some(({ nodeId }) => nodeId === id);
    to ??= replicas.find((id) => id !== leader && isReady(id));
    if (to === undefined) throw new NotReadyError(`${name} has no other running in-sync replica`);
    if (!replicas.includes(to)) {
      throw new OperatorError(
        `${wait.call}: ${name} has replicas only on nodes ${replicas.join(', ')}.`,
      );
    }
    if (!isReady(to))
      throw new NotReadyError(`node ${to} is not a running in-sync replica of ${name}`);
    const wanted = to;
    const state = { topic, partition: index, replicas };
    if (leader !== to) await nodes.attempt((client) => electLeader(client, state, wanted));
    if (nodes.readable(topic, index).leaderId === to) return to;
    throw new NotReadyError(`node ${to} does not lead ${name} yet`);
  });
}
