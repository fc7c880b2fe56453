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

/** A search for problems in all groups. It is expensive, so all open tabs share it. */
interface Search {
  readonly result: Promise<Problems>;
  /** The monotonic time until which requests reuse the result. Infinity while the search runs. */
  expiresAtMs: number;
  /** The problems that the latest successful search found, which may be an earlier search. */
  latestProblems: readonly Explanation[];
}

/** A result is reused for this many times the duration of its search, within the limits below. */
const REUSE_FACTOR = 4;
const MIN_REUSE_MS = 2_000;
const MAX_REUSE_MS = 30_000;

const searches = new WeakMap<ConsoleContext, Search>();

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
  const previousSearch = searches.get(context);
  const nowMs = context.platform.clock.monotonicMs();
  if (previousSearch !== undefined && nowMs < previousSearch.expiresAtMs) {
    return previousSearch.result;
  }

  const search = startSearch(context, previousSearch?.latestProblems ?? []);
  searches.set(context, search);
  return search.result;
});

function startSearch(context: ConsoleContext, latestProblems: readonly Explanation[]): Search {
  const { clock } = context.platform;
  const startMs = clock.monotonicMs();
  const result = explainAll(context.client)
    .then(({ explanations, unchecked }) => {
      search.latestProblems = explanations.filter(({ isProblem }) => isProblem);
      return { problems: search.latestProblems, unchecked };
    })
    .finally(() => {
      const endMs = clock.monotonicMs();
      const reuseMs = Math.max(MIN_REUSE_MS, REUSE_FACTOR * (endMs - startMs));
      search.expiresAtMs = endMs + Math.min(reuseMs, MAX_REUSE_MS);
    });
  const search: Search = { result, expiresAtMs: Infinity, latestProblems };
  return search;
}

/** Returns a short label for the problem that the latest search found in a group, if any. */
export function findProblemLabel(context: ConsoleContext, group: string): string | undefined {
  const problem = searches.get(context)?.latestProblems.find((entry) => entry.group === group);
  return problem === undefined ? undefined : LABELS[problem.cause];
}

export const EXPLAIN_ENDPOINTS = [explanation, problems];
