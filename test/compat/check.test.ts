/** `npm run check` finds the changed files, and picks their tests. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../support/root';
import { skipIf } from '../support/skip';

const TABLE = require('../../scripts/check-table') as Readonly<Record<string, string>>;
const { changedFiles, defaultBase, findRelatedTests, rowsOf, stepsOf } =
  require('../../scripts/check') as {
    findRelatedTests(file: string, fastTests: ReadonlyMap<string, string>): string[];
    changedFiles(dir: string, base: string): string[];
    defaultBase(dir: string): string;
    rowsOf(files: readonly string[]): object[];
    stepsOf(rows: object[], slowTests: readonly string[]): { command: string[] }[];
  };

const TEST_DIRS = new Set(
  Object.values(TABLE).flatMap((row) => row.split(' ').filter((word) => word.includes('/'))),
);
const SLOW_TESTS = ['cli/kafka-scripts', 'group', 'tools/endpoints'].map(
  (name) => `test/${name}/a.slow.test.ts`,
);

const [SERVER, BROKER, HTTP, METRICS, WEB] = [
  'test/server/handlers/a.test.ts',
  'test/broker/a.test.ts',
  'test/tools/http/a.test.ts',
  'test/tools/metrics/a.test.ts',
  'test/web/a.test.ts',
] as const;
const FAST_TESTS = new Map([
  [SERVER, ''],
  [BROKER, "import '../../src/server/imported'; import '../server/support/node';"],
  [HTTP, "require('../../../scripts/imported');"],
  [METRICS, "read('docs/a.md');"],
  [WEB, ''],
]);

test.each([
  ['src/server/a.ts', [SERVER]],
  ['src/server/imported.ts', [SERVER, BROKER]],
  ['test/server/support/node.ts', [SERVER, BROKER]],
  ['src/tools/http/a.ts', [HTTP]],
  ['web/a.tsx', [WEB]],
  [BROKER, [BROKER]],
  ['scripts/imported.js', [HTTP]],
  ['src/server/README.md', [METRICS]],
  ['examples/a.js', []],
  ...['src/index.ts', 'test/support/a.ts', 'test/stories/groups/a.story', 'package.json'].map(
    (file): [string, string[]] => [file, [...FAST_TESTS.keys()]],
  ),
])('the quick check of %s runs %j', (file, tests) => {
  expect(findRelatedTests(file, FAST_TESTS)).toEqual(tests);
});

test.each([
  [['src/group/README.md'], []],
  [['docs/guides/tour.md'], ['compat --short tour']],
  [
    ['src/cli/kafka-scripts/a.ts'],
    ['test:slow test/cli/kafka-scripts/', 'compat --short kafka-tools api'],
  ],
  [['test/group/a.ts', 'test/tools/http/a.ts'], ['test:slow test/group/']],
  [['test/group/a.ts', 'jest.config.js'], ['test:slow']],
  [
    ['web/a.tsx', 'test/fuzz/a.ts'],
    ['test:browser', 'fuzz'],
  ],
  [
    ['Dockerfile', 'action.yml', 'compat-tests/distribution/image/a.ts'],
    ['compat --short install', 'compat image'],
  ],
])('with --all, %j runs lint, layers, npm test and %j', (files, more) => {
  const commands = stepsOf(rowsOf(files), SLOW_TESTS).map(({ command }) =>
    command.filter((word) => !['npm', 'run', '--silent', '--'].includes(word)).join(' '),
  );
  expect(commands).toEqual(['lint', 'layers', 'test', ...more]);
});

test.each(['src/new/a.ts', 'src/groups/a.ts', 'compat-tests/new/suite.ts', 'Dockerfile.old'])(
  'a file without a row is an error: %s',
  (file) => expect(() => rowsOf(['README.md', file])).toThrow(`check-table.js for:\n  ${file}`),
);

test('the table has a row for every module, and for every directory of compat-tests', () => {
  const list = (dir: string) =>
    readdirSync(join(ROOT, dir), { withFileTypes: true })
      .filter(({ name }) => name !== '.DS_Store')
      .map((entry) => `${dir}${entry.name}${entry.isDirectory() ? '/' : ''}`);
  const suites = list('compat-tests/').flatMap((path) => (path.endsWith('/') ? list(path) : path));
  const paths = [...list('src/'), ...suites];
  expect(() => rowsOf(paths)).not.toThrow();
});

test('the table names only paths that exist', () => {
  const paths = [...Object.keys(TABLE), ...TEST_DIRS];
  expect(paths.filter((path) => !existsSync(join(ROOT, path)))).toEqual([]);
});

test('each test directory in the table has a slow test', () => {
  const hasSlowTest = (dir: string) =>
    readdirSync(join(ROOT, dir), { recursive: true, encoding: 'utf8' }).some((path) =>
      path.endsWith('.slow.test.ts'),
    );
  expect([...TEST_DIRS].filter((dir) => !hasSlowTest(dir))).toEqual([]);
});

const hasGit = spawnSync('git', ['--version']).status === 0;
const testWithGit = skipIf(!hasGit, 'Git is not installed').test;

testWithGit('changes are the commits, edits and new files of this branch, not of its base', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'ottla-check-'));
  const identity = [
    '-c',
    'user.name=a',
    '-c',
    'user.email=a@example.com',
    '-c',
    'commit.gpgsign=false',
  ];
  const git = (...args: string[]) =>
    execFileSync('git', [...identity, ...args], { cwd, stdio: 'pipe' });
  const commit = (...names: string[]): void => {
    for (const name of names) writeFileSync(join(cwd, name), name);
    git('add', '.');
    git('commit', '-m', 'a commit');
  };
  try {
    git('init', '--initial-branch=trunk');
    commit('same', 'edited', 'moved');
    git('branch', 'mine');
    commit('theirs');
    git('checkout', 'mine');
    git('mv', 'moved', 'arrived');
    commit('committed');
    for (const name of ['edited', 'nëw file']) writeFileSync(join(cwd, name), 'text');
    expect(() => defaultBase(cwd)).toThrow('Use --base');
    git('branch', '--set-upstream-to=trunk');
    const changed = changedFiles(cwd, defaultBase(cwd));
    expect(changed).toEqual(['arrived', 'committed', 'edited', 'moved', 'nëw file']);
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
});
