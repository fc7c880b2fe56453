/** The checks for clients of a group whose requests a broker rejects or blocks. */
import { Errors } from '../../protocol/errors';
import type { Trace } from '../observer/reports/consumer-traces';
import type { Failure } from '../observer/reports/evidence';
import { describeFailure, explainInjectedFault, isPersistent } from './client-errors';
import { isOpen, isSameClient, mayBelongToMember } from './connections';
import type { Facts } from './facts';
import type { Finding } from './finding';
import { explainMissingAccess, isMissingAccess, suggestTopicRemedy } from './missing-access';
import { getFirstUnfinishedOffset, hasReceivedRecords, isBehind } from './partition-facts';
import { formatClient, formatCode, formatGroup, msg } from './sentence';

/** In a group that has members, the failure of a disconnected client counts for this long. */
const RECENT_FAILURE_MS = 60_000;
/** Two clients that have not fenced each other for this long have stopped doing so. */
const RECENT_FENCING_MS = 10_000;
/** The APIs for joining a group of any type, such as ConsumerGroupHeartbeat. */
const JOIN_API_PATTERN = /^(JoinGroup|SyncGroup|FindCoordinator|\w+GroupHeartbeat)$/;
const INSTANCE_ID_ERRORS: readonly number[] = [
  Errors.FENCED_INSTANCE_ID,
  Errors.UNRELEASED_INSTANCE_ID,
];
const ERRORS_WITH_OWN_CHECK = [...INSTANCE_ID_ERRORS, Errors.OFFSET_OUT_OF_RANGE];

/** Reports a member that lacks an ACL, or that subscribes to a topic that does not exist. */
export async function checkRejectedMember(facts: Facts): Promise<Finding | undefined> {
  const { client, description } = facts;
  const finding = await explainMissingAccess(
    client,
    listGroupAndSiblingTraces(facts),
    (topic, trace) => isSubscribedTopic(facts, topic, trace),
  );
  // For a missing topic, the sentence below is better, because it names the group.
  if (finding?.cause === 'missing-acl') return finding;

  // A classic group reports its subscriptions only while it is stable.
  const areSubscriptionsKnown = description.state === 'Stable' || description.type !== 'classic';
  const [missingTopic] = facts.missingTopics;
  if (missingTopic === undefined || !areSubscriptionsKnown) return finding;

  const remedy = await suggestTopicRemedy(client, missingTopic);
  const parts = msg`The group ${formatGroup(description.group)} subscribes to the topic
    ${formatCode(missingTopic)}, which does not exist: ${remedy}.`;
  return { cause: 'missing-topic', isProblem: true, parts };
}

/** Lists the group's connections, and then other rejected connections of the same clients. */
function listGroupAndSiblingTraces({
  description: { group, members },
  connections,
}: Facts): Trace[] {
  // kcat exits without leaving when it is rejected, so the closed connections of members count.
  const memberTraces = new Set(members.map((member) => connections.findCoordinatorTrace(member)));
  const groupTraces = connections
    .listGroupTraces(group)
    .filter((trace) => isOpen(trace) || memberTraces.has(trace));
  const closedGroupTraces = groupTraces.filter((trace) => !isOpen(trace));

  // A closed connection counts only if a member of the same client has disconnected too.
  const siblings = connections.traces
    .filter(isMissingAccess)
    .filter((trace) => trace.consumerGroup === null || trace.consumerGroup === group)
    .filter((trace) => mayBelongToMember(trace, isOpen(trace) ? groupTraces : closedGroupTraces));
  return [...groupTraces, ...siblings];
}

/** Whether a connection has requested the topic in order to consume it for this group. */
function isSubscribedTopic({ description, topics }: Facts, topic: string, trace: Trace): boolean {
  // The member id is empty until the coordinator assigns one.
  const isJoining = trace.consumerGroup !== null && trace.memberId === '';
  if (isJoining || topics.includes(topic)) return true;

  // librdkafka looks up all its topics at once, and subscribes only to those that it has found.
  // So a lookup that found exactly the group's topics was meant as its subscription.
  return (
    description.type === 'classic' &&
    trace.foundTopics.length === topics.length &&
    trace.foundTopics.every((name) => topics.includes(name))
  );
}

