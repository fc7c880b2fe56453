/** The endpoints that explain why a consumer gets no records. `tools/explain` finds the causes. */

import { type Explanation, explainAll, explainGroup } from '../explain/explain';
import { readString } from './arguments';
import type { ConsoleContext } from './context';
import { defineRead } from './endpoint';

export interface Problems {
  readonly problems: readonly Explanation[];
  /** How many groups were left out, because there are too many or a broker has failed. */
  readonly unchecked: number;
}

/** The time to reuse a result is the duration of its search times this, within the limits below. */
const REUSE_FACTOR = 4;
const MIN_REUSE_MS = 2_000;
const MAX_REUSE_MS = 30_000;

/** Each console has one search, which its first request for problems creates. */
const searches = new WeakMap<ConsoleContext, ProblemSearch>();

/** Labels for the causes that the list of groups cannot derive from offsets. */
const LABELS: Partial<Record<Explanation['cause'], string>> = {
  'missing-acl': 'missing ACL',
  'starts-at-latest': 'skipped records',
  'full-window': 'blocked by a record',
  'only-aborted': 'only aborted',
  throttled: 'throttled',
  'rejected-records': 'records rejected',
  'under-min-isr': 'too few replicas',
  'different-subscriptions': 'shared group id',
  'duplicate-instance-id': 'shared instance id',
  'poll-interval': 'polls too late',
  stuck: 'stuck at a record',
};

/** Explains why `group` gets no records. */
export const explanation = defineRead('/groups/explanation', ({ client }, { query }) =>
  explainGroup(client, readString(query, 'group')),
);

/** Lists the problems of all groups, from a running or recent search if there is one. */
export const problems = defineRead('/groups/problems', (context): Promise<Problems> => {
  const search = searches.get(context) ?? new ProblemSearch(context);
  searches.set(context, search);
  return search.runOrReuse();
});

/** Searches all groups for problems. That is expensive, so all tabs of a console share a result. */
class ProblemSearch {
  #result: Promise<Problems> | undefined;
  /** The monotonic time until which `#result` is reused. Infinity while the search runs. */
  #expiresAtMs = Infinity;
  #latestProblems: readonly Explanation[] = [];

  constructor(private readonly context: ConsoleContext) {}

  /** The problems that the latest successful run found. */
  get latestProblems(): readonly Explanation[] {
    return this.#latestProblems;
  }

  /** A failure is reused like a result, so that polling does not add load to a failing cluster. */
  runOrReuse(): Promise<Problems> {
    const hasExpired = this.context.platform.clock.monotonicMs() >= this.#expiresAtMs;
    if (this.#result === undefined || hasExpired) this.#result = this.#run();
    return this.#result;
  }

  async #run(): Promise<Problems> {
    const { clock } = this.context.platform;
    const startMs = clock.monotonicMs();
    this.#expiresAtMs = Infinity;
    try {
      const { explanations, unchecked } = await explainAll(this.context.client);
      this.#latestProblems = explanations.filter(({ isProblem }) => isProblem);
      return { problems: this.#latestProblems, unchecked };
    } finally {
      const endMs = clock.monotonicMs();
      const reuseMs = REUSE_FACTOR * (endMs - startMs);
      this.#expiresAtMs = endMs + Math.min(Math.max(reuseMs, MIN_REUSE_MS), MAX_REUSE_MS);
    }
  }
}

/**
 * Returns a short label for the problem that the latest search found in a group. Returns undefined
 * if the search found no problem, or if the cause has no label.
 */
export function findProblemLabel(context: ConsoleContext, group: string): string | undefined {
  const problem = searches.get(context)?.latestProblems.find((entry) => entry.group === group);
  return problem === undefined ? undefined : LABELS[problem.cause];
}

export const EXPLAIN_ENDPOINTS = [explanation, problems];
