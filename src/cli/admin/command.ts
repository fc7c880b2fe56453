/** What all admin commands have in common: their definition, their output and some options. */
import type { Options } from 'yargs';
import { toKebabCase } from '../../base/kebab-case';
import { parseDurationMs } from '../../base/times';
import type { ClusterClient } from '../../tools/admin/cluster-client';
import type { Position } from '../../tools/admin/partitions';
import { ExitError, USAGE } from '../shared/output';

/**
 * A command that talks to a cluster. `Args` has its arguments and options as the user typed them.
 * With the default `never`, the type accepts any command.
 */
export interface AdminCommand<Args = never> {
  /** In the syntax of yargs: `describe <topic>`. */
  readonly usage: string;
  /** The command's line in the help. */
  readonly describe: string;
  readonly options?: Readonly<Record<string, Options>>;
  run(args: Args, context: AdminContext): Promise<void>;
}

/** The cluster and the terminal of a running command. Tests pass their own terminal. */
export interface AdminContext {
  readonly client: ClusterClient;
  readonly isJson: boolean;
  /** Returns standard input. */
  input(): AsyncIterable<Buffer>;
  /** Writes to standard output. Resolves when the data has left the process. */
  write(data: string | Buffer): Promise<void>;
  /** From now on, the first SIGINT or SIGTERM calls `stop` instead of exiting. */
  onStop?(stop: () => void): void;
  /** Prints `json` as one line with `--json`, otherwise the paragraphs that are not empty. */
  print(json: unknown, ...paragraphs: readonly string[]): Promise<void>;
}

/** Lists what `parsePosition` accepts, for the help and for errors. */
export const POSITIONS =
  'earliest, latest, an offset (42), a shift (-10), a time (2026-01-31T12:00Z) or an age (15m)';

const CONTROL_CHARACTER = /\p{Cc}/gu;
const ISO_DATE_PREFIX = /^\d{4}-\d\d-\d\d/;

/** Defines an option with one value. */
export const defineOption = (describe: string): Options => ({ type: 'string', nargs: 1, describe });

/** Defines an option that can be repeated, with one value each time. */
export const defineList = (describe: string): Options => ({
  ...defineOption(describe),
  array: true,
});

/** Defines an option without a value. */
export const defineFlag = (describe: string): Options => ({ type: 'boolean', describe });

/** Formats rows as aligned columns. The column `firstOffset` gets the heading FIRST-OFFSET. */
export function formatTable<Row>(
  rows: readonly Row[],
  columns: readonly (keyof Row & string)[],
): string {
  const headings = columns.map((column) => toKebabCase(column).toUpperCase());
  const lines = [headings, ...rows.map((row) => columns.map((column) => formatCell(row[column])))];
  const widths = columns.map((_column, index) =>
    lines.reduce((width, cells) => Math.max(width, cells[index]?.length ?? 0), 0),
  );
  return lines.map((cells) => alignCells(cells, widths).trimEnd()).join('\n');
}

/** Pads each cell to the width of its column, and joins them into a line. */
export function alignCells(cells: readonly string[], widths: readonly number[]): string {
  return cells.map((text, index) => text.padEnd(widths[index] ?? 0)).join('  ');
}

/** Formats a value on one line with control characters escaped, or as `-` if it is empty. */
export function formatCell(value: unknown): string {
  const text = String(value ?? '');
  return text === '' ? '-' : escapeControlCharacters(text);
}

/** Keeps text that comes from a client or a server from controlling the user's terminal. */
export function escapeControlCharacters(text: string): string {
  return text.replace(
    CONTROL_CHARACTER,
    (character) => `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`,
  );
}

/** Formats a timestamp in ISO 8601. Returns null for Kafka's -1, and for other invalid times. */
export function formatIsoTime(timestampMs: number): string | null {
  return timestampMs < 0 ? null : new Date(timestampMs).toJSON();
}

/** Parses one of `POSITIONS`. For other text, throws an ExitError that names the option. */
export function parsePosition(option: string, text: string): Position {
  if (text === 'earliest' || text === 'latest') return { kind: text };
  if (/^\d+$/.test(text)) return { kind: 'offset', value: Number(text) };
  if (/^[+-]\d+$/.test(text)) return { kind: 'relative', value: Number(text) };

  const timestampMs = parseTimeOrAge(text);
  if (timestampMs === undefined) {
    throw new ExitError(USAGE, `ottla: ${option} needs ${POSITIONS}, not '${text}'.`);
  }
  // Negative timestamps have other meanings in ListOffsets.
  return { kind: 'timestampMs', value: Math.max(0, timestampMs) };
}

function parseTimeOrAge(text: string): number | undefined {
  if (ISO_DATE_PREFIX.test(text)) {
    const timestampMs = Date.parse(text);
    return Number.isNaN(timestampMs) ? undefined : timestampMs;
  }
  const ageMs = parseDurationMs(text);
  return ageMs === undefined ? undefined : Date.now() - ageMs;
}
