/** The interface through which `Groups` delegates to each group type. */
import type { ErrorCode } from '../protocol/errors';
import type { Effect, SendResult, Ticket } from '../state-machine/machine';
import type { HeartbeatRequest, JoinRequest, LeaveRequest, SyncRequest } from './classic/messages';
import type { Caller, GroupDecision, GroupEnv } from './group';
import type { CommitRequest, FetchRequest } from './offsets';
import type { AwaitedMembers } from './rebalance-history';
import type { GroupTimer } from './timers';

/** To add a group type, implement this in a new directory and add a field to `Groups`. */
export interface GroupTypeHandler {
  /** Whether the client may commit offsets for the group. */
  commitError(request: CommitRequest, caller: Caller, isTransactional: boolean): ErrorCode;
  /** Whether the client may fetch the offsets of the group. */
  fetchError(request: FetchRequest): ErrorCode;
  /** A member has committed offsets outside of a transaction. */
  onCommit(request: CommitRequest, env: GroupEnv): readonly Effect[];

  /** The members that hold up the running rebalance. */
  awaited(groupId: string): AwaitedMembers | undefined;
  /** Whether the group has no members and no client is about to join. */
  isUnused(groupId: string): boolean;
  /** Removes a group without members, with its timers. Logs `event` and `fields`. */
  remove(groupId: string, event: string, fields: Readonly<Record<string, unknown>>): GroupDecision;

  /** This node has become the coordinator: start the timers of all groups of this type. */
  onLoaded(env: GroupEnv): GroupDecision;
  onTimer(timer: GroupTimer, env: GroupEnv): GroupDecision;
  /** The worker thread has responded. Only group types whose assignor runs on the broker use it. */
  onAssigned?(groupId: string, jobId: string, result: SendResult, env: GroupEnv): GroupDecision;
}

/** A consumer group also serves the classic protocol while its members migrate (KIP-848). */
export interface ClassicProtocol {
  join(request: JoinRequest, caller: Caller, ticket: Ticket, env: GroupEnv): GroupDecision;
  sync(request: SyncRequest, ticket: Ticket, env: GroupEnv): GroupDecision;
  heartbeat(request: HeartbeatRequest, ticket: Ticket, env: GroupEnv): GroupDecision;
  leave(
    groupId: string,
    members: LeaveRequest['members'],
    ticket: Ticket,
    env: GroupEnv,
  ): GroupDecision;
}
