/** Puts the built package into a project, as npm does: without any cache of compiled code. */
import { cpSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';

const ROOT = join(__dirname, '..');

/** Copies the package from a built checkout, and returns the directory of the copy. */
export function installCopy(project: string, checkout = ROOT): string {
  const path = join(project, 'node_modules/ottla');
  const filter = (source: string): boolean => !source.endsWith('.cache');
  for (const name of ['dist', 'package.json']) {
    cpSync(join(checkout, name), join(path, name), { recursive: true, filter });
  }
  symlinkSync(join(checkout, 'node_modules'), join(path, 'node_modules'), 'junction');
  return path;
}

/** Restores the package in `path` to its state before the first run. */
export function removeCaches(path: string): void {
  const caches = readdirSync(join(path, 'dist')).filter((name) => name.endsWith('.cache'));
  for (const name of caches) rmSync(join(path, 'dist', name));
}
