/** Runs the launcher with a small program in place of the bundle, so that tests can change it. */
import { execFileSync, spawnSync } from 'node:child_process';
import {
  copyFileSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ottla-launcher-'));
  copyFileSync(join(__dirname, '../../dist/ottla.js'), join(folder, 'ottla.js'));
  install('a');
});
afterEach(() => rmSync(folder, { recursive: true }));

function install(letter: string): void {
  const program = `module.exports = { main: () => process.stdout.write('${letter}') };`;
  writeFileSync(join(folder, 'command.js'), `${program}\n// ${letter.repeat(64)}`);
}
const start = (env = {}, command = 'start'): string =>
  execFileSync(process.execPath, [join(folder, 'ottla.js'), command], { env, encoding: 'utf8' });
const caches = (): string[] =>
  readdirSync(folder)
    .filter((name) => name.endsWith('.cache'))
    .map((name) => join(folder, name));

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

test('an incomplete cache is replaced', () => {
  start();
  const [path = ''] = caches();
  truncateSync(path, 200);
  expect(start()).toBe('a');
  expect(statSync(path).size).toBeGreaterThan(200);
});

test('NODE_DISABLE_COMPILE_CACHE turns the cache off', () => {
  expect(start({ NODE_DISABLE_COMPILE_CACHE: '1' })).toBe('a');
  expect(caches()).toEqual([]);
});

describe('a lazy part', () => {
  function installLazy(letter: string): void {
    const main = `module.exports = { main: () => require('./command.part.js')() };`;
    const lazy = `module.exports = () => process.stdout.write('${letter}');`;
    writeFileSync(join(folder, 'command.js'), `${main}\n// ${'m'.repeat(64)}`);
    writeFileSync(join(folder, 'command.part.js'), `${lazy}\n// ${letter.repeat(64)}`);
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
