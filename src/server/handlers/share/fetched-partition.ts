/** One partition of a member's session, and what one ShareFetch has found there. */
import { Errors } from '../../../protocol/errors';
import { storageErrorCode } from '../../../replication/partition/reads';
import type { ShareRules } from '../../../share/rules';
import type { AcquireRequest } from '../../../share/share-partition';
import type {
  AcquireLimit,
  ByteLimits,
  Delivery,
  LeaderSharePartition,
} from '../../share/leader-share-partition';
import type { SessionPartition, ShareSession } from '../../share/sessions';
import type { DeliveryRequest } from './delivery-request';

export class FetchedPartition {
  /** Undefined if there is an error, or if the fetch wants no records. */
  sharePartition: LeaderSharePartition | undefined;
  errorCode: number = Errors.NONE;
  delivery: Delivery | undefined;
  /** Set while the fetch waits. The share partition calls it. */
  #onChanged: (() => void) | undefined;
  #wasReloaded = false;

  constructor(
    readonly inSession: SessionPartition,
    private readonly session: ShareSession,
    private readonly request: DeliveryRequest,
  ) {}

  /** Whether the client must be told at once that the leader has moved. */
  get hasLostLeader(): boolean {
    const { errorCode } = this;
    return errorCode === Errors.NOT_LEADER_OR_FOLLOWER && errorCode !== this.inSession.reported;
  }

  /** A response lists only the partitions that are new, or that have records or an error. */
  get mustRespond(): boolean {
    if (this.delivery !== undefined || this.errorCode !== Errors.NONE) return true;
    return this.inSession.reported !== Errors.NONE && this.sharePartition?.isReady === true;
  }

  /** The name of the topic. Sets the error if it is unknown, or if the member may not read it. */
  checkTopic(): string | undefined {
    const topic = this.request.topicOf(this.inSession);
    if (typeof topic === 'string') return topic;
    this.errorCode = topic;
    return undefined;
  }

  /** Finds the share partition, or the reason why the member cannot access it. */
  open(): void {
    const topic = this.checkTopic();
    if (topic === undefined) return;
    const { replicas, share } = this.request.services;
    const partition = replicas.get(topic, this.inSession.partition);
    const isHere = partition?.topicId === this.inSession.topicId;
    this.sharePartition = isHere ? share.leader.use(this.session, partition) : undefined;
    if (isHere && partition.isOffline) this.errorCode = Errors.KAFKA_STORAGE_ERROR;
    else if (this.sharePartition === undefined) this.errorCode = Errors.NOT_LEADER_OR_FOLLOWER;
  }

  /** Calls `onChanged` when the partition may have records or an error, until `stopWatching`. */
  watch(onChanged: () => void): void {
    this.#onChanged = onChanged;
    this.sharePartition?.waiting.add(onChanged);
  }

  stopWatching(): void {
    if (this.#onChanged !== undefined) this.sharePartition?.waiting.delete(this.#onChanged);
    this.#onChanged = undefined;
  }

  /** See `LeaderSharePartition.availableBytes`. Also notices if that partition was closed. */
  availableBytes(tick: number, limits: ByteLimits, rules: ShareRules): number {
    const bytes = this.sharePartition?.availableBytes(tick, limits, rules) ?? 0;
    if (this.sharePartition?.closedWith !== undefined)
      this.#onClosed(this.sharePartition.closedWith);
    return bytes;
  }

  /** Sets `delivery` or `errorCode`. Returns false if it has neither records nor a new error. */
  acquire(request: AcquireRequest, limit: AcquireLimit, rules: ShareRules): boolean {
    try {
      this.delivery = this.sharePartition?.acquire(request, limit, rules);
      return this.delivery !== undefined;
    } catch (error) {
      this.errorCode = storageErrorCode(error);
      return true;
    }
  }

  #onClosed(errorCode: number): void {
    this.sharePartition = undefined;
    // Clients treat errors of coordinators as fatal. The next request loads the state again.
    if (errorCode === Errors.COORDINATOR_NOT_AVAILABLE) return;
    this.errorCode = errorCode;
    this.checkTopic();
    // If the coordinator rejects every write, reloading in a loop would block the event loop.
    if (this.errorCode !== Errors.NONE || this.#wasReloaded) return;
    this.#wasReloaded = true;
    this.open();
    if (this.#onChanged !== undefined) this.watch(this.#onChanged);
  }
}
