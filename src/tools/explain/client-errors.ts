/** Explains what a broker has refused a client, and clients that do not arrive. */
import { isTypo } from '../../base/closest';
import { groupBy } from '../../base/group-by';
import { nextTurn } from '../../base/next-turn';
import { Errors, errorName, isRetriable } from '../../protocol/errors';
import { listAcls } from '../admin/acls';
import type { ClusterClient } from '../admin/cluster-client';
import { remedyOf } from '../admin/denials';
import { offsetRanges, partitionsOfAll } from '../admin/partitions';
import { type Denial, RECENT_MS, type Trace } from '../observer/reports/consumer-traces';
import type { Direction, Failure, Repeats } from '../observer/reports/evidence';
import type { ClientFacts, Facts } from './facts';
import * as the from './sentence';
import { type Finding, found, type Phrase, say } from './sentence';

export const isRecent = ({ closedAgoMs }: Trace): boolean => (closedAgoMs ?? 0) < RECENT_MS;

export const wasRefused = ({ denials, missingTopics }: Trace): boolean =>
  denials.length + missingTopics.length > 0;

/** `explainAll` would otherwise list all topics for each group. */
const NAMES_REUSE_MS = 1000;
const NAMES_PER_TURN = 1000;
const MAX_SIMILAR = 5;
const listings = new WeakMap<ClusterClient, { untilMs: number; names: string[] }>();

/** The topics whose names look like this one with a typing error. */
export async function similarTopics(client: ClusterClient, topic: string): Promise<string[]> {
  const { clock } = client.platform;
  let listing = listings.get(client);
  if (listing === undefined || clock.monotonicMs() >= listing.untilMs) {
    const names = (await client.metadata(null)).topics.flatMap(({ name }) => name ?? []);
    listing = { names, untilMs: clock.monotonicMs() + NAMES_REUSE_MS };
    listings.set(client, listing);
  }
  const similar: string[] = [];
  for (const [index, name] of listing.names.entries()) {
    if (index % NAMES_PER_TURN === 0) await nextTurn(clock);
    if (isTypo(topic, name)) similar.push(name);
  }
  return similar;
}

/** It looks only at the first few topics. */
export async function firstWithRecords(client: ClusterClient, topics: readonly string[]) {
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
  // Other typing errors may have created empty topics.
  const meant = (similar.length > 1 && (await firstWithRecords(client, similar))) || similar[0];
  const create = the.command('topics', 'create', topic);
  const remedy =
    meant === undefined
      ? say`correct the name, or create the topic with ${create}`
      : say`if it means ${the.topic(meant)}, correct the name, and otherwise create the topic`;
  return found(
    'missing-topic',
    true,
    say`${subject} the topic ${the.code(topic)}, which does not exist: ${remedy}.`,
  );
}

async function missingAcl(client: ClusterClient, trace: Trace, { type, name, operation }: Denial) {
  const { principal, host, clientId } = trace;
  const acls = await listAcls(client, [{ resourceType: type, name, patternType: 'match' }]);
  // Allowing Read also allows Describe, but no ACL wins against one that denies.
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
    command === null ? change : say`${change} with ${{ kind: 'command', name: command }}`;
  const needed = operation === 'read' ? 'Read' : 'Describe';
  const who = say`The client ${the.client(clientId)} is refused because ${the.code(principal)}`;
  return found(
    'missing-acl',
    true,
    say`${who} is not allowed to ${needed} the ${type} ${{ kind: type, name }}: ${remedy}.`,
  );
}

export function injectedFault({ clientId, fault }: Trace): Finding | undefined {
  if (fault === null) return undefined;
  const requests = say`the ${fault.api} requests of the client ${the.client(clientId)}`;
  const sentence =
    fault.name === 'hold'
      ? say`A hold keeps back ${requests}: end it with ${the.code('release()')}.`
      : say`The injected fault ${the.code(fault.name)} hits ${requests}: remove it with
        ${the.code('removeFaults()')}.`;
  return found('injected-fault', true, sentence);
}

/** Why the broker has refused one of these connections. `isWanted` chooses among the topics. */
export async function refusal(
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
    return missingTopic(client, say`The client ${the.client(trace.clientId)} has asked for`, topic);
  }
  return undefined;
}

