/** The project's rules that no compiler checks. `npm run lint` runs this file. */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { generatedDocs } from '../scripts/generated-docs';
import { APIS } from '../src/protocol/apis';
import { handlers } from '../src/server/handlers';
import { BROKER_SETTINGS } from '../src/settings/broker-settings';
import { CLIENT_METRICS_SETTINGS } from '../src/settings/client-metrics-settings';
import { GROUP_SETTINGS } from '../src/settings/group-settings';
import { TOPIC_SETTINGS } from '../src/settings/topic-settings';
import { ROOT } from './support/root';
import { sourceMatcher } from './support/source-patterns';
import {
  forbiddenUses,
  parse,
  privateUses,
  realmChecks,
  type SourceFile,
  stringsIn,
} from './support/source-rules';

const PROJECT = ['src', 'web', 'test', 'compat-tests', 'bench', 'scripts', 'docs', 'site', '.ci'];

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

/** What builds, brokers, package managers and the Finder of macOS create. */
const NO_SOURCES = new Set([
  'node_modules',
  'dist',
  '.temp',
  'target',
  'ottla-data',
  '.venv',
  '.DS_Store',
]);

/** Returns the paths of all files in a directory of the project, with forward slashes. */
function filesBelow(dir: string): string[] {
  return readdirSync(join(ROOT, dir), { withFileTypes: true }).flatMap((entry) => {
    if (NO_SOURCES.has(entry.name)) return [];
    const path = `${dir}/${entry.name}`;
    return entry.isDirectory() ? filesBelow(path) : [path];
  });
}

/** The root of a clone can contain anything else too, for example notes or the data of a broker. */
const allFiles = [
  ...['README', 'ARCHITECTURE', 'CONTRIBUTING', 'RELEASING', 'CHANGELOG', 'SECURITY'].map(
    (name) => `${name}.md`,
  ),
  ...['jest.config.js', 'jest.fast.config.js', '.dependency-cruiser.js'],
  ...[...PROJECT, 'examples', 'image', 'packages', '.github'].flatMap(filesBelow),
];

const sources: readonly SourceFile[] = filesBelow('src')
  .filter((path) => /\.m?ts$/.test(path))
  .map((path) => parse(path, read(path)));

function sourcesExcept(...patterns: Parameters<typeof sourceMatcher>): SourceFile[] {
  const matches = sourceMatcher(...patterns);
  return sources.filter(({ path }) => !matches(path.replace('src/', '')));
}

