/** Explains why a client cannot use a group or a topic: an ACL or the topic is missing. */
import { isTypo } from '../../base/closest';
import { nextTurn } from '../../base/next-turn';
import { listAcls } from '../admin/acls';
import type { ClusterClient } from '../admin/cluster-client';
import { type Remedy, suggestRemedy } from '../admin/denials';
import { fetchOffsetRanges, fetchPartitionsOfTopics, hasLeader } from '../admin/partitions';
import type { ConsumerDenial, Trace } from '../observer/reports/consumer-traces';
import type { Finding } from './finding';
import {
  formatClient,
  formatCode,
  formatCommand,
  formatTopic,
  msg,
  type Named,
  type Phrase,
} from './sentence';

/** The names of all topics are reused this long, or `explainAll` would list them for each group. */
const TOPIC_CACHE_MS = 1000;
/** How many names are compared before the event loop gets a turn. */
const NAMES_PER_TURN = 1000;
/** How many topics with similar names are checked for records. */
const MAX_SIMILAR_TOPICS = 5;

const topicCaches = new WeakMap<ClusterClient, { expiryMs: number; names: string[] }>();

/** Whether a request of this connection failed for an ACL or a topic that is still missing. */
export function isMissingAccess({ denials, missingTopics }: Trace): boolean {
  return denials.length > 0 || missingTopics.length > 0;
}

/**
 * Explains the first missing ACL of these connections, or else their first missing topic. It
 * ignores topics for which `isRelevantTopic` returns false.
 */
export async function explainMissingAccess(
  client: ClusterClient,
  traces: readonly Trace[],
  isRelevantTopic: (topic: string, trace: Trace) => boolean = () => true,
): Promise<Finding | undefined> {
  for (const trace of traces) {
    const denial = trace.denials.find(
      ({ type, name }) => type === 'group' || isRelevantTopic(name, trace),
    );
    if (denial !== undefined) return explainMissingAcl(client, trace, denial);
  }

  for (const trace of traces) {
    const topic = trace.missingTopics.find((name) => isRelevantTopic(name, trace));
    if (topic === undefined) continue;
    const remedy = await suggestTopicRemedy(client, topic);
    const parts = msg`The client ${formatClient(trace.clientId)} requested the topic
      ${formatCode(topic)}, which does not exist: ${remedy}.`;
    return { cause: 'missing-topic', isProblem: true, parts };
  }
  return undefined;
}

async function explainMissingAcl(
  client: ClusterClient,
  trace: Trace,
  denial: ConsumerDenial,
): Promise<Finding> {
  const operation = denial.operation === 'read' ? 'Read' : 'Describe';
  const resource: Named = { kind: denial.type, name: denial.name };
  const remedy = await suggestAclRemedy(client, trace, denial);
  const parts = msg`The client ${formatClient(trace.clientId)} was denied access because
    ${formatCode(trace.principal)} is not allowed to ${operation} the ${denial.type} ${resource}:
    ${remedy}.`;
  return { cause: 'missing-acl', isProblem: true, parts };
}

async function suggestAclRemedy(
  client: ClusterClient,
  { principal, host, consumerGroup: group }: Trace,
  { type, name, operation }: ConsumerDenial,
): Promise<Phrase> {
  const acls = await listAcls(client, [{ resourceType: type, name, patternType: 'match' }]);
  const denyingAcl = acls.find(
    (acl) =>
      acl.permission === 'deny' &&
      [principal, 'User:*'].includes(acl.principal) &&
      [host, '*'].includes(acl.host) &&
      [operation, 'all'].includes(acl.operation),
  );
  // Allowing Read also allows Describe, but a deny ACL always wins.
  const remedy = suggestRemedy({
    resourceType: type,
    name,
    principal,
    operation: 'read',
    deniedBy: denyingAcl ?? null,
  });
  if (denyingAcl !== undefined) return appendCommand('delete the ACL that denies it', remedy);

  // Producers look up their topics too, and a client that has named no group may be one.
  const mayBeProducer = group === null && operation === 'describe';
  const advice = mayBeProducer
    ? 'allow Write if it is a producer, and if it is a consumer, allow Read'
    : 'a consumer needs Read on its group and its topics, so add this ACL';
  return appendCommand(advice, remedy);
}

/** Extends a piece of advice by the shell command that carries it out, unless that is null. */
export function appendCommand(advice: string, { acl, command }: Remedy): Phrase {
  if (command === null) return [advice];
  const commandPart: Named = { kind: 'command', name: command };
  // The option `acls` can only allow.
  if (acl.permission === 'deny') return msg`${advice} with ${commandPart}`;

  const user = acl.principal.replace(/^User:/, '');
  const line = [user, acl.operation, acl.resourceType, acl.name].join(' ');
  return msg`${advice} with ${{ ...commandPart, option: `the line "${line}" in the option acls` }}`;
}

/** Says what to do about a topic that does not exist, and which one may have been meant. */
export async function suggestTopicRemedy(client: ClusterClient, topic: string): Promise<Phrase> {
  const intendedTopic = await findIntendedTopic(client, topic);
  if (intendedTopic === undefined) {
    const command = { ...formatCommand('topics', 'create', topic), option: 'the option topics' };
    return msg`correct the name, or create the topic with ${command}`;
  }
  return msg`if it means ${formatTopic(intendedTopic)}, correct the name, and otherwise create the
    topic`;
}

/** Finds a topic whose name differs from this one by a typo. */
async function findIntendedTopic(
  client: ClusterClient,
  topic: string,
): Promise<string | undefined> {
  const names = await fetchCachedTopicNames(client);
  const similarNames: string[] = [];
  for (const [index, name] of names.entries()) {
    if (index % NAMES_PER_TURN === 0) await nextTurn(client.platform.clock);
    if (isTypo(topic, name)) similarNames.push(name);
  }
  if (similarNames.length <= 1) return similarNames[0];

  // Other typos may have created empty topics, so a topic with records is the better match.
  const partitions = await fetchPartitionsOfTopics(
    client,
    similarNames.slice(0, MAX_SIMILAR_TOPICS),
  );
  const onlinePartitions = partitions.filter(hasLeader);
  const ranges = await fetchOffsetRanges(client, onlinePartitions);
  const rangeWithRecords = [...ranges.values()].find(({ start, end }) => start < end);
  return rangeWithRecords?.topic ?? similarNames[0];
}

async function fetchCachedTopicNames(client: ClusterClient): Promise<string[]> {
  const { clock } = client.platform;
  const cache = topicCaches.get(client);
  if (cache !== undefined && clock.monotonicMs() < cache.expiryMs) return cache.names;

  // Null requests all topics.
  const { topics } = await client.fetchMetadata(null);
  const names = topics.map(({ name }) => name).filter((name) => name !== null);
  topicCaches.set(client, { names, expiryMs: clock.monotonicMs() + TOPIC_CACHE_MS });
  return names;
}
