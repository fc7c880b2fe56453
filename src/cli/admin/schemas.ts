/** `ottla schemas`: lists, registers and checks the schemas of any registry. */
import { readFileSync } from 'node:fs';
import { extname } from 'node:path';
import { closest } from '../../base/closest';
import { reasonsIn } from '../../base/incompatibility-reasons';
import { errorMessage } from '../../base/system-error';
import { decodeTextFile } from '../../settings/text-file';
import { type RegistryClient, RegistryError, subjectPath } from '../../tools/schemas/client';
import { SCHEMA_TYPES, type SchemaType } from '../../tools/schemas/formats/format';
import { ExitError, FAILED, USAGE } from '../shared/output';
import { parseOptionalInteger } from '../shared/values';
import { type AdminCommand, cell, flag, string, strings, table } from './command';
import { REGISTRY_OPTIONS, type RegistryArgs, requiredRegistry } from './registry';

interface FileArgs extends RegistryArgs {
  subject: string;
  file: string;
  type?: SchemaType;
  reference?: string[];
  normalize?: boolean;
}

const UNKNOWN_SUBJECT = 40401;
const TYPES: Readonly<Record<string, SchemaType>> = {
  '.avsc': 'AVRO',
  '.proto': 'PROTOBUF',
  '.json': 'JSON',
};
const FILE_OPTIONS = {
  type: {
    ...string('the format (from the extension: .avsc, .proto, .json)'),
    choices: SCHEMA_TYPES,
  },
  reference: strings('a schema reference, name=subject[:version]; can be repeated'),
  normalize: flag('let the registry normalize the schema'),
  ...REGISTRY_OPTIONS,
};

const list: AdminCommand<RegistryArgs> = {
  usage: 'list',
  describe: 'list the subjects and their versions',
  options: REGISTRY_OPTIONS,
  async run(args, { print }) {
    const { client } = requiredRegistry(args);
    const rows: { subject: string; versions: number[] }[] = [];
    for (const subject of await listAt<string>(client, '/subjects')) {
      rows.push({ subject, versions: await listAt(client, `${subjectPath(subject)}/versions`) });
    }
    await print(rows, table(rows, ['subject', 'versions']));
  },
};

const describe: AdminCommand<RegistryArgs & { subject: string; number?: string }> = {
  usage: 'describe <subject> [number]',
  describe: 'show a version of a subject, by default the latest',
  options: REGISTRY_OPTIONS,
  async run(args, { print }) {
    const { client } = requiredRegistry(args);
    const { subject, number = 'latest' } = args;
    const wanted = number === 'latest' ? undefined : parseOptionalInteger('the version', number, 1);
    const found = await client.version(subject, wanted ?? 'latest');
    const { type } = await client.sourceOf(found);
    const { version, id, schema, references = [], metadata } = found;
    const row = { subject, version, id, type, compatibility: await levelOf(client, subject) };
    await print(
      { ...row, references, metadata, schema },
      table([row], ['subject', 'version', 'id', 'type', 'compatibility']),
      references.length > 0 ? table(references, ['name', 'subject', 'version']) : '',
      metadata ? `Metadata: ${cell(JSON.stringify(metadata))}` : '',
      schema.trimEnd().replace(/[^\n]+/g, cell),
    );
  },
};

const register: AdminCommand<FileArgs> = {
  usage: 'register <subject> <file>',
  describe: 'add the schema in a file to a subject, if it is compatible',
  options: FILE_OPTIONS,
  async run(args, { print }) {
    const { client } = requiredRegistry(args);
    const { subject, file, normalize } = args;
    const body = await bodyOf(client, args);
    const isNewSubject = !(await exists(client, subject));
    const { id, version } = await client.register(subject, body, normalize);
    const where = `${isNewSubject ? 'the new subject ' : ''}${subject}`;
    const sentence = `${file} is version ${version} of ${where}, with the id ${id}.`;
    await print({ subject, version, id, isNewSubject }, sentence);
  },
};

