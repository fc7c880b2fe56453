/**
 * Installs the packages of a lock file of Yarn 1 with npm.
 *
 * Yarn downloads from the URLs in that file, which are unreachable behind a company's mirror.
 * `npm install` can read the file, but replaces some of its versions. So we convert it to npm's
 * format without the URLs, and `npm ci` uses the registry, login and proxy that npm always uses.
 */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { runOrThrow } from '../../support/process';

/** Version ranges by package name. */
type Dependencies = Readonly<Record<string, string>>;

interface LockedPackage {
  readonly version: string;
  readonly integrity: string;
  readonly dependencies: Dependencies;
}

const PROJECT_NPMRC = join(__dirname, '../../../.npmrc');
const INSTALL_TIMEOUT_MS = 600_000;

/**
 * Creates `node_modules` in `projectDir`, without optional dependencies and without running any
 * script. Rejects with npm's output if a download fails or has the wrong checksum. The project is
 * then unchanged, so that the next run does not mistake half an installation for a complete one.
 */
export async function installFromYarnLock(projectDir: string): Promise<void> {
  const manifest = JSON.parse(fs.readFileSync(join(projectDir, 'package.json'), 'utf8'));
  const dependencies: Dependencies = { ...manifest.dependencies, ...manifest.devDependencies };
  const yarnLock = parseYarnLock(fs.readFileSync(join(projectDir, 'yarn.lock'), 'utf8'));
  const packages = { '': { dependencies }, ...layOutPackages(dependencies, yarnLock) };
  const npmLock = { lockfileVersion: 3, packages };

  const stagingDir = fs.mkdtempSync(join(projectDir, '.install-'));
  try {
    fs.writeFileSync(join(stagingDir, 'package.json'), JSON.stringify({ dependencies }));
    fs.writeFileSync(join(stagingDir, 'package-lock.json'), JSON.stringify(npmLock));
    if (fs.existsSync(PROJECT_NPMRC)) fs.copyFileSync(PROJECT_NPMRC, join(stagingDir, '.npmrc'));
    await runOrThrow('npm', ['ci', '--ignore-scripts', '--no-audit', '--loglevel=error'], {
      cwd: stagingDir,
      timeoutMs: INSTALL_TIMEOUT_MS,
    });
    fs.renameSync(join(stagingDir, 'node_modules'), join(projectDir, 'node_modules'));
  } finally {
    fs.rmSync(stagingDir, { recursive: true, force: true });
  }
}

/** Returns the package for each `name@range`. */
function parseYarnLock(text: string): Map<string, LockedPackage> {
  const packages = new Map<string, LockedPackage>();
  const entries = text.replace(/["\r]/g, '').matchAll(/^(\S.*):\n((?: .*\n)+)/gm);
  for (const [, specifiers = '', body = ''] of entries) {
    const version = /^ {2}version (.+)/m.exec(body)?.[1];
    const integrity = /^ {2}integrity (.+)/m.exec(body)?.[1];
    if (version === undefined || integrity === undefined) {
      throw new Error(`yarn.lock has no version or no checksum for ${specifiers}.`);
    }
    const dependencyLines = /^ {2}dependencies:\n((?: {4}.*\n)+)/m.exec(body)?.[1] ?? '';
    const dependencies = Object.fromEntries(
      [...dependencyLines.matchAll(/(\S+) (.+)/g)].map(([, name, range]) => [name, range]),
    );
    for (const specifier of specifiers.split(', ')) {
      packages.set(specifier, { version, integrity, dependencies });
    }
  }
  return packages;
}

/**
 * Returns the packages by directory. The first version of a package goes to the top, and any other
 * version below the package that needs it.
 */
function layOutPackages(
  rootDependencies: Dependencies,
  yarnLock: ReadonlyMap<string, LockedPackage>,
): Record<string, LockedPackage> {
  const packages: Record<string, LockedPackage> = {};
  // `searchPath` has the directories in which Node.js looks for a dependency, the nearest first.
  const queue = [{ dependencies: rootDependencies, searchPath: ['node_modules'] }];
  for (const { dependencies, searchPath } of queue) {
    for (const [name, range] of Object.entries(dependencies)) {
      const locked = yarnLock.get(`${name}@${range}`);
      if (locked === undefined) throw new Error(`yarn.lock lacks ${name}@${range}.`);
      const visible = searchPath.map((dir) => packages[`${dir}/${name}`]).find(Boolean);
      if (visible?.version === locked.version) continue;
      const parentDirs = visible === undefined ? ['node_modules'] : searchPath;
      const packageDir = `${parentDirs[0]}/${name}`;
      packages[packageDir] = locked;
      queue.push({
        dependencies: locked.dependencies,
        searchPath: [`${packageDir}/node_modules`, ...parentDirs],
      });
    }
  }
  return packages;
}
