/** What all admin commands have in common: their definition, their output and some options. */
import type { Options } from 'yargs';
import { parseDurationMs } from '../../base/times';
import type { ClusterClient } from '../../tools/admin/cluster-client';
import type { Position } from '../../tools/admin/partitions';
import { ExitError, USAGE } from '../shared/output';

/** `Args` has the positional arguments and options, as the user typed them. */
export interface AdminCommand<Args = never> {
  /** In the syntax of yargs: `describe <topic>`. */
  readonly usage: string;
  readonly describe: string;
  readonly options?: Readonly<Record<string, Options>>;
  run(args: Args, context: AdminContext): Promise<void>;
}

export interface AdminContext {
  readonly client: ClusterClient;
  readonly isJson: boolean;
  /** Standard input. */
  input(): AsyncIterable<Buffer>;
  /** Writes to standard output. Resolves when the data has left the process. */
  write(data: string | Buffer): Promise<void>;
  /** From now on, the first SIGINT or SIGTERM calls `stop` instead of exiting. */
  onStop?(stop: () => void): void;
  /** Prints `json` as one line with `--json`, otherwise the paragraphs that are not empty. */
  print(json: unknown, ...paragraphs: readonly string[]): Promise<void>;
}

export const string = (describe: string): Options => ({ type: 'string', nargs: 1, describe });
export const strings = (describe: string): Options => ({ ...string(describe), array: true });
export const flag = (describe: string): Options => ({ type: 'boolean', describe });

/** The columns of the rows, aligned. `firstOffset` gets the heading FIRST-OFFSET. */
export function table<Row>(rows: readonly Row[], columns: readonly (keyof Row & string)[]): string {
  const lines = [
    columns.map((column) => column.replace(/[A-Z]/g, '-$&').toUpperCase()),
    ...rows.map((row) => columns.map((column) => cell(row[column]))),
  ];
  const widths = columns.map((_column, at) =>
    lines.reduce((widest, line) => Math.max(widest, line[at]?.length ?? 0), 0),
  );
  const aligned = lines.map((line) => line.map((one, at) => one.padEnd(widths[at] ?? 0)));
  return aligned.map((line) => line.join('  ').trimEnd()).join('\n');
}

/** A value on one line. Clients choose names freely, but must not control the user's terminal. */
export const cell = (value: unknown): string =>
  String(value ?? '').replace(
    /\p{Cc}/gu,
    (character) => `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`,
  ) || '-';

/** ISO 8601. Null for -1, and for other numbers that are not a valid time. */
export const timeOf = (ms: number): string | null => (ms < 0 ? null : new Date(ms).toJSON());

export const POSITIONS =
  'earliest, latest, an offset (42), a shift (-10), a time (2026-01-31T12:00Z) or an age (15m)';

/** Parses one of `POSITIONS`. Throws ExitError. */
export function positionOf(name: string, value: string): Position {
  if (value === 'earliest' || value === 'latest') return { kind: value };
  if (/^\d+$/.test(value)) return { kind: 'offset', value: Number(value) };
  if (/^[+-]\d+$/.test(value)) return { kind: 'relative', value: Number(value) };
  const isDate = /^\d{4}-\d\d-\d\d/.test(value);
  const ms = isDate ? Date.parse(value) : Date.now() - (parseDurationMs(value) ?? Number.NaN);
  if (!Number.isNaN(ms)) return { kind: 'timestampMs', value: Math.max(0, ms) };
  throw new ExitError(USAGE, `ottla: ${name} needs ${POSITIONS}, not '${value}'.`);
}
