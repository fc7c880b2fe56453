/**
 * Why does this consumer get nothing? The console, `ottla groups explain` and the timeouts of the
 * test helpers all get their answer here. A check names a cause only if the facts prove it.
 */
import { OFFSETS_TOPIC } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { CONSUMER_PROTOCOL_TYPE } from '../../protocol/consumer-protocol';
import { Errors } from '../../protocol/errors';
import { type ClusterClient, isRequestError, orError } from '../admin/cluster-client';
import { findGroup, type GroupDescription, listGroupsUnsorted } from '../admin/groups';
import * as refusals from './client-errors';
import { absence, goneMember, lastTimedOut, missingPartition, selfAssigned } from './empty-groups';
import { clientFacts, collectFacts, type Facts } from './facts';
import * as members from './members';
import { observations, stateOf } from './observations';
import * as positions from './positions';
import * as producers from './producers';
import * as progress from './progress';
import * as the from './sentence';
import { type Finding, found, say } from './sentence';

interface Diagnosis extends Omit<Finding, 'parts'> {
  /** The evidence and the remedy, as one line without control characters. */
  readonly sentence: string;
}

/** It is itself the most important finding, or else the state that the group is in. */
export interface PlainExplanation extends Diagnosis {
  /** Null for a client that has failed before it named a group. */
  readonly group: string | null;
  /** Further findings that the facts prove. */
  readonly others: readonly Diagnosis[];
  /** What was seen, and what could not be checked, as sentences. */
  readonly facts: readonly string[];
}

/** With the parts of its sentences, of which the console makes links. */
export interface Explanation extends PlainExplanation, Finding {
  readonly others: readonly (Diagnosis & Finding)[];
}

export const withoutParts = ({ parts, others, ...rest }: Explanation): PlainExplanation => ({
  ...rest,
  others: others.map(({ parts: _, ...other }) => other),
});

/** For a terminal. The facts are left out if a problem is proven, unless `hasFacts`. */
export const linesOf = (main: PlainExplanation, hasFacts = !main.isProblem): string[] => [
  ...[main, ...main.others].map(({ sentence }) => sentence),
  ...(hasFacts ? main.facts.map((fact) => `  ${fact}`) : []),
];

/** How many groups, and how many clients without one, `explainAll` looks at. */
const MAX_GROUPS = 50;
const MAX_CLIENTS = 5;

/** The members of other protocols, such as Connect, have assignments that only they can read. */
const EXPLAINED_PROTOCOLS = [CONSUMER_PROTOCOL_TYPE, 'share', 'streams'];

const shareGroups = (): typeof import('./share-groups') => require('./share-groups');
const streamsGroups = (): typeof import('./streams-groups') => require('./streams-groups');

type Check<Known = Facts> = (facts: Known) => Finding | undefined | Promise<Finding | undefined>;

/**
 * In a chain, a later check can be a symptom of an earlier one. So it has only one result: its
 * first problem, or else its first finding.
 */
const chain =
  <Known>(...checks: Check<Known>[]): Check<Known> =>
  async (facts) => {
    let harmless: Finding | undefined;
    for (const check of checks) {
      const finding = await check(facts);
      if (finding?.isProblem) return finding;
      harmless ??= finding;
    }
    return harmless;
  };

const topology: Check = (facts) =>
  facts.description.type === 'streams' ? streamsGroups().explainTopology(facts) : undefined;

const READING = chain(
  positions.outOfRange,
  positions.throttled,
  positions.openTransaction,
  positions.startsAtLatest,
  positions.movedAhead,
  positions.waitsForBytes,
  progress.repeats,
  members.unassigned,
  progress.fallingBehind,
  progress.stalled,
  positions.onlyAborted,
);

/** Positions mean something only while each partition has its member. */
const reading: Check = async (facts) => {
  const { type, state } = facts.description;
  if (state !== 'Stable' || facts.error !== undefined) return undefined;
  if (type !== 'share') return READING(facts);
  return chain(...shareGroups().CHECKS)(await shareGroups().shareFacts(facts));
};

/** These can all hold at once. The most important comes first. */
const WITH_MEMBERS = [
  members.duplicateInstanceId,
  chain(members.differentSubscriptions, members.idleMembers),
  chain(
    topology,
    members.refused,
    members.fault,
    members.offlinePartition,
    members.unreachableLeader,
    members.pollInterval,
    members.sessionTimeout,
    members.failedRequests,
    goneMember,
    members.rebalance,
    members.noSubscription,
    reading,
    members.frequentRebalances,
  ),
  producers.notReplicated,
  chain(...producers.CHECKS),
];
const WITHOUT_MEMBERS = [
  chain(
    refusals.ofGroup,
    members.duplicateInstanceId,
    members.pollInterval,
    lastTimedOut,
    members.failedRequests,
    topology,
    progress.repeats,
    progress.leftAtCodec,
    members.frequentRebalances,
    missingPartition,
    absence,
  ),
];
/** Such a consumer may seek and commit as it likes, so its progress proves nothing. */
const ASSIGNED_READING = chain(
  positions.outOfRange,
  positions.throttled,
  positions.openTransaction,
  positions.startsAtLatest,
  positions.onlyAborted,
);
const SELF_ASSIGNED: Check[] = [
  members.offlinePartition,
  missingPartition,
  (facts) => ASSIGNED_READING({ ...facts, all: facts.all.filter(({ read }) => read) }),
  producers.notReplicated,
  chain(...producers.CHECKS),
];

