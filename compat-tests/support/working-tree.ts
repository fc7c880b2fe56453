/** Copies the project for tests that change its files. */
import { cpSync, existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { runOrThrow } from './process';

const ROOT = resolve(__dirname, '../..');

/** The copy includes changes that are not committed, but no files that git ignores. */
export async function copyWorkingTree(targetDir: string): Promise<void> {
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const { stdout } = await runOrThrow('git', args, { cwd: ROOT });
  for (const file of stdout.split('\0')) {
    if (file === '' || !existsSync(join(ROOT, file))) continue;
    cpSync(join(ROOT, file), join(targetDir, file), { verbatimSymlinks: true });
  }
}
