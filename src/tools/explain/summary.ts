/** Chooses the explanations that a test helper adds to its error when a wait times out. */
import type { PlainExplanation } from './explain';
import type { Cause } from './finding';

/** These causes only name an unremarkable state, which would not help to find the mistake. */
const UNREMARKABLE_CAUSES: readonly Cause[] = [
  'self-assigned',
  'empty-topic',
  'all-consumed',
  'unknown',
];

/**
 * Returns all sentences of at most `maxExplanations` explanations. Problems come first, then groups
 * with uncommitted records, and then other findings.
 */
export function summarizeExplanations(
  explanations: readonly PlainExplanation[],
  maxExplanations: number,
): string[] {
  // The set keeps each explanation at the position of its first match.
  const rankedExplanations = new Set([
    ...explanations.filter(({ isProblem }) => isProblem),
    ...explanations.filter(hasBacklog),
    ...explanations.filter(({ cause }) => !UNREMARKABLE_CAUSES.includes(cause)),
  ]);
  const findings = [...rankedExplanations].slice(0, maxExplanations).flatMap(listFindings);
  return findings.map(({ sentence }) => sentence);
}

function hasBacklog(explanation: PlainExplanation): boolean {
  return listFindings(explanation).some(
    ({ cause }) => cause === 'backlog' || cause === 'full-window',
  );
}

function listFindings(explanation: PlainExplanation) {
  return [explanation, ...explanation.others];
}
