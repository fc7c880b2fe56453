import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runOrThrow } from '../../../compat-tests/support/process';
import { lockFile } from '../../../src/platform/disk/dir-lock';
import { ROOT } from '../../support/root';
import { skipWithoutTool } from '../../support/skip';

const JAVA_LOCKER = `
  import java.io.RandomAccessFile;
  import java.nio.channels.FileLock;
  public class Locker {
    public static void main(String[] args) throws Exception {
      FileLock lock = new RandomAccessFile(args[0], "rw").getChannel().tryLock();
      System.out.println(lock == null ? "refused" : "held");
      System.in.read();
    }
  }
`;
const NODE_LOCKER = `
  const { openSync } = require('node:fs');
  const { tryLock } = require(process.argv[2]);
  console.log(tryLock(openSync(process.argv[1], 'a+')) ? 'held' : 'refused');
  setInterval(() => undefined, 1000);
`;

let dir: string;
let path: string;
let children: ChildProcess[];

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'ottla-lock-'));
  path = join(dir, '.lock');
  children = [];
});
afterEach(() => {
  for (const child of children) child.kill('SIGKILL');
  rmSync(dir, { recursive: true, force: true });
});

/** Starts a process that tries to take the lock, and returns its output. */
function locker(command: string, args: readonly string[]): Promise<string> {
  const child = spawn(command, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  children.push(child);
  return new Promise((resolve) => {
    child.stdout?.once('data', (line: Buffer) => resolve(line.toString().trim()));
  });
}

const nodeLocker = (): Promise<string> =>
  locker(process.execPath, ['-e', NODE_LOCKER, path, require.resolve('fs-native-extensions')]);

const kill = (): Promise<void> =>
  new Promise((resolve) => {
    children[0]?.once('exit', () => resolve());
    children[0]?.kill('SIGKILL');
  });

test('a lock of another process is released when that process is killed', async () => {
  expect(await nodeLocker()).toBe('held');
  expect(lockFile(path)).toBeUndefined();
  await kill();
  const lock = lockFile(path);
  expect(lock?.isEnforced).toBe(true);
  expect(await nodeLocker()).toBe('refused');
  lock?.unlock();
});

const hasJava = spawnSync('java', ['-version']).status === 0;

const testWithJava = skipWithoutTool('Java', hasJava).test;

testWithJava('our lock and that of a Java process exclude each other', async () => {
  const source = join(dir, 'Locker.java');
  writeFileSync(source, JAVA_LOCKER);
  expect(await locker('java', [source, path])).toBe('held');
  expect(lockFile(path)).toBeUndefined();
  await kill();
  const lock = lockFile(path);
  expect(lock?.isEnforced).toBe(true);
  expect(await locker('java', [source, path])).toBe('refused');
  lock?.unlock();
});

test('on a machine without a build of the lock, no parent directory is searched for one', async () => {
  // Another user can create this file if ottla is installed below /tmp.
  const foreignDir = join(dir, 'foreign/fs-native-extensions/prebuilds/linux-ppc64');
  mkdirSync(foreignDir, { recursive: true });
  writeFileSync(join(foreignDir, 'fs-native-extensions.node.js'), 'console.log("foreign code");');
  const script = `
    const { lockFile } = require(${JSON.stringify(join(ROOT, 'src/platform/disk/dir-lock'))});
    Object.defineProperties(process, { platform: { value: 'linux' }, arch: { value: 'ppc64' } });
    console.log(lockFile(${JSON.stringify(path)}).isEnforced);`;
  // Node.js searches NODE_PATH just as it does the parent directories.
  const env = { NODE_PATH: join(dir, 'foreign') };
  const args = ['-r', require.resolve('ts-node/register/transpile-only'), '-e', script];
  expect((await runOrThrow(process.execPath, args, { env })).stdout).toBe('false\n');
});

test('if the system has no such locks, the directory is used without one and a warning is logged', () => {
  jest.isolateModules(() => {
    const build = `prebuilds/${process.platform}-${process.arch}/fs-native-extensions.node`;
    jest.doMock(`fs-native-extensions/${build}`, () => {
      throw new Error('no native build was found for this machine');
    });
    const unlocked =
      require('../../../src/platform/disk/dir-lock') as typeof import('../../../src/platform/disk/dir-lock');
    const lock = unlocked.lockFile(path);
    expect(lock?.isEnforced).toBe(false);
    expect(unlocked.lockFile(path)).toBeDefined();
    lock?.unlock();
  });
});
