/** The generated pages of docs/reference/, and the examples in other documents. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { AnyApi } from '../src/protocol/api';
import { APIS } from '../src/protocol/apis';
import { handlers } from '../src/server/handlers';
import { servedVersions } from '../src/server/registry';
import { BROKER_SETTINGS } from '../src/settings/broker-settings';
import { CLIENT_METRICS_SETTINGS } from '../src/settings/client-metrics-settings';
import type { SettingDefinition } from '../src/settings/definition';
import { FAST_DEFAULTS, LENIENCIES, PERMANENT_DIFFERENCES } from '../src/settings/differences';
import { GROUP_SETTINGS } from '../src/settings/group-settings';
import { TOPIC_SETTINGS } from '../src/settings/topic-settings';
import { METRICS_BY_REPORTER } from '../src/tools/metrics/catalog';
import { aclRulesOf } from './acl-rules';
import { generateOptionsJson, generateOptionsPage, generateOptionTypes } from './generated-options';

const { fillInstallationBlocks } = require('./release/documents');
const { latest } = require('./release/support');

/**
 * Fills the installation blocks, and each code block after `<!-- examples/FILE -->` with that file,
 * which CI runs. A diff is written by hand, and its result must be a part of the file.
 */
function fillBlocks(document: string): string {
  const read = (path: string): string => readFileSync(join(__dirname, '..', path), 'utf8');
  const text: string = fillInstallationBlocks(read(document), latest);
  return text.replace(
    /^(<!-- (examples\/\S+) -->\n```\w+\n)(.*?)(?=^```)/gms,
    (block, start: string, path: string, code: string) => {
      if (!start.endsWith('```diff\n')) return start + read(path);
      const result = code.replace(/^-.*\n/gm, '').replace(/^[+ ]/gm, '');
      if (read(path).includes(result)) return block;
      throw new Error(`Update the diff in ${document}: ${path} does not contain its result.`);
    },
  );
}

function listPages(): string[] {
  return ['guides', 'reference']
    .flatMap((dir) => readdirSync(join(__dirname, '../docs', dir)).map((name) => `${dir}/${name}`))
    .filter((page) => page.endsWith('.md'));
}

/** Returns the file names in docs/ and their contents. */
export function generatedDocs(): ReadonlyMap<string, string> {
  return new Map([
    ['../README.md', fillBlocks('README.md')],
    ['index.md', fillBlocks('docs/index.md')],
    ['../packages/python/README.md', fillBlocks('packages/python/README.md')],
    ...listPages().map((page) => [page, fillBlocks(`docs/${page}`)] as const),
    ['reference/apis.md', apisText()],
    ['reference/authorization.md', authorizationText()],
    ['reference/differences.md', differencesText()],
    ['reference/metrics.md', metricsText()],
    ['reference/options.md', generateOptionsPage()],
    ['../packages/options.json', generateOptionsJson()],
    ['../src/testing/options/types.ts', generateOptionTypes()],
    ['reference/settings.md', settingsText()],
  ]);
}

/** The part before the heading is written by hand. */
function metricsText(): string {
  const heading = '## All metrics';
  const [text] = readFileSync(join(__dirname, '../docs/reference/metrics.md'), 'utf8').split(
    heading,
  );
  const tables = Object.entries(METRICS_BY_REPORTER).flatMap(([reporter, metrics]) => [
    `### ${reporter}`,
    '',
    '| name | type | labels | meaning |',
    '|---|---|---|---|',
    ...Object.entries(metrics).map(
      ([name, { type, labels, help }]) =>
        `| \`${name}\` | ${type} | ${labels.join(', ')} | ${help} |`,
    ),
    '',
  ]);
  return [text + heading, '', 'Generated from the code by `npm run docs`.', '', ...tables].join(
    '\n',
  );
}

function apisText(): string {
  const lines = [
    '# APIs',
    '',
    'Generated from the code by `npm run docs`. ottla also serves the versions that Kafka 4 has removed,',
    'but advertises them only to [old clients](differences.md#old-clients).',
    '',
    '| key | API | Kafka 4.4 | ottla | listeners |',
    '|---|---|---|---|---|',
  ];
  for (const api of APIS) {
    const cells = [api.key, api.name, range(api.servedVersions), versionsOf(api), listenersOf(api)];
    lines.push(`| ${cells.join(' | ')} |`);
  }
  return `${lines.join('\n')}\n`;
}

function versionsOf(api: AnyApi): string {
  const handler = handlers.find((one) => one.api.key === api.key);
  if (handler === undefined) throw new Error(`${api.name} has no handler`);
  if (handler.advertised === 'never') return `${range(servedVersions(handler))}, not advertised`;
  return range(servedVersions(handler));
}

function listenersOf(api: AnyApi): string {
  const handler = handlers.find((one) => one.api.key === api.key);
  return (handler?.listeners ?? api.listeners).join(', ');
}

const range = ([first, last]: readonly [number, number]): string => `${first}–${last}`;

/** Only the first table is generated. */
function differencesText(): string {
  const page = readFileSync(join(__dirname, '../docs/reference/differences.md'), 'utf8');
  const table = /(?<=^\| Apache Kafka 4\.4 \| ottla \| with `strict` \|\n)(\|.*\n)+/m;
  if (!table.test(page)) throw new Error('differences.md lacks the header of its first table');
  const lines = [
    '|---|---|---|',
    ...FAST_DEFAULTS.map(
      ({ kafka, setting, value, use }) =>
        `| ${kafka} | For ${use}: \`${setting}=${value}\`. | as Kafka |`,
    ),
    ...Object.values(LENIENCIES).map(({ kafka, ottla }) => `| ${kafka} | ${ottla} | as Kafka |`),
    ...Object.values(PERMANENT_DIFFERENCES).map(
      ({ kafka, ottla, reason }) => `| ${kafka} | ${ottla} | stays. ${reason} |`,
    ),
  ];
  return page.replace(table, () => `${lines.join('\n')}\n`);
}

