/**
 * A client for any Kafka cluster, on which the other files of this directory build. It routes
 * requests to brokers and coordinators, chooses their versions, and offers retries. The
 * functions after the class help to build requests and to check responses.
 */
import { groupBy } from '../../base/group-by';
import type { NodeId, TopicPartition } from '../../base/ids';
import { ChannelError } from '../../client/channel';
import type { NodeAddress } from '../../client/network-client';
import type { Platform } from '../../platform/platform';
import type { AnyApi, RequestDraft, ResponseOf } from '../../protocol/api';
import { FindCoordinator } from '../../protocol/apis/find-coordinator';
import { Metadata } from '../../protocol/apis/metadata';
import { ApiError, type ErrorCode, Errors, errorName, isRetriable } from '../../protocol/errors';
import type { Transport } from './transport';

export type ClusterMetadata = ResponseOf<typeof Metadata>;

/** A request, or a function that creates it for the version that the broker supports. */
export type Body<A extends AnyApi> = RequestDraft<A> | CreateBody<A>;
type CreateBody<A extends AnyApi> = (version: number) => RequestDraft<A>;

/** Something that the user named does not exist. Retrying would not help. */
export class NotFoundError extends Error {
  override readonly name = 'NotFoundError';
}

/** A response has an error code. `subject` starts the message, for example `topic orders`. */
export class ResponseError extends ApiError {
  constructor(
    code: number,
    subject: string,
    /** Undefined if the broker sent only the code. */
    readonly brokerMessage?: string | undefined,
  ) {
    const name = errorName(code);
    const text = brokerMessage && brokerMessage !== name ? `${brokerMessage} (${name})` : name;
    // A newer broker can send a code that `ErrorCode` lacks. The error keeps it unchanged.
    super(code as ErrorCode, `${subject}: ${text}`);
  }
}

/** The last versions that take plain names instead of ids or lists. Kafka 4.4 still serves them. */
const MAX_VERSIONS: Readonly<Record<string, number>> = {
  DeleteTopics: 5,
  Fetch: 12,
  FindCoordinator: 3,
  OffsetCommit: 9,
  OffsetFetch: 7,
  Produce: 11,
};
const RETRY_BACKOFF_MS = 100;
const COORDINATOR_KEY_TYPES = { group: 0, transaction: 1 } as const;
type CoordinatorType = keyof typeof COORDINATOR_KEY_TYPES;
const RETRIABLE_CHANNEL_FAILURES: readonly ChannelError['failure'][] = [
  'unreachable',
  'closed',
  'timed-out',
];

/**
 * Sends requests to the nodes of one cluster. A failed request rejects with a ChannelError or an
 * ApiError. Wrap a call in `retry` to wait for a leader or coordinator.
 */
export class ClusterClient {
  /** The brokers in the latest Metadata response. */
  #brokers: readonly NodeAddress[] = [];
  /** The last broker that answered a request for any broker. It also gets the next one. */
  #preferredBroker: NodeAddress | undefined;

  constructor(
    readonly platform: Pick<Platform, 'clock' | 'random'>,
    private readonly transport: Transport,
    /** How long `retry` keeps trying, and how long a broker may work on a request. */
    readonly timeoutMs: number,
  ) {}

  /** Whether any broker has responded so far. */
  get hasConnected(): boolean {
    return this.#preferredBroker !== undefined;
  }

