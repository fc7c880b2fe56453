/** The only way to skip a test. The reporter prints the reasons at the end of a run. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { networkInterfaces } from 'node:os';

interface Definitions {
  readonly test: jest.It;
  readonly describe: jest.Describe;
}

/**
 * Returns `test` and `describe`, also with `each`, which skip if `condition` is true. The reason
 * says what this machine lacks: `skipIf(!isRoot, 'only root can change the user').test(…)`.
 */
export function skipIf(condition: boolean, reason: string): Definitions {
  if (!condition) return { test, describe };
  return {
    test: addReason(test.skip, reason) as jest.It,
    describe: addReason(describe.skip, reason) as jest.Describe,
  };
}

/** For a program that can be installed. In CI, the test runs without it, and so fails. */
export const skipWithoutTool = (name: string, isInstalled: boolean): Definitions =>
  skipIf(!isInstalled && !process.env.CI, `${name} is not installed`);

export const skipOnWindows = (reason: string): Definitions =>
  skipIf(process.platform === 'win32', reason);

/** Alpine has no bash. This is a function, so that only the files that need bash look for it. */
export function skipWithoutBash(): Definitions {
  if (process.platform === 'win32') return skipOnWindows('Windows has no POSIX shell');
  return skipIf(spawnSync('bash', ['-c', ':']).status !== 0, 'this system has no bash');
}

export const skipUnlessLinux = (reason: string): Definitions =>
  skipIf(process.platform !== 'linux', reason);

/** Only Linux has /proc, and a sandbox can hide it there too. */
export const skipWithoutProc = skipIf(!existsSync('/proc/self'), 'this system has no /proc');

export const hasIpv6 = Object.values(networkInterfaces()).some((addresses) =>
  addresses?.some(({ address }) => address === '::1'),
);

export const skipWithoutIpv6 = skipIf(!hasIpv6, 'this machine has no IPv6');

/** Jest has no field for the reason, so it becomes a part of the name. */
function addReason(skip: jest.It | jest.Describe, reason: string) {
  const wrap =
    (define: (name: string, body: () => void) => void) => (name: string, body: () => void) =>
      define(`${name} [skipped: ${reason}]`, body);
  return Object.assign(wrap(skip), { each: (table: unknown[]) => wrap(skip.each(table)) });
}
