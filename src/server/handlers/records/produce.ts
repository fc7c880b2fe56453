/**
 * Produce 0–13: appends one record batch to each partition (KIP-98, KIP-467, KIP-516, KIP-951).
 * ApiVersions reports version 0 on, because librdkafka would otherwise not compress. Versions 0 to
 * 2 contain message sets, which the validation converts to a batch.
 */
import { types } from 'node:util';
import type { Offset, Uuid } from '../../../base/ids';
import { isInternalTopic } from '../../../base/ids';
import { MAX_INT64 } from '../../../base/int64';
import { SerialQueue } from '../../../base/serial-queue';
import { isPromise } from '../../../base/when-ready';
import type { RequestOf, ResponseDraft } from '../../../protocol/api';
import { Produce } from '../../../protocol/apis/produce';
import { keepRecords } from '../../../protocol/buffer-pool';
import { ApiError, Errors, errorName } from '../../../protocol/errors';
import { BATCH_OVERHEAD, isTransactional, magic } from '../../../protocol/records/batch';
import { freeBuffer } from '../../../protocol/records/compression/garbage';
import {
  checkFraming,
  type RejectedBatch,
  receiveOffloaded,
  type ValidationOutcome,
  validateAppend,
  validateAppendTask,
} from '../../../protocol/records/validate';
import { MAX_RECORD_ERRORS } from '../../../protocol/records/walk';
import { NO_BYTES } from '../../../protocol/schema';
import type { Partition } from '../../../replication/partition/partition';
import { Change } from '../../../replication/purgatory';
import type { AppendOptions } from '../../../storage/log/log';
import { CloseConnection } from '../../close-connection';
import type { RequestContext } from '../../context';
import { type HandlerResult, serve } from '../../handler';
import type { Services } from '../../services';
import type { Session } from '../../session';
import { mapInTurns } from '../../turns';
import {
  type Verification,
  type Verifications,
  verifyTransaction,
} from '../transactions/transaction-verification';
import { currentLeader, NodeEndpoints, resolveLeaderServices } from './current-leader';
import { MemoryCheck } from './memory-check';

type Request = RequestOf<typeof Produce>;
type Response = ResponseDraft<typeof Produce>;
type PartitionResponse = Response['responses'][number]['partitionResponses'][number];
type Endpoints = ReturnType<NodeEndpoints['list']>;

/** Values of `acks`. */
const ALL = -1;
const NONE = 0;
const LEADER = 1;

interface ProducedRecords {
  /** Undefined if no topic has the id in the request. */
  readonly topic: string | undefined;
  /** Undefined if the request names topics, which it does up to version 12. */
  readonly topicId: Uuid | undefined;
  readonly index: number;
  /** The client may write to the topic. */
  readonly isAllowed: boolean;
  /** Part of the request's buffer. It must be copied if it is used after `handle` has returned. */
  records: Buffer;
  /** Undefined if `records` is one complete record batch. */
  readonly framingError: RejectedBatch | undefined;
}

/** What all partitions of a request share. */
interface AppendRules {
  readonly isAllAcks: boolean;
  /** Each partition's share of the invalid records that one response lists. */
  readonly maxRecordErrors: number;
  /** Created with the first batch that another thread validates. */
  offloaded: { readonly tasks: SerialQueue; readonly partitions: Set<Partition> } | undefined;
  /** Undefined if the logs are on disk. */
  readonly memoryCheck: MemoryCheck | undefined;
}

export const produce = serve({
  api: Produce,
  advertised: [0, 13],
  checks: {
    'WRITE on the topic': 'TOPIC_AUTHORIZATION_FAILED for the topic',
    'WRITE on the transactional id, if the records belong to a transaction':
      'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
  },
  handle(request, context, services): HandlerResult<Response> {
    const { apiVersion, session } = context;
    const { acks, transactionalId } = request;
    if (acks !== ALL && acks !== NONE && acks !== LEADER) {
      return Produce.errorResponse(request, Errors.INVALID_REQUIRED_ACKS, apiVersion);
    }
    const partitions = partitionsOf(request, context, services);
    if (partitions.some(isMarkedTransactional) && !isIdAllowed(transactionalId, session)) {
      const errorCode = Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
      if (acks === NONE) throw closeConnection(errorName(errorCode));
      return Produce.errorResponse(request, errorCode, apiVersion);
    }
    if (transactionalId === null) {
      return appendAll(partitions, undefined, request, context, services);
    }
    const allowed = partitions.filter(({ isAllowed }) => isAllowed);
    const verify = () => verifyTransaction(transactionalId, allowed, apiVersion, services);
    const verifications = acks === NONE ? closeOnApiError(verify) : verify();
    return types.isPromise(verifications)
      ? verifications.then((all) => appendAll(partitions, all, request, context, services))
      : appendAll(partitions, verifications, request, context, services);
  },
});

