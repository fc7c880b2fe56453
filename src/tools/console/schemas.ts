/**
 * The endpoints of the Schemas view. None of them changes the registry. They load the code for
 * schemas on first use, so a console without a registry loads none of it.
 */
import { invariant } from '../../base/invariant';
import { nextTurn } from '../../base/next-turn';
import { OperatorError } from '../../base/operator-error';
import { sumBy } from '../../base/sum';
import { HttpError } from '../http/types';
import type * as Client from '../schemas/client';
import type * as Formats from '../schemas/formats/format';
import type * as Records from '../schemas/records';
import {
  createArgumentError,
  readEnum,
  readFlag,
  readInteger,
  readList,
  readObject,
  readOptional,
  readString,
  type Source,
} from './arguments';
import type { ConsoleContext } from './context';
import { defineAction, defineRead, type Endpoint } from './endpoint';

const MAX_BODY_BYTES = 3 * 1024 * 1024;
/** A schema or value may fill the whole body, in which each character takes at least one byte. */
const MAX_TEXT_LENGTH = MAX_BODY_BYTES;
/**
 * The limit for the total length of the subjects in a list. A full registry can have ten times as
 * much, and a response takes three copies in memory.
 */
const MAX_LIST_CHARACTERS = 4 * 1024 * 1024;
/** In a URL, these subjects would lead to another path. */
const PATH_CHANGING_NAMES = ['', '.', '..'];
/** Half of a surrogate pair cannot be escaped for a URL. */
const LONE_SURROGATE = /\p{Surrogate}/u;

/** The page names one of these resources instead of a path, so it can reach no other path. */
const RESOURCES = ['subjects', 'versions', 'version', 'config'] as const;
export type Resource = (typeof RESOURCES)[number];

/** The response to a compatibility check, with the field names of Confluent's API. */
interface CompatibilityVerdict {
  readonly is_compatible: boolean;
  readonly messages?: readonly string[];
}

/** Creates a client for the console's schema registry. Returns undefined if there is none. */
export function createRegistryClient(context: ConsoleContext): Client.RegistryClient | undefined {
  const send = context.getRegistry();
  if (send === undefined) return undefined;
  const { RegistryClient }: typeof Client = require('../schemas/client');
  return new RegistryClient(async (...request) => {
    // The broker's own registry can respond synchronously, and one search of records can need
    // 1,000 schemas. Without this pause, that would stall the event loop.
    await nextTurn(context.platform.clock);
    return send(...request);
  });
}

/** Calls `use` with a registry client, and gives its expected errors an HTTP status. */
async function withRegistry<Result>(
  context: ConsoleContext,
  use: (registry: Client.RegistryClient) => Promise<Result>,
): Promise<Result> {
  const registry = createRegistryClient(context);
  if (registry === undefined) throw new OperatorError('This console has no schema registry.');
  const { RegistryError }: typeof Client = require('../schemas/client');
  const { DataError, SchemaError }: typeof Formats = require('../schemas/formats/format');

  return use(registry).catch((error: unknown) => {
    // Confluent's error codes begin with the HTTP status, as in 40401.
    if (error instanceof RegistryError && String(error.code).startsWith('404')) {
      throw new HttpError(404, error.message);
    }
    const isInvalidInput = error instanceof DataError || error instanceof SchemaError;
    throw isInvalidInput ? new HttpError(400, error.message) : error;
  });
}

function withCodec<Result>(
  context: ConsoleContext,
  use: (codec: Records.RecordCodec) => Promise<Result>,
): Promise<Result> {
  return withRegistry(context, (registry) => {
    const { RecordCodec }: typeof Records = require('../schemas/records');
    return use(new RecordCodec(registry, context.platform.offload));
  });
}

function readSubject(source: Source): string {
  const subject = readString(source, 'subject');
  if (PATH_CHANGING_NAMES.includes(subject) || LONE_SURROGATE.test(subject)) {
    throw createArgumentError('subject', 'a valid name');
  }
  return subject;
}

function readVersion(source: Source): number | 'latest' {
  return readOptional(source, 'version', readInteger, 1) ?? 'latest';
}

function readSchemaChoice(source: Source): Records.SchemaChoice {
  return {
    subject: readSubject(source),
    version: readVersion(source),
    message: readOptional(source, 'message', readString),
  };
}

function buildResourcePath(query: URLSearchParams): string {
  const resource = readEnum(query, 'resource', RESOURCES);
  if (resource === 'subjects' && !query.has('subject')) return '/subjects';

  const subject = encodeURIComponent(readSubject(query));
  switch (resource) {
    case 'subjects':
      return `/subjects?subjectPrefix=${subject}`;
    case 'versions':
      return `/subjects/${subject}/versions?deleted=${readFlag(query, 'deleted')}`;
    case 'version': {
      const version = readVersion(query);
      return `/subjects/${subject}/versions/${version}?deleted=${readFlag(query, 'deleted')}`;
    }
    case 'config':
      return `/config/${subject}?defaultToGlobal=true`;
  }
}

/** Reads a `resource` of Confluent's API. For `subjects`, the argument `subject` is a prefix. */
export const registryResource = defineRead('/schemas/read', async (context, { query }) => {
  const path = buildResourcePath(query);
  const data = await withRegistry(context, (registry) => registry.request<unknown>('GET', path));

  // Only a list of subjects gets this long. The other lists hold version numbers.
  const items = Array.isArray(data) ? data : [];
  const characters = sumBy(items, (item) => String(item).length);
  if (characters > MAX_LIST_CHARACTERS) {
    throw new OperatorError('There are too many subjects to show. Use `ottla schemas list`.');
  }
  return data;
});

/** Checks whether `subject` would accept a schema as its next version, and reports why not. */
export const schemaCheck = defineAction(
  '/schemas/check',
  (context, body) => {
    const subject = encodeURIComponent(readSubject(body));
    const path = `/compatibility/subjects/${subject}/versions?verbose=true`;
    const schema = {
      schema: readString(body, 'schema', MAX_TEXT_LENGTH),
      schemaType: readString(body, 'schemaType'),
      references: readList(body, 'references', readObject).map((reference) => ({
        name: readString(reference, 'name'),
        subject: readString(reference, 'subject'),
        version: readInteger(reference, 'version', 1),
      })),
    };
    return withRegistry(context, (registry) =>
      registry.request<CompatibilityVerdict>('POST', path, schema),
    );
  },
  { maxBodyBytes: MAX_BODY_BYTES, changesNothing: true },
);

/** Generates a value for the user to edit, as `json`. A `problem` says why it is not valid yet. */
export const jsonSample = defineRead('/schemas/sample', (context, { query }) => {
  const choice = readSchemaChoice(query);
  return withCodec(context, (codec) => codec.sample(choice));
});

/** Encodes `json` as a key or value with its schema's id. Status 400 names an invalid field. */
export const jsonEncoding = defineAction(
  '/schemas/encode',
  (context, body) => {
    const choice = readSchemaChoice(body);
    const json = readString(body, 'json', MAX_TEXT_LENGTH);
    return withCodec(context, async (codec) => {
      const [bytes] = await codec.encode(choice, [json]);
      invariant(bytes !== undefined, 'The codec returns one result for each value.');
      return { base64: bytes.toString('base64') };
    });
  },
  // The page encodes only in order to produce, so a read-only console does not need this.
  { maxBodyBytes: MAX_BODY_BYTES },
);

export const SCHEMA_ENDPOINTS: readonly Endpoint[] = [
  registryResource,
  schemaCheck,
  jsonSample,
  jsonEncoding,
];
