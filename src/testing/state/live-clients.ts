/**
 * Leads clients that stay connected through a reset. It watches their requests to know the members
 * of groups and the transactional producers. docs/decisions/reset-and-time.md has the reasons.
 */
import type { BrokerEpoch, Uuid } from '../../base/ids';
import type { TestableNode } from '../../broker/testable-node';
import type { Clock } from '../../platform/platform';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { ConsumerGroupHeartbeat } from '../../protocol/apis/consumer-group-heartbeat';
import type { EndTxn } from '../../protocol/apis/end-txn';
import type { LeaveGroup } from '../../protocol/apis/leave-group';
import type { ListOffsets } from '../../protocol/apis/list-offsets';
import { OffsetCommit } from '../../protocol/apis/offset-commit';
import type { OffsetFetch } from '../../protocol/apis/offset-fetch';
import type { SyncGroup } from '../../protocol/apis/sync-group';
import { type ErrorCode, Errors } from '../../protocol/errors';
import type { Partition } from '../../replication/partition/partition';
import type { InFlightRequest } from '../../server/connection/in-flight-request';
import { handleRequest, type RequestInterceptor } from '../../server/dispatch';
import type { Services } from '../../server/services';
import type { FetchGuard, Session } from '../../server/session';
import type { ClientConnection } from '../traffic/client-connection';
import { assignedPartitions } from '../traffic/traffic';
import { ReaderPositions, readerKey, remember } from './reader-positions';

/** How long records wait for a member that has not noticed the reset: two default heartbeats. */
const NOTICE_TIMEOUT_MS = 10_000;
/** How long they wait after it was told. A client rejoins at once, unless nobody polls it. */
const REJOIN_TIMEOUT_MS = 2_000;
const EARLIEST_TIMESTAMP = -2n;

type Assignment = readonly {
  readonly topic?: string;
  readonly topicId?: Uuid;
  readonly partitions: readonly number[];
}[];

interface MemberIds {
  readonly groupId: string;
  readonly memberId: string;
}

interface Member extends MemberIds {
  /** The only thing that connects the fetches of a client with its membership. */
  readonly clientId: string | null;
  assignment: Assignment;
  /** Its latest connection to the coordinator. */
  session: Session;
  /** The broker epoch of that coordinator. */
  brokerEpoch: BrokerEpoch | undefined;
  /** Its client was a member before a reset, too. */
  readonly hasRejoined: boolean;
  /** In monotonic time. Undefined until a reset ends its group. */
  withheldUntilMs?: number;
}

export class LiveClients implements RequestInterceptor {
  readonly #members = new Map<string, Member>();
  /** The members that the last reset has ended, and that have not joined again. */
  readonly #awaited = new Set<Member>();
  readonly #positions = new ReaderPositions();
  /** Where a client was before the reset, until it reads the partition again. */
  readonly #oldOffsets = new Map<string, bigint>();
  /** The latest connection of each transactional id. */
  readonly #producers = new Map<string, Session>();
  /** The transactional ids whose producers do not know that a reset ended their transaction. */
  readonly #endedTransactions = new Map<string, true>();
  #wasReset = false;

  /** `open` has the open connections of clients. */
  constructor(
    private readonly clock: Pick<Clock, 'monotonicMs'>,
    private readonly open: ReadonlyMap<Session, ClientConnection>,
  ) {}

