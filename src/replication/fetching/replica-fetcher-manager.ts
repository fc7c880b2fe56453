/**
 * All fetchers of a broker. Each leader that this broker follows has up to `num.replica.fetchers`
 * of them. A fetcher is created for its first partition and closed after its last.
 */
import type { NodeId } from '../../base/ids';
import { javaHash } from '../../base/java-hash-map';
import type { Channel } from '../../client/channel';
import type { MetadataDelta } from '../../metadata/image/delta';
import type { MetadataImage } from '../../metadata/image/image';
import type { Partition } from '../partition/partition';
import type { PartitionListener, ReplicaManager } from '../replica-manager';
import { ReplicaFetcher, type ReplicaFetcherOptions } from './replica-fetcher';

export interface ReplicaFetcherManagerOptions
  extends Omit<
    ReplicaFetcherOptions,
    'leaderId' | 'connectMain' | 'connectExpress' | 'metadataVersion'
  > {
  readonly replicaManager: ReplicaManager;
  readonly newClient: (clientId: string) => BrokerConnections;
  /** The current `num.replica.fetchers`. */
  readonly fetchersPerLeader: () => number;
  /** The latest metadata image. */
  readonly image: () => MetadataImage;
}

/** One connection to each broker, opened when it is first needed. */
export interface BrokerConnections {
  /** Rejects with a ChannelError. */
  channelTo(brokerId: NodeId): Promise<Channel>;
  /** The next `channelTo` opens a new connection without a backoff. */
  disconnect(brokerId: NodeId): void;
  close(): void;
}

/** A fetcher and its connections. */
interface Entry {
  readonly leaderId: NodeId;
  readonly fetcher: ReplicaFetcher;
  readonly connections: readonly BrokerConnections[];
}

export class ReplicaFetcherManager implements PartitionListener {
  readonly #options: ReplicaFetcherManagerOptions;
  readonly #entries = new Map<string, Entry>();
  /** The key of each partition's fetcher. */
  readonly #assigned = new Map<Partition, string>();
  readonly #stopping = new Set<Promise<void>>();
  #fetchersPerLeader = 0;
  #isStarted = false;
  #removeListener: (() => void) | undefined;

  constructor(options: ReplicaFetcherManagerOptions) {
    this.#options = options;
  }

  /** Starts to fetch for all followers. Call it after this broker has registered. */
  start(): void {
    const { replicaManager, fetchersPerLeader } = this.#options;
    this.#isStarted = true;
    this.#fetchersPerLeader = fetchersPerLeader();
    this.#removeListener = replicaManager.addListener(this);
    for (const partition of replicaManager.all()) this.changed(partition);
  }

  /** Resolves when all fetchers have stopped. Nothing is appended after that. */
  async stop(): Promise<void> {
    this.#isStarted = false;
    this.#removeListener?.();
    for (const key of [...this.#entries.keys()]) this.#close(key);
    this.#assigned.clear();
    await Promise.all(this.#stopping);
  }

  changed(partition: Partition): void {
    const { followerRole } = partition;
    if (followerRole === undefined) {
      this.removed(partition);
      return;
    }
    const key = this.#keyFor(partition, followerRole.leaderId);
    if (this.#assigned.get(partition) !== key) this.removed(partition);
    this.#assigned.set(partition, key);
    this.#entry(key, followerRole.leaderId).fetcher.add(partition);
  }

  removed(partition: Partition): void {
    const key = this.#assigned.get(partition);
    if (key === undefined) return;
    this.#assigned.delete(partition);
    const fetcher = this.#entries.get(key)?.fetcher;
    fetcher?.remove(partition);
    if (fetcher?.partitionCount === 0) this.#close(key);
  }

  readyToFetch(partition: Partition): void {
    const key = this.#assigned.get(partition);
    if (key !== undefined) this.#entries.get(key)?.fetcher.readyToFetch(partition);
  }

  /** The metadata image changed: leaders may have new addresses, or settings new values. */
  apply(image: MetadataImage, delta: MetadataDelta): void {
    if (!this.#isStarted) return;
    for (const { leaderId, fetcher, connections } of this.#entries.values()) {
      if (!delta.brokers.has(leaderId)) continue;
      // After a restart of the leader, connect at once instead of waiting for the backoff.
      const hasRestarted = delta.before.broker(leaderId)?.epoch !== image.broker(leaderId)?.epoch;
      if (hasRestarted) for (const connection of connections) connection.disconnect(leaderId);
      fetcher.retry();
    }
    if (delta.configs.size > 0) this.#applySettings();
  }

  #applySettings(): void {
    for (const { fetcher } of this.#entries.values()) fetcher.retry();
    const fetchersPerLeader = this.#options.fetchersPerLeader();
    if (fetchersPerLeader === this.#fetchersPerLeader) return;
    this.#fetchersPerLeader = fetchersPerLeader;
    for (const partition of [...this.#assigned.keys()]) this.changed(partition);
  }

  #keyFor(partition: Partition, leaderId: NodeId): string {
    return `${leaderId}:${hashOf(partition) % this.#fetchersPerLeader}`;
  }

  #entry(key: string, leaderId: NodeId): Entry {
    const known = this.#entries.get(key);
    if (known !== undefined) return known;
    const created = this.#create(key, leaderId);
    this.#entries.set(key, created);
    return created;
  }

  #create(key: string, leaderId: NodeId): Entry {
    const { newClient, nodeId, image, ...options } = this.#options;
    const clientId = `broker-${nodeId}-fetcher-${key.slice(key.indexOf(':') + 1)}`;
    const main = newClient(clientId);
    const express = newClient(clientId);
    const fetcher = new ReplicaFetcher({
      ...options,
      nodeId,
      leaderId,
      metadataVersion: () => image().metadataVersion,
      connectMain: () => main.channelTo(leaderId),
      connectExpress: () => express.channelTo(leaderId),
    });
    return { leaderId, fetcher, connections: [main, express] };
  }

  #close(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    const stopped = entry.fetcher.stop().finally(() => this.#stopping.delete(stopped));
    this.#stopping.add(stopped);
    for (const connection of entry.connections) connection.close();
  }
}

/** Spreads partitions evenly over the fetchers of a leader. */
function hashOf({ topic, index }: Partition): number {
  return Math.abs((31 * javaHash(topic) + index) | 0);
}
