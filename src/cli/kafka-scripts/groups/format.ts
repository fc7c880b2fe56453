/** The columns and messages that Kafka's tools for all three kinds of groups print alike. */
import type { TopicPartition } from '../../../base/ids';
import type { Member } from '../../../tools/admin/groups';
import { formatPartitionsByTopic } from '../../../tools/admin/partitions';
import type { Column } from '../table';
import type { GroupKind } from './lookup';

/** In Kafka's tables, a column with names has at least this width. */
export const MIN_NAME_WIDTH = 15;

export interface TableOptions {
  /** Whether to include the columns of `--verbose`. */
  readonly isVerbose: boolean;
}

/** The columns that identify the partition of a row. */
export const PARTITION_COLUMNS: readonly Column<Partial<TopicPartition>>[] = [
  { heading: 'TOPIC', minWidth: MIN_NAME_WIDTH, getValue: (row) => row.topic },
  { heading: 'PARTITION', width: 10, getValue: (row) => row.partition },
];

/** Creates the column that repeats the name of the group in every row. */
export function createGroupColumn(group: string): Column<unknown> {
  return { heading: 'GROUP', minWidth: MIN_NAME_WIDTH, getValue: () => group };
}

/** Turns the protocol's -1 for an unknown epoch or offset into a missing value of a table. */
export function omitNegative(value: number | undefined): number | undefined {
  return value !== undefined && value >= 0 ? value : undefined;
}

/** Formats the address of a member as Java's `InetAddress.toString()` does. */
export function formatHost({ host }: Member): string {
  return `/${host}`;
}

/** Formats partitions as `orders:0,1;payments:0`, or returns undefined if there are none. */
export function formatAssignment(partitions: readonly TopicPartition[] = []): string | undefined {
  if (partitions.length === 0) return undefined;
  return formatPartitionsByTopic(partitions).sort().join(';');
}

/** Formats an error as Kafka's group tools print it on standard output, after an empty line. */
export function formatError(sentence: string): string {
  return `\nError: ${sentence}`;
}

/** Formats the error that ends a whole command. */
export function formatCommandFailure(kind: GroupKind, reason: string): string {
  return formatError(`Executing ${kind} group command failed due to ${reason}`);
}
