/**
 * Why does this consumer get nothing? The console, `ottla groups explain` and the timeouts of the
 * test helpers all get their diagnosis here. A check names a cause only if the facts prove it.
 */
import { OFFSETS_TOPIC } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { CONSUMER_PROTOCOL_TYPE } from '../../protocol/consumer-protocol';
import { Errors } from '../../protocol/errors';
import { type ClusterClient, isRequestError, orError } from '../admin/cluster-client';
import { findGroup, type GroupDescription, listGroupsUnsorted } from '../admin/groups';
import * as errors from './client-errors';
import { leftWithoutCommit, manualAssignment, missingPartition, noMembers } from './empty-groups';
import { collectClientFacts, collectFacts, type Facts, isOutdated } from './facts';
import * as members from './members';
import { describeState, observations } from './observations';
import * as positions from './positions';
import * as producers from './producers';
import * as progress from './progress';
import * as fmt from './sentence';
import { type Finding, msg, newFinding } from './sentence';

interface Diagnosis extends Omit<Finding, 'parts'> {
  /** The evidence and the remedy, as one line without control characters. */
  readonly sentence: string;
}

/** Its own fields describe the most important finding, or else the state of the group. */
export interface PlainExplanation extends Diagnosis {
  /** Null for a client that has failed before it named a group. */
  readonly group: string | null;
  /** Further findings that the facts prove. */
  readonly others: readonly Diagnosis[];
  /** What was seen, and what could not be checked, as sentences. */
  readonly facts: readonly string[];
}

/** Includes the parts of its sentences, which the console turns into links. */
export interface Explanation extends PlainExplanation, Finding {
  readonly others: readonly (Diagnosis & Finding)[];
}

export const withoutParts = ({ parts, others, ...rest }: Explanation): PlainExplanation => ({
  ...rest,
  others: others.map(({ parts: _, ...other }) => other),
});

/** For a terminal. The facts are left out if a problem is proven, unless `hasFacts`. */
export const formatLines = (main: PlainExplanation, hasFacts = !main.isProblem): string[] => [
  ...[main, ...main.others].map(({ sentence }) => sentence),
  ...(hasFacts ? main.facts.map((fact) => `  ${fact}`) : []),
];

/** How many groups, and how many clients without one, `explainAll` checks. */
const MAX_GROUPS = 50;
const MAX_CLIENTS = 5;
/** A group whose members change all the time still needs an explanation. */
const MAX_RETRIES = 3;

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
    let firstFinding: Finding | undefined;
    for (const check of checks) {
      const finding = await check(facts);
      if (finding?.isProblem) return finding;
      firstFinding ??= finding;
    }
    return firstFinding;
  };

const checkTopology: Check = (facts) =>
  facts.description.type === 'streams' ? streamsGroups().explainTopology(facts) : undefined;

const POSITION_CHECKS = chain(
  positions.outOfRange,
  positions.throttled,
  positions.openTransaction,
  positions.startsAtLatest,
  positions.waitsForMinBytes,
  progress.repeats,
  members.unassigned,
  positions.onlyAbortedRecords,
);

/** Positions are meaningful only while the assignment is stable. */
const checkPositions: Check = async (facts) => {
  const { type, state } = facts.description;
  if (state !== 'Stable' || facts.error !== undefined) return undefined;
  if (type !== 'share') return POSITION_CHECKS(facts);
  return chain(...shareGroups().CHECKS)(await shareGroups().collectShareFacts(facts));
};

const checkBacklog: Check = (facts) =>
  facts.description.type === 'share' ? shareGroups().shareBacklog(facts) : progress.backlog(facts);

/** `no-members` already names the record, and a fault could delay the Fetch for its key. */
const replacesBacklog = ({ cause, isProblem }: Finding): boolean =>
  isProblem && (cause === 'no-members' || cause === 'injected-fault');

/** Several of these checks can have a finding at once. The most important comes first. */
const WITH_MEMBERS = [
  members.duplicateInstanceId,
  chain(members.differentSubscriptions, members.idleMembers),
  chain(
    checkTopology,
    members.rejectedMember,
    members.fault,
    members.offlinePartition,
    members.pollInterval,
    members.sessionTimeout,
    members.failedRequests,
    members.disconnectedMember,
    members.rebalance,
    members.noSubscription,
    checkPositions,
  ),
  producers.notReplicated,
  chain(...producers.CHECKS),
];
const WITHOUT_MEMBERS = [
  chain(
    errors.explainJoinFailures,
    members.duplicateInstanceId,
    members.pollInterval,
    members.sessionTimeout,
    members.failedRequests,
    checkTopology,
    progress.repeats,
    leftWithoutCommit,
    missingPartition,
    noMembers,
  ),
];
/** Such a consumer may seek and commit as it likes, so its progress proves nothing. */
const MANUAL_POSITION_CHECKS = chain(
  positions.outOfRange,
  positions.throttled,
  positions.openTransaction,
  positions.startsAtLatest,
  positions.onlyAbortedRecords,
);
const MANUAL_ASSIGNMENT: Check[] = [
  members.offlinePartition,
  missingPartition,
  (facts) => MANUAL_POSITION_CHECKS({ ...facts, all: facts.all.filter(({ read }) => read) }),
  producers.notReplicated,
  chain(...producers.CHECKS),
];