  handle(request: InFlightRequest, services: Services): unknown {
    switch (request.handler.api.name) {
      case 'Fetch':
        if (this.#positions.isWatching) request.session.fetchGuard ??= this.#guardOfNewConnections;
        break;
      case 'ListOffsets':
        if (this.#wasReset) this.#listsOffsets(request);
        break;
      case 'LeaveGroup':
        this.#leaves(request.body as RequestOf<typeof LeaveGroup>);
        break;
      case 'SyncGroup':
        return this.#sync(request, services);
      case 'ConsumerGroupHeartbeat':
        return this.#consumerGroupHeartbeat(request, services);
      case 'OffsetCommit':
        return this.#commit(request, services);
      case 'Heartbeat':
      case 'TxnOffsetCommit':
        return this.#refuseEnded(request, services) ?? run(request, services);
      case 'OffsetFetch':
        if (!this.#wasReset) break;
        return this.#fetchOffsets(request, services);
      case 'InitProducerId':
      case 'EndTxn':
        return this.#initOrEnd(request, services);
      default:
    }
    return run(request, services);
  }

  isProducerConnected(transactionalId: string): boolean {
    const session = this.#producers.get(transactionalId);
    return session !== undefined && this.open.has(session);
  }

  /** The clients of this node will come back on new connections, perhaps only after a reset. */
  beforeOutage(nodeId: number): void {
    for (const connection of this.open.values()) {
      if (connection.nodeId === nodeId) this.#positions.onInterrupted(connection);
    }
  }

  /** A reset has replaced the logs, ended all groups and ended these transactions. */
  afterReset(nodes: readonly TestableNode[], transactionalIds: Iterable<string>): void {
    const nowMs = this.clock.monotonicMs();
    this.#wasReset = true;
    this.#positions.onReset();
    const awaitedBefore = new Set(this.#awaited);
    this.#awaited.clear();
    for (const member of this.#members.values()) {
      member.withheldUntilMs ??= nowMs + NOTICE_TIMEOUT_MS;
      // It has not come back yet from a restart of its coordinator.
      const isReconnecting = !nodes.some(
        (node) => node.brokerRole.brokerEpoch === member.brokerEpoch,
      );
      const mayReturn =
        (isReconnecting || awaitedBefore.has(member)) && nowMs < member.withheldUntilMs;
      if (mayReturn || this.open.has(member.session)) this.#awaited.add(member);
    }
    for (const id of transactionalIds) remember(this.#endedTransactions, id, true);
    for (const { connections } of nodes) {
      for (const { session } of connections) session.fetchGuard = this.#guardOfOldConnection();
    }
  }

  readonly #guardOfNewConnections: FetchGuard = {
    rejects: (partition, offset, clientId) => this.#rejects(partition, offset, clientId, false),
    withholds: (partition, clientId) => this.#withholds(partition, clientId, false),
  };

  #guardOfOldConnection(): FetchGuard {
    const fetched = new WeakSet<Partition>();
    return {
      rejects: (partition, fetchOffset, clientId) => {
        const isFirst = !fetched.has(partition);
        fetched.add(partition);
        return this.#rejects(partition, fetchOffset, clientId, isFirst);
      },
      withholds: (partition, clientId) => this.#withholds(partition, clientId, true),
    };
  }

  #rejects(
    partition: Partition,
    offset: bigint,
    clientId: string | null,
    isFirstOnOldConnection: boolean,
  ): boolean {
    const key = readerKey(partition.topic, partition.index, clientId);
    const isOld = this.#positions.isOld(key, partition, offset, isFirstOnOldConnection);
    if (!isOld) return false;
    remember(this.#oldOffsets, key, offset);
    const isMember = [...this.#members.values()].some(
      (one) => one.clientId === clientId && owns(one, partition),
    );
    if (isMember) this.#positions.keepRejecting(key, offset);
    return true;
  }

  #listsOffsets({ body, clientId }: InFlightRequest): void {
    for (const { name, partitions } of (body as RequestOf<typeof ListOffsets>).topics) {
      for (const { partitionIndex, timestamp } of partitions) {
        // The earliest offset is never rejected.
        if (timestamp === EARLIEST_TIMESTAMP) continue;
        this.#positions.onLookUp(readerKey(name, partitionIndex, clientId));
      }
    }
  }

  #withholds(partition: Partition, clientId: string | null, isOldConnection: boolean): boolean {
    if (this.#awaitsMember(partition, clientId, isOldConnection)) return true;
    this.#oldOffsets.delete(readerKey(partition.topic, partition.index, clientId));
    return false;
  }

  /** A member that got new records before it joins again would then read them a second time. */
  #awaitsMember(partition: Partition, clientId: string | null, isOldConnection: boolean): boolean {
    if (this.#awaited.size === 0) return false;
    const nowMs = this.clock.monotonicMs();
    const isOwner = (member: Member) => member.clientId === clientId && owns(member, partition);
    const owners = [...this.#awaited].filter(
      (one) => nowMs < (one.withheldUntilMs ?? 0) && isOwner(one),
    );
    if (owners.length === 0) return false;
    if (isOldConnection && owners.some(({ session }) => this.open.has(session))) return true;
    // If a new member may have sent the Fetch, it must not wait for one that may never come back.
    return ![...this.#members.values()].some(
      (one) => one.withheldUntilMs === undefined && isOwner(one),
    );
  }

  /** Makes the client join again. The coordinator may say GROUP_ID_NOT_FOUND, which is fatal. */
  #refuseEnded(
    request: InFlightRequest,
    services: Services,
    errorCode: ErrorCode = Errors.UNKNOWN_MEMBER_ID,
  ): unknown {
    const { handler, body, apiVersion } = request;
    const member = this.#senderOf(request);
    if (member === undefined) return undefined;
    // TxnOffsetCommit comes from a producer.
    const isOwn = handler.api.name !== 'TxnOffsetCommit';
    if (isOwn) Object.assign(member, contactOf(request, services));
    if (member.withheldUntilMs === undefined) return undefined;
    const untilMs = this.clock.monotonicMs() + REJOIN_TIMEOUT_MS;
    if (isOwn) member.withheldUntilMs = Math.min(member.withheldUntilMs, untilMs);
    return handler.api.errorResponse(body, errorCode, apiVersion);
  }

  /**
   * A commit of offsets from before the reset succeeds without an effect, as if it had come just
   * before. An error would end many services. Some clients send it after they have joined again.
   */
  #commit(request: InFlightRequest, services: Services): unknown {
    const member = this.#wasReset ? this.#senderOf(request) : undefined;
    if (member === undefined) return run(request, services);
    const body = request.body as RequestOf<typeof OffsetCommit>;
    const hasOffset = (matches: (offset: bigint, key: string) => boolean): boolean =>
      body.topics.some((topic) =>
        topic.partitions.some(({ partitionIndex, committedOffset }) =>
          matches(
            committedOffset,
            readerKey(nameOf(topic, services), partitionIndex, request.clientId),
          ),
        ),
      );
    const isEnded = member.withheldUntilMs !== undefined;
    // kafkajs commits -1 or -2 after OFFSET_OUT_OF_RANGE. An error makes it join at once.
    if (isEnded && hasOffset((offset) => offset < 0)) return this.#refuseEnded(request, services);
    const isOld =
      isEnded ||
      (member.hasRejoined && hasOffset((offset, key) => this.#oldOffsets.get(key) === offset));
    if (!isOld) return run(request, services);
    return OffsetCommit.errorResponse(body, Errors.NONE, request.apiVersion);
  }

  #senderOf({ body, session }: InFlightRequest): Member | undefined {
    const ids = body as MemberIds;
    if (ids.memberId !== '') return this.#members.get(memberKey(ids));
    return [...this.#awaited].find((one) => one.session === session && one.groupId === ids.groupId);
  }

  #leaves({ groupId, memberId, members }: RequestOf<typeof LeaveGroup>): void {
    for (const one of [{ memberId }, ...members]) this.#forget({ groupId, memberId: one.memberId });
  }

  #forget(ids: MemberIds): void {
    const member = this.#members.get(memberKey(ids));
    this.#members.delete(memberKey(ids));
    if (member !== undefined) this.#awaited.delete(member);
  }