const isIdAllowed = (name: string | null, session: Session): boolean =>
  name !== null && session.isAllowed('write', { type: 'transactionalId', name });

function partitionsOf(
  { topicData }: Request,
  { apiVersion, session }: RequestContext,
  services: Services,
): readonly ProducedRecords[] {
  const usesIds = apiVersion >= 13;
  let count = 0;
  for (const { partitionData } of topicData) count += partitionData.length;
  const partitions = new Array<ProducedRecords>(count);
  let next = 0;
  for (const { name, topicId, partitionData } of topicData) {
    const topic = usesIds ? services.image().topicById(topicId)?.name : name;
    const isAllowed =
      topic !== undefined && session.isAllowed('write', { type: 'topic', name: topic });
    for (const { index, records: bytes } of partitionData) {
      const records = bytes ?? NO_BYTES;
      const framingError = checkFraming(records, apiVersion);
      const id = usesIds ? topicId : undefined;
      partitions[next++] = { topic, topicId: id, index, isAllowed, records, framingError };
    }
  }
  return partitions;
}

const isMarkedTransactional = ({ records }: ProducedRecords): boolean =>
  records.length >= BATCH_OVERHEAD && magic(records, 0) === 2 && isTransactional(records, 0);

/**
 * Appends the records to all partitions. Only a request that takes several turns, or a long
 * validation on another thread, needs a promise.
 */
function appendAll(
  partitions: readonly ProducedRecords[],
  verifications: Verifications | undefined,
  request: Request,
  context: RequestContext,
  services: Services,
): HandlerResult<Response> {
  const { memory } = services.disk;
  const rules: AppendRules = {
    isAllAcks: request.acks === ALL,
    maxRecordErrors: Math.ceil(MAX_RECORD_ERRORS / partitions.length),
    offloaded: undefined,
    memoryCheck: memory && new MemoryCheck(memory, partitions, services),
  };
  const results = mapInTurns(
    partitions,
    services.clock,
    (produced) => append(produced, verifications?.get(produced), rules, context, services),
    keep,
  );
  if (!isPromise(results)) return respond(results, request, context, services);
  return results.then((all) => respond(all, request, context, services));
}

function keep(produced: ProducedRecords): void {
  produced.records = keepRecords(produced.records);
}

class AppendResult {
  #errorCode: number;

  constructor(
    readonly topic: string,
    private readonly draft: PartitionResponse,
    /** The partition and the last offset, if records were appended. */
    readonly appended?: { readonly partition: Partition; readonly lastOffset: Offset },
    /** Where to find the new leader (KIP-951). */
    readonly endpoints: Endpoints = [],
  ) {
    this.#errorCode = draft.errorCode;
  }

  /** Whether the records are as durable as `acks` requires, or an error has prevented it. */
  isAcknowledged(acks: number, services: Services): boolean {
    if (this.appended === undefined) return true;
    const { partition, lastOffset } = this.appended;
    const errorCode =
      acks === ALL ? partition.allAcksResult(lastOffset) : partition.leaderAckResult(lastOffset);
    if (errorCode === undefined) return false;
    if (errorCode === Errors.NONE) return true;
    // A partition that was removed is offline, so it reports an error.
    const { replicas } = resolveLeaderServices(services, partition.topic, partition.index);
    this.#errorCode = replicas.errorAfterWait(partition, errorCode);
    return true;
  }

  timeOut(): void {
    this.#errorCode = Errors.REQUEST_TIMED_OUT;
  }

  get response(): PartitionResponse {
    const errorCode = this.#errorCode;
    return errorCode === this.draft.errorCode ? this.draft : { ...this.draft, errorCode };
  }
}

