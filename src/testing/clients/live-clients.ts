/**
 * Adjusts the requests of clients that keep running across a reset, and tracks which clients are
 * running and writing. docs/decisions/reset-and-time.md has the reasons.
 */
import { types } from 'node:util';
import { BoundedMap } from '../../base/bounded-map';
import { deferred } from '../../base/deferred';
import type { NodeId, Offset } from '../../base/ids';
import { whenReady } from '../../base/when-ready';
import type { Clock, LogId } from '../../platform/platform';
import type { ResponseDraft } from '../../protocol/api';
import type { DeleteGroups } from '../../protocol/apis/delete-groups';
import type { Fetch } from '../../protocol/apis/fetch';
import { Errors } from '../../protocol/errors';
import { type MemberIds, toMemberKey } from '../../tools/observer/consumer-connection';
import type { RequestNames } from '../../tools/observer/request-names';
import { toPartitionKey } from '../state/broker-time';
import type { ConnectionStatus } from '../traffic/client-connection';
import type { ClientRequest, Stage, Traffic } from '../traffic/traffic';

/** The member epoch of a heartbeat with which a member joins its group (KIP-848). */
export const JOIN_EPOCH = 0;
const UNKNOWN_OFFSET = -1;

type DeleteGroupsResponse = ResponseDraft<typeof DeleteGroups>;
type FetchResponse = ResponseDraft<typeof Fetch>;

/** The fields that the membership requests of all group protocols share. */
export interface MembershipRequest extends MemberIds {
  /** It is 0 to join and negative to leave (KIP-848). The classic protocol does not have it. */
  readonly memberEpoch?: number;
}

/** Beyond this number, the transactional id that was used first is forgotten. */
const MAX_PRODUCERS = 10_000;
const MAX_MEMBERS = 10_000;
/** How long a ShareFetch may delay an injected fault. Clients usually ask for 500 ms. */
const MAX_SHARE_FETCH_MS = 5000;

/**
 * The stage of `Traffic` that hides the effects of `reset()` and `advanceTime()` from clients. It
 * also tracks the producers, group members and pending requests that the helpers must allow for.
 */
export class LiveClients implements Stage {
  readonly type = 'clients';
  /**
   * By group id, the topics of the members that were reconnecting when the last reset began. They
   * are kept here because such a member may rejoin with a new id. Each reset sets this field.
   */
  reconnectingTopicsAtReset: ReadonlyMap<string, ReadonlySet<string>> = new Map();
  /** Whether this test file has taken a snapshot, so that start offsets of logs can decrease. */
  hasSnapshot = false;
  /** Runs before each request to join a group. `state/coordinated-groups.ts` sets it. */
  onJoin: ((groupId: string) => void) | undefined;
  /** By `toMemberKey`, the node that has answered a member's last successful request. */
  readonly lastNodeByMember = new BoundedMap<string, NodeId>(MAX_MEMBERS);
  /** The latest connection of each transactional id to its coordinator. */
  readonly #producerConnections = new BoundedMap<string, Readonly<ConnectionStatus>>(MAX_PRODUCERS);
  readonly #shareFetches = new Set<Promise<unknown>>();
  #startOffsetsAtReset: ReadonlyMap<string, Offset> = new Map();

  constructor(
    private readonly clock: Clock,
    private readonly traffic: Traffic,
  ) {}

  /** Whether the producer is connected, or is expected to reconnect after a dropped connection. */
  isProducerRunning(transactionalId: string): boolean {
    const connection = this.#producerConnections.get(transactionalId);
    if (connection === undefined) return false;
    return connection.isOpen || connection.wasDropped;
  }

