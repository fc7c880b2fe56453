/** DescribeTransactions 0 (KIP-664): the state of this coordinator's transactional ids. */
import { DescribeTransactions } from '../../../protocol/apis/describe-transactions';
import { Errors, errorCodeOf } from '../../../protocol/errors';
import { type DescribedTransaction, describeError } from '../../../transaction/describe';
import { serve } from '../../handler';
import { mapInTurns } from '../../turns';

export const describeTransactions = serve({
  api: DescribeTransactions,
  checks: {
    'DESCRIBE on the transactional id':
      'TRANSACTIONAL_ID_AUTHORIZATION_FAILED for the transactional id',
    'DESCRIBE on the topic': 'the response does not contain the topic',
  },
  async handle({ transactionalIds }, { session }, { transactions, clock }) {
    const describe = async (transactionalId: string): Promise<DescribedTransaction> => {
      if (!session.isAllowed('describe', { type: 'transactionalId', name: transactionalId })) {
        return describeError(transactionalId, Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
      }
      const described = await transactions.coordinator
        .request<DescribedTransaction>(transactionalId, (all, ticket) =>
          all.describe(transactionalId, ticket),
        )
        .catch((error) => describeError(transactionalId, errorCodeOf(error)));
      const topics = described.topics.filter(({ topic }) =>
        session.isAllowedSilently('describe', { type: 'topic', name: topic }),
      );
      return { ...described, topics };
    };
    return { transactionStates: await mapInTurns([...new Set(transactionalIds)], clock, describe) };
  },
});