/** Appends or copies the records before it returns. */
function append(
  { topic, topicId, index, isAllowed, records, framingError }: ProducedRecords,
  verification: Verification | undefined,
  rules: AppendRules,
  context: RequestContext,
  requestServices: Services,
): AppendResult | Promise<AppendResult> {
  if (topic === undefined) return failed('', index, Errors.UNKNOWN_TOPIC_ID);
  if (!isAllowed) return failed(topic, index, Errors.TOPIC_AUTHORIZATION_FAILED);
  const services = resolveLeaderServices(requestServices, topic, index);
  const { replicas } = services;
  const partition = replicas.get(topic, index);
  const missing =
    partition === undefined ? replicas.missingPartitionError(topic, index) : Errors.NONE;
  if (missing === Errors.UNKNOWN_TOPIC_OR_PARTITION) return failed(topic, index, missing);
  if (framingError !== undefined) {
    const { errorCode, message } = framingError;
    return failed(topic, index, errorCode, errorCode === Errors.CORRUPT_MESSAGE ? message : null);
  }
  if (isInternalTopic(topic)) return failed(topic, index, Errors.INVALID_TOPIC_EXCEPTION);
  if (partition === undefined) {
    countRejection(topic, missing, services);
    return failedWithLeader(topic, index, missing, context, services);
  }
  if (topicId !== undefined && partition.topicId !== topicId) {
    return failed(topic, index, Errors.UNKNOWN_TOPIC_ID);
  }
  const errorCode = partition.checkAppend(rules.isAllAcks);
  if (errorCode !== Errors.NONE) {
    countRejection(topic, errorCode, services);
    return failedWithLeader(topic, index, errorCode, context, services);
  }
  if (verification?.kind === 'rejected') {
    const { errorCode: code, message } = verification;
    return message === null
      ? failedWithLeader(topic, index, code, context, services)
      : failed(topic, index, code, message);
  }
  const settings = validationSettings(partition, services);
  const nowMs = services.clock.wallMs();
  // If a request repeats a partition, a small batch must not overtake a large one.
  if (!rules.offloaded?.partitions.has(partition)) {
    const outcome = validateAppend(records, settings, nowMs);
    if (outcome.outcome !== 'offload') {
      return appendValidated(partition, outcome, verification, rules, context, services);
    }
  }
  // Any number of copies can wait for a thread, so they count against the memory limit.
  const { memoryCheck } = rules;
  if (memoryCheck?.accepts(partition, records, context) === false) {
    return failedAtMemoryLimit(partition, memoryCheck, context, services);
  }
  rules.offloaded ??= { tasks: new SerialQueue(), partitions: new Set() };
  rules.offloaded.partitions.add(partition);
  const input = { records: new Uint8Array(records), settings, nowMs };
  const releaseCopy = memoryCheck?.countCopy(records.length);
  const appending = rules.offloaded.tasks.run(async () => {
    const outcome = await services.offload.run(validateAppendTask, input);
    // The append counts the batch again.
    releaseCopy?.();
    const received = receiveOffloaded(outcome, services.clock.wallMs());
    const result = appendValidated(partition, received, verification, rules, context, services);
    if (received.outcome === 'accepted') freeBuffer(received.batch);
    return result;
  });
  // After a failed task, the queue runs no further ones.
  return appending.finally(releaseCopy);
}

/** After `advanceTime`, the timestamps of clients are behind by that much, but not too old. */
function validationSettings({ settings: { validation } }: Partition, { clock }: Services) {
  const aheadMs = clock.shift?.aheadMs ?? 0;
  if (aheadMs === 0) return validation;
  const limit = validation.timestampBeforeMaxMs + BigInt(aheadMs);
  return { ...validation, timestampBeforeMaxMs: limit < MAX_INT64 ? limit : MAX_INT64 };
}

