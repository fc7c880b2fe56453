/** The query `consumers`: the state of the connections that may belong to a group. */
import { nextTurn } from '../../../base/next-turn';
import { Errors } from '../../../protocol/errors';
import { formatPrincipal } from '../../../security/principal';
import type { Services } from '../../../server/services';
import type { ConsumerConnection } from '../consumer-connection';
import type { FetchPosition } from '../partition-progress';
import type { Denial, FetchTrace, PartitionTrace, Trace } from '../reports/consumer-traces';
import { type QueryHandler, visibilityFor } from './query';

const MAX_TRACES = 1000;
const MAX_REJECTED = 50;
const MAX_PARTITIONS = 5000;
const MAX_DENIALS = 5;
/** How many connections and topics one turn of the event loop processes. */
const STEPS_PER_TURN = 2000;
/** A client that is throttled all the time still gets a response now and then. */
const THROTTLE_GRACE_MS = 2000;

export const consumers: QueryHandler<'consumers'> = async (query, context) => {
  const { session, services, observed } = context;
  const { isPrivileged, canSee } = visibilityFor(session);
  const { clock } = services;
  const clientIds = new Set(Array.isArray(query.clientIds) ? query.clientIds : []);
  const topics = new Set(Array.isArray(query.topics) ? query.topics : []);
  const traces: Trace[] = [];
  let [isComplete, remaining, rejected, steps] = [true, MAX_PARTITIONS, 0, 0];
  // The newest come first, so the limits leave out the oldest.
  for (const consumer of observed.consumers.all.sort(
    (one, other) => other.openedMs - one.openedMs,
  )) {
    steps += 1 + consumer.topics.size + (consumer.failedLookup?.failed.length ?? 0);
    if (steps > STEPS_PER_TURN) {
      steps = 0;
      await nextTurn(clock);
    }
    const trace = traceOf(consumer, services);
    const named = [
      ...(consumer.failedLookup?.failed ?? []),
      ...trace.foundTopics,
      ...consumer.deniedTopics,
    ];
    if (trace.missingPartition !== null) named.push(trace.missingPartition.topic);
    if (!canSee('group', trace.namedGroup) || !named.every((topic) => canSee('topic', topic)))
      continue;
    const isOfGroup = trace.namedGroup !== null && trace.namedGroup === query.group;
    const isOfClient = clientIds.has(consumer.clientId);
    if (isOfClient && !consumer.isComplete) isComplete = false;
    const used = [...(isOfGroup || isOfClient ? consumer.topics.keys() : [])].filter(
      (topic) => (topics.has(topic) || topics.size === 0) && canSee('topic', topic),
    );
    const isRejected = trace.denials.length + trace.missingTopics.length > 0 || trace.fault;
    if (!isOfGroup && used.length === 0 && !(isRejected && rejected++ < MAX_REJECTED)) continue;
    const size = used.reduce((sum, topic) => sum + (consumer.topics.get(topic)?.size ?? 0), 0);
    if (size > remaining || traces.length === MAX_TRACES) {
      isComplete = false;
      continue;
    }
    remaining -= size;
    const partitions = used.flatMap((topic) => partitionsOf(consumer, topic, clock.monotonicMs()));
    // The message of a status can name any topic.
    traces.push({ ...trace, partitions, statuses: isPrivileged ? trace.statuses : [] });
  }
  return { nowMs: clock.wallMs(), traces, isComplete };
};

const ago = (thenMs: number | null, nowMs: number) => (thenMs === null ? null : nowMs - thenMs);

function traceOf(consumer: ConsumerConnection, services: Services): Omit<Trace, 'partitions'> {
  const { clientId, client, membership, fetches, failedLookup, lastFault } = consumer;
  const { memberId, consumedGroupId: group } = membership;
  const { minBytes, maxWaitMs, throttledUntilMs } = fetches;
  const nowMs = services.clock.monotonicMs();
  const denied: Denial[] = [
    ...(group !== null && membership.errorCode === Errors.GROUP_AUTHORIZATION_FAILED
      ? [{ operation: 'read', type: 'group', name: group } as const]
      : []),
    ...(failedLookup?.failed ?? []).map(
      (name) => ({ operation: 'describe', type: 'topic', name }) as const,
    ),
    ...consumer.deniedTopics.map((name) => ({ operation: 'read', type: 'topic', name }) as const),
  ];
  // Check again, so that a denial is not reported after somebody has added the ACL.
  const denials = denied
    .filter((one) => services.authorizer?.isAllowed(client, one.operation, one) === false)
    .slice(0, MAX_DENIALS);
  const missing = consumer.missingPartition;
  const sizeOf = (topic: string) => services.image().topicByName(topic)?.partitions.length ?? 0;
  const isMissing = (topic: string) => services.image().topicByName(topic) === undefined;
  return {
    clientId,
    host: client.clientHost,
    principal: formatPrincipal(client.principal),
    ageMs: nowMs - consumer.openedMs,
    closedAgoMs: ago(consumer.closedMs, nowMs),
    group,
    namedGroup: membership.groupId,
    memberId,
    denials,
    isAllowedNow: denied[0]?.type === 'group' && denials[0]?.type !== 'group',
    missingTopics: failedLookup?.failed.filter(isMissing) ?? [],
    foundTopics: failedLookup?.found ?? [],
    isReadCommitted: fetches.isReadCommitted,
    isThrottled: throttledUntilMs !== null && nowMs < throttledUntilMs + THROTTLE_GRACE_MS,
    hasCommitted: membership.hasCommitted,
    missingPartition: missing && missing.partition >= sizeOf(missing.topic) ? missing : null,
    waitingFetch: fetches.state === 'waiting' ? { minBytes, maxWaitMs } : null,
    hasAcquired: consumer.hasAcquired,
    statuses: membership.statuses,
    fault:
      lastFault?.fault.isOver === false ? { name: lastFault.fault.name, api: lastFault.api } : null,
  };
}

function partitionsOf(
  consumer: ConsumerConnection,
  topic: string,
  nowMs: number,
): PartitionTrace[] {
  return Array.from(consumer.topics.get(topic) ?? [], ([partition, { lookups, fetch }]) => ({
    topic,
    partition,
    offsetRequestedAgoMs: ago(lookups.requestedMs, nowMs),
    hadNoOffset: lookups.hadNoOffset,
    latest: lookups.latest,
    lookedUp: lookups.first,
    fetch: fetch === undefined ? null : fetchTraceOf(consumer, fetch, nowMs),
  }));
}

function fetchTraceOf(
  { fetches }: ConsumerConnection,
  position: FetchPosition,
  nowMs: number,
): FetchTrace {
  const { first, offset, hasReceived, receivedUpTo, repeated, jumpedTo } = position;
  const isInSession = position.generation === fetches.generation;
  const fetchedMs = Math.max(position.lastFetchMs, isInSession ? fetches.respondedMs : 0);
  return {
    first,
    firstAgoMs: nowMs - position.firstFetchMs,
    offset,
    isInLatestFetch: isInSession,
    idleMs: isInSession && fetches.state === 'waiting' ? 0 : nowMs - fetchedMs,
    hasReceived,
    receivedUpTo,
    repeated,
    jumpedTo,
    outOfRangeOffset: position.outOfRangeOffset,
  };
}
