/**
 * AddOffsetsToTxn 0–4: adds a group's partition of `__consumer_offsets` to a transaction (KIP-98).
 * Clients with `transaction.version` 2 do not need it (KIP-890).
 */
import { AddOffsetsToTxn } from '../../../protocol/apis/add-offsets-to-txn';
import { type ErrorCode, Errors } from '../../../protocol/errors';
import { serve } from '../../handler';
import { coordinatorTopic } from '../topics/auto-topic-creation';
import { compatibleError } from './producer-fenced';

const FIRST_WITH_FENCED = 2;

export const addOffsetsToTxn = serve({
  api: AddOffsetsToTxn,
  requires: { transactionalId: 'write', group: 'read' },
  async handle({ groupId, ...request }, context, services) {
    const { groups, transactions } = services;
    const { name: topic } = groups.topic;
    // The group may be one that only stores offsets, whose coordinator nobody has looked up yet.
    await coordinatorTopic(topic, services);
    const partition = groups.partitionFor(groupId);
    if (partition === undefined) return { errorCode: Errors.COORDINATOR_NOT_AVAILABLE };
    const added = { ...request, partitions: [{ topic, partition }] };
    const errorCode = await transactions.coordinator.request<ErrorCode>(
      request.transactionalId,
      (ids, ticket, now) => ids.add(added, 0, ticket, now),
    );
    return { errorCode: compatibleError(errorCode, context.apiVersion >= FIRST_WITH_FENCED) };
  },
});
