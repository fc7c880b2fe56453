/**
 * AddPartitionsToTxn 0–5: adds partitions to a transaction (KIP-98). Clients use versions 0 to 3.
 * Brokers use the later ones, for several transactions, and can also only verify partitions
 * (KIP-890).
 */
import type { TopicPartition } from '../../../base/ids';
import type { RequestOf, ResponseDraft } from '../../../protocol/api';
import { AddPartitionsToTxn } from '../../../protocol/apis/add-partitions-to-txn';
import { ApiError, type ErrorCode, Errors } from '../../../protocol/errors';
import type { Element } from '../../../protocol/schema';
import { CLUSTER } from '../../../security/authorizer/operations';
import { serve } from '../../handler';
import type { Services } from '../../services';
import { mapInTurns } from '../../turns';
import { compatibleError } from './producer-fenced';
import { type AddPartitionsMode, transactionPartitions } from './transaction-partitions';

type Request = RequestOf<typeof AddPartitionsToTxn>;
type Topics = Request['v3AndBelowTopics'];
type Transaction = Element<Request['transactions']>;
type Response = ResponseDraft<typeof AddPartitionsToTxn>;
type Results = Response['resultsByTopicV3AndBelow'];

const FIRST_BROKER_VERSION = 4;
const FIRST_WITH_FENCED = 2;

export const addPartitionsToTxn = serve({
  api: AddPartitionsToTxn,
  checks: {
    'Version 0 to 3: WRITE on the transactional id':
      'TRANSACTIONAL_ID_AUTHORIZATION_FAILED for all partitions',
    'Version 0 to 3: WRITE on the topic':
      'TOPIC_AUTHORIZATION_FAILED for the topic, and no partition is added',
    'Version 4 and later: CLUSTER_ACTION on the cluster': 'CLUSTER_AUTHORIZATION_FAILED',
  },
  async handle(request, context, services): Promise<Response> {
    const { apiVersion, session } = context;
    if (apiVersion < FIRST_BROKER_VERSION) {
      const name = request.v3AndBelowTransactionalId;
      if (!session.isAllowed('write', { type: 'transactionalId', name })) {
        throw new ApiError(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
      }
      const mayWrite = (topic: string) =>
        session.isAllowed('write', { type: 'topic', name: topic });
      const code = (one: ErrorCode) => compatibleError(one, apiVersion >= FIRST_WITH_FENCED);
      const results = await resultsOf('add-for-client', onlyOne(request), services, code, mayWrite);
      return { resultsByTopicV3AndBelow: results };
    }
    if (!session.isAllowed('clusterAction', CLUSTER)) {
      throw new ApiError(Errors.CLUSTER_AUTHORIZATION_FAILED);
    }
    const ids = new Set(request.transactions.map(({ transactionalId }) => transactionalId));
    if (ids.size < request.transactions.length) {
      throw new ApiError(
        Errors.INVALID_REQUEST,
        'The request contains a transactional id more than once.',
      );
    }
    // The next request of another broker does not depend on this one.
    context.allowNextRequest();
    const all = mapInTurns(request.transactions, services.clock, async (transaction) => ({
      transactionalId: transaction.transactionalId,
      topicResults: await resultsOf(
        transaction.verifyOnly ? 'verify' : 'add',
        transaction,
        services,
        (code) => code,
      ),
    }));
    return { resultsByTransaction: await all };
  },
});

const onlyOne = (request: Request): Transaction => ({
  transactionalId: request.v3AndBelowTransactionalId,
  producerId: request.v3AndBelowProducerId,
  producerEpoch: request.v3AndBelowProducerEpoch,
  verifyOnly: false,
  topics: request.v3AndBelowTopics,
});

async function resultsOf(
  mode: AddPartitionsMode,
  transaction: Transaction,
  services: Services,
  shown: (code: ErrorCode) => ErrorCode,
  mayWrite?: (topic: string) => boolean,
): Promise<NonNullable<Results>> {
  const { topics } = transaction;
  const partitions = listed(topics);
  const codes = await transactionPartitions(
    mode,
    { ...transaction, partitions },
    services.image(),
    services.transactions.coordinator,
    mayWrite,
  );
  const next = codes[Symbol.iterator]();
  return topics.map(({ name, partitions: indexes }) => ({
    name,
    resultsByPartition: indexes.map((partitionIndex) => ({
      partitionIndex,
      partitionErrorCode: shown(next.next().value ?? Errors.UNKNOWN_SERVER_ERROR),
    })),
  }));
}

const listed = (topics: Topics): TopicPartition[] =>
  topics.flatMap(({ name, partitions }) =>
    partitions.map((partition) => ({ topic: name, partition })),
  );
