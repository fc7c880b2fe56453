/** Reads the schema registry through the console's server. Responses follow Confluent's API. */
import type { Resource } from '../../src/tools/console/schemas';
import type { Version } from '../../src/tools/schemas/client';
import type { SchemaType } from '../../src/tools/schemas/formats/format';
import { get } from './api';
import { type ReadState, useRead } from './hooks';
import { getServerInfo } from './info';
import type { Params } from './route';

export type { Version };

/** The response for each resource of the registry. */
interface Responses extends Record<Resource, unknown> {
  subjects: string[];
  versions: number[];
  version: Version;
  config: { compatibilityLevel?: string };
}

const READ_PATH = '/schemas/read';

/** The polling interval. It is long, because a remote registry can have a rate limit. */
export const REGISTRY_POLL_INTERVAL_MS = 10_000;

/** The display name of each schema type. */
export const SCHEMA_TYPE_TITLES: Readonly<Record<SchemaType, string>> = {
  AVRO: 'Avro',
  PROTOBUF: 'Protobuf',
  JSON: 'JSON Schema',
};

/** Polls a resource. Reads nothing if the console has no registry, or while `query` is false. */
export function useRegistry<Name extends Resource>(
  resource: Name,
  query: Params | false = {},
): ReadState<Responses[Name]> {
  const isEnabled = query !== false && getServerInfo().hasRegistry;
  return useRead(
    isEnabled ? READ_PATH : undefined,
    { resource, ...query },
    REGISTRY_POLL_INTERVAL_MS,
  );
}

/** Fetches a resource once. Rejects with a RequestError if that fails. */
export function fetchFromRegistry<Name extends Resource>(
  resource: Name,
  query: Params,
  abortSignal?: AbortSignal,
): Promise<Responses[Name]> {
  return get(READ_PATH, { resource, ...query }, abortSignal);
}

/** Returns the type of a schema. Confluent's API may omit it for Avro. */
export function getSchemaType({ schemaType }: Version): SchemaType {
  return schemaType ?? 'AVRO';
}

/**
 * Guesses the topic of a subject, which serializers name `TOPIC-key`, `TOPIC-value` or
 * `TOPIC-full.RecordName`. Any word after the last hyphen passes for a record name, so the topic
 * may not exist. Returns undefined if the subject has no such suffix.
 */
export function guessSubjectTopic(subject: string): string | undefined {
  return /^(?<topic>.+)-[\w.]+$/.exec(subject)?.groups?.topic;
}
