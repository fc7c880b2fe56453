/** Installs Docker or a base image from Debian, for machines without an engine or a registry. */
import { cpSync, mkdirSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { machine } from 'node:os';
import { join } from 'node:path';
import { cacheDir, installFromCondaForge, installOnce } from '../../../support/cache';
import { isInstalled, runOrThrow } from '../../../support/process';

const PACKAGES = ['docker.io', 'containerd', 'runc', 'tini', 'iptables', 'busybox', 'debootstrap'];
const LONG = { timeoutMs: 900_000 };

/**
 * Unpacks Docker and debootstrap into the cache directory, without installing them. Returns the
 * variables with which they run. Throws if that is not possible here.
 */
export async function debianPrograms(): Promise<Record<string, string>> {
  if (process.getuid?.() !== 0 || !(await isInstalled('apt-get'))) {
    throw new Error('only root on Debian can set one up for the tests');
  }
  const root = cacheDir('docker-engine');
  const problem = await installOnce("Debian's Docker", root, async () => {
    const archives = join(root, 'archives');
    mkdirSync(join(archives, 'partial'), { recursive: true });
    await runOrThrow('apt-get', ['update'], LONG);
    // This also downloads the libraries that the machine lacks.
    const options = ['--download-only', '--reinstall', '--yes', '--no-install-recommends'];
    const place = `-oDir::Cache::archives=${archives}`;
    await runOrThrow('apt-get', ['install', ...options, place, ...PACKAGES], LONG);
    for (const name of readdirSync(archives).filter((each) => each.endsWith('.deb'))) {
      await runOrThrow('dpkg', ['--extract', join(archives, name), root], LONG);
    }
    rmSync(archives, { recursive: true });
    symlinkSync('xtables-legacy-multi', join(root, 'usr/sbin/iptables'));
  });
  if (problem !== undefined) throw new Error(problem);
  const libraries = join(root, `usr/lib/${machine()}-linux-gnu`);
  const programs = ['usr/sbin', 'usr/bin', 'sbin', 'bin'].map((path) => join(root, path));
  return {
    PATH: [...programs, process.env.PATH].join(':'),
    LD_LIBRARY_PATH: libraries,
    XTABLES_LIBDIR: join(libraries, 'xtables'),
    DEBOOTSTRAP_DIR: join(root, 'usr/share/debootstrap'),
  };
}

/**
 * Returns a tar file with what the official slim image has: a minimal Debian, Node.js with npm
 * (here in /opt/node) and the user `node`. Throws if it cannot be made here.
 */
export async function baseArchive(nodeVersion: string): Promise<string> {
  const dir = cacheDir(`base-image-${nodeVersion}`);
  const [root, archive] = [join(dir, 'root'), join(dir, 'base.tar')];
  const problem = await installOnce('A base image', dir, async () => {
    const env = await debianPrograms();
    const node = ['--relocate-prefix', '/opt/node', `nodejs=${nodeVersion}`];
    const missing = await installFromCondaForge('Node.js', join(dir, 'node'), node);
    if (missing !== undefined) throw new Error(missing);
    // In a namespace, so that an interrupted run leaves no mounts.
    const debootstrap = ['debootstrap', '--variant=minbase', 'bookworm', root];
    await runOrThrow('unshare', ['--mount', ...debootstrap], { ...LONG, env });
    await runOrThrow('mv', [join(dir, 'node'), join(root, 'opt/node')]);
    await runOrThrow('chroot', [root, '/usr/sbin/useradd', '--uid=1000', '--create-home', 'node']);
    const { NODE_EXTRA_CA_CERTS: certificates } = process.env;
    if (certificates) cpSync(certificates, join(root, 'etc/proxy.crt'), { dereference: true });
    const unused = ['var/cache/apt/*', 'var/lib/apt/lists/*', 'usr/share/locale/*'];
    const excluded = unused.map((path) => `--exclude=./${path}`);
    await runOrThrow('tar', ['-cf', archive, '-C', root, ...excluded, '.'], LONG);
    rmSync(root, { recursive: true });
  });
  if (problem !== undefined) throw new Error(problem);
  return archive;
}
