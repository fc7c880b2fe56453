/** Explains what a broker has refused a client, and groups that nobody has joined. */
import { isTypo } from '../../base/closest';
import { nextTurn } from '../../base/next-turn';
import { type Denial, RECENT_MS, type Trace } from '../../protocol/consumer-traces';
import { listAcls } from '../acls';
import type { ClusterClient } from '../cluster-client';
import { remedyOf } from '../denials';
import { type GroupDescription, listGroupsUnsorted } from '../groups';
import { offsetRanges, partitionsOfAll } from '../partitions';
import { type Connections, isOpen } from './connections';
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
  const what = say`The injected fault ${the.code(fault.name)} hits the ${fault.api} requests`;
  return found(
    'injected-fault',
    true,
    say`${what} of the client ${the.client(clientId)}: remove it with
      ${the.code('removeFaults()')}.`,
  );
}

const JOIN_REMEDIES: Readonly<Record<string, string>> = {
  GROUP_ID_NOT_FOUND:
    'a group of another kind has this id, so choose another id or delete the group',
  INVALID_REQUEST:
    'its log has the reason, for example a topology that differs from that of its streams group',
};

function cannotJoin({ clientId, group, joinError }: Trace): Finding | undefined {
  if (group === null || joinError === null) return undefined;
  const who = say`The client ${the.client(clientId)} cannot join the group ${the.group(group)}`;
  const remedy =
    JOIN_REMEDIES[joinError] ??
    'check its group settings against those of the broker and the other members';
  return found(
    'cannot-join',
    true,
    say`${who}, because it gets ${the.code(joinError)}: ${remedy}.`,
  );
}

export function failedLogin({ failedLogins: [login] }: Connections): Finding | undefined {
  if (login === undefined) return undefined;
  const { clientId, host, reason } = login;
  const who = say`${clientId === '' ? '' : say`${the.client(clientId)} `}at ${the.code(host)}`;
  return found(
    'failed-login',
    true,
    say`The client ${who} has failed to log in (${reason.replace(/\.$/, '')}): check its user, its
      password, and its settings for SASL and TLS.`,
  );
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
  return traces.map(cannotJoin).find(Boolean);
}

/** For a group that does not exist or has no members. */
export async function explainAbsence(
  client: ClusterClient,
  id: string,
  description: GroupDescription | undefined,
  connections: Connections,
): Promise<Finding> {
  const ofGroup = connections.all.filter((one) => one.group === id && isRecent(one));
  // Only the latest attempt counts: somebody may have corrected the client since the others.
  const newestMs = Math.min(...ofGroup.map(({ ageMs }) => ageMs));
  const attempts = ofGroup.filter((one) => (one.closedAgoMs ?? 0) <= newestMs);
  for (const own of attempts) {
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
  const state =
    description === undefined
      ? say`There is no group ${the.code(id)}`
      : say`The group ${the.group(id)} has no members`;
  const cause = description === undefined ? 'no-group' : 'no-members';
  const allowed = attempts.find(({ isAllowedNow }) => isAllowedNow);
  if (allowed !== undefined) {
    const who = say`the client ${the.client(allowed.clientId)}`;
    return found(cause, true, say`${state}, but the ACLs now allow ${who} to join: restart it.`);
  }
  const hasJoined = attempts.some(({ memberId }) => memberId !== null);
  const waiting = attempts.find((one) => !hasJoined && (isOpen(one) || description === undefined));
  if (waiting !== undefined) {
    const who = say`the client ${the.client(waiting.clientId)} has found its coordinator but has not
      joined`;
    return found(
      cause,
      true,
      say`${state}, and ${who}: if it is a consumer, check that it subscribes to a name or pattern
        that matches a topic, and that it polls.`,
    );
  }
  if (description === undefined) {
    const meant = (await listGroupsUnsorted(client)).find(({ group }) => isTypo(id, group));
    if (meant !== undefined) {
      const remedy = say`check the group id here and in the consumer`;
      return found(cause, true, say`${state}, but there is ${the.group(meant.group)}: ${remedy}.`);
    }
  }
  // A client that fails before it looks for its coordinator has never named its group.
  const nameless = connections.all.filter((one) => one.group === null && isRecent(one));
  const other =
    attempts.length === 0
      ? ((await refusal(client, nameless)) ?? failedLogin(connections))
      : undefined;
  if (other !== undefined) {
    // Each of these sentences starts with the words "The client".
    const parts = say`${state}, possibly because the client ${other.parts.slice(1)}`;
    return { ...other, parts };
  }
  const unknown = connections.gap
    ? ` (whether one was refused is unknown: ${connections.gap})`
    : '';
  return found(
    cause,
    description === undefined,
    say`${state}: start a consumer with this group id, or check the address, login and log of the
      one that should be running${unknown}.`,
  );
}
