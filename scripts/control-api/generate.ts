/** Generates all that follows from the declarations of the test helpers, for `npm run docs`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { invariant } from '../../src/base/invariant';
import {
  type ControlApi,
  getItemType,
  isObjectType,
  isRequired,
  type Method,
  readControlApi,
} from './declarations';
import { HelperReference } from './helper-reference';
import { describeWithOpenApi } from './openapi';

const REFERENCE_PAGE = 'docs/reference/control-api.md';
/** The rows below the heading of the page's table of methods. */
const METHOD_ROWS = /(?<=^\| method \| .*\n.*\n)(\|.*\n)+/m;

/** Returns the contents of the generated files, by their paths in the project. */
export function generateControlApi(): ReadonlyMap<string, string> {
  const api = readControlApi();
  const openApi = JSON.stringify(describeWithOpenApi(api), null, 2);
  return new Map([
    ['src/testing/method-table.ts', generateMethodTable(api)],
    ['docs/reference/control-api.openapi.json', `${openApi}\n`],
    [REFERENCE_PAGE, updateReferencePage(api)],
    ['docs/reference/helper-api.md', new HelperReference(api.program).format()],
  ]);
}

function generateMethodTable({ methods }: ControlApi): string {
  return `/**
 * What the broker objects and the control port need to know about each helper at run time.
 * Do not edit: \`npm run docs\` generates this file from the interfaces in \`declarations.ts\`.
 */

interface Method {
  /** The name of the interface that declares it. */
  readonly declaredIn: string;
  /** The names of its parameters, without the options. */
  readonly parameters: readonly string[];
  /** Whether an object with options follows those parameters. */
  readonly hasOptions: boolean;
  /** Whether \`timeout\` is one of the options. */
  readonly hasTimeout: boolean;
}

export const METHODS = {
${methods.map(formatTableEntry).join('\n')}
} satisfies Record<string, Method>;
`;
}

function formatTableEntry({ name, declaredIn, parameters, options }: Method): string {
  const parameterNames = parameters.map((parameter) => `'${parameter.name}'`);
  return `  ${name}: {
    declaredIn: '${declaredIn}',
    parameters: [${parameterNames.join(', ')}],
    hasOptions: ${options !== undefined},
    hasTimeout: ${options?.getProperty('timeout') !== undefined},
  },`;
}

function updateReferencePage({ checker, methods }: ControlApi): string {
  const page = readFileSync(join(__dirname, '../..', REFERENCE_PAGE), 'utf8');
  invariant(METHOD_ROWS.test(page), `${REFERENCE_PAGE} has a table of methods`);
  const rows = methods.map((method) => formatRow(checker, method));
  return page.replace(METHOD_ROWS, () => rows.join(''));
}

function formatRow(checker: ts.TypeChecker, { name, description, fields, result }: Method): string {
  const [firstSentence] = description.split(/(?<=\.) /);
  const fieldNames = fields.map((field) =>
    isRequired(checker, field) ? `**\`${field.name}\`**` : `\`${field.name}\``,
  );
  const shape = formatShape(checker, result);
  return `| \`/${name}\` | ${firstSentence} | ${fieldNames.join(', ')} | \`${shape}\` |\n`;
}

/** Returns, for example, `[{partition, offset}]`. */
function formatShape(checker: ts.TypeChecker, type: ts.Type): string {
  if (type.flags & ts.TypeFlags.Void) return 'null';
  const itemType = getItemType(checker, type);
  if (itemType !== undefined) return `[${formatShape(checker, itemType)}]`;
  if (!isObjectType(checker, type)) return checker.typeToString(type);
  const names = type.getProperties().map(({ name }) => name);
  return `{${names.join(', ')}}`;
}
