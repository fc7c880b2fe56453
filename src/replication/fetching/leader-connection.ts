/** A fetcher's connection to its leader. At most one Fetch is in flight, with a session or not. */
import type { BrokerEpoch, LeaderEpoch, NodeId, Offset, Uuid } from '../../base/ids';
import { after, type MonotonicMs } from '../../base/times';
import type { Channel } from '../../client/channel';
import type { Clock } from '../../platform/platform';
import type { RequestDraft, ResponseOf } from '../../protocol/api';
import { Fetch } from '../../protocol/apis/fetch';
import { ListOffsets } from '../../protocol/apis/list-offsets';
import { markReleased } from '../../protocol/buffer-pool';
import { Errors } from '../../protocol/errors';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../storage/log/log';
import { FINAL_EPOCH, INVALID_SESSION_ID } from '../fetch-session-epochs';
import type { RequestedPartition } from './fetch-plan';
import type {
  FetchPartition,
  FetchRequestData,
  FetchSessionHandler,
} from './fetch-session-handler';
import { MIN_BACKOFF_MS, partitionKey } from './partition-fetch-state';

export interface ReplicaFetcherSettings {
  /** `replica.fetch.wait.max.ms`. */
  readonly waitMaxMs: number;
  /** `replica.fetch.min.bytes`. */
  readonly minBytes: number;
  /** `replica.fetch.response.max.bytes`. */
  readonly responseMaxBytes: number;
  /** `replica.fetch.max.bytes`, for each partition. */
  readonly partitionMaxBytes: number;
  /** `replica.fetch.backoff.ms`: the longest pause after an error. */
  readonly backoffMs: number;
  /** `replica.socket.timeout.ms`, in addition to the time that the leader may wait. */
  readonly socketTimeoutMs: number;
}

export interface LeaderConnectionOptions {
  readonly nodeId: NodeId;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** The epoch of this broker's registration. */
  readonly brokerEpoch: () => BrokerEpoch;
  readonly metadataVersion: () => number;
  readonly settings: ReplicaFetcherSettings;
  /** Connects if necessary. Rejects with a ChannelError, but only after the reconnect backoff. */
  readonly connect: () => Promise<Channel>;
  /** How long the leader may wait for new records. */
  readonly waitMs: number;
  /** Undefined: each request names all its partitions. */
  readonly session: FetchSessionHandler | undefined;
}

type Response = ResponseOf<typeof Fetch>;
type PartitionResponse = Response['responses'][number]['partitions'][number];

/**
 * Memory for responses is reused up to this size: the default `replica.fetch.response.max.bytes`
 * and what a response contains besides the records.
 */
export const MAX_REUSED_RESPONSE_BYTES = 11 * 1024 * 1024;

export class LeaderConnection {
  readonly #options: LeaderConnectionOptions;
  /** What the request in flight fetches, until its response was applied. */
  requested: ReadonlyMap<string, RequestedPartition> = NOTHING;
  isBusy = false;
  #failures = 0;
  #pausedUntilMs: MonotonicMs | undefined;
  /** Contains the last response. */
  #buffer = Buffer.alloc(0);

  constructor(options: LeaderConnectionOptions) {
    this.#options = options;
  }

  /** After an error: when to send again. */
  get pausedUntilMs(): MonotonicMs | undefined {
    return this.#pausedUntilMs;
  }

  connect(): Promise<Channel> {
    return this.#options.connect();
  }

  /** The response was applied, or there was none. */
  done(): void {
    this.requested = NOTHING;
    this.isBusy = false;
  }

