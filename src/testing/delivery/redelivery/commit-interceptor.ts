/**
 * Handles the commits of a group whose records are redelivered. The first commit of a record adds
 * it to a lost range, and the commit after its redelivery removes it again.
 *
 * A plain commit succeeds although it counts as lost, because many clients stop permanently if one
 * fails. A commit in a transaction is rejected, because Kafka never rolls that back.
 */
import type { Offset } from '../../../base/ids';
import { Errors } from '../../../protocol/errors';
import type { TestCluster } from '../../cluster';
import { Nodes } from '../../helpers/nodes';
import { findGroup } from '../../state/coordinated-groups';
import { copyBuffers } from '../../traffic/faulty-responses';
import type { ClientRequest } from '../../traffic/traffic';
import { hasSucceeded, type Position, readPositions } from '../group-requests';
import type { RedeliveryContext } from './context';
import type { DeliveryTimes } from './delivery-times';
import {
  type Committer,
  countRecordsInRange,
  type LostRange,
  type LostRanges,
} from './lost-ranges';

/** A service that adds more records to each new attempt must still be able to commit in the end. */
const MAX_REJECTIONS = 3;

/** What a commit means for one partition, as of the commit's arrival. */
interface PartitionCommit extends Position {
  readonly isTransactional: boolean;
  /** The shared range, not a copy. Undefined if no record is waiting for its second commit. */
  readonly lostRange: LostRange | undefined;
  /** The group has never committed anything from this offset on. */
  readonly firstNewOffset: Offset;
  /** Whether the commit covers records that were delivered only once, and must be redelivered. */
  readonly hasNewRecords: boolean;
  /** Where the lost range began. Another commit can advance the range in the meantime. */
  readonly firstLostOffset: Offset;
  /** How many records of the lost range the commit covers. */
  readonly lostRecordCount: number;
  /** Whether the commit leaves no record of the lost range uncommitted. */
  readonly coversLostRange: boolean;
}

/** Updates the lost ranges for each OffsetCommit and TxnOffsetCommit. */
export class CommitInterceptor {
  /** The commits that have no response yet. Only a reset removes one before its response. */
  readonly #pendingResponses = new Map<ClientRequest, Promise<unknown>>();
  readonly #nodes: Nodes;

  constructor(
    private readonly cluster: TestCluster,
    private readonly context: RedeliveryContext,
    private readonly ranges: LostRanges,
    private readonly times: DeliveryTimes,
  ) {
    this.#nodes = new Nodes(cluster);
  }

