/** The endpoint for the list in the Groups view: all groups with their lag and their problems. */
import { nextTurn } from '../../../base/next-turn';
import { eachInTurns, sortInTurns } from '../../../base/steps';
import { isRequestError } from '../../admin/cluster-client';
import { readEnum, readFlag, readOptional, readString } from '../arguments';
import type { ConsoleContext } from '../context';
import { defineRead } from '../endpoint';
import { findProblemLabel } from '../explain';
import { type Failure, type NodeFailure, toFailure } from '../failures';
import type { LagPoint } from './lag-history';
import { type GroupResult, listAllGroups, readProgressInBatches } from './progress';
import { compareUnread, type GroupSummary, summarizeGroup } from './summary';

export interface GroupRow {
  readonly group: string;
  /** A `GroupType`, unless the broker is newer than this console. */
  readonly type: string;
  readonly protocol: string;
  readonly state: string;
  /** Missing if there is a failure, or if the type is unknown. */
  readonly summary?: GroupSummary;
  /** Why the group's progress could not be read. */
  readonly failure?: Failure;
  /** A few points from the history of the group's unread records. */
  readonly trend?: readonly LagPoint[];
}

export interface GroupList {
  /** The first rows in the requested order, up to `MAX_ROWS` and `MAX_NAME_CHARACTERS`. */
  readonly groups: readonly GroupRow[];
  /** How many groups match the search. */
  readonly total: number;
  /** How many matching groups were checked for problems, which is fewer in a very large cluster. */
  readonly checked: number;
  /** How many of the checked groups have a problem. */
  readonly withProblems: number;
  /** The groups of these brokers are missing. */
  readonly failures: readonly NodeFailure[];
}

const MAX_ROWS = 1_000;
/** Clients choose how long the names of groups are, so their total length also has a limit. */
const MAX_NAME_CHARACTERS = 500_000;
const TREND_POINTS = 20;

/**
 * Lists the groups whose name contains `search`, ignoring case. `withProblems` leaves out healthy
 * groups, and `sort` is `name` (the default) or `lag`.
 */
export const groupList = defineRead('/groups', async (context, request): Promise<GroupList> => {
  const { client, lagHistory } = context;
  const { clock } = client.platform;
  const { query, signal } = request;
  const search = readOptional(query, 'search', readString)?.toLowerCase() ?? '';
  const sortKey = readOptional(query, 'sort', readEnum<'name' | 'lag'>, ['name', 'lag']) ?? 'name';
  const onlyProblems = readFlag(query, 'withProblems');

  const { listings, failures } = await listAllGroups(client);
  const matches = listings.filter(({ group }) => group.toLowerCase().includes(search));
  const rows: GroupRow[] = [];
  for await (const batch of readProgressInBatches(client, matches, signal)) {
    for (const result of batch) rows.push(toGroupRow(context, result));
  }

  await nextTurn(clock);
  const problemRows = rows.filter(hasProblems);
  const compare = sortKey === 'lag' ? compareByLag : compareByName;
  const sortedRows = await sortInTurns(clock, onlyProblems ? problemRows : rows, compare);
  const groups = await eachInTurns(clock, truncateRows(sortedRows), (row) => ({
    ...row,
    trend: lagHistory.get(row.group, TREND_POINTS).points,
  }));
  return {
    groups,
    total: matches.length,
    checked: rows.length,
    withProblems: problemRows.length,
    failures,
  };
});

function toGroupRow(context: ConsoleContext, { progress, ...listing }: GroupResult): GroupRow {
  if (progress === undefined) return listing;
  if (isRequestError(progress)) return { ...listing, failure: toFailure(progress) };

  const summary = summarizeGroup(progress, context.now());
  const row = { ...listing, state: progress.description.state, summary };
  if (summary.problems.length > 0) return row;

  // Offsets do not reveal every problem, but the latest search for explanations may have found one.
  const label = findProblemLabel(context, listing.group);
  return label === undefined ? row : { ...row, summary: { ...summary, problems: [label] } };
}

function hasProblems({ failure, summary }: GroupRow): boolean {
  return failure !== undefined || (summary !== undefined && summary.problems.length > 0);
}

/** Names are unique, so no two rows are equal. */
function compareByName(a: GroupRow, b: GroupRow): number {
  return a.group < b.group ? -1 : 1;
}

function compareByLag(a: GroupRow, b: GroupRow): number {
  return compareUnread(a.summary?.unread, b.summary?.unread) || compareByName(a, b);
}

function truncateRows(rows: readonly GroupRow[]): GroupRow[] {
  const keptRows: GroupRow[] = [];
  let characters = 0;
  for (const row of rows.slice(0, MAX_ROWS)) {
    characters += row.group.length;
    if (characters > MAX_NAME_CHARACTERS) break;
    keptRows.push(row);
  }
  return keptRows;
}
