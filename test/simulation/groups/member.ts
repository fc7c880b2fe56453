/**
 * One process of a member, with either protocol. Instead of reading records, it raises the
 * committed offset of each of its partitions by one in each round.
 */
import type { Channel } from '../../../src/client/channel';
import {
  ConsumerGroupHeartbeat,
  Heartbeat,
  JoinGroup,
  LeaveGroup,
  OffsetCommit,
  OffsetFetch,
  SyncGroup,
} from '../../../src/protocol/apis';
import {
  decodeAssignment,
  decodeSubscription,
  encodeAssignment,
  encodeSubscription,
} from '../../../src/protocol/consumer-protocol';
import { Errors } from '../../../src/protocol/errors';
import type { ClientProcess } from '../clients/client';
import { expectNoError, RetriableError } from '../clients/cluster-view';
import type { Hold, Ownership } from './ownership';
import { GROUP, type MemberKind, REBALANCE_TIMEOUT_MS, SESSION_TIMEOUT_MS } from './plan';

const MAX_PAUSE_MS = 800;
/** After these errors the client is not a member, and owns nothing. */
const FENCED: readonly number[] = [
  Errors.UNKNOWN_MEMBER_ID,
  Errors.ILLEGAL_GENERATION,
  Errors.FENCED_MEMBER_EPOCH,
  Errors.FENCED_INSTANCE_ID,
  Errors.UNRELEASED_INSTANCE_ID,
  Errors.GROUP_ID_NOT_FOUND,
];

export class GroupMember {
  readonly holds = new Map<number, Hold>();
  /** It still sends heartbeats and commits, but does not react to rebalances. */
  isBehind = false;
  isLeaving = false;
  #memberId = '';
  #epoch = 0;
  #topicId: string | undefined;
  #mustJoin = true;

  constructor(
    private readonly process: ClientProcess,
    private readonly kind: MemberKind,
    private readonly instanceId: string | null,
    private readonly partitions: number,
    private readonly ownership: Ownership,
  ) {}

  /** Resolves when the member has left. */
  async run(): Promise<void> {
    const { cluster, platform } = this.process;
    while (!this.isLeaving) {
      await cluster.retry(
        async () => this.#round(await cluster.coordinator(GROUP)),
        () => this.isLeaving,
      );
      await platform.clock.sleep(platform.random.below(MAX_PAUSE_MS));
    }
    this.holds.clear();
    await cluster.retry(async () => this.#leave(await cluster.coordinator(GROUP)));
  }

  get #identity() {
    return {
      groupId: GROUP,
      memberId: this.#memberId,
      groupInstanceId: this.instanceId,
      generationId: this.#epoch,
    };
  }

  async #round(channel: Channel): Promise<void> {
    if (this.kind === 'consumer') await this.#consumerHeartbeat(channel);
    else if (this.#mustJoin && !this.isBehind) await this.#joinAndSync(channel);
    else this.#check((await channel.request(Heartbeat, 4, this.#identity)).errorCode);
    await this.#commit(channel);
  }

