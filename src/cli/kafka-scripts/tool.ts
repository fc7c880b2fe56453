/** The interface of a tool, and the context that `run.ts` passes to it. */
import type { Properties } from '../../settings/settings';
import type { ClusterClient } from '../../tools/admin/cluster-client';
import type { Arguments, Syntax } from './arguments';

export interface Tool extends Syntax {
  /** The first line of the help. */
  readonly summary: string;
  /**
   * Resolves with the exit code, or with nothing for 0. Throw a `UsageError` for invalid options.
   * Any error ends the tool with exit code 1 and a line on standard error.
   */
  run(args: Arguments, context: ToolContext): Promise<number | undefined> | Promise<void>;
  /** What the original prints on standard output if `run` fails with anything but a UsageError. */
  failureLine?(error: unknown): string;
}

/** The process, as a tool sees it. Tests pass their own. */
export interface Terminal {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Standard input. */
  input(): AsyncIterable<Buffer> & { readonly isTTY?: boolean };
  /** Writes to standard output. Resolves when the reader is ready for more. */
  write(data: string | Buffer): Promise<void>;
  /** Whether a `write` found standard output closed. */
  isOutputClosed?(): boolean;
  /** Writes a line to standard error. */
  warn(line: string): void;
  /** From now on, the first SIGINT or SIGTERM calls `stop` instead of exiting. */
  onStop(stop: (exitCode: number) => void): void;
}

export interface ToolContext extends Terminal {
  /** The address of ZooKeeper, if the options name that instead of brokers. */
  readonly zookeeper?: string | undefined;
  /** Writes each line to standard output. */
  print(...lines: readonly string[]): Promise<void>;
  /**
   * Resolves when a broker responds, and retries for `default.api.timeout.ms` (60 s). The
   * default is `clientProperties(args)`. The client is closed when the tool ends.
   */
  connect(properties?: Properties): Promise<ClusterClient>;
  /** The same, but does not wait for a broker. */
  open(properties?: Properties): ClusterClient;
}
