/** A consumer in a share group (KIP-932). It acquires records, and acknowledges each one. */
import { groupBy } from '../../base/group-by';
import type { NodeId, Uuid } from '../../base/ids';
import type { RequestDraft, ResponseOf } from '../../protocol/api';
import { ShareAcknowledge } from '../../protocol/apis/share-acknowledge';
import { ShareFetch } from '../../protocol/apis/share-fetch';
import { ShareGroupHeartbeat } from '../../protocol/apis/share-group-heartbeat';
import { ApiError, Errors } from '../../protocol/errors';
import {
  type ClusterClient,
  catchRequestError,
  checkPartitionResults,
  checkResult,
  isRequestError,
  type RequestError,
} from './cluster-client';
import { checkGroupTypeEnabled } from './groups';
import { toPartitionStates } from './partitions';
import {
  type AcquiredRange,
  type Acquisition,
  type AssignedPartition,
  type Delivery,
  mergeIntoRanges,
  readAcquisition,
} from './share-deliveries';

export type { Delivery };

/** The share session with one leader. */
interface Session {
  /** The epoch of the next request. */
  readonly epoch: number;
  readonly partitions: readonly AssignedPartition[];
}

/** A fetch can lock messages in some partitions and fail in others. */
interface FetchOutcome {
  readonly deliveries: readonly Delivery[];
  readonly errors: readonly RequestError[];
}

/** The protocol's code for each type of acknowledgement. */
const ACKNOWLEDGE_TYPES = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 };
type AcknowledgeType = keyof typeof ACKNOWLEDGE_TYPES;
/** What a caller can do with a message. The consumer acknowledges gaps itself. */
export type Acknowledgement = Exclude<AcknowledgeType, 'gap'>;

/** The default of `max.poll.records`. */
const DEFAULT_MAX_RECORDS = 500;
const MAX_WAIT_MS = 250;
const MAX_RESPONSE_BYTES = 16 * 1024 * 1024;
const MEMBER_ID_BYTES = 16;
/** With this mode, the leader does not round MaxRecords up to the end of a batch (KIP-1206). */
const RECORD_LIMIT_MODE = 1;
/** This epoch joins a group, or opens a session. */
const INITIAL_EPOCH = 0;
/** This epoch leaves a group, or closes a session. */
const FINAL_EPOCH = -1;
/** After this epoch, a session continues with 1. */
const MAX_SESSION_EPOCH = 2 ** 31 - 1;
const REJOIN_ERRORS: readonly number[] = [
  Errors.UNKNOWN_MEMBER_ID,
  Errors.FENCED_MEMBER_EPOCH,
  Errors.GROUP_ID_NOT_FOUND,
];

/**
 * A member of a share group. It has no timer: `fetch` also sends the heartbeats. Call one method at
 * a time, and give each consumer its own client, because a share session belongs to a connection.
 */
export class ShareConsumer {
  readonly memberId: string;
  #memberEpoch = INITIAL_EPOCH;
  /** When the next heartbeat is due. 0 makes the next fetch send one. */
  #nextHeartbeatMs = 0;
  #assignment: readonly { readonly topicId: Uuid; readonly partitions: readonly number[] }[] = [];
  /** The partitions of the assignment, with their topic names and leaders. */
  #partitions: readonly AssignedPartition[] = [];
  readonly #sessions = new Map<NodeId, Session>();
  /** Rotates the order in which the leaders share `maxRecords`. */
  #fetchCount = 0;
  #wasLastFetchEmpty = false;
  #idleSinceMs: number;

  constructor(
    private readonly client: ClusterClient,
    private readonly group: string,
    private readonly topics: readonly string[],
  ) {
    this.memberId = client.platform.random.bytes(MEMBER_ID_BYTES).toString('base64url');
    this.#idleSinceMs = client.platform.clock.monotonicMs();
  }

  /** How long the assigned partitions have returned no records. Errors and rebalances reset it. */
  get idleMs(): number {
    return this.client.platform.clock.monotonicMs() - this.#idleSinceMs;
  }

