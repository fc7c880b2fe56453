/**
 * Forces members to revoke their partitions and rejoin, so that they discard their positions and
 * state stores. Only `restore`, and a reset with Kafka Streams, need this.
 */
import { deferred } from '../../base/deferred';
import type { Clock } from '../../platform/platform';
import { printWarning } from '../../platform/process/host-process';
import { Errors } from '../../protocol/errors';
import { type MemberIds, memberKey } from '../../tools/observer/consumer-connection';
import type { GroupReads } from '../../tools/observer/group-reads';
import type { ClientRequest, Stage } from '../traffic/traffic';
import { type CoordinatedGroup, removeMember } from './coordinated-groups';

/** Time for the next heartbeat of a member, and for its last Fetch. Most need 3 s and 5 s. */
const JOIN_MS = 15_000;
/** With Kafka's settings, the assignments take several heartbeats. */
const ASSIGNMENT_MS = 25_000;
/** A paused consumer sends no Fetch. */
const FIRST_FETCH_MS = 3000;
const POLL_MS = 2;
const MEMBER_APIS = /^(JoinGroup|SyncGroup|(\w+Group)?Heartbeat)$/;

interface Member extends MemberIds {
  readonly group: CoordinatedGroup;
  /** The member has received the error that makes it revoke its partitions. */
  isFenced: boolean;
  isJoining: boolean;
}

export class ForcedRejoin implements Stage {
  readonly type = 'rejoin';
  /** The members that have not rejoined yet, by `memberKey`. */
  readonly #members = new Map<string, Member>();
  readonly #hold = deferred();

  constructor(
    private readonly groups: readonly CoordinatedGroup[],
    private readonly clock: Clock,
    private readonly reads: GroupReads,
  ) {
    for (const group of groups) {
      const { groupId, coordinator } = group;
      const joined = coordinator.decider.live.classicGroup(groupId)?.members;
      for (const memberId of group.running) {
        const isJoining = joined?.get(memberId)?.awaitingJoin !== undefined;
        const member = { groupId, memberId, group, isJoining, isFenced: false };
        this.#members.set(memberKey(member), member);
      }
    }
  }

  /** Calls `replaceState` while the members wait in their joins. Resolves when they read again. */
  async run(replaceState: () => Promise<void>): Promise<void> {
    try {
      await this.#until(JOIN_MS, () => this.#missing.every(({ isJoining }) => isJoining));
      await replaceState();
      // Such a member would block the others, and its next commit would undo the restored one.
      for (const member of this.#missing.filter(({ isJoining }) => !isJoining)) {
        warn(`${member.memberId} of group ${member.groupId}`, 'did not rejoin');
        await removeMember(member.group.coordinator, member);
      }
    } finally {
      this.#hold.resolve();
    }
    const unstable = () => this.groups.filter((group) => !this.#isStable(group));
    await this.#until(ASSIGNMENT_MS, () => unstable().length === 0);
    for (const { groupId } of unstable()) warn(`group ${groupId}`, 'got no assignment');
    await this.#until(FIRST_FETCH_MS, () =>
      this.groups.every(({ groupId }) => this.reads.haveAllFetched(groupId, true)),
    );
  }

  handle(call: ClientRequest, next: () => unknown): unknown {
    return MEMBER_APIS.test(call.entry.api) ? this.#onMember(call, next) : next();
  }

  async #onMember(call: ClientRequest, next: () => unknown): Promise<unknown> {
    const { handler, body, apiVersion } = call.request;
    const { api } = call.entry;
    const { memberEpoch, ...ids } = body as MemberIds & { readonly memberEpoch?: number };
    const member = this.#members.get(memberKey(ids));
    if (member === undefined || (memberEpoch ?? 0) < 0) return next();
    if (api === 'JoinGroup' || memberEpoch === 0) {
      member.isJoining = true;
      await this.#hold.promise;
    } else if (!member.isFenced || !member.isJoining) {
      member.isFenced = true;
      // After REBALANCE_IN_PROGRESS, a cooperative member would keep its partitions.
      const error = memberEpoch ? Errors.FENCED_MEMBER_EPOCH : Errors.ILLEGAL_GENERATION;
      return handler.api.errorResponse(body, error, apiVersion);
    }
    const response = await next();
    if (api === 'SyncGroup' || memberEpoch === 0) this.#members.delete(memberKey(ids));
    return response;
  }

  /** A member that has left its group does not come back. */
  get #missing(): Member[] {
    return [...this.#members.values()].filter(({ group, groupId, memberId }) =>
      group.coordinator.decider.live.find(groupId)?.members.has(memberId),
    );
  }

  #isStable({ groupId, coordinator }: CoordinatedGroup): boolean {
    if (this.#missing.some((member) => member.groupId === groupId)) return false;
    const state = coordinator.decider.live.find(groupId)?.state ?? 'Empty';
    // A streams group is not ready as long as a source topic is missing.
    return ['Stable', 'Empty', 'NotReady'].includes(state);
  }

  /** Also returns on a timeout, or when the coordinators have stopped. */
  async #until(maxMs: number, isDone: () => boolean): Promise<void> {
    const untilMs = this.clock.monotonicMs() + maxMs;
    const isRunning = ({ coordinator }: CoordinatedGroup) => coordinator.runner.phase !== 'closed';
    while (!isDone() && this.groups.some(isRunning) && this.clock.monotonicMs() < untilMs) {
      await this.clock.sleep(POLL_MS);
    }
  }
}

const warn = (who: string, problem: string): void =>
  printWarning(
    `ottla: the reset continued without ${who}, which ${problem}. Its handler may be stuck, or ` +
      'the application no longer polls it.',
  );
