/**
 * EndTxn 0–5: commits or aborts a transaction (KIP-98). With version 5, the producer gets a new
 * epoch after each transaction, or a new id when its epochs are exhausted (KIP-890).
 */
import { EndTxn } from '../../../protocol/apis/end-txn';
import type { EndRequest } from '../../../transaction/end-transaction';
import type { ProducerResponse } from '../../../transaction/transaction';
import { serve } from '../../handler';
import { compatibleError } from './producer-fenced';

const FIRST_WITH_NEW_EPOCH = 5;
const FIRST_WITH_FENCED = 2;

export const endTxn = serve({
  api: EndTxn,
  requires: { transactionalId: 'write' },
  async handle({ committed, ...request }, { apiVersion }, { transactions }) {
    const end: EndRequest = {
      ...request,
      outcome: committed ? 'commit' : 'abort',
      clientVersion: apiVersion >= FIRST_WITH_NEW_EPOCH ? 2 : 0,
    };
    const response = await transactions.coordinator.request<ProducerResponse>(
      request.transactionalId,
      (ids, ticket, now) => ids.end(end, ticket, now),
    );
    const errorCode = compatibleError(response.errorCode, apiVersion >= FIRST_WITH_FENCED);
    return { ...response, errorCode };
  },
});
