/** Explains requests that a broker rejected, and clients that cannot connect. */
import { isTypo } from '../../base/closest';
import { groupBy } from '../../base/group-by';
import { nextTurn } from '../../base/next-turn';
import { Errors, errorName, isRetriable } from '../../protocol/errors';
import { listAcls } from '../admin/acls';
import type { ClusterClient } from '../admin/cluster-client';
import { remedyOf } from '../admin/denials';
import { offsetRanges, partitionsOfAll } from '../admin/partitions';
import { type Denial, RECENT_MS, type Trace } from '../observer/reports/consumer-traces';
import type { AdvertisedAddress, Failure, Occurrences } from '../observer/reports/evidence';
import type { ClientFacts, Facts } from './facts';
import * as fmt from './sentence';
import { type Finding, msg, newFinding, type Phrase } from './sentence';

export const isRecent = ({ closedAgoMs }: Trace): boolean => (closedAgoMs ?? 0) < RECENT_MS;

export const wasRejected = ({ denials, missingTopics }: Trace): boolean =>
  denials.length + missingTopics.length > 0;

/** `explainAll` would otherwise list all topics for each group. */
const TOPIC_CACHE_MS = 1000;
const NAMES_PER_TURN = 1000;
const MAX_SIMILAR = 5;
const listings = new WeakMap<ClusterClient, { untilMs: number; names: string[] }>();

/** The topics whose names differ from this one by a typo. */
async function similarTopics(client: ClusterClient, topic: string): Promise<string[]> {
  const { clock } = client.platform;
  let listing = listings.get(client);
  if (listing === undefined || clock.monotonicMs() >= listing.untilMs) {
    const names = (await client.metadata(null)).topics.flatMap(({ name }) => name ?? []);
    listing = { names, untilMs: clock.monotonicMs() + TOPIC_CACHE_MS };
    listings.set(client, listing);
  }
  const similar: string[] = [];
  for (const [index, name] of listing.names.entries()) {
    if (index % NAMES_PER_TURN === 0) await nextTurn(clock);
    if (isTypo(topic, name)) similar.push(name);
  }
  return similar;
}

/** Checks only the first few topics. */
async function firstWithRecords(client: ClusterClient, topics: readonly string[]) {
  if (topics.length === 0) return undefined;
  const states = await partitionsOfAll(client, topics.slice(0, MAX_SIMILAR));
  const ranges = await offsetRanges(
    client,
    states.filter(({ leader }) => leader >= 0),
  );
  return [...ranges.values()].find(({ start, end }) => start < end)?.topic;
}

/** `subject` is the start of the sentence, for example "The group billing subscribes to". */
export async function missingTopic(client: ClusterClient, subject: Phrase, topic: string) {
  const similar = await similarTopics(client, topic);
  // Other typos may have created empty topics.
  const meant = (similar.length > 1 && (await firstWithRecords(client, similar))) || similar[0];
  const create = fmt.command('topics', 'create', topic);
  const remedy =
    meant === undefined
      ? msg`correct the name, or create the topic with ${create}`
      : msg`if it means ${fmt.topic(meant)}, correct the name, and otherwise create the topic`;
  return newFinding(
    'missing-topic',
    true,
    msg`${subject} the topic ${fmt.code(topic)}, which does not exist: ${remedy}.`,
  );
}

async function missingAcl(client: ClusterClient, trace: Trace, { type, name, operation }: Denial) {
  const { principal, host, clientId } = trace;
  const acls = await listAcls(client, [{ resourceType: type, name, patternType: 'match' }]);
  // Allowing Read also allows Describe, but a deny ACL always wins.
  const denying = acls.find(
    (acl) =>
      acl.permission === 'deny' &&
      [principal, 'User:*'].includes(acl.principal) &&
      [host, '*'].includes(acl.host) &&
      [operation, 'all'].includes(acl.operation),
  );
  const { command } = remedyOf({
    resourceType: type,
    name,
    principal,
    operation: 'read',
    deniedBy: denying ?? null,
  });
  // Producers look up their topics too, and a client that has named no group may be one.
  const allow =
    trace.group === null && operation === 'describe'
      ? 'allow Write if it is a producer, and if it is a consumer, allow Read'
      : 'a consumer needs Read on its group and its topics, so add this ACL';
  const change = denying === undefined ? allow : 'delete the ACL that denies it';
  const remedy =
    command === null ? change : msg`${change} with ${{ kind: 'command', name: command }}`;
  const needed = operation === 'read' ? 'Read' : 'Describe';
  const who = msg`The client ${fmt.client(clientId)} was denied access because
    ${fmt.code(principal)}`;
  return newFinding(
    'missing-acl',
    true,
    msg`${who} is not allowed to ${needed} the ${type} ${{ kind: type, name }}: ${remedy}.`,
  );
}

