/**
 * ShareFetch 1–2: acknowledges records, and then acquires new ones from all partitions of the
 * member's session (KIP-932). Supports exact record limits (KIP-1206) and renewing (KIP-1222).
 */
import type { RequestOf, ResponseDraft } from '../../../protocol/api';
import type { ShareFetch } from '../../../protocol/apis/share-fetch';
import { ApiError, Errors } from '../../../protocol/errors';
import { NO_BYTES } from '../../../protocol/schema';
import { storageErrorCode } from '../../../replication/partition/reads';
import { sizeOf } from '../../../share/acknowledgements';
import type { ShareRules } from '../../../share/rules';
import type { Handler } from '../../handler';
import { maxItemsOf } from '../../request-budget';
import type { Delivery, LedPartition } from '../../share/led-partition';
import {
  CLOSING_EPOCH,
  OPENING_EPOCH,
  partitionKey,
  type SessionPartition,
  type ShareSession,
  type TopicIdPartition,
} from '../../share/sessions';
import { mapInTurns } from '../../turns';
import { type AcknowledgeResult, byTopic, DeliveryRequest } from './delivery-request';

type Request = RequestOf<typeof ShareFetch>;
type Response = ResponseDraft<typeof ShareFetch>;

const WHOLE_BATCHES = 0;
const RECORD_LIMIT = 1;
/**
 * After records from this many partitions and this time, a response counts as full. The next one
 * gets the others. Smaller responses never depend on how fast or busy the machine is.
 */
const ALWAYS_READ = 16;
const MAX_READ_MS = 5;
/** How long the partitions that are ready wait for those that need the coordinator first. */
const GATHERING_MS = 100;
/** How much longer than it has asked a fetch waits if only the coordinator keeps it waiting. */
const GRACE_MS = 500;

export const shareFetch: Handler<typeof ShareFetch>['handle'] = (request, context, services) => {
  const delivery = new DeliveryRequest(request, context, services);
  const { groupId, memberId, listed } = delivery;
  const { sessions } = services.share.leader;
  const epoch = request.shareSessionEpoch;
  const hasAcknowledgements = listed.some(({ batches }) => batches.length > 0);
  checkOptions(request, hasAcknowledgements);
  const maxSessions = services.settings.get('group.share.max.share.sessions');
  const session =
    epoch === OPENING_EPOCH
      ? sessions.open(groupId, memberId, context, maxSessions)
      : sessions.continue(groupId, memberId, epoch);
  if (session === undefined) return refuseSession(request, delivery);
  return new SessionFetch(request, delivery, session).run(hasAcknowledgements);
};

function checkOptions(request: Request, hasAcknowledgements: boolean): void {
  const invalid = (message: string) => new ApiError(Errors.INVALID_REQUEST, message);
  if (request.isRenewAck) {
    const wrong = (['maxBytes', 'minBytes', 'maxRecords', 'maxWaitMs'] as const)
      .filter((name) => request[name] !== 0)
      .map((name) => `${name} must be set to 0, `);
    if (wrong.length > 0) throw invalid(`${wrong.join('')}if isRenewAck is true.`);
  }
  if (request.shareAcquireMode !== WHOLE_BATCHES && request.shareAcquireMode !== RECORD_LIMIT) {
    throw invalid(`Unknown share acquire mode: ${request.shareAcquireMode}.`);
  }
  if (request.shareSessionEpoch === OPENING_EPOCH && hasAcknowledgements) {
    throw invalid('The request that opens a share session cannot acknowledge records.');
  }
}

/** The error comes after the wait, because clients try again at once. */
function refuseSession({ maxWaitMs }: Request, { context, services }: DeliveryRequest) {
  return new Promise<Response>((_resolve, reject) => {
    const timer = services.clock.setTimer(Math.max(0, maxWaitMs), () => {
      stopListening();
      reject(new ApiError(Errors.SHARE_SESSION_LIMIT_REACHED));
    });
    const stopListening = context.onClosed(() => timer.cancel());
  });
}

/** A partition of the session, and what this request has found there. */
interface Source {
  readonly wanted: SessionPartition;
  /** Undefined if there is an error. */
  led: LedPartition | undefined;
  errorCode: number;
  delivery: Delivery | undefined;
  /** What the share partition calls while the fetch waits. */
  onChanged: (() => void) | undefined;
}