describe('every module', () => {
  const { forbidden } = require('../.dependency-cruiser.js') as {
    readonly forbidden: readonly { readonly name: string }[];
  };
  const modules = forbidden.flatMap(({ name }) => /^(.+)-imports-only-what/.exec(name)?.[1] ?? []);

  test.each(modules)('%s has a README of at most 40 lines', (name) => {
    const lines = read(`src/${name}/README.md`).trimEnd().split('\n');
    expect(lines[0]).toBe(`# ${name}`);
    expect(lines.length).toBeLessThanOrEqual(40);
  });

  test('has a rule that says which modules it may import', () => {
    const dirs = sources.flatMap(({ path }) => /^src\/((?:tools\/)?[^/]+)\//.exec(path)?.[1] ?? []);
    expect([...new Set(dirs)].filter((name) => !modules.includes(name))).toEqual([]);
  });
});

describe('sources', () => {
  test('have at most 600 lines, except tables', () => {
    const long = sourcesExcept('settings/broker-settings.ts').filter(
      ({ text }) => lineCount(text) > 600,
    );
    expect(long.map(({ path }) => path)).toEqual([]);
  });

  test('have lines of at most 100 columns', () => {
    const wide = sources.flatMap(({ path, text }) =>
      text
        .split('\n')
        .map((line, index) => ({ at: `${path}:${index + 1}`, columns: [...line].length }))
        .filter(({ columns }) => columns > 100),
    );
    expect(wide.map(({ at }) => at)).toEqual([]);
  });

  test('start with a comment that says what the file is for, except message definitions', () => {
    const silent = sourcesExcept('protocol/apis/').filter(
      ({ text }) => !/^(#!.*\n)?\/\*\*/.test(text),
    );
    expect(silent.map(({ path }) => path)).toEqual([]);
  });

  test('use the operating system, clocks and random numbers only in platform, http, commands and runners', () => {
    const inside = sourcesExcept('platform/', 'tools/http/', 'cli/', 'testing/runners/');
    expect(inside.flatMap(forbiddenUses)).toEqual([
      // This file reads only its own code, which `require` cannot load, and a limit for it.
      expect.stringMatching(/\/wasm-codecs\.ts:\d+ node:fs$/),
    ]);
  });

  test('use private parts of Node.js only in one file', () => {
    const others = sourcesExcept('platform/node-internals.ts');
    expect(others.flatMap(privateUses)).toEqual([
      // WASI defines this export of a WebAssembly module. It is no part of Node.js.
      'src/protocol/records/compression/wasm-codecs.ts _initialize',
      // This one belongs to Jest.
      'src/testing/runners/jest/state.ts getOwnPropertySymbols',
    ]);
  });

  test('cannot hide a private part behind other syntax', () => {
    const text = `one?._a; one['_b']; Reflect.get(one, '_c'); process.binding('fs');
      const { _d, _e: e, fine: _unused } = one;`;
    const names = ['_a', '_b', '_c', 'binding', '_d', '_e'];
    expect(privateUses(parse('a.ts', text))).toEqual(names.map((name) => `a.ts ${name}`));
  });

  test('do not use instanceof with built-in classes, because objects can come from other realms', () => {
    expect(sources.flatMap(realmChecks)).toEqual([]);
  });

  test('may use instanceof only with classes of the project', () => {
    const text = `import { ApiError } from './errors';
      class Own {}
      one instanceof ApiError || one instanceof Own;
      one instanceof Uint8Array;
      one instanceof globalThis.Map;`;
    expect(realmChecks(parse('a.ts', text))).toEqual([
      'a.ts:4 instanceof Uint8Array',
      'a.ts:5 instanceof globalThis.Map',
    ]);
  });

  // The control port answers any other error with status 500, as a bug.
  test('of the test helpers throw ArgumentError or OperatorError, not TypeError or Error', () => {
    const helpers = sourcesExcept(
      /^(?!testing\/)/,
      /^testing\/(control\/client\.ts|embed|runners)/,
    );
    const plain = helpers.filter(({ text }) => /new (Type)?Error\(/.test(text));
    expect(plain.map(({ path }) => path)).toEqual([]);
  });

  test('contain no notes about unfinished work', () => {
    const marks = /\b(T[O]DO|F[I]XME|X[X]X)\b/;
    // The bytes of a picture can spell such a word by chance.
    const texts = PROJECT.flatMap(filesBelow).filter((path) => !path.endsWith('.png'));
    const left = texts.filter((path) => marks.test(read(path)));
    expect(left).toEqual([]);
  });
});

describe('the sources of the page', () => {
  const files = filesBelow('web').filter((path) => /\.(tsx?|css)$/.test(path));

  test.each<[string, (text: string) => boolean]>([
    ['have at most 600 lines', (text) => lineCount(text) <= 600],
    ['have lines of at most 100 columns', (text) => !/^(?!.*biome-ignore).{101}/mu.test(text)],
    ['start with a comment that says what the file is for', (text) => text.startsWith('/*')],
    [
      'never turn text into HTML',
      (text) => !/(inner|outer|Adjacent)HTML|document\.write|DOMParser/i.test(text),
    ],
    [
      'import only types from the broker, except from base',
      (text) => !/^import (?!type )[^;]*\/src\/(?!base\/)/m.test(text),
    ],
  ])('%s', (_rule, isKept) => {
    expect(files.filter((path) => !isKept(read(path)))).toEqual([]);
  });
});

test('tests skip only through test/support/skip.ts, which asks for the reason', () => {
  const skipping = filesBelow('test').filter((path) =>
    /\b(test|it|describe)\.skip\b/.test(read(path)),
  );
  expect(skipping).toEqual(['test/support/skip.ts']);
});

test('workflows name actions by a hash, because the owner of a tag can move it', () => {
  const workflows = filesBelow('.github/workflows').map(read).join('');
  const actions = workflows.match(/(?<=uses: )[^.].*/g);
  expect(actions?.filter((action) => !/@[0-9a-f]{40} # v\d/.test(action))).toEqual([]);
});

test('every API of Kafka has a handler', () => {
  const served = new Set(handlers.map(({ api }) => api.name));
  expect(APIS.map(({ name }) => name).filter((name) => !served.has(name))).toEqual([]);
});

describe('every setting', () => {
  const tables = [BROKER_SETTINGS, TOPIC_SETTINGS, GROUP_SETTINGS, CLIENT_METRICS_SETTINGS];

  test('has a documentation', () => {
    const all = tables.flatMap(({ definitions }) => definitions);
    const odd = all.filter(({ documentation }) => !/^[A-Z`].*\.$/.test(documentation));
    expect(odd.map(({ name }) => name)).toEqual([]);
  });

  test('that is not marked as ignored has an effect', () => {
    const used = new Set(sourcesExcept(/^settings\/[a-z-]+-settings\.ts$/).flatMap(stringsIn));
    const supported = ({ definitions }: (typeof tables)[number]) =>
      definitions.filter(({ isIgnored }) => isIgnored !== true);
    for (const { synonyms = [] } of supported(TOPIC_SETTINGS)) {
      for (const { name } of synonyms) used.add(name);
    }
    const unused = tables.flatMap(supported).filter(({ name }) => !used.has(name));
    expect(unused.map(({ name }) => name)).toEqual([]);
  });
});

test.each([...generatedDocs()])('docs/%s is what `npm run docs` writes', (file, text) => {
  expect(read(`docs/${file}`)).toBe(text);
});

describe('the package', () => {
  interface Manifest {
    readonly scripts: Readonly<Record<string, string>>;
    readonly dependencies: Readonly<Record<string, string>>;
    readonly devDependencies: Readonly<Record<string, string>>;
    readonly optionalDependencies: Readonly<Record<string, string>>;
  }
  interface Locked {
    readonly dev?: boolean;
    readonly hasInstallScript?: boolean;
    readonly resolved?: string;
  }
  const EXACT_VERSION = /^(npm:[\w-]+@)?\d+\.\d+\.\d+$/;
  const manifest = JSON.parse(read('package.json')) as Manifest;
  const { packages } = JSON.parse(read('package-lock.json')) as {
    readonly packages: Readonly<Record<string, Locked>>;
  };

  test('has exact versions of compiled dependencies, and caret ranges for all others', () => {
    const dependencies = { ...manifest.dependencies, ...manifest.optionalDependencies };
    const entries = Object.entries(dependencies).filter(([, range]) => !range.startsWith('^'));
    const exact = expect.stringMatching(EXACT_VERSION);
    expect(Object.fromEntries(entries)).toEqual({
      '@node-rs/crc32': exact,
      'ffi-rs': exact,
      'fs-native-extensions': exact,
    });
  });

  test('has exact versions of its development tools', () => {
    const entries = Object.entries(manifest.devDependencies);
    expect(entries.filter(([, version]) => !EXACT_VERSION.test(version))).toEqual([]);
  });

  test('has no script about which npm warns when it installs the tarball', () => {
    const names = Object.keys(manifest.scripts);
    expect(names.filter((name) => /^((pre|post)?install|prepare)$/.test(name))).toEqual([]);
  });

  test('has no dependencies with install scripts', () => {
    const running = Object.entries(packages).filter(
      ([, { hasInstallScript, dev }]) => hasInstallScript === true && dev !== true,
    );
    expect(running.map(([path]) => path)).toEqual([]);
  });

  test.each(['.', 'site'])('has a lock file in %s with only the public registry', (dir) => {
    const lockFile = JSON.parse(read(`${dir}/package-lock.json`));
    const hosts = Object.values<Locked>(lockFile.packages).flatMap(({ resolved }) =>
      resolved === undefined ? [] : [new URL(resolved).host],
    );
    expect([...new Set(hosts)].filter((host) => host !== 'registry.npmjs.org')).toEqual([]);
  });
});

test('the test that CONTRIBUTING.md shows is one that runs', () => {
  const [, block = ''] = /```ts\n(.+?)```/s.exec(read('CONTRIBUTING.md')) ?? [];
  const code = block.replace(/^ {3}/gm, '');
  expect(code).toContain('test(');
  expect(read('test/server/handlers/old-clients.test.ts')).toContain(code);
});

test('the index of the documentation names every page', () => {
  const pages = ['docs/guides', 'docs/reference']
    .flatMap(filesBelow)
    .map((path) => path.replace('docs/', ''));
  expect(pages.filter((name) => !read('docs/README.md').includes(`](${name})`))).toEqual([]);
});

test.each(filesBelow('docs/guides').filter((path) => path.endsWith('.md')))(
  '%s has at most 1,250 words outside code blocks',
  (path) => {
    const prose = read(path).replace(/^ *```.*?^ *```/gms, '');
    expect(prose.trim().split(/\s+/).length).toBeLessThanOrEqual(1250);
  },
);

test('links in documents lead to existing files', () => {
  const broken = allFiles
    .filter((path) => path.endsWith('.md'))
    .flatMap((path) =>
      [...read(path).matchAll(/\]\((?!https?:)([^)#]+)[^)]*\)/g)]
        .map(([, target = '']) => relative(ROOT, join(ROOT, path, '..', target)))
        .filter((target) => !existsSync(join(ROOT, target)))
        .map((target) => `${path} → ${target}`),
    );
  expect(broken).toEqual([]);
});

test('links in documents lead to existing headings', () => {
  const anchorsOf = (path: string): string[] =>
    (read(path).match(/(?<=^#+ ).+/gm) ?? []).map((heading) =>
      heading
        .toLowerCase()
        .replace(/[^\w -]/g, '')
        .replaceAll(' ', '-'),
    );
  const broken = allFiles
    .filter((path) => path.endsWith('.md'))
    .flatMap((path) =>
      [...read(path).matchAll(/\]\((?!https?:)([^)#]*)#([^)]+)\)/g)]
        .filter(
          ([, file, anchor = '']) =>
            !anchorsOf(file ? join(path, '..', file) : path).includes(anchor),
        )
        .map(([link]) => `${path} ${link}`),
    );
  expect(broken).toEqual([]);
});

test('the messages of ottla that the troubleshooting guide quotes exist in the sources', () => {
  const texts = [...filesBelow('src'), ...filesBelow('packages/java/src/main')]
    .filter((path) => /\.(ts|java)$/.test(path))
    .map(read);
  // The guide labels each message with its origin, and writes an ellipsis for each variable part.
  const quotes = read('docs/guides/troubleshooting.md').match(/(?<=^ottla: +)\S.*/gm) ?? [];
  const exists = (quote: string): boolean =>
    texts.some((text) => quote.split('…').every((part) => text.includes(part)));
  expect(quotes).not.toEqual([]);
  expect(quotes.filter((quote) => !exists(quote))).toEqual([]);
});

test('neither a message nor the console suggests an npx command that could download ottla', () => {
  const paths = [...filesBelow('src'), ...filesBelow('web')];
  expect(paths.filter((path) => /npx (ottla|\$\{)/.test(read(path)))).toEqual([]);
});

test('documents and comments mention only files that exist', () => {
  const exists = (name: string): boolean =>
    allFiles.some((path) => path === name || path.endsWith(`/${name}`));
  const mentions = allFiles
    .filter((path) => /\.(md|tsx?)$/.test(path))
    .flatMap((path) =>
      [...read(path).matchAll(/`([\w./-]+\.(?:tsx?|js|md))`/g)].map(([, name = '']) => ({
        path,
        name,
      })),
    );
  const missing = mentions.filter(({ name }) => !exists(name));
  expect(missing.map(({ path, name }) => `${path} mentions ${name}`)).toEqual([]);
});

const lineCount = (text: string): number => text.trimEnd().split('\n').length;
