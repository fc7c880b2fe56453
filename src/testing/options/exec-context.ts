/**
 * In `ottla exec -- npm test`, both the command and a test runner's preset want to start a broker.
 * The command describes its broker in an environment variable, so that the preset can start its own
 * with the same options. Only a suite whose one option is `shared` uses the command's broker.
 */
import { environmentVariable } from '../../platform/process/host-process';
import type { BrokerOptions } from './types';

/** The JSON in the variable `OTTLA_EXEC_OPTIONS`. */
export interface ExecContext {
  /** The options of `ottla exec`, with absolute paths. */
  readonly options: BrokerOptions;
  /** The URL of the control port of the broker that `ottla exec` has started. */
  readonly controlUrl: string;
  /** The secret that requests to `controlUrl` must carry. */
  readonly controlToken: string;
  /** The id of the `ottla exec` process. */
  readonly pid: number;
  /** The default timeout of that broker's helpers, in milliseconds. */
  readonly waitTimeout: number;
  /** The file in which all brokers count the records of the option `duplicate`. */
  readonly duplicatesFile: string;
  /** The path of a file that exists once a test runner has used the broker of `exec`. */
  readonly usedFile: string;
  /**
   * The path of a file that exists once a test runner has started its own broker instead. Each such
   * broker with a console appends a line with its link.
   */
  readonly bypassedFile: string;
}

/** Reads the context from the environment. Returns undefined outside of `ottla exec`. */
export function readExecContext(): ExecContext | undefined {
  const json = environmentVariable('OTTLA_EXEC_OPTIONS');
  return json ? JSON.parse(json) : undefined;
}
