/**
 * Handles the query `evidence`. It selects from the observer's logs the errors, writes and commits
 * that may show `explain` why a group gets nothing.
 */
import { toHostKey } from '../../../base/addresses';
import type { MonotonicMs, WallMs } from '../../../base/times';
import { Errors } from '../../../protocol/errors';
import { parsePrincipal } from '../../../security/principal';
import type { Services } from '../../../server/services';
import { shorten } from '../incident-log';
import type { Repetitions } from '../reports/client-activity';
import { RECENT_MS } from '../reports/consumer-traces';
import type {
  AdvertisedAddress,
  CommitReport,
  Departure,
  Evidence,
  Failure,
  PartitionCommit,
  RecoveryState,
  TopicWrite,
} from '../reports/evidence';
import {
  authorizeClientQuery,
  type QueryArguments,
  type QueryContext,
  type QueryHandler,
  readStrings,
  toAgeMs,
  type Visibility,
} from './query';

/** The limit for each list of incidents or groups in the result. */
const MAX_ENTRIES = 50;
/** Further topics in a query are ignored, which bounds the ACL checks and the result's size. */
const MAX_QUERY_TOPICS = 200;
/** The limit for recently written topics that the query did not name. */
const MAX_OTHER_TOPICS = 3;
/** These need Write on a topic. The other APIs in the failure log need Read. */
const WRITE_APIS: ReadonlySet<string> = new Set(['Produce', 'AddPartitionsToTxn']);

/** What a query asks about, reduced to the names that its caller may see. */
interface Scope extends Visibility {
  /** Null if the query names no group, or one that the caller may not see. */
  readonly group: string | null;
  /** Whether the query itself names no group. */
  readonly isWithoutGroup: boolean;
  readonly topics: ReadonlySet<string>;
  readonly matches: (incident: Pick<Failure, 'topic' | 'group'>) => boolean;
  /** The time from which the ages count. */
  readonly nowMs: MonotonicMs;
}

/** Reports the evidence about a group and its topics. It needs Describe on the cluster. */
export const reportEvidence: QueryHandler<'evidence'> = (query, context) => {
  const scope = resolveScope(query, context);
  return {
    nowMs: context.services.clock.wallMs(),
    failures: listFailures(scope, context),
    departures: listDepartures(scope, context),
    rejections: scope.isPrivileged ? listRejections(context) : [],
    advertisedAddresses: listAdvertisedAddresses(scope, context),
    activeOrigins: context.observer.addresses.activeOrigins,
    writes: listWrites(scope, context),
    usedGroups: scope.isWithoutGroup ? listUsedGroups(scope, context) : [],
    commits: findCommits(scope, context),
  };
};

function resolveScope(query: QueryArguments, { session, services }: QueryContext): Scope {
  const { isPrivileged, canSee } = authorizeClientQuery(session);
  const group =
    typeof query.group === 'string' && canSee('group', query.group) ? query.group : null;
  const requestedTopics = readStrings(query, 'topics').slice(0, MAX_QUERY_TOPICS);
  const topics = new Set(requestedTopics.filter((topic) => canSee('topic', topic)));

  const loggedGroup = group === null ? null : shorten(group);
  const isWithoutGroup = query.group === null;
  const acceptsAnyGroup = isWithoutGroup && isPrivileged;
  const matchesGroup = (id: string | null) => id === null || id === loggedGroup || acceptsAnyGroup;
  // A query without visible topics matches every topic that the caller may see.
  const matchesTopic = (name: string | null) =>
    name === null || topics.has(name) || (topics.size === 0 && canSee('topic', name));
  return {
    isPrivileged,
    canSee,
    group,
    isWithoutGroup,
    topics,
    matches: (incident) => matchesGroup(incident.group) && matchesTopic(incident.topic),
    nowMs: services.clock.monotonicMs(),
  };
}

/** The limit applies before lifted denials are dropped, which bounds the number of ACL checks. */
function listFailures(scope: Scope, { observer, services }: QueryContext): Failure[] {
  const failures = observer.failures.errors.list().filter(scope.matches);
  return selectRecent(failures, scope.nowMs)
    .map(fillRecoveryState)
    .filter((failure) => !isAllowedNow(failure, services))
    .map((failure) => {
      // The broker's message about a group can name any topic.
      const canSeeDetail = scope.isPrivileged || failure.api === 'Produce';
      return canSeeDetail ? failure : { ...failure, detail: null };
    });
}

/** Whether the failure was an ACL denial for which somebody has added the ACL since. */
function isAllowedNow(failure: Failure, { authorizer }: Services): boolean {
  const { code, api, topic, group, principal, host } = failure;
  const client = { principal: parsePrincipal(principal), clientHost: host };
  if (code === Errors.TOPIC_AUTHORIZATION_FAILED && topic !== null) {
    const operation = WRITE_APIS.has(api) ? 'write' : 'read';
    return authorizer?.isAllowed(client, operation, { type: 'topic', name: topic }) ?? true;
  }
  if (code === Errors.GROUP_AUTHORIZATION_FAILED && group !== null) {
    return authorizer?.isAllowed(client, 'read', { type: 'group', name: group }) ?? true;
  }
  return false;
}