/** Reports a fault that a test has injected into the group's requests or fetches. */
export function checkInjectedFault(facts: Facts): Finding | undefined {
  const { description, connections, partitions } = facts;
  const hasFinished = partitions.every(
    (partition) => getFirstUnfinishedOffset(partition) >= partition.highWatermark,
  );
  if (description.state === 'Stable' && hasFinished) return undefined;

  const groupTraces = connections.listGroupTraces(description.group);
  const isMemberTrace = (trace: Trace) =>
    trace.consumerGroup === description.group ||
    (trace.partitions.length > 0 && mayBelongToMember(trace, groupTraces));
  const faultyTraces = connections.traces.filter(({ fault }) => fault !== null);
  return explainInjectedFault(faultyTraces.filter(isMemberTrace));
}

/** Reports two clients that use the same `group.instance.id` (KIP-345). */
export function checkDuplicateInstanceId(facts: Facts): Finding | undefined {
  const { group } = facts.description;
  const fencing = facts.failures
    .filter((failure) => failure.group === group && INSTANCE_ID_ERRORS.includes(failure.code))
    .find((failure) => isStillFenced(facts, failure));
  if (fencing === undefined) return undefined;

  const parts = msg`Two clients of the group ${formatGroup(group)} use the
    ${formatCode('group.instance.id')} ${formatCode(fencing.instanceId ?? '')}, so the broker fenced
    ${formatClient(fencing.clientId)} at ${fencing.host}: give each running instance its own id.`;
  return { cause: 'duplicate-instance-id', isProblem: true, parts };
}

function isStillFenced(facts: Facts, failure: Failure): boolean {
  const { members } = facts.description;
  const isIdInUse = members.some(({ instanceId }) => instanceId === failure.instanceId);
  if (members.length > 0 && !isIdInUse) return false;

  // Two clients that restart after this error keep fencing each other, and recover in between.
  const isAlternating =
    failure.code === Errors.FENCED_INSTANCE_ID &&
    failure.count > 1 &&
    failure.lastAgoMs < RECENT_FENCING_MS;
  return isAlternating || (!failure.hasRecovered && !isSuperseded(facts, failure));
}

/** Reports a persistent error of the group's clients that has no check of its own. */
export function checkFailedRequests(facts: Facts): Finding | undefined {
  const { description } = facts;
  const failure = facts.failures
    .filter(({ code }) => !ERRORS_WITH_OWN_CHECK.includes(code))
    .filter(isPersistent)
    .filter(
      (candidate) =>
        candidate.group === description.group || isFetchFailureOfGroup(facts, candidate),
    )
    .find((candidate) => !isSuperseded(facts, candidate));
  if (failure === undefined) return undefined;

  const client = formatClient(failure.clientId);
  const group = formatGroup(description.group);
  const error = describeFailure(failure);
  if (JOIN_API_PATTERN.test(failure.api)) {
    const parts = msg`The client ${client} cannot join the group ${group}. ${error}`;
    return { cause: 'cannot-join', isProblem: true, parts };
  }
  const parts = msg`The client ${client} gets errors in the group ${group}. ${error}`;
  return { cause: 'failed-requests', isProblem: true, parts };
}

/** A Fetch names no group, so its error counts only in a topic where the group is stalled. */
function isFetchFailureOfGroup(
  { description, connections, partitions }: Facts,
  failure: Failure,
): boolean {
  if (failure.group !== null || !failure.api.endsWith('Fetch')) return false;
  const groupTraces = connections.listGroupTraces(description.group);
  if (!groupTraces.some((trace) => isSameClient(trace, failure))) return false;

  return partitions
    .filter(({ topic }) => topic === failure.topic)
    .some((partition) => isBehind(partition) && !hasReceivedRecords(partition));
}

/**
 * Whether a failure is obsolete: its connection is closed, and either the client has connected
 * again since, or the failure is old and the group has members.
 */
function isSuperseded(facts: Facts, failure: Failure): boolean {
  const { connections, description, traceSnapshotAgeMs } = facts;
  if (failure.isOpen) return false;
  if (description.members.length > 0 && failure.lastAgoMs > RECENT_FAILURE_MS) return true;

  return connections
    .listGroupTraces(description.group)
    .filter(({ clientId }) => clientId === failure.clientId)
    .some(({ ageMs }) => ageMs + traceSnapshotAgeMs < failure.lastAgoMs);
}
