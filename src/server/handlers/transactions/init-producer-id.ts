/**
 * InitProducerId 0–5: returns a producer id for an idempotent producer (KIP-98), or initializes a
 * transactional id and fences its previous producer (KIP-360, KIP-588).
 */
import { types } from 'node:util';
import type { RequestOf, ResponseDraft } from '../../../protocol/api';
import { InitProducerId } from '../../../protocol/apis/init-producer-id';
import { ApiError, Errors } from '../../../protocol/errors';
import { CLUSTER } from '../../../security/authorizer/operations';
import type { InitRequest } from '../../../transaction/init-producer-id';
import type { ProducerResponse } from '../../../transaction/transaction';
import { serve } from '../../handler';
import type { NewProducer, Services } from '../../services';
import type { Session } from '../../session';
import { compatibleError } from './producer-fenced';

type Request = RequestOf<typeof InitProducerId>;
type Response = ResponseDraft<typeof InitProducerId>;

const NONE = -1;
const FIRST_WITH_FENCED = 4;

export const initProducerId = serve({
  api: InitProducerId,
  checks: {
    'WRITE on the transactional id, if there is one': 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
    'TWO_PHASE_COMMIT on the transactional id, if the request enables it':
      'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
    'Without a transactional id: IDEMPOTENT_WRITE on the cluster or WRITE on any topic':
      'CLUSTER_AUTHORIZATION_FAILED',
  },
  handle(request, { apiVersion, session }, services) {
    const { transactionalId, producerId, producerEpoch } = request;
    checkAcls(request, session);
    // An id without an epoch, or the reverse, does not identify a producer.
    if ((producerId === BigInt(NONE)) !== (producerEpoch === NONE)) {
      throw new ApiError(
        Errors.INVALID_REQUEST,
        'The producer id and the producer epoch must be set together.',
      );
    }
    if (transactionalId !== null) return initTransactional(request, apiVersion, services);
    const next = services.producerIds.next();
    return types.isPromise(next) ? next.then(respond) : respond(next);
  },
});

/** Throws an ApiError if the client may not produce. */
function checkAcls({ transactionalId, enable2Pc }: Request, session: Session): void {
  if (transactionalId === null) {
    const isAllowed =
      session.isAllowedOnAny('write', 'topic') || session.isAllowed('idempotentWrite', CLUSTER);
    if (!isAllowed) throw new ApiError(Errors.CLUSTER_AUTHORIZATION_FAILED);
    return;
  }
  const resource = { type: 'transactionalId', name: transactionalId } as const;
  const isAllowed =
    session.isAllowed('write', resource) &&
    (!enable2Pc || session.isAllowed('twoPhaseCommit', resource));
  if (!isAllowed) throw new ApiError(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
}

async function initTransactional(
  request: Request,
  apiVersion: number,
  { transactions, producerIds }: Services,
): Promise<Response> {
  const { transactionalId, producerId, producerEpoch } = request;
  const init: InitRequest = {
    transactionalId: transactionalId ?? '',
    timeoutMs: request.transactionTimeoutMs,
    expected: producerEpoch === NONE ? undefined : { producerId, producerEpoch },
    isTwoPhaseCommit: request.enable2Pc,
    keepsPrepared: request.keepPreparedTxn,
  };
  const send = () =>
    transactions.coordinator.request<ProducerResponse>(init.transactionalId, (ids, ticket, now) =>
      ids.init(init, ticket, now),
    );
  let response = await send();
  // Only a new transactional id, or one whose epochs are exhausted, needs a producer id.
  if (response.errorCode === Errors.COORDINATOR_LOAD_IN_PROGRESS) {
    await producerIds.ready();
    response = await send();
  }
  return {
    ...response,
    errorCode: compatibleError(response.errorCode, apiVersion >= FIRST_WITH_FENCED),
  };
}

const respond = (producer: NewProducer): Response => ({ errorCode: Errors.NONE, ...producer });