function appendValidated(
  partition: Partition,
  validated: ValidationOutcome,
  options: AppendOptions | undefined,
  rules: AppendRules,
  context: RequestContext,
  services: Services,
): AppendResult {
  const { topic, index } = partition;
  if (validated.outcome === 'rejected') {
    countRejection(topic, validated.errorCode, services);
    const { message: reason, fix, errorCode, recordErrors } = validated;
    const why = recordErrors[0]?.message ?? reason;
    services.observer?.onInvalidBatch(context.session, errorCode, why);
    if (fix !== undefined) {
      // The response does not include the reason.
      const { session, clientId } = context;
      const fields = { ...session.logFields, clientId, topic, reason, fix };
      const isCodecMissing = errorCode === Errors.UNSUPPORTED_COMPRESSION_TYPE;
      const event = isCodecMissing ? 'a codec is not available' : 'records are too large';
      services.logger.warnOncePerMinute(event, fields, `${topic} ${fix}`);
    }
    return invalid(partition, validated, rules);
  }
  if (rules.memoryCheck?.accepts(partition, validated.batch, context) === false) {
    return failedAtMemoryLimit(partition, rules.memoryCheck, context, services);
  }
  const outcome =
    services.interceptor?.append(partition, validated.batch, rules.isAllAcks) ??
    partition.appendAsLeader(validated.batch, rules.isAllAcks, options);
  const logStartOffset = partition.startOffset;
  if (outcome.kind === 'rejected') {
    const { errorCode } = outcome;
    countRejection(topic, errorCode, services);
    if (WITHOUT_LOG_START.has(errorCode)) {
      return failedWithLeader(topic, index, errorCode, context, services);
    }
    const response = { index, errorCode, baseOffset: -1, logStartOffset, recordErrors: [] };
    return new AppendResult(topic, response);
  }
  services.counters.onAppended(topic, validated.batch);
  services.observer?.onAppended(context, topic, validated.batch);
  const { baseOffset, lastOffset, logAppendTimeMs } = outcome;
  const response = {
    index,
    errorCode: Errors.NONE,
    baseOffset,
    // For a duplicate batch this is the timestamp that the producer chose. It can be any int64.
    logAppendTimeMs: Math.min(
      Math.max(logAppendTimeMs, Number.MIN_SAFE_INTEGER),
      Number.MAX_SAFE_INTEGER,
    ),
    logStartOffset,
    recordErrors: NO_RECORD_ERRORS,
  };
  return new AppendResult(topic, response, { partition, lastOffset });
}

const NO_RECORD_ERRORS: readonly never[] = [];

/** Kafka responds to these errors without the log start offset. */
const WITHOUT_LOG_START: ReadonlySet<number> = new Set([
  Errors.UNKNOWN_TOPIC_OR_PARTITION,
  Errors.NOT_LEADER_OR_FOLLOWER,
  Errors.MESSAGE_TOO_LARGE,
  Errors.RECORD_LIST_TOO_LARGE,
  Errors.CORRUPT_MESSAGE,
  Errors.KAFKA_STORAGE_ERROR,
  Errors.UNKNOWN_TOPIC_ID,
]);

/** The same errors are routine for Kafka: its metrics do not count them as failures. */
function countRejection(topic: string, errorCode: number, { counters }: Services): void {
  counters.onProduceRejected(topic, !WITHOUT_LOG_START.has(errorCode));
}

function invalid(partition: Partition, rejected: RejectedBatch, rules: AppendRules): AppendResult {
  const { errorCode, recordErrors, message } = rejected;
  const { topic, index } = partition;
  if (WITHOUT_LOG_START.has(errorCode)) return failed(topic, index, errorCode);
  return new AppendResult(topic, {
    index,
    errorCode,
    baseOffset: -1,
    logStartOffset: partition.startOffset,
    recordErrors: recordErrors.slice(0, rules.maxRecordErrors).map((error) => ({
      batchIndex: error.batchIndex,
      batchIndexErrorMessage: error.message,
    })),
    errorMessage: recordErrors.length > 0 ? message : null,
  });
}

const failed = (
  topic: string,
  index: number,
  errorCode: number,
  errorMessage: string | null = null,
): AppendResult =>
  new AppendResult(topic, {
    index,
    errorCode,
    errorMessage,
    baseOffset: -1,
    recordErrors: NO_RECORD_ERRORS,
  });

function failedAtMemoryLimit(
  { topic, index }: Partition,
  { account }: MemoryCheck,
  { session }: RequestContext,
  services: Services,
): AppendResult {
  account.reportRejection();
  countRejection(topic, Errors.POLICY_VIOLATION, services);
  services.observer?.onInvalidBatch(session, Errors.POLICY_VIOLATION, account.limitMessage);
  return failed(topic, index, Errors.POLICY_VIOLATION, account.limitMessage);
}

