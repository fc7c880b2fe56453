/** What the suite must know about a way to start a test broker. */
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { type EntryPoint as Kind, OPTIONS } from '../../../src/testing/options/table';

/** Options with the names and units of Node.js. */
export type Options = Readonly<Record<string, unknown>>;

export interface Project {
  /** A copy of adapters/, which is also the working directory. */
  readonly dir: string;
  readonly options: Options;
  /** The number of test files, and of the workers that the runner is configured to use. */
  readonly workers: number;
  /** Whether to add the runner's `oneWorkerFlag`. */
  readonly isSerial: boolean;
}

export interface EntryPoint {
  readonly name: string;
  readonly kind: Kind;
  /** The options of its kind that it must refuse. */
  readonly lacks?: readonly string[];
  /** Options that each start has. */
  readonly baseOptions?: Options;
  /** What a runner must advise if its workers collide. */
  readonly oneWorkerFlag?: string;
  /** Whether this runner resets only on request. */
  readonly keepsDataByDefault?: boolean;
  /** Writes the files that depend on the options, and returns the command that runs the tests. */
  setUp(project: Project): Promise<string[]>;
  /** The error for an option that it does not have. */
  describeRefusal(option: string): RegExp;
}

export const findType = (option: string) => OPTIONS.find(({ name }) => name === option)?.type;

export function hasOption({ kind, lacks = [] }: EntryPoint, option: string): boolean {
  const definition = OPTIONS.find(({ name }) => name === option);
  return definition?.entryPoints.includes(kind) === true && !lacks.includes(option);
}

/** Returns the items of a list, the `name=value` pairs of a map, or else the value itself. */
export function listItems(value: unknown): unknown[] {
  if (Array.isArray(value)) return value;
  if (typeof value !== 'object' || value === null) return [value];
  return Object.entries(value).map(([name, item]) => `${name}=${item}`);
}

export function runInParallel(workers: number, command: string[]): string[] {
  return workers === 1 ? command : [process.execPath, 'parallel.js', `${workers}`, ...command];
}

/** Copies an adapter for each worker, whose number replaces `#`. Returns the names of the files. */
export function copyTestFiles(project: Project, adapter: string, pattern: string): string[] {
  const { dir, workers } = project;
  const files = Array.from({ length: workers }, (_, worker) => pattern.replace('#', `${worker}`));
  for (const file of files) copyFileSync(join(dir, adapter), join(dir, file));
  return files;
}