  /**
   * Joins the group if necessary, and fetches once from the leaders. Resolves with at most
   * `maxRecords` messages, or with none after a short wait. Kafka 4.1 has no exact limit, and can
   * send more. It rejects only if it has locked no message, so `client.retry` can repeat it.
   */
  async fetch(maxRecords = DEFAULT_MAX_RECORDS): Promise<Delivery[]> {
    const { clock } = this.client.platform;
    if (clock.monotonicMs() >= this.#nextHeartbeatMs) await this.#heartbeat();
    if (this.#partitions.length === 0) {
      // With Kafka, the first heartbeat of a new group brings no partitions.
      this.#nextHeartbeatMs = 0;
      await clock.sleep(MAX_WAIT_MS);
      this.#resetIdleTime();
      return [];
    }

    const outcomes = await this.#fetchFromAllLeaders(maxRecords);
    const deliveries = outcomes.flatMap((outcome) => outcome.deliveries);
    const errors = outcomes.flatMap((outcome) => outcome.errors);
    this.#wasLastFetchEmpty = deliveries.length === 0;
    if (deliveries.length > 0 || errors.length > 0) this.#resetIdleTime();
    if (errors.length > 0) {
      // A heartbeat also looks up the leaders again.
      this.#nextHeartbeatMs = 0;
      // Locked messages must reach the caller. An error that lasts recurs in a later fetch.
      if (deliveries.length === 0) throw errors[0];
    }
    return deliveries;
  }

  /**
   * Resolves when the leaders have stored the result. If it rejects, some of the messages can be
   * delivered again. Do not retry it: their locks have expired or are gone with their leader.
   */
  acknowledge(deliveries: readonly Delivery[], type: Acknowledgement): Promise<void> {
    return this.#acknowledgeRanges(mergeIntoRanges(deliveries), type);
  }

  /** Releases the messages that are still locked, and leaves the group. */
  async close(): Promise<void> {
    await Promise.all(Array.from(this.#sessions.keys(), (leader) => this.#closeSession(leader)));
    this.#sessions.clear();

    if (this.#memberEpoch === INITIAL_EPOCH) return;
    this.#memberEpoch = INITIAL_EPOCH;
    const request = { ...this.#identity, memberEpoch: FINAL_EPOCH };
    // An error code needs no handling, because the session timeout removes the member anyway.
    await this.client.sendToCoordinator('group', this.group, ShareGroupHeartbeat, request);
  }

  get #identity() {
    return { groupId: this.group, memberId: this.memberId };
  }

  #resetIdleTime(): void {
    this.#idleSinceMs = this.client.platform.clock.monotonicMs();
  }

  async #heartbeat(): Promise<void> {
    const { client, group } = this;
    const isJoining = this.#memberEpoch === INITIAL_EPOCH;
    const response = await client.sendToCoordinator('group', group, ShareGroupHeartbeat, {
      ...this.#identity,
      memberEpoch: this.#memberEpoch,
      // With the topics, the response repeats the assignment, in case an earlier one was lost.
      subscribedTopicNames: this.topics,
    });
    if (!isJoining && REJOIN_ERRORS.includes(response.errorCode)) {
      this.#memberEpoch = INITIAL_EPOCH;
      return this.#heartbeat();
    }

    checkGroupTypeEnabled('share', response.errorCode);
    const { memberEpoch, heartbeatIntervalMs, assignment } = checkResult(
      response,
      `group ${group}`,
    );
    if (memberEpoch !== this.#memberEpoch) this.#resetIdleTime();
    this.#memberEpoch = memberEpoch;
    this.#assignment = assignment?.topicPartitions ?? this.#assignment;
    this.#partitions = await this.#resolveAssignment();
    this.#nextHeartbeatMs = client.platform.clock.monotonicMs() + heartbeatIntervalMs;
  }

  async #resolveAssignment(): Promise<AssignedPartition[]> {
    const { topics } = await this.client.fetchMetadata(this.topics);
    return topics.flatMap((topicMetadata) => {
      const { topicId } = topicMetadata;
      const topicAssignment = this.#assignment.find((entry) => entry.topicId === topicId);
      const assignedIndexes = new Set(topicAssignment?.partitions);
      return toPartitionStates(topicMetadata)
        .filter(({ partition }) => assignedIndexes.has(partition))
        .map(({ topic, partition, leader }) => ({ topic, topicId, partition, leader }));
    });
  }

  /** Splits `maxRecords` among the leaders, because each surplus lock costs a delivery attempt. */
  #fetchFromAllLeaders(maxRecords: number): Promise<FetchOutcome[]> {
    const partitionsByLeader = groupBy(this.#partitions, ({ leader }) => leader);
    const leaderCount = partitionsByLeader.size;
    const baseLimit = Math.floor(maxRecords / leaderCount);
    const remainder = maxRecords % leaderCount;
    this.#fetchCount += 1;

    const fetches = Array.from(partitionsByLeader, async ([leader, partitions], index) => {
      // The highest ranks get the remainder of the division, and the ranks rotate with each fetch.
      const rank = (index + this.#fetchCount) % leaderCount;
      const limit = rank >= leaderCount - remainder ? baseLimit + 1 : baseLimit;
      if (limit === 0) return { deliveries: [], errors: [] };

      const outcome = await catchRequestError(() =>
        this.#fetchFromLeader(leader, partitions, limit),
      );
      return isRequestError(outcome) ? { deliveries: [], errors: [outcome] } : outcome;
    });
    return Promise.all(fetches);
  }

  /** Also acknowledges the gaps, which the caller never sees and which would stay locked. */
  async #fetchFromLeader(
    leader: NodeId,
    partitions: readonly AssignedPartition[],
    maxRecords: number,
  ): Promise<FetchOutcome> {
    const { responses } = await this.#sendShareFetch(leader, partitions, maxRecords);

    const partitionsByKey = new Map(
      partitions.map((partition) => [toPartitionKey(partition), partition]),
    );
    const acquisitions: Acquisition[] = [];
    const errors: RequestError[] = [];
    for (const { topicId, partitions: results } of responses) {
      for (const result of results) {
        const key = toPartitionKey({ topicId, partition: result.partitionIndex });
        const partition = partitionsByKey.get(key);
        if (partition === undefined) continue;
        const acquisition = await catchRequestError(() => readAcquisition(result, partition));
        if (isRequestError(acquisition)) errors.push(acquisition);
        else acquisitions.push(acquisition);
      }
    }

    const gaps = acquisitions.flatMap((acquisition) => acquisition.gaps);
    if (gaps.length > 0) this.#resetIdleTime();
    const gapOutcome = await catchRequestError(() => this.#acknowledgeRanges(gaps, 'gap'));
    if (isRequestError(gapOutcome)) errors.push(gapOutcome);
    return { deliveries: acquisitions.flatMap(({ deliveries }) => deliveries), errors };
  }

  /** Opens a session if necessary, and removes the partitions that the consumer no longer reads. */
  #sendShareFetch(
    leader: NodeId,
    partitions: readonly AssignedPartition[],
    maxRecords: number,
  ): Promise<ResponseOf<typeof ShareFetch>> {
    const session = this.#sessions.get(leader) ?? { epoch: INITIAL_EPOCH, partitions: [] };
    const keys = new Set(partitions.map(toPartitionKey));
    const removedPartitions = session.partitions.filter(
      (partition) => !keys.has(toPartitionKey(partition)),
    );
    this.#sessions.set(leader, { ...session, partitions });

    return this.#sendInSession(leader, (shareSessionEpoch) =>
      this.client.sendToBroker(leader, ShareFetch, {
        ...this.#identity,
        shareSessionEpoch,
        // A leader without messages must not hold up those that have some.
        maxWaitMs: this.#wasLastFetchEmpty ? MAX_WAIT_MS : 0,
        minBytes: 1,
        maxBytes: MAX_RESPONSE_BYTES,
        maxRecords,
        batchSize: maxRecords,
        shareAcquireMode: RECORD_LIMIT_MODE,
        topics: nestByTopicId(partitions, (partitionIndex) => ({
          partitionIndex,
          // Only version 0 of the request has this field.
          partitionMaxBytes: 0,
          acknowledgementBatches: [],
        })),
        forgottenTopicsData: nestByTopicId(removedPartitions, (partitionIndex) => partitionIndex),
      }),
    );
  }

  async #acknowledgeRanges(ranges: readonly AcquiredRange[], type: AcknowledgeType): Promise<void> {
    // All requests must end before the next call, or their epochs would get out of order.
    const rangesByLeader = groupBy(ranges, ({ leader }) => leader);
    const outcomes = await Promise.all(
      Array.from(rangesByLeader, ([leader, leaderRanges]) =>
        catchRequestError(() => this.#sendShareAcknowledge(leader, leaderRanges, type)),
      ),
    );
    const error = outcomes.find(isRequestError);
    if (error !== undefined) throw error;
  }

  async #sendShareAcknowledge(
    leader: NodeId,
    ranges: readonly AcquiredRange[],
    type: AcknowledgeType,
  ): Promise<void> {
    const { responses } = await this.#sendInSession(leader, (shareSessionEpoch) =>
      this.client.sendToBroker(leader, ShareAcknowledge, {
        ...this.#identity,
        shareSessionEpoch,
        isRenewAck: type === 'renew',
        topics: encodeAcknowledgements(ranges, type),
      }),
    );
    for (const { topicId, partitions } of responses) {
      const topic = ranges.find((range) => range.topicId === topicId)?.topic ?? topicId;
      checkPartitionResults(topic, partitions);
    }
  }

  /** Sends a request with the session's next epoch. A failure ends the session. */
  async #sendInSession<Response extends { errorCode: number }>(
    leader: NodeId,
    send: (epoch: number) => Promise<Response>,
  ): Promise<Response> {
    const session = this.#sessions.get(leader);
    if (session === undefined) {
      const message = `group ${this.group}: the share session with broker ${leader} has ended`;
      throw new ApiError(Errors.SHARE_SESSION_NOT_FOUND, message);
    }

    // After a failure, the leader's epoch is unknown, so the next fetch must open a new session.
    this.#sessions.delete(leader);
    const response = checkResult(await send(session.epoch), `group ${this.group}`);
    this.#sessions.set(leader, { ...session, epoch: (session.epoch % MAX_SESSION_EPOCH) + 1 });
    return response;
  }

  async #closeSession(leader: NodeId): Promise<void> {
    const request = { ...this.#identity, shareSessionEpoch: FINAL_EPOCH, topics: [] };
    // If this fails, the leader ends the session together with its connection.
    await catchRequestError(() => this.client.sendToBroker(leader, ShareAcknowledge, request));
  }
}