const FENCED_PRODUCER = 'give each producer its own transactional.id, and end transactions in time';
const REMEDIES: Readonly<Record<string, string>> = {
  MESSAGE_TOO_LARGE: 'send smaller records, or raise max.message.bytes of the topic',
  INVALID_RECORD: 'correct the records or the settings of the topic',
  CORRUPT_MESSAGE: 'correct the records or the settings of the topic',
  INVALID_TIMESTAMP: 'send milliseconds since 1970, or change the limits of the topic',
  NOT_ENOUGH_REPLICAS: 'start the brokers that are out of sync, or lower min.insync.replicas',
  UNKNOWN_TOPIC_OR_PARTITION: 'use a topic and partition that exist',
  NOT_LEADER_OR_FOLLOWER: 'check that each advertised address leads to its own broker',
  NOT_COORDINATOR: 'check that each advertised address leads to its own broker',
  COORDINATOR_NOT_AVAILABLE:
    'start as many brokers as offsets.topic.replication.factor and ' +
    'transaction.state.log.replication.factor ask for, or lower these settings',
  UNSUPPORTED_COMPRESSION_TYPE: 'use a newer client, or another compression',
  PRODUCER_FENCED: FENCED_PRODUCER,
  INVALID_PRODUCER_EPOCH: FENCED_PRODUCER,
  CLUSTER_AUTHORIZATION_FAILED: 'an idempotent producer needs Write on a topic',
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: 'allow it to Write its transactional id',
  INCONSISTENT_GROUP_PROTOCOL: 'give all members of the group an assignor in common',
  INVALID_SESSION_TIMEOUT:
    'keep session.timeout.ms between group.min.session.timeout.ms and group.max.session.timeout.ms',
  UNKNOWN_MEMBER_ID: 'only members may commit while a group has any',
  GROUP_ID_NOT_FOUND: 'a group of another kind has this id, so choose another id or delete it',
};

export const WRITES = ['Produce', 'AddPartitionsToTxn'];

/** A sentence with the error and its remedy. */
export function errorOf({ api, code, detail, topic, principal }: Failure): Phrase {
  const name = errorName(code);
  const reason = the.quoted(detail === name ? '' : detail);
  const what = say`It gets ${the.code(name)} for ${api}${reason}`;
  if (code !== Errors.TOPIC_AUTHORIZATION_FAILED || topic === null) {
    return say`${what}: ${REMEDIES[name] ?? "the client's log has more"}.`;
  }
  const operation = WRITES.includes(api) ? 'write' : 'read';
  const denial = { resourceType: 'topic', name: topic, principal, operation } as const;
  const { command } = remedyOf({ ...denial, deniedBy: null });
  return say`${what}, because ${the.code(principal)} is not allowed to ${operation} it: delete any
    ACL that denies that, and add one that allows it${
      command === null ? '' : say` with ${{ kind: 'command', name: command }}`
    }.`;
}

/** Clients go on after these errors, although they are not retriable. */
const PASSING: readonly number[] = [
  Errors.UNKNOWN_MEMBER_ID,
  Errors.ILLEGAL_GENERATION,
  Errors.FENCED_MEMBER_EPOCH,
  Errors.STALE_MEMBER_EPOCH,
  Errors.OFFSET_OUT_OF_RANGE,
  Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
  Errors.UNKNOWN_PRODUCER_ID,
];
const MIN_ATTEMPTS = 3;
const MIN_LASTING_MS = 2000;
const MAX_BACKOFF_MS = 10_000;
/** After this time, nothing suggests that a client without a group is the one that is missed. */
const STRANGER_MS = 2 * 60_000;
const MAX_STRANGERS = 2;

/** Every client meets some errors now and then. These count only while they come without end. */
export function lasts(failure: Failure): boolean {
  const { api, code, count, relapses, firstAgoMs, lastAgoMs, hasRecovered } = failure;
  const isPassing =
    (isRetriable(code) && code !== Errors.NOT_ENOUGH_REPLICAS) ||
    PASSING.includes(code) ||
    (code === Errors.GROUP_ID_NOT_FOUND && api.startsWith('Offset'));
  const isEndless =
    count >= MIN_ATTEMPTS * (relapses + 1) &&
    firstAgoMs - lastAgoMs >= MIN_LASTING_MS &&
    lastAgoMs < MAX_BACKOFF_MS;
  return !hasRecovered && (!isPassing || isEndless);
}

/** No client from its host has ever got further than that on the broker to which it was sent. */
function isLost({ arrivals }: ClientFacts, direction: Direction): boolean {
  const { nodeId, listener, host, reached, count, firstAgoMs } = direction;
  if (arrivals.get(nodeId)?.includes(`${listener} ${host}`) !== false) return false;
  const [isOften, isLong] = [count >= MIN_ATTEMPTS, firstAgoMs >= MIN_LASTING_MS];
  // Only for this broker's own address is it known that the client has used another one.
  return reached === null ? isOften && isLong : isOften || isLong;
}

export function unreachable(facts: ClientFacts): Finding | undefined {
  const lost = facts.directions.find((direction) => isLost(facts, direction));
  if (lost === undefined) return undefined;
  const { clientId, host, nodeId, address, reached, listener } = lost;
  const unless = lost.group === null ? 'unless it is a tool that only looks up brokers, ' : '';
  const came = reached === null ? '' : say` has reached the broker at ${the.code(reached)}, and`;
  return found(
    'unreachable-address',
    true,
    say`The client ${the.client(clientId)} at ${host}${came} was told to connect to broker ${nodeId}
      at ${the.code(address)}, but no request from its host has followed: ${unless}set
      ${the.code('advertised.listeners')} for ${the.code(listener)} to an address that the client
      can reach.`,
  );
}

