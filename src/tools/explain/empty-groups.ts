/** Groups that have no members, or do not exist. */
import { isTypo } from '../../base/closest';
import { listGroupsUnsorted } from '../admin/groups';
import type { Trace } from '../observer/reports/consumer-traces';
import {
  asHints,
  failuresWithoutGroup,
  isRetrying,
  latestAttempts,
  unreachable,
} from './client-errors';
import { isOpen } from './connections';
import type { Facts } from './facts';
import { describeAge, describeRecord, firstUncommittedFetch, recordAges } from './records';
import * as fmt from './sentence';
import { type Finding, msg, newFinding, type Phrase } from './sentence';

const describeEmpty = ({ description: { group, state } }: Facts): Phrase =>
  state === 'Dead'
    ? msg`There is no group ${fmt.code(group)}`
    : msg`The group ${fmt.group(group)} has no members`;

/** A client that fetches, and uses the group id without joining. */
export function manualAssignment(facts: Facts): Finding | undefined {
  const { own, fetched = [] } = facts.connections.manualConsumer(facts.description.group) ?? {};
  if (own === undefined) return undefined;
  const read = fmt.listOf(
    fetched,
    (at) => msg`${fmt.partition(at)} at offset ${at.fetch?.offset ?? 'unknown'}`,
  );
  const parts = msg`${describeEmpty(facts)}. The client ${fmt.client(own.clientId)} uses this group
    id without joining, as a consumer with ${fmt.code('assign()')} does. It fetches ${read}, and
    gets no records from other partitions.`;
  return newFinding('self-assigned', false, parts);
}

/** Clients accept any partition in `assign()`, and then wait for it without an error. */
export function missingPartition({ connections, description }: Facts): Finding | undefined {
  for (const trace of connections.all) {
    const { namedGroup, missingPartition: missing, clientId } = trace;
    if (namedGroup !== description.group || missing === null || !isOpen(trace)) continue;
    const parts = msg`The client ${fmt.client(clientId)} requested its offset in
      ${fmt.partition(missing)}, which does not exist: partitions are numbered from 0, so correct
      the number in ${fmt.code('assign()')}, or add partitions.`;
    return newFinding('missing-topic', true, parts);
  }
  return undefined;
}

/** The fallback if no client of the group was rejected. */
export async function noMembers(facts: Facts): Promise<Finding> {
  const { client, description, commits, connections } = facts;
  const { group } = description;
  const exists = description.state !== 'Dead';
  const [state, cause] = [describeEmpty(facts), exists ? 'no-members' : 'no-group'] as const;
  const attempts = latestAttempts(facts);
  const allowed = attempts.find(({ isAllowedNow }) => isAllowedNow);
  if (allowed !== undefined) {
    const who = msg`the client ${fmt.client(allowed.clientId)}`;
    return newFinding(
      cause,
      true,
      msg`${state}, but the ACLs now allow ${who} to join: restart
      it.`,
    );
  }
  const hasJoined = attempts.some(({ memberId }) => memberId !== null);
  const isWaiting = (trace: Trace) => isOpen(trace) || !exists;
  const waiting =
    hasJoined || (commits?.isByMember === false && commits.lastAgoMs !== null)
      ? undefined
      : attempts.find(isWaiting);
  if (waiting !== undefined) {
    // A tool, and a consumer that is about to use `assign()`, look the same.
    const parts = msg`${state}. The client ${fmt.client(waiting.clientId)} looked up its
      coordinator, but has not joined: if it is a consumer, check that it subscribes to a name or
      pattern that matches a topic, and that it polls.`;
    return newFinding(cause, false, parts);
  }
  const meant = exists
    ? undefined
    : (await listGroupsUnsorted(client)).find((other) => isTypo(group, other.group));
  if (meant !== undefined) {
    const remedy = 'check the group id here and in the consumer';
    return newFinding(
      cause,
      true,
      msg`${state}, but there is ${fmt.group(meant.group)}:
      ${remedy}.`,
    );
  }
  // A client that fails before it looks up its coordinator has never named its group.
  const failed = attempts.length > 0 ? [] : await failuresWithoutGroup(facts, 'all');
  // The listener is misconfigured: no client from that host has ever connected.
  const advertisedAddresses = facts.advertisedAddresses.filter(
    (to) => to.group === null && isRetrying(to),
  );
  const badAddress =
    failed.length === 0 ? undefined : unreachable({ ...facts, advertisedAddresses });
  // KafkaJS looks up its topics before its group, and gives up if that fails.
  const denied = failed.find(({ cause }) => cause === 'missing-topic' || cause === 'missing-acl');
  const first = exists ? undefined : (denied ?? badAddress);
  if (first !== undefined) {
    const link = 'and a client that may or may not be its consumer failed before it named a group';
    return { ...first, parts: msg`${state}, ${link}. ${first.parts}` };
  }
  const lastActivity =
    commits?.lastAgoMs != null && !commits.isByMember
      ? msg` Its offsets were set by the client ${fmt.client(commits.lastClientId)}.`
      : describeLastDeparture(facts);
  const unknown = connections.whyIncomplete
    ? ` (whether one was rejected is unknown: ${connections.whyIncomplete})`
    : '';
  const parts = msg`${state}: start a consumer with this group id, or check the address, login and
    log of the one that should be running${unknown}.${lastActivity}${asHints(failed)}`;
  return newFinding(cause, !exists, parts);
}

function describeLastDeparture(facts: Facts): Phrase {
  const [last] = facts.departures;
  if (last === undefined) return [];
  const late =
    last.isOpen && last.pollIntervalMs !== null && last.detail === null
      ? msg`, but is still connected, which happens if it unsubscribes or does not poll within its
        ${fmt.code('max.poll.interval.ms')} of ${last.pollIntervalMs}`
      : '';
  return msg` The client ${fmt.client(last.clientId)} left the group
    ${fmt.ago(last.lastAgoMs)}${fmt.quoted(last.detail)}${late}.`;
}

/** Records that arrived after the last Fetch do not count: a scheduled job gets them next time. */
export async function leftWithoutCommit(facts: Facts): Promise<Finding | undefined> {
  const { commits, description } = facts;
  const found = description.state === 'Dead' ? undefined : await firstUncommittedFetch(facts);
  if (found === undefined) return undefined;
  const { at, offset, trace, fetch } = found;
  // A Fetch that is still waiting when its member leaves can return a record that nobody reads.
  const leftAgoMs = (facts.departures[0]?.lastAgoMs ?? 0) - facts.sinceConnectionsMs;
  const outlivedMember = fetch.idleMs < leftAgoMs && leftAgoMs <= fetch.firstAgoMs;
  if (outlivedMember && fetch.offset === offset && fetch.repeated === null) return undefined;
  // A tool may have rewound the group to records that the member had committed.
  if (commits?.lastAgoMs != null && !commits.isByMember && commits.lastAgoMs <= fetch.idleMs)
    return undefined;
  const ages = await recordAges(facts, [at], () => offset);
  const parts = msg`${describeEmpty(facts)}, and the last one left without committing
    ${await describeRecord(facts, at, offset)}: look in the log of the client
    ${fmt.client(trace.clientId)}, which last fetched ${fmt.ago(fetch.idleMs)}.
    ${describeAge(ages.get(at))}${describeLastDeparture(facts)}`;
  return newFinding('no-members', true, parts);
}
