/**
 * The part of a ShareFetch that waits for records and acquires them. It has three phases:
 *
 * 1. `gathering`: with several partitions, it waits briefly for those that still need the share
 *    coordinator, and acquires nothing. Otherwise the fastest partition would fill each response.
 * 2. `waiting`: it acquires records as soon as there are MinBytes of them, until MaxWaitMs is over.
 * 3. `overdue`: it accepts any record. It waits a little longer only for the share coordinator.
 */
import type { RequestOf } from '../../../protocol/api';
import type { ShareFetch } from '../../../protocol/apis/share-fetch';
import { Errors } from '../../../protocol/errors';
import { sizeOf } from '../../../share/acknowledgements';
import type { ShareRules } from '../../../share/rules';
import type { ByteLimits } from '../../share/leader-share-partition';
import type { ShareSession } from '../../share/sessions';
import { CONFIRMED_FOR_MS } from '../../share/state-store';
import { mapInTurns } from '../../turns';
import type { DeliveryRequest } from './delivery-request';
import { FetchedPartition } from './fetched-partition';

export const ACQUIRE_MODES = { wholeBatches: 0, recordLimit: 1 } as const;

/**
 * A response is full when it has records from ALWAYS_READ partitions and reading has taken
 * MAX_READ_MS. The next one gets the other partitions. So a response with fewer partitions never
 * depends on how fast or busy the machine is.
 */
const ALWAYS_READ = 16;
const MAX_READ_MS = 5;
/** How long the partitions that are ready wait for those that need the coordinator first. */
const GATHERING_MS = 100;
/** How long a fetch may exceed MaxWaitMs if it waits only for the coordinator. */
const GRACE_MS = 500;
const ANY_RECORD: ByteLimits = { minBytes: 1, maxBytes: 1 };

export class DelayedShareFetch {
  /** All partitions of the session with their results. Empty unless `run` was called. */
  partitions: readonly FetchedPartition[] = [];
  /** The size of the acquired batches. */
  bytes = 0;

  #phase: 'gathering' | 'waiting' | 'overdue' = 'gathering';
  #isCancelled = false;
  /** The last attempt found records, but fewer than MinBytes. */
  #hasTooFew = false;
  /** Set while it waits. */
  #stopWaiting: (() => void) | undefined;
  /** Set while it checks its partitions, because that can make them call `#onChanged`. */
  #isChecking = false;
  /** The partitions that wait for the coordinator. */
  readonly #preparing = new Set<FetchedPartition>();
  /** When the request arrived, compared with the writes of the share partitions. */
  readonly #tick: number;

  /** Create it before the request's acknowledgements are written, so that their write counts. */
  constructor(
    private readonly request: RequestOf<typeof ShareFetch>,
    private readonly delivery: DeliveryRequest,
    private readonly session: ShareSession,
  ) {
    this.#tick = delivery.services.share.leader.nextTick();
  }

  get isCancelled(): boolean {
    return this.#isCancelled;
  }

  /** The session or the connection has ended, or there is a newer fetch. Nothing is acquired. */
  readonly cancel = (): void => {
    this.#isCancelled = true;
    this.#stopWaiting?.();
  };

