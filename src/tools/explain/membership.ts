/** The checks for members that crash, leave or time out, and for the rebalances that follow. */
import { Errors } from '../../protocol/errors';
import type { Member } from '../admin/groups';
import type { Trace } from '../observer/reports/consumer-traces';
import type { Departure } from '../observer/reports/evidence';
import { isOpen } from './connections';
import type { Facts } from './facts';
import type { Finding } from './finding';
import { findUncommittedFetch, mayHaveUnfinishedMessages } from './records';
import {
  describeGroup,
  describeMember,
  formatAgo,
  formatClient,
  formatCode,
  formatDetail,
  formatDuration,
  formatGroup,
  formatMember,
  msg,
} from './sentence';

/** A late poll is reported for at least this long, even if the member has rejoined. */
const RECENT_DEPARTURE_MS = 60_000;
/** The removal of a member that timed out is reported for this long. */
const RECENT_TIMEOUT_MS = 2 * 60_000;

/** Part of the reason that the Java client gives when it leaves after a late poll (KIP-800). */
const JAVA_LATE_POLL_REASON = 'poll timeout';

/** What a rebalance can be waiting for a member to do. */
const AWAITED_ACTIONS = {
  rejoin: 'rejoin',
  assign: 'send the assignment',
  revoke: 'revoke partitions',
};

/** Reports a member that has disconnected without leaving, and so keeps its partitions. */
export async function checkDisconnectedMember(facts: Facts): Promise<Finding | undefined> {
  const { description, connections } = facts;
  if (!connections.isComplete) return undefined;

  for (const member of description.members) {
    const trace = connections.findCoordinatorTrace(member);
    if (trace === undefined || trace.closedAgoMs === null) continue;
    const assignment = facts.partitions.filter((partition) => partition.member === member);
    const isFetching = assignment.some(({ fetch }) => fetch !== undefined);
    if (isFetching || isReconnecting(facts, trace)) continue;

    // It may be restarting. That does no harm unless it holds up other members or a record.
    const awaitedMembers = facts.timeline?.waitingFor?.first ?? [];
    const isAwaited = awaitedMembers.some(({ memberId }) => memberId === member.memberId);
    const isProblem = isAwaited || (await findUncommittedFetch(facts, assignment)) !== undefined;
    const parts = msg`${describeMember(member, description)} disconnected
      ${formatAgo(trace.closedAgoMs)} without leaving the group, and keeps its partitions until its
      session times out: check whether it has crashed, close consumers before their process exits,
      or lower ${formatCode('session.timeout.ms')}.`;
    return { cause: 'member-gone', isProblem, parts };
  }
  return undefined;
}

/**
 * Whether the client of a closed connection has asked for its group on another, open connection.
 * That proves nothing if several members have the same client id.
 */
function isReconnecting({ description, connections }: Facts, closedTrace: Trace): boolean {
  const membersWithClientId = description.members.filter(
    ({ clientId }) => clientId === closedTrace.clientId,
  );
  if (membersWithClientId.length !== 1) return false;
  return connections
    .listClientTraces(closedTrace)
    .some((trace) => isOpen(trace) && trace.requestedGroup === closedTrace.consumerGroup);
}

/** Reports a client that has left because it exceeded its `max.poll.interval.ms`. */
export async function checkPollInterval(facts: Facts): Promise<Finding | undefined> {
  const departure = facts.departures
    .filter(isCausedByLatePoll)
    .find((candidate) => isStillRelevant(facts, candidate));
  if (departure === undefined) return undefined;

  const { clientId, hasRecovered, detail: leaveReason, pollIntervalMs, count } = departure;
  if (hasRecovered && !(await mayHaveUnfinishedMessages(facts))) return undefined;
  // A scheduled job can also leave and rejoin on one connection, but it commits first.
  if (leaveReason === null && (await findUncommittedFetch(facts)) === undefined) return undefined;

  const setting = formatCode('max.poll.interval.ms');
  const limit = pollIntervalMs === null ? setting : msg`${setting} of ${pollIntervalMs}`;
  const parts = msg`The client ${formatClient(clientId)} left the group
    ${formatGroup(facts.description.group)} ${formatFrequency(count)}, because it did not poll
    within its ${limit}, so its commits fail: process fewer records per poll, make the handler
    faster, or raise that setting.`;
  return { cause: 'poll-interval', isProblem: true, parts };
}

