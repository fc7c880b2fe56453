/**
 * Forces members to revoke their partitions and rejoin, so that they discard their positions and
 * state stores. Only `restore`, and a reset with Kafka Streams, need this.
 */
import { deferred } from '../../base/deferred';
import type { Clock } from '../../platform/platform';
import { printWarning } from '../../platform/process/host-process';
import { Errors } from '../../protocol/errors';
import { type MemberIds, toMemberKey } from '../../tools/observer/consumer-connection';
import type { GroupReads } from '../../tools/observer/group-reads';
import { JOIN_EPOCH, type MembershipRequest } from '../clients/live-clients';
import { pollUntil } from '../poll-until';
import type { ClientRequest, Stage } from '../traffic/traffic';
import { type CoordinatedGroup, removeMember } from './coordinated-groups';

/** This covers a member's next heartbeat and its last Fetch, which mostly take 3 s and 5 s. */
const JOIN_TIMEOUT_MS = 15_000;
/** With Kafka's settings, the assignments take several heartbeats. */
const ASSIGNMENT_TIMEOUT_MS = 25_000;
/** This is short, because a paused consumer never sends a Fetch. */
const FIRST_FETCH_TIMEOUT_MS = 3000;
const POLL_INTERVAL_MS = 2;
const MEMBERSHIP_APIS = [
  'JoinGroup',
  'SyncGroup',
  'Heartbeat',
  'ConsumerGroupHeartbeat',
  'ShareGroupHeartbeat',
  'StreamsGroupHeartbeat',
];
/** A streams group stays `NotReady` as long as a source topic is missing. */
const SETTLED_STATES = ['Stable', 'Empty', 'NotReady'];
const STUCK_HINT = 'Its handler may be stuck, or the application no longer polls it.';

interface Member extends MemberIds {
  readonly group: CoordinatedGroup;
  /** The member has received the error that makes it revoke its partitions. */
  isFenced: boolean;
  /** The member waits in a join, so its handler has finished and has made its last commit. */
  isJoining: boolean;
}

/**
 * Fences the running members of some groups, and holds their joins until the state is replaced. To
 * see their requests, it must be a stage of the cluster's `Traffic` during `run`.
 */
export class ForcedRejoin implements Stage {
  readonly type = 'rejoin';
  /** The members that have not rejoined yet, by `toMemberKey`. */
  readonly #pendingMembers = new Map<string, Member>();
  /** The held joins continue when this resolves. */
  readonly #joinsReleased = deferred();

  constructor(
    private readonly groups: readonly CoordinatedGroup[],
    private readonly clock: Clock,
    private readonly reads: GroupReads,
  ) {
    for (const group of groups) {
      const { groupId, coordinator } = group;
      const classicMembers = coordinator.decider.live.classicGroup(groupId)?.members;
      for (const memberId of group.runningMemberIds) {
        const isJoining = classicMembers?.get(memberId)?.awaitingJoin !== undefined;
        const member = { groupId, memberId, group, isJoining, isFenced: false };
        this.#pendingMembers.set(toMemberKey(member), member);
      }
    }
  }

  /**
   * Calls `replaceState` while the members wait in their joins, and then waits until they read
   * again. After a timeout, it continues without the members that are late.
   */
  async run(replaceState: () => Promise<void>): Promise<void> {
    try {
      await this.#waitUntil(JOIN_TIMEOUT_MS, () =>
        this.#listExpectedMembers().every(({ isJoining }) => isJoining),
      );
      await replaceState();
      await this.#removeStuckMembers();
    } finally {
      this.#joinsReleased.resolve();
    }
    await this.#waitForAssignments();
    await this.#waitForFirstFetches();
  }

  handle(request: ClientRequest, next: () => unknown): unknown {
    if (!MEMBERSHIP_APIS.includes(request.entry.api)) return next();
    return this.#handleMembership(request, next);
  }

  async #handleMembership(
    { request, entry }: ClientRequest,
    next: () => unknown,
  ): Promise<unknown> {
    const body = request.body as MembershipRequest;
    const { memberEpoch } = body;
    const member = this.#pendingMembers.get(toMemberKey(body));
    const isClassic = memberEpoch === undefined;
    // A member leaves with epoch -1, or with -2 if it is static (KIP-848).
    const isLeaving = !isClassic && memberEpoch < 0;
    if (member === undefined || isLeaving) return next();

    const startsJoin = entry.api === 'JoinGroup' || memberEpoch === JOIN_EPOCH;
    if (startsJoin) {
      member.isJoining = true;
      await this.#joinsReleased.promise;
    } else if (!member.isFenced || !member.isJoining) {
      // Other requests pass only after the member has both got this error and begun its join.
      member.isFenced = true;
      // After REBALANCE_IN_PROGRESS, a cooperative member would keep its partitions.
      const errorCode = isClassic ? Errors.ILLEGAL_GENERATION : Errors.FENCED_MEMBER_EPOCH;
      return request.handler.api.errorResponse(body, errorCode, request.apiVersion);
    }

    const response = await next();
    const completesJoin = entry.api === 'SyncGroup' || memberEpoch === JOIN_EPOCH;
    if (completesJoin) this.#pendingMembers.delete(toMemberKey(member));
    return response;
  }

  /** Lists the pending members, except those that have left their groups and will not rejoin. */
  #listExpectedMembers(): Member[] {
    return [...this.#pendingMembers.values()].filter(({ group, groupId, memberId }) =>
      group.coordinator.decider.live.find(groupId)?.members.has(memberId),
    );
  }

  /** A stuck member would block the others, and its next commit would undo the restored one. */
  async #removeStuckMembers(): Promise<void> {
    const stuckMembers = this.#listExpectedMembers().filter(({ isJoining }) => !isJoining);
    for (const member of stuckMembers) {
      printWarning(
        `ottla: the reset continued without ${member.memberId} of group ${member.groupId}, ` +
          `which did not rejoin. ${STUCK_HINT}`,
      );
      await removeMember(member.group.coordinator, member);
    }
  }

  async #waitForAssignments(): Promise<void> {
    const listUnsettledGroups = () => this.groups.filter((group) => !this.#isSettled(group));
    await this.#waitUntil(ASSIGNMENT_TIMEOUT_MS, () => listUnsettledGroups().length === 0);
    for (const { groupId } of listUnsettledGroups()) {
      printWarning(
        `ottla: the reset continued without group ${groupId}, ` +
          `which got no assignment. ${STUCK_HINT}`,
      );
    }
  }

  #waitForFirstFetches(): Promise<void> {
    // A Fetch names no group. Counting that of another group only ends this wait early.
    return this.#waitUntil(FIRST_FETCH_TIMEOUT_MS, () =>
      this.groups.every(({ groupId }) =>
        this.reads.haveAllFetched(groupId, { acceptsAmbiguousFetch: true }),
      ),
    );
  }

  #isSettled({ groupId, coordinator }: CoordinatedGroup): boolean {
    if (this.#listExpectedMembers().some((member) => member.groupId === groupId)) return false;
    const group = coordinator.decider.live.find(groupId);
    return group === undefined || SETTLED_STATES.includes(group.state);
  }

  /** Also resolves after the timeout, or when the coordinators have stopped. */
  #waitUntil(timeoutMs: number, isDone: () => boolean): Promise<void> {
    const isRunning = ({ coordinator }: CoordinatedGroup) => coordinator.runner.phase !== 'closed';
    const canStop = () => isDone() || !this.groups.some(isRunning);
    return pollUntil(this.clock, canStop, { timeoutMs, intervalMs: POLL_INTERVAL_MS });
  }
}
