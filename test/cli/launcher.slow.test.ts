/** Runs the launcher with a small program in place of the bundle, so that tests can change it. */
import { execFile, execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  copyFileSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { skipIf, skipOnWindows } from '../support/skip';

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'ottla-launcher-'));
  copyFileSync(join(__dirname, '../../dist/ottla.js'), join(dir, 'ottla.js'));
  install('a');
});
afterEach(() => rmSync(dir, { recursive: true }));

function install(letter: string, hash = letter): void {
  const program = `module.exports = { main: () => process.stdout.write('${letter}') };`;
  writeFileSync(join(dir, 'command.js'), `${program}\n// ${hash.repeat(64)}`);
}
const start = (env = {}, command = 'start'): string =>
  execFileSync(process.execPath, [join(dir, 'ottla.js'), command], {
    env,
    encoding: 'utf8',
    timeout: 20_000,
  });
const caches = (): string[] =>
  readdirSync(dir)
    .filter((name) => name.endsWith('.cache'))
    .map((name) => join(dir, name));

test('the first start writes a cache, and the second one keeps it', () => {
  start();
  const written = caches().map((path) => statSync(path).ino);
  expect(written).toHaveLength(1);
  expect(start()).toBe('a');
  expect(caches().map((path) => statSync(path).ino)).toEqual(written);
});

test('a new bundle of the same length does not run the cached code of the old one', () => {
  start();
  install('b');
  expect(start()).toBe('b');
});

/** Leaves a cache whose code prints `a`, next to a bundle that prints `b`. Returns its path. */
function plantCache(): string {
  start();
  install('b', 'a');
  chmodSync(join(dir, 'command.js'), 0o644);
  return caches()[0] ?? '';
}

function expectReplaced(spoil: (path: string) => void): void {
  const path = plantCache();
  spoil(path);
  expect(start()).toBe('b');
  // Only the new cache can still print `b`.
  install('c', 'a');
  expect([start(), lstatSync(path).isFile(), caches()]).toEqual(['b', true, [path]]);
}

const rewrite = (change: (bytes: Buffer) => Buffer) => (path: string) =>
  writeFileSync(path, change(readFileSync(path)));

describe('a corrupt cache does not run, and is replaced', () => {
  test.each<[string, (path: string) => void]>([
    ['it ends in its code', (path) => truncateSync(path, 200)],
    ['it ends in its header', (path) => truncateSync(path, 66)],
    ['a block of it is zeroed', rewrite((bytes) => bytes.fill(0, 128, 256))],
    ['its last byte is wrong', rewrite((bytes) => bytes.fill(0x55, bytes.length - 1))],
  ])('if %s', (_, spoil) => expectReplaced(spoil));
});

test('a directory in the place of the cache stays, and no other file is left behind', () => {
  const path = plantCache();
  rmSync(path);
  mkdirSync(path);
  expect([start(), caches()]).toEqual(['b', [path]]);
});

test('parallel first starts leave one cache that works', async () => {
  const run = () => promisify(execFile)(process.execPath, [join(dir, 'ottla.js'), 'start']);
  await Promise.all([run(), run(), run()]);
  install('b', 'a');
  expect([start(), caches().length]).toEqual(['a', 1]);
});

skipOnWindows('Windows has no user ids').describe('where files have owners', () => {
  function link(path: string): void {
    renameSync(path, `${path}.target`);
    symlinkSync(`${path}.target`, path);
  }

  function pipe(path: string): void {
    rmSync(path);
    execFileSync('mkfifo', [path]);
  }

  test.each<[string, (path: string) => void]>([
    ['its group can write it', (path) => chmodSync(path, 0o664)],
    ['everybody can write it', (path) => chmodSync(path, 0o646)],
    ['it is a link', link],
    ['it is a pipe', pipe],
  ])('a cache does not run, and is replaced, if %s', (_, spoil) => expectReplaced(spoil));

  const testAsRoot = skipIf(process.getuid?.() !== 0, 'only root can give a file away').test;
  testAsRoot("another user's cache is replaced", () =>
    expectReplaced((path) => chownSync(path, 12345, 0)),
  );

  test.each(['644', '600', '444'])(
    'with umask 000, code with mode %s gets such a cache',
    (mode) => {
      chmodSync(join(dir, 'command.js'), mode);
      const command = [process.execPath, join(dir, 'ottla.js'), 'start'];
      execFileSync('sh', ['-c', 'umask 000 && "$@"', 'sh', ...command]);
      expect(caches().map((path) => (statSync(path).mode & 0o777).toString(8))).toEqual([mode]);
    },
  );

  test('a read-only installation uses its cache', () => {
    for (const path of [plantCache(), join(dir, 'command.js')]) chmodSync(path, 0o444);
    chmodSync(dir, 0o555);
    const printed = start();
    chmodSync(dir, 0o700);
    expect(printed).toBe('a');
  });
});

test("Node's own cache, whose directory other users may own, stays off", () => {
  const spy = join(dir, 'spy.js');
  writeFileSync(spy, "require('node:module').enableCompileCache = () => process.exit(1);");
  expect(start({ NODE_OPTIONS: `--require ${JSON.stringify(spy)}` })).toBe('a');
});

test('NODE_DISABLE_COMPILE_CACHE turns the cache off', () => {
  expect(start({ NODE_DISABLE_COMPILE_CACHE: '1' })).toBe('a');
  expect(caches()).toEqual([]);
});

describe('a lazy part', () => {
  function installLazy(letter: string): void {
    const main = `module.exports = { main: () => require('./command.part.js')() };`;
    const lazy = `module.exports = () => process.stdout.write('${letter}');`;
    writeFileSync(join(dir, 'command.js'), `${main}\n// ${'m'.repeat(64)}`);
    writeFileSync(join(dir, 'command.part.js'), `${lazy}\n// ${letter.repeat(64)}`);
  }

  test("has a cache of its own, which all of Kafka's scripts share", () => {
    installLazy('a');
    start({}, 'kafka-topics');
    const written = caches().map((path) => statSync(path).ino);
    expect(written).toHaveLength(2);
    expect(start({}, 'cub')).toBe('a');
    expect(caches().map((path) => statSync(path).ino)).toEqual(written);
  });

  test('does not run old code if only this part has changed', () => {
    installLazy('a');
    start();
    installLazy('b');
    expect(start()).toBe('b');
  });
});

test.each([['kafka-unknown'], ['start', '--unknown']])(
  'with cached code, a wrong command still gets its message: %s',
  (...args) => {
    const ottla = join(__dirname, '../../dist/ottla.js');
    const { status, stderr } = spawnSync(process.execPath, [ottla, ...args], { encoding: 'utf8' });
    expect({ status, stderr }).toEqual({ status: 2, stderr: expect.stringContaining('unknown') });
  },
);