/**
 * Explains a group, even one that does not exist. It changes nothing in the cluster. Rejects with a
 * ChannelError or an ApiError if a broker does not respond, or rejects the request to describe the
 * group.
 */
export const explainGroup = (client: ClusterClient, group: string): Promise<Explanation> =>
  explainWithRetries(client, group, MAX_RETRIES);

async function explainWithRetries(
  client: ClusterClient,
  group: string,
  retries: number,
): Promise<Explanation> {
  const description = (await orError(() => findGroup(client, group))) ?? missingGroup(group);
  if (isRequestError(description)) {
    const isOffline =
      'code' in description && description.code === Errors.COORDINATOR_NOT_AVAILABLE;
    if (!isOffline) throw description;
    const parts = msg`The group ${fmt.group(group)} has no coordinator: start the brokers that host
      its partition of ${fmt.topic(OFFSETS_TOPIC)}.`;
    return explanation(group, newFinding('no-coordinator', true, parts));
  }
  const hasMembers = description.members.length > 0;
  if (hasMembers && !EXPLAINED_PROTOCOLS.includes(description.protocol)) {
    const parts = msg`The group ${fmt.group(group)} uses the protocol
      ${fmt.code(description.protocol)}, and only consumer groups can be checked: see the logs of
      its members.`;
    return explanation(group, newFinding('unknown', false, parts));
  }
  const facts = await collectFacts(client, description);
  const manual = hasMembers ? undefined : manualAssignment(facts);
  const findings: Finding[] = [];
  for (const check of hasMembers ? WITH_MEMBERS : manual ? MANUAL_ASSIGNMENT : WITHOUT_MEMBERS) {
    const finding = await check(facts);
    if (finding !== undefined) findings.push(finding);
  }
  if (manual !== undefined && findings.length === 0) findings.push(manual);
  const backlog = findings.some(replacesBacklog) ? undefined : await checkBacklog(facts);
  if (backlog !== undefined) findings.push(backlog);
  const [first, ...others] = findings.sort((a, b) => rank(a) - rank(b));
  if (first?.isProblem && retries > 0 && (await orError(() => isOutdated(facts))) === true) {
    return explainWithRetries(client, group, retries - 1);
  }
  if (facts.error !== undefined && hasMembers && !first?.isProblem) throw facts.error;
  const main = first ?? (await describeState(facts));
  return explanation(group, main, others, observations(facts).map(fmt.render));
}

/** Members without partitions can be standbys, so every other finding is more important. */
const rank = ({ isProblem, cause }: Finding): number =>
  isProblem ? 0 : cause === 'idle-members' ? 2 : 1;

/**
 * Explains the groups that have consumers or a problem, and the failing clients without a group.
 * `unchecked` counts the groups beyond the first 50, and those for which `explainGroup` has
 * rejected. `expected` are groups to explain even if they do not exist.
 */
export async function explainAll(client: ClusterClient, expected: readonly string[] = []) {
  const clients = await collectClientFacts(client, { group: null, topics: [] });
  const active = (await listGroupsUnsorted(client))
    .filter(({ protocol, state }) => EXPLAINED_PROTOCOLS.includes(protocol) && state !== 'Empty')
    .map(({ group }) => group);
  const wanted = new Set([...expected, ...errors.groupsWithFailures(clients), ...active.sort()]);
  const groups = [...new Set([...wanted, ...clients.usedGroups])];
  const checked: Explanation[] = [];
  for (const group of groups.slice(0, MAX_GROUPS)) {
    await nextTurn(client.platform.clock);
    const explained = await orError(() => explainGroup(client, group));
    if (!isRequestError(explained)) checked.push(explained);
  }
  const unchecked = groups.length - checked.length;
  const hasEnded = ({ cause, isProblem }: Finding) =>
    cause === 'no-group' || (cause === 'no-members' && !isProblem);
  const explanations = checked.filter((main) => wanted.has(main.group ?? '') || !hasEnded(main));
  const withoutGroup = [
    ...(await errors.failuresWithoutGroup(clients)),
    ...producers.rejectedBatches(clients).filter(({ isProblem }) => isProblem),
  ];
  for (const finding of withoutGroup.slice(0, MAX_CLIENTS)) {
    // The sentence about a group, or about another connection of the client, may already cover it.
    const reported = explanations.flatMap((main) => [main, ...main.others]);
    if (!reported.some((other) => covers(other, finding)))
      explanations.push(explanation(null, finding));
  }
  return { explanations, unchecked };
}

const namesIn = ({ parts }: Finding): string[] =>
  parts.flatMap((part) => (typeof part === 'string' || part.kind === 'client' ? [] : part.name));

const covers = (reported: Finding, other: Finding): boolean =>
  reported.cause === other.cause &&
  namesIn(other).every((name) => namesIn(reported).includes(name));

const diagnosis = (finding: Finding): Diagnosis & Finding => ({
  ...finding,
  sentence: fmt.render(finding.parts),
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
