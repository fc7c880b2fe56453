/**
 * Limits the memory of a process, as a container does. It needs cgroup v1, because in v2 a cgroup
 * that has processes cannot limit its children.
 */
import {
  accessSync,
  constants,
  mkdtempSync,
  readFileSync,
  rmdirSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { errorMessage } from '../../../src/base/system-error';
import { Server } from '../../support/process';

const MIB = 1024 * 1024;

function ownCgroupDir(): string {
  const path = /^\d+:memory:(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1];
  if (path === undefined) throw new Error('this process has none');
  return join('/sys/fs/cgroup/memory', path);
}

/** Why this process cannot create a cgroup, or undefined. */
export function whyNoCgroup(): string | undefined {
  try {
    accessSync(ownCgroupDir(), constants.W_OK);
    return undefined;
  } catch (error) {
    return `it needs a writable memory cgroup of version 1 (${errorMessage(error)})`;
  }
}

/** A new cgroup below that of this process. */
export class Cgroup {
  readonly #dir = mkdtempSync(join(ownCgroupDir(), 'ottla-'));

  constructor(limitMib: number) {
    writeFileSync(join(this.#dir, 'memory.limit_in_bytes'), `${limitMib * MIB}`);
    // With swap, a process that exceeds the limit would only become slow.
    writeFileSync(join(this.#dir, 'memory.swappiness'), '0');
  }

  start(program: string, args: readonly string[]): Server {
    const enter = 'echo $$ > "$0/cgroup.procs" && exec "$@"';
    return new Server('sh', ['-c', enter, this.#dir, program, ...args]);
  }

  get peakMib(): number {
    const bytes = Number(readFileSync(join(this.#dir, 'memory.max_usage_in_bytes'), 'utf8'));
    return Math.round(bytes / MIB);
  }

  /** Its processes must have ended. */
  remove(): void {
    rmdirSync(this.#dir);
  }
}
