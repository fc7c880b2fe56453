/**
 * TxnOffsetCommit 0–6: stores a group's offsets in a transaction. They become visible with the
 * commit (KIP-98). Version 3 adds the group member (KIP-447), version 5 adds the partition to the
 * transaction automatically (KIP-890), and version 6 uses topic ids.
 */
import { OFFSETS_TOPIC } from '../../../base/ids';
import { type CommitResponse, NO_RETENTION } from '../../../group/offsets';
import type { RequestOf } from '../../../protocol/api';
import { TxnOffsetCommit } from '../../../protocol/apis/txn-offset-commit';
import { type ErrorCode, Errors, errorCodeOf } from '../../../protocol/errors';
import type { Producer } from '../../../state-machine/machine';
import type { VerificationGuard } from '../../../storage/log/log';
import type { RequestContext } from '../../context';
import { serve } from '../../handler';
import type { Services } from '../../services';
import { callerOf } from '../groups/caller';
import { ExistingPartitions } from '../groups/existing-partitions';
import { checkError, checkModeFor, type TransactionSupport } from './transaction-verification';

type Request = RequestOf<typeof TxnOffsetCommit>;

const FIRST_WITH_IDS = 6;
/**
 * Brokers used to accept offsets of a producer that has no transaction. These offsets can never be
 * committed, so for older clients the response is a success, but nothing is written.
 */
const FIRST_WITH_UNKNOWN_PRODUCER = 3;
/** Older producers crash if they get COORDINATOR_LOAD_IN_PROGRESS (KAFKA-7296). */
const FIRST_WITH_LOADING = 2;

export const txnOffsetCommit = serve({
  api: TxnOffsetCommit,
  requires: { transactionalId: 'write', group: 'read' },
  checks: { 'READ on the topic': 'TOPIC_AUTHORIZATION_FAILED for the topic' },
  async handle(request, context, services) {
    const { apiVersion } = context;
    const known = new ExistingPartitions(
      request.topics,
      services.image(),
      apiVersion >= FIRST_WITH_IDS,
      context.session,
    );
    if (known.topics.length === 0) return { topics: known.respond([]) };
    const valid: Request = { ...request, topics: known.topics };
    const checked = await check(valid, apiVersion, services);
    const isIgnored =
      checked === Errors.INVALID_PRODUCER_ID_MAPPING &&
      apiVersion < FIRST_WITH_UNKNOWN_PRODUCER &&
      services.settings.isLenient('offsets-without-transaction');
    const topics =
      typeof checked === 'number'
        ? errorResponse(valid, isIgnored ? Errors.NONE : checked, apiVersion)
        : await commit(valid, checked.verification, context, services);
    return { topics: known.respond(topics) };
  },
});

interface Checked {
  /** Checked when the offsets are appended; undefined if no verification is necessary. */
  readonly verification: VerificationGuard | 'open' | undefined;
}

/** Returns whether the group's partition is in the transaction. Adds it first if requested. */
async function check(
  request: Request,
  apiVersion: number,
  services: Services,
): Promise<Checked | ErrorCode> {
  const { groupId, transactionalId, producerEpoch } = request;
  if (groupId === '') return Errors.INVALID_GROUP_ID;
  if (request.producerId < 0n || request.producerId > MAX_PRODUCER_ID) {
    return Errors.INVALID_PRODUCER_ID_MAPPING;
  }
  const producerId = Number(request.producerId);
  const support = supportOf(apiVersion);
  const supportsEpochBump = support === 'adds-implicitly';
  const isOff = !services.settings.get('transaction.partition.verification.enable');
  if (isOff && !supportsEpochBump) {
    // For a producer that is new in this partition, nothing else checks the epoch.
    return producerEpoch < 0 ? Errors.INVALID_PRODUCER_EPOCH : { verification: undefined };
  }
  const index = services.groups.partitionFor(groupId) ?? -1;
  const begun = services.replicas
    .get(OFFSETS_TOPIC, index)
    ?.beginVerification({ producerId, producerEpoch, baseSequence: -1, supportsEpochBump });
  if (begun === undefined) return Errors.NOT_COORDINATOR;
  // A marker may be written while the append waits, so the append checks this again.
  if (begun === 'open') return { verification: isOff ? undefined : begun };
  if ('kind' in begun) return asCoordinator(begun.errorCode);
  const { verifier: checks } = services.transactions;
  const producer = { transactionalId, producerId, producerEpoch };
  const place = { topic: OFFSETS_TOPIC, partition: index };
  const [code = Errors.NONE] = await checks.addOrVerify(checkModeFor(support), producer, [place]);
  if (code === Errors.NONE) return { verification: isOff ? undefined : begun };
  // The transaction coordinator could not be reached. The client retries with this broker.
  if (code === Errors.NETWORK_EXCEPTION) return Errors.COORDINATOR_LOAD_IN_PROGRESS;
  return checkError(code, support);
}

/** Converts an error code of a partition to one that clients expect from a coordinator. */
const asCoordinator = (errorCode: number): ErrorCode =>
  errorCode === Errors.INVALID_PRODUCER_EPOCH ? errorCode : Errors.NOT_COORDINATOR;

const MAX_PRODUCER_ID = BigInt(Number.MAX_SAFE_INTEGER);

function supportOf(apiVersion: number): TransactionSupport {
  if (apiVersion >= 5) return 'adds-implicitly';
  return apiVersion >= 4 ? 'abortable' : 'old';
}

async function commit(
  request: Request,
  verification: Checked['verification'],
  context: RequestContext,
  { groups }: Services,
): Promise<CommitResponse['topics']> {
  const { groupId, producerEpoch } = request;
  const producer: Producer = {
    producerId: Number(request.producerId),
    producerEpoch,
    verification,
  };
  const valid = { ...request, retentionTimeMs: NO_RETENTION };
  try {
    const response = await groups.request<CommitResponse>(groupId, (all, ticket, now) =>
      all.commitOffsets(valid, callerOf(context), ticket, now, producer),
    );
    return response.topics;
  } catch (error) {
    return errorResponse(request, errorCodeOf(error), context.apiVersion);
  }
}

function errorResponse(
  request: Request,
  errorCode: ErrorCode,
  apiVersion: number,
): CommitResponse['topics'] {
  const isTooNew =
    errorCode === Errors.COORDINATOR_LOAD_IN_PROGRESS && apiVersion < FIRST_WITH_LOADING;
  const code = isTooNew ? Errors.COORDINATOR_NOT_AVAILABLE : errorCode;
  return TxnOffsetCommit.errorResponse(request, code, apiVersion).topics;
}
