/** The endpoints of the Schemas view. None of them changes the registry. */
import { nextTurn } from '../../base/next-turn';
import { OperatorError } from '../../base/operator-error';
import { HttpError } from '../http/types';
import type * as Client from '../schemas/client';
import type * as Formats from '../schemas/formats/format';
import type * as Records from '../schemas/records';
import {
  flag,
  integer,
  invalidArgument,
  list,
  object,
  oneOf,
  optional,
  type Source,
  string,
} from './arguments';
import type { ConsoleContext } from './context';
import { action, type Endpoint, read } from './endpoint';

const MAX_BODY_BYTES = 3 * 1024 * 1024;
/** In characters. A full registry can have ten times as much, and a response takes three copies. */
const MAX_LIST_LENGTH = 4 * 1024 * 1024;

/** Without a registry, none of its code loads. */
export function registryOf(context: ConsoleContext): Client.RegistryClient | undefined {
  const send = context.registry();
  if (send === undefined) return undefined;
  const { RegistryClient }: typeof Client = require('../schemas/client');
  return new RegistryClient(async (...request) => {
    // The broker's own registry can respond synchronously, and one scan can need 1,000 schemas.
    await nextTurn(context.platform.clock);
    return send(...request);
  });
}

async function withRegistry<Result>(
  context: ConsoleContext,
  use: (registry: Client.RegistryClient) => Promise<Result>,
): Promise<Result> {
  const registry = registryOf(context);
  if (registry === undefined) throw new OperatorError('This console has no schema registry.');
  const { RegistryError }: typeof Client = require('../schemas/client');
  const { DataError, SchemaError }: typeof Formats = require('../schemas/formats/format');
  return use(registry).catch((error: Error) => {
    if (error instanceof RegistryError && String(error.code).startsWith('404')) {
      throw new HttpError(404, error.message);
    }
    const isInvalidInput = error instanceof DataError || error instanceof SchemaError;
    throw isInvalidInput ? new HttpError(400, error.message) : error;
  });
}

function nameIn(source: Source): string {
  const subject = string(source, 'subject');
  // In a URL, these would lead to another path. Half of a surrogate pair cannot be escaped.
  if (/^\.{0,2}$|\p{Surrogate}/u.test(subject)) throw invalidArgument('subject', 'a valid name');
  return subject;
}

const subjectIn = (source: Source): string => encodeURIComponent(nameIn(source));
const versionsIn = (source: Source): string => `/subjects/${subjectIn(source)}/versions`;
const versionIn = (source: Source) => optional(source, 'version', integer, 1) ?? 'latest';

/** The page names one of these, so it can reach no other path. */
const PATHS = {
  subjects: (query) =>
    query.has('subject') ? `/subjects?subjectPrefix=${subjectIn(query)}` : '/subjects',
  versions: (query) => `${versionsIn(query)}?deleted=${flag(query, 'deleted')}`,
  version: (query) => `${versionsIn(query)}/${versionIn(query)}?deleted=${flag(query, 'deleted')}`,
  config: (query) => `/config/${subjectIn(query)}?defaultToGlobal=true`,
} satisfies Record<string, (query: URLSearchParams) => string>;

export type Resource = keyof typeof PATHS;

/** Responds like Confluent's API. For `subjects`, the argument `subject` is a prefix. */
export const readRegistry = read('/schemas/read', async (context, { query }) => {
  const path = PATHS[oneOf(query, 'resource', Object.keys(PATHS) as Resource[])](query);
  const data = await withRegistry(context, (registry) => registry.request<unknown>('GET', path));
  const items = Array.isArray(data) ? data : [];
  if (items.reduce((sum, item) => sum + String(item).length, 0) <= MAX_LIST_LENGTH) return data;
  throw new OperatorError('There are too many subjects to show. Use `ottla schemas list`.');
});

/** Whether the subject would accept this schema as its next version, and why not. */
export const checkSchema = action(
  '/schemas/check',
  (context, body) => {
    const path = `/compatibility${versionsIn(body)}?verbose=true`;
    const schema = {
      schema: string(body, 'schema', MAX_BODY_BYTES),
      schemaType: string(body, 'schemaType'),
      references: list(body, 'references', object).map((reference) => ({
        name: string(reference, 'name'),
        subject: string(reference, 'subject'),
        version: integer(reference, 'version', 1),
      })),
    };
    type Verdict = { is_compatible: boolean; messages?: string[] };
    return withRegistry(context, (registry) => registry.request<Verdict>('POST', path, schema));
  },
  { maxBodyBytes: MAX_BODY_BYTES, changesNothing: true },
);

const choiceIn = (source: Source): Records.SchemaChoice => ({
  subject: nameIn(source),
  version: versionIn(source),
  message: optional(source, 'message', string),
});

const withCodec = <Result>(
  context: ConsoleContext,
  use: (codec: Records.RecordCodec) => Promise<Result>,
): Promise<Result> =>
  withRegistry(context, (registry) => {
    const { RecordCodec }: typeof Records = require('../schemas/records');
    return use(new RecordCodec(registry, context.platform.offload));
  });

/** A value for the form to start with, as `json`. A `problem` says why it is not valid yet. */
export const sampleJson = read('/schemas/sample', (context, { query }) => {
  const choice = choiceIn(query);
  return withCodec(context, (codec) => codec.sample(choice));
});

/** The bytes of a key or a value with the id of its schema. Status 400 names the invalid field. */
export const encodeJson = action(
  '/schemas/encode',
  (context, body) => {
    const choice = choiceIn(body);
    const json = string(body, 'json', MAX_BODY_BYTES);
    return withCodec(context, async (codec) => {
      const [bytes] = await codec.encode(choice, [json]);
      return { base64: (bytes as Buffer).toString('base64') };
    });
  },
  { maxBodyBytes: MAX_BODY_BYTES },
);

export const SCHEMAS: readonly Endpoint[] = [readRegistry, checkSchema, sampleJson, encodeJson];
