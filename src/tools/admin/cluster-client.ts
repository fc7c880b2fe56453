/** A client for any Kafka cluster. It finds leaders and coordinators, and retries. */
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

export class ResponseError extends ApiError {
  constructor(
    code: number,
    subject: string,
    /** The broker's own error message, if any. */
    readonly brokerMessage: string | undefined,
  ) {
    const name = errorName(code);
    const text = brokerMessage && brokerMessage !== name ? `${brokerMessage} (${name})` : name;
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
const KEY_TYPES = { group: 0, transaction: 1 } as const;

/** All methods reject with a ChannelError or an ApiError. Only `retry` retries. */
export class ClusterClient {
  #brokers: readonly NodeAddress[] = [];
  /** The broker that last responded to `toAny`. */
  #responsive: NodeAddress | undefined;

  constructor(
    readonly platform: Pick<Platform, 'clock' | 'random'>,
    private readonly transport: Transport,
    /** How long `retry` keeps trying, and how long a broker may work on a request. */
    readonly timeoutMs: number,
  ) {}

  /** Whether any broker has responded so far. */
  get hasConnected(): boolean {
    return this.#responsive !== undefined;
  }

  /**
   * Runs `attempt` until it succeeds, fails permanently, or times out. Fails at once if no
   * broker has ever responded, because then the address or the security settings are wrong.
   * `alsoRetry` selects further errors to retry.
   */
  async retry<T>(attempt: () => Promise<T>, alsoRetry?: (error: unknown) => boolean): Promise<T> {
    const { clock } = this.platform;
    const deadlineMs = clock.monotonicMs() + this.timeoutMs;
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        const shouldRetry = this.hasConnected && (isTemporary(error) || alsoRetry?.(error));
        if (!shouldRetry || clock.monotonicMs() >= deadlineMs) throw error;
      }
      await clock.sleep(RETRY_BACKOFF_MS);
    }
  }

  /** The brokers and these topics; all topics for null. Does not check the topics' error codes. */
  async metadata(topics: readonly string[] | null, mayCreate = false): Promise<ClusterMetadata> {
    const request = {
      topics: topics?.map((name) => ({ name })) ?? null,
      allowAutoTopicCreation: mayCreate,
    };
    let metadata = await this.toAny(Metadata, request);
    // The request that creates a topic does not return it. The next one usually does.
    if (mayCreate && metadata.topics.some(({ errorCode }) => errorCode !== Errors.NONE)) {
      metadata = await this.toAny(Metadata, request);
    }
    this.#brokers = metadata.brokers.map(({ nodeId, host, port }) => ({ id: nodeId, host, port }));
    return metadata;
  }

  /** Tries one broker after another. Rejects with the first error if none responds. */
  async toAny<A extends AnyApi>(api: A, body: Body<A>): Promise<ResponseOf<A>> {
    const first = this.#responsive === undefined ? [] : [this.#responsive];
    let firstError: unknown;
    for (const node of new Set([...first, ...this.transport.bootstrap, ...this.#brokers])) {
      try {
        const response = await this.#send(node, api, body);
        this.#responsive = node;
        return response;
      } catch (error) {
        if (!isTemporary(error)) throw error;
        firstError ??= error;
      }
    }
    throw firstError;
  }

  /** Sends to a broker of the last `metadata`. `maxVersion` replaces the one of `MAX_VERSIONS`. */
  async toBroker<A extends AnyApi>(
    id: NodeId,
    api: A,
    body: Body<A>,
    maxVersion?: number,
  ): Promise<ResponseOf<A>> {
    const node = this.#brokers.find((broker) => broker.id === id);
    if (node !== undefined) return this.#send(node, api, body, maxVersion);
    const what = id < 0 ? 'a partition has no leader' : `broker ${id} is not running`;
    throw new ApiError(Errors.LEADER_NOT_AVAILABLE, what);
  }

  async toAll<A extends AnyApi>(api: A, body: Body<A>): Promise<ResponseOf<A>[]> {
    const { brokers } = await this.metadata([]);
    return Promise.all(brokers.map(({ nodeId }) => this.toBroker(nodeId, api, body)));
  }

  /** With KRaft, this is any broker. With ZooKeeper, only one accepts changes of topics. */
  async toController<A extends AnyApi>(api: A, body: RequestDraft<A>): Promise<ResponseOf<A>> {
    const { controllerId } = await this.metadata([]);
    if (controllerId < 0) throw new ApiError(Errors.NOT_CONTROLLER, 'there is no controller');
    return this.toBroker(controllerId, api, body);
  }

  /** Sends to the coordinator of a group id or transactional id. */
  async toCoordinator<A extends AnyApi>(
    type: keyof typeof KEY_TYPES,
    key: string,
    api: A,
    body: Body<A>,
  ): Promise<ResponseOf<A>> {
    return this.#send(await this.coordinatorOf(type, key), api, body);
  }

  async coordinatorOf(type: keyof typeof KEY_TYPES, key: string): Promise<NodeAddress> {
    const found = await this.toAny(FindCoordinator, { key, keyType: KEY_TYPES[type] });
    const { nodeId, host, port } = checked(found, `${type} ${key}`);
    return { id: nodeId, host, port };
  }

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
    const newest = channel.latestUsableVersion(api);
    if (newest === undefined) {
      const message = `${node.host}:${node.port} does not support the request ${api.name}`;
      throw new ChannelError('unsupported', message);
    }
    const version = Math.min(newest, maxVersion ?? newest);
    const request = typeof body === 'function' ? (body as CreateBody<A>)(version) : body;
    return channel.request(api, version, request);
  }
}

/** Whether the error is retriable. */
export function isTemporary(error: unknown): boolean {
  if (error instanceof ApiError) return isRetriable(error.code);
  const failures = ['unreachable', 'closed', 'timed-out'];
  return error instanceof ChannelError && failures.includes(error.failure);
}

export type RequestError = ApiError | ChannelError;
export const isRequestError = (value: unknown): value is RequestError =>
  value instanceof ApiError || value instanceof ChannelError;

/** Resolves with the error of a request instead of rejecting. */
export async function orError<T>(attempt: () => T | Promise<T>): Promise<T | RequestError> {
  try {
    return await attempt();
  } catch (error) {
    if (isRequestError(error)) return error;
    throw error;
  }
}

/** Returns a part of a response. Throws a ResponseError about `subject` if it has an error code. */
export function checked<T extends { errorCode: number; errorMessage?: string | null }>(
  part: T | undefined,
  subject: string,
): T {
  if (part === undefined) throw new ChannelError('malformed', `the response is missing ${subject}`);
  const { errorCode, errorMessage } = part;
  if (errorCode === Errors.NONE) return part;
  throw new ResponseError(errorCode, subject, errorMessage || undefined);
}

/** For example `orders-0`. */
export const partitionName = ({ topic, partition }: TopicPartition): string =>
  `${topic}-${partition}`;

/** The shape in which requests name partitions. */
export const byTopic = <Item extends TopicPartition, Part>(
  items: readonly Item[],
  partOf: (item: Item) => Part,
) =>
  Array.from(
    groupBy(items, ({ topic }) => topic),
    ([name, all]) => ({ name, partitions: all.map(partOf) }),
  );

export const sortedBy = <T>(items: readonly T[], nameOf: (item: T) => string): T[] =>
  [...items].sort((one, other) => nameOf(one).localeCompare(nameOf(other), 'en'));
