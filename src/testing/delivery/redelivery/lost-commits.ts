/**
 * Makes consumer groups process each record twice, in the way that a crash just before a commit
 * does. docs/decisions/lost-and-repeated-messages.md has the reasons. It takes five requests:
 *
 * 1. A commit is noted as a lost range (`commit-interceptor.ts`).
 * 2. A heartbeat ends the member's session, so that it has to rejoin.
 * 3. Its OffsetFetch returns the offset from before the commit (`offset-rewriter.ts`).
 * 4. A Fetch at that offset starts the redelivery.
 * 5. The second commit of the records removes the range.
 */
import { whenReady } from '../../../base/when-ready';
import type { ResponseDraft } from '../../../protocol/api';
import type { Fetch } from '../../../protocol/apis/fetch';
import { Errors } from '../../../protocol/errors';
import { toPartitionName } from '../../../tools/admin/cluster-client';
import type { MemberIds } from '../../../tools/observer/consumer-connection';
import { JOIN_EPOCH } from '../../clients/live-clients';
import type { TestCluster } from '../../cluster';
import { Nodes } from '../../helpers/nodes';
import type { Group } from '../../helpers/types';
import { type CoordinatedGroup, findGroup, removeMember } from '../../state/coordinated-groups';
import { copyBuffers, failRequest } from '../../traffic/faulty-responses';
import type { ClientRequest, Stage } from '../../traffic/traffic';
import { isOnlyGroup, listFetchedPartitions } from '../group-requests';
import { CommitInterceptor } from './commit-interceptor';
import type { RedeliveryContext } from './context';
import { DeliveryTimes, getCommitTimeoutMs } from './delivery-times';
import {
  countRecordsInRange,
  type LostRange,
  LostRanges,
  type OffsetRange,
  UNKNOWN_MEMBER_ID,
  wasRejected,
} from './lost-ranges';
import { type OffsetFetchResponse, OffsetRewriter } from './offset-rewriter';

/** A group that never catches up loses its session after this many commit timeouts. */
const MAX_COMMIT_TIMEOUTS = 3;
/** After an abort, a service gets this long to seek back itself, which fails without a session. */
const SEEK_BACK_TIMEOUT_MS = 3000;
/** For this long, a Fetch may still come from a session that has ended. */
const STALE_FETCH_MS = 3000;

interface GroupTopic {
  readonly groupId: string;
  readonly topic: string;
}

/** The traffic stage that redelivers the records of consumer groups and streams groups. */
export class LostCommits implements Stage {
  readonly type = 'redelivery';
  readonly ranges: LostRanges;
  readonly #nodes: Nodes;
  readonly #times: DeliveryTimes;
  readonly #commitInterceptor: CommitInterceptor;
  readonly #offsetRewriter: OffsetRewriter;

  constructor(
    private readonly cluster: TestCluster,
    private readonly context: RedeliveryContext,
  ) {
    const { clock } = cluster.platform;
    this.ranges = new LostRanges(clock);
    this.#nodes = new Nodes(cluster);
    this.#times = new DeliveryTimes(clock);
    this.#commitInterceptor = new CommitInterceptor(cluster, context, this.ranges, this.#times);
    this.#offsetRewriter = new OffsetRewriter(this.#nodes, this.ranges);
  }