/** The Java client gives its reason. Others count if they repeatedly leave after the interval. */
function isCausedByLatePoll({ detail, pollIntervalMs, recurrences }: Departure): boolean {
  if (detail) return detail.includes(JAVA_LATE_POLL_REASON);
  return pollIntervalMs !== null && recurrences > 0;
}

function isStillRelevant({ departures, description }: Facts, departure: Departure): boolean {
  const wasLastMember = description.members.length === 0 && departure === departures[0];
  if (!departure.isOpen && !wasLastMember) return false;
  if (!departure.hasRecovered) return true;

  // A member that has rejoined needs a whole interval to be late again, so this waits for two.
  const relevantForMs = Math.max(RECENT_DEPARTURE_MS, 2 * (departure.pollIntervalMs ?? 0));
  return departure.lastAgoMs < relevantForMs;
}

/** Reports a member that the coordinator has removed although its process was still running. */
export async function checkSessionTimeout(facts: Facts): Promise<Finding | undefined> {
  const { connections, commits, description, timeline } = facts;
  const timeouts = (timeline?.rebalances ?? [])
    .filter(({ kind }) => kind === 'member_timed_out')
    .filter(({ startMs }) => connections.nowMs - startMs < RECENT_TIMEOUT_MS);
  const lastTimeout = timeouts.at(-1);
  if (!lastTimeout?.causedBy) return undefined;

  const { causedBy: member, startMs, reason } = lastTimeout;
  const removedAgoMs = connections.nowMs + facts.traceSnapshotAgeMs - startMs;
  if (!wasRunningAfterRemoval(facts, member, removedAgoMs)) return undefined;

  // A timeout did no harm if the group has recovered from the only one, or has nothing left to do.
  const hasCommittedSince = (commits?.lastAgoMs ?? Infinity) < removedAgoMs;
  if (timeouts.length === 1 && hasCommittedSince) return undefined;
  if (description.members.length > 0 && !(await mayHaveUnfinishedMessages(facts))) return undefined;

  // Clients set the rebalance timeout to their poll interval.
  const isSessionTimeout = lastTimeout.timeout === 'session';
  const setting = isSessionTimeout ? 'session.timeout.ms' : 'max.poll.interval.ms';
  const parts = msg`The coordinator of ${formatGroup(description.group)} removed the client
    ${formatClient(member.clientId)} ${formatFrequency(timeouts.length)}, although it was still
    running${formatDetail(reason)}: check whether its handler blocks its heartbeats or polls, and
    make it faster or raise ${formatCode(setting)}.`;
  return { cause: isSessionTimeout ? 'session-timeout' : 'poll-interval', isProblem: true, parts };
}

/** Whether the member is still connected, or has tried to use its member id since it lost it. */
function wasRunningAfterRemoval(
  { connections, failures }: Facts,
  member: Pick<Member, 'clientId' | 'memberId'>,
  removedAgoMs: number,
): boolean {
  const trace = connections.findCoordinatorTrace(member);
  if (trace !== undefined && isOpen(trace)) return true;
  return failures
    .filter(({ code }) => code === Errors.UNKNOWN_MEMBER_ID)
    .some(({ clientId, lastAgoMs }) => clientId === member.clientId && lastAgoMs <= removedAgoMs);
}

function formatFrequency(count: number): string {
  return count > 1 ? 'repeatedly' : 'once';
}

/** Reports a running rebalance, and the member that it is waiting for. */
export function checkRebalance({ description, connections, timeline }: Facts): Finding | undefined {
  const { state, lastRebalance } = description;
  if (state === 'Stable') return undefined;

  const duration =
    lastRebalance === null
      ? 'an unknown time'
      : formatDuration(connections.nowMs - lastRebalance.timestampMs);
  const waitingFor = timeline?.waitingFor;
  const awaitedMember = waitingFor?.first[0];
  if (!waitingFor || awaitedMember === undefined) {
    const parts = msg`${describeGroup(description)} has been rebalancing for ${duration} (${state}):
      if this persists, look for a member that does not poll.`;
    return { cause: 'rebalance', isProblem: false, parts };
  }

  const name = formatMember(awaitedMember, description);
  const members = waitingFor.count > 1 ? msg`${name} and ${waitingFor.count - 1} more` : name;
  const parts = msg`${describeGroup(description)} has been rebalancing for ${duration} (${state})
    and is waiting for ${members} to ${AWAITED_ACTIONS[waitingFor.step]}: if this persists, check
    whether the member polls and whether its handler returns.`;
  return { cause: 'rebalance', isProblem: false, parts };
}
