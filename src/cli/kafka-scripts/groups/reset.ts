/**
 * `--reset-offsets` of the three group tools: its options, the commit and the table, which is
 * Kafka's. `reset-plan.ts` computes the new offsets.
 */
import { ApiError, Errors } from '../../../protocol/errors';
import { type ClusterClient, toPartitionName } from '../../../tools/admin/cluster-client';
import { setOffsets } from '../../../tools/admin/group-offsets';
import { type Arguments, defineFlag, defineValue, UsageError } from '../arguments';
import { formatJavaMessage, ToolError } from '../java-errors';
import { hashPartition, sortLikeHashMap } from '../java-order';
import { type Column, formatTable, measureWidth } from '../table';
import type { Print } from '../tool';
import { formatError, MIN_NAME_WIDTH, PARTITION_COLUMNS } from './format';
import type { GroupKind } from './lookup';
import { formatResetCsv, type ResetRow } from './reset-csv';
import { createPlanner } from './reset-plan';

/** Resolves with the new offsets of a group without members. Only `--execute` commits them. */
type Resetter = (client: ClusterClient, group: string) => Promise<ResetRow[]>;

const TARGET_OPTIONS = {
  'to-earliest': defineFlag('to the first offset'),
  'to-latest': defineFlag('to the end'),
  'to-current': defineFlag('to the committed offset, or else to the end'),
  'to-offset': defineValue('to this offset'),
  'to-datetime': defineValue('to a time, by default in UTC: 2026-01-31T12:00:00.000'),
  'from-file': defineValue('to the offsets in a file that --export wrote'),
};

/** The targets of a reset that `kafka-share-groups` does not have. */
export const RELATIVE_TARGET_OPTIONS = {
  'shift-by': defineValue('by this number of offsets, which can be negative'),
  'by-duration': defineValue('to this long ago: P1DT2H30M'),
};

export const RESET_OPTIONS = {
  'reset-offsets': defineFlag('change the offsets of groups that have no members'),
  'dry-run': defineFlag('only show the new offsets'),
  execute: defineFlag('commit the new offsets'),
  export: defineFlag('print the new offsets as CSV'),
  ...TARGET_OPTIONS,
};

/** Creates the function that resets one group. Throws a UsageError if the options are invalid. */
export function createResetter(kind: GroupKind, args: Arguments, print: Print): Resetter {
  checkResetOptions(kind, args);
  const planReset = createPlanner(kind, args, print);

  return async (client, group) => {
    const plan = await planReset(client, group);
    const rows = sortLikeHashMap(plan, hashPartition).map((row) => ({ group, ...row }));
    if (args.has('execute') && rows.length > 0) await commitOffsets(client, kind, group, rows);
    return rows;
  };
}

function checkResetOptions(kind: GroupKind, args: Arguments): void {
  args.checkExcludes('dry-run', ['execute']);
  // Only `kafka-consumer-groups` defaults to a dry run.
  if (kind !== 'consumer') args.checkNeedsOneOf('reset-offsets', ['dry-run', 'execute']);

  const targets = Object.keys(TARGET_OPTIONS);
  if (kind !== 'share') targets.push(...Object.keys(RELATIVE_TARGET_OPTIONS));
  if (args.filterPresent(targets).length !== 1) {
    throw new UsageError(`--reset-offsets needs exactly one of --${targets.join(', --')}`);
  }
}

/** As in Kafka, only the commit reveals that the name belongs to a group of another kind. */
async function commitOffsets(
  client: ClusterClient,
  kind: GroupKind,
  group: string,
  rows: readonly ResetRow[],
): Promise<void> {
  try {
    await client.retry(() => setOffsets(client, { group, type: kind }, rows));
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;

    const names = rows.map(toPartitionName).join(', ');
    const message = `Cannot reset the group '${group}' in ${names}.`;
    if (kind === 'share') throw new ToolError(`${formatJavaMessage(error)} ${message}`);
    if (error.code === Errors.GROUP_ID_NOT_FOUND || error.code === Errors.UNKNOWN_MEMBER_ID) {
      throw new ToolError(`${message} It has members, or it is not a ${kind} group.`);
    }
    throw error;
  }
}

/** Formats the error for a group that cannot be reset because it has members. */
export function formatActiveGroupError(group: string, state: string): string {
  // The exit code is 0, so shell scripts recognize the refusal by the first sentence.
  return formatError(
    `Assignments can only be reset if the group '${group}' is inactive. ` +
      `It is ${state}, so stop its members first.`,
  );
}

/** Formats the new offsets as a table or, with `--export`, as CSV. */
export function formatResetResult(
  kind: GroupKind,
  groups: readonly string[],
  rows: readonly ResetRow[],
  args: Arguments,
): string[] {
  if (args.has('export')) return formatResetCsv(rows, args);

  // Except for share groups, Kafka prints the headings even if no group has an offset.
  const hasTable = kind === 'share' ? rows.length > 0 : groups.length > 0;
  if (!hasTable) return [''];
  return ['', ...formatTable(rows, createColumns(kind, groups))];
}

function createColumns(kind: GroupKind, groups: readonly string[]): Column<ResetRow>[] {
  if (kind === 'streams') {
    return [
      { heading: 'GROUP', width: 30, getValue: (row) => row.group },
      { heading: 'TOPIC', width: 30, getValue: (row) => row.topic },
      { heading: 'PARTITION', width: 10, getValue: (row) => row.partition },
      { heading: 'NEW-OFFSET', width: 15, getValue: (row) => row.newOffset },
    ];
  }
  return [
    // Groups without rows also count for the width.
    { heading: 'GROUP', width: measureWidth(groups, MIN_NAME_WIDTH), getValue: (row) => row.group },
    ...PARTITION_COLUMNS,
    { heading: 'NEW-OFFSET', getValue: (row) => row.newOffset },
  ];
}