interface PartitionResult extends TopicIdPartition {
  readonly source?: Source;
  acknowledged?: AcknowledgeResult;
}

/**
 * One ShareFetch, from its acknowledgements to its response. It looks for records in three phases:
 *
 * 1. `gathering`: with several partitions, it waits briefly for those that still need the share
 *    coordinator, and acquires nothing. Otherwise the fastest partition would fill each response.
 * 2. `waiting`: it acquires records as soon as there are MinBytes of them, until MaxWaitMs is over.
 * 3. `overdue`: any record will do. It waits a little longer only for the share coordinator.
 */
class SessionFetch {
  #sources: readonly Source[] = [];
  #bytes = 0;
  /** The session has ended, or has a newer fetch. */
  #isEnded = false;
  #stopWaiting: (() => void) | undefined;
  #phase: 'gathering' | 'waiting' | 'overdue' = 'gathering';
  /** Set while it looks at its partitions, because that can make them call `#onChanged`. */
  #isAttempting = false;
  /** The partitions that wait for the coordinator. */
  readonly #preparing = new Set<Source>();
  /** The partitions that it has loaded a second time. */
  readonly #reloaded = new Set<Source>();
  /** When the request arrived, compared with the writes of the share partitions. */
  readonly #tick: number;

  constructor(
    private readonly request: Request,
    private readonly delivery: DeliveryRequest,
    private readonly session: ShareSession,
  ) {
    this.#tick = delivery.services.share.leader.nextTick();
  }

  async run(hasAcknowledgements: boolean): Promise<Response> {
    const { request, delivery, session } = this;
    const { context, services } = delivery;
    const { sessions } = services.share.leader;
    session.endFetch?.();
    session.endFetch = this.#end;
    this.#isEnded = !sessions.isOpen(session);
    // The session may have been opened on another connection.
    const stopListening = context.onClosed(this.#end);
    try {
      // Acknowledging comes first, because it moves the window and can make records available.
      const acknowledging = hasAcknowledgements ? delivery.acknowledge() : [];
      if (request.shareSessionEpoch === CLOSING_EPOCH) {
        return await this.#response(await sessions.closeAfter(session, acknowledging), 0);
      }
      const acknowledged = await acknowledging;
      await this.#updateSession();
      // A client above its quota acquires nothing, so that no record loses an attempt by that.
      const waitMs = services.quotas?.recordShareFetch(context, 0) ?? 0;
      if (waitMs === 0 && !request.isRenewAck) await this.#fetch();
      const throttleTimeMs = services.quotas?.recordShareFetch(context, this.#bytes) ?? 0;
      return await this.#response(acknowledged, throttleTimeMs);
    } finally {
      stopListening();
      if (session.endFetch === this.#end) session.endFetch = undefined;
    }
  }

  readonly #end = (): void => {
    this.#isEnded = true;
    this.#stopWaiting?.();
  };

  async #updateSession(): Promise<void> {
    const { request, session } = this;
    const { listed, services } = this.delivery;
    const { sessions } = services.share.leader;
    const maxPartitions = maxItemsOf(services);
    await mapInTurns(listed, services.clock, (added) => {
      if (!this.#isEnded) sessions.add(session, added, maxPartitions);
    });
    if (request.shareSessionEpoch === OPENING_EPOCH) return;
    const forgotten = request.forgottenTopicsData.flatMap(({ topicId, partitions }) =>
      partitions.map((partition) => ({ topicId, partition })),
    );
    await mapInTurns(forgotten, services.clock, (one) => {
      if (!this.#isEnded) sessions.forget(session, one);
    });
  }

  async #fetch(): Promise<void> {
    const { request } = this;
    const { clock, settings } = this.delivery.services;
    const all = [...this.session.partitions.values()];
    // Each request starts with another partition, so that a full one cannot starve the others.
    const first = request.shareSessionEpoch % Math.max(1, all.length);
    const rotated = first === 0 ? all : all.slice(first).concat(all.slice(0, first));
    this.#sources = await mapInTurns(rotated, clock, (wanted) =>
      this.#open({
        wanted,
        led: undefined,
        errorCode: Errors.NONE,
        delivery: undefined,
        onChanged: undefined,
      }),
    );
    if (this.#isEnded || !this.#wantsRecords) return;
    const maxWaitMs = Math.min(request.maxWaitMs, settings.get('ottla.fetch.max.wait.ms'));
    const untilMs = clock.monotonicMs() + maxWaitMs;
    if (all.length > 1 && !this.#attempt()) await this.#wait(GATHERING_MS);
    this.#phase = 'waiting';
    if (this.#isEnded || this.#attempt()) return;
    const waitMs = untilMs - clock.monotonicMs();
    if (waitMs > 0 && (await this.#wait(waitMs))) return;
    this.#phase = 'overdue';
    if (!this.#isEnded && !this.#attempt()) await this.#wait(GRACE_MS);
  }

  get #wantsRecords(): boolean {
    return this.request.maxRecords > 0 && this.request.maxBytes > 0;
  }

  /** Finds the share partition, or the reason why the member cannot have it. */
  #open(source: Source): Source {
    const { replicas, share } = this.delivery.services;
    const topic = this.delivery.topicOf(source.wanted);
    source.led = undefined;
    if (typeof topic !== 'string') source.errorCode = topic;
    else if (this.#wantsRecords && !this.#isEnded) {
      const partition = replicas.get(topic, source.wanted.partition);
      if (partition?.topicId === source.wanted.topicId) {
        source.led = share.leader.use(this.session, partition);
      }
      if (source.led === undefined) source.errorCode = Errors.NOT_LEADER_OR_FOLLOWER;
    }
    return source;
  }

  /** Resolves with false if the time is over before there is a reason to respond. */
  #wait(waitMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const stop = (isDone: boolean): void => {
        this.#stopWaiting = undefined;
        timer.cancel();
        for (const { led, onChanged } of this.#sources)
          if (onChanged) led?.waiting.delete(onChanged);
        resolve(isDone);
      };
      const timer = this.delivery.services.clock.setTimer(waitMs, () => stop(false));
      this.#stopWaiting = () => stop(true);
      for (const source of this.#sources) this.#watch(source);
    });
  }

  #watch(source: Source): void {
    source.onChanged ??= () => this.#onChanged(source);
    source.led?.waiting.add(source.onChanged);
  }