  /**
   * Runs `attempt` until it succeeds, fails permanently, or times out. Fails at once if no
   * broker has ever responded, because then the address or the security settings are wrong.
   * `isAlsoRetriable` selects further errors to retry.
   */
  async retry<T>(
    attempt: () => Promise<T>,
    isAlsoRetriable?: (error: unknown) => boolean,
  ): Promise<T> {
    const { clock } = this.platform;
    const deadlineMs = clock.monotonicMs() + this.timeoutMs;
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        const shouldRetry =
          this.hasConnected && (isRetriableError(error) || isAlsoRetriable?.(error));
        if (!shouldRetry || clock.monotonicMs() >= deadlineMs) throw error;
      }
      await clock.sleep(RETRY_BACKOFF_MS);
    }
  }

  /**
   * Fetches the brokers and these topics, or all topics for null. With `mayCreate`, the cluster may
   * create missing topics. The caller must check the error codes of the topics.
   */
  async fetchMetadata(
    topics: readonly string[] | null,
    { mayCreate = false } = {},
  ): Promise<ClusterMetadata> {
    const request = {
      topics: topics?.map((name) => ({ name })) ?? null,
      allowAutoTopicCreation: mayCreate,
    };
    let metadata = await this.sendToAny(Metadata, request);
    // The request that creates a topic does not return it. The next one usually does.
    if (mayCreate && metadata.topics.some(({ errorCode }) => errorCode !== Errors.NONE)) {
      metadata = await this.sendToAny(Metadata, request);
    }
    this.#brokers = metadata.brokers.map(({ nodeId, host, port }) => ({ id: nodeId, host, port }));
    return metadata;
  }

  /**
   * Tries one broker after another, and rejects with the first error if none responds. A broker
   * that is both a bootstrap server and in the metadata can be tried more than once.
   */
  async sendToAny<A extends AnyApi>(api: A, body: Body<A>): Promise<ResponseOf<A>> {
    const candidates = [...this.transport.bootstrap, ...this.#brokers];
    if (this.#preferredBroker !== undefined) candidates.unshift(this.#preferredBroker);

    let firstError: unknown;
    for (const node of new Set(candidates)) {
      try {
        const response = await this.#send(node, api, body);
        this.#preferredBroker = node;
        return response;
      } catch (error) {
        if (!isRetriableError(error)) throw error;
        firstError ??= error;
      }
    }
    throw firstError ?? new ChannelError('unreachable', 'there is no broker to connect to');
  }

  /** Sends to a broker of the latest Metadata response. `maxVersion` overrides `MAX_VERSIONS`. */
  async sendToBroker<A extends AnyApi>(
    id: NodeId,
    api: A,
    body: Body<A>,
    maxVersion?: number,
  ): Promise<ResponseOf<A>> {
    const node = this.#brokers.find((broker) => broker.id === id);
    if (node !== undefined) return this.#send(node, api, body, maxVersion);
    // LEADER_NOT_AVAILABLE is retriable, so `retry` waits for the broker or a new leader.
    const message = id < 0 ? 'a partition has no leader' : `broker ${id} is not running`;
    throw new ApiError(Errors.LEADER_NOT_AVAILABLE, message);
  }

  /** Sends to all running brokers in parallel. */
  async sendToAll<A extends AnyApi>(api: A, body: Body<A>): Promise<ResponseOf<A>[]> {
    const { brokers } = await this.fetchMetadata([]);
    return Promise.all(brokers.map(({ nodeId }) => this.sendToBroker(nodeId, api, body)));
  }

  /** Sends to the broker that accepts changes of topics. With KRaft, every broker does. */
  async sendToController<A extends AnyApi>(api: A, body: RequestDraft<A>): Promise<ResponseOf<A>> {
    const { controllerId } = await this.fetchMetadata([]);
    if (controllerId < 0) throw new ApiError(Errors.NOT_CONTROLLER, 'there is no controller');
    return this.sendToBroker(controllerId, api, body);
  }

  /** Sends to the coordinator of a group id or transactional id. */
  async sendToCoordinator<A extends AnyApi>(
    type: CoordinatorType,
    key: string,
    api: A,
    body: Body<A>,
  ): Promise<ResponseOf<A>> {
    return this.#send(await this.findCoordinator(type, key), api, body);
  }

  /** Finds the coordinator of a group id or transactional id. */
  async findCoordinator(type: CoordinatorType, key: string): Promise<NodeAddress> {
    const keyType = COORDINATOR_KEY_TYPES[type];
    const response = await this.sendToAny(FindCoordinator, { key, keyType });
    const { nodeId, host, port } = checkResult(response, `${type} ${key}`);
    return { id: nodeId, host, port };
  }

  /** Closes all connections. */
  close(): void {
    this.transport.close();
  }

  async #send<A extends AnyApi>(
    node: NodeAddress,
    api: A,
    body: Body<A>,
    maxVersion = MAX_VERSIONS[api.name],
  ): Promise<ResponseOf<A>> {
    const channel = await this.transport.connect(node);
    const latestVersion = channel.latestUsableVersion(api);
    if (latestVersion === undefined) {
      const message = `${node.host}:${node.port} does not support the request ${api.name}`;
      throw new ChannelError('unsupported', message);
    }
    const version = Math.min(latestVersion, maxVersion ?? latestVersion);
    // TypeScript cannot tell that a generic request is never a function.
    const request = typeof body === 'function' ? (body as CreateBody<A>)(version) : body;
    return channel.request(api, version, request);
  }
}