  /** Lists the transactional ids of the running producers. */
  listRunningProducers(): string[] {
    return [...this.#producerConnections.keys()].filter((id) => this.isProducerRunning(id));
  }

  /** Keeps the cost of a reset from growing with the producers of all earlier tests. */
  forgetStoppedProducers(): void {
    for (const id of this.#producerConnections.keys()) {
      if (!this.isProducerRunning(id)) this.#producerConnections.delete(id);
    }
  }

  /** Lets each Fetch skip the records that a reset has removed. The key is `toPartitionKey`. */
  skipRecordsBefore(startOffsets: ReadonlyMap<string, Offset>): void {
    this.#startOffsetsAtReset = startOffsets;
  }

  /** Waits a limited time for the pending ShareFetch requests, which a new fault would miss. */
  async waitForShareFetches(): Promise<void> {
    const { promise: timeout, resolve } = deferred();
    const timer = this.clock.setTimer(MAX_SHARE_FETCH_MS, resolve);
    await Promise.race([Promise.allSettled(this.#shareFetches), timeout]);
    timer.cancel();
  }

  /** Marks the connections of a node that is about to stop, so their clients count as running. */
  beforeOutage(nodeId: NodeId): void {
    for (const connection of this.traffic.connections.values()) {
      if (connection.nodeId === nodeId) this.traffic.consumers.onDropped(connection);
    }
  }

  handle(call: ClientRequest, next: () => unknown): unknown {
    switch (call.entry.api) {
      case 'Fetch':
        // A consumer with a backlog then skips the removed records without OFFSET_OUT_OF_RANGE.
        call.request.session.removedUpTo = this.#getStartOffsetAtReset;
        return whenReady(next() as FetchResponse, (response) => this.#hideStartOffsets(response));
      case 'ShareFetch':
        return this.#trackShareFetch(next());
      case 'Produce':
        return this.#trackWrite(call, next());
      case 'OffsetFetch':
      case 'OffsetCommit':
        call.connection.onOffsetRequest(call.request.body as RequestNames, call.services.image());
        return next();
      case 'JoinGroup':
      case 'LeaveGroup':
      case 'SyncGroup':
      case 'Heartbeat':
      case 'ConsumerGroupHeartbeat':
      case 'ShareGroupHeartbeat':
      case 'StreamsGroupHeartbeat':
        return this.#handleMembership(call, next);
      case 'DeleteGroups':
        return whenReady(next() as DeleteGroupsResponse, (response) =>
          this.#onGroupsDeleted(response),
        );
      case 'InitProducerId':
      case 'AddPartitionsToTxn':
      case 'EndTxn':
        this.#trackProducer(call);
        return next();
      default:
        return next();
    }
  }

  readonly #getStartOffsetAtReset = (log: LogId): Offset => {
    // This runs for each fetched partition, so it builds a key only if there can be an entry.
    if (this.#startOffsetsAtReset.size === 0) return 0;
    return this.#startOffsetsAtReset.get(toPartitionKey(log)) ?? 0;
  };

  /**
   * librdkafka caches the start offset of a Fetch response, and begins there if its group has no
   * commit. It would then skip the records that `restore()` has put back below that offset.
   */
  #hideStartOffsets(response: FetchResponse): FetchResponse {
    if (!this.hasSnapshot) return response;
    const responses = response.responses.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((partition) =>
        partition.logStartOffset ? { ...partition, logStartOffset: UNKNOWN_OFFSET } : partition,
      ),
    }));
    return { ...response, responses };
  }

  #trackShareFetch(result: unknown): Promise<unknown> {
    const response = Promise.resolve(result);
    this.#shareFetches.add(response);
    return response.finally(() => this.#shareFetches.delete(response));
  }

  #trackWrite({ request, entry }: ClientRequest, result: unknown): unknown {
    // A write with an immediate response has already ended.
    if (!types.isPromise(result)) return result;
    this.traffic.onWriteStarted(entry);
    // A write that waits for replicas never settles once its connection has closed.
    const stopWatching = request.onClosed(() => this.traffic.onWriteEnded(entry));
    return result.finally(() => {
      stopWatching();
      this.traffic.onWriteEnded(entry);
    });
  }

  #handleMembership(call: ClientRequest, next: () => unknown): unknown {
    const { request, services, entry } = call;
    const body = request.body as MembershipRequest;
    const { groupId, memberEpoch } = body;
    const connection = call.connection.status;
    this.traffic.onMemberRequest(groupId, { timeMs: this.clock.monotonicMs(), connection });
    if (entry.api === 'JoinGroup' || memberEpoch === JOIN_EPOCH) this.onJoin?.(groupId);

    const hasJoined = memberEpoch !== undefined && memberEpoch > JOIN_EPOCH;
    return whenReady(next() as { errorCode?: number }, (response) => {
      if (!response.errorCode) this.lastNodeByMember.set(toMemberKey(body), services.nodeId);
      if (!hasJoined || response.errorCode !== Errors.GROUP_ID_NOT_FOUND) return response;
      if (!services.settings.isLenient('hidden-unknown-group')) return response;
      // `advanceTime` can remove a member and then its group. GROUP_ID_NOT_FOUND would be fatal for
      // the client, but after UNKNOWN_MEMBER_ID it rejoins.
      return request.handler.api.errorResponse(body, Errors.UNKNOWN_MEMBER_ID, request.apiVersion);
    });
  }

  #onGroupsDeleted(response: DeleteGroupsResponse): DeleteGroupsResponse {
    for (const { groupId, errorCode } of response.results) {
      if (!errorCode) this.traffic.onGroupDeleted(groupId);
    }
    return response;
  }

  #trackProducer({ request, connection }: ClientRequest): void {
    const body = request.body as RequestNames;
    // AddPartitionsToTxn has another name for the field.
    const transactionalId = body.transactionalId ?? body.v3AndBelowTransactionalId;
    if (transactionalId) this.#producerConnections.set(transactionalId, connection.status);
  }
}