  /** A session can have thousands of partitions, so it looks at the others only if it may end. */
  #onChanged(source: Source): void {
    // A partition that an attempt closes calls all fetches that wait for it, including this one.
    if (this.#isAttempting || this.#stopWaiting === undefined) return;
    const wasPreparing = this.#preparing.has(source);
    this.#isAttempting = true;
    const bytes = this.#examine(source, 1, this.delivery.rules);
    this.#isAttempting = false;
    const hasSettled = wasPreparing ? this.#preparing.size === 0 : source.led === undefined;
    const hasRecords = bytes > 0 && this.#phase !== 'gathering';
    if ((hasRecords || hasSettled) && this.#attempt()) this.#stopWaiting?.();
  }

  /** Returns how many bytes the partition has, up to `needed`. */
  #examine(source: Source, needed: number, rules: ShareRules): number {
    const bytes = source.led?.availableBytes(this.#tick, needed, rules) ?? 0;
    if (source.led?.closedWith !== undefined) this.#onClosed(source, source.led.closedWith);
    if (source.led?.isPreparing(this.#tick, rules) === true) this.#preparing.add(source);
    else this.#preparing.delete(source);
    return bytes;
  }

  /** Acquires records if there are enough of them. Returns whether the wait is over. */
  #attempt(): boolean {
    const { context, services, rules } = this.delivery;
    const maxBytes = Math.min(
      this.request.maxBytes,
      services.settings.get('fetch.max.bytes'),
      services.quotas?.maxFetchBytes(context) ?? Infinity,
    );
    const isOverdue = this.#phase === 'overdue';
    const needed = isOverdue ? 1 : Math.max(1, Math.min(this.request.minBytes, maxBytes));
    let available = 0;
    let isAnyOpen = false;
    let hasNews = false;
    this.#isAttempting = true;
    for (const source of this.#sources) {
      available += this.#examine(source, needed, rules);
      isAnyOpen ||= source.errorCode === Errors.NONE;
      const { errorCode, wanted } = source;
      hasNews ||= errorCode === Errors.NOT_LEADER_OR_FOLLOWER && errorCode !== wanted.reported;
    }
    const isGathering = this.#phase === 'gathering';
    const hasResult = !isGathering && available >= needed && this.#acquire(maxBytes);
    this.#isAttempting = false;
    const isOver = (isGathering || isOverdue) && this.#preparing.size === 0;
    return hasResult || hasNews || isOver || !isAnyOpen;
  }

  #onClosed(source: Source, errorCode: number): void {
    source.led = undefined;
    // Clients treat errors of coordinators as fatal. The next request loads the state again.
    if (errorCode === Errors.COORDINATOR_NOT_AVAILABLE) return;
    const topic = this.delivery.topicOf(source.wanted);
    source.errorCode = typeof topic === 'string' ? errorCode : topic;
    // If the coordinator refuses each write, loading again and again would block the event loop.
    if (source.errorCode !== Errors.NONE || this.#reloaded.has(source)) return;
    this.#reloaded.add(source);
    this.#open(source);
    if (this.#stopWaiting !== undefined) this.#watch(source);
  }

  /** Returns whether a partition has records or an error. */
  #acquire(maxBytes: number): boolean {
    const { memberId, rules, services } = this.delivery;
    const { batchSize, shareAcquireMode } = this.request;
    const isExact = shareAcquireMode === RECORD_LIMIT;
    const untilMs = services.clock.monotonicMs() + MAX_READ_MS;
    let { maxRecords } = this.request;
    let hasResult = false;
    let partitionsRead = 0;
    for (const source of this.#sources) {
      // The first batch is returned even if it exceeds the limit (KIP-74).
      const atLeastOneBatch = this.#bytes === 0;
      const limit = { tick: this.#tick, maxBytes: maxBytes - this.#bytes, atLeastOneBatch };
      try {
        const wanted = { memberId, maxRecords, isExact, batchSize };
        source.delivery = source.led?.acquire(wanted, limit, rules);
      } catch (error) {
        source.errorCode = storageErrorCode(error);
        hasResult = true;
      }
      if (source.delivery === undefined) continue;
      hasResult = true;
      this.#bytes += source.delivery.records?.length ?? 0;
      for (const range of source.delivery.acquiredRecords) maxRecords -= sizeOf(range);
      if (maxRecords <= 0 || this.#bytes >= maxBytes) break;
      if (++partitionsRead >= ALWAYS_READ && services.clock.monotonicMs() >= untilMs) break;
    }
    return hasResult;
  }

  /** Lists the partitions that are new, or that have records, errors or acknowledgements. */
  async #response(
    acknowledged: readonly AcknowledgeResult[],
    throttleTimeMs: number,
  ): Promise<Response> {
    const { delivery } = this;
    const { clock } = delivery.services;
    const results = new Map<string, PartitionResult>();
    await mapInTurns(this.#sources, clock, (source) => {
      const { wanted, errorCode, led } = source;
      const isNews = wanted.reported !== Errors.NONE && led?.isReady === true;
      if (source.delivery === undefined && errorCode === Errors.NONE && !isNews) return;
      wanted.reported = errorCode;
      const { topicId, partition } = wanted;
      results.set(partitionKey(wanted), { topicId, partition, source });
    });
    await mapInTurns(acknowledged, clock, (one) => {
      const key = partitionKey(one);
      const result = results.get(key) ?? { topicId: one.topicId, partition: one.partition };
      results.set(key, result);
      // If a request names a partition twice, a success must not hide an error.
      if (!result.acknowledged?.errorCode) result.acknowledged = one;
    });
    const responses = await byTopic([...results.values()], clock, (result) =>
      this.#partitionResponse(result),
    );
    return {
      throttleTimeMs,
      errorCode: Errors.NONE,
      acquisitionLockTimeoutMs: delivery.rules.lockDurationMs,
      responses,
      nodeEndpoints: delivery.endpoints.list(),
    };
  }

  #partitionResponse(result: PartitionResult) {
    const { source, acknowledged } = result;
    const errorCode = source?.errorCode ?? Errors.NONE;
    const acknowledgeErrorCode = acknowledged?.errorCode ?? Errors.NONE;
    const records = source?.delivery?.records;
    const topic = source?.led?.partition.topic;
    if (topic !== undefined) {
      this.delivery.services.activity.onFetched(topic, errorCode, records?.length ?? 0, false);
    }
    return {
      partitionIndex: result.partition,
      errorCode,
      acknowledgeErrorCode,
      acknowledgeErrorMessage: acknowledged?.errorMessage ?? null,
      currentLeader: this.delivery.currentLeader(result, errorCode, acknowledgeErrorCode),
      records: records ?? NO_BYTES,
      acquiredRecords: source?.delivery?.acquiredRecords ?? [],
    };
  }
}
