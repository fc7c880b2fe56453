/** The list of all groups, with their lag. */
import { nextTurn } from '../../../base/next-turn';
import { eachInTurns, sortInTurns } from '../../../base/steps';
import { isRequestError } from '../../admin/cluster-client';
import { flag, oneOf, optional, string } from '../arguments';
import { read } from '../endpoint';
import { problemLabelsOf } from '../explain';
import { type Failure, failureOf } from '../failures';
import type { Point } from './lag-history';
import { listAllGroups, readGroupProgress } from './progress';
import { byUnread, type Summary, summaryOf } from './summary';

export interface GroupRow {
  readonly group: string;
  /** A `GroupType`, unless the broker is newer than this console. */
  readonly type: string;
  readonly protocol: string;
  readonly state: string;
  /** Missing if there is a failure, or if the type is unknown. */
  readonly summary?: Summary;
  readonly failure?: Failure;
  /** A few points of its history. */
  readonly trend?: readonly Point[];
}

export interface GroupList {
  readonly groups: readonly GroupRow[];
  /** How many groups match the search, were checked, and have problems. */
  readonly total: number;
  readonly checked: number;
  readonly withProblems: number;
  /** The groups of these brokers are missing. */
  readonly failures: readonly (Failure & { readonly nodeId: number })[];
}

const MAX_ROWS = 1_000;
const MAX_NAME_CHARACTERS = 500_000;
const TREND_POINTS = 20;

const ORDERS = {
  name: () => 0,
  lag: (one: GroupRow, other: GroupRow) => byUnread(one.summary?.unread, other.summary?.unread),
};

const hasProblems = ({ failure, summary }: GroupRow) => !!(failure || summary?.problems.length);

/** Arguments: `search` (a substring), `withProblems` (only those), `sort` (`name` or `lag`). */
export const groupList = read('/groups', async (context, { query, signal }): Promise<GroupList> => {
  const { client, now, lagHistory } = context;
  const search = optional(query, 'search', string)?.toLowerCase() ?? '';
  const order = ORDERS[query.has('sort') ? oneOf(query, 'sort', ['name', 'lag']) : 'name'];
  const onlyProblems = flag(query, 'withProblems');
  const { listed, failures } = await listAllGroups(client);
  const matching = listed.filter(({ group }) => group.toLowerCase().includes(search));
  const rows: GroupRow[] = [];
  for await (const some of readGroupProgress(client, matching, signal)) {
    for (const { progress: one, ...row } of some) {
      if (one === undefined) rows.push(row);
      else if (isRequestError(one)) rows.push({ ...row, failure: failureOf(one) });
      else {
        const summary = summaryOf(one, now());
        const problems =
          summary.problems.length > 0 ? summary.problems : problemLabelsOf(context, row.group);
        rows.push({ ...row, state: one.description.state, summary: { ...summary, problems } });
      }
    }
  }
  await nextTurn(client.platform.clock);
  const withProblems = rows.filter(hasProblems);
  let characters = 0;
  const sorted = await sortInTurns(
    client.platform.clock,
    onlyProblems ? withProblems : rows,
    (one, other) => order(one, other) || (one.group < other.group ? -1 : 1),
  );
  const groups = sorted.slice(0, MAX_ROWS).filter(({ group }) => {
    characters += group.length;
    return characters <= MAX_NAME_CHARACTERS;
  });
  return {
    groups: await eachInTurns(client.platform.clock, groups, (row) => ({
      ...row,
      trend: lagHistory.of(row.group, TREND_POINTS).points,
    })),
    total: matching.length,
    checked: rows.length,
    withProblems: withProblems.length,
    failures,
  };
});