  async run(): Promise<void> {
    const { request } = this;
    const { clock, settings } = this.delivery.services;
    const wantsRecords = request.maxRecords > 0 && request.maxBytes > 0;
    this.partitions = await mapInTurns(this.#rotatedPartitions(), clock, (inSession) => {
      const partition = new FetchedPartition(inSession, this.session, this.delivery);
      if (wantsRecords && !this.#isCancelled) partition.open();
      else partition.checkTopic();
      return partition;
    });
    if (!wantsRecords) return;
    const startMs = clock.monotonicMs();
    const idleWaitMs = Math.min(request.maxWaitMs, settings.get('ottla.fetch.max.wait.ms'));

    // If all partitions must be loaded, the first one does not wait for the others, as in Kafka.
    // Otherwise the first member of a new group could take a whole backlog before a second joins.
    const isAnyLoaded = this.partitions.some(
      ({ sharePartition }) => sharePartition?.records !== undefined,
    );
    if (this.partitions.length > 1 && isAnyLoaded && !this.#attempt()) {
      await this.#wait(GATHERING_MS);
    }

    this.#phase = 'waiting';
    if (this.#attempt() || (await this.#waitForRecords(startMs + idleWaitMs))) return;
    const waitsLonger = this.#hasTooFew && idleWaitMs < request.maxWaitMs;
    if (waitsLonger && (await this.#waitForRecords(startMs + request.maxWaitMs))) return;

    this.#phase = 'overdue';
    if (!this.#attempt()) await this.#wait(GRACE_MS);
  }

  /**
   * Resolves with false on timeout. An offset reset can make records available, and a
   * share coordinator on another broker does not report it. So a fetch that finds nothing queries
   * the coordinator.
   */
  async #waitForRecords(untilMs: number): Promise<boolean> {
    const { clock, share } = this.delivery.services;
    for (let since = this.#tick; ; since = share.leader.nextTick()) {
      const leftMs = untilMs - clock.monotonicMs();
      if (leftMs > 0 && (await this.#wait(Math.min(leftMs, CONFIRMED_FOR_MS)))) return true;
      await mapInTurns(this.partitions, clock, ({ sharePartition }) =>
        sharePartition?.confirmSince(since),
      );
      if (leftMs <= CONFIRMED_FOR_MS) return false;
      if (this.#attempt()) return true;
    }
  }

  /** Each request starts with another partition, so that a full one cannot starve the others. */
  #rotatedPartitions() {
    const all = [...this.session.partitions.values()];
    const first = this.request.shareSessionEpoch % Math.max(1, all.length);
    return first === 0 ? all : all.slice(first).concat(all.slice(0, first));
  }

  /** Resolves with true when an attempt ends the phase, and with false on timeout. */
  #wait(waitMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const stop = (isDone: boolean): void => {
        this.#stopWaiting = undefined;
        timer.cancel();
        for (const partition of this.partitions) partition.stopWatching();
        resolve(isDone);
      };
      const timer = this.delivery.services.clock.setTimer(waitMs, () => stop(false));
      this.#stopWaiting = () => stop(true);
      for (const partition of this.partitions) partition.watch(() => this.#onChanged(partition));
    });
  }

  /** A session can have thousands of partitions, so check the others only if the wait may end. */
  #onChanged(partition: FetchedPartition): void {
    // A partition that an attempt closes calls all fetches that wait for it, including this one.
    if (this.#isChecking || this.#stopWaiting === undefined) return;
    const wasPreparing = this.#preparing.has(partition);
    this.#isChecking = true;
    const bytes = this.#check(partition, ANY_RECORD, this.delivery.rules);
    this.#isChecking = false;
    const hasSettled = wasPreparing
      ? this.#preparing.size === 0
      : partition.sharePartition === undefined;
    const hasRecords = bytes > 0 && this.#phase !== 'gathering';
    if ((hasRecords || hasSettled) && this.#attempt()) this.#stopWaiting?.();
  }

  /** Acquires records if there are enough of them. Returns whether the phase is over. */
  #attempt(): boolean {
    if (this.#isCancelled) return true;
    const { partitions, request } = this;
    const { context, services, rules } = this.delivery;
    const maxBytes = Math.min(
      request.maxBytes,
      services.settings.get('fetch.max.bytes'),
      services.quotas?.maxFetchBytes(context) ?? Infinity,
    );
    const minBytes =
      this.#phase === 'overdue' ? 1 : Math.max(1, Math.min(request.minBytes, maxBytes));
    // As in Kafka, each partition that can deliver records has an equal part of MaxBytes.
    const parts =
      minBytes > 1
        ? partitions.filter(({ sharePartition }) => sharePartition?.hasRoom(rules)).length
        : 1;
    const limits = { minBytes, maxBytes: Math.ceil(maxBytes / Math.max(1, parts)) };
    this.#isChecking = true;
    let available = 0;
    for (const partition of partitions) available += this.#check(partition, limits, rules);
    this.#hasTooFew = available > 0 && available < minBytes;
    const mayAcquire = this.#phase !== 'gathering' && available >= minBytes;
    const hasResult = mayAcquire && this.#acquire(maxBytes, rules);
    this.#isChecking = false;
    if (hasResult || partitions.some(({ hasLostLeader }) => hasLostLeader)) return true;
    if (partitions.every(({ errorCode }) => errorCode !== Errors.NONE)) return true;
    // The other two phases wait only for the coordinator.
    return this.#phase !== 'waiting' && this.#preparing.size === 0;
  }

  /** Returns how many bytes the partition has, and records whether it is preparing. */
  #check(partition: FetchedPartition, limits: ByteLimits, rules: ShareRules): number {
    const bytes = partition.availableBytes(this.#tick, limits, rules);
    if (partition.sharePartition?.isPreparing(this.#tick, rules) === true)
      this.#preparing.add(partition);
    else this.#preparing.delete(partition);
    return bytes;
  }

  /** Returns whether a partition has records or an error. */
  #acquire(maxBytes: number, rules: ShareRules): boolean {
    const { memberId, services } = this.delivery;
    const { batchSize, shareAcquireMode } = this.request;
    const isExact = shareAcquireMode === ACQUIRE_MODES.recordLimit;
    const untilMs = services.clock.preciseMs() + MAX_READ_MS;
    let { maxRecords } = this.request;
    let partitionsRead = 0;
    for (const partition of this.partitions) {
      // The first batch is returned even if it exceeds the limit (KIP-74).
      const atLeastOneBatch = this.bytes === 0;
      const limit = { tick: this.#tick, maxBytes: maxBytes - this.bytes, atLeastOneBatch };
      if (!partition.acquire({ memberId, maxRecords, isExact, batchSize }, limit, rules)) continue;
      partitionsRead += 1;
      this.bytes += partition.delivery?.records?.length ?? 0;
      for (const range of partition.delivery?.acquiredRecords ?? []) maxRecords -= sizeOf(range);
      if (maxRecords <= 0 || this.bytes >= maxBytes) break;
      if (partitionsRead >= ALWAYS_READ && services.clock.preciseMs() >= untilMs) break;
    }
    return partitionsRead > 0;
  }
}
