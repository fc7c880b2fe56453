/** Groups that have no members, or do not exist. */
import { isTypo } from '../../base/closest';
import { listGroupsUnsorted } from '../admin/groups';
import type { Trace } from '../observer/reports/consumer-traces';
import { asHints, isStillTrying, latestAttempts, strangers, unreachable } from './client-errors';
import { isOpen } from './connections';
import { doneUpTo, type Facts, firstWithMessages } from './facts';
import { memberGone, sessionTimeout } from './members';
import { recordAt, sentTo } from './progress';
import * as the from './sentence';
import { type Finding, found, type Phrase, say } from './sentence';

const hasNoMembers = ({ description: { group, state } }: Facts): Phrase =>
  state === 'Dead'
    ? say`There is no group ${the.code(group)}`
    : say`The group ${the.group(group)} has no members`;

/** A client that uses the group id without joining, and that fetches. */
export function selfAssigned(facts: Facts): Finding | undefined {
  const { own, fetched = [] } = facts.connections.assigning(facts.description.group) ?? {};
  if (own === undefined) return undefined;
  const read = the.listOf(
    fetched,
    (at) => say`${the.partition(at)} at offset ${at.fetch?.offset ?? 0}`,
  );
  const parts = say`${hasNoMembers(facts)}. The client ${the.client(own.clientId)} uses this group
    id without joining, as a consumer with ${the.code('assign()')} does. It fetches ${read}, and
    gets no records from other partitions.`;
  return found('self-assigned', false, parts);
}

/** Clients accept any partition in `assign()`, and then wait for it without an error. */
export function missingPartition({ connections, description }: Facts): Finding | undefined {
  for (const trace of connections.all) {
    const { namedGroup, missingPartition: missing, clientId } = trace;
    if (namedGroup !== description.group || missing === null || !isOpen(trace)) continue;
    const parts = say`The client ${the.client(clientId)} has asked for its offset in
      ${the.partition(missing)}, which does not exist: partitions count from 0, so correct the
      number in ${the.code('assign()')}, or add partitions.`;
    return found('missing-topic', true, parts);
  }
  return undefined;
}

/** What is left to say if no client of the group was refused. */
export async function absence(facts: Facts): Promise<Finding> {
  const { client, description, commits, connections } = facts;
  const { group } = description;
  const exists = description.state !== 'Dead';
  const [state, cause] = [hasNoMembers(facts), exists ? 'no-members' : 'no-group'] as const;
  const attempts = latestAttempts(facts);
  const allowed = attempts.find(({ isAllowedNow }) => isAllowedNow);
  if (allowed !== undefined) {
    const who = say`the client ${the.client(allowed.clientId)}`;
    return found(cause, true, say`${state}, but the ACLs now allow ${who} to join: restart it.`);
  }
  const hasJoined = attempts.some(({ memberId }) => memberId !== null);
  const isWaiting = (trace: Trace) => isOpen(trace) || !exists;
  const waiting =
    hasJoined || (commits?.isByMember === false && commits.lastAgoMs !== null)
      ? undefined
      : attempts.find(isWaiting);
  if (waiting !== undefined) {
    // A tool, and a consumer that is about to use `assign()`, look the same.
    const parts = say`${state}. The client ${the.client(waiting.clientId)} has looked for its
      coordinator, but has not joined: if it is a consumer, check that it subscribes to a name or
      pattern that matches a topic, and that it polls.`;
    return found(cause, false, parts);
  }
  const meant = exists
    ? undefined
    : (await listGroupsUnsorted(client)).find((other) => isTypo(group, other.group));
  if (meant !== undefined) {
    const remedy = 'check the group id here and in the consumer';
    return found(cause, true, say`${state}, but there is ${the.group(meant.group)}: ${remedy}.`);
  }
  // A client that fails before it looks for its coordinator has never named its group.
  const failed = attempts.length > 0 ? [] : await strangers(facts, 'all');
  // This is a fault of the listener: no client from that host has ever got in.
  const directions = facts.directions.filter((to) => to.group === null && isStillTrying(to));
  const lost = failed.length === 0 ? undefined : unreachable({ ...facts, directions });
  // KafkaJS looks up its topics before its group, and gives up if that fails.
  const denied = failed.find(({ cause }) => cause === 'missing-topic' || cause === 'missing-acl');
  const first = exists ? undefined : (denied ?? lost);
  if (first !== undefined) {
    const link = 'and a client that may or may not be its consumer failed before it named a group';
    return { ...first, parts: say`${state}, ${link}. ${first.parts}` };
  }
  const bySetter =
    commits?.lastAgoMs != null && !commits.isByMember
      ? say` Its offsets were set by the client ${the.client(commits.lastClientId)}.`
      : await lastDeparture(facts);
  const unknown = connections.gap
    ? ` (whether one was refused is unknown: ${connections.gap})`
    : '';
  const parts = say`${state}: start a consumer with this group id, or check the address, login and
    log of the one that should be running${unknown}.${bySetter}${asHints(failed)}`;
  return found(cause, !exists, parts);
}

async function lastDeparture(facts: Facts): Promise<Phrase> {
  const [last] = facts.departures;
  if (last === undefined) return [];
  const late =
    last.isOpen && last.pollIntervalMs !== null && last.detail === null
      ? say`, but is still connected, which happens if it unsubscribes or does not poll within its
        ${the.code('max.poll.interval.ms')} of ${last.pollIntervalMs}`
      : '';
  const left = say` The client ${the.client(last.clientId)} has left it${the.quoted(last.detail)}`;
  return say`${left}${late}.${await lastSent(facts)}`;
}

/** A member whose handler has crashed often goes without leaving, as in Kafka Streams. */
export async function goneMember(facts: Facts): Promise<Finding | undefined> {
  const gone = memberGone(facts);
  // With several members, the record may have gone to another one.
  const sent = gone && facts.description.members.length === 1 ? await lastSent(facts) : [];
  const hint = sent.length > 0 ? ' If it has crashed, its log says why.' : '';
  return gone && { ...gone, parts: say`${gone.parts}${sent}${hint}` };
}

/** The handler of the last member may hang at a record, and block its heartbeats. */
export async function lastTimedOut(facts: Facts): Promise<Finding | undefined> {
  const removed = await sessionTimeout(facts);
  return removed && { ...removed, parts: say`${removed.parts}${await lastSent(facts)}` };
}

async function lastSent(facts: Facts): Promise<Phrase> {
  const sent = facts.all.filter((partition) => sentTo(facts, partition).length > 0);
  const open = await firstWithMessages(facts, sent);
  if (open === undefined) return [];
  const record = await recordAt(facts, open, doneUpTo(open));
  return say` It was sent ${record}, and has not committed it.`;
}