function toPartitionKey({ topicId, partition }: { topicId: Uuid; partition: number }): string {
  return `${topicId}:${partition}`;
}

function encodeAcknowledgements(
  ranges: readonly AcquiredRange[],
  type: AcknowledgeType,
): RequestDraft<typeof ShareAcknowledge>['topics'] {
  return nestByTopicId(ranges, (partitionIndex, partitionRanges) => ({
    partitionIndex,
    acknowledgementBatches: partitionRanges.map(({ firstOffset, lastOffset }) => ({
      firstOffset: BigInt(firstOffset),
      lastOffset: BigInt(lastOffset),
      acknowledgeTypes: [ACKNOWLEDGE_TYPES[type]],
    })),
  }));
}

/** Nests items by topic id and partition, as requests do. `toEntry` converts each partition. */
function nestByTopicId<Item extends AssignedPartition, Entry>(
  items: readonly Item[],
  toEntry: (partitionIndex: number, partitionItems: Item[]) => Entry,
): { topicId: Uuid; partitions: Entry[] }[] {
  const itemsByTopic = groupBy(items, ({ topicId }) => topicId);
  return Array.from(itemsByTopic, ([topicId, topicItems]) => {
    const itemsByPartition = groupBy(topicItems, ({ partition }) => partition);
    const partitions = Array.from(itemsByPartition, ([index, group]) => toEntry(index, group));
    return { topicId, partitions };
  });
}
