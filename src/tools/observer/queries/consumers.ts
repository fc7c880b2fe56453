/**
 * Handles the query `consumers`, from which `explain` learns what a group's consumers are doing. It
 * turns the live state of `ConsumerTracker` into JSON traces.
 */

import type { TopicPartition } from '../../../base/ids';
import { nextTurn } from '../../../base/next-turn';
import type { MonotonicMs } from '../../../base/times';
import { Errors } from '../../../protocol/errors';
import { formatPrincipal } from '../../../security/principal';
import type { Services } from '../../../server/services';
import type { ConsumerConnection } from '../consumer-connection';
import type { FetchPosition } from '../partition-progress';
import type {
  ConsumerDenial,
  FetchTrace,
  PartitionTrace,
  Trace,
  TracesReport,
} from '../reports/consumer-traces';
import {
  authorizeClientQuery,
  type QueryArguments,
  type QueryHandler,
  readStrings,
  toAgeMs,
  type Visibility,
} from './query';

const MAX_TRACES = 1000;
/**
 * The limit for connections that a result includes only because a request of theirs failed. The
 * query did not select them, so a result that reaches this limit still counts as complete.
 */
const MAX_PROBLEM_TRACES = 50;
const MAX_PARTITIONS = 5000;
const MAX_DENIALS_PER_TRACE = 5;
/** How many connections and topics one turn of the event loop processes. */
const MAX_ITEMS_PER_TURN = 2000;
/** A client counts as throttled for this much longer, to bridge the gaps between its delays. */
const THROTTLE_GRACE_MS = 2000;

type ConnectionTrace = Omit<Trace, 'partitions'>;

/** Reports the connections that the query selects, the newest first, as far as they fit. */
export const reportConsumers: QueryHandler<'consumers'> = async (query, context) => {
  const { session, services, observer } = context;
  const collector = new TraceCollector(query, authorizeClientQuery(session), services);
  let itemsInTurn = 0;
  for (const consumer of observer.consumers.listNewestFirst()) {
    itemsInTurn += 1 + consumer.topics.size + (consumer.failedLookup?.failedTopics.length ?? 0);
    if (itemsInTurn > MAX_ITEMS_PER_TURN) {
      itemsInTurn = 0;
      await nextTurn(services.clock);
    }
    collector.addIfSelected(consumer);
  }
  return collector.toReport();
};

/** Collects the traces for one query, within the limits of a result. */
class TraceCollector {
  readonly #traces: Trace[] = [];
  #isComplete = true;
  readonly #clientIds: ReadonlySet<string>;
  readonly #topics: ReadonlySet<string>;
  #partitionCount = 0;
  #problemTraceCount = 0;

  constructor(
    private readonly query: QueryArguments,
    private readonly visibility: Visibility,
    private readonly services: Services,
  ) {
    this.#clientIds = new Set(readStrings(query, 'clientIds'));
    this.#topics = new Set(readStrings(query, 'topics'));
  }

  addIfSelected(consumer: ConsumerConnection): void {
    const trace = traceConnection(consumer, this.services);
    if (!this.#isVisible(consumer, trace)) return;

    const matchesGroup = trace.requestedGroup !== null && trace.requestedGroup === this.query.group;
    const matchesClient = this.#clientIds.has(consumer.clientId);
    // The tracker may have left out a partition that this client fetches.
    if (matchesClient && !consumer.isComplete) this.#isComplete = false;

    const topics = matchesGroup || matchesClient ? this.#selectTopics(consumer) : [];
    if (matchesGroup || topics.length > 0) {
      this.#add(consumer, trace, topics);
    } else if (hasProblem(trace) && this.#problemTraceCount < MAX_PROBLEM_TRACES) {
      this.#problemTraceCount += 1;
      this.#add(consumer, trace, []);
    }
  }

  toReport(): TracesReport {
    const nowMs = this.services.clock.wallMs();
    return { nowMs, traces: this.#traces, isComplete: this.#isComplete };
  }

  /** Whether the caller may see the group and all topics that the trace can name. */
  #isVisible(consumer: ConsumerConnection, trace: ConnectionTrace): boolean {
    const { canSee } = this.visibility;
    const failedTopics = consumer.failedLookup?.failedTopics ?? [];
    const topics = [...failedTopics, ...trace.foundTopics, ...consumer.deniedTopics];
    if (trace.missingPartition !== null) topics.push(trace.missingPartition.topic);
    return canSee('group', trace.requestedGroup) && topics.every((topic) => canSee('topic', topic));
  }

  #selectTopics(consumer: ConsumerConnection): string[] {
    return [...consumer.topics.keys()]
      .filter((topic) => this.#topics.size === 0 || this.#topics.has(topic))
      .filter((topic) => this.visibility.canSee('topic', topic));
  }

  #add(consumer: ConsumerConnection, trace: ConnectionTrace, topics: readonly string[]): void {
    let partitionCount = this.#partitionCount;
    for (const topic of topics) partitionCount += consumer.topics.get(topic)?.size ?? 0;
    if (partitionCount > MAX_PARTITIONS || this.#traces.length === MAX_TRACES) {
      this.#isComplete = false;
      return;
    }
    this.#partitionCount = partitionCount;

    const nowMs = this.services.clock.monotonicMs();
    const partitions = topics.flatMap((topic) => tracePartitions(consumer, topic, nowMs));
    // The message of a status can name any topic.
    const streamsStatuses = this.visibility.isPrivileged ? trace.streamsStatuses : [];
    this.#traces.push({ ...trace, partitions, streamsStatuses });
  }
}

