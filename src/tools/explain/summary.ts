/** Chooses the explanations that the error of a wait shows. */
import type { PlainExplanation } from './explain';
import type { Cause } from './sentence';

const NOT_SHOWN: readonly Cause[] = ['self-assigned', 'empty-topic', 'all-consumed', 'unknown'];

const findingsOf = (main: PlainExplanation) => [main, ...main.others];

/** The sentences about at most `count` groups. Problems come first, then uncommitted records. */
export function summarize(all: readonly PlainExplanation[], count: number): string[] {
  const ordered = new Set([
    ...all.filter(({ isProblem }) => isProblem),
    ...all.filter((main) => findingsOf(main).some(({ cause }) => cause === 'backlog')),
    ...all.filter(({ cause }) => !NOT_SHOWN.includes(cause)),
  ]);
  const findings = [...ordered].slice(0, count).flatMap(findingsOf);
  return findings.map(({ sentence }) => sentence);
}
