/** The query `evidence`: refusals, writes and commits that can explain why a group gets nothing. */
import { Errors } from '../../../protocol/errors';
import type { Services } from '../../../server/services';
import { shortened } from '../incident-log';
import type { Repeated } from '../reports/client-activity';
import { RECENT_MS } from '../reports/consumer-traces';
import type { Commits, Evidence, Failure, Sequel } from '../reports/evidence';
import { type Inspector, visibilityFor } from './query';

const MAX_ENTRIES = 50;
const MAX_TOPICS = 200;
const MAX_OTHER_TOPICS = 3;
const WRITES = /^Produce$|^AddPartitionsToTxn$/;

export const evidence: Inspector<'evidence'> = (query, { session }, services) => {
  const { seesAll, sees } = visibilityFor(session);
  const { activity, clock } = services;
  const nowMs = clock.monotonicMs();
  const group = typeof query.group === 'string' && sees('group', query.group) ? query.group : null;
  const topics = new Set(
    (Array.isArray(query.topics) ? query.topics.slice(0, MAX_TOPICS) : []).filter(
      (name) => typeof name === 'string' && sees('topic', name),
    ),
  );
  const noted = group && shortened(group);
  // Without topics, the caller looks for the clients that belong to no group.
  const isWanted = (entry: { topic: string | null; group: string | null }) =>
    (entry.group === null || entry.group === noted || (query.group === null && seesAll)) &&
    (entry.topic === null || topics.has(entry.topic) || topics.size === 0) &&
    sees('topic', entry.topic);

  const failures = recent(activity.failures.errors.list().filter(isWanted), nowMs)
    .filter((failure) => !isAllowedNow(failure, services))
    // The broker's message about a group can name any topic.
    .map((failure) => ({ ...failure, ...sequelOf(failure, seesAll || failure.api === 'Produce') }));
  const departures = activity.failures.departures.list().filter(isWanted);
  const written = [...activity.counters.topics].flatMap(([topic, { writes }]) =>
    writes === undefined ? [] : { topic, writes },
  );
  const others = written
    .filter(({ topic, writes }) => !topics.has(topic) && nowMs - writes.lastMs < RECENT_MS)
    .sort((first, second) => second.writes.lastMs - first.writes.lastMs)
    .slice(0, MAX_ENTRIES)
    .filter(({ topic }) => sees('topic', topic))
    .slice(0, MAX_OTHER_TOPICS);
  const readers = activity.consumers.all.filter((notes) => notes.isOpen && notes.fullFetches > 0);
  const looking = new Set(
    [...activity.sessions]
      .filter(({ isBootstrapping }) => isBootstrapping)
      .map(({ clientHost, clientId }) => `${clientHost} ${shortened(clientId)}`),
  );
  return {
    nowMs: clock.wallMs(),
    failures,
    departures: recent(departures, nowMs).map((entry) => ({ ...entry, ...sequelOf(entry, true) })),
    refusals: seesAll ? refusalsOf(services) : [],
    directions: recent(activity.directions.given.list().filter(isWanted), nowMs).map((to) => ({
      ...to,
      isOpen: looking.has(`${to.host} ${to.clientId}`),
    })),
    arrivals: activity.directions.arrivals,
    writes: [...written.filter(({ topic }) => topics.has(topic)), ...others].map(
      ({ topic, writes }) => ({
        topic,
        lastAgoMs: nowMs - writes.lastMs,
        lastClientId: shortened(writes.lastClientId),
        isFetched: !topics.has(topic) && readers.some((notes) => notes.topics.has(topic)),
        perSecond: writes.perSecond(nowMs),
      }),
    ),
    autoCreated: [...topics].filter((topic) => activity.autoCreated.has(topic)),
    commits: group === null ? null : commitsOf(group, topics, services),
  };
};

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

function sequelOf(entry: Partial<Sequel>, hasDetail: boolean): Sequel {
  const { isOpen = false, hasRecovered = false, relapses = 0, detail = null } = entry;
  return { isOpen, hasRecovered, relapses, detail: hasDetail ? detail : null };
}

/** Asking again keeps a denial from being blamed after somebody has added the ACL. */
function isAllowedNow(failure: Omit<Failure, keyof Sequel>, { authorizer }: Services): boolean {
  const { code, api, topic, group, principal, host } = failure;
  const [type = '', ...name] = principal.split(':');
  const client = { principal: { type, name: name.join(':') }, clientHost: host };
  if (code === Errors.TOPIC_AUTHORIZATION_FAILED && topic !== null) {
    const operation = WRITES.test(api) ? 'write' : 'read';
    return authorizer?.isAllowed(client, operation, { type: 'topic', name: topic }) ?? true;
  }
  if (code !== Errors.GROUP_AUTHORIZATION_FAILED || group === null) return false;
  return authorizer?.isAllowed(client, 'read', { type: 'group', name: group }) ?? true;
}

function refusalsOf({ activity, clock }: Services): Evidence['refusals'] {
  const nowMs = clock.wallMs();
  const newest = new Map<string, number>();
  for (const { listener, clientHost, clientId, openedMs, isBootstrapping } of activity.sessions) {
    if (isBootstrapping) continue;
    // A client that fails in a handshake has no id yet.
    for (const id of [clientId, '']) newest.set(`${listener} ${clientHost} ${id}`, openedMs);
  }
  return recent(activity.refusals.list(), nowMs).filter(
    ({ listener, host, clientId, reason, lastAgoMs }) =>
      // Such a producer is among the failures, together with its topic.
      !reason.includes('acks=0') &&
      (newest.get(`${listener} ${host} ${clientId}`) ?? 0) < nowMs - lastAgoMs,
  );
}

function commitsOf(group: string, topics: Set<string>, services: Services): Commits | null {
  const notes = services.activity.commits.of(group);
  if (notes === undefined) return null;
  const nowMs = services.clock.monotonicMs();
  const ago = (thenMs: number | null) => (thenMs === null ? null : nowMs - thenMs);
  return {
    lastAgoMs: ago(notes.lastMs),
    lastClientId: notes.lastClientId,
    isByMember: notes.isByMember,
    steps: notes.steps.map(({ atMs, total }) => ({ agoMs: nowMs - atMs, total })),
    partitions: [...topics].flatMap((topic) =>
      Array.from(notes.topics.get(topic) ?? [], ([partition, entry]) => {
        const { memberId, inherited, changedMs } = entry;
        return { topic, partition, memberId, inherited, changedAgoMs: ago(changedMs) };
      }),
    ),
  };
}
