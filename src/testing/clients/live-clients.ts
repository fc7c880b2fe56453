/**
 * Adjusts the requests of clients that keep running across a reset, and tracks which clients are
 * running and writing. docs/decisions/reset-and-time.md has the reasons.
 */
import { types } from 'node:util';
import { BoundedMap } from '../../base/bounded-map';
import { deferred } from '../../base/deferred';
import type { Offset } from '../../base/ids';
import { whenReady } from '../../base/when-ready';
import type { Clock, LogId } from '../../platform/platform';
import type { ResponseDraft } from '../../protocol/api';
import type { DeleteGroups } from '../../protocol/apis/delete-groups';
import { Errors } from '../../protocol/errors';
import type { MemberIds } from '../../tools/observer/consumer-connection';
import type { Names } from '../../tools/observer/request-names';
import { partitionKey } from '../state/broker-time';
import type { ConnectionStatus } from '../traffic/client-connection';
import type { ClientRequest, Stage, Traffic } from '../traffic/traffic';

type DeletedGroups = ResponseDraft<typeof DeleteGroups>;

/** Beyond this number, the transactional id that was used first is forgotten. */
const MAX_PRODUCERS = 10_000;
/** How long a ShareFetch may delay an injected fault. Clients let it wait for 500 ms. */
const MAX_SHARE_FETCH_MS = 5000;

export class LiveClients implements Stage {
  readonly type = 'clients';
  /** By `partitionKey`, the offset up to which the last reset has removed the records. */
  readonly removedUpTo = new Map<string, Offset>();
  /** `topicsOfReconnecting` when the last reset began. Such a member may rejoin as a new one. */
  returning: ReadonlyMap<string, ReadonlySet<string>> = new Map();
  /** Set by a reset, and called for each request to join a group. */
  onJoin: ((groupId: string) => void) | undefined;
  /** The latest connection of each transactional id to its coordinator. */
  readonly #producers = new BoundedMap<string, Readonly<ConnectionStatus>>(MAX_PRODUCERS);
  readonly #shareFetches = new Set<Promise<unknown>>();

  constructor(
    private readonly clock: Clock,
    private readonly traffic: Traffic,
  ) {}

  isProducerRunning(transactionalId: string): boolean {
    const connection = this.#producers.get(transactionalId);
    if (connection === undefined) return false;
    return connection.isOpen || connection.wasDropped;
  }

  /** The transactional ids of the running producers. It forgets the others to stay cheap. */
  runningProducers(): string[] {
    for (const transactionalId of this.#producers.keys()) {
      if (!this.isProducerRunning(transactionalId)) this.#producers.delete(transactionalId);
    }
    return [...this.#producers.keys()];
  }

  /** Waits for the ShareFetch requests that are running now. */
  async endShareFetches(): Promise<void> {
    const { promise: timeout, resolve } = deferred();
    const timer = this.clock.setTimer(MAX_SHARE_FETCH_MS, resolve);
    await Promise.race([Promise.allSettled(this.#shareFetches), timeout]);
    timer.cancel();
  }

  /** Call it before a node stops. */
  beforeOutage(nodeId: number): void {
    for (const connection of this.traffic.connections.values()) {
      if (connection.nodeId === nodeId) this.traffic.consumers.onDropped(connection);
    }
  }

  handle(call: ClientRequest, next: () => unknown): unknown {
    switch (call.entry.api) {
      case 'Fetch':
        call.request.session.removedUpTo = this.#removedUpTo;
        break;
      case 'ShareFetch': {
        const response = Promise.resolve(next());
        this.#shareFetches.add(response);
        return response.finally(() => this.#shareFetches.delete(response));
      }
      case 'Produce':
        return this.#onProduce(call, next());
      case 'OffsetFetch':
      case 'OffsetCommit':
        call.connection.onOffsetRequest(call.request.body as Names, call.services.image());
        break;
      case 'JoinGroup':
      case 'LeaveGroup':
      case 'SyncGroup':
      case 'Heartbeat':
      case 'ConsumerGroupHeartbeat':
      case 'ShareGroupHeartbeat':
      case 'StreamsGroupHeartbeat':
        return this.#onMember(call, next);
      case 'DeleteGroups':
        return whenReady(next() as DeletedGroups, (response) => this.#onGroupsDeleted(response));
      case 'InitProducerId':
      case 'AddPartitionsToTxn':
      case 'EndTxn':
        this.#trackProducer(call);
    }
    return next();
  }

  readonly #removedUpTo = (log: LogId): Offset =>
    this.removedUpTo.size === 0 ? 0 : (this.removedUpTo.get(partitionKey(log)) ?? 0);

  #onProduce({ entry }: ClientRequest, result: unknown): unknown {
    if (!types.isPromise(result)) return result;
    this.traffic.pendingWrites.add(entry);
    return result.finally(() => this.traffic.pendingWrites.delete(entry));
  }

  #onMember(call: ClientRequest, next: () => unknown): unknown {
    const { request, services, entry } = call;
    const body = request.body as MemberIds & { readonly memberEpoch?: number };
    const { groupId, memberEpoch } = body;
    const connection = call.connection.status;
    this.traffic.lastMemberRequests.set(groupId, { timeMs: this.clock.monotonicMs(), connection });
    if (entry.api === 'JoinGroup' || memberEpoch === 0) this.onJoin?.(groupId);
    const result = next();
    return whenReady(result as { errorCode?: number }, (response) => {
      // `advanceTime` can remove a member and then its group. GROUP_ID_NOT_FOUND would be fatal.
      const isGone = response.errorCode === Errors.GROUP_ID_NOT_FOUND && (memberEpoch ?? 0) > 0;
      if (!isGone || !services.settings.isLenient('hidden-unknown-group')) return response;
      return request.handler.api.errorResponse(body, Errors.UNKNOWN_MEMBER_ID, request.apiVersion);
    });
  }

  #onGroupsDeleted(response: DeletedGroups): DeletedGroups {
    for (const { groupId, errorCode } of response.results) {
      if (!errorCode) this.traffic.lastMemberRequests.delete(groupId);
    }
    return response;
  }

  #trackProducer({ request, connection }: ClientRequest): void {
    const body = request.body as { transactionalId?: string; v3AndBelowTransactionalId?: string };
    const transactionalId = body.transactionalId ?? body.v3AndBelowTransactionalId;
    if (transactionalId) this.#producers.set(transactionalId, connection.status);
  }
}
