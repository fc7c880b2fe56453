/**
 * Why does this consumer get nothing? The console, `ottla groups explain` and the timeouts of the
 * test helpers all get their sentence here. A guess is always worded as one.
 */
import { OFFSETS_TOPIC } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { ChannelError } from '../../client/channel';
import { CONSUMER_PROTOCOL_TYPE } from '../../protocol/consumer-protocol';
import { ApiError, Errors } from '../../protocol/errors';
import type { ClusterClient } from '../cluster-client';
import { findGroup, type GroupDescription, listGroupsUnsorted } from '../groups';
import { Connections } from './connections';
import { type GroupFacts, groupFacts, partitionFacts } from './facts';
import * as members from './members';
import * as positions from './positions';
import { explainAbsence, failedLogin, isRecent, refusal } from './refusals';
import * as the from './sentence';
import { type Finding, found, say } from './sentence';

export interface Explanation extends Finding {
  /** Null for a client that was refused before it named its group. */
  readonly group: string | null;
  /** The reason and the remedy: `parts` as one line without control characters. */
  readonly sentence: string;
}

/** How many groups, and how many clients without one, `explainAll` looks at. */
const MAX_GROUPS = 50;
const MAX_CLIENTS = 5;

/** The members of other protocols, such as Connect, have assignments that only they can read. */
const EXPLAINED_PROTOCOLS = [CONSUMER_PROTOCOL_TYPE, 'share', 'streams'];

const shareGroups = (): typeof import('./share-groups') => require('./share-groups');
const streamsGroups = (): typeof import('./streams-groups') => require('./streams-groups');

/** Without these, the rest cannot be asked or means nothing. The first that applies counts. */
const BLOCKERS = [
  members.refused,
  members.memberGone,
  members.rebalance,
  members.noSubscription,
  members.offlinePartition,
];
/** The first problem counts, or else the first that applies. */
const REASONS = [
  positions.heldByFault,
  positions.outOfRange,
  positions.throttled,
  positions.openTransaction,
  positions.startsAtLatest,
  positions.notFetching,
  positions.similarTopic,
  members.unassigned,
  members.idleMembers,
  positions.onlyAborted,
];
/** An injected fault can be the cause of these. */
const SYMPTOMS: readonly the.Cause[] = [
  'member-gone',
  'rebalance',
  'not-committed',
  'not-acknowledged',
];

/**
 * Explains a group, also one that does not exist. It changes nothing in the cluster. Rejects with a
 * ChannelError or an ApiError if a broker does not respond, or refuses to describe the group.
 */
export async function explainGroup(client: ClusterClient, group: string): Promise<Explanation> {
  return explanation(group, await findingFor(client, group));
}

/**
 * Explains the groups that have members, and the clients that were refused. `unchecked` counts the
 * groups beyond the first 50, and those for which `explainGroup` has rejected.
 */
export async function explainAll(client: ClusterClient) {
  const connections = await Connections.ask(client, { group: null, clientIds: [], topics: [] });
  const refused = connections.all.filter(isRecent);
  const active = (await listGroupsUnsorted(client))
    .filter(({ protocol, state }) => EXPLAINED_PROTOCOLS.includes(protocol) && state !== 'Empty')
    .map(({ group }) => group);
  const groups = [...new Set([...refused.flatMap(({ group }) => group ?? []), ...active.sort()])];
  const explanations: Explanation[] = [];
  for (const group of groups.slice(0, MAX_GROUPS)) {
    await nextTurn(client.platform.clock);
    try {
      explanations.push(await explainGroup(client, group));
    } catch (error) {
      if (!(error instanceof ApiError || error instanceof ChannelError)) throw error;
    }
  }
  const unchecked = groups.length - explanations.length;
  const nameless = refused.filter(({ group }) => group === null).slice(0, MAX_CLIENTS);
  const findings = await Promise.all(nameless.map((trace) => refusal(client, [trace])));
  for (const finding of [...findings, failedLogin(connections)]) {
    // The sentence about a group, or about another connection of the client, may tell the same.
    if (finding === undefined || explanations.some((one) => tells(one, finding))) continue;
    explanations.push(explanation(null, finding));
  }
  return { explanations, unchecked };
}

const namesIn = ({ parts }: Finding): string[] =>
  parts.flatMap((part) => (typeof part === 'string' || part.kind === 'client' ? [] : part.name));

const tells = (one: Finding, other: Finding): boolean =>
  one.cause === other.cause && namesIn(other).every((name) => namesIn(one).includes(name));

const explanation = (group: string | null, finding: Finding): Explanation => ({
  group,
  ...finding,
  sentence: the.textOf(finding.parts),
});

async function findingFor(client: ClusterClient, group: string): Promise<Finding> {
  let description: GroupDescription | undefined;
  try {
    description = await findGroup(client, group);
  } catch (error) {
    if (!(error instanceof ApiError && error.code === Errors.COORDINATOR_NOT_AVAILABLE))
      throw error;
    return found(
      'no-coordinator',
      true,
      say`The group ${the.group(group)} has no coordinator now: start the brokers that have its
        partition of ${the.topic(OFFSETS_TOPIC)}.`,
    );
  }
  if (description === undefined || description.members.length === 0) {
    const connections = await Connections.ask(client, { group, clientIds: [], topics: [] });
    const absence = await explainAbsence(client, group, description, connections);
    if (description?.type !== 'streams' || absence.cause !== 'no-members') return absence;
    return (await streamsGroups().explainTopology(client, description, connections)) ?? absence;
  }
  if (!EXPLAINED_PROTOCOLS.includes(description.protocol)) {
    return found(
      'unknown',
      false,
      say`The group ${the.group(group)} uses the protocol ${the.code(description.protocol)}, and
        only groups of consumers can be explained: look at the logs of its members.`,
    );
  }
  const facts = await groupFacts(client, description);
  const finding = await findingIn(facts);
  return (SYMPTOMS.includes(finding.cause) && members.fault(facts)) || finding;
}

async function findingIn(facts: GroupFacts): Promise<Finding> {
  const { client, description, connections } = facts;
  if (description.type === 'streams') {
    const finding = await streamsGroups().explainTopology(client, description, connections);
    if (finding !== undefined) return finding;
  }
  for (const check of BLOCKERS) {
    const finding = await check(facts);
    if (finding !== undefined) return finding;
  }
  if (description.type === 'share') return shareGroups().explainShareGroup(facts);
  const partitions = await partitionFacts(facts);
  let harmless: Finding | undefined;
  for (const check of REASONS) {
    const finding = await check(facts, partitions);
    if (finding?.isProblem) return finding;
    harmless ??= finding;
  }
  return harmless ?? positions.progress(facts, partitions);
}
