/**
 * Decides which checks apply to a group, and in which order. The order matters, because one cause
 * often shows the symptoms of another: a member that polls too late also causes rebalances.
 */
import {
  checkDifferentSubscriptions,
  checkIdleMembers,
  checkMissingSubscription,
  checkOfflinePartition,
  checkUnassignedPartition,
} from './assignment';
import {
  checkJoinFailures,
  checkLeftWithoutCommit,
  checkManualAssignment,
  checkMissingPartition,
  explainMissingMembers,
} from './empty-groups';
import type { Facts } from './facts';
import type { CheckResult, Finding } from './finding';
import {
  checkDuplicateInstanceId,
  checkFailedRequests,
  checkInjectedFault,
  checkRejectedMember,
} from './member-errors';
import {
  checkDisconnectedMember,
  checkPollInterval,
  checkRebalance,
  checkSessionTimeout,
} from './membership';
import {
  checkFetchMinBytes,
  checkOnlyAbortedRecords,
  checkOpenTransaction,
  checkOutOfRange,
  checkStartAtLatest,
  checkThrottling,
} from './positions';
import {
  checkDeletedRecords,
  checkFailingProducer,
  checkRejectedRecords,
  checkReplication,
} from './producers';
import { checkBacklog, checkRepeatedRecord } from './progress';

type Check<Input = Facts> = (
  facts: Input,
) => CheckResult | undefined | Promise<CheckResult | undefined>;

// Few groups are of these types, so their checks load on first use.
const loadShareChecks = (): typeof import('./share-groups') => require('./share-groups');
const loadStreamsChecks = (): typeof import('./streams-groups') => require('./streams-groups');

const checkProducers = combineUntilProblem(
  checkRejectedRecords,
  checkDeletedRecords,
  checkFailingProducer,
);

// Each entry of these lists can contribute one finding. The most important entry comes first.
const CHECKS_WITH_MEMBERS: readonly Check[] = [
  checkDuplicateInstanceId,
  combineUntilProblem(checkDifferentSubscriptions, checkIdleMembers),
  combineUntilProblem(
    checkStreamsGroup,
    checkRejectedMember,
    checkInjectedFault,
    checkOfflinePartition,
    checkPollInterval,
    checkSessionTimeout,
    checkFailedRequests,
    checkDisconnectedMember,
    checkRebalance,
    checkMissingSubscription,
    checkMemberPositions,
  ),
  checkReplication,
  checkProducers,
];
const CHECKS_WITHOUT_MEMBERS: readonly Check[] = [
  combineUntilProblem(
    checkJoinFailures,
    checkDuplicateInstanceId,
    checkPollInterval,
    checkSessionTimeout,
    checkFailedRequests,
    checkStreamsGroup,
    checkRepeatedRecord,
    checkLeftWithoutCommit,
    checkMissingPartition,
    explainMissingMembers,
  ),
];
const CHECKS_WITH_MANUAL_ASSIGNMENT: readonly Check[] = [
  checkOfflinePartition,
  checkMissingPartition,
  checkManualPositions,
  checkReplication,
  checkProducers,
];

/** Returns the findings about a group, with the most important one first. */
export async function runChecks(facts: Facts): Promise<Finding[]> {
  const findings = await findCauses(facts);
  if (!findings.some(suppressesBacklog)) {
    const backlog = await checkBacklogByGroupType(facts);
    // A finding such as `stuck` has already named the waiting record of its partition.
    const isNamed = findings.some(({ partitionName }) => partitionName === backlog?.partitionName);
    if (backlog !== undefined && !isNamed) findings.push(backlog);
  }
  return findings
    .sort((a, b) => rankFinding(a) - rankFinding(b))
    .map(({ partitionName: _, ...finding }) => finding);
}

async function findCauses(facts: Facts): Promise<CheckResult[]> {
  if (facts.description.members.length > 0) return collectFindings(CHECKS_WITH_MEMBERS, facts);

  const manualAssignment = checkManualAssignment(facts);
  if (manualAssignment === undefined) return collectFindings(CHECKS_WITHOUT_MEMBERS, facts);

  const findings = await collectFindings(CHECKS_WITH_MANUAL_ASSIGNMENT, facts);
  return findings.length > 0 ? findings : [manualAssignment];
}

async function collectFindings(checks: readonly Check[], facts: Facts): Promise<CheckResult[]> {
  const findings: CheckResult[] = [];
  for (const check of checks) {
    const finding = await check(facts);
    if (finding !== undefined) findings.push(finding);
  }
  return findings;
}

/**
 * Combines checks into one that returns their first problem, or else their first finding. It stops
 * at a problem, because the later checks would only report its symptoms.
 */
function combineUntilProblem<Input>(...checks: Check<Input>[]): Check<Input> {
  return async (facts) => {
    let firstFinding: Finding | undefined;
    for (const check of checks) {
      const finding = await check(facts);
      if (finding?.isProblem) return finding;
      firstFinding ??= finding;
    }
    return firstFinding;
  };
}

async function checkStreamsGroup(facts: Facts): Promise<Finding | undefined> {
  if (facts.description.type !== 'streams') return undefined;
  return loadStreamsChecks().checkTopology(facts);
}

async function checkMemberPositions(facts: Facts): Promise<Finding | undefined> {
  const { type, state } = facts.description;
  // Positions are meaningful only while the assignment is stable.
  if (state !== 'Stable' || facts.offsetsError !== undefined) return undefined;

  if (type === 'share') {
    const { SHARE_CHECKS, collectShareFacts } = loadShareChecks();
    const checkShareGroup = combineUntilProblem(...SHARE_CHECKS);
    return checkShareGroup(await collectShareFacts(facts));
  }
  const checkConsumerGroup = combineUntilProblem(
    checkOutOfRange,
    checkThrottling,
    checkOpenTransaction,
    checkStartAtLatest,
    checkFetchMinBytes,
    checkRepeatedRecord,
    checkUnassignedPartition,
    checkOnlyAbortedRecords,
  );
  return checkConsumerGroup(facts);
}

/** A consumer that uses `assign()` may seek and commit as it likes, so fewer checks apply. */
async function checkManualPositions(facts: Facts): Promise<Finding | undefined> {
  const checkPositions = combineUntilProblem(
    checkOutOfRange,
    checkThrottling,
    checkOpenTransaction,
    checkStartAtLatest,
    checkOnlyAbortedRecords,
  );
  const partitions = facts.partitions.filter(({ fetch }) => fetch !== undefined);
  return checkPositions({ ...facts, partitions });
}

function checkBacklogByGroupType(facts: Facts): Promise<CheckResult | undefined> {
  if (facts.description.type === 'share') return loadShareChecks().checkShareBacklog(facts);
  return checkBacklog(facts);
}

/**
 * Whether the backlog must not be checked after this finding. The backlog names the oldest
 * uncommitted record, which `no-members` already does. An injected fault could delay the Fetch that
 * reads the record's key.
 */
function suppressesBacklog({ cause, isProblem }: Finding): boolean {
  return isProblem && (cause === 'no-members' || cause === 'injected-fault');
}

/** Problems come first. Idle members come last, because they can be intended as standbys. */
function rankFinding({ isProblem, cause }: Finding): number {
  if (isProblem) return 0;
  return cause === 'idle-members' ? 2 : 1;
}
