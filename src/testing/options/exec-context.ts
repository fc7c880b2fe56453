/** What `ottla exec` tells the test runners that its command starts. */
import { environmentVariable } from '../../platform/process/host-process';
import type { BrokerOptions } from './types';

export interface ExecContext {
  /** Their paths are absolute. */
  readonly options: BrokerOptions;
  readonly controlUrl: string;
  readonly controlToken: string;
  readonly pid: number;
  /** That of the broker of `exec`, in milliseconds. */
  readonly waitTimeout: number;
  /** The file in which all brokers count the records of the option `duplicate`. */
  readonly duplicatesFile: string;
  /** This file exists once a test runner has used the broker of `exec`. */
  readonly usedFile: string;
  /** This file exists once a test runner has started its own broker instead. */
  readonly bypassedFile: string;
}

/** Returns undefined if this process does not run under `ottla exec`. */
export function readExecContext(): ExecContext | undefined {
  const json = environmentVariable('OTTLA_EXEC_OPTIONS');
  return json ? JSON.parse(json) : undefined;
}
