/** The files that `npm run docs` generates from the table of a test broker's options. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ENTRY_POINT_NAMES } from '../src/testing/options/check';
import {
  type EntryPoint,
  OPTIONS,
  type OptionDefinition,
  type OptionType,
} from '../src/testing/options/table';

const TYPES: Record<OptionType, { readonly typescript: string; readonly english: string }> = {
  boolean: { typescript: 'boolean', english: 'boolean' },
  integer: { typescript: 'number', english: 'integer' },
  duration: { typescript: 'number', english: 'milliseconds' },
  string: { typescript: 'string', english: 'string' },
  path: { typescript: 'string', english: 'path' },
  ports: { typescript: 'number | readonly number[]', english: 'integer or list' },
  list: { typescript: 'readonly string[]', english: 'list' },
  lines: { typescript: 'readonly string[]', english: 'lines' },
  topics: { typescript: 'readonly (string | TopicOptions)[]', english: 'list' },
  users: {
    typescript: 'readonly string[] | Readonly<Record<string, string>>',
    english: 'list or map',
  },
  settings: { typescript: 'Readonly<Record<string, string | number | boolean>>', english: 'map' },
  reset: { typescript: 'boolean | ResetOptions', english: 'boolean' },
  callback: { typescript: '(line: string) => void', english: 'function' },
};

const INTERFACE_NAMES: Partial<Record<EntryPoint, string>> = {
  startBroker: 'StartBrokerOptions',
  startCluster: 'StartClusterOptions',
  runner: 'RunnerOptions',
};

/** Returns the contents of src/testing/options/types.ts. */
export function generateOptionTypes(): string {
  const lines = [
    '/** The types of the options in `table.ts`. `npm run docs` generates this file. */',
    '// biome-ignore-all format: The file is generated.',
    "import type { ResetOptions } from '../state/types';",
    "import type { TopicOptions } from '../types';",
    '',
    '/** The options of all entry points (docs/reference/options.md). */',
    'export interface BrokerOptions {',
    ...OPTIONS.flatMap(declareField),
    '}',
  ];
  for (const entryPoint of Object.keys(INTERFACE_NAMES) as EntryPoint[]) {
    const refused = OPTIONS.filter(({ entryPoints }) => !entryPoints.includes(entryPoint));
    lines.push(
      '',
      `/** The options of ${ENTRY_POINT_NAMES[entryPoint]}. */`,
      `export interface ${INTERFACE_NAMES[entryPoint]} extends Omit<BrokerOptions,`,
      ...refused.map(({ name }) => `  | '${name}'`),
      '> {}',
    );
  }
  return `${lines.join('\n')}\n`;
}

function declareField(option: OptionDefinition): string[] {
  const unit = option.type === 'duration' ? ' In milliseconds.' : '';
  const text = `${option.description}${unit} Default: ${option.default}.`;
  const wrapped = text.match(/\S.{0,91}(?= |$)/g) ?? [];
  const comment =
    wrapped.length === 1
      ? [`/** ${text} */`]
      : ['/**', ...wrapped.map((line) => ` * ${line}`), ' */'];
  const choices = option.choices?.map((choice) => `'${choice}'`).join(' | ');
  const field = `readonly ${option.name}?: ${choices ?? TYPES[option.type].typescript};`;
  return [...comment, field].map((line) => `  ${line}`);
}

/** Only the plugin for pytest reads this key, so the table of the broker's options lacks it. */
const EARLY_ROW =
  '| `ottla_early` | boolean | false | Starts the broker before pytest imports `conftest.py`, ' +
  'for an application that reads the address when it is imported. | the ini file of pytest |';

/** Returns the contents of docs/reference/options.md. The part before the table is handwritten. */
export function generateOptionsPage(): string {
  const heading = '## All options';
  const page = readFileSync(join(__dirname, '../docs/reference/options.md'), 'utf8');
  const lines = [
    page.slice(0, page.indexOf(heading)) + heading,
    '',
    'Most tests need only the first few. The table is generated from the code by `npm run docs`.',
    '',
    '| name | type | default | description | only for |',
    '|---|---|---|---|---|',
    ...OPTIONS.flatMap((option) =>
      option.name === 'export' ? [formatRow(option), EARLY_ROW] : [formatRow(option)],
    ),
  ];
  return `${lines.join('\n')}\n`;
}

function formatRow(option: OptionDefinition): string {
  const { name, type, choices, description, entryPoints, flagAlias } = option;
  const isEverywhere = entryPoints.length === Object.keys(ENTRY_POINT_NAMES).length;
  const cells = [
    `\`${name}\``,
    choices?.join(', ') ?? TYPES[type].english,
    option.default,
    flagAlias === undefined ? description : `${description} Also \`--${flagAlias}\`.`,
    isEverywhere ? '' : entryPoints.map((entryPoint) => ENTRY_POINT_NAMES[entryPoint]).join(', '),
  ];
  return `| ${cells.join(' | ')} |`;
}

/** Returns the contents of packages/options.json, against which Python and Java are tested. */
export function generateOptionsJson(): string {
  const options = OPTIONS.map((option) => ({
    name: option.name,
    type: option.type === 'reset' ? 'boolean' : option.type,
    default: option.default,
    unit: option.type === 'duration' ? 'milliseconds' : null,
    description: option.description,
    entryPoints: option.entryPoints,
  }));
  return `${JSON.stringify(options, null, 2)}\n`;
}
