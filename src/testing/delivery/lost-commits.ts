/**
 * Makes consumer groups process each record twice, in the way that a crash just before a commit
 * does. docs/decisions/lost-and-repeated-messages.md has the reasons.
 *
 * A plain commit succeeds, because many clients stop permanently if one fails. Then the member's
 * session expires. When it fetches its offset again, it gets the one from before the commit. A
 * commit in a transaction is rejected, so that the service has to abort the transaction.
 */
import type { Offset, TopicPartition } from '../../base/ids';
import { whenReady } from '../../base/when-ready';
import type { ResponseDraft } from '../../protocol/api';
import type { Fetch } from '../../protocol/apis/fetch';
import type { OffsetFetch } from '../../protocol/apis/offset-fetch';
import { Errors } from '../../protocol/errors';
import { partitionName } from '../../tools/admin/cluster-client';
import { countMessagesIn } from '../../tools/admin/unread-messages';
import type { MemberIds } from '../../tools/observer/consumer-connection';
import { topicName } from '../../tools/observer/request-names';
import type { TestCluster } from '../cluster';
import { Nodes } from '../helpers/nodes';
import { NotReadyError } from '../helpers/wait';
import { type CoordinatedGroup, removeMember } from '../state/coordinated-groups';
import { copyBuffers, failedResponse } from '../traffic/faulty-responses';
import type { ClientRequest, Stage } from '../traffic/traffic';
import { hasSucceeded, offsetsOf, type Position } from './commits';

/** How long a group may take for a commit. Most clients commit every 5 s, and Streams every 30. */
export const commitTimeoutMs = (group: CoordinatedGroup | undefined): number =>
  group?.isKafkaStreams ? 35_000 : 10_000;
/** A group that never catches up loses its session after this many commit timeouts. */
const MAX_POSTPONEMENTS = 3;
/** A service that adds more records to each new attempt must still be able to commit. */
const MAX_ABORTS = 3;
/** Most services seek back by themselves after an abort, which fails if they lose their session. */
const ABORT_MS = 3000;
/** For this time, a Fetch may still come from a session that has ended. */
const OLD_FETCH_MS = 3000;
/** A redelivery may take this multiple of the first delivery's time, up to the commit timeout. */
const REDELIVERY_TIME_FACTOR = 1.5;
/** The time for a redelivery if the first delivery was not measured. */
const UNMEASURED_MS = 1000;

/** The records of a partition that a group has processed once, and that must be redelivered. */
export interface RepeatedRange extends TopicPartition {
  from: Offset;
  /** The first offset after them. */
  to: Offset;
  /**
   * The phases in order. A service that seeks back by itself skips those in the middle.
   * - `lost`, after the commit: the member has not noticed anything.
   * - `ended`, after a heartbeat: it has to rejoin.
   * - `offsetFetched`, after OffsetFetch: it has received the earlier offset.
   * - `fetched`, after a Fetch at that offset. The commit of the last record then ends the repeat.
   */
  phase: 'lost' | 'ended' | 'offsetFetched' | 'fetched';
  /** Empty if it is unknown, because old versions of TxnOffsetCommit do not have it. */
  memberId: string;
  /** The generation or member epoch of the commit. */
  generation: number | undefined;
  lostMs: number;
  /** How many transactions with these records were rejected. */
  aborts: number;
  /** The commit was rolled back afterwards, by `redeliver`. */
  isRewound?: boolean;
  /** When the group first fetched a later offset after it had rejoined. */
  passedMs?: number | undefined;
}

/** Timestamps of a group's deliveries, on the monotonic clock. */
interface DeliveryTimes {
  /** When the first delivery of the current records began. */
  firstStartMs?: number | undefined;
  /** When the group last committed a record. */
  progressMs: number;
  /** When the redelivery should be complete. */
  secondEndMs: number;
}

/** A commit has these fields. */
type Committer = MemberIds & { readonly generationIdOrMemberEpoch?: number };

export interface RedeliveryContext {
  /** Whether the next records of this group must be redelivered. */
  isSelected(groupId: string): boolean;
  onRepeated(groupId: string, count: number): void;
  find(groupId: string): CoordinatedGroup | undefined;
}

export class LostCommits implements Stage {
  readonly type = 'redelivery';
  /** By group id and `partitionName`. */
  readonly #repeats = new Map<string, Map<string, RepeatedRange>>();
  /** The commits that have no response yet. */
  readonly #running = new Map<ClientRequest, Promise<unknown>>();
  readonly #times = new Map<string, DeliveryTimes>();
  readonly #nodes: Nodes;

