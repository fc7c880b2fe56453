/** The endpoints for "Why does this consumer get nothing?". */
import { type Explanation, explainAll, explainGroup } from '../admin/explain/explain';
import { text } from './arguments';
import type { ConsoleContext } from './context';
import { read } from './endpoint';

export interface Troubles {
  readonly troubles: readonly Explanation[];
  /** How many groups were left out, because there are too many or a broker has failed. */
  readonly unchecked: number;
}

/** Every open tab asks for the troubles, so they share a search for this time. */
const REUSE_MS = 2000;
const searches = new WeakMap<ConsoleContext, { untilMs: number; result: Promise<Troubles> }>();

export const explanation = read('/groups/explanation', ({ client }, { query }) =>
  explainGroup(client, text(query, 'group')),
);

export const troubles = read('/groups/troubles', (context): Promise<Troubles> => {
  const { clock } = context.platform;
  const last = searches.get(context);
  if (last !== undefined && clock.monotonicMs() < last.untilMs) return last.result;
  const result = explainAll(context.client)
    .then(({ explanations, unchecked }) => ({
      troubles: explanations.filter(({ isProblem }) => isProblem),
      unchecked,
    }))
    .finally(() => {
      search.untilMs = clock.monotonicMs() + REUSE_MS;
    });
  const search = { untilMs: Infinity, result };
  searches.set(context, search);
  return result;
});

export const EXPLAIN = [explanation, troubles];
