/** A consumer in a share group (KIP-932). It acquires records, and acknowledges each one. */
import { groupBy } from '../../base/group-by';
import type { NodeId, Offset, TopicPartition, Uuid } from '../../base/ids';
import type { ResponseOf } from '../../protocol/api';
import { ShareAcknowledge } from '../../protocol/apis/share-acknowledge';
import { ShareFetch } from '../../protocol/apis/share-fetch';
import { ShareGroupHeartbeat } from '../../protocol/apis/share-group-heartbeat';
import { ApiError, Errors } from '../../protocol/errors';
import { fetchedRecords } from '../../protocol/records/fetched';
import type { BatchRecord } from '../../protocol/records/record';
import { NO_BYTES } from '../../protocol/schema';
import {
  type ClusterClient,
  checked,
  isRequestError,
  orError,
  partitionName,
  type RequestError,
} from './cluster-client';
import { checkEnabled } from './groups';
import type { Message } from './messages';
import { partitionsInTopic } from './partitions';

/** An assigned partition. Its leader keeps the locks. */
interface Source extends TopicPartition {
  readonly topicId: Uuid;
  readonly leader: NodeId;
}

/** A message that is locked for this consumer. */
export interface Delivery extends Message, Source {
  /** The first delivery has the count 1. */
  readonly deliveryCount: number;
  readonly record: BatchRecord;
}

interface Range extends Source {
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
}

interface Session {
  /** The share session epoch of the next request. */
  epoch: number;
  sources: readonly Source[];
}

type Fetched = ResponseOf<typeof ShareFetch>['responses'][number]['partitions'][number];

const ACKNOWLEDGE_TYPES = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 };
export type Acknowledgement = Exclude<keyof typeof ACKNOWLEDGE_TYPES, 'gap'>;

const MAX_WAIT_MS = 250;
const MAX_RESPONSE_BYTES = 16 * 1024 * 1024;
/** With this mode, the leader does not round MaxRecords up to the end of a batch (KIP-1206). */
const RECORD_LIMIT_MODE = 1;
const JOIN_EPOCH = 0;
const FINAL_EPOCH = -1;
const MAX_EPOCH = 2 ** 31 - 1;

/**
 * Has no timer: `fetch` also sends the heartbeats. Call one method at a time, and give each
 * consumer its own client, because a share session belongs to a connection.
 */
export class ShareConsumer {
  readonly memberId: string;
  #memberEpoch = JOIN_EPOCH;
  #heartbeatAtMs = 0;
  #assignment: readonly { readonly topicId: Uuid; readonly partitions: readonly number[] }[] = [];
  #sources: readonly Source[] = [];
  readonly #sessions = new Map<NodeId, Session>();
  /** Counts the fetches, so that each one favours another leader. */
  #turn = 0;
  /** Whether the last fetch has returned no messages. */
  #isIdle = false;
  /** The start of `idleMs`. */
  #busyAtMs = 0;

  constructor(
    private readonly client: ClusterClient,
    private readonly group: string,
    private readonly topics: readonly string[],
  ) {
    this.memberId = client.platform.random.bytes(16).toString('base64url');
  }

  /** How long the assigned partitions have returned no records. */
  get idleMs(): number {
    return this.client.platform.clock.monotonicMs() - this.#busyAtMs;
  }

