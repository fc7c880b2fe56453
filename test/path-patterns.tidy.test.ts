/** A path or a pattern that matches nothing guards nothing, so moving a file must not leave one. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { ROOT } from './support/root';
import { alternativesOf, sourceMatcher } from './support/source-patterns';

const TOP = 'bench compat-tests docs examples image packages scripts src test web'.split(' ');
const pathsBelow = (dir: string): string[] =>
  readdirSync(join(ROOT, dir), { recursive: true, encoding: 'utf8' }).map(
    (path) => `${dir}/${path.replaceAll(sep, '/')}`,
  );
const paths = TOP.flatMap(pathsBelow);
const matchesNothing = (pattern: string): boolean => {
  const expression = new RegExp(pattern);
  return !paths.some((path) => expression.test(path));
};

test('each alternative of a pattern is checked', () => {
  expect(alternativesOf('^(a|b/(c|d))/(?!e|f)')).toEqual(
    ['a', 'b/c', 'b/d'].map((start) => `^${start}/(?!e|f)`),
  );
  expect(sourceMatcher(/^(base|cli)\//)('cli/main.ts')).toBe(true);
  expect(() => sourceMatcher(/^(base|moved)\//)).toThrow('moved');
  expect(() => sourceMatcher(/^base\/|^moved\//)).toThrow('moved');
  expect(() => sourceMatcher('moved/')).toThrow('moved');
});

test('each path in a layer rule matches a file', () => {
  type Side = Readonly<Partial<Record<'path' | 'pathNot', string | string[]>>>;
  const rules: { from: Side; to: Side }[] = require('../.dependency-cruiser.js').forbidden;
  const patterns = rules
    .flatMap(({ from, to }) => [from.path, from.pathNot, to.path, to.pathNot].flat())
    .filter((pattern) => pattern !== undefined)
    // The others name packages, or refer to a group of the rule's first pattern.
    .filter((pattern) => !/node[:_]|\$1/.test(pattern));
  expect(patterns).toContain('^src/base/');
  expect(patterns).toContain('^src/server/handlers/share/share-fetch\\.ts$');
  expect([...new Set(patterns)].flatMap(alternativesOf).filter(matchesNothing)).toEqual([]);
});

test('each path or glob in a script or a configuration file matches a file', () => {
  const quoted = new RegExp(`(?<=['"]!?(?:<rootDir>/)?)(?:${TOP.join('|')})/[^'" ]+`, 'g');
  const scripts = pathsBelow('scripts').filter((path) => /\.[jt]s$/.test(path));
  const globs = [...scripts, 'biome.json', 'jest.config.js', 'knip.json'].flatMap(
    (file) => readFileSync(join(ROOT, file), 'utf8').match(quoted) ?? [],
  );
  expect(globs).toContain('src/cli/main.ts');
  const patterns = globs.map((glob) =>
    glob
      .replace(/\/$/, '')
      .replaceAll('.', '\\.')
      .replace(/\*\*\/?|\*/g, '.*')
      .replace(/\{(.*?)\}/g, (_, list) => `(${list.replaceAll(',', '|')})`),
  );
  const alternatives = patterns.flatMap((pattern) => alternativesOf(`^${pattern}$`));
  expect(alternatives.filter(matchesNothing)).toEqual([]);
});
