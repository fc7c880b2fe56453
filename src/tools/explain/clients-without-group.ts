/**
 * Explains clients that failed before they named a group. Such a client may be the missing consumer
 * or its producer, but it may just as well be a health check.
 */
import type { Failure } from '../observer/reports/evidence';
import {
  describeFailure,
  explainUnreachableAddress,
  isAwaitingTopic,
  isPersistent,
} from './client-errors';
import type { ClientFacts } from './client-facts';
import { getLastSeenAgoMs } from './connections';
import type { Cause, Finding } from './finding';
import { explainMissingAccess, isMissingAccess } from './missing-access';
import {
  formatClient,
  formatCode,
  formatDetail,
  joinSentences,
  msg,
  type Phrase,
} from './sentence';

/** After this time, a failed client is unlikely to be the one that somebody is waiting for. */
const MAX_FAILURE_AGE_MS = 2 * 60_000;
/** Explaining a missing ACL or topic takes requests, so further connections are left out. */
const MAX_TRACES_WITHOUT_ACCESS = 5;
const MAX_HINTS = 2;

type Rejection = ClientFacts['rejections'][number];

interface FailureFilter {
  /** Includes clients that may only have wanted to look up brokers, as health checks do. */
  readonly includeBrokerLookups?: boolean;
  /** Leaves out failures that are at least this old. It is capped at `MAX_FAILURE_AGE_MS`. */
  readonly maxAgeMs?: number;
}

/** Explains the recent failures of clients that have named no group. */
export async function explainClientsWithoutGroup(
  facts: ClientFacts,
  { includeBrokerLookups = false, maxAgeMs = Infinity }: FailureFilter = {},
): Promise<Finding[]> {
  const isRecentEnough = (agoMs: number) => agoMs < Math.min(maxAgeMs, MAX_FAILURE_AGE_MS);

  const tracesWithoutAccess = facts.connections.traces
    .filter((trace) => trace.consumerGroup === null && isRecentEnough(getLastSeenAgoMs(trace)))
    .filter(isMissingAccess)
    .slice(0, MAX_TRACES_WITHOUT_ACCESS);
  const accessFindings = await Promise.all(
    tracesWithoutAccess.map((trace) => explainMissingAccess(facts.client, [trace])),
  );
  const addressFinding = explainUnreachableAddress(
    facts,
    (address) =>
      address.group === null &&
      isRecentEnough(address.lastAgoMs) &&
      (includeBrokerLookups || isAwaitingTopic(address)),
  );
  const rejections = facts.rejections.filter(({ lastAgoMs }) => isRecentEnough(lastAgoMs));
  const failures = facts.failures
    .filter(
      ({ group, topic, lastAgoMs }) =>
        group === null && topic === null && isRecentEnough(lastAgoMs),
    )
    .filter(isPersistent);

  const findings = [
    ...accessFindings,
    addressFinding,
    ...rejections.map(explainRejection),
    ...failures.map(explainFailure),
  ];
  return findings.filter((finding) => finding !== undefined);
}

/**
 * Turns the result of `explainClientsWithoutGroup` into sentences that can follow the state of a
 * group, with one finding for each of the first few causes. They are only hints, because nothing
 * links them to the group. Returns undefined if there are no findings.
 */
export function formatHints(findings: readonly Finding[]): Phrase | undefined {
  if (findings.length === 0) return undefined;

  const hintsByCause = new Map<Cause, Phrase>();
  for (const { cause, parts } of findings) {
    if (!hintsByCause.has(cause)) hintsByCause.set(cause, parts);
  }
  const hints = [...hintsByCause.values()].slice(0, MAX_HINTS);
  const caveat = msg`The following may be unrelated, because the client named no group.`;
  return joinSentences(caveat, ...hints);
}

function explainRejection({ kind, clientId, host, reason, fix }: Rejection): Finding {
  const client =
    clientId === ''
      ? msg`The client at ${formatCode(host)}`
      : msg`The client ${formatClient(clientId)} at ${formatCode(host)}`;

  if (kind === 'login') {
    const remedy = fix ?? 'check its user name, password, and SASL and TLS settings';
    const parts = msg`${client} failed to authenticate${formatDetail(reason)}: ${remedy}.`;
    return { cause: 'failed-login', isProblem: true, parts };
  }
  // After the handshake, the reason can be anything, such as a fault that a test has injected.
  const remedy = fix ?? (kind === 'handshake' ? 'check its SASL and TLS settings' : undefined);
  const advice = remedy === undefined ? '' : `: ${remedy}`;
  const parts = msg`${client} was disconnected${formatDetail(reason)}${advice}.`;
  return { cause: 'failed-connection', isProblem: true, parts };
}

function explainFailure(failure: Failure): Finding {
  const parts = msg`The client ${formatClient(failure.clientId)} was rejected.
    ${describeFailure(failure)}`;
  return { cause: 'failed-requests', isProblem: true, parts };
}