  /**
   * Joins the group if necessary, and fetches once from the leaders. Resolves with at most `max`
   * messages, or with none after a short wait. Kafka 4.1 has no exact limit, and can send more. It
   * rejects only if it has locked no message, so `client.retry` can repeat it.
   */
  async fetch(max = 500): Promise<Delivery[]> {
    const { clock } = this.client.platform;
    if (clock.monotonicMs() >= this.#heartbeatAtMs) await this.#heartbeat();
    const leaders = [...groupBy(this.#sources, ({ leader }) => leader)];
    if (leaders.length === 0) {
      // With Kafka, the first heartbeat of a new group brings no partitions.
      this.#heartbeatAtMs = 0;
      await clock.sleep(MAX_WAIT_MS);
      this.#busyAtMs = clock.monotonicMs();
      return [];
    }
    // Each lock costs a delivery attempt, so split `max` among the leaders, in rotation.
    this.#turn += 1;
    const results = await Promise.all(
      leaders.map(([leader, sources], at) => {
        const share = Math.floor((max + ((at + this.#turn) % leaders.length)) / leaders.length);
        return share === 0 ? [] : orError(() => this.#fetchFrom(leader, sources, share));
      }),
    );
    const failure = results.flat().find(isRequestError);
    const deliveries = results.flat().filter((one): one is Delivery => !isRequestError(one));
    this.#isIdle = deliveries.length === 0;
    if (!this.#isIdle || failure !== undefined) this.#busyAtMs = clock.monotonicMs();
    // The next heartbeat also looks for the leaders again.
    if (failure !== undefined) this.#heartbeatAtMs = 0;
    if (failure !== undefined && this.#isIdle) throw failure;
    return deliveries;
  }

  /**
   * Resolves when the leaders have stored the result. If it rejects, some of the messages can be
   * delivered again. Do not retry it: their locks have expired or are gone with their leader.
   */
  acknowledge(deliveries: readonly Delivery[], type: Acknowledgement): Promise<void> {
    const ranges: (Range & { lastOffset: Offset })[] = [];
    for (const inPartition of groupBy(deliveries, partitionName).values()) {
      let last: (typeof ranges)[number] | undefined;
      for (const { offset, ...source } of inPartition.sort((a, b) => a.offset - b.offset)) {
        if (last?.lastOffset !== offset - 1) {
          last = { ...source, firstOffset: offset, lastOffset: offset };
          ranges.push(last);
        }
        last.lastOffset = offset;
      }
    }
    return this.#acknowledge(ranges, type);
  }

  /** Releases the messages that are still locked, and leaves the group. */
  async close(): Promise<void> {
    // If this fails, the leader ends the session together with its connection.
    await Promise.all(
      Array.from(this.#sessions.keys(), (leader) =>
        orError(() =>
          this.client.toBroker(leader, ShareAcknowledge, {
            ...this.#identity,
            shareSessionEpoch: FINAL_EPOCH,
            topics: [],
          }),
        ),
      ),
    );
    this.#sessions.clear();
    if (this.#memberEpoch === JOIN_EPOCH) return;
    this.#memberEpoch = JOIN_EPOCH;
    const request = { ...this.#identity, memberEpoch: FINAL_EPOCH };
    await this.client.toCoordinator('group', this.group, ShareGroupHeartbeat, request);
  }

  get #identity() {
    return { groupId: this.group, memberId: this.memberId };
  }

  async #heartbeat(): Promise<void> {
    const { client, group, topics } = this;
    const isJoining = this.#memberEpoch === JOIN_EPOCH;
    const response = await client.toCoordinator('group', group, ShareGroupHeartbeat, {
      ...this.#identity,
      memberEpoch: this.#memberEpoch,
      // With the topics, the response repeats the assignment, in case an earlier one was lost.
      subscribedTopicNames: topics,
    });
    if (!isJoining && REJOIN_ERRORS.includes(response.errorCode)) {
      this.#memberEpoch = JOIN_EPOCH;
      return this.#heartbeat();
    }
    checkEnabled('share', response.errorCode);
    const { memberEpoch, heartbeatIntervalMs, assignment } = checked(response, `group ${group}`);
    if (memberEpoch !== this.#memberEpoch) this.#busyAtMs = client.platform.clock.monotonicMs();
    this.#memberEpoch = memberEpoch;
    this.#assignment = assignment?.topicPartitions ?? this.#assignment;
    this.#sources = (await client.metadata(topics)).topics.flatMap((topic) => {
      const { topicId } = topic;
      const assigned = new Set(this.#assignment.find((one) => one.topicId === topicId)?.partitions);
      return partitionsInTopic(topic)
        .filter(({ partition }) => assigned.has(partition))
        .map(({ topic, partition, leader }) => ({ topic, topicId, partition, leader }));
    });
    this.#heartbeatAtMs = client.platform.clock.monotonicMs() + heartbeatIntervalMs;
  }

  /** The error of one partition does not hide the messages of the others. */
  async #fetchFrom(leader: NodeId, sources: readonly Source[], maxRecords: number) {
    const wanted = new Map(sources.map((one) => [keyOf(one.topicId, one.partition), one]));
    const session = this.#sessions.get(leader) ?? { epoch: 0, sources: [] };
    const forgotten = session.sources.filter(
      (one) => !wanted.has(keyOf(one.topicId, one.partition)),
    );
    session.sources = sources;
    this.#sessions.set(leader, session);
    const { responses } = await this.#inSession(leader, (shareSessionEpoch) =>
      this.client.toBroker(leader, ShareFetch, {
        ...this.#identity,
        shareSessionEpoch,
        // A leader without messages must not hold up those that have some.
        maxWaitMs: this.#isIdle ? MAX_WAIT_MS : 0,
        minBytes: 1,
        maxBytes: MAX_RESPONSE_BYTES,
        maxRecords,
        batchSize: maxRecords,
        shareAcquireMode: RECORD_LIMIT_MODE,
        topics: byTopicId(sources, ({ partition }) => ({
          partitionIndex: partition,
          partitionMaxBytes: 0,
          acknowledgementBatches: [],
        })),
        forgottenTopicsData: byTopicId(forgotten, ({ partition }) => partition),
      }),
    );
    const results: (Delivery | RequestError)[][] = [];
    const gaps: Range[] = [];
    for (const { topicId, partitions } of responses) {
      for (const fetched of partitions) {
        const source = wanted.get(keyOf(topicId, fetched.partitionIndex));
        if (source === undefined) continue;
        const read = await orError(() => deliveriesIn(fetched, source, gaps));
        results.push(isRequestError(read) ? [read] : read);
      }
    }
    if (gaps.length > 0) this.#busyAtMs = this.client.platform.clock.monotonicMs();
    const failure = await orError(() => this.#acknowledge(gaps, 'gap'));
    return [...results.flat(), ...(isRequestError(failure) ? [failure] : [])];
  }

  async #acknowledge(ranges: readonly Range[], type: keyof typeof ACKNOWLEDGE_TYPES) {
    const send = async (leader: NodeId, led: Range[]) => {
      const byPartition = Array.from(groupBy(led, partitionName).values(), (all) => ({
        ...(all[0] as Range),
        acknowledgementBatches: all.map(({ firstOffset, lastOffset }) => ({
          firstOffset: BigInt(firstOffset),
          lastOffset: BigInt(lastOffset),
          acknowledgeTypes: [ACKNOWLEDGE_TYPES[type]],
        })),
      }));
      const { responses } = await this.#inSession(leader, (shareSessionEpoch) =>
        this.client.toBroker(leader, ShareAcknowledge, {
          ...this.#identity,
          shareSessionEpoch,
          isRenewAck: type === 'renew',
          topics: byTopicId(byPartition, ({ partition, acknowledgementBatches }) => ({
            partitionIndex: partition,
            acknowledgementBatches,
          })),
        }),
      );
      for (const { topicId, partitions } of responses) {
        const topic = led.find((one) => one.topicId === topicId)?.topic;
        for (const one of partitions) checked(one, `partition ${topic}-${one.partitionIndex}`);
      }
    };
    // All requests must end before the next call, or their epochs would get out of order.
    const byLeader = groupBy(ranges, ({ leader }) => leader);
    const sent = Array.from(byLeader, ([leader, led]) => orError(() => send(leader, led)));
    const failure = (await Promise.all(sent)).find(isRequestError);
    if (failure !== undefined) throw failure;
  }

  /** After a failure, the leader's session epoch is unknown. The next fetch opens a new session. */
  async #inSession<Response extends { errorCode: number }>(
    leader: NodeId,
    send: (epoch: number) => Promise<Response>,
  ): Promise<Response> {
    const subject = `group ${this.group}`;
    const session = this.#sessions.get(leader);
    if (session === undefined) {
      const message = `${subject}: the share session with broker ${leader} has ended`;
      throw new ApiError(Errors.SHARE_SESSION_NOT_FOUND, message);
    }
    this.#sessions.delete(leader);
    const response = checked(await send(session.epoch), subject);
    this.#sessions.set(leader, { ...session, epoch: (session.epoch % MAX_EPOCH) + 1 });
    return response;
  }
}

const REJOIN_ERRORS: readonly number[] = [
  Errors.UNKNOWN_MEMBER_ID,
  Errors.FENCED_MEMBER_EPOCH,
  Errors.GROUP_ID_NOT_FOUND,
];

const keyOf = (topicId: Uuid, partition: number): string => `${topicId}:${partition}`;

const byTopicId = <Item extends Source, Part>(
  items: readonly Item[],
  partOf: (one: Item) => Part,
) =>
  Array.from(
    groupBy(items, ({ topicId }) => topicId),
    ([topicId, all]) => ({ topicId, partitions: all.map(partOf) }),
  );

/**
 * A response has whole batches, but only the acquired ranges belong to this consumer. Their offsets
 * without a message go into `gaps`: transaction markers, and what compaction has removed.
 */
function deliveriesIn(fetched: Fetched, source: Source, gaps: Range[]): Delivery[] {
  const { records, acquiredRecords } = checked(fetched, `partition ${partitionName(source)}`);
  const all = fetchedRecords(records ?? NO_BYTES, 0, []).records;
  const deliveries: Delivery[] = [];
  let at = 0;
  for (const { firstOffset, lastOffset, deliveryCount } of acquiredRecords) {
    let next = firstOffset;
    for (let record = all[at]; record && record.offset <= lastOffset; record = all[++at]) {
      const { offset, timestamp, key, value, headers } = record;
      if (offset < firstOffset) continue;
      if (offset > next) gaps.push({ ...source, firstOffset: next, lastOffset: offset - 1 });
      deliveries.push({ ...source, offset, timestamp, key, value, headers, deliveryCount, record });
      next = offset + 1;
    }
    if (next <= lastOffset) gaps.push({ ...source, firstOffset: next, lastOffset });
  }
  return deliveries;
}