export function injectedFault({ clientId, fault }: Trace): Finding | undefined {
  if (fault === null) return undefined;
  const requests = msg`the ${fault.api} requests of the client ${fmt.client(clientId)}`;
  const sentence =
    fault.name === 'hold'
      ? msg`A hold is blocking ${requests}: end it with ${fmt.code('release()')}.`
      : msg`The injected fault ${fmt.code(fault.name)} affects ${requests}: remove it with
        ${fmt.code('removeFaults()')}.`;
  return newFinding('injected-fault', true, sentence);
}

/** Why the broker rejected one of these connections. `isWanted` chooses among the topics. */
export async function missingAclOrTopic(
  client: ClusterClient,
  traces: readonly Trace[],
  isWanted: (topic: string, trace: Trace) => boolean = () => true,
): Promise<Finding | undefined> {
  for (const trace of traces) {
    const denial = trace.denials.find((one) => one.type === 'group' || isWanted(one.name, trace));
    if (denial !== undefined) return missingAcl(client, trace, denial);
  }
  for (const trace of traces) {
    const topic = trace.missingTopics.find((name) => isWanted(name, trace));
    if (topic === undefined) continue;
    return missingTopic(client, msg`The client ${fmt.client(trace.clientId)} requested`, topic);
  }
  return undefined;
}

const FENCED_PRODUCER = 'give each producer its own transactional.id, and end transactions in time';
const REMEDIES: Readonly<Record<string, string>> = {
  MESSAGE_TOO_LARGE: 'send smaller records, or raise max.message.bytes of the topic',
  INVALID_RECORD: 'correct the records or the settings of the topic',
  CORRUPT_MESSAGE: 'correct the records or the settings of the topic',
  INVALID_TIMESTAMP: 'send milliseconds since 1970, or change the timestamp limits of the topic',
  NOT_ENOUGH_REPLICAS: 'start the brokers that are out of sync, or lower min.insync.replicas',
  UNKNOWN_TOPIC_OR_PARTITION: 'use a topic and partition that exist',
  NOT_LEADER_OR_FOLLOWER: 'check that each advertised address leads to its own broker',
  NOT_COORDINATOR: 'check that each advertised address leads to its own broker',
  COORDINATOR_NOT_AVAILABLE:
    'start as many brokers as offsets.topic.replication.factor and ' +
    'transaction.state.log.replication.factor require, or lower these settings',
  UNSUPPORTED_COMPRESSION_TYPE: 'use a newer client, or another compression codec',
  PRODUCER_FENCED: FENCED_PRODUCER,
  INVALID_PRODUCER_EPOCH: FENCED_PRODUCER,
  CLUSTER_AUTHORIZATION_FAILED: 'an idempotent producer needs Write on a topic',
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: 'grant it Write on its transactional id',
  INCONSISTENT_GROUP_PROTOCOL: 'configure an assignor that all members of the group support',
  INVALID_SESSION_TIMEOUT:
    'keep session.timeout.ms between group.min.session.timeout.ms and group.max.session.timeout.ms',
  UNKNOWN_MEMBER_ID: 'while a group has members, only they may commit offsets',
  GROUP_ID_NOT_FOUND: 'a group of another type has this id, so choose another id or delete it',
};

export const WRITE_APIS = ['Produce', 'AddPartitionsToTxn'];

/** A sentence with the error and its remedy. */
export function describeError({ api, code, detail, topic, principal }: Failure): Phrase {
  const name = errorName(code);
  const reason = fmt.quoted(detail === name ? '' : detail);
  const what = msg`It receives ${fmt.code(name)} for ${api}${reason}`;
  if (code !== Errors.TOPIC_AUTHORIZATION_FAILED || topic === null) {
    return msg`${what}: ${REMEDIES[name] ?? "see the client's log for details"}.`;
  }
  const operation = WRITE_APIS.includes(api) ? 'write' : 'read';
  const denial = { resourceType: 'topic', name: topic, principal, operation } as const;
  const { command } = remedyOf({ ...denial, deniedBy: null });
  return msg`${what}, because ${fmt.code(principal)} is not allowed to ${operation} it: delete any
    ACL that denies that, and add one that allows it${
      command === null ? '' : msg` with ${{ kind: 'command', name: command }}`
    }.`;
}

