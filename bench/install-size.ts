/** Measures the disk space that a broker needs, without Node.js or Java. */
import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { packedPackage } from '../compat-tests/embed/project';
import { temporaryFolder } from '../compat-tests/support/ottla';
import { runWell } from '../compat-tests/support/process';

/** The size in MiB of the package with its dependencies, installed in an empty project. */
export async function installedPackageMebibytes(): Promise<number> {
  const folder = temporaryFolder();
  try {
    const install = ['install', '--no-audit', '--no-fund', '--prefix', folder.path];
    await runWell('npm', [...install, await packedPackage()]);
    return folderMebibytes(join(folder.path, 'node_modules'));
  } finally {
    folder.end();
  }
}

export function folderMebibytes(folder: string): number {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map((name) => lstatSync(join(folder, name)))
    .filter((entry) => entry.isFile());
  return files.reduce((sum, { size }) => sum + size, 0) / 2 ** 20;
}
