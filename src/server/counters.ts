/** The counters behind a node's metrics, since startup or the last `reset`. */
import type { MetadataDelta } from '../metadata/image/delta';
import type { MetadataImage } from '../metadata/image/image';
import type { AnyApi } from '../protocol/api';
import { Errors } from '../protocol/errors';
import { recordCount } from '../protocol/records/batch';

/** Kafka's BrokerTopicMetrics. Requests count once for each of their partitions. */
export class TopicCounters {
  /** Record batches that producers have appended. */
  bytesIn = 0;
  messagesIn = 0;
  /** Record batches for consumers. */
  bytesOut = 0;
  /** Record batches for followers. */
  replicationBytesOut = 0;
  produceRequests = 0;
  /** As in Kafka, this omits routine errors, such as NOT_LEADER_OR_FOLLOWER. */
  failedProduceRequests = 0;
  fetchRequests = 0;
  /** As in Kafka, only unexpected errors count: a corrupt log, or a bug. */
  failedFetchRequests = 0;

  add(other: TopicCounters): void {
    this.bytesIn += other.bytesIn;
    this.messagesIn += other.messagesIn;
    this.bytesOut += other.bytesOut;
    this.replicationBytesOut += other.replicationBytesOut;
    this.produceRequests += other.produceRequests;
    this.failedProduceRequests += other.failedProduceRequests;
    this.fetchRequests += other.fetchRequests;
    this.failedFetchRequests += other.failedFetchRequests;
  }
}

/** The outcomes of share group deliveries in the partitions that this broker leads. */
class DeliveryCounters {
  /** Offsets by the type of their acknowledgement. */
  readonly acknowledged = { gap: 0, accept: 0, release: 0, reject: 0, renew: 0 };
  /** Offsets whose lock has expired. */
  lockTimeouts = 0;
  deadLetters = 0;
  /** Records that were archived without their dead letter, because it could not be written. */
  lostDeadLetters = 0;
}

/** The upper bounds of the buckets for durations, inclusive: 1, 2, 4, … 32,768. */
export const DURATION_BOUNDS_MS: readonly number[] = Array.from({ length: 16 }, (_, at) => 2 ** at);

/** The requests of one API that have their response. */
export class ApiCounters {
  count = 0;
  /** From the arrival of each request until its response was encoded. This includes waits. */
  totalMs = 0;
  /** The requests for each of `DURATION_BOUNDS_MS`, then the slower ones. Each is in one bucket. */
  readonly buckets: number[] = new Array(DURATION_BOUNDS_MS.length + 1).fill(0);
  /** How often each error code other than 0 was in a response, also in one of its partitions. */
  readonly errors = new Map<number, number>();

  constructor(readonly name: string) {}

  /** `durationMs` is an integer. */
  add(durationMs: number): void {
    const power = durationMs <= 1 ? 0 : 32 - Math.clz32(durationMs - 1);
    (this.buckets[Math.min(power, DURATION_BOUNDS_MS.length)] as number) += 1;
    this.count += 1;
    this.totalMs += durationMs;
  }
}

export class Counters {
  /** `reset` replaces this object, so do not keep it. */
  deliveries = new DeliveryCounters();
  readonly #topics = new Map<string, TopicCounters>();
  #ofDeletedTopics = new TopicCounters();
  /** Caches the last lookup, which a request repeats for each partition of a topic. */
  #lastName = '';
  #last: TopicCounters | undefined;
  /** By API key. */
  #apis: (ApiCounters | undefined)[] = [];

  constructor(private readonly image: () => MetadataImage) {}

  /** By name. Only topics that exist, and that someone has used on this node. */
  get topics(): ReadonlyMap<string, Readonly<TopicCounters>> {
    return this.#topics;
  }

  /** The APIs that someone has used. */
  get apis(): readonly Readonly<ApiCounters>[] {
    return this.#apis.filter((api) => api !== undefined);
  }

  /** The sum of all topics. It includes the deleted ones, because a counter must not decrease. */
  allTopics(): TopicCounters {
    const sum = new TopicCounters();
    sum.add(this.#ofDeletedTopics);
    for (const counters of this.#topics.values()) sum.add(counters);
    return sum;
  }

  /** Undefined if the topic does not exist, so that clients cannot fill the memory with names. */
  #ofTopic(name: string): TopicCounters | undefined {
    if (name === this.#lastName && this.#last !== undefined) return this.#last;
    let counters = this.#topics.get(name);
    if (counters === undefined && this.image().topicByName(name) !== undefined) {
      counters = new TopicCounters();
      this.#topics.set(name, counters);
    }
    this.#lastName = name;
    this.#last = counters;
    return counters;
  }

  ofApi({ key, name }: AnyApi): ApiCounters {
    this.#apis[key] ??= new ApiCounters(name);
    return this.#apis[key];
  }

  onAppended(topic: string, batch: Buffer): void {
    const counters = this.#ofTopic(topic);
    if (counters === undefined) return;
    counters.produceRequests += 1;
    counters.bytesIn += batch.length;
    counters.messagesIn += recordCount(batch, 0);
  }

  /** A partition rejected a batch. `isFailure`: see `failedProduceRequests`. */
  onProduceRejected(topic: string, isFailure: boolean): void {
    const counters = this.#ofTopic(topic);
    if (counters === undefined) return;
    counters.produceRequests += 1;
    if (isFailure) counters.failedProduceRequests += 1;
  }

  /** A consumer or a follower fetched `bytes` from one partition. */
  onFetched(topic: string, errorCode: number, bytes: number, isForFollower: boolean): void {
    if (errorCode === Errors.TOPIC_AUTHORIZATION_FAILED) return;
    const counters = this.#ofTopic(topic);
    if (counters === undefined) return;
    counters.fetchRequests += 1;
    if (isForFollower) counters.replicationBytesOut += bytes;
    else counters.bytesOut += bytes;
    if (errorCode === Errors.CORRUPT_MESSAGE || errorCode === Errors.UNKNOWN_SERVER_ERROR) {
      counters.failedFetchRequests += 1;
    }
  }

  onMetadataUpdate({ deletedTopics }: MetadataDelta): void {
    for (const { name } of deletedTopics.values()) {
      const counters = this.#topics.get(name);
      if (counters !== undefined) this.#ofDeletedTopics.add(counters);
      this.#topics.delete(name);
      this.#last = undefined;
    }
  }

  reset(): void {
    this.#topics.clear();
    this.#last = undefined;
    this.#ofDeletedTopics = new TopicCounters();
    this.#apis = [];
    this.deliveries = new DeliveryCounters();
  }
}