/**
 * Explains a group, also one that does not exist. It changes nothing in the cluster. Rejects with a
 * ChannelError or an ApiError if a broker does not respond, or refuses to describe the group.
 */
export async function explainGroup(client: ClusterClient, group: string): Promise<Explanation> {
  const description = (await orError(() => findGroup(client, group))) ?? missingGroup(group);
  if (isRequestError(description)) {
    const isOffline =
      'code' in description && description.code === Errors.COORDINATOR_NOT_AVAILABLE;
    if (!isOffline) throw description;
    const parts = say`The group ${the.group(group)} has no coordinator now: start the brokers that
      have its partition of ${the.topic(OFFSETS_TOPIC)}.`;
    return explanation(group, found('no-coordinator', true, parts));
  }
  const hasMembers = description.members.length > 0;
  if (hasMembers && !EXPLAINED_PROTOCOLS.includes(description.protocol)) {
    const parts = say`The group ${the.group(group)} uses the protocol
      ${the.code(description.protocol)}, and only groups of consumers can be checked: look at the
      logs of its members.`;
    return explanation(group, found('unknown', false, parts));
  }
  const facts = await collectFacts(client, description);
  const assigning = hasMembers ? undefined : selfAssigned(facts);
  const findings: Finding[] = [];
  for (const check of hasMembers ? WITH_MEMBERS : assigning ? SELF_ASSIGNED : WITHOUT_MEMBERS) {
    const finding = await check(facts);
    if (finding !== undefined) findings.push(finding);
  }
  const [first, ...others] = findings.sort((a, b) => rank(a) - rank(b));
  if (facts.error !== undefined && hasMembers && !first?.isProblem) throw facts.error;
  const main = first ?? assigning ?? (await stateOf(facts));
  return explanation(group, main, others, observations(facts).map(the.textOf));
}

/** Members without partitions can be intended, so every other problem is more important. */
const rank = ({ isProblem, cause }: Finding): number =>
  isProblem ? Number(cause === 'idle-members') : 2;

/**
 * Explains the groups that have members or failing clients, and the failing clients without a
 * group. `unchecked` counts the groups beyond the first 50, and those for which `explainGroup` has
 * rejected.
 */
export async function explainAll(client: ClusterClient) {
  const clients = await clientFacts(client, { group: null, topics: [] });
  const active = (await listGroupsUnsorted(client))
    .filter(({ protocol, state }) => EXPLAINED_PROTOCOLS.includes(protocol) && state !== 'Empty')
    .map(({ group }) => group);
  const groups = [...new Set([...refusals.troubledGroups(clients), ...active.sort()])];
  const explanations: Explanation[] = [];
  for (const group of groups.slice(0, MAX_GROUPS)) {
    await nextTurn(client.platform.clock);
    const explained = await orError(() => explainGroup(client, group));
    if (!isRequestError(explained)) explanations.push(explained);
  }
  const unchecked = groups.length - explanations.length;
  const nameless = [
    ...(await refusals.strangers(clients)),
    ...producers.refusedBatches(clients).filter(({ isProblem }) => isProblem),
  ];
  for (const finding of nameless.slice(0, MAX_CLIENTS)) {
    // The sentence about a group, or about another connection of the client, may tell the same.
    const told = explanations.flatMap((main) => [main, ...main.others]);
    if (!told.some((other) => tells(other, finding))) explanations.push(explanation(null, finding));
  }
  return { explanations, unchecked };
}

const namesIn = ({ parts }: Finding): string[] =>
  parts.flatMap((part) => (typeof part === 'string' || part.kind === 'client' ? [] : part.name));

const tells = (told: Finding, other: Finding): boolean =>
  told.cause === other.cause && namesIn(other).every((name) => namesIn(told).includes(name));

const diagnosis = (finding: Finding): Diagnosis & Finding => ({
  ...finding,
  sentence: the.textOf(finding.parts),
});

const explanation = (
  group: string | null,
  main: Finding,
  others: readonly Finding[] = [],
  facts: readonly string[] = [],
): Explanation => ({ group, ...diagnosis(main), others: others.map(diagnosis), facts });

const missingGroup = (group: string): GroupDescription => ({
  group,
  type: 'classic',
  protocol: '',
  state: 'Dead',
  assignor: '',
  members: [],
  lastRebalance: null,
});
