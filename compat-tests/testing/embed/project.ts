/** Installs the package in small projects, like npm does. */
import { hash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { runOrThrow } from '../../support/process';

export const ROOT = resolve(__dirname, '../../..');
/** The packages of this repository that the projects need besides ottla. */
const TOOLS = [
  'pg',
  ...['vitest', 'jest', 'typescript', 'kafkajs', '@types/node'],
  ...['jest-environment-jsdom', '@happy-dom/jest-environment', 'jsdom', 'happy-dom'],
];
export const QUIET_ENV = { KAFKAJS_NO_PARTITIONER_WARNING: '1', NO_COLOR: '1' };

interface Manifest {
  readonly files: readonly string[];
  readonly dependencies: Readonly<Record<string, string>>;
  readonly devDependencies: Readonly<Record<string, string>>;
  readonly bin?: string | Readonly<Record<string, string>>;
}

export const manifestIn = (dir: string): Manifest =>
  JSON.parse(readFileSync(join(dir, 'package.json'), 'utf8'));

const PACKED_DIR = join(ROOT, 'build/packed');
let packed: Promise<string> | undefined;

/** Builds and packs the package, unless another suite has. Returns the path of the archive. */
export function packedPackage(): Promise<string> {
  packed ??= pack();
  return packed;
}

/** Changes whenever a file of the package changes. */
async function hashPackageState(): Promise<string> {
  // The build records the state of everything that dist/ is made of.
  await runOrThrow(process.execPath, ['scripts/build.js'], { cwd: ROOT, timeoutMs: 600_000 });
  const sources = readFileSync(join(ROOT, 'dist/sources.cache'), 'utf8');
  const paths = manifestIn(ROOT)
    .files.filter((name) => !/^!?dist\b/.test(name))
    .flatMap((name) => withDescendants(join(ROOT, name)));
  return hash('sha256', [sources, ...paths.map((path) => statSync(path).ctimeMs)].join());
}

function withDescendants(path: string): string[] {
  if (!statSync(path).isDirectory()) return [path];
  return [path, ...readdirSync(path).flatMap((name) => withDescendants(join(path, name)))];
}

async function pack(): Promise<string> {
  const state = await hashPackageState();
  const archive = join(PACKED_DIR, `${state}.tgz`);
  if (existsSync(archive)) return archive;
  mkdirSync(PACKED_DIR, { recursive: true });
  for (const name of readdirSync(PACKED_DIR).filter((other) => !other.startsWith(state))) {
    rmSync(join(PACKED_DIR, name), { recursive: true, force: true });
  }
  // A suite that runs at the same time must never read an incomplete archive.
  const dir = mkdtempSync(join(PACKED_DIR, state));
  const args = ['pack', '--silent', '--pack-destination', dir];
  const { stdout } = await runOrThrow('npm', args, { cwd: ROOT, timeoutMs: 600_000 });
  renameSync(join(dir, stdout.trim()), archive);
  rmSync(dir, { recursive: true });
  return archive;
}

/**
 * Returns a temporary copy of a project, in which ottla is installed. The project can load only
 * ottla's dependencies, the `TOOLS`, and the `packages`, which map names to directories.
 */
export async function createCopyOf(
  project: string,
  packages: ReadonlyMap<string, string>,
): Promise<string> {
  const archive = await packedPackage();
  const dir = mkdtempSync(join(tmpdir(), 'ottla-embed-'));
  const modules = join(dir, 'node_modules');
  cpSync(project, dir, {
    recursive: true,
    filter: (path) => basename(path) !== 'node_modules',
  });
  const ottla = join(modules, 'ottla');
  mkdirSync(ottla, { recursive: true });
  await runOrThrow('tar', ['-xzf', archive, '--strip-components=1', '-C', ottla]);
  linkCommands(modules, 'ottla');
  const names = [...Object.keys(manifestIn(ROOT).dependencies), ...TOOLS, ...packages.keys()];
  for (const name of new Set(names)) {
    link(packages.get(name) ?? join(ROOT, 'node_modules', name), join(modules, name));
    linkCommands(modules, name);
  }
  return dir;
}

/** Calls `use` with the result of `createCopyOf`, and then deletes that directory. */
export async function inCopyOf<T>(
  project: string,
  packages: ReadonlyMap<string, string>,
  use: (dir: string) => Promise<T>,
): Promise<T> {
  const dir = await createCopyOf(project, packages);
  try {
    return await use(dir);
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

function linkCommands(modules: string, name: string): void {
  const { bin = {} } = manifestIn(join(modules, name));
  for (const [command, file] of Object.entries(typeof bin === 'string' ? { [name]: bin } : bin)) {
    link(join(modules, name, file), join(modules, '.bin', command));
  }
}

function link(target: string, path: string): void {
  mkdirSync(dirname(path), { recursive: true });
  symlinkSync(target, path);
}

/**
 * Installs ottla in a copy of a directory of `projects/`. `use` runs Node.js there and gets its
 * output. `program` is the Node.js to run.
 */
export function inProject(
  project: string,
  use: (node: (...args: string[]) => Promise<string>) => Promise<void>,
  program = process.execPath,
): Promise<void> {
  const env = { ...QUIET_ENV, NODE_EXTRA_CA_CERTS: '' };
  return inCopyOf(join(__dirname, 'projects', project), new Map(), (cwd) =>
    use(async (...args) => {
      const { stdout, stderr } = await runOrThrow(program, args, { cwd, env });
      return stdout + stderr;
    }),
  );
}
