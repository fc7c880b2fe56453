/**
 * ListTransactions 0–2 (KIP-664): the transactional ids that this broker coordinates. Version 1 can
 * filter by duration (KIP-994), and version 2 by a pattern.
 */
import { ListTransactions } from '../../../protocol/apis/list-transactions';
import { Errors } from '../../../protocol/errors';
import { compilePattern, matchAll, matchTask } from '../../../protocol/patterns';
import type { ListedTransaction, ListFilter } from '../../../transaction/describe';
import { STATUSES } from '../../../transaction/transaction';
import { serve } from '../../handler';

const KNOWN_STATES: ReadonlySet<string> = new Set(STATUSES);

export const listTransactions = serve({
  api: ListTransactions,
  checks: { 'DESCRIBE on the transactional id': 'the list does not contain the transactional id' },
  async handle(request, { session }, { transactions, offload }) {
    const { stateFilters, producerIdFilters, durationFilter, transactionalIdPattern } = request;
    const pattern = transactionalIdPattern ? compilePattern(transactionalIdPattern) : undefined;
    const filter: ListFilter = {
      statuses: new Set(stateFilters),
      producerIds: new Set(producerIdFilters),
      durationMs: durationFilter,
    };
    const listed = await transactions.coordinator.requestAll<readonly ListedTransaction[]>(
      (all, ticket, now) => all.list(filter, ticket, now),
    );
    const unknownStateFilters = stateFilters.filter((state) => !KNOWN_STATES.has(state));
    let transactionStates = listed
      .flat()
      .filter(({ transactionalId: name }) =>
        session.isAllowedSilently('describe', { type: 'transactionalId', name }),
      );
    if (pattern !== undefined) {
      const ids = transactionStates.map(({ transactionalId }) => transactionalId);
      const isMatch = await matchAll(pattern, ids, (input) => offload.run(matchTask, input));
      transactionStates = transactionStates.filter((_, at) => isMatch[at]);
    }
    return { errorCode: Errors.NONE, unknownStateFilters, transactionStates };
  },
});
