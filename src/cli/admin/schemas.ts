/** `ottla schemas`: lists, registers and checks the schemas of any registry. */
import { readFileSync } from 'node:fs';
import { extname } from 'node:path';
import { closest } from '../../base/closest';
import { reasonsIn } from '../../base/incompatibility-reasons';
import { MAX_INT32 } from '../../base/limits';
import { errorMessage } from '../../base/system-error';
import { decodeTextFile } from '../../settings/text-file';
import { type RegistryClient, RegistryError, toSubjectPath } from '../../tools/schemas/client';
import { SCHEMA_TYPES, type SchemaType } from '../../tools/schemas/formats/format';
import { ExitError, FAILED, USAGE } from '../shared/output';
import { parseInteger, parseOptionalInteger } from '../shared/values';
import {
  type AdminCommand,
  defineFlag,
  defineList,
  defineOption,
  formatCell,
  formatTable,
} from './command';
import { REGISTRY_OPTIONS, type RegistryArgs, requireRegistry } from './registry';

interface FileArgs extends RegistryArgs {
  subject: string;
  file: string;
  type?: SchemaType;
  reference?: string[];
  normalize?: boolean;
}

interface CompatibilityResponse {
  is_compatible?: boolean;
  messages?: string[];
}

/** The error code of Confluent's API for a subject that does not exist. */
const UNKNOWN_SUBJECT = 40401;
const AVRO_RECORD = /"type"\s*:\s*"record"/;
/** Matches `name=subject` and `name=subject:version`. */
const REFERENCE = /^([^=]+)=(.+?)(?::(\d+))?$/;
const NON_EMPTY_LINE = /[^\n]+/g;
const TYPES_BY_EXTENSION: Readonly<Record<string, SchemaType>> = {
  '.avsc': 'AVRO',
  '.proto': 'PROTOBUF',
  '.json': 'JSON',
};
const FILE_OPTIONS = {
  type: {
    ...defineOption('the format (from the extension: .avsc, .proto, .json)'),
    choices: SCHEMA_TYPES,
  },
  reference: defineList('a schema reference, name=subject[:version]; can be repeated'),
  normalize: defineFlag('let the registry normalize the schema'),
  ...REGISTRY_OPTIONS,
};

const list: AdminCommand<RegistryArgs> = {
  usage: 'list',
  describe: 'list the subjects and their versions',
  options: REGISTRY_OPTIONS,
  async run(args, { print }) {
    const { client } = requireRegistry(args);
    const rows: { subject: string; versions: number[] }[] = [];
    for (const subject of await fetchList<string>(client, '/subjects')) {
      rows.push({ subject, versions: await fetchVersions(client, subject) });
    }
    await print(rows, formatTable(rows, ['subject', 'versions']));
  },
};

const describe: AdminCommand<RegistryArgs & { subject: string; number?: string }> = {
  // The argument cannot be called `version`, which yargs uses for `--version`.
  usage: 'describe <subject> [number]',
  describe: 'show a version of a subject, by default the latest',
  options: REGISTRY_OPTIONS,
  async run(args, { print }) {
    const { client } = requireRegistry(args);
    const { subject, number: versionText = 'latest' } = args;
    const requestedVersion =
      versionText === 'latest'
        ? versionText
        : parseInteger('the version', versionText, MAX_INT32, 1);
    const subjectVersion = await client.fetchVersion(subject, requestedVersion);
    const { type } = await client.fetchSource(subjectVersion);
    const { version, id, schema, references = [], metadata } = subjectVersion;
    const compatibility = await fetchCompatibilityLevel(client, subject);

    const row = { subject, version, id, type, compatibility };
    await print(
      { ...row, references, metadata, schema },
      formatTable([row], ['subject', 'version', 'id', 'type', 'compatibility']),
      references.length > 0 ? formatTable(references, ['name', 'subject', 'version']) : '',
      metadata ? `Metadata: ${formatCell(JSON.stringify(metadata))}` : '',
      // Escaping each line on its own keeps the line breaks.
      schema.trimEnd().replace(NON_EMPTY_LINE, formatCell),
    );
  },
};

const register: AdminCommand<FileArgs> = {
  usage: 'register <subject> <file>',
  describe: 'add the schema in a file to a subject, if it is compatible',
  options: FILE_OPTIONS,
  async run(args, { print }) {
    const { client } = requireRegistry(args);
    const { subject, file, normalize } = args;
    const body = await buildRequestBody(client, args);
    const isNewSubject = !(await hasSubject(client, subject));
    const { id, version } = await client.register(subject, body, { normalize });
    const sentence = isNewSubject
      ? `${file} is version ${version} of the new subject ${subject}, with the id ${id}.`
      : `${file} is version ${version} of ${subject}, with the id ${id}.`;
    await print({ subject, version, id, isNewSubject }, sentence);
  },
};

