/** Root runs `npm run test:readme` in a small project that only root can enter. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { createInterface } from 'node:readline';
import { temporaryDir } from '../../compat-tests/support/ottla';
import { ROOT } from '../support/root';
import { skipIf } from '../support/skip';

const SCRIPTS = {
  'test:readme': 'node scripts/test-readme.js',
  start: 'echo ottla ready on localhost:1; true',
  test: 'node test.js',
};
const REPORT = `
  const directories = [process.cwd(), os.homedir(), os.tmpdir()];
  for (const directory of directories) fs.writeFileSync(directory + '/leftover', '');
  console.log(JSON.stringify({
    directories,
    ids: [process.getuid(), ...process.getgroups()],
    version: process.version,
    spawnError: require('node:child_process').spawnSync('no-such-program').error.code,
  }));`;

let project: ReturnType<typeof temporaryDir>;

/** `lastStatement` ends the project's test. Resolves when that test has printed its report. */
async function startReadmeTest(lastStatement: string) {
  const cwd = project.path;
  const imports = "const fs = require('node:fs'); const os = require('node:os');";
  cpSync(join(ROOT, 'scripts'), join(cwd, 'scripts'), { recursive: true });
  mkdirSync(join(cwd, 'dist'));
  writeFileSync(join(cwd, 'dist/ottla.js'), "console.log('tea');");
  writeFileSync(join(cwd, 'package.json'), JSON.stringify({ scripts: SCRIPTS }));
  writeFileSync(join(cwd, 'test.js'), imports + REPORT + lastStatement, { mode: 0o600 });
  const env = { ...process.env, TMPDIR: cwd, PATH: [cwd, process.env.PATH].join(delimiter) };
  const npm = spawn('npm', ['run', '--no-update-notifier', 'test:readme'], {
    cwd,
    env,
    detached: true,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const closed = once(npm, 'close');
  for await (const line of createInterface({ input: npm.stdout })) {
    if (line.startsWith('{')) return { npm, closed, report: JSON.parse(line) };
  }
  throw new Error("The project's test has not run.");
}

const describeAsRoot = skipIf(process.getuid?.() !== 0, 'only root can change the user').describe;

describeAsRoot('the README test of root', () => {
  beforeEach(() => {
    project = temporaryDir();
  });
  afterEach(() => project.end());

  test('runs as nobody, passes on the exit code and leaves nothing behind', async () => {
    const { npm, closed, report } = await startReadmeTest('process.exitCode = 3;');
    await closed;
    expect(report.ids).not.toContain(0);
    expect(report).toMatchObject({ version: process.version, spawnError: 'ENOENT' });
    expect(npm.exitCode).toBe(3);
    expect(report.directories.filter(existsSync)).toEqual([]);
    expect(readdirSync(project.path)).not.toContain('leftover');
    expect(statSync(project.path)).toMatchObject({ uid: 0, mode: 0o40700 });
  });

  test.each(['SIGINT', 'SIGTERM'])('leaves nothing behind after %s', async (signal) => {
    const { npm, closed, report } = await startReadmeTest('setInterval(() => {}, 1000);');
    process.kill(-Number(npm.pid), signal);
    await closed;
    expect(report.directories.filter(existsSync)).toEqual([]);
  });
});
