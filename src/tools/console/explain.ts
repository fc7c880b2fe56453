/** The endpoints for "Why does this consumer get nothing?". */
import { type Explanation, explainAll, explainGroup } from '../explain/explain';
import { string } from './arguments';
import type { ConsoleContext } from './context';
import { read } from './endpoint';

export interface Problems {
  readonly problems: readonly Explanation[];
  /** How many groups were left out, because there are too many or a broker has failed. */
  readonly unchecked: number;
}

interface Search {
  readonly result: Promise<Problems>;
  untilMs: number;
  /** The result of the latest search that has ended. */
  found: readonly Explanation[];
}

/** All open tabs share one search for problems. A slow search is reused for longer. */
const MIN_REUSE_MS = 2000;
const MAX_REUSE_MS = 30_000;
const REUSE_FACTOR = 4;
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

/** A short label for a group, if the latest search has found a problem. Starts no search. */
export function problemLabelsOf(context: ConsoleContext, group: string): string[] {
  const cause = searches.get(context)?.found.find((one) => one.group === group)?.cause;
  return [cause && LABELS[cause]].filter((label) => label !== undefined);
}

export const explanation = read('/groups/explanation', ({ client }, { query }) =>
  explainGroup(client, string(query, 'group')),
);

export const problems = read('/groups/problems', (context): Promise<Problems> => {
  const { clock } = context.platform;
  const last = searches.get(context);
  const startMs = clock.monotonicMs();
  if (last !== undefined && startMs < last.untilMs) return last.result;
  const result = explainAll(context.client)
    .then(({ explanations, unchecked }) => {
      search.found = explanations.filter(({ isProblem }) => isProblem);
      return { problems: search.found, unchecked };
    })
    .finally(() => {
      const nowMs = clock.monotonicMs();
      const reuseMs = Math.max(MIN_REUSE_MS, REUSE_FACTOR * (nowMs - startMs));
      search.untilMs = nowMs + Math.min(reuseMs, MAX_REUSE_MS);
    });
  const search: Search = { result, untilMs: Infinity, found: last?.found ?? [] };
  searches.set(context, search);
  return result;
});

export const EXPLAIN = [explanation, problems];