function authorizationText(): string {
  const lines = [
    '# Authorization',
    '',
    'Generated from the code by `npm run docs`. If `authorizer.class.name` is set, each API checks these',
    'ACLs, as Apache Kafka 4.4 does. [The security reference](security.md#how-acls-combine) explains the rules.',
    'Create ACLs with [`ottla acls`](commands.md#acls), for example',
    '`ottla acls allow alice write --topic orders`.',
    '',
    'Without an ACL, a request gets the error for that resource type, such as TOPIC_AUTHORIZATION_FAILED for a topic.',
    'The table notes where the result differs, or where only part of the request fails.',
    '',
    '| API | ACLs |',
    '|---|---|',
  ];
  const sorted = [...handlers].sort((one, other) => one.api.key - other.api.key);
  for (const handler of sorted) {
    const { api, listeners } = handler;
    const where = listeners === undefined ? '' : ` (${listeners.join(', ')} listener)`;
    const acls = Object.entries(aclRulesOf(handler)).map(([acl, denied]) =>
      /^(CLUSTER|TOPIC|GROUP|TRANSACTIONAL_ID)_AUTHORIZATION_FAILED$/.test(denied)
        ? acl
        : `${acl} (otherwise ${denied})`,
    );
    lines.push(`| ${api.name}${where} | ${acls.join('; ') || 'none'} |`);
  }
  return `${lines.join('\n')}\n`;
}

/** Kafka's settings whose description says something that is true only of ottla. */
const WORK_DIFFERENTLY = [
  'group.share.persister.class.name',
  'log.cleaner.threads',
  'queued.max.request.bytes',
  'socket.listen.backlog.size',
];

const LISTENER_CHANGES = [
  'A change of `listeners` only adds and removes listeners that are not advertised. A new host or port of an existing listener is',
  'stored, but has no effect: change it in the properties, and restart. With the prefix of an existing listener',
  '(`listener.name.<name>.`), only key stores, trust stores and connection limits can change.',
].join('\n');

function settingsText(): string {
  const supported = ({ isIgnored }: SettingDefinition): boolean => isIgnored !== true;
  const isOwn = ({ name }: SettingDefinition): boolean => name.startsWith('ottla.');
  const broker = BROKER_SETTINGS.definitions.filter(supported);
  const kafkaSettings = broker.filter((setting) => !isOwn(setting));
  const lines = [
    '# Settings',
    '',
    'Generated from the code by `npm run docs`. Put broker settings into `server.properties`, or pass them with `--set`.',
    'ottla accepts all settings of Apache Kafka 4.4, with the same types and defaults, but [ignores some](#ignored-settings).',
    "[Kafka's documentation](https://kafka.apache.org/documentation/#configuration) explains them.",
    '[differences.md](differences.md) lists the faster defaults for development and tests.',
    '',
    '## Settings that only ottla has',
    '',
    'A change needs a restart, unless the description says otherwise.',
    '',
    ...describedTable(broker.filter(isOwn)),
    '',
    "## Kafka's broker settings",
    '',
    'These work differently in ottla:',
    '',
    ...describedTable(kafkaSettings.filter(({ name }) => WORK_DIFFERENTLY.includes(name))),
  ];
  const others = kafkaSettings.filter(({ name }) => !WORK_DIFFERENTLY.includes(name));
  for (const [title, settings] of [
    [
      `### A change takes effect immediately\n\n${LISTENER_CHANGES}`,
      others.filter(({ update }) => update !== undefined),
    ],
    ['### A change needs a restart', others.filter(({ update }) => update === undefined)],
    [
      '## Topic settings\n\nA change takes effect immediately.',
      TOPIC_SETTINGS.definitions.filter(supported),
    ],
  ] as const) {
    lines.push('', title, '', '| name | default |', '|---|---|');
    lines.push(...settings.map((setting) => `| \`${setting.name}\` | ${defaultOf(setting)} |`));
  }
  lines.push(
    '',
    '## Ignored settings',
    '',
    'Those that affect security, such as `principal.builder.class`, prevent startup unless their value',
    'matches what ottla does anyway ([why](../decisions/ignored-settings.md)).',
  );
  for (const [title, { definitions }] of [
    ['Broker', BROKER_SETTINGS],
    ['Topic', TOPIC_SETTINGS],
    ['Group', GROUP_SETTINGS],
    ['Client metrics', CLIENT_METRICS_SETTINGS],
  ] as const) {
    const names = definitions.filter(({ isIgnored }) => isIgnored).map(({ name }) => `\`${name}\``);
    if (names.length > 0) lines.push('', `### ${title}`, '', names.join(',\n'));
  }
  return `${lines.join('\n')}\n`;
}

const describedTable = (settings: readonly SettingDefinition[]): string[] => [
  '| name | default | description |',
  '|---|---|---|',
  ...settings.map((setting) => {
    const effect = setting.update === undefined ? '' : ' A change takes effect immediately.';
    return `| \`${setting.name}\` | ${defaultOf(setting)} | ${setting.documentation}${effect} |`;
  }),
];

const defaultOf = ({ default: text }: SettingDefinition): string =>
  text === null || text === '' ? '' : `\`${text}\``;
