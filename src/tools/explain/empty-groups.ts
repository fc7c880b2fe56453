/** The checks for a group that has no members, or does not exist. */
import { isTypo } from '../../base/closest';
import { listGroupsUnsorted } from '../admin/groups';
import type { FetchTrace, Trace } from '../observer/reports/consumer-traces';
import type { Departure } from '../observer/reports/evidence';
import { explainInjectedFault, explainUnreachableAddress, isAwaitingTopic } from './client-errors';
import { explainClientsWithoutGroup, formatHints } from './clients-without-group';
import { getLastSeenAgoMs, isOpen, isRecent } from './connections';
import type { Facts } from './facts';
import type { Cause, Finding } from './finding';
import { explainMissingAccess } from './missing-access';
import { describeRecordAndAge, findUncommittedFetch } from './records';
import {
  formatAgo,
  formatClient,
  formatCode,
  formatDetail,
  formatGroup,
  formatList,
  formatPartition,
  joinSentences,
  msg,
  type Phrase,
} from './sentence';

/** Reports a client that fetches, and that uses the group id without joining. */
export function checkManualAssignment(facts: Facts): Finding | undefined {
  const consumer = facts.connections.findManualConsumer(facts.description.group);
  if (consumer === undefined) return undefined;

  const client = formatClient(consumer.coordinatorTrace.clientId);
  const positions = formatList(
    consumer.fetchedPartitions,
    (partition) => msg`${formatPartition(partition)} at offset ${partition.fetch.offset}`,
  );
  const parts = msg`${describeEmptyGroup(facts)}. The client ${client} uses this group id without
    joining, as a consumer with ${formatCode('assign()')} does. It fetches ${positions}, and gets no
    records from other partitions.`;
  return { cause: 'self-assigned', isProblem: false, parts };
}

/** Reports a partition in `assign()` that does not exist. Clients wait for it without an error. */
export function checkMissingPartition({ connections, description }: Facts): Finding | undefined {
  for (const { requestedGroup, missingPartition, clientId } of connections.traces.filter(isOpen)) {
    if (requestedGroup !== description.group || missingPartition === null) continue;
    const parts = msg`The client ${formatClient(clientId)} requested its offset in
      ${formatPartition(missingPartition)}, which does not exist: partitions are numbered from 0, so
      correct the number in ${formatCode('assign()')}, or add partitions.`;
    return { cause: 'missing-topic', isProblem: true, parts };
  }
  return undefined;
}

/** Reports an ACL, a topic, a fault or an address that keeps the group's clients from joining. */
export async function checkJoinFailures(facts: Facts): Promise<Finding | undefined> {
  for (const attempt of listLatestJoinAttempts(facts)) {
    const finding = await explainFailedAttempt(facts, attempt);
    if (finding !== undefined) return finding;
  }
  return explainUnreachableAddress(facts, ({ group }) => group === facts.description.group);
}

/**
 * Lists the group's newest connection and those that were open at the same time. Earlier ones do
 * not count, because somebody may have corrected the client since.
 */
function listLatestJoinAttempts({ connections, description }: Facts): Trace[] {
  const traces = connections.listGroupTraces(description.group).filter(isRecent);
  const newestAgeMs = Math.min(...traces.map(({ ageMs }) => ageMs));
  return traces.filter((trace) => wasOpenWithin(trace, newestAgeMs));
}

function wasOpenWithin(trace: Trace, periodMs: number): boolean {
  return getLastSeenAgoMs(trace) <= periodMs;
}

/** Looks for a failure on the connection, and then on the client's concurrent or later ones. */
async function explainFailedAttempt(facts: Facts, attempt: Trace): Promise<Finding | undefined> {
  const { client, connections, description } = facts;
  const clientTraces = connections
    .listClientTraces(attempt)
    .filter(({ consumerGroup }) => consumerGroup === null || consumerGroup === description.group)
    .filter((trace) => wasOpenWithin(trace, attempt.ageMs));

  function isRelevantTopic(topic: string, { denials }: Trace): boolean {
    const { partitions } = attempt;
    if (partitions.length > 0) return partitions.some((partition) => partition.topic === topic);
    // A consumer that has no partitions yet can only have failed to look up a topic.
    return denials.every(({ operation }) => operation === 'describe');
  }

  return (
    (await explainMissingAccess(client, [attempt])) ??
    (await explainMissingAccess(client, clientTraces, isRelevantTopic)) ??
    explainInjectedFault(clientTraces)
  );
}