/** A tool that looks up a topic gets its answer and leaves. A client that needs it goes on. */
export const isStillTrying = ({ topic, count, isOpen }: Direction): boolean =>
  topic !== null && (isOpen || count >= MIN_ATTEMPTS);

/**
 * The failures of clients that have named no group, and that have happened within `sinceMs`.
 * `all` adds those that may only have wanted to look up brokers, as health checks do.
 */
export async function strangers(
  facts: ClientFacts,
  which: 'certain' | 'all' = 'certain',
  sinceMs = Infinity,
): Promise<Finding[]> {
  const isNew = ({ lastAgoMs }: Pick<Repeats, 'lastAgoMs'>) =>
    lastAgoMs < Math.min(sinceMs, STRANGER_MS);
  const traces = facts.connections.all.filter(
    (trace) => trace.group === null && isNew({ lastAgoMs: trace.closedAgoMs ?? 0 }),
  );
  const refused = traces.filter(wasRefused).slice(0, MAX_SIMILAR);
  const directions = facts.directions.filter(
    (entry) => isNew(entry) && entry.group === null && (which === 'all' || isStillTrying(entry)),
  );
  const failures = facts.failures.filter(
    (entry) => isNew(entry) && entry.group === null && entry.topic === null && lasts(entry),
  );
  return [
    ...(await Promise.all(refused.map((trace) => refusal(facts.client, [trace])))),
    unreachable({ ...facts, directions }),
    ...facts.refusals.filter(isNew).map(turnedAway),
    ...failures.map((failure) => {
      const who = say`The client ${the.client(failure.clientId)} is refused.`;
      return found('failed-requests', true, say`${who} ${errorOf(failure)}`);
    }),
  ].filter((finding) => finding !== undefined);
}

/** Nothing links these findings to a group, so they follow its state, and are never its cause. */
export function asHints(findings: readonly Finding[]): Phrase {
  const kinds = [...groupBy(findings, ({ cause }) => cause).values()].slice(0, MAX_STRANGERS);
  if (kinds.length === 0) return [];
  const all = kinds.flatMap(([finding]) => say` ${finding?.parts ?? []}`);
  return say` What follows may or may not be related, because the client has named no group.${all}`;
}

function turnedAway({ kind, clientId, host, reason, fix }: ClientFacts['refusals'][number]) {
  const who = say`The client ${clientId === '' ? '' : say`${the.client(clientId)} `}at
    ${the.code(host)}`;
  if (kind === 'login') {
    const remedy = fix ?? 'check its user, its password, and its settings for SASL and TLS';
    return found(
      'failed-login',
      true,
      say`${who} has failed to log in${the.quoted(reason)}: ${remedy}.`,
    );
  }
  const remedy = fix ?? 'check its settings for SASL and TLS';
  const parts = say`${who} has lost its connection${the.quoted(reason)}: ${remedy}.`;
  return found('failed-connection', true, parts);
}

/** The groups whose clients fail. They need not have members, or exist. */
export const troubledGroups = (facts: ClientFacts): string[] =>
  [
    ...facts.connections.all.filter(isRecent),
    ...facts.failures.filter(lasts),
    ...facts.departures.filter(({ isOpen, pollIntervalMs }) => isOpen && pollIntervalMs !== null),
    ...facts.directions.filter((direction) => isLost(facts, direction)),
  ].flatMap(({ group }) => group ?? []);

/** Only the latest attempt counts: somebody may have corrected the client since the others. */
export function latestAttempts({ connections, description }: Facts): Trace[] {
  const all = connections.all.filter(
    (trace) => trace.group === description.group && isRecent(trace),
  );
  const newestMs = Math.min(...all.map(({ ageMs }) => ageMs));
  return all.filter(({ closedAgoMs }) => (closedAgoMs ?? 0) <= newestMs);
}

/** Why the clients of a group without members do not get in. */
export async function ofGroup(facts: Facts): Promise<Finding | undefined> {
  const { client, connections, description } = facts;
  const id = description.group;
  for (const own of latestAttempts(facts)) {
    const around = connections
      .around(own)
      .filter((one) => (one.group ?? id) === id && (one.closedAgoMs ?? 0) <= own.ageMs);
    const isWanted = (topic: string, trace: Trace) =>
      trace === own ||
      own.partitions.some((one) => one.topic === topic) ||
      (own.partitions.length === 0 && trace.denials.every((one) => one.operation === 'describe'));
    const finding =
      (await refusal(client, [own])) ??
      (await refusal(client, around, isWanted)) ??
      around.map(injectedFault).find(Boolean);
    if (finding !== undefined) return finding;
  }
  const directions = facts.directions.filter(({ group }) => group === id);
  return unreachable({ ...facts, directions });
}
