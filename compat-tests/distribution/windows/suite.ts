/**
 * Runs the packed package with Node.js for Windows in Wine. The tests are those of the project
 * `embed/projects/systems`, which the GitHub workflow runs on the real systems.
 */
import { doesNotMatch, match } from 'node:assert';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cacheDir, installFromCondaForge } from '../../support/cache';
import { isInstalled, requireSuccess, run, runOrThrow } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { packedPackage, QUIET_ENV, ROOT } from '../../testing/embed/project';

const NODE_DIR = cacheDir('node-22-windows');
const TIMEOUT_MS = 300_000;
/**
 * Debian's Wine has no preloader that reserves the fixed addresses of Windows. With address space
 * randomization, the heap covers one of them in about one process of 4,000, which then cannot start.
 */
const WITHOUT_ASLR = 'setarch --addr-no-randomize';
const FILES = {
  memory: 'kafkajs works with a broker and a cluster in memory, with every compression',
  disk: 'a directory is locked, recovered and compacted, and topics with any name are deleted',
  cluster: 'the processes of `ottla cluster` serve kafkajs and stop cleanly',
  exec: '`ottla exec` runs `npm test` and other commands',
  child: 'a broker in a child process works, and ends when its parent is killed',
};

export const suites: readonly OwnBrokersSuite[] = [
  {
    name: 'windows',
    broker: 'own',
    missing: async () => {
      if (process.arch !== 'x64') return 'Node.js for Windows needs an x64 processor';
      if (!(await isInstalled('wine'))) return 'Wine is missing (Debian: wine and wine64)';
      if ((await run('sh', ['-c', `${WITHOUT_ASLR} true`])).exitCode !== 0) {
        return `Wine needs \`${WITHOUT_ASLR}\`, which is missing or not permitted here`;
      }
      const options = ['--platform', 'win-64', '--no-deps'];
      return installFromCondaForge('Node.js for Windows', NODE_DIR, ['nodejs=22', ...options]);
    },
    cases: Object.entries(FILES).map(([file, name]) => ({ name, run: () => runTests(file) })),
  },
];

let installed: Promise<string> | undefined;

async function runTests(file: string): Promise<void> {
  installed ??= install();
  const dir = await installed;
  try {
    const report = await wine(dir, 'node', '--test', '--test-reporter=tap', `${file}.test.mjs`);
    match(report, /^# pass [1-9]/m);
    doesNotMatch(report, /^# (fail|cancelled|skipped) [1-9]/m);
  } finally {
    stopWine(dir);
  }
}

/** Returns a temporary directory with Wine's drive C: and the project. */
async function install(): Promise<string> {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-windows-'));
  process.on('exit', () => rmSync(dir, { recursive: true, force: true }));
  const cwd = join(dir, 'project');
  cpSync(join(ROOT, 'compat-tests/testing/embed/projects/systems'), cwd, { recursive: true });
  cpSync(join(__dirname, 'wine.cjs'), join(cwd, 'wine.cjs'));
  const installPackage = async (): Promise<void> => {
    const options = ['--os=win32', '--cpu=x64', '--prefer-offline', '--no-audit', '--no-fund'];
    const args = ['install', ...options, await packedPackage()];
    await runOrThrow('npm', args, { cwd, timeoutMs: TIMEOUT_MS });
  };
  // Wine 8 claims to be Windows 7, which Node.js refuses.
  const createWindows = () => wine(dir, 'winecfg', '-v', 'win10').finally(() => stopWine(dir));
  await Promise.all([installPackage(), createWindows()]);
  return dir;
}

/** Returns the output. It goes through a file, because Node.js cannot use a pipe of Linux. */
async function wine(dir: string, ...command: readonly string[]): Promise<string> {
  const file = join(dir, 'output.txt');
  const args = ['-c', `exec ${WITHOUT_ASLR} wine "$@" >"$0" 2>&1 </dev/null`, file, ...command];
  const options = { cwd: join(dir, 'project'), env: wineEnv(dir), timeoutMs: TIMEOUT_MS };
  const finished = await run('sh', args, options).catch((error: Error) => {
    throw new Error(`${error.message}\n${readFileSync(file, 'utf8')}`);
  });
  const stdout = readFileSync(file, 'utf8');
  return requireSuccess({ ...finished, stdout, stderr: '' }, 'wine', command).stdout;
}

/** Ends only the processes that use this directory. It fails if there are none. */
function stopWine(dir: string): void {
  spawnSync('wineserver', ['-k'], { env: { ...process.env, ...wineEnv(dir) } });
}

/** Wine shows all files of this machine on the drive Z:. */
const windowsPath = (path: string): string => `Z:${path.replaceAll('/', '\\')}`;

const wineEnv = (dir: string): Record<string, string> => ({
  ...QUIET_ENV,
  WINEPREFIX: join(dir, 'wine'),
  WINEPATH: windowsPath(NODE_DIR),
  WINEDEBUG: '-all',
  // Otherwise Wine offers to install .NET and a browser, and adds entries to the user's menus.
  WINEDLLOVERRIDES: 'mscoree=;mshtml=;winemenubuilder.exe=',
  DISPLAY: '',
  LC_ALL: 'C.UTF-8',
  NODE_OPTIONS: `--title=node --require ${JSON.stringify(windowsPath(`${dir}/project/wine.cjs`))}`,
  NODE_EXTRA_CA_CERTS: '',
  npm_config_update_notifier: 'false',
});
