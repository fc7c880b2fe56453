/** Asks a built site what new users ask, with the search index and the options of the browser. */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';

/** The first result of each query. A page without an anchor stands for any of its sections. */
const ANSWER_BY_QUERY = {
  // The user's word is not the page's word.
  limitations: 'reference/differences#limits-and-differences-from-apache-kafka',
  caveats: 'reference/differences#limits-and-differences-from-apache-kafka',
  'is it production ready': 'reference/differences#limits-and-differences-from-apache-kafka',
  unsupported: 'reference/compatibility#what-is-not-supported',
  'getting started': 'guides/install',
  'c#': 'guides/go',
  kotlin: 'guides/junit',
  'how fast is it': 'reference/performance',
  'mock kafka': 'reference/alternatives#why-not-mock-kafka',
  'dead letter queue': 'guides/faults#test-a-dead-letter-topic-dlq',

  // Other pages mention the subject too.
  limits: 'reference/differences#limits-and-differences-from-apache-kafka',
  testcontainers: 'guides/from-testcontainers#migrate-from-testcontainers',
  'testcontainers java': 'guides/containers#testcontainers-for-java',
  'embedded kafka': 'guides/spring-boot#migrate-from-embeddedkafka',
  docker: 'guides/containers#run-ottla-in-docker',
  'docker compose': 'guides/containers#docker-compose',
  pytest: 'guides/pytest',
  'schema registry': 'guides/schema-registry',
  'change port': 'guides/local-broker#change-the-port',
  'does it work on windows': 'reference/systems',
  'connect from another container': 'guides/containers#connect-from-another-container',
  'seed messages from a file': 'guides/local-broker#seed-a-topic-with-messages-from-a-file',
  strict: 'reference/differences#strict-mode',
  'Kafka UI': 'guides/connect#connect-kafka-ui-akhq-or-kafdrop',
  AKHQ: 'guides/connect#connect-kafka-ui-akhq-or-kafdrop',
  'node:alpine': 'reference/systems#alpine-and-musl',
  telemetry: 'reference/security#telemetry-and-network-access',

  // The user needs an example, and not only the rule.
  'match a header': 'guides/assertions#match-a-header-or-a-key',
  'partial match json': 'guides/assertions#match-a-part-of-a-json-value',
  'check message order': 'guides/assertions#check-the-number-and-order-of-messages',
  tombstone: 'guides/assertions#expect-a-tombstone',

  // The user pastes an error message or a name.
  'ECONNREFUSED 127.0.0.1:9092': 'guides/troubleshooting#connection-refused-econnrefused',
  'This server does not host this topic-partition':
    'guides/troubleshooting#unknown-topic-or-partition',
  'Jest did not exit': 'guides/troubleshooting#jest-did-not-exit',
  'log.dirs': 'reference/settings#log.dirs',
};

interface SearchIndex {
  search(query: string): { id: string }[];
}

/** VitePress puts the options into each page, with the functions as source text. */
function readSearchOptions(distDir: string): { options: object; searchOptions: object } {
  const html = readFileSync(join(distDir, 'index.html'), 'utf8');
  const [script] = /window\.__VP_HASH_MAP__.+?(?=<\/script>)/s.exec(html) ?? [];
  assert.ok(script, 'The home page lacks the data of the site.');
  const siteData = runInNewContext(`${script}; window.__VP_SITE_DATA__`, { window: {} });
  return siteData.themeConfig.search.options.miniSearch;
}

function loadSearchIndex(siteDir: string): SearchIndex {
  const distDir = join(siteDir, '.vitepress/dist');
  const chunksDir = join(distDir, 'assets/chunks');
  const chunk = readdirSync(chunksDir).find((name) => name.startsWith('@localSearchIndex'));
  assert.ok(chunk, 'The site lacks a search index.');
  // The module has one string, which it exports as its default.
  const source = readFileSync(join(chunksDir, chunk), 'utf8');
  const json = runInNewContext(source.replace(/export\s*\{(\w+) as default\};\s*$/, '$1'));

  const { options, searchOptions } = readSearchOptions(distDir);
  const MiniSearch = createRequire(join(siteDir, 'package.json'))('minisearch');
  const fields = ['title', 'titles', 'text'];
  return MiniSearch.loadJSON(json, { fields, searchOptions, ...options });
}

export function checkSearch(siteDir: string): void {
  const index = loadSearchIndex(siteDir);
  const firstResults = Object.entries(ANSWER_BY_QUERY).map(([query, answer]) => {
    const url = index.search(query)[0]?.id ?? 'no result';
    const section = url.replace(/^\/\w+\//, '').replace('.html', '');
    return [query, answer.includes('#') ? section : section.split('#')[0]];
  });
  assert.deepEqual(Object.fromEntries(firstResults), ANSWER_BY_QUERY);
}
