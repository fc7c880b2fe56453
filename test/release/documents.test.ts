/** What a release does to the documents, and the order of the workflow's jobs. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { ROOT } from '../support/root';

const { forRelease, withAbsoluteLinks } = require('../../scripts/release/documents');
const { current } = require('../../scripts/release/support');

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');
const FIRST = { version: '0.1.0', repository: 'Ann/broker' };
const LATER = { version: '10.2.0', repository: 'Bob/ottla' };

test.each([
  ['a\n<!-- before-release -->\nb\n<!-- after-release\nc\n-->\nd\n', 'a\nc\nd\n'],
  ['uses: OWNER/ottla@main', 'uses: Bob/ottla@v10'],
  ['image: ghcr.io/OWNER/ottla:0.1.0', 'image: ghcr.io/bob/ottla:10.2.0'],
  ['docker run --name ottla ottla', 'docker run --name ottla ghcr.io/bob/ottla'],
  ['KafkaContainer("ottla:80.1.0")', 'KafkaContainer("ghcr.io/bob/ottla:810.2.0")'],
  ['with_name("ottla").with_tag("80.1.0")', 'with_name("ghcr.io/bob/ottla").with_tag("810.2.0")'],
  ['"dev.ottla:ottla:0.1.0"', '"dev.ottla:ottla:10.2.0"'],
  [
    'github.com/OWNER/ottla/releases/download/v0.1.0/ottla-0.1.0',
    'github.com/Bob/ottla/releases/download/v10.2.0/ottla-10.2.0',
  ],
  ['since ottla 0.1.0, <version>0.1.0</version>', 'since ottla 0.1.0, <version>0.1.0</version>'],
])('two releases turn %j into %j', (before, after) => {
  expect(forRelease(forRelease(before, { version: '0.1.0' }, FIRST), FIRST, LATER)).toBe(after);
});

test('after a release, no guide has a placeholder or an old version, or says to build ottla', () => {
  const guides = readdirSync(join(ROOT, 'docs/guides')).map((name) => `docs/guides/${name}`);
  const outdated = [
    /(before|after)-release|OWNER\//,
    /(published|released|on npm|on PyPI|on Maven Central) yet/,
    /npm pack|npm run package|mavenLocal|install-file/,
    new RegExp(`ottla\\S*${current.version.replaceAll('.', '\\.')}`),
  ];
  const lines = ['README.md', 'packages/python/README.md', ...guides].flatMap((path) =>
    forRelease(read(path), current, LATER).split('\n'),
  );
  expect(lines.filter((line) => outdated.some((pattern) => pattern.test(line)))).toEqual([]);
});

test.each([
  ['[`a`](../b.md#c)', '[`a`](https://github.com/Ann/broker/blob/v0.1.0/b.md#c)'],
  ['![a](b.png)', '![a](https://raw.githubusercontent.com/Ann/broker/v0.1.0/docs/b.png)'],
  ['[a](#b) [c](https://example.com)', '[a](#b) [c](https://example.com)'],
  ['```\ncalls[0](a)\n```', '```\ncalls[0](a)\n```'],
])('a registry shows %j as %j', (before, after) => {
  expect(withAbsoluteLinks(before, 'docs/README.md', FIRST)).toBe(after);
});

test('the workflow publishes to npm first, and only after all jobs that can be undone', () => {
  const { jobs } = parse(read('.github/workflows/release.yml'));
  const jobsBefore = (name: string): string[] =>
    [jobs[name].needs ?? []].flat().flatMap((needed) => [needed, ...jobsBefore(needed)]);
  const later = Object.keys(jobs).filter((name) => !['npm', ...jobsBefore('npm')].includes(name));
  expect(later).toEqual(['pypi', 'maven', 'image-tags', 'github']);
  for (const name of later) expect(jobsBefore(name)).toContain('npm');
});