const hasProblem = ({ denials, missingTopics, fault }: ConnectionTrace): boolean =>
  denials.length > 0 || missingTopics.length > 0 || fault !== null;

function traceConnection(consumer: ConsumerConnection, services: Services): ConnectionTrace {
  const { clientId, client, membership, fetches, failedLookup, lastFault } = consumer;
  const { minBytes, maxWaitMs, throttledUntilMs } = fetches;
  const nowMs = services.clock.monotonicMs();
  const isMissing = (topic: string) => services.image().topicByName(topic) === undefined;
  const hasActiveFault = lastFault !== undefined && !lastFault.fault.isOver;

  // Check again, so that a denial is not reported after somebody has added the ACL.
  const possibleDenials = listPossibleDenials(consumer);
  const denials = possibleDenials.filter(
    ({ operation, type, name }) =>
      services.authorizer?.isAllowed(client, operation, { type, name }) === false,
  );

  return {
    clientId,
    host: client.clientHost,
    principal: formatPrincipal(client.principal),
    ageMs: nowMs - consumer.openedMs,
    closedAgoMs: toAgeMs(consumer.closedMs, nowMs),
    consumerGroup: membership.consumerGroupId,
    requestedGroup: membership.groupId,
    memberId: membership.memberId,
    denials: denials.slice(0, MAX_DENIALS_PER_TRACE),
    isGroupDenialLifted: possibleDenials.some(isGroupDenial) && !denials.some(isGroupDenial),
    missingTopics: failedLookup?.failedTopics.filter(isMissing) ?? [],
    foundTopics: failedLookup?.foundTopics ?? [],
    isReadCommitted: fetches.isReadCommitted,
    isThrottled: throttledUntilMs !== null && nowMs < throttledUntilMs + THROTTLE_GRACE_MS,
    hasCommitted: membership.hasCommitted,
    missingPartition: findMissingPartition(consumer, services),
    waitingFetch: fetches.isWaiting ? { minBytes, maxWaitMs } : null,
    hasAcquiredRecords: consumer.hasAcquiredRecords,
    streamsStatuses: membership.streamsStatuses,
    fault: hasActiveFault ? { name: lastFault.fault.name, api: lastFault.api } : null,
  };
}

/** Returns the operations of the connection that failed, possibly for lack of an ACL. */
function listPossibleDenials(consumer: ConsumerConnection): ConsumerDenial[] {
  const { consumerGroupId, errorCode } = consumer.membership;
  const denials: ConsumerDenial[] = [];
  if (consumerGroupId !== null && errorCode === Errors.GROUP_AUTHORIZATION_FAILED) {
    denials.push({ operation: 'read', type: 'group', name: consumerGroupId });
  }
  for (const name of consumer.failedLookup?.failedTopics ?? []) {
    denials.push({ operation: 'describe', type: 'topic', name });
  }
  for (const name of consumer.deniedTopics) {
    denials.push({ operation: 'read', type: 'topic', name });
  }
  return denials;
}

const isGroupDenial = ({ type }: ConsumerDenial): boolean => type === 'group';

/** Returns the nonexistent partition that the connection asked for, unless it exists by now. */
function findMissingPartition(
  { missingPartition }: ConsumerConnection,
  services: Services,
): TopicPartition | null {
  if (missingPartition === null) return null;
  const topic = services.image().topicByName(missingPartition.topic);
  const exists = topic !== undefined && missingPartition.partition < topic.partitions.length;
  return exists ? null : missingPartition;
}

function tracePartitions(
  consumer: ConsumerConnection,
  topic: string,
  nowMs: MonotonicMs,
): PartitionTrace[] {
  return Array.from(consumer.topics.get(topic) ?? [], ([partition, { lookups, fetch }]) => ({
    topic,
    partition,
    offsetRequestedAgoMs: toAgeMs(lookups.requestedMs, nowMs),
    hadNoOffset: lookups.hadNoOffset,
    listedEndOffset: lookups.endOffset,
    lookedUpOffset: lookups.firstOffset,
    fetch: fetch === undefined ? null : traceFetch(consumer, fetch, nowMs),
  }));
}

function traceFetch(
  { fetches }: ConsumerConnection,
  position: FetchPosition,
  nowMs: MonotonicMs,
): FetchTrace {
  const { firstOffset, offset, hasReceived, receivedUpTo, redelivery, seekOffset } = position;
  const isInSession = position.generation === fetches.generation;
  // An incremental Fetch covers all partitions of its session without naming them (KIP-227).
  const fetchedMs = isInSession
    ? Math.max(position.lastFetchMs, fetches.respondedMs)
    : position.lastFetchMs;
  return {
    firstOffset,
    firstFetchAgoMs: nowMs - position.firstFetchMs,
    offset,
    isInLatestFetch: isInSession,
    idleMs: isInSession && fetches.isWaiting ? 0 : nowMs - fetchedMs,
    hasReceived,
    receivedUpTo,
    redelivery,
    seekOffset,
    outOfRangeOffset: position.outOfRangeOffset,
  };
}