  constructor(
    private readonly cluster: TestCluster,
    private readonly context: RedeliveryContext,
  ) {
    this.#nodes = new Nodes(cluster);
  }

  of(groupId: string): RepeatedRange[] {
    return [...(this.#repeats.get(groupId)?.values() ?? [])];
  }

  /**
   * Whether no commit is in flight, and the second delivery has had the time that the first one
   * needed. A commit alone does not prove that, because some services send their old offsets again.
   */
  isSettled(groupId: string): boolean {
    const endMs = this.#times.get(groupId)?.secondEndMs ?? 0;
    return !this.#isCommitting(groupId) && this.#nodes.clock.monotonicMs() >= endMs;
  }

  #isCommitting(groupId: string): boolean {
    return [...this.#running.keys()].some(({ entry }) => entry.groups[0] === groupId);
  }

  clear(): void {
    this.#repeats.clear();
    this.#running.clear();
    this.#times.clear();
  }

  /** The groups with pending redeliveries. */
  get groupIds(): string[] {
    return [...this.#repeats.keys()];
  }

  /** Reinstates the lost commits, so that their records stay out of the next test. */
  restore(): void {
    for (const groupId of this.groupIds) {
      for (const repeat of this.of(groupId)) if (repeat.aborts === 0) this.#remove(groupId, repeat);
    }
    this.#times.clear();
  }

  /** Rolls back the member's commit of the records from `from` up to the position. */
  lose(by: Committer, { offset: to, ...id }: Position, from: Offset): RepeatedRange {
    const { groupId, memberId, generationIdOrMemberEpoch: generation } = by;
    const repeats = this.#repeats.get(groupId) ?? new Map<string, RepeatedRange>();
    const lostMs = this.#nodes.clock.monotonicMs();
    const repeat: RepeatedRange = {
      ...id,
      from,
      to,
      phase: 'lost',
      memberId,
      generation,
      lostMs,
      aborts: 0,
    };
    this.#repeats.set(groupId, repeats.set(partitionName(id), repeat));
    return repeat;
  }

  /** The records between two offsets, without markers and aborted ones. 0 during an outage. */
  async count({ topic, partition }: TopicPartition, from: Offset, to: Offset): Promise<number> {
    if (from >= to) return 0;
    try {
      return await this.#nodes.attempt(async (client) => {
        const { log } = this.#nodes.readable(topic, partition);
        if (log === undefined) return 0;
        const range = { from: Math.max(from, log.startOffset), to: Math.min(to, log.endOffset) };
        if (range.from >= range.to) return 0;
        return await countMessagesIn(client, { topic, partition }, range, log.endOffset);
      });
    } catch (error) {
      if (error instanceof NotReadyError) return 0;
      throw error;
    }
  }

  handle(call: ClientRequest, next: () => unknown): unknown {
    const ids = call.request.body as MemberIds;
    switch (call.entry.api) {
      case 'OffsetCommit':
      case 'TxnOffsetCommit':
        if (!this.context.isSelected(ids.groupId) && this.of(ids.groupId).length === 0) break;
        return this.#inOrder(call, () => this.#onCommit(call, next));
      case 'Heartbeat':
      case 'ConsumerGroupHeartbeat':
      case 'StreamsGroupHeartbeat':
        if (!this.#repeats.has(ids.groupId)) break;
        copyBuffers(call.request.body);
        this.#skipDeleted(ids.groupId);
        return this.#endSessionIfDue(ids).then(next);
      case 'OffsetFetch':
        return whenReady(next(), (response) =>
          this.#withEarlierOffsets(call, response as ResponseDraft<typeof OffsetFetch>),
        );
      case 'Fetch':
        return whenReady(this.#onFetch(call, next), (response) => this.#onFetched(call, response));
    }
    return next();
  }

  /** A client may send its next commit before it has the response, and each builds on the last. */
  #inOrder(call: ClientRequest, commit: () => Promise<unknown>): Promise<unknown> {
    copyBuffers(call.request.body);
    const earlier = [...this.#running].filter(([{ connection }]) => connection === call.connection);
    const result = Promise.allSettled(earlier.map(([, promise]) => promise)).then(commit);
    this.#running.set(call, result);
    return result.finally(() => this.#running.delete(call));
  }

  async #onCommit(call: ClientRequest, next: () => unknown): Promise<unknown> {
    const { body, handler, apiVersion } = call.request;
    const ids = body as Committer;
    const isTransaction = call.entry.api === 'TxnOffsetCommit';
    const changes = [];
    for (const position of offsetsOf(call)) changes.push(await this.#changeOf(ids, position));
    if (isTransaction && changes.some(mustBeAborted)) {
      for (const change of changes) this.#onRejected(ids, change);
      return handler.api.errorResponse(body, Errors.ILLEGAL_GENERATION, apiVersion);
    }
    const response = await next();
    // After a reset, the records are gone.
    if (!hasSucceeded(call, response) || !this.#running.has(call)) return response;
    for (const change of changes) this.#onAccepted(ids, change, isTransaction);
    return response;
  }

  /** The records of the transaction must be redelivered, together with those still pending. */
  #onRejected(by: Committer, { position, repeat, from, isFirstTime }: CommitEffect): void {
    const offset = Math.max(repeat?.to ?? 0, position.offset);
    if (repeat !== undefined && repeat.phase !== 'fetched') repeat.to = offset;
    else if (repeat !== undefined || isFirstTime) {
      const lost = this.lose(by, { ...position, offset }, repeat?.from ?? from);
      lost.aborts = (repeat?.aborts ?? 0) + 1;
    }
  }

  #onAccepted(by: Committer, change: CommitEffect, isTransaction: boolean): void {
    const { position, repeat, from, isFirstTime, repeated, isComplete } = change;
    const { groupId } = by;
    if (isFirstTime || repeated > 0)
      this.#timesOf(groupId).progressMs = this.#nodes.clock.monotonicMs();
    if (!isTransaction && this.#setsPosition(by, position, repeat)) {
      this.#remove(groupId, position);
      return;
    }
    // The member is still in its first delivery, so this commit is lost too.
    if (repeat !== undefined && repeat.phase !== 'fetched') {
      repeat.to = Math.max(repeat.to, position.offset);
      return;
    }
    if (repeat !== undefined) {
      // After a timeout, a client sends the same commit on a new connection. Only one may count.
      if (repeat.from === change.repeatedFrom) this.context.onRepeated(groupId, repeated);
      repeat.from = Math.max(repeat.from, position.offset);
      if (isComplete) this.#remove(groupId, position);
    }
    if (isFirstTime && !isTransaction) this.lose(by, position, from);
  }

  async #changeOf({ groupId }: MemberIds, position: Position): Promise<CommitEffect> {
    const { topic, partition, offset } = position;
    const { coordinators, reads } = this.cluster.traffic;
    const repeat = this.#repeats.get(groupId)?.get(partitionName(position));
    const read = reads
      .of(groupId, this.#nodes.image)
      .find((one) => one.topic === topic && one.partition === partition);
    // Without a commit, a consumer might begin at the end. So it gets its earlier start offset.
    const before = coordinators.committedOffset(groupId, topic, partition) ?? read?.offset;
    const from = repeat?.to ?? before ?? offset;
    const repeatedFrom = repeat?.from ?? from;
    const mayLose = read !== undefined && this.context.isSelected(groupId);
    return {
      position,
      repeat,
      from,
      isFirstTime: mayLose && (await this.count(position, from, offset)) > 0,
      repeatedFrom,
      repeated: await this.count(position, repeatedFrom, Math.min(offset, from)),
      isComplete: (await this.count(position, offset, repeat?.to ?? 0)) === 0,
    };
  }

  /** Whether a commit only sets a position, instead of marking records as processed. */
  #setsPosition(by: Committer, { offset }: Position, repeat: RepeatedRange | undefined): boolean {
    // An operator, or a consumer that assigns its partitions itself, has no session that could end.
    // But aiokafka commits once more without a member id when its session has ended.
    if (!by.memberId) return repeat?.phase !== 'ended' || offset < repeat.to;
    if (repeat === undefined) return false;
    if (offset <= repeat.from) return offset < repeat.from;
    // KafkaJS seeks with a commit. A service that keeps its offsets elsewhere does so after a join.
    // Other clients can send an old commit again with their new epoch.
    const isJoining = repeat.phase === 'ended' || repeat.phase === 'offsetFetched';
    const hasJoined = isJoining && by.generationIdOrMemberEpoch !== repeat.generation;
    return hasJoined && this.context.find(by.groupId)?.isKafkaJs === true;
  }

  #timesOf(groupId: string): DeliveryTimes {
    const times = this.#times.get(groupId) ?? { progressMs: 0, secondEndMs: 0 };
    this.#times.set(groupId, times);
    return times;
  }

  #remove(groupId: string, id: TopicPartition): void {
    const repeats = this.#repeats.get(groupId);
    repeats?.delete(partitionName(id));
    if (repeats?.size === 0) this.#repeats.delete(groupId);
  }

