/** One process of a share consumer. It sends heartbeats, and has a session with each leader. */
import { ShareGroupHeartbeat } from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import type { ClientProcess } from '../clients/client';
import {
  type BrokerAddress,
  expectNoError,
  RetriableError,
  shouldRetry,
} from '../clients/cluster-view';
import type { Participant } from '../groups/churning-group';
import type { Oracle } from './oracle';
import { type QueuePartition, SHARE_GROUP, type ShareSlot } from './plan';
import type { AcknowledgeType, Lock, RecordLedger } from './record-ledger';
import { type SessionOwner, ShareSession } from './session';

export interface ConsumerContext {
  readonly partitions: readonly QueuePartition[];
  readonly ledger: RecordLedger;
  readonly oracle: Oracle;
  failed(error: unknown): void;
}

const MAX_HEARTBEAT_PAUSE_MS = 1500;
const ROUTE_MS = 300;
/** Every consumer fails on each record whose offset is a multiple of this. */
const POISON = 41;
const FENCED: readonly number[] = [Errors.UNKNOWN_MEMBER_ID, Errors.FENCED_MEMBER_EPOCH];

export class ShareConsumer implements Participant, SessionOwner {
  /** It keeps most records until their locks have expired. */
  isBehind = false;
  isLeaving = false;
  /** The faults have ended, and it works as fast as it can. */
  isDraining = false;
  readonly memberId: string;
  readonly platform: ClientProcess['platform'];
  readonly ledger: RecordLedger;
  readonly oracle: Oracle;
  #epoch = 0;
  #assigned: readonly QueuePartition[] = [];
  readonly #leaders = new Map<QueuePartition, string>();
  readonly #sessions = new Map<string, Promise<void>>();

  constructor(
    private readonly process: ClientProcess,
    readonly slot: ShareSlot,
    private readonly context: ConsumerContext,
  ) {
    this.memberId = process.cluster.clientId;
    this.platform = process.platform;
    this.ledger = context.ledger;
    this.oracle = context.oracle;
  }

  async run(): Promise<void> {
    const { random } = this.platform;
    await Promise.all([
      this.#repeat(
        () => this.#heartbeat(),
        () => random.below(MAX_HEARTBEAT_PAUSE_MS),
      ),
      this.#repeat(
        () => this.#route(),
        () => ROUTE_MS,
      ),
    ]);
    await Promise.all(this.#sessions.values());
    await this.process.cluster.retry(() => this.#sendHeartbeat(-1));
  }

  wantedFrom(host: string): readonly QueuePartition[] {
    return this.isLeaving ? [] : this.#assigned.filter((one) => this.#leaders.get(one) === host);
  }

  chooseAcknowledgeType({ offset, isGap }: Lock): AcknowledgeType | undefined {
    const rng = this.platform.random.below(100);
    if (this.isBehind && rng > 2) return undefined;
    if (isGap) return 'gap';
    if (offset % POISON === 0) return 'release';
    if (this.isDraining || rng < 70) return 'accept';
    if (rng < 80) return 'release';
    if (rng < 84) return 'reject';
    return rng < 88 ? 'renew' : undefined;
  }

  async work(): Promise<void> {
    const { clock, random } = this.platform;
    if (!this.isDraining) await clock.sleep(random.below(this.slot.maxPauseMs));
  }

  async #repeat(step: () => Promise<void>, pauseMs: () => number): Promise<void> {
    while (!this.isLeaving) {
      await this.process.cluster.retry(step, () => this.isLeaving);
      await this.platform.clock.sleep(pauseMs());
    }
  }

  async #heartbeat(): Promise<void> {
    const { errorCode, memberEpoch, assignment } = await this.#sendHeartbeat(this.#epoch);
    if (FENCED.includes(errorCode)) {
      [this.#epoch, this.#assigned] = [0, []];
      throw new RetriableError('the member was fenced');
    }
    expectNoError(errorCode, `ShareGroupHeartbeat of ${this.memberId}`);
    this.#epoch = memberEpoch;
    if (assignment === null) return;
    this.#assigned = this.context.partitions.filter(({ topicId, index }) =>
      assignment.topicPartitions.some(
        (one) => one.topicId === topicId && one.partitions.includes(index),
      ),
    );
  }

  async #sendHeartbeat(memberEpoch: number) {
    const channel = await this.process.cluster.coordinator(SHARE_GROUP);
    return channel.request(ShareGroupHeartbeat, 1, {
      groupId: SHARE_GROUP,
      memberId: this.memberId,
      memberEpoch,
      subscribedTopicNames: [...new Set(this.context.partitions.map(({ topic }) => topic))],
    });
  }

  /** Like a real client, it stays with a leader until it gets an error, even with a deposed one. */
  async #route(): Promise<void> {
    for (const partition of this.#assigned) {
      if (this.#sessions.has(this.#leaders.get(partition) ?? '')) continue;
      const place = await this.process.cluster.leaderAddress(partition.topic, partition.index);
      this.#leaders.set(partition, place.host);
      if (this.#sessions.has(place.host)) continue;
      this.#sessions.set(place.host, this.#runSession(place));
    }
  }

  async #runSession(place: BrokerAddress): Promise<void> {
    const { cluster } = this.process;
    try {
      await new ShareSession(this, place.host, await cluster.channel(place)).run();
    } catch (error) {
      if (!shouldRetry(error)) this.context.failed(error);
    }
    cluster.forget();
    this.#sessions.delete(place.host);
    for (const [one, host] of this.#leaders) if (host === place.host) this.#leaders.delete(one);
  }
}
