/**
 * Answers "Why does this consumer get nothing?" for the console, `ottla groups explain` and the
 * timeouts of the test helpers. It collects the facts about a group, runs the checks on them, and
 * renders their findings. A check names a cause only if the facts prove it.
 */
import { toHostKey } from '../../base/addresses';
import { OFFSETS_TOPIC } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { CONSUMER_PROTOCOL_TYPE } from '../../protocol/consumer-protocol';
import { ApiError, Errors } from '../../protocol/errors';
import { type ClusterClient, catchRequestError, isRequestError } from '../admin/cluster-client';
import { findGroup, type GroupDescription, listGroupsUnsorted } from '../admin/groups';
import { runChecks } from './checks';
import { listGroupsWithFailures } from './client-errors';
import { collectClientFacts } from './client-facts';
import { explainClientsWithoutGroup } from './clients-without-group';
import { collectFacts, hasGroupChanged } from './facts';
import type { Finding } from './finding';
import { explainIdleGroup } from './idle-groups';
import { listObservations } from './observations';
import { explainRejectedBatches } from './producers';
import { formatCode, formatGroup, formatTopic, msg, preferOptions, render } from './sentence';

interface Diagnosis extends Omit<Finding, 'parts'> {
  /** The evidence and the remedy, as one line without control characters. */
  readonly sentence: string;
}

/**
 * The answer about one group or client. The inherited fields hold the most important finding, or
 * the state of the group if there is no finding.
 */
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

interface ClusterExplanation {
  readonly explanations: Explanation[];
  /** How many groups were left out, because there are too many or a request has failed. */
  readonly unchecked: number;
}

/** How many groups `explainAll` checks. */
const MAX_GROUPS = 50;
/** How many distinct findings about clients without a group `explainAll` reports. */
const MAX_CLIENT_FINDINGS = 5;
/** Retries are limited, because a group whose members keep changing still needs an explanation. */
const MAX_RETRIES = 3;

/** The members of other protocols, such as Connect, have assignments that only they can read. */
const EXPLAINED_PROTOCOLS = [CONSUMER_PROTOCOL_TYPE, 'share', 'streams'];

/**
 * Explains a group, even one that does not exist. It changes nothing in the cluster. Rejects with a
 * ChannelError or an ApiError if a broker does not respond, or rejects a request that the
 * explanation needs.
 */
export function explainGroup(client: ClusterClient, group: string): Promise<Explanation> {
  return explainWithRetries(client, group, MAX_RETRIES);
}

/** Starts over if it finds a problem in a group that changed while its facts were collected. */
async function explainWithRetries(
  client: ClusterClient,
  group: string,
  retriesLeft: number,
): Promise<Explanation> {
  const result = await catchRequestError(() => findGroup(client, group));
  if (result instanceof ApiError && result.code === Errors.COORDINATOR_NOT_AVAILABLE) {
    return explainMissingCoordinator(group);
  }
  if (isRequestError(result)) throw result;

  const description = result ?? createDeadGroup(group);
  const hasMembers = description.members.length > 0;
  if (hasMembers && !EXPLAINED_PROTOCOLS.includes(description.protocol)) {
    return explainOtherProtocol(description);
  }

  const facts = await collectFacts(client, description);
  const [mainFinding, ...otherFindings] = await runChecks(facts);
  const hasProblem = mainFinding?.isProblem === true;
  if (hasProblem && retriesLeft > 0) {
    // If this request fails, the finding stands.
    const hasChanged = await catchRequestError(() => hasGroupChanged(facts));
    if (hasChanged === true) return explainWithRetries(client, group, retriesLeft - 1);
  }
  // Without offsets, the absence of a problem means nothing.
  if (!hasProblem && hasMembers && facts.offsetsError !== undefined) throw facts.offsetsError;

  return {
    group,
    ...addSentence(mainFinding ?? (await explainIdleGroup(facts))),
    others: otherFindings.map(addSentence),
    facts: listObservations(facts).map(render),
  };
}

/** Creates the description of a group that does not exist, which Kafka calls `Dead`. */
function createDeadGroup(group: string): GroupDescription {
  return {
    group,
    type: 'classic',
    protocol: '',
    state: 'Dead',
    assignor: '',
    members: [],
    lastRebalance: null,
  };
}

function explainMissingCoordinator(group: string): Explanation {
  const parts = msg`The group ${formatGroup(group)} has no coordinator: start the brokers that host
    its partition of ${formatTopic(OFFSETS_TOPIC)}.`;
  return toExplanation(group, { cause: 'no-coordinator', isProblem: true, parts });
}

