/** Installs the package in small projects, like npm does. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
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
  readonly dependencies: Readonly<Record<string, string>>;
  readonly devDependencies: Readonly<Record<string, string>>;
  readonly bin?: string | Readonly<Record<string, string>>;
}

export const manifestIn = (dir: string): Manifest =>
  JSON.parse(readFileSync(join(dir, 'package.json'), 'utf8'));

let packed: Promise<string> | undefined;

/** Builds and packs the package once. Returns the path of the archive. */
export function packedPackage(): Promise<string> {
  packed ??= pack();
  return packed;
}

async function pack(): Promise<string> {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-package-'));
  process.on('exit', () => rmSync(dir, { recursive: true, force: true }));
  const args = ['pack', '--silent', '--pack-destination', dir];
  const { stdout } = await runOrThrow('npm', args, { cwd: ROOT, timeoutMs: 600_000 });
  return join(dir, stdout.trim());
}

/**
 * Calls `use` with a temporary copy of a project, in which ottla is installed. The project can load
 * only ottla's dependencies, the `TOOLS`, and the `packages`, which map names to directories.
 */
export async function inCopyOf<T>(
  project: string,
  packages: ReadonlyMap<string, string>,
  use: (dir: string) => Promise<T>,
): Promise<T> {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-embed-'));
  const modules = join(dir, 'node_modules');
  try {
    cpSync(project, dir, {
      recursive: true,
      filter: (path) => basename(path) !== 'node_modules',
    });
    const ottla = join(modules, 'ottla');
    mkdirSync(ottla, { recursive: true });
    await runOrThrow('tar', ['-xzf', await packedPackage(), '--strip-components=1', '-C', ottla]);
    linkCommands(modules, 'ottla');
    const names = [...Object.keys(manifestIn(ROOT).dependencies), ...TOOLS, ...packages.keys()];
    for (const name of new Set(names)) {
      link(packages.get(name) ?? join(ROOT, 'node_modules', name), join(modules, name));
      linkCommands(modules, name);
    }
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
