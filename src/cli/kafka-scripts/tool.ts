/**
 * A tool is ottla's replacement for one of Kafka's scripts, such as `kafka-topics`. This file
 * declares what a tool implements, and the context that `run.ts` passes to it.
 */
import type { Properties } from '../../settings/settings';
import type { ClusterClient } from '../../tools/admin/cluster-client';
import type { Arguments, Syntax } from './arguments';

export interface Tool extends Syntax {
  /** The first line of the help. */
  readonly summary: string;
  /**
   * Does the work and resolves with the exit code, or with nothing for 0. Throw a UsageError for
   * invalid options. An error ends the tool with exit code 1 and a line on standard error.
   */
  run(args: Arguments, context: ToolContext): Promise<number | undefined> | Promise<void>;
  /** Returns the line that Kafka prints on standard output after a ToolError or failed request. */
  formatFailure?(error: unknown): string;
}

export type Environment = Readonly<Record<string, string | undefined>>;

/** Writes each line to standard output. */
export type Print = (...lines: readonly string[]) => Promise<void>;

/** Writes a line to standard error. */
export type Warn = (line: string) => void;

/** The variables, streams and signals of the process. Tests pass a fake. */
export interface Terminal {
  readonly env: Environment;
  readonly warn: Warn;
  /** Returns standard input. */
  openInput(): AsyncIterable<Buffer> & { readonly isTTY?: boolean };
  /** Writes to standard output. Resolves when the reader is ready for more. */
  write(data: string | Buffer): Promise<void>;
  /** Whether a `write` found standard output closed. */
  isOutputClosed(): boolean;
  /** From now on, the first SIGINT or SIGTERM calls `stop` instead of exiting. */
  onStop(stop: (exitCode: number) => void): void;
}

export interface ToolContext extends Terminal {
  /** The address of ZooKeeper, if the options name that instead of brokers. */
  readonly zookeeperAddress: string | undefined;
  readonly print: Print;
  /**
   * Creates a client, which connects with its first request and is closed when the tool ends. By
   * default, its properties come from the command line.
   */
  createClient(properties?: Properties): ClusterClient;
  /** Like `createClient`, but waits up to `default.api.timeout.ms` until a broker responds. */
  connect(properties?: Properties): Promise<ClusterClient>;
}

/** Maps the name of each script to a function that loads its tool. */
export type ToolLoaders = Readonly<Record<string, () => Tool>>;
