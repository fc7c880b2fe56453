/** Manages the share sessions and the share partitions that this broker leads (KIP-932). */
import { BoundedMap } from '../../base/bounded-map';
import type { Offset } from '../../base/ids';
import { SHARE_VERSION } from '../../metadata/features';
import type { MetadataDelta } from '../../metadata/image/delta';
import type { MetadataImage } from '../../metadata/image/image';
import { Errors } from '../../protocol/errors';
import type { Partition } from '../../replication/partition/partition';
import type { Settings } from '../../settings/settings';
import { type OffsetRange, sizeOf } from '../../share/acknowledgements';
import { coordinatorKey, type SharePartitionKey } from '../../share/persister';
import { type ShareRules, shareRules } from '../../share/rules';
import { LeaderSharePartition, type SharePartitionContext } from './leader-share-partition';
import { partitionKey, type ShareSession, ShareSessions } from './sessions';

export type SharePartitionManagerOptions = Omit<
  SharePartitionContext,
  'rulesOf' | 'nextTick' | 'hasOtherBrokers' | 'onClosed' | 'onGivenUp'
> & { readonly settings: Settings; image(): MetadataImage };

/** Beyond this number of share partitions, the oldest `givenUp` entry is evicted. */
const MAX_GIVEN_UP_ENTRIES = 10_000;

export class SharePartitionManager {
  readonly sessions: ShareSessions;
  /** How many records were rejected or out of attempts. The stored state does not record this. */
  readonly givenUp = new BoundedMap<
    string,
    SharePartitionKey & { count: number; lastOffset: Offset }
  >(MAX_GIVEN_UP_ENTRIES);
  /** Only partitions that a session uses, or whose last changes are being stored. */
  readonly #partitions = new Map<string, LeaderSharePartition>();
  readonly #context: SharePartitionContext;
  #isStopped = false;
  #tick = 0;

  constructor(private readonly options: SharePartitionManagerOptions) {
    this.sessions = new ShareSessions(options.logger);
    this.#context = {
      ...options,
      rulesOf: (groupId) => this.rulesOf(groupId),
      nextTick: () => this.nextTick(),
      hasOtherBrokers: () => options.image().brokers.size > 1,
      onClosed: ({ key }) => this.#partitions.delete(coordinatorKey(key)),
      onGivenUp: (key, records) => this.#countGivenUp(key, records),
    };
  }

  get partitions(): readonly LeaderSharePartition[] {
    return [...this.#partitions.values()];
  }

  /** No load, write or dead letter is in progress. */
  get isIdle(): boolean {
    return this.partitions.every(({ isIdle }) => isIdle);
  }

  nextTick(): number {
    return ++this.#tick;
  }

  /** Each request reads them again, so a changed setting applies to the next one. */
  rulesOf(groupId: string): ShareRules {
    const { image, settings, deadLetters } = this.options;
    return shareRules(groupId, image(), settings, deadLetters.isEnabled(groupId));
  }

  /** Undefined if the partition is not in memory, or if its state is out of date. */
  find(key: SharePartitionKey): LeaderSharePartition | undefined {
    const sharePartition = this.#partitions.get(coordinatorKey(key));
    sharePartition?.checkLeader();
    return sharePartition?.closedWith === undefined ? sharePartition : undefined;
  }

  /** Starts to load the share partition if necessary. Undefined if this broker does not lead. */
  use(session: ShareSession, partition: Partition): LeaderSharePartition | undefined {
    if (!partition.isLeader || this.#isStopped) return undefined;
    const key = {
      groupId: session.groupId,
      topicId: partition.topicId,
      partition: partition.index,
    };
    let sharePartition = this.find(key);
    if (sharePartition === undefined) {
      sharePartition = new LeaderSharePartition(key, partition, this.#context);
      this.#partitions.set(coordinatorKey(key), sharePartition);
    }
    session.used.set(partitionKey(key), sharePartition);
    sharePartition.use(session.memberId);
    return sharePartition;
  }

  #countGivenUp(key: SharePartitionKey, records: OffsetRange): void {
    const id = coordinatorKey(key);
    const count = (this.givenUp.get(id)?.count ?? 0) + sizeOf(records);
    this.givenUp.set(id, { ...key, count, lastOffset: records.lastOffset });
  }

  /** Moves all lock deadlines earlier. Resolves when those that have now expired are stored. */
  async ageLocks(byMs: number): Promise<void> {
    await Promise.all(this.partitions.map((sharePartition) => sharePartition.ageLocks(byMs)));
  }

  onMetadataUpdate(image: MetadataImage, { features, configs }: MetadataDelta): void {
    if (features.has(SHARE_VERSION) && image.featureLevel(SHARE_VERSION) === 0) {
      this.sessions.closeAll();
    }
    // A larger window or another isolation level can give waiting fetches their records.
    if (configs.size > 0)
      for (const sharePartition of this.partitions) sharePartition.waiting.wake();
  }

  close(): void {
    this.#isStopped = true;
    for (const sharePartition of this.partitions)
      sharePartition.close(Errors.NOT_LEADER_OR_FOLLOWER);
  }
}