  async #sync(request: InFlightRequest, services: Services): Promise<unknown> {
    const response = (await run(request, services)) as ResponseDraft<typeof SyncGroup>;
    if (response.errorCode === Errors.NONE) {
      this.#assigned(
        request,
        services,
        request.body as MemberIds,
        assignedPartitions(response.assignment),
      );
    }
    return response;
  }

  async #consumerGroupHeartbeat(request: InFlightRequest, services: Services): Promise<unknown> {
    const body = request.body as RequestOf<typeof ConsumerGroupHeartbeat>;
    const refusal =
      body.memberEpoch === 0
        ? undefined
        : this.#refuseEnded(request, services, Errors.FENCED_MEMBER_EPOCH);
    const result = refusal ?? run(request, services);
    if (body.memberEpoch < 0) this.#forget(body);
    const response = (await result) as ResponseDraft<typeof ConsumerGroupHeartbeat>;
    // `advanceTime` can remove a member and then its empty group, and that error is fatal.
    if (
      response.errorCode === Errors.GROUP_ID_NOT_FOUND &&
      services.settings.forgives('hidden-unknown-group') &&
      body.memberEpoch > 0 &&
      this.#members.has(memberKey(body))
    ) {
      return { ...response, errorCode: Errors.UNKNOWN_MEMBER_ID };
    }
    if (response.assignment && body.memberEpoch >= 0) {
      const ids = { groupId: body.groupId, memberId: response.memberId ?? body.memberId };
      this.#assigned(request, services, ids, response.assignment.topicPartitions);
    }
    return response;
  }

  #assigned(
    request: InFlightRequest,
    services: Services,
    ids: MemberIds,
    assignment: Assignment,
  ): void {
    const { groupId, memberId } = ids;
    const { clientId, session } = request;
    let hasRejoined = this.#members.get(memberKey(ids))?.hasRejoined ?? false;
    for (const member of this.#awaited) {
      const isSame = member.session === session || member.memberId === memberId;
      if (!isSame || member.groupId !== groupId) continue;
      this.#forget(member);
      hasRejoined = true;
    }
    // A member that has vanished without leaving must not hold up its successor after a reset.
    for (const other of this.#members.values()) {
      if (other.groupId !== groupId || other.withheldUntilMs !== undefined) continue;
      other.assignment = without(other.assignment, assignment);
    }
    remember(this.#members, memberKey(ids), {
      groupId,
      memberId,
      clientId,
      assignment,
      hasRejoined,
      ...contactOf(request, services),
    });
  }

  /** A consumer that takes over a partition after the reset may start at the committed offset. */
  async #fetchOffsets(request: InFlightRequest, services: Services): Promise<unknown> {
    const response = (await run(request, services)) as ResponseDraft<typeof OffsetFetch>;
    const isMember = [...this.#members.values()].some(({ session }) => session === request.session);
    if (!isMember) return response;
    for (const { topics = [] } of [response, ...(response.groups ?? [])]) {
      for (const topic of topics) {
        for (const { partitionIndex, committedOffset } of topic.partitions) {
          const key = readerKey(nameOf(topic, services), partitionIndex, request.clientId);
          this.#positions.onOffsetFetch(key, committedOffset);
        }
      }
    }
    return response;
  }

  /**
   * A producer whose transaction the reset has ended gets an empty one to commit or abort. An error
   * would leave some clients unable to begin the next transaction.
   */
  #initOrEnd(request: InFlightRequest, services: Services): unknown {
    const { transactionalId } = request.body as { readonly transactionalId: string | null };
    if (transactionalId === null) return run(request, services);
    remember(this.#producers, transactionalId, request.session);
    if (!this.#endedTransactions.has(transactionalId)) return run(request, services);
    if (request.handler.api.name === 'InitProducerId') {
      this.#endedTransactions.delete(transactionalId);
      return run(request, services);
    }
    const empty = { ...(request.body as RequestOf<typeof EndTxn>), partitions: [] };
    return services.transactions.coordinator
      .request(transactionalId, (all, ticket, now) => all.add(empty, 0, ticket, now))
      .then(() => {
        this.#endedTransactions.delete(transactionalId);
        return run(request, services);
      });
  }
}

const run = (request: InFlightRequest, services: Services): unknown =>
  handleRequest(request.handler, request.body, request, services);

const contactOf = ({ session }: InFlightRequest, services: Services) => ({
  session,
  brokerEpoch: services.image().broker(services.nodeId)?.epoch,
});

const without = (assignment: Assignment, taken: Assignment): Assignment =>
  assignment.map((one) => {
    const same = taken.find(({ topic, topicId }) => topic === one.topic && topicId === one.topicId);
    return { ...one, partitions: one.partitions.filter((at) => !same?.partitions.includes(at)) };
  });

const owns = ({ assignment }: Member, { topic, topicId, index }: Partition): boolean =>
  assignment.some(
    (one) => (one.topic === topic || one.topicId === topicId) && one.partitions.includes(index),
  );

/** New versions of requests have the id of a topic instead of its name. */
const nameOf = (
  {
    name,
    topicId = '',
  }: { readonly name?: string | undefined; readonly topicId?: Uuid | undefined },
  services: Services,
): string | undefined => name || services.image().topicById(topicId)?.name;

const memberKey = ({ groupId, memberId }: MemberIds): string => JSON.stringify([groupId, memberId]);