  handle(call: ClientRequest, next: () => unknown): unknown {
    switch (call.entry.api) {
      case 'OffsetCommit':
      case 'TxnOffsetCommit':
        return this.#commitInterceptor.handle(call, next);
      case 'Heartbeat':
      case 'ConsumerGroupHeartbeat':
      case 'StreamsGroupHeartbeat':
        return this.#onHeartbeat(call, next);
      case 'OffsetFetch':
        return whenReady(next(), (response) =>
          this.#offsetRewriter.rewrite(call, response as OffsetFetchResponse),
        );
      case 'Fetch':
        return whenReady(this.#onFetch(call, next), (response) => {
          this.#noteFirstDelivery(call, response as ResponseDraft<typeof Fetch>);
          return response;
        });
      default:
        return next();
    }
  }

  /** Whether no commit is in flight, and the group has had enough time for its redeliveries. */
  isSettled(groupId: string): boolean {
    return (
      !this.#commitInterceptor.isCommitting(groupId) && this.#times.isRedeliveryTimeOver(groupId)
    );
  }

  /** Returns the ranges that the group has committed in this test, and that contain records. */
  async findCommittedRanges(group: Group): Promise<OffsetRange[]> {
    const ranges: OffsetRange[] = [];
    for (const range of this.#listCommitsOfTest(group)) {
      const count = await countRecordsInRange(this.#nodes, range);
      if (count > 0) ranges.push(range);
    }
    return ranges;
  }

  /** Starts to time the first delivery, because this stage may miss a Fetch that is in flight. */
  expectInput(groupId: string): void {
    this.#times.onFirstDelivery(groupId);
  }

  /** Loses commits that the group has already made. */
  rewind({ groupId, members }: Group, ranges: readonly OffsetRange[]): void {
    // This loop must not await, because a heartbeat in between would end the session twice.
    for (const range of ranges) {
      const owner = members.find(({ assignment }) =>
        assignment[range.topic]?.includes(range.partition),
      );
      const memberId = owner?.memberId ?? UNKNOWN_MEMBER_ID;
      this.ranges.add({ groupId, memberId }, range, { isRewound: true });
    }
  }

  /**
   * Reinstates the lost commits, so that their records stay out of the next test. That is
   * impossible for rejected transactions, whose offsets were never stored.
   */
  reinstate(): void {
    for (const groupId of this.ranges.groupIds) {
      for (const range of this.ranges.list(groupId)) {
        if (!wasRejected(range)) this.ranges.remove(groupId, range);
      }
    }
    this.#times.clear();
  }

  clear(): void {
    this.ranges.clear();
    this.#commitInterceptor.clear();
    this.#times.clear();
  }

  /** Returns what the group has read and committed since the test began. A range may be empty. */
  #listCommitsOfTest({ groupId, partitions }: Group): OffsetRange[] {
    const { reads, endOffsetsBeforeTest } = this.cluster.traffic;
    return reads.listPartitionReads(groupId, this.#nodes.image).map((read) => {
      const name = toPartitionName(read);
      const to =
        partitions.find((partition) => toPartitionName(partition) === name)?.committedOffset ?? 0;
      const from = Math.max(read.offset ?? to, endOffsetsBeforeTest.get(name) ?? 0);
      return { topic: read.topic, partition: read.partition, from, to };
    });
  }

  /** A session ends just before a heartbeat, because only that tells the client about it. */
  #onHeartbeat({ request }: ClientRequest, next: () => unknown): unknown {
    const member = request.body as MemberIds & { readonly memberEpoch?: number };
    if (!this.ranges.hasGroup(member.groupId)) return next();
    if (member.memberEpoch === JOIN_EPOCH) this.#onRejoined(member);
    // The request will wait, and its bytes belong to the read buffer of the connection.
    copyBuffers(request.body);
    this.#skipDeletedRecords(member.groupId);
    return this.#endSessionIfDue(member).then(next);
  }

  /**
   * A member that rejoins by itself keeps its id (KIP-848), but fetches its offsets again.
   * Its new session must not end too: Kafka Streams crashes if that happens while its tasks start.
   */
  #onRejoined({ groupId, memberId }: MemberIds): void {
    for (const range of this.#listUnnoticedRanges(groupId)) {
      if (range.memberId === memberId) range.state = 'sessionEnded';
    }
  }

  /** Deleted records cannot be redelivered. Kafka Streams deletes those of its own topics. */
  #skipDeletedRecords(groupId: string): void {
    for (const range of this.ranges.list(groupId)) {
      const startOffsets = this.#nodes.running.map(
        ({ replicas }) => replicas.get(range.topic, range.partition)?.log?.startOffset ?? 0,
      );
      range.from = Math.max(range.from, ...startOffsets);
      if (range.from >= range.to) this.ranges.remove(groupId, range);
    }
  }

  async #endSessionIfDue(member: MemberIds): Promise<void> {
    const { groupId } = member;
    const listDueRanges = () =>
      this.#listUnnoticedRanges(groupId).filter(
        ({ memberId }) => memberId === UNKNOWN_MEMBER_ID || memberId === member.memberId,
      );
    const group = findGroup(this.cluster, groupId);
    if (!group?.runningMemberIds.includes(member.memberId)) return;
    if (listDueRanges().length === 0) return;
    if (await this.#mustKeepSession(group)) return;

    // The ranges may have changed during the await.
    const dueRanges = listDueRanges();
    for (const range of dueRanges) range.state = 'sessionEnded';
    const isCommitterUnknown = dueRanges.some(({ memberId }) => memberId === UNKNOWN_MEMBER_ID);
    const memberIds = isCommitterUnknown ? group.runningMemberIds : [member.memberId];
    await Promise.all(
      memberIds.map((memberId) => removeMember(group.coordinator, { groupId, memberId })),
    );
  }

  /**
   * Whether the end of a session must wait for the group's next commit. That commit would fail,
   * which stops many services, and its records would be delivered three times.
   */
  async #mustKeepSession(group: CoordinatedGroup): Promise<boolean> {
    const { groupId } = group;
    const ranges = this.#listUnnoticedRanges(groupId);
    const firstLossMs = Math.min(...ranges.map(({ lostAtMs }) => lostAtMs));
    const nowMs = this.#nodes.clock.monotonicMs();
    // After a rejection, the wait is for the service to seek back. KafkaJS gets no such time.
    if (ranges.some(wasRejected)) {
      return !group.isKafkaJs && nowMs < firstLossMs + SEEK_BACK_TIMEOUT_MS;
    }

    const timeoutMs = getCommitTimeoutMs(group);
    const lastCommitMs = this.#times.getLastCommitMs(groupId) ?? firstLossMs;
    const lastProgressMs = Math.max(firstLossMs, lastCommitMs);
    const deadlineMs = Math.min(
      lastProgressMs + timeoutMs,
      firstLossMs + MAX_COMMIT_TIMEOUTS * timeoutMs,
    );
    if (nowMs >= deadlineMs) return false;
    if (await this.#hasUncommittedRecords(groupId)) return true;

    const isRedelivering = this.ranges.list(groupId).some(({ state }) => state !== 'lost');
    return isRedelivering || this.#commitInterceptor.isCommitting(groupId);
  }

  async #hasUncommittedRecords(groupId: string): Promise<boolean> {
    const { coordinators, reads } = this.cluster.traffic;
    const partitionReads = reads.listPartitionReads(groupId, this.#nodes.image);
    for (const { topic, partition, offset } of partitionReads) {
      const from = coordinators.getCommittedOffset(groupId, topic, partition) ?? offset;
      if (from === undefined) continue;
      const range = { topic, partition, from, to: Infinity };
      const count = await countRecordsInRange(this.#nodes, range);
      if (count > 0) return true;
    }
    return false;
  }

  #onFetch(call: ClientRequest, next: () => unknown): unknown {
    const { groupIds } = this.ranges;
    if (groupIds.length === 0) return next();
    const readerAhead = this.#trackFetchOffsets(call, groupIds);
    return readerAhead === undefined ? next() : this.#rejoinKafkaJsEarly(call, next, readerAhead);
  }

  /**
   * Learns from the fetch offsets whether each group has gone back to its lost records. Returns a
   * group that reads on past them because its session has not ended yet, if there is one.
   */
  #trackFetchOffsets(call: ClientRequest, groupIds: readonly string[]): GroupTopic | undefined {
    let readerAhead: GroupTopic | undefined;
    for (const fetch of listFetchedPartitions(call)) {
      for (const groupId of groupIds) {
        const range = this.ranges.find(groupId, fetch);
        if (range === undefined || range.state === 'refetched') continue;
        const isFromGroup = isOnlyGroup(fetch.groupIds, groupId);
        if (fetch.offset <= range.from) {
          // A service can also seek back after an abort, or after an ordinary rebalance.
          if (range.state === 'offsetFetched' || isFromGroup) this.#onRefetched(groupId, range);
        } else if (isFromGroup) {
          if (range.state === 'lost') readerAhead = { groupId, topic: fetch.topic };
          else this.#onSkipped(groupId, range);
        }
      }
    }
    return readerAhead;
  }

  #onRefetched(groupId: string, range: LostRange): void {
    range.state = 'refetched';
    // A transaction needs no extra time, because it commits its offsets together with its work.
    const limitMs = wasRejected(range) ? 0 : getCommitTimeoutMs(findGroup(this.cluster, groupId));
    this.#times.onRedelivery(groupId, range, limitMs);
  }

  /**
   * Gives up on a range if the group keeps fetching beyond it in its new session. Such a service
   * keeps its offsets elsewhere, so a lost commit repeats nothing.
   */
  #onSkipped(groupId: string, range: LostRange): void {
    if (wasRejected(range)) return;
    const group = findGroup(this.cluster, groupId);
    if (group === undefined || group.runningMemberIds.length === 0) return;

    const nowMs = this.#nodes.clock.monotonicMs();
    range.skippedAtMs ??= nowMs;
    if (nowMs >= range.skippedAtMs + STALE_FETCH_MS) this.ranges.remove(groupId, range);
  }

  /**
   * Fails the Fetch of a group's only KafkaJS member as if the leader had moved. KafkaJS then
   * rejoins, up to 3 s sooner than after its next heartbeat.
   */
  async #rejoinKafkaJsEarly(
    call: ClientRequest,
    next: () => unknown,
    { groupId, topic }: GroupTopic,
  ): Promise<unknown> {
    const group = findGroup(this.cluster, groupId);
    copyBuffers(call.request.body);
    if (!group?.isKafkaJs || group.runningMemberIds.length > 1) return next();
    if (await this.#mustKeepSession(group)) return next();

    for (const range of this.#listUnnoticedRanges(groupId)) range.state = 'sessionEnded';
    return failRequest(call, next, Errors.NOT_LEADER_OR_FOLLOWER, topic);
  }

  #noteFirstDelivery(call: ClientRequest, { responses = [] }: ResponseDraft<typeof Fetch>): void {
    const hasRecords = responses.some(({ partitions }) =>
      partitions.some(({ records }) => records?.length),
    );
    if (!hasRecords) return;

    for (const groupId of listFetchedPartitions(call).flatMap(({ groupIds }) => groupIds)) {
      const isFirstDelivery = this.context.isEnabled(groupId) && !this.ranges.hasGroup(groupId);
      if (isFirstDelivery) this.#times.onFirstDelivery(groupId);
    }
  }

  /** Returns the ranges whose member does not know yet that it has to go back. */
  #listUnnoticedRanges(groupId: string): LostRange[] {
    return this.ranges.list(groupId).filter(({ state }) => state === 'lost');
  }
}