const check: AdminCommand<FileArgs & { allowNew?: boolean }> = {
  usage: 'check <subject> <file>',
  describe: 'fail unless the schema in a file is compatible with a subject; changes nothing',
  options: {
    ...FILE_OPTIONS,
    'allow-new': defineFlag('do not fail if the subject does not exist'),
  },
  async run(args, { print }) {
    const { client } = requireRegistry(args);
    const { subject, file, normalize = false } = args;
    const body = await buildRequestBody(client, args);
    // A registry reports every schema as compatible with an unknown subject.
    const isNewSubject = !(await hasSubject(client, subject));
    if (isNewSubject && !args.allowNew) {
      const subjects = await fetchList<string>(client, '/subjects');
      throw new ExitError(FAILED, formatUnknownSubject(subject, subjects));
    }

    const query = `verbose=true&normalize=${normalize}`;
    const path = `/compatibility${toSubjectPath(subject)}/versions?${query}`;
    const response = await client.request<CompatibilityResponse>('POST', path, body);
    const { is_compatible: isCompatible = false, messages = [] } = response;
    const compatibility = await fetchCompatibilityLevel(client, subject);

    const verdict = isCompatible
      ? `${file} is compatible with ${subject}`
      : `${file} is not compatible with ${subject}`;
    await print(
      { subject, isCompatible, compatibility, isNewSubject, messages },
      isNewSubject ? `${verdict} (a new subject).` : `${verdict} (level ${compatibility}).`,
      reasonsIn(messages).map(formatCell).join('\n'),
    );
    if (!isCompatible) throw new ExitError(FAILED, `ottla: ${verdict}.`);
  },
};

export const SCHEMAS = { list, describe, register, check };

/** Builds the body of a request that registers or checks the schema in a file. */
async function buildRequestBody(client: RegistryClient, { file, type, reference = [] }: FileArgs) {
  const schema = readSchemaFile(file);
  const schemaType = type ?? inferSchemaType(file, schema);
  const references = await client.pinReferences(reference.map(parseReference));
  return { schema, schemaType, references };
}

function readSchemaFile(file: string): string {
  try {
    return decodeTextFile(readFileSync(file));
  } catch (error) {
    throw new ExitError(USAGE, `ottla: cannot read the schema: ${errorMessage(error)}`);
  }
}

function inferSchemaType(file: string, schema: string): SchemaType {
  const type = TYPES_BY_EXTENSION[extname(file).toLowerCase()];
  // An Avro schema is often in a .json file. Read as a JSON Schema, it could pass every check.
  const isAmbiguous = type === 'JSON' && AVRO_RECORD.test(schema);
  if (type !== undefined && !isAmbiguous) return type;

  const problem = isAmbiguous ? 'could be Avro or JSON Schema' : 'has no known extension';
  const types = SCHEMA_TYPES.join(', ');
  throw new ExitError(USAGE, `ottla: ${file} ${problem}: add --type with one of ${types}.`);
}

function parseReference(text: string) {
  const [, name, subject, version] = REFERENCE.exec(text) ?? [];
  const label = 'the version in --reference';
  if (name && subject) return { name, subject, version: parseOptionalInteger(label, version, 1) };
  throw new ExitError(USAGE, `ottla: --reference needs name=subject[:version], not '${text}'.`);
}

function formatUnknownSubject(subject: string, existingSubjects: readonly string[]): string {
  const sentences = [`ottla: the subject ${subject} does not exist.`];
  const suggestion = closest(subject, existingSubjects);
  if (suggestion !== '') sentences.push(`The closest is ${formatCell(suggestion)}.`);
  sentences.push('If it is new, add --allow-new.');
  return sentences.join(' ');
}

/** Checks only that the response is an array, which is enough to notice a wrong URL. */
async function fetchList<Item>(client: RegistryClient, path: string): Promise<Item[]> {
  const items = await client.request('GET', path);
  if (Array.isArray(items)) return items;
  throw new ExitError(FAILED, 'ottla: the server is not a schema registry. Check its URL.');
}

function fetchVersions(client: RegistryClient, subject: string): Promise<number[]> {
  return fetchList(client, `${toSubjectPath(subject)}/versions`);
}

async function hasSubject(client: RegistryClient, subject: string): Promise<boolean> {
  try {
    const versions = await fetchVersions(client, subject);
    return versions.length > 0;
  } catch (error) {
    if (error instanceof RegistryError && error.code === UNKNOWN_SUBJECT) return false;
    throw error;
  }
}

async function fetchCompatibilityLevel(client: RegistryClient, subject: string): Promise<string> {
  const path = `/config/${encodeURIComponent(subject)}?defaultToGlobal=true`;
  const config = await client.request<{ compatibilityLevel: string }>('GET', path);
  return config.compatibilityLevel;
}