  /** Deleted records cannot be redelivered. Kafka Streams deletes those of its own topics. */
  #skipDeleted(groupId: string): void {
    for (const repeat of this.of(groupId)) {
      const logs = this.#nodes.running.map(
        ({ replicas }) => replicas.get(repeat.topic, repeat.partition)?.log,
      );
      repeat.from = Math.max(repeat.from, ...logs.map((log) => log?.startOffset ?? 0));
      if (repeat.from >= repeat.to) this.#remove(groupId, repeat);
    }
  }

  /** A client learns only from a heartbeat that its session has ended. */
  async #endSessionIfDue(ids: MemberIds): Promise<void> {
    const isDue = ({ memberId, phase }: RepeatedRange) =>
      phase === 'lost' && (!memberId || memberId === ids.memberId);
    const group = this.context.find(ids.groupId);
    if (!group?.running.includes(ids.memberId) || !this.of(ids.groupId).some(isDue)) return;
    if (await this.#isBusy(group)) return;
    const due = this.of(ids.groupId).filter(isDue);
    for (const repeat of due) repeat.phase = 'ended';
    // If the committing member is unknown, it may be any of them.
    const memberIds = due.every(({ memberId }) => memberId) ? [ids.memberId] : group.running;
    await Promise.all(
      memberIds.map((memberId) => removeMember(group.coordinator, { ...ids, memberId })),
    );
  }

  /**
   * Whether the end of a session must wait for the group's next commit. That commit would fail,
   * which stops many services, and its records would be delivered three times.
   */
  async #isBusy(group: CoordinatedGroup): Promise<boolean> {
    const { groupId } = group;
    const { coordinators, reads } = this.cluster.traffic;
    const lost = this.of(groupId).filter(({ phase }) => phase === 'lost');
    const firstMs = Math.min(...lost.map(({ lostMs }) => lostMs));
    const nowMs = this.#nodes.clock.monotonicMs();
    if (lost.some(({ aborts }) => aborts > 0))
      return !group.isKafkaJs && nowMs < firstMs + ABORT_MS;
    const endMs = Math.min(
      Math.max(firstMs, this.#timesOf(groupId).progressMs) + commitTimeoutMs(group),
      firstMs + MAX_POSTPONEMENTS * commitTimeoutMs(group),
    );
    if (nowMs >= endMs) return false;
    for (const read of reads.of(groupId, this.#nodes.image)) {
      const from = coordinators.committedOffset(groupId, read.topic, read.partition) ?? read.offset;
      if ((await this.count(read, from ?? Infinity, Infinity)) > 0) return true;
    }
    return this.#isCommitting(groupId) || this.of(groupId).some(({ phase }) => phase !== 'lost');
  }

  /** Without a commit, a member that rejoins might begin at the end, and skip records. */
  #startOf(groupId: string, name: string): Offset | undefined {
    const reads = this.cluster.traffic.reads.of(groupId, this.#nodes.image);
    return reads.find((one) => partitionName(one) === name)?.offset ?? undefined;
  }

  #withEarlierOffsets(call: ClientRequest, response: ResponseDraft<typeof OffsetFetch>) {
    const memberId = call.connection.consumer?.membership.memberId;
    type Topics = NonNullable<typeof response.groups>[number]['topics'];
    const earlier = (groupId: string, topics: Topics = []) =>
      topics.map((named) => ({
        ...named,
        partitions: named.partitions.map((real) => {
          const topic = topicName(named, call.services.image());
          const name = partitionName({ topic, partition: real.partitionIndex });
          const repeat = this.#repeats.get(groupId)?.get(name);
          if (real.errorCode) return real;
          if (repeat === undefined) {
            const isNew = real.committedOffset < 0 && this.#repeats.has(groupId);
            const start = isNew ? this.#startOf(groupId, name) : undefined;
            return start === undefined ? real : { ...real, committedOffset: BigInt(start) };
          }
          // The topic, the group or the offset has been deleted.
          if (repeat.aborts === 0 && real.committedOffset < 0) {
            this.#remove(groupId, repeat);
            return real;
          }
          // Only the coordinator knows how the transactions before the rejected one have ended.
          if (repeat.aborts > 0 && real.committedOffset >= 0) {
            repeat.from = Number(real.committedOffset);
          }
          // The member that committed may only look up its offset, and continue from its position.
          const isNewOwner =
            repeat.phase === 'lost' && repeat.memberId !== '' && repeat.memberId !== memberId;
          if (memberId && (repeat.phase === 'ended' || isNewOwner)) {
            repeat.phase = 'offsetFetched';
            repeat.passedMs = undefined;
          }
          return { ...real, committedOffset: BigInt(repeat.from), committedLeaderEpoch: -1 };
        }),
      }));
    if (!call.entry.groups.some((groupId) => this.#repeats.has(groupId))) return response;
    const { groups, topics } = response;
    if (groups?.length) {
      const changed = groups.map((one) => ({ ...one, topics: earlier(one.groupId, one.topics) }));
      return { ...response, groups: changed };
    }
    return { ...response, topics: earlier(call.entry.groups[0] ?? '', topics) };
  }

  #onFetch(call: ClientRequest, next: () => unknown): unknown {
    if (this.#repeats.size === 0) return next();
    let passed: { groupId: string; topic: string } | undefined;
    for (const [topic, partition, at, { offset }] of call.connection.consumer?.fetching() ?? []) {
      const senders = this.cluster.traffic.reads.groupsOf(at);
      for (const [groupId, repeats] of this.#repeats) {
        const repeat = repeats.get(partitionName({ topic, partition }));
        if (repeat === undefined || repeat.phase === 'fetched') continue;
        const isOwn = senders.length === 1 && senders[0] === groupId;
        if (offset <= repeat.from) {
          // A service can also seek back after an abort, or after an ordinary rebalance.
          if (repeat.phase === 'offsetFetched' || isOwn) this.#startSecondDelivery(groupId, repeat);
        } else if (isOwn && repeat.phase === 'lost') {
          passed = { groupId, topic };
        } else if (isOwn && repeat.aborts === 0 && this.context.find(groupId)?.running.length) {
          // The service keeps its offsets elsewhere, so a lost commit repeats nothing.
          const nowMs = this.#nodes.clock.monotonicMs();
          repeat.passedMs ??= nowMs;
          if (nowMs >= repeat.passedMs + OLD_FETCH_MS) this.#remove(groupId, repeat);
        }
      }
    }
    return passed ? this.#triggerRejoin(call, next, passed.groupId, passed.topic) : next();
  }

  #onFetched({ connection }: ClientRequest, response: unknown): unknown {
    const { responses = [] } = response as ResponseDraft<typeof Fetch>;
    if (!responses.some(({ partitions }) => partitions.some((one) => one.records?.length))) {
      return response;
    }
    for (const [, , at] of connection.consumer?.fetching() ?? []) {
      for (const groupId of this.cluster.traffic.reads.groupsOf(at)) {
        if (!this.context.isSelected(groupId) || this.#repeats.has(groupId)) continue;
        this.startFirstDelivery(groupId);
      }
    }
    return response;
  }

  startFirstDelivery(groupId: string): void {
    this.#timesOf(groupId).firstStartMs ??= this.#nodes.clock.monotonicMs();
  }

  #startSecondDelivery(groupId: string, repeat: RepeatedRange): void {
    repeat.phase = 'fetched';
    const times = this.#timesOf(groupId);
    const firstMs = times.progressMs - (times.firstStartMs ?? times.progressMs);
    const durationMs = repeat.isRewound ? UNMEASURED_MS : REDELIVERY_TIME_FACTOR * firstMs;
    const limitMs = repeat.aborts > 0 ? 0 : commitTimeoutMs(this.context.find(groupId));
    const endMs = this.#nodes.clock.monotonicMs() + Math.min(durationMs, limitMs);
    times.secondEndMs = Math.max(times.secondEndMs, endMs);
    times.firstStartMs = undefined;
  }

  /** KafkaJS rejoins when a leader has moved. That is 3 s sooner than its next heartbeat. */
  async #triggerRejoin(call: ClientRequest, next: () => unknown, groupId: string, topic: string) {
    const group = this.context.find(groupId);
    copyBuffers(call.request.body);
    if (!group?.isKafkaJs || group.running.length > 1 || (await this.#isBusy(group))) return next();
    for (const repeat of this.of(groupId)) if (repeat.phase === 'lost') repeat.phase = 'ended';
    return failedResponse(call, next, Errors.NOT_LEADER_OR_FOLLOWER, topic);
  }
}

/** What a commit means for one partition. */
interface CommitEffect {
  readonly position: Position;
  readonly repeat: RepeatedRange | undefined;
  /** The group has not committed anything from this offset on. */
  readonly from: Offset;
  /** It covers records that were delivered only once. */
  readonly isFirstTime: boolean;
  /** Where the repeat began when the commit arrived. */
  readonly repeatedFrom: Offset;
  /** How many records of the repeat it covers, and whether none of them is left. */
  readonly repeated: number;
  readonly isComplete: boolean;
}

/** A transaction may commit only if its records are in their second delivery. */
const mustBeAborted = ({ repeat, isFirstTime }: CommitEffect): boolean =>
  repeat === undefined
    ? isFirstTime
    : repeat.phase !== 'fetched' || (isFirstTime && repeat.aborts < MAX_ABORTS);