/**
 * Reports a record that the last member received, but did not commit. Records that arrived after
 * its last Fetch do not count, because a scheduled job gets them next time.
 */
export async function checkLeftWithoutCommit(facts: Facts): Promise<Finding | undefined> {
  if (isGroupMissing(facts)) return undefined;
  const uncommittedFetch = await findUncommittedFetch(facts);
  if (uncommittedFetch === undefined) return undefined;
  const { partition, offset, trace, fetch } = uncommittedFetch;

  // A Fetch that is still waiting when its member leaves can return a record that nobody reads.
  const isOnlyInLastFetch = fetch.offset === offset && fetch.redelivery === null;
  if (isOnlyInLastFetch && hasOutlivedLastMember(facts, fetch)) return undefined;

  // A tool may have rewound the group to records that the member had committed.
  // This ignores `traceSnapshotAgeMs`, so a commit right after the Fetch can be missed.
  const externalCommit = findExternalCommit(facts);
  if (externalCommit !== undefined && externalCommit.agoMs <= fetch.idleMs) return undefined;

  const { record, age } = await describeRecordAndAge(facts, partition, offset);
  const [departure] = facts.departures;
  const hasLeftLast = departure?.clientId === trace.clientId;
  const lastFetch = msg`last fetched ${formatAgo(fetch.idleMs)}`;
  const activity = hasLeftLast
    ? msg`${lastFetch} and left ${formatDeparture(departure)}`
    : lastFetch;
  const parts = joinSentences(
    msg`${describeEmptyGroup(facts)}, and the last one left without committing ${record}: look in
      the log of the client ${formatClient(trace.clientId)}, which ${activity}.`,
    age,
    hasLeftLast ? undefined : describeLastDeparture(facts),
  );
  return { cause: 'no-members', isProblem: true, parts };
}

/** Whether the connection was fetching both before and after the last member left. */
function hasOutlivedLastMember(facts: Facts, fetch: FetchTrace): boolean {
  const [latestDeparture] = facts.departures;
  if (latestDeparture === undefined) return false;
  const leftAgoMs = latestDeparture.lastAgoMs - facts.traceSnapshotAgeMs;
  return fetch.idleMs < leftAgoMs && leftAgoMs <= fetch.firstFetchAgoMs;
}

/** Says as much as is known about a group in which no other check has found a problem. */
export async function explainMissingMembers(facts: Facts): Promise<Finding> {
  const attempts = listLatestJoinAttempts(facts);
  const finding =
    checkNewlyAllowedClient(facts, attempts) ??
    checkClientThatNeverJoined(facts, attempts) ??
    (await checkMistypedGroup(facts));
  if (finding !== undefined) return finding;
  if (attempts.length > 0) return adviseToStartConsumer(facts, []);

  // A client that fails before it looks up its coordinator has never named its group.
  const clientFindings = await explainClientsWithoutGroup(facts, { includeBrokerLookups: true });
  return checkEarlyFailure(facts, clientFindings) ?? adviseToStartConsumer(facts, clientFindings);
}

function checkNewlyAllowedClient(facts: Facts, attempts: readonly Trace[]): Finding | undefined {
  const attempt = attempts.find((trace) => trace.isGroupDenialLifted);
  if (attempt === undefined) return undefined;

  const parts = msg`${describeEmptyGroup(facts)}, but the ACLs now allow the client
    ${formatClient(attempt.clientId)} to join: restart it.`;
  return { cause: getEmptyGroupCause(facts), isProblem: true, parts };
}

function checkClientThatNeverJoined(facts: Facts, attempts: readonly Trace[]): Finding | undefined {
  const hasJoined = attempts.some(({ memberId }) => memberId !== null);
  if (hasJoined || findExternalCommit(facts) !== undefined) return undefined;
  // In a group that exists, only a client that is still connected is worth a mention.
  const attempt = isGroupMissing(facts) ? attempts[0] : attempts.find(isOpen);
  if (attempt === undefined) return undefined;

  const parts = msg`${describeEmptyGroup(facts)}. The client ${formatClient(attempt.clientId)}
    looked up its coordinator, but has not joined: if it is a consumer, check that it subscribes to
    a name or pattern that matches a topic, and that it polls.`;
  // A tool, and a consumer that is about to use `assign()`, look the same.
  return { cause: getEmptyGroupCause(facts), isProblem: false, parts };
}

