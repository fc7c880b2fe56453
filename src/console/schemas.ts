/** The endpoints of the view Schemas. None of them changes the registry. */

import { OperatorError } from '../base/operator-error';
import { HttpError } from '../http/types';
import type * as Client from '../registry/client';
import type * as Formats from '../registry/formats/format';
import type * as Records from '../registry/records';
import { flag, integer, list, object, oneOf, optional, type Source, text } from './arguments';
import type { ConsoleContext } from './context';
import { action, type Endpoint, read } from './endpoint';

const MAX_BODY_BYTES = 3 * 1024 * 1024;

/** Without a registry, none of its code loads. */
export function registryOf(context: ConsoleContext): Client.RegistryClient | undefined {
  const send = context.registry();
  if (send === undefined) return undefined;
  const { RegistryClient }: typeof Client = require('../registry/client');
  return new RegistryClient(send);
}

async function withRegistry<Result>(
  context: ConsoleContext,
  use: (registry: Client.RegistryClient) => Promise<Result>,
): Promise<Result> {
  const registry = registryOf(context);
  if (registry === undefined) throw new OperatorError('This console has no schema registry.');
  const { RegistryError }: typeof Client = require('../registry/client');
  const { DataError, SchemaError }: typeof Formats = require('../registry/formats/format');
  return use(registry).catch((error: Error) => {
    if (error instanceof RegistryError && String(error.code).startsWith('404')) {
      throw new HttpError(404, error.message);
    }
    const isMisfit = error instanceof DataError || error instanceof SchemaError;
    throw isMisfit ? new HttpError(400, error.message) : error;
  });
}

/** `encodeURIComponent` throws at half of a surrogate pair, which the Buffer replaces. */
const subjectIn = (source: Source): string =>
  encodeURIComponent(Buffer.from(text(source, 'subject')).toString());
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

/** Answers as Confluent's API does. For `subjects`, the argument `subject` is a prefix. */
export const readRegistry = read('/schemas/read', (context, { query }) => {
  const path = PATHS[oneOf(query, 'resource', Object.keys(PATHS) as Resource[])](query);
  return withRegistry(context, (registry) => registry.request<unknown>('GET', path));
});

/** Whether the subject would take this schema as its next version, and why not. */
export const checkSchema = action(
  '/schemas/check',
  (context, body) => {
    const path = `/compatibility${versionsIn(body)}?verbose=true`;
    const schema = {
      schema: text(body, 'schema', MAX_BODY_BYTES),
      schemaType: text(body, 'schemaType'),
      references: list(body, 'references', object),
    };
    type Verdict = { is_compatible: boolean; messages?: string[] };
    return withRegistry(context, (registry) => registry.request<Verdict>('POST', path, schema));
  },
  { maxBodyBytes: MAX_BODY_BYTES, changesNothing: true },
);

/** The bytes of a key or a value with the id of its schema. Status 400 names the wrong field. */
export const encodeJson = action(
  '/schemas/encode',
  (context, body) => {
    const choice = {
      subject: Buffer.from(text(body, 'subject')).toString(),
      version: versionIn(body),
      message: optional(body, 'message', text),
    } as const;
    const json = text(body, 'json', MAX_BODY_BYTES);
    return withRegistry(context, async (registry) => {
      const { RecordCodec }: typeof Records = require('../registry/records');
      const [bytes] = await new RecordCodec(registry, context.platform.offload).encode(choice, [
        json,
      ]);
      return { base64: (bytes as Buffer).toString('base64') };
    });
  },
  { maxBodyBytes: MAX_BODY_BYTES },
);

export const SCHEMAS: readonly Endpoint[] = [readRegistry, checkSchema, encodeJson];
