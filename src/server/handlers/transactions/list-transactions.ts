/**
 * ListTransactions 0–2 (KIP-664): the transactional ids that this broker coordinates. Version 1 can
 * filter by duration (KIP-994), and version 2 by a pattern.
 */
import { ListTransactions } from '../../../protocol/apis/list-transactions';
import { Errors } from '../../../protocol/errors';
import { compilePattern } from '../../../protocol/patterns';
import type { ListedTransaction, ListFilter } from '../../../transaction/describe';
import { STATUSES } from '../../../transaction/transaction';
import { serve } from '../../handler';

const KNOWN_STATES: ReadonlySet<string> = new Set(STATUSES);

export const listTransactions = serve({
  api: ListTransactions,
  checks: { 'DESCRIBE on the transactional id': 'the list does not contain the transactional id' },
  async handle(request, { session }, { transactions }) {
    const { stateFilters, producerIdFilters, durationFilter, transactionalIdPattern } = request;
    const filter: ListFilter = {
      statuses: new Set(stateFilters),
      producerIds: new Set(producerIdFilters),
      durationMs: durationFilter,
      matches: transactionalIdPattern ? compilePattern(transactionalIdPattern).matches : undefined,
    };
    const listed = await transactions.coordinator.requestAll<readonly ListedTransaction[]>(
      (all, ticket, now) => all.list(filter, ticket, now),
    );
    const unknownStateFilters = stateFilters.filter((state) => !KNOWN_STATES.has(state));
    const transactionStates = listed
      .flat()
      .filter(({ transactionalId: name }) =>
        session.isAllowedSilently('describe', { type: 'transactionalId', name }),
      );
    return { errorCode: Errors.NONE, unknownStateFilters, transactionStates };
  },
});