async function checkMistypedGroup(facts: Facts): Promise<Finding | undefined> {
  if (!isGroupMissing(facts)) return undefined;
  const groups = await listGroupsUnsorted(facts.client);
  const similarGroup = groups.find(({ group }) => isTypo(facts.description.group, group));
  if (similarGroup === undefined) return undefined;

  const parts = msg`${describeEmptyGroup(facts)}, but there is ${formatGroup(similarGroup.group)}:
    check the group id here and in the consumer.`;
  return { cause: 'no-group', isProblem: true, parts };
}

/** Reports a client without a group whose failure would explain why the group does not exist. */
function checkEarlyFailure(facts: Facts, clientFindings: readonly Finding[]): Finding | undefined {
  if (!isGroupMissing(facts) || clientFindings.length === 0) return undefined;

  // KafkaJS looks up its topics before its group, and gives up if that fails.
  const finding =
    clientFindings.find(({ cause }) => cause === 'missing-topic' || cause === 'missing-acl') ??
    explainUnreachableAddress(
      facts,
      (address) => address.group === null && isAwaitingTopic(address),
    );
  if (finding === undefined) return undefined;

  const parts = msg`${describeEmptyGroup(facts)}, and a client that may or may not be its consumer
    failed before it named a group. ${finding.parts}`;
  return { ...finding, parts };
}

function adviseToStartConsumer(facts: Facts, clientFindings: readonly Finding[]): Finding {
  const { whyIncomplete } = facts.connections;
  const caveat = whyIncomplete ? `whether one was rejected is unknown: ${whyIncomplete}` : null;
  const externalCommit = findExternalCommit(facts);
  const lastActivity = externalCommit
    ? msg`Its offsets were set by the client ${formatClient(externalCommit.clientId)}.`
    : describeLastDeparture(facts);

  const parts = joinSentences(
    msg`${describeEmptyGroup(facts)}: start a consumer with this group id, or check the address,
      login and log of the one that should be running${formatDetail(caveat)}.`,
    lastActivity,
    formatHints(clientFindings),
  );
  return { cause: getEmptyGroupCause(facts), isProblem: isGroupMissing(facts), parts };
}

function describeLastDeparture({ departures }: Facts): Phrase | undefined {
  const [departure] = departures;
  if (departure === undefined) return undefined;
  const client = formatClient(departure.clientId);
  return msg`The client ${client} left the group ${formatDeparture(departure)}.`;
}

/** Says when a client left, and why if that is known. */
function formatDeparture(departure: Departure): Phrase {
  const { pollIntervalMs, detail } = departure;
  const time = formatAgo(departure.lastAgoMs);
  if (departure.isOpen && pollIntervalMs !== null && detail === null) {
    return msg`${time}, but is still connected, which happens if it unsubscribes or does not poll
      within its ${formatCode('max.poll.interval.ms')} of ${pollIntervalMs}`;
  }
  return msg`${time}${formatDetail(detail)}`;
}

/** Returns the group's last commit if it came from a non-member, such as a tool. */
function findExternalCommit({ commits }: Facts): { clientId: string; agoMs: number } | undefined {
  if (commits === null || commits.lastAgoMs === null || commits.isByMember) return undefined;
  return { clientId: commits.lastClientId, agoMs: commits.lastAgoMs };
}

function isGroupMissing({ description }: Facts): boolean {
  return description.state === 'Dead';
}

function getEmptyGroupCause(facts: Facts): Cause {
  return isGroupMissing(facts) ? 'no-group' : 'no-members';
}

function describeEmptyGroup(facts: Facts): Phrase {
  const { group } = facts.description;
  // A missing group is formatted as code, so that the console does not link to it.
  if (isGroupMissing(facts)) return msg`There is no group ${formatCode(group)}`;
  return msg`The group ${formatGroup(group)} has no members`;
}