/** Includes the current leader if the producer sent its records to another broker (KIP-951). */
function failedWithLeader(
  topic: string,
  index: number,
  errorCode: number,
  context: RequestContext,
  services: Services,
): AppendResult {
  if (errorCode !== Errors.NOT_LEADER_OR_FOLLOWER || context.apiVersion < 10) {
    return failed(topic, index, errorCode);
  }
  const leader = currentLeader(services, topic, index);
  const endpoints = new NodeEndpoints(services, context);
  endpoints.add(leader.leaderId);
  const response = {
    index,
    errorCode,
    baseOffset: -1,
    recordErrors: NO_RECORD_ERRORS,
    currentLeader: leader,
  };
  return new AppendResult(topic, response, undefined, endpoints.list());
}

/** Kafka ignores the timeout of a request with `acks=1`, so clients may send a tiny one. */
const FLUSH_TIMEOUT_MS = 30_000;

/** The response waits for the in-sync replicas (`acks=all`) and for fsync (`flush.messages=1`). */
function respond(
  results: readonly AppendResult[],
  request: Request,
  context: RequestContext,
  services: Services,
): HandlerResult<Response> {
  if (request.acks === NONE) {
    closeOnFailure(results, context, services);
    return undefined;
  }
  const pending = results.filter((result) => !result.isAcknowledged(request.acks, services));
  if (pending.length === 0) return responseOf(results, request);
  return respondLater(results, pending, request, context, services);
}

function respondLater(
  results: readonly AppendResult[],
  pending: readonly AppendResult[],
  request: Request,
  context: RequestContext,
  services: Services,
): Promise<Response> {
  context.allowNextRequest();
  return new Promise((resolve) => {
    const timeoutMs = Math.max(request.timeoutMs, request.acks === ALL ? 0 : FLUSH_TIMEOUT_MS);
    const operation = services.purgatory.newOperation(pending.length, timeoutMs, () => {
      removeCloseCallback();
      for (const result of pending)
        if (!result.isAcknowledged(request.acks, services)) result.timeOut();
      resolve(responseOf(results, request));
    });
    const removeCloseCallback = context.onClosed(() => operation.cancel());
    for (const result of pending) {
      if (result.appended === undefined) continue;
      const { watchers } = result.appended.partition;
      const changes = Change.highWatermark | Change.flushed | Change.role;
      operation.watch(watchers, changes, () =>
        result.isAcknowledged(request.acks, services) ? 1 : 0,
      );
    }
    operation.start();
  });
}

function responseOf(results: readonly AppendResult[], { topicData }: Request): Response {
  let next = 0;
  return {
    responses: topicData.map(({ name, topicId, partitionData }) => ({
      name,
      topicId,
      partitionResponses: partitionData.map(() => (results[next++] as AppendResult).response),
    })),
    nodeEndpoints: nodeEndpoints(results),
  };
}

/** Each broker once. */
function nodeEndpoints(results: readonly AppendResult[]): Endpoints {
  if (results.every(({ endpoints }) => endpoints.length === 0)) return NO_ENDPOINTS;
  const all = results.flatMap(({ endpoints }) => endpoints);
  return [...new Map(all.map((endpoint) => [endpoint.nodeId, endpoint])).values()];
}

const NO_ENDPOINTS: Endpoints = [];

/** A producer with `acks=0` gets no response. Only a disconnect makes it refresh its metadata. */
function closeOnFailure(
  results: readonly AppendResult[],
  { session }: RequestContext,
  { observer }: Services,
): void {
  const failed = results.find(({ response }) => response.errorCode !== Errors.NONE);
  if (failed === undefined) return;
  const { topic, response } = failed;
  observer?.onUnacknowledgedFailure(session, topic, response.errorCode);
  throw closeConnection(`${topic}-${response.index}: ${errorName(response.errorCode)}`);
}

function closeOnApiError<T>(run: () => T): T {
  try {
    return run();
  } catch (error) {
    throw error instanceof ApiError ? closeConnection(errorName(error.code)) : error;
  }
}

const closeConnection = (errors: string): CloseConnection =>
  new CloseConnection(`a produce request with acks=0 failed (${errors})`, {
    kind: 'unacknowledged',
  });