/** Clients recover from these errors, although they are not retriable. */
const TRANSIENT_ERRORS: readonly number[] = [
  Errors.UNKNOWN_MEMBER_ID,
  Errors.ILLEGAL_GENERATION,
  Errors.FENCED_MEMBER_EPOCH,
  Errors.STALE_MEMBER_EPOCH,
  Errors.OFFSET_OUT_OF_RANGE,
  Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
  Errors.UNKNOWN_PRODUCER_ID,
];
const MIN_ATTEMPTS = 3;
const MIN_DURATION_MS = 2000;
const MAX_BACKOFF_MS = 10_000;
/** After this time, a failed client without a group is unlikely to be the missing consumer. */
const MAX_HINT_AGE_MS = 2 * 60_000;
const MAX_HINTS = 2;

/** Every client gets transient errors now and then. Those count only while they keep recurring. */
export function isPersistent(failure: Failure): boolean {
  const { api, code, count, recurrences, firstAgoMs, lastAgoMs, hasRecovered } = failure;
  const isTransient =
    (isRetriable(code) && code !== Errors.NOT_ENOUGH_REPLICAS) ||
    TRANSIENT_ERRORS.includes(code) ||
    (code === Errors.GROUP_ID_NOT_FOUND && api.startsWith('Offset'));
  const isRecurring =
    count >= MIN_ATTEMPTS * (recurrences + 1) &&
    firstAgoMs - lastAgoMs >= MIN_DURATION_MS &&
    lastAgoMs < MAX_BACKOFF_MS;
  return !hasRecovered && (!isTransient || isRecurring);
}

/** True if no client from its host ever got past bootstrapping on the advertised broker. */
function neverConnected({ activeOrigins }: ClientFacts, advertised: AdvertisedAddress): boolean {
  const { nodeId, listener, host, localAddress, count, firstAgoMs } = advertised;
  if (activeOrigins.get(nodeId)?.includes(`${listener} ${host}`) !== false) return false;
  const [isRepeated, isLong] = [count >= MIN_ATTEMPTS, firstAgoMs >= MIN_DURATION_MS];
  // We know which address the client used only if the advertised broker is this one.
  return localAddress === null ? isRepeated && isLong : isRepeated || isLong;
}

export function unreachable(facts: ClientFacts): Finding | undefined {
  const given = facts.advertisedAddresses.find((advertised) => neverConnected(facts, advertised));
  if (given === undefined) return undefined;
  const { clientId, host, nodeId, address, localAddress, listener } = given;
  const unless = given.group === null ? 'unless it is a tool that only looks up brokers, ' : '';
  const came =
    localAddress === null
      ? ''
      : msg` reached the broker at ${fmt.code(localAddress)}
    and`;
  return newFinding(
    'unreachable-address',
    true,
    msg`The client ${fmt.client(clientId)} at ${host}${came} was told to connect to broker ${nodeId}
      at ${fmt.code(address)}, but no request from its host followed: ${unless}set
      ${fmt.code('advertised.listeners')} for ${fmt.code(listener)} to an address that the client
      can reach.`,
  );
}

/** A tool that looks up a topic disconnects afterwards. A client that needs it retries. */
export const isRetrying = ({ topic, count, isOpen }: AdvertisedAddress): boolean =>
  topic !== null && (isOpen || count >= MIN_ATTEMPTS);

/**
 * The failures of clients that named no group, within the last `sinceMs`.
 * `all` adds those that may only have wanted to look up brokers, as health checks do.
 */
