/** What a release does to the documents. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../support/root';

const { updateForRelease, withAbsoluteLinks } = require('../../scripts/release/documents');
const { latest } = require('../../scripts/release/support');

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');
const FIRST = {
  version: '0.1.0',
  repository: 'Ann/broker',
  registries: {},
  mavenGroup: 'io.github.ann',
};
const UNRELEASED = { ...FIRST, repository: null, mavenGroup: 'dev.ottla' };
const LATER = {
  version: '1000.2.0',
  repository: 'Bob/ottla',
  registries: { npm: true, pypi: true, maven: true },
  mavenGroup: 'org.example',
};

const USER_TEXT = [
  ...['docs/guides', 'docs/reference'].flatMap((dir) =>
    readdirSync(join(ROOT, dir))
      .filter((name) => name.endsWith('.md'))
      .map((name) => `${dir}/${name}`),
  ),
  ...['.', 'docs', 'packages/python'].map((dir) => `${dir}/README.md`),
  'docs/index.md',
  ...['junit', 'quarkus', 'spring-boot'].map((name) => `examples/${name}/pom.xml`),
  'examples/junit/build.gradle.kts',
  'examples/spring-boot/build.gradle',
]
  .map(read)
  .join('\n');

/** Returns the lines of the documents and build files that would match after a release. */
function findLines(release: object, pattern: RegExp): string[] {
  const text: string = updateForRelease(USER_TEXT, latest, release);
  return text.split('\n').filter((line) => pattern.test(line));
}

test.each([
  ['uses: OWNER/ottla@main', 'uses: Bob/ottla@v1000'],
  ['image: localhost/ottla:0.1.0', 'image: ghcr.io/bob/ottla:1000.2.0'],
  ['docker run --name ottla localhost/ottla', 'docker run --name ottla ghcr.io/bob/ottla'],
  ['KafkaContainer("localhost/ottla:80.1.0")', 'KafkaContainer("ghcr.io/bob/ottla:81000.2.0")'],
  ['npx --no-install ottla start', 'npx ottla start'],
  ['"dev.ottla:ottla:0.1.0"', '"org.example:ottla:1000.2.0"'],
  ['import dev.ottla.Ottla;', 'import dev.ottla.Ottla;'],
  ['since ottla 0.1.0, <version>0.1.0</version>', 'since ottla 0.1.0, <version>0.1.0</version>'],
])('two releases turn %j into %j', (before, after) => {
  expect(updateForRelease(updateForRelease(before, UNRELEASED, FIRST), FIRST, LATER)).toBe(after);
});

test('a block with an unknown name is refused', () => {
  const text = '<!-- install: gem -->\n<!-- /install -->\n';
  expect(() => updateForRelease(text, FIRST, LATER)).toThrow('no block "install: gem"');
});

test('after a release, no page has a placeholder or an old version, or says to build ottla', () => {
  const outdated = [
    /OWNER\/|localhost\/ottla|no release yet|--no-install/,
    /npm pack\b|npm run package|install-file/,
    new RegExp(`ottla\\S*(?<!\\d)8?${latest.version.replaceAll('.', '\\.')}`),
    new RegExp(`${latest.mavenGroup}[:<]`),
  ];
  expect(outdated.flatMap((pattern) => findLines(LATER, pattern))).toEqual([]);
});

test.each([
  ['npm', /(npx|bunx|dlx)( -y)? ottla|npm:ottla|(npm|yarn|bun) (i|install|add) [\w -]*ottla/],
  ['pypi', /(uvx|pipx? (install|run)|(uv|poetry) add) [\w -]*ottla/],
])('pages fetch ottla from %s only if the release publishes there', (registry, command) => {
  const registries = { ...LATER.registries, [registry]: false };
  expect(findLines(UNRELEASED, command)).toEqual([]);
  expect(findLines({ ...LATER, registries }, command)).toEqual([]);
  expect(findLines({ ...LATER, registries: { [registry]: true } }, command)).not.toEqual([]);
});

describe.each([
  ['before the first release', UNRELEASED, []],
  ['after a release on GitHub', FIRST, ['https://ann.github.io/broker/', 'npm install -D ./ottla']],
  ['after a release on npm', LATER, ['https://bob.github.io/ottla/', 'npm install -D ottla']],
])('%s, the README', (_, release, releaseTexts) => {
  const readme: string = updateForRelease(read('README.md'), latest, release);

  test('says what to type before its picture and its first section', () => {
    const [top] = readme.split(/^(?:!\[|## )/m);
    for (const text of [...releaseTexts, 'npm ci && npm start', 'npm ci && npm test']) {
      expect(top).toContain(text);
    }
  });

  test('has at most 450 words outside code blocks', () => {
    const prose = readme.replace(/^```.*?^```/gms, '');
    expect(prose.trim().split(/\s+/).length).toBeLessThanOrEqual(450);
  });
});

test('no page fetches ottla from Docker Hub', () => {
  expect(findLines(LATER, /image: ottla|["']ottla:\d|docker (run|pull) [^/]*ottla$/)).toEqual([]);
});

test.each([
  ['[`a`](../b.md#c)', '[`a`](https://github.com/Ann/broker/blob/v0.1.0/b.md#c)'],
  ['![a](b.png)', '![a](https://raw.githubusercontent.com/Ann/broker/v0.1.0/docs/b.png)'],
  ['[a](#b) [c](https://example.com)', '[a](#b) [c](https://example.com)'],
  ['```\ncalls[0](a)\n```', '```\ncalls[0](a)\n```'],
])('a registry shows %j as %j', (before, after) => {
  expect(withAbsoluteLinks(before, 'docs/README.md', FIRST)).toBe(after);
});