  /** Returns the response to a commit. `next` passes the request on to the coordinator. */
  handle(call: ClientRequest, next: () => unknown): unknown {
    const { groupId } = call.request.body as Committer;
    if (!this.context.isEnabled(groupId) && !this.ranges.hasGroup(groupId)) return next();

    copyBuffers(call.request.body);
    // A client may send its next commit before it has the response, and each builds on the last.
    const earlierResponses: Promise<unknown>[] = [];
    for (const [{ connection }, response] of this.#pendingResponses) {
      if (connection === call.connection) earlierResponses.push(response);
    }
    const response = Promise.allSettled(earlierResponses).then(() => this.#commit(call, next));
    this.#pendingResponses.set(call, response);
    return response.finally(() => this.#pendingResponses.delete(call));
  }

  isCommitting(groupId: string): boolean {
    return [...this.#pendingResponses.keys()].some(({ entry }) => entry.groups[0] === groupId);
  }

  /** Forgets the commits in flight, because a reset has deleted their records. */
  clear(): void {
    this.#pendingResponses.clear();
  }

  async #commit(call: ClientRequest, next: () => unknown): Promise<unknown> {
    const { body, handler, apiVersion } = call.request;
    const committer = body as Committer;
    const commits: PartitionCommit[] = [];
    for (const position of readPositions(call)) {
      commits.push(await this.#analyzeCommit(call, position));
    }

    if (commits.some(mustBeRejected)) {
      for (const commit of commits) this.#onRejected(committer, commit);
      return handler.api.errorResponse(body, Errors.ILLEGAL_GENERATION, apiVersion);
    }

    const response = await next();
    const wasReset = !this.#pendingResponses.has(call);
    if (hasSucceeded(call, response) && !wasReset) {
      for (const commit of commits) this.#onAccepted(committer, commit);
    }
    return response;
  }

  async #analyzeCommit(call: ClientRequest, position: Position): Promise<PartitionCommit> {
    const { groupId } = call.request.body as Committer;
    const { topic, partition, offset } = position;
    const { coordinators, reads } = this.cluster.traffic;
    const countRecords = (from: Offset, to: Offset) =>
      countRecordsInRange(this.#nodes, { topic, partition, from, to });

    const lostRange = this.ranges.find(groupId, position);
    const firstRead = reads
      .listPartitionReads(groupId, this.#nodes.image)
      .find((read) => read.topic === topic && read.partition === partition);
    // The first commit of a group covers the records since the offset at which it began to read.
    const previousOffset =
      coordinators.getCommittedOffset(groupId, topic, partition) ?? firstRead?.offset;
    const firstNewOffset = lostRange?.to ?? previousOffset ?? offset;
    const firstLostOffset = lostRange?.from ?? firstNewOffset;
    const canBeLost = firstRead !== undefined && this.context.isEnabled(groupId);
    return {
      ...position,
      isTransactional: call.entry.api === 'TxnOffsetCommit',
      lostRange,
      firstNewOffset,
      hasNewRecords: canBeLost && (await countRecords(firstNewOffset, offset)) > 0,
      firstLostOffset,
      lostRecordCount: await countRecords(firstLostOffset, Math.min(offset, firstNewOffset)),
      coversLostRange: lostRange === undefined || (await countRecords(offset, lostRange.to)) === 0,
    };
  }

  /** The records of the transaction must be redelivered, together with those still pending. */
  #onRejected(committer: Committer, commit: PartitionCommit): void {
    const { topic, partition, offset, lostRange } = commit;
    if (lostRange === undefined && !commit.hasNewRecords) return;

    const to = Math.max(lostRange?.to ?? 0, offset);
    if (lostRange !== undefined && lostRange.state !== 'refetched') {
      // The redelivery has not begun, so this is still the same attempt and no new rejection.
      lostRange.to = to;
      return;
    }
    const from = lostRange?.from ?? commit.firstNewOffset;
    const rejections = (lostRange?.rejections ?? 0) + 1;
    this.ranges.add(committer, { topic, partition, from, to }, { rejections });
  }

  /** Removes redelivered records from the lost range, and marks new records as lost. */
  #onAccepted(committer: Committer, commit: PartitionCommit): void {
    const { groupId } = committer;
    const { topic, partition, offset, lostRange, hasNewRecords, isTransactional } = commit;
    if (hasNewRecords || commit.lostRecordCount > 0) this.times.onRecordsCommitted(groupId);
    if (!isTransactional && this.#isSeek(committer, commit)) {
      this.ranges.remove(groupId, commit);
      return;
    }

    if (lostRange?.state === 'refetched') {
      // After a timeout, a client sends the same commit on a new connection. Only one may count.
      const isDuplicate = lostRange.from !== commit.firstLostOffset;
      if (!isDuplicate) this.context.onRedelivered(groupId, commit.lostRecordCount);
      lostRange.from = Math.max(lostRange.from, offset);
      if (commit.coversLostRange) this.ranges.remove(groupId, lostRange);
    } else if (lostRange !== undefined) {
      // The member is still in its first delivery, so this commit is lost too.
      lostRange.to = Math.max(lostRange.to, offset);
      return;
    }

    if (hasNewRecords && !isTransactional) {
      this.ranges.add(committer, { topic, partition, from: commit.firstNewOffset, to: offset });
    }
  }

  /** Whether a commit only sets a position, instead of marking records as processed. */
  #isSeek(committer: Committer, { offset, lostRange }: PartitionCommit): boolean {
    if (!committer.memberId) {
      // An operator, or a consumer that assigns its partitions itself, has no session that could
      // end. But aiokafka commits once more without a member id when its session has ended.
      const isFormerMember = lostRange?.state === 'sessionEnded' && offset >= lostRange.to;
      return !isFormerMember;
    }
    if (lostRange === undefined || offset === lostRange.from) return false;
    if (offset < lostRange.from) return true;

    // KafkaJS seeks with a commit. A service that keeps its offsets elsewhere does so after a join.
    // From other clients, such a commit is no seek: they resend old offsets with their new epoch.
    const isRejoining = lostRange.state === 'sessionEnded' || lostRange.state === 'offsetFetched';
    const hasRejoined = isRejoining && committer.generationIdOrMemberEpoch !== lostRange.generation;
    return hasRejoined && findGroup(this.cluster, committer.groupId)?.isKafkaJs === true;
  }
}

/**
 * A transaction may commit only if its records are in their second delivery. After `MAX_REJECTIONS`
 * attempts, it may also contain new ones.
 */
function mustBeRejected({ isTransactional, lostRange, hasNewRecords }: PartitionCommit): boolean {
  if (!isTransactional) return false;
  if (lostRange === undefined) return hasNewRecords;
  if (lostRange.state !== 'refetched') return true;
  return hasNewRecords && lostRange.rejections < MAX_REJECTIONS;
}