function listDepartures({ matches, nowMs }: Scope, { observer }: QueryContext): Departure[] {
  const departures = observer.failures.departures.list().filter(matches);
  return selectRecent(departures, nowMs).map(fillRecoveryState);
}

/** Leaves out the clients that have connected successfully since their rejection. */
function listRejections({ observer, services }: QueryContext): Evidence['rejections'] {
  // The sessions are in the order in which they opened, so each client's newest one wins.
  const openedMsByClient = new Map<string, WallMs>();
  for (const [{ listener, clientHost, clientId, isBootstrapping }, openedMs] of observer.sessions) {
    if (isBootstrapping) continue;
    openedMsByClient.set(toClientKey(listener, clientHost, shorten(clientId)), openedMs);
    // A client that fails in a handshake has no id yet.
    openedMsByClient.set(toClientKey(listener, clientHost, ''), openedMs);
  }

  const nowMs = services.clock.wallMs();
  return selectRecent(observer.rejections.list(), nowMs).filter((rejection) => {
    const { listener, host, clientId, kind, lastAgoMs } = rejection;
    // A producer with acks=0 is already among the failures, together with its topic.
    if (kind === 'unacknowledged') return false;
    const openedMs = openedMsByClient.get(toClientKey(listener, host, clientId));
    const hasReconnected = openedMs !== undefined && openedMs >= nowMs - lastAgoMs;
    return !hasReconnected;
  });
}

const toClientKey = (listener: string, host: string, clientId: string): string =>
  `${listener} ${toHostKey(host)} ${clientId}`;

function listAdvertisedAddresses(scope: Scope, { observer }: QueryContext): AdvertisedAddress[] {
  const bootstrappingClients = new Set<string>();
  for (const { isBootstrapping, clientHost, clientId } of observer.sessions.keys()) {
    if (isBootstrapping) bootstrappingClients.add(`${toHostKey(clientHost)} ${shorten(clientId)}`);
  }

  const entries = observer.addresses.entries.list().filter(scope.matches);
  return selectRecent(entries, scope.nowMs).map((entry) => ({
    ...entry,
    isOpen: bootstrappingClients.has(`${toHostKey(entry.host)} ${entry.clientId}`),
  }));
}

/** Returns the latest write to each topic of the query, then those to a few other topics. */
function listWrites({ topics, canSee, nowMs }: Scope, { observer }: QueryContext): TopicWrite[] {
  const writes = Array.from(observer.writes, ([topic, { lastMs, lastClientId }]) => ({
    topic,
    lastAgoMs: nowMs - lastMs,
    lastClientId,
  }));
  const requestedWrites = writes.filter(({ topic }) => topics.has(topic));
  const otherWrites = writes
    .filter(({ topic, lastAgoMs }) => !topics.has(topic) && lastAgoMs < RECENT_MS)
    .sort((left, right) => left.lastAgoMs - right.lastAgoMs)
    // This bounds the number of ACL checks.
    .slice(0, MAX_ENTRIES)
    .filter(({ topic }) => canSee('topic', topic))
    .slice(0, MAX_OTHER_TOPICS);
  return [...requestedWrites, ...otherWrites].map((write) => ({
    ...write,
    lastClientId: shorten(write.lastClientId),
  }));
}

/** Returns the groups that open connections and former members have named. */
function listUsedGroups({ canSee }: Scope, { observer }: QueryContext): string[] {
  const groupIds = new Set<string>();
  for (const { isOpen, membership } of observer.consumers.listNewestFirst()) {
    const { groupId, memberId } = membership;
    if (groupId !== null && (isOpen || memberId !== null)) groupIds.add(groupId);
  }
  return [...groupIds].slice(0, MAX_ENTRIES).filter((groupId) => canSee('group', groupId));
}

function findCommits(
  { group, topics, nowMs }: Scope,
  { observer }: QueryContext,
): CommitReport | null {
  if (group === null) return null;
  const history = observer.commits?.get(group);
  if (history === undefined) return null;

  const partitions: PartitionCommit[] = [];
  for (const topic of topics) {
    for (const [partition, { memberId, previousOffset }] of history.topics.get(topic) ?? []) {
      partitions.push({ topic, partition, memberId, previousOffset });
    }
  }
  const { lastCommitMs, lastClientId, isByMember } = history;
  return { lastAgoMs: toAgeMs(lastCommitMs, nowMs), lastClientId, isByMember, partitions };
}

/** Keeps the recent entries, up to the limit, and replaces their times with ages. */
function selectRecent<Entry extends Repetitions>(
  entries: readonly Entry[],
  nowMs: Entry['lastMs'],
) {
  return entries
    .filter(({ lastMs }) => nowMs - lastMs < RECENT_MS)
    .slice(0, MAX_ENTRIES)
    .map(({ firstMs, lastMs, ...entry }) => ({
      ...entry,
      firstAgoMs: nowMs - firstMs,
      lastAgoMs: nowMs - lastMs,
    }));
}

/** The recovery fields are optional in the log, because they do not identify an incident. */
function fillRecoveryState<Entry extends Partial<RecoveryState>>(
  entry: Entry,
): Entry & RecoveryState {
  const { isOpen = false, hasRecovered = false, recurrences = 0, detail = null } = entry;
  return { ...entry, isOpen, hasRecovered, recurrences, detail };
}
