/** Puts the built package into a project, as npm does: without any cache of compiled code. */
import { execFileSync } from 'node:child_process';
import { cpSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';

const ROOT = join(__dirname, '..');

export interface InstalledCopy {
  /** The folder of the package. */
  readonly path: string;
  /** Runs `ottla cache-code`. */
  cacheCode(): void;
}

export function installCopy(project: string): InstalledCopy {
  const path = join(project, 'node_modules/ottla');
  const filter = (source: string): boolean => !source.endsWith('.cache');
  for (const name of ['dist', 'package.json']) {
    cpSync(join(ROOT, name), join(path, name), { recursive: true, filter });
  }
  symlinkSync(join(ROOT, 'node_modules'), join(path, 'node_modules'), 'junction');
  const command = [join(path, 'dist/ottla.js'), 'cache-code'];
  return { path, cacheCode: () => void execFileSync(process.execPath, command) };
}