/** Returns whether the same request may succeed later, for example after a leader election. */
export function isRetriableError(error: unknown): boolean {
  if (error instanceof ApiError) return isRetriable(error.code);
  return error instanceof ChannelError && RETRIABLE_CHANNEL_FAILURES.includes(error.failure);
}

/** Returns whether a request failed because the broker does not have its API. */
export function isUnsupportedApiError(error: unknown): boolean {
  return error instanceof ChannelError && error.failure === 'unsupported';
}

/** An expected failure of a request, as opposed to a bug. */
export type RequestError = ApiError | ChannelError;

/** Tells the failure of a request from its result, and from other errors. */
export function isRequestError(value: unknown): value is RequestError {
  return value instanceof ApiError || value instanceof ChannelError;
}

/** Resolves with the error of a request instead of rejecting. */
export async function catchRequestError<T>(
  attempt: () => T | Promise<T>,
): Promise<T | RequestError> {
  try {
    return await attempt();
  } catch (error) {
    if (isRequestError(error)) return error;
    throw error;
  }
}

/** Returns a part of a response. Throws a ResponseError about `subject` if it has an error code. */
export function checkResult<T extends { errorCode: number; errorMessage?: string | null }>(
  part: T | undefined,
  subject: string,
): T {
  if (part === undefined) throw new ChannelError('malformed', `the response is missing ${subject}`);
  const { errorCode, errorMessage } = part;
  if (errorCode === Errors.NONE) return part;
  throw new ResponseError(errorCode, subject, errorMessage || undefined);
}

/** Throws a ResponseError for the first of a topic's partitions that has an error code. */
export function checkPartitionResults(
  topic: string,
  results: readonly { readonly partitionIndex: number; readonly errorCode: number }[],
): void {
  for (const result of results) {
    const name = toPartitionName({ topic, partition: result.partitionIndex });
    checkResult(result, `partition ${name}`);
  }
}

/** Returns the partition name, such as `orders-0`. Maps of partitions use it as their key. */
export function toPartitionName({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`;
}

/** Nests partitions under their topics, as requests do. `toEntry` converts each partition. */
export function nestByTopic<Item extends TopicPartition, Entry>(
  items: readonly Item[],
  toEntry: (item: Item) => Entry,
): { name: string; partitions: Entry[] }[] {
  const itemsByTopic = groupBy(items, ({ topic }) => topic);
  return [...itemsByTopic].map(([name, topicItems]) => ({
    name,
    partitions: topicItems.map(toEntry),
  }));
}

/** Returns a copy in alphabetical order, which does not depend on the user's locale. */
export function sortAlphabetically<T>(items: readonly T[], getName: (item: T) => string): T[] {
  return [...items].sort((left, right) => getName(left).localeCompare(getName(right), 'en'));
}
