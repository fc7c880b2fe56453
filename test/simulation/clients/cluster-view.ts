/** The connections of a simulated client, and what it knows about the cluster. */
import {
  Channel,
  type ChannelContext,
  ChannelCounters,
  ChannelError,
  channelBuffers,
} from '../../../src/client/channel';
import type { Platform } from '../../../src/platform/platform';
import { FindCoordinator, Metadata } from '../../../src/protocol/apis';
import { Errors, errorName, isRetriable } from '../../../src/protocol/errors';

export interface BrokerAddress {
  readonly host: string;
  readonly port: number;
}

interface Leader extends BrokerAddress {
  readonly leaderEpoch: number;
}

interface Connection {
  readonly channel: Promise<Channel>;
  readonly counters: ChannelCounters;
}

const keyOf = ({ host, port }: BrokerAddress): string => `${host}:${port}`;

const METADATA_VERSION = 9;
const FIND_COORDINATOR_VERSION = 3;
const RETRY_MS = 100;

/** A temporary error after which the client retries. All other errors end the client. */
export class RetriableError extends Error {
  override readonly name = 'TryAgain';
}

/** Returns whether the client retries after this error. */
export const shouldRetry = (error: unknown): boolean =>
  error instanceof RetriableError || error instanceof ChannelError;

/** Throws `RetriableError` for temporary error codes, and an Error for unexpected ones. */
export function expectNoError(errorCode: number, what: string): void {
  if (errorCode === Errors.NONE) return;
  const sentence = `${what} got ${errorName(errorCode)}`;
  if (isRetriable(errorCode) || RETRIABLE_ERRORS.has(errorCode)) throw new RetriableError(sentence);
  throw new Error(sentence);
}

/**
 * Kafka's clients do not retry after these errors, but in simulations with failing disks they are
 * temporary.
 */
const RETRIABLE_ERRORS: ReadonlySet<number> = new Set([Errors.KAFKA_STORAGE_ERROR]);

export class ClusterView {
  readonly clientId: string;
  readonly #platform: Platform;
  readonly #bootstrap: readonly BrokerAddress[];
  readonly #world: ChannelContext;
  readonly #connections = new Map<string, Connection>();
  /** The nodes to which a connection has ever failed or timed out. */
  readonly #failedNodes = new Set<string>();
  readonly #leaders = new Map<string, Leader>();
  /** The newest known leader epoch of each partition. Older leaders are ignored. */
  readonly #newestEpochs = new Map<string, number>();
  readonly #coordinators = new Map<string, BrokerAddress>();
  #attempts = 0;

  constructor(platform: Platform, clientId: string, bootstrap: readonly BrokerAddress[]) {
    this.#platform = platform;
    this.clientId = clientId;
    this.#bootstrap = bootstrap;
    const { clock, network } = platform;
    this.#world = { clock, network, buffers: channelBuffers() };
  }

  /**
   * Calls `attempt` until it succeeds, and retries after temporary errors. Returns undefined when
   * `isOver` returns true.
   */
  async retry<Value>(
    attempt: () => Promise<Value>,
    isOver: () => boolean = () => false,
  ): Promise<Value | undefined> {
    while (!isOver()) {
      try {
        return await attempt();
      } catch (error) {
        if (!shouldRetry(error)) throw error;
        this.forget();
        await this.#platform.clock.sleep(RETRY_MS + this.#platform.random.below(RETRY_MS));
      }
    }
    return undefined;
  }

  /** Discards all metadata, because it may be outdated. */
  forget(): void {
    this.#leaders.clear();
    this.#coordinators.clear();
  }

  /** Connects to the next node in turn. Like a real client, it prefers nodes that answer. */
  any(): Promise<Channel> {
    this.#attempts += 1;
    const answering = this.#bootstrap.filter((place) => this.#isAnswering(place));
    const places = answering.length > 0 ? answering : this.#bootstrap;
    return this.channel(places[this.#attempts % places.length] as BrokerAddress);
  }

  /** After a failure, only a response counts, because a frozen process accepts connections. */
  #isAnswering(place: BrokerAddress): boolean {
    const key = keyOf(place);
    const responses = this.#connections.get(key)?.counters.responses ?? 0;
    return responses > 0 || !this.#failedNodes.has(key);
  }

  channel(place: BrokerAddress): Promise<Channel> {
    const key = keyOf(place);
    const open = this.#connections.get(key);
    if (open !== undefined) return open.channel;
    const counters = new ChannelCounters();
    const opening = Channel.connect(this.#world, {
      ...place,
      clientId: this.clientId,
      connectTimeoutMs: 3000,
      requestTimeoutMs: 10_000,
      counters,
    });
    this.#connections.set(key, { channel: opening, counters });
    const lost = (): void => {
      this.#connections.delete(key);
      this.#failedNodes.add(key);
    };
    opening.then((channel) => channel.onClosed(lost), lost);
    return opening;
  }

  /** Returns a connection to the leader of a partition. */
  async leader(topic: string, partition: number): Promise<Channel> {
    const known = this.#leaders.get(`${topic}-${partition}`);
    return this.channel(known ?? (await this.leaderAddress(topic, partition)));
  }

  async leaderAddress(topic: string, partition: number): Promise<BrokerAddress> {
    const key = `${topic}-${partition}`;
    if (!this.#leaders.has(key)) await this.#refresh(topic);
    const place = this.#leaders.get(key);
    if (place === undefined) throw new RetriableError(`${key} has no leader`);
    return place;
  }

  /** Returns the leader epoch that `leader` found. */
  leaderEpoch(topic: string, partition: number): number {
    return this.#leaders.get(`${topic}-${partition}`)?.leaderEpoch ?? -1;
  }

  /** Returns a connection to the coordinator of a group or a transactional id. */
  async coordinator(key: string, kind: 'group' | 'transaction' = 'group'): Promise<Channel> {
    const name = `${kind} ${key}`;
    let place = this.#coordinators.get(name);
    if (place === undefined) {
      const channel = await this.any();
      const body = { key, keyType: kind === 'group' ? 0 : 1 };
      const answer = await channel.request(FindCoordinator, FIND_COORDINATOR_VERSION, body);
      expectNoError(answer.errorCode, 'FindCoordinator');
      place = { host: answer.host, port: answer.port };
      this.#coordinators.set(name, place);
    }
    return this.channel(place);
  }

  async #refresh(topic: string): Promise<void> {
    const channel = await this.any();
    const body = {
      topics: [{ name: topic }],
      allowAutoTopicCreation: false,
      includeTopicAuthorizedOperations: false,
    };
    const answer = await channel.request(Metadata, METADATA_VERSION, body);
    const places = new Map(
      answer.brokers.map(({ nodeId, host, port }) => [nodeId, { host, port }]),
    );
    for (const { errorCode, partitions } of answer.topics) {
      expectNoError(errorCode, 'Metadata');
      for (const { partitionIndex, leaderId, leaderEpoch } of partitions) {
        const place = places.get(leaderId);
        const key = `${topic}-${partitionIndex}`;
        if (place === undefined || leaderEpoch < (this.#newestEpochs.get(key) ?? -1)) continue;
        this.#newestEpochs.set(key, leaderEpoch);
        this.#leaders.set(key, { ...place, leaderEpoch });
      }
    }
  }
}
