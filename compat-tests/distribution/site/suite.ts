/** Builds the documentation site in a copy of the project, with one additional page. */

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryDir } from '../../support/ottla';
import { run, runOrThrow } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { copyWorkingTree } from '../../support/working-tree';
import { needs } from '../packages/support';
import { checkSearch } from './search';

const BUILD_OPTIONS = {
  env: { GITHUB_REPOSITORY: 'alice/broker', SITE_BASE_PATH: '/broker' },
  timeoutMs: 600_000,
};

const HTML_BY_MARKDOWN = {
  '## 1. `log.dirs` & more_dirs': 'id="1-logdirs--more_dirs"',
  '`{{ code }}` and {{ text }}': '<code>{{ code }}</code> and {{ text }}',
  'A List<T>': 'A List&lt;T&gt;',
  'Braces {a}': '<p>Braces {a}</p>',
  'Before<!-- <comment> -->after': '<p>Beforeafter</p>',
  '[index](README.md#get-started)': 'href="./README.html#get-started"',
  '[file](../LICENSE)': 'href="https://github.com/alice/broker/blob/HEAD/LICENSE"',
  '[directory](../src/)': 'href="https://github.com/alice/broker/tree/HEAD/src"',
  '[data](alerts.yml)': 'href="https://github.com/alice/broker/blob/HEAD/docs/alerts.yml"',
  '![picture](console.png)': 'src="/broker/assets/console.',
};

const DEAD_LINKS = [
  'missing.md',
  '#missing',
  'README.md#missing',
  'missing.yml',
  '../src/missing/',
  '../README.md#missing',
];

async function withPage(
  paragraphs: readonly string[],
  check: (projectDir: string) => Promise<void>,
): Promise<void> {
  const project = temporaryDir();
  try {
    await copyWorkingTree(project.path);
    writeFileSync(join(project.path, 'docs/sample.md'), paragraphs.join('\n\n'));
    await check(project.path);
  } finally {
    project.end();
  }
}

function checkRendering(): Promise<void> {
  return withPage(Object.keys(HTML_BY_MARKDOWN), async (cwd) => {
    await runOrThrow('npm', ['run', 'site'], { ...BUILD_OPTIONS, cwd });
    const html = readFileSync(join(cwd, 'site/.vitepress/dist/sample.html'), 'utf8');
    const missing = Object.values(HTML_BY_MARKDOWN).filter((part) => !html.includes(part));
    assert.deepEqual(missing, []);
    assert.ok(html.includes('href="/broker/guides/pytest.html"'), 'The sidebar lacks a guide.');
    checkSearch(join(cwd, 'site'));
  });
}

function checkDeadLinks(): Promise<void> {
  const paragraphs = [
    '---\nfeatures:\n  - title: text\n    link: feature.md\n---',
    ...DEAD_LINKS.map((href) => `[text](${href})`),
    '![picture](missing.png)',
  ];
  return withPage(paragraphs, async (cwd) => {
    const { exitCode, stderr } = await run('npm', ['run', 'site'], { ...BUILD_OPTIONS, cwd });
    const reported = stderr.match(/(?<=sample\.md has a dead link: ).+/g);
    assert.deepEqual(reported, [...DEAD_LINKS, 'missing.png', 'feature.md'], stderr);
    assert.equal(exitCode, 1);
    // VitePress would fail on the picture too, which must not hide a check that only warns.
    assert.doesNotMatch(stderr, /build error/);
  });
}

export const suite: OwnBrokersSuite = {
  name: 'site',
  broker: 'own',
  missing: needs('git'),
  cases: [
    {
      name: "the site builds under a base path from GitHub's Markdown, and its search works",
      run: checkRendering,
    },
    {
      name: 'a dead link to a page, heading, picture or file fails the build',
      run: checkDeadLinks,
    },
  ],
};