const check: AdminCommand<FileArgs & { allowNew?: boolean }> = {
  usage: 'check <subject> <file>',
  describe: 'fail unless the schema in a file is compatible with a subject; changes nothing',
  options: { ...FILE_OPTIONS, 'allow-new': flag('do not fail if the subject does not exist') },
  async run(args, { print }) {
    const { client } = requiredRegistry(args);
    const { subject, file, normalize = false } = args;
    const body = await bodyOf(client, args);
    // A registry reports every schema as compatible with an unknown subject.
    const isNewSubject = !(await exists(client, subject));
    if (isNewSubject && args.allowNew !== true) {
      const meant = closest(subject, await listAt(client, '/subjects'));
      const hint = meant === '' ? '' : ` The closest is ${cell(meant)}.`;
      const problem = `ottla: the subject ${subject} does not exist.${hint}`;
      throw new ExitError(FAILED, `${problem} If it is new, add --allow-new.`);
    }
    const query = `verbose=true&normalize=${normalize}`;
    const path = `/compatibility${subjectPath(subject)}/versions?${query}`;
    const response = await client.request<{ is_compatible?: boolean; messages?: string[] }>(
      'POST',
      path,
      body,
    );
    const { is_compatible: isCompatible = false, messages = [] } = response;
    const compatibility = await levelOf(client, subject);
    const verdict = `${file} is ${isCompatible ? '' : 'not '}compatible with ${subject}`;
    await print(
      { subject, isCompatible, compatibility, isNewSubject, messages },
      `${verdict} (${isNewSubject ? 'a new subject' : `level ${compatibility}`}).`,
      reasonsIn(messages).map(cell).join('\n'),
    );
    if (!isCompatible) throw new ExitError(FAILED, `ottla: ${verdict}.`);
  },
};

export const SCHEMAS = { list, describe, register, check };

async function bodyOf(client: RegistryClient, { file, type, reference = [] }: FileArgs) {
  let schema: string;
  try {
    schema = decodeTextFile(readFileSync(file));
  } catch (error) {
    throw new ExitError(USAGE, `ottla: cannot read the schema: ${errorMessage(error)}`);
  }
  const schemaType = type ?? TYPES[extname(file).toLowerCase()];
  // Avro is often in a .json file. As a JSON Schema, it could accept every change.
  const isAvro = schemaType === 'JSON' && /"type"\s*:\s*"record"/.test(schema);
  if (schemaType === undefined || (isAvro && type === undefined)) {
    throw new ExitError(USAGE, `ottla: add --type ${SCHEMA_TYPES.join(', ')} for ${file}.`);
  }
  const references = reference.map((given) => {
    const [, name, subject, version] = /^([^=]+)=(.+?)(?::(\d+))?$/.exec(given) ?? [];
    if (name && subject) return { name, subject, version: parseOptionalInteger(given, version, 1) };
    throw new ExitError(USAGE, `ottla: --reference needs name=subject[:version], not '${given}'.`);
  });
  return { schema, schemaType, references: await client.pinned(references) };
}

async function listAt<Item>(client: RegistryClient, path: string): Promise<Item[]> {
  const items = await client.request('GET', path);
  if (Array.isArray(items)) return items;
  throw new ExitError(FAILED, 'ottla: the server is not a schema registry. Check its URL.');
}

async function exists(client: RegistryClient, subject: string): Promise<boolean> {
  try {
    return (await listAt(client, `${subjectPath(subject)}/versions`)).length > 0;
  } catch (error) {
    if (error instanceof RegistryError && error.code === UNKNOWN_SUBJECT) return false;
    throw error;
  }
}

async function levelOf(client: RegistryClient, subject: string): Promise<string> {
  const path = `/config/${encodeURIComponent(subject)}?defaultToGlobal=true`;
  return (await client.request<{ compatibilityLevel: string }>('GET', path)).compatibilityLevel;
}
