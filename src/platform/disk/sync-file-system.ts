/** Linux's syncfs, which Node.js does not offer. The standard command `sync -f` calls it. */
import { statfsSync } from 'node:fs';

/**
 * The file systems on which syncfs is as good as an fsync of every file, by their numbers in
 * statfs(2). With FUSE, for example, it is not.
 */
const FILE_SYSTEMS = {
  ext4: 0xef53,
  xfs: 0x58465342,
  btrfs: 0x9123683e,
  overlay: 0x794c7630,
  tmpfs: 0x01021994,
};

/** See `Disk.syncFileSystem`. */
export async function syncFileSystem(path: string): Promise<boolean> {
  if (process.platform !== 'linux') return false;
  if (!Object.values(FILE_SYSTEMS).includes(statfsSync(path).type)) return false;
  const { spawn }: typeof import('node:child_process') = require('node:child_process');
  return new Promise<boolean>((resolve, reject) => {
    spawn('/bin/sync', ['-f', path], { stdio: 'ignore' })
      .once('error', reject)
      .once('exit', (exitCode) => resolve(exitCode === 0));
    // The command may be missing or forbidden. If the disk has failed, the caller's fsyncs say so.
  }).catch(() => false);
}
