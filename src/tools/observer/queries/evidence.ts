/** The query `evidence`: rejections, writes and commits that may show why a group gets nothing. */
import { Errors } from '../../../protocol/errors';
import type { Services } from '../../../server/services';
import { shorten } from '../incident-log';
import type { Repeated } from '../reports/client-activity';
import { RECENT_MS } from '../reports/consumer-traces';
import type { Commits, Evidence, Failure, RecoveryState } from '../reports/evidence';
import { type QueryContext, type QueryHandler, visibilityFor } from './query';

const MAX_ENTRIES = 50;
const MAX_TOPICS = 200;
const MAX_OTHER_TOPICS = 3;
const WRITE_APIS = /^Produce$|^AddPartitionsToTxn$/;

export const evidence: QueryHandler<'evidence'> = (query, context) => {
  const { session, services, observed } = context;
  const { isPrivileged, canSee } = visibilityFor(session);
  const { clock } = services;
  const nowMs = clock.monotonicMs();
  const group =
    typeof query.group === 'string' && canSee('group', query.group) ? query.group : null;
  const topics = new Set(
    (Array.isArray(query.topics) ? query.topics.slice(0, MAX_TOPICS) : []).filter(
      (name) => typeof name === 'string' && canSee('topic', name),
    ),
  );
  const shortGroup = group && shorten(group);
  // Without topics, the caller looks for the clients that belong to no group.
  const isWanted = (entry: { topic: string | null; group: string | null }) =>
    (entry.group === null ||
      entry.group === shortGroup ||
      (query.group === null && isPrivileged)) &&
    (entry.topic === null || topics.has(entry.topic) || topics.size === 0) &&
    canSee('topic', entry.topic);

  const failures = recent(observed.failures.errors.list().filter(isWanted), nowMs)
    .filter((failure) => !isAllowedNow(failure, services))
    // The broker's message about a group can name any topic.
    .map((failure) => ({
      ...failure,
      ...recoveryStateOf(failure, isPrivileged || failure.api === 'Produce'),
    }));
  const departures = observed.failures.departures.list().filter(isWanted);
  const written = Array.from(observed.writes, ([topic, writes]) => ({ topic, writes }));
  const others = written
    .filter(({ topic, writes }) => !topics.has(topic) && nowMs - writes.lastMs < RECENT_MS)
    .sort((first, second) => second.writes.lastMs - first.writes.lastMs)
    .slice(0, MAX_ENTRIES)
    .filter(({ topic }) => canSee('topic', topic))
    .slice(0, MAX_OTHER_TOPICS);
  const bootstrapping = new Set(
    [...observed.sessions.keys()]
      .filter(({ isBootstrapping }) => isBootstrapping)
      .map(({ clientHost, clientId }) => `${clientHost} ${shorten(clientId)}`),
  );
  return {
    nowMs: clock.wallMs(),
    failures,
    departures: recent(departures, nowMs).map((entry) => ({
      ...entry,
      ...recoveryStateOf(entry, true),
    })),
    rejections: isPrivileged ? rejectionsOf(context) : [],
    advertisedAddresses: recent(observed.addresses.entries.list().filter(isWanted), nowMs).map(
      (to) => ({
        ...to,
        isOpen: bootstrapping.has(`${to.host} ${to.clientId}`),
      }),
    ),
    activeOrigins: observed.addresses.activeOrigins,
    writes: [...written.filter(({ topic }) => topics.has(topic)), ...others].map(
      ({ topic, writes }) => ({
        topic,
        lastAgoMs: nowMs - writes.lastMs,
        lastClientId: shorten(writes.lastClientId),
      }),
    ),
    usedGroups: query.group === null ? usedGroups(context).filter((id) => canSee('group', id)) : [],
    commits: group === null ? null : commitsOf(group, topics, context),
  };
};

function usedGroups({ observed }: QueryContext): string[] {
  const groups = observed.consumers.all
    .filter(({ isOpen, membership }) => isOpen || membership.memberId !== null)
    .sort((one, other) => other.openedMs - one.openedMs)
    .flatMap(({ membership }) => membership.groupId ?? []);
  return [...new Set(groups)].slice(0, MAX_ENTRIES);
}

function recent<Entry extends Repeated>(entries: readonly Entry[], nowMs: number) {
  return entries
    .filter(({ lastMs }) => nowMs - lastMs < RECENT_MS)
    .slice(0, MAX_ENTRIES)
    .map(({ firstMs, lastMs, ...entry }) => ({
      ...entry,
      firstAgoMs: nowMs - firstMs,
      lastAgoMs: nowMs - lastMs,
    }));
}

function recoveryStateOf(entry: Partial<RecoveryState>, hasDetail: boolean): RecoveryState {
  const { isOpen = false, hasRecovered = false, recurrences = 0, detail = null } = entry;
  return { isOpen, hasRecovered, recurrences, detail: hasDetail ? detail : null };
}

/** Check again, so that a denial is not reported after somebody has added the ACL. */
function isAllowedNow(
  failure: Omit<Failure, keyof RecoveryState>,
  { authorizer }: Services,
): boolean {
  const { code, api, topic, group, principal, host } = failure;
  const [type = '', ...name] = principal.split(':');
  const client = { principal: { type, name: name.join(':') }, clientHost: host };
  if (code === Errors.TOPIC_AUTHORIZATION_FAILED && topic !== null) {
    const operation = WRITE_APIS.test(api) ? 'write' : 'read';
    return authorizer?.isAllowed(client, operation, { type: 'topic', name: topic }) ?? true;
  }
  if (code !== Errors.GROUP_AUTHORIZATION_FAILED || group === null) return false;
  return authorizer?.isAllowed(client, 'read', { type: 'group', name: group }) ?? true;
}

function rejectionsOf({ observed, services }: QueryContext): Evidence['rejections'] {
  const nowMs = services.clock.wallMs();
  const newest = new Map<string, number>();
  for (const [{ listener, clientHost, clientId, isBootstrapping }, openedMs] of observed.sessions) {
    if (isBootstrapping) continue;
    // A client that fails in a handshake has no id yet.
    for (const id of [clientId, '']) newest.set(`${listener} ${clientHost} ${id}`, openedMs);
  }
  return recent(observed.rejections.list(), nowMs).filter(
    ({ listener, host, clientId, reason, lastAgoMs }) =>
      // Such a producer is among the failures, together with its topic.
      !reason.includes('acks=0') &&
      (newest.get(`${listener} ${host} ${clientId}`) ?? 0) < nowMs - lastAgoMs,
  );
}

function commitsOf(
  group: string,
  topics: Set<string>,
  { observed, services }: QueryContext,
): Commits | null {
  const history = observed.commits?.of(group);
  if (history === undefined) return null;
  const nowMs = services.clock.monotonicMs();
  return {
    lastAgoMs: history.lastMs === null ? null : nowMs - history.lastMs,
    lastClientId: history.lastClientId,
    isByMember: history.isByMember,
    partitions: [...topics].flatMap((topic) =>
      Array.from(history.topics.get(topic) ?? [], ([partition, entry]) => {
        const { memberId, previousOffset } = entry;
        return { topic, partition, memberId, previousOffset };
      }),
    ),
  };
}
