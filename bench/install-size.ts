/** Measures the disk space that a broker needs, without Node.js or Java. */
import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryDir } from '../compat-tests/support/ottla';
import { runOrThrow } from '../compat-tests/support/process';
import { packedPackage } from '../compat-tests/testing/embed/project';

/** The size in MiB of the package with its dependencies, installed in an empty project. */
export async function installedPackageMebibytes(): Promise<number> {
  const dir = temporaryDir();
  try {
    const install = ['install', '--no-audit', '--no-fund', '--prefix', dir.path];
    await runOrThrow('npm', [...install, await packedPackage()]);
    return dirMebibytes(join(dir.path, 'node_modules'));
  } finally {
    dir.end();
  }
}

export function dirMebibytes(dir: string): number {
  const files = readdirSync(dir, { recursive: true, encoding: 'utf8' })
    .map((name) => lstatSync(join(dir, name)))
    .filter((entry) => entry.isFile());
  return files.reduce((sum, { size }) => sum + size, 0) / 2 ** 20;
}