export async function failuresWithoutGroup(
  facts: ClientFacts,
  which: 'certain' | 'all' = 'certain',
  sinceMs = Infinity,
): Promise<Finding[]> {
  const isNew = ({ lastAgoMs }: Pick<Occurrences, 'lastAgoMs'>) =>
    lastAgoMs < Math.min(sinceMs, MAX_HINT_AGE_MS);
  const traces = facts.connections.all.filter(
    (trace) => trace.group === null && isNew({ lastAgoMs: trace.closedAgoMs ?? 0 }),
  );
  const rejected = traces.filter(wasRejected).slice(0, MAX_SIMILAR);
  const advertisedAddresses = facts.advertisedAddresses.filter(
    (entry) => isNew(entry) && entry.group === null && (which === 'all' || isRetrying(entry)),
  );
  const failures = facts.failures.filter(
    (entry) => isNew(entry) && entry.group === null && entry.topic === null && isPersistent(entry),
  );
  return [
    ...(await Promise.all(rejected.map((trace) => missingAclOrTopic(facts.client, [trace])))),
    unreachable({ ...facts, advertisedAddresses }),
    ...facts.rejections.filter(isNew).map(explainRejection),
    ...failures.map((failure) => {
      const who = msg`The client ${fmt.client(failure.clientId)} was rejected.`;
      return newFinding('failed-requests', true, msg`${who} ${describeError(failure)}`);
    }),
  ].filter((finding) => finding !== undefined);
}

/** Nothing links these findings to a group, so they follow its state, and are never its cause. */
export function asHints(findings: readonly Finding[]): Phrase {
  const kinds = [...groupBy(findings, ({ cause }) => cause).values()].slice(0, MAX_HINTS);
  if (kinds.length === 0) return [];
  const all = kinds.flatMap(([finding]) => msg` ${finding?.parts ?? []}`);
  return msg` The following may be unrelated, because the client named no group.${all}`;
}

function explainRejection({
  kind,
  clientId,
  host,
  reason,
  fix,
}: ClientFacts['rejections'][number]) {
  const who = msg`The client ${clientId === '' ? '' : msg`${fmt.client(clientId)} `}at
    ${fmt.code(host)}`;
  if (kind === 'login') {
    const remedy = fix ?? 'check its user name, password, and SASL and TLS settings';
    return newFinding(
      'failed-login',
      true,
      msg`${who} failed to authenticate${fmt.quoted(reason)}: ${remedy}.`,
    );
  }
  const remedy = fix ?? 'check its SASL and TLS settings';
  const parts = msg`${who} was disconnected${fmt.quoted(reason)}: ${remedy}.`;
  return newFinding('failed-connection', true, parts);
}

/** The groups whose clients fail. They need not have members, or exist. */
export const groupsWithFailures = (facts: ClientFacts): string[] =>
  [
    ...facts.connections.all.filter(isRecent),
    ...facts.failures.filter(isPersistent),
    ...facts.departures.filter(({ isOpen, pollIntervalMs }) => isOpen && pollIntervalMs !== null),
    ...facts.advertisedAddresses.filter((advertised) => neverConnected(facts, advertised)),
  ].flatMap(({ group }) => group ?? []);

/** Only the latest attempt counts: somebody may have corrected the client since the others. */
export function latestAttempts({ connections, description }: Facts): Trace[] {
  const all = connections.all.filter(
    (trace) => trace.group === description.group && isRecent(trace),
  );
  const newestMs = Math.min(...all.map(({ ageMs }) => ageMs));
  return all.filter(({ closedAgoMs }) => (closedAgoMs ?? 0) <= newestMs);
}

/** Why the clients of a group without members fail to join. */
export async function explainJoinFailures(facts: Facts): Promise<Finding | undefined> {
  const { client, connections, description } = facts;
  const id = description.group;
  for (const own of latestAttempts(facts)) {
    const related = connections
      .ofSameClient(own)
      .filter((one) => (one.group ?? id) === id && (one.closedAgoMs ?? 0) <= own.ageMs);
    const isWanted = (topic: string, trace: Trace) =>
      trace === own ||
      own.partitions.some((one) => one.topic === topic) ||
      (own.partitions.length === 0 && trace.denials.every((one) => one.operation === 'describe'));
    const finding =
      (await missingAclOrTopic(client, [own])) ??
      (await missingAclOrTopic(client, related, isWanted)) ??
      related.map(injectedFault).find(Boolean);
    if (finding !== undefined) return finding;
  }
  const advertisedAddresses = facts.advertisedAddresses.filter(({ group }) => group === id);
  return unreachable({ ...facts, advertisedAddresses });
}