  async #consumerHeartbeat(channel: Channel): Promise<void> {
    const askedAt = this.ownership.now();
    const [topicId, partitions] = [this.#topicId, [...this.holds.keys()]];
    const { errorCode, memberId, memberEpoch, assignment } = await channel.request(
      ConsumerGroupHeartbeat,
      1,
      {
        groupId: GROUP,
        memberId: this.process.cluster.clientId,
        memberEpoch: this.#epoch,
        instanceId: this.instanceId,
        rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
        ...(this.instanceId ? { subscribedTopicRegex: GROUP } : { subscribedTopicNames: [GROUP] }),
        topicPartitions: topicId && partitions.length > 0 ? [{ topicId, partitions }] : [],
      },
    );
    this.#check(errorCode);
    [this.#memberId, this.#epoch] = [memberId ?? '', memberEpoch];
    const [topic] = assignment?.topicPartitions ?? [];
    this.#topicId ??= topic?.topicId;
    if (!this.isBehind) await this.#accept(channel, topic?.partitions ?? [], askedAt);
  }

  async #joinAndSync(channel: Channel): Promise<void> {
    // A static member can miss a generation of a classic group, and must not keep partitions then.
    if (this.kind === 'eager' || this.instanceId !== null) this.holds.clear();
    const owned = [...this.holds.keys()];
    const metadata = encodeSubscription({
      topics: [GROUP],
      ownedPartitions: [{ topic: GROUP, partitions: owned }],
    });
    const joined = await channel.request(JoinGroup, 6, {
      ...this.#identity,
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      protocolType: 'consumer',
      protocols: [{ name: 'even', metadata }],
    });
    if (joined.errorCode === Errors.MEMBER_ID_REQUIRED) this.#memberId = joined.memberId;
    if (!this.#check(joined.errorCode)) return;
    [this.#memberId, this.#epoch] = [joined.memberId, joined.generationId];
    const askedAt = this.ownership.now();
    const assignments = assignEvenly(joined.members, this.partitions);
    const synced = await channel.request(SyncGroup, 3, { ...this.#identity, assignments });
    if (!this.#check(synced.errorCode)) return;
    const assigned = decodeAssignment(synced.assignment).assignedPartitions[0]?.partitions ?? [];
    await this.#accept(channel, assigned, askedAt);
    this.#mustJoin = owned.some((partition) => !assigned.includes(partition));
  }

  /** Commits and revokes the partitions that are no longer assigned. Then takes the new ones. */
  async #accept(channel: Channel, assigned: readonly number[], askedAt: number): Promise<void> {
    const owner = this.instanceId ?? this.#memberId;
    for (const partition of assigned)
      this.ownership.assigned(owner, partition, this.#epoch, askedAt);
    const revoked = [...this.holds.keys()].filter((partition) => !assigned.includes(partition));
    if (revoked.length > 0) await this.#commit(channel);
    for (const partition of revoked) this.holds.delete(partition);
    const partitionIndexes = assigned.filter((partition) => !this.holds.has(partition));
    if (partitionIndexes.length === 0) return;
    const since = this.ownership.now();
    const fetched = await channel.request(OffsetFetch, 5, {
      groupId: GROUP,
      topics: [{ name: GROUP, partitionIndexes }],
    });
    expectNoError(fetched.errorCode, 'OffsetFetch');
    for (const { partitionIndex: partition, committedOffset } of fetched.topics[0]?.partitions ??
      []) {
      this.holds.set(partition, { owner, partition, since, offset: Number(committedOffset) });
    }
  }

  async #commit(channel: Channel): Promise<void> {
    if (this.holds.size === 0) return;
    const partitions = Array.from(this.holds.values(), ({ partition, offset }) => ({
      partitionIndex: partition,
      committedOffset: BigInt(offset + 1),
      committedMetadata: null,
    }));
    const sentAt = this.ownership.now();
    const { topics } = await channel.request(OffsetCommit, 9, {
      ...this.#identity,
      generationIdOrMemberEpoch: this.#epoch,
      topics: [{ name: GROUP, partitions }],
    });
    if (!topics[0]?.partitions.every(({ errorCode }) => this.#check(errorCode))) return;
    for (const hold of this.holds.values()) {
      hold.offset += 1;
      this.ownership.committed(hold, sentAt);
    }
  }

  /** Like real clients, it ignores the response. */
  async #leave(channel: Channel): Promise<void> {
    const { instanceId } = this;
    if (this.kind === 'consumer') {
      const memberEpoch = instanceId === null ? -1 : -2;
      await channel.request(ConsumerGroupHeartbeat, 1, {
        ...this.#identity,
        instanceId,
        memberEpoch,
      });
    } else if (instanceId === null) {
      await channel.request(LeaveGroup, 3, { groupId: GROUP, members: [this.#identity] });
    }
  }

  /** Returns false if the member must rejoin. Throws for other errors. */
  #check(errorCode: number): boolean {
    if (errorCode === Errors.REBALANCE_IN_PROGRESS || errorCode === Errors.MEMBER_ID_REQUIRED) {
      this.#mustJoin = true;
      return false;
    }
    if (FENCED.includes(errorCode)) {
      this.holds.clear();
      if (errorCode !== Errors.ILLEGAL_GENERATION) this.#memberId = '';
      [this.#epoch, this.#mustJoin] = [0, true];
      throw new RetriableError('the member was fenced');
    }
    if (errorCode === Errors.STALE_MEMBER_EPOCH) throw new RetriableError('the epoch has changed');
    expectNoError(errorCode, `a request of ${this.process.cluster.clientId}`);
    return true;
  }
}

/** The work of a classic leader. A partition that another member still owns stays unassigned. */
function assignEvenly(members: readonly { memberId: string; metadata: Buffer }[], count: number) {
  const owned = members.map(
    ({ metadata }) => decodeSubscription(metadata).ownedPartitions[0]?.partitions ?? [],
  );
  return members.map(({ memberId }, index) => {
    const partitions = Array.from({ length: count }, (_, partition) => partition)
      .filter((partition) => partition % members.length === index)
      .filter(
        (partition) => !owned.some((own, other) => other !== index && own.includes(partition)),
      );
    return {
      memberId,
      assignment: encodeAssignment({ assignedPartitions: [{ topic: GROUP, partitions }] }),
    };
  });
}
