/** The query `consumers`: the notes about the connections that may belong to a group. */
import { nextTurn } from '../../../base/next-turn';
import { Errors } from '../../../protocol/errors';
import { formatPrincipal } from '../../../security/principal';
import type { Services } from '../../../server/services';
import { type ConnectionNotes, deniedTopics } from '../consumer-tracker';
import type { Denial, PartitionTrace, Trace } from '../reports/consumer-traces';
import { type Inspector, visibilityFor } from './query';

const MAX_TRACES = 1000;
const MAX_REFUSED = 50;
const MAX_PARTITIONS = 5000;
const MAX_DENIALS = 5;
/** How many connections and topics one turn of the event loop looks at. */
const STEPS_PER_TURN = 2000;
/** A client that is throttled all the time still gets a response now and then. */
const THROTTLE_MEMORY_MS = 2000;

export const consumers: Inspector<'consumers'> = async (query, context) => {
  const { session, services, observed } = context;
  const { seesAll, sees } = visibilityFor(session);
  const { clock } = services;
  const clientIds = new Set(Array.isArray(query.clientIds) ? query.clientIds : []);
  const topics = new Set(Array.isArray(query.topics) ? query.topics : []);
  const traces: Trace[] = [];
  let [isComplete, room, refused, steps] = [true, MAX_PARTITIONS, 0, 0];
  // The newest come first, so the limits leave out the oldest.
  for (const notes of observed.consumers.all.sort((one, other) => other.openedMs - one.openedMs)) {
    steps += 1 + notes.topics.size + (notes.lookup?.failed.length ?? 0);
    if (steps > STEPS_PER_TURN) {
      steps = 0;
      await nextTurn(clock);
    }
    const trace = traceOf(notes, services);
    const named = [...(notes.lookup?.failed ?? []), ...trace.foundTopics, ...deniedTopics(notes)];
    if (trace.missingPartition !== null) named.push(trace.missingPartition.topic);
    if (!sees('group', notes.group) || !named.every((topic) => sees('topic', topic))) continue;
    const isOfGroup = notes.group !== null && notes.group === query.group;
    const isOfClient = clientIds.has(notes.clientId);
    if (isOfClient && !notes.isComplete) isComplete = false;
    const used = [...(isOfGroup || isOfClient ? notes.topics.keys() : [])].filter(
      (topic) => (topics.has(topic) || topics.size === 0) && sees('topic', topic),
    );
    const isRefused = trace.denials.length + trace.missingTopics.length > 0 || trace.fault;
    if (!isOfGroup && used.length === 0 && !(isRefused && refused++ < MAX_REFUSED)) continue;
    const size = used.reduce((sum, topic) => sum + (notes.topics.get(topic)?.size ?? 0), 0);
    if (size > room || traces.length === MAX_TRACES) {
      isComplete = false;
      continue;
    }
    room -= size;
    const partitions = used.flatMap((topic) => partitionsOf(notes, topic, clock.monotonicMs()));
    // The text of a status can name any topic.
    traces.push({ ...trace, partitions, statuses: seesAll ? trace.statuses : [] });
  }
  return { nowMs: clock.wallMs(), traces, isComplete };
};

const orNull = (value: number): number | null => (value < 0 ? null : value);
const ago = (thenMs: number, nowMs: number): number | null => (thenMs < 0 ? null : nowMs - thenMs);

function traceOf(notes: ConnectionNotes, services: Services): Omit<Trace, 'partitions'> {
  const { clientId, client, memberId, groupError, lookup, hit, minBytes, maxWaitMs } = notes;
  const nowMs = services.clock.monotonicMs();
  const group = notes.isTool && memberId === null ? null : notes.group;
  const refused: Denial[] = [
    ...(group !== null && groupError === Errors.GROUP_AUTHORIZATION_FAILED
      ? [{ operation: 'read', type: 'group', name: group } as const]
      : []),
    ...(lookup?.failed ?? []).map(
      (name) => ({ operation: 'describe', type: 'topic', name }) as const,
    ),
    ...deniedTopics(notes).map((name) => ({ operation: 'read', type: 'topic', name }) as const),
  ];
  // Asking again keeps a denial from being blamed after somebody has added the ACL.
  const denials = refused
    .filter((one) => services.authorizer?.isAllowed(client, one.operation, one) === false)
    .slice(0, MAX_DENIALS);
  const missing = notes.missingPartition;
  const sizeOf = (topic: string) => services.image().topicByName(topic)?.partitions.length ?? 0;
  const isMissing = (topic: string) => services.image().topicByName(topic) === undefined;
  return {
    clientId,
    host: client.clientHost,
    principal: formatPrincipal(client.principal),
    ageMs: nowMs - notes.openedMs,
    closedAgoMs: ago(notes.closedMs, nowMs),
    group,
    namedGroup: notes.group,
    memberId,
    denials,
    isAllowedNow: refused[0]?.type === 'group' && denials[0]?.type !== 'group',
    missingTopics: lookup?.failed.filter(isMissing) ?? [],
    foundTopics: lookup?.found ?? [],
    isCommitted: notes.isCommitted,
    isThrottled: notes.throttledUntilMs >= 0 && nowMs < notes.throttledUntilMs + THROTTLE_MEMORY_MS,
    hasCommitted: notes.hasCommitted,
    heartbeatAgoMs: ago(notes.heartbeatMs, nowMs),
    missingPartition: missing && missing.partition >= sizeOf(missing.topic) ? missing : null,
    waitingFetch: notes.isFetching
      ? { minBytes, maxWaitMs, forMs: nowMs - notes.fetchingSinceMs }
      : null,
    hasAcquired: notes.hasAcquired,
    statuses: notes.statuses,
    fault: hit === undefined || hit.fault.isOver ? null : { name: hit.fault.name, api: hit.api },
  };
}

function partitionsOf(notes: ConnectionNotes, topic: string, nowMs: number): PartitionTrace[] {
  return Array.from(notes.topics.get(topic) ?? [], ([partition, one]) => {
    const { first, offset, hasReceived, hasBegunAgain, receivedUpTo, jump } = one;
    const repeated = one.repeated && { ...one.repeated, agoMs: nowMs - one.repeated.atMs };
    const isInLatest = notes.asksFor(one);
    const fetchedMs = Math.max(one.fetchedMs, isInLatest ? notes.fetchedMs : 0);
    const idleMs = isInLatest && notes.isFetching ? 0 : nowMs - fetchedMs;
    const firstAgoMs = nowMs - one.firstMs;
    const fetch = {
      first,
      firstAgoMs,
      hasBegunAgain,
      offset,
      idleMs,
      hasReceived,
      receivedUpTo,
      repeated,
      jump,
      lost: orNull(one.lost),
    };
    return {
      topic,
      partition,
      askedAgoMs: ago(one.askedMs, nowMs),
      hadNoOffset: one.hadNoOffset,
      latest: orNull(one.latest),
      lookedUp: one.lookedUp,
      fetch: one.firstMs < 0 ? null : fetch,
    };
  });
}