  pause(): void {
    const { clock, settings } = this.#options;
    this.#failures += 1;
    const pauseMs = Math.min(MIN_BACKOFF_MS * 2 ** (this.#failures - 1), settings.backoffMs);
    this.#pausedUntilMs = after(clock.monotonicMs(), pauseMs);
  }

  resume(): void {
    this.#failures = 0;
    this.#pausedUntilMs = undefined;
  }

  /**
   * Fetches the partitions of the session, or `partitions` without a session. Undefined if the
   * leader rejects the whole request, for example because it has evicted the session; the next
   * request opens a new one. Rejects with a ChannelError. Records are valid until the next call.
   */
  async fetch(
    channel: Channel,
    partitions: readonly FetchPartition[] = [],
  ): Promise<Response | undefined> {
    markReleased(this.#buffer, 0, this.#buffer.length);
    const { session, waitMs, settings, metadataVersion } = this.#options;
    const withoutSession = { sessionId: INVALID_SESSION_ID, sessionEpoch: FINAL_EPOCH };
    const data = session?.nextRequest() ?? {
      ...withoutSession,
      changed: partitions,
      forgotten: [],
    };
    const timeoutMs = waitMs + settings.socketTimeoutMs;
    const copyFrame = (buffer: Buffer, start: number, end: number) =>
      this.#copyFrame(buffer, start, end);
    try {
      const version = fetchVersion(metadataVersion());
      const request = this.#request(data);
      const response = await channel.request(Fetch, version, request, { timeoutMs, copyFrame });
      const { errorCode, sessionId } = response;
      const isValid = session?.handleResponse(errorCode, sessionId) ?? errorCode === Errors.NONE;
      return isValid ? response : undefined;
    } catch (error) {
      session?.handleError();
      throw error;
    }
  }

  /**
   * Copies a response into reused memory. With new memory for each response, garbage collection
   * took a quarter of a busy follower's CPU time.
   */
  #copyFrame(buffer: Buffer, start: number, end: number): Buffer {
    const length = end - start;
    if (this.#buffer.length < length || this.#buffer.length > MAX_REUSED_RESPONSE_BYTES) {
      const withReserve = Math.min(2 * length, MAX_REUSED_RESPONSE_BYTES);
      this.#buffer = Buffer.allocUnsafeSlow(Math.max(length, withReserve));
    }
    buffer.copy(this.#buffer, 0, start, end);
    return this.#buffer.subarray(0, length);
  }

  #request({
    sessionId,
    sessionEpoch,
    changed,
    forgotten,
  }: FetchRequestData): RequestDraft<typeof Fetch> {
    const { nodeId, brokerEpoch, settings, waitMs, metadataVersion } = this.#options;
    const hasReplicaState = fetchVersion(metadataVersion()) >= 15;
    return {
      ...(hasReplicaState
        ? { replicaState: { replicaId: nodeId, replicaEpoch: brokerEpoch() } }
        : { replicaId: nodeId }),
      maxWaitMs: waitMs,
      minBytes: settings.minBytes,
      maxBytes: settings.responseMaxBytes,
      sessionId,
      sessionEpoch,
      topics: byTopic(changed, ({ partition, position, highWatermark }) => ({
        partition,
        currentLeaderEpoch: position.leaderEpoch,
        fetchOffset: BigInt(position.fetchOffset),
        lastFetchedEpoch: position.lastFetchedEpoch,
        logStartOffset: position.startOffset,
        partitionMaxBytes: settings.partitionMaxBytes,
        ...(highWatermark === undefined ? {} : { highWatermark: BigInt(highWatermark) }),
      })),
      forgottenTopicsData: byTopic(forgotten, ({ partition }) => partition),
    };
  }

  /** Where the leader's log starts and ends. Rejects with a ChannelError. */
  async fetchOffsets(
    topic: string,
    partitionIndex: number,
    currentLeaderEpoch: LeaderEpoch,
  ): Promise<LeaderOffsets> {
    const { nodeId, metadataVersion } = this.#options;
    const channel = await this.connect();
    const offsetFor = async (timestamp: number) => {
      const partition = { partitionIndex, currentLeaderEpoch, timestamp: BigInt(timestamp) };
      const response = await channel.request(ListOffsets, listOffsetsVersion(metadataVersion()), {
        // To a replica, the leader reports its log end offset, not the high watermark.
        replicaId: nodeId,
        isolationLevel: 0,
        topics: [{ name: topic, partitions: [partition] }],
      });
      return response.topics[0]?.partitions[0] ?? NO_OFFSET;
    };
    const [end, start] = await Promise.all([
      offsetFor(LATEST_TIMESTAMP),
      offsetFor(EARLIEST_TIMESTAMP),
    ]);
    const errorCode = end.errorCode === Errors.NONE ? start.errorCode : end.errorCode;
    return { errorCode, startOffset: start.offset, endOffset: end.offset };
  }
}

/** If `errorCode` is not 0, the offsets are -1. */
export interface LeaderOffsets {
  readonly errorCode: number;
  readonly startOffset: Offset;
  readonly endOffset: Offset;
}

const NOTHING: ReadonlyMap<string, RequestedPartition> = new Map();
const NO_OFFSET = { errorCode: Errors.UNKNOWN_SERVER_ERROR, offset: -1 };

/** Every partition of a response, with its key. */
export function* partitionsOf(response: Response): IterableIterator<[string, PartitionResponse]> {
  for (const { topicId, partitions } of response.responses) {
    for (const partition of partitions) {
      yield [partitionKey(topicId, partition.partitionIndex), partition];
    }
  }
}

function byTopic<T>(
  items: readonly FetchPartition[],
  convert: (item: FetchPartition) => T,
): { readonly topicId: Uuid; readonly partitions: T[] }[] {
  const topics: { readonly topicId: Uuid; readonly partitions: T[] }[] = [];
  for (const item of items) {
    const last = topics[topics.length - 1];
    if (last?.topicId === item.topicId) last.partitions.push(convert(item));
    else topics.push({ topicId: item.topicId, partitions: [convert(item)] });
  }
  return topics;
}

/** As in Kafka, `metadata.version` determines which versions followers use. */
function fetchVersion(metadataVersion: number): number {
  if (metadataVersion >= 27) return 18;
  if (metadataVersion >= 21) return 17;
  if (metadataVersion >= 19) return 16;
  if (metadataVersion >= 10) return 15;
  return metadataVersion >= 9 ? 14 : 13;
}

function listOffsetsVersion(metadataVersion: number): number {
  if (metadataVersion >= 29) return 11;
  if (metadataVersion >= 25) return 10;
  if (metadataVersion >= 21) return 9;
  return metadataVersion >= 9 ? 8 : 7;
}
