/** What the parts of `kafka-consumer-groups` share. */
import type { ClusterClient } from '../admin/cluster-client';
import { describeGroup } from '../admin/groups';
import { CONSUMER_PROTOCOL_TYPE } from '../protocol/consumer-protocol';
import { ToolError } from './java-errors';

/** Does the work of the tool for the groups that its options name. */
export type GroupAction = (client: ClusterClient, groups: readonly string[]) => Promise<void>;

/** Groups of other protocols, such as those of Kafka Connect, are no consumer groups. */
export const isOfConsumers = ({ protocol }: { readonly protocol: string }): boolean =>
  protocol === '' || protocol === CONSUMER_PROTOCOL_TYPE;

/** Undefined if the group does not exist. Throws a ToolError if it is no consumer group. */
export async function consumerGroup(client: ClusterClient, group: string) {
  const found = await client.retry(() => describeGroup(client, group));
  if (found === undefined || isOfConsumers(found)) return found;
  const message = `GroupId ${group} is not a consumer group (${found.protocol}).`;
  throw new ToolError(`java.lang.IllegalArgumentException: ${message}`);
}

/** A number is a fixed width, which long values exceed. With `least`, the column grows. */
export type Column<Row> = readonly [
  heading: string,
  width: number | { readonly least: number },
  cellOf: (row: Row) => string | number | boolean | null | undefined,
];

/** The line with the headings, and a line for each row. A missing value is a dash. */
export function columns<Row>(rows: readonly Row[], all: readonly Column<Row>[]): string[] {
  const cells = all.map(([heading, width, cellOf]) => {
    const values = rows.map((row) => String(cellOf(row) ?? '-'));
    const length =
      typeof width === 'number'
        ? width
        : values.reduce((widest, value) => Math.max(widest, value.length), width.least);
    return [heading, ...values].map((value) => value.padEnd(length));
  });
  return Array.from({ length: rows.length + 1 }, (_line, at) =>
    cells.map((column) => column[at]).join(' '),
  );
}

export const errorLine = (sentence: string): string => `\nError: ${sentence}`;