function explainOtherProtocol({ group, protocol }: GroupDescription): Explanation {
  const parts = msg`The group ${formatGroup(group)} uses the protocol ${formatCode(protocol)}, and
    only consumer groups can be checked: see the logs of its members.`;
  return toExplanation(group, { cause: 'unknown', isProblem: false, parts });
}

/**
 * Explains the groups that have consumers or a problem, and the failing clients without a group.
 * It explains `expectedGroups` even if they do not exist, and they come first if there are more
 * than `MAX_GROUPS`. Findings about clients beyond `MAX_CLIENT_FINDINGS` are dropped.
 */
export async function explainAll(
  client: ClusterClient,
  expectedGroups: readonly string[] = [],
): Promise<ClusterExplanation> {
  const clientFacts = await collectClientFacts(client, { group: null, topics: [] });
  const activeGroups = await listActiveGroups(client);
  const failingGroups = listGroupsWithFailures(clientFacts);
  const alwaysReportedGroups = new Set([...expectedGroups, ...failingGroups, ...activeGroups]);
  const groups = [...new Set([...alwaysReportedGroups, ...clientFacts.usedGroups])];

  const explanations: Explanation[] = [];
  let checkedCount = 0;
  for (const group of groups.slice(0, MAX_GROUPS)) {
    await nextTurn(client.platform.clock);
    const explanation = await catchRequestError(() => explainGroup(client, group));
    if (isRequestError(explanation)) continue;
    checkedCount += 1;
    if (alwaysReportedGroups.has(group) || !hasEndedNormally(explanation)) {
      explanations.push(explanation);
    }
  }

  const clientFindings = [
    ...(await explainClientsWithoutGroup(clientFacts)),
    ...explainRejectedBatches(clientFacts).filter(({ isProblem }) => isProblem),
  ];
  const maxExplanations = explanations.length + MAX_CLIENT_FINDINGS;
  for (const finding of clientFindings) {
    if (explanations.length === maxExplanations) break;
    if (!isAlreadyReported(finding, explanations)) explanations.push(toExplanation(null, finding));
  }
  return { explanations, unchecked: groups.length - checkedCount };
}

async function listActiveGroups(client: ClusterClient): Promise<string[]> {
  const groups = await listGroupsUnsorted(client);
  return groups
    .filter(({ protocol, state }) => EXPLAINED_PROTOCOLS.includes(protocol) && state !== 'Empty')
    .map(({ group }) => group)
    .sort();
}

/** Whether a group that was once in use is now deleted or empty, without a sign of failure. */
function hasEndedNormally({ cause, isProblem }: Finding): boolean {
  return cause === 'no-group' || (cause === 'no-members' && !isProblem);
}

/** Whether a sentence about a group, or about another connection, has the same cause and names. */
function isAlreadyReported(finding: Finding, explanations: readonly Explanation[]): boolean {
  const names = listNamesExceptClients(finding);
  return explanations
    .flatMap((explanation) => [explanation, ...explanation.others])
    .filter(({ cause }) => cause === finding.cause)
    .map(listNamesExceptClients)
    .some((reportedNames) => names.every((name) => reportedNames.includes(name)));
}

/** A name of the kind `code` can be the address of a client. */
function listNamesExceptClients({ parts }: Finding): string[] {
  return parts
    .filter((part) => typeof part !== 'string')
    .filter(({ kind }) => kind !== 'client')
    .map(({ kind, name }) => (kind === 'code' ? toHostKey(name) : name));
}

function toExplanation(group: string | null, finding: Finding): Explanation {
  return { group, ...addSentence(finding), others: [], facts: [] };
}

function addSentence(finding: Finding): Diagnosis & Finding {
  return { ...finding, sentence: render(finding.parts) };
}

/** Removes the parts of all sentences, which only the console needs. */
export function toPlainExplanation(explanation: Explanation): PlainExplanation {
  const { parts: _, others, ...fields } = explanation;
  return { ...fields, others: others.map(({ parts: _, ...diagnosis }) => diagnosis) };
}

/** Like `toPlainExplanation`, but its advice names the options of a test broker. */
export function toTestExplanation(explanation: Explanation): PlainExplanation {
  const reword = (finding: Finding) =>
    addSentence({ ...finding, parts: preferOptions(finding.parts) });
  const others = explanation.others.map(reword);
  return toPlainExplanation({ ...explanation, ...reword(explanation), others });
}

/** Formats an explanation for a terminal. By default, a proven problem comes without the facts. */
export function formatExplanation(
  explanation: PlainExplanation,
  { includeFacts = !explanation.isProblem } = {},
): string[] {
  const sentences = [explanation, ...explanation.others].map(({ sentence }) => sentence);
  if (!includeFacts) return sentences;
  return [...sentences, ...explanation.facts.map((fact) => `  ${fact}`)];
}
