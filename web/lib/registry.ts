/** Reads the schema registry. The responses are those of Confluent's API. */
import type { Resource } from '../../src/tools/console/schemas';
import type { Version } from '../../src/tools/schemas/client';
import type { SchemaType } from '../../src/tools/schemas/formats/format';
import { get } from './api';
import { useRead } from './hooks';
import { info } from './info';
import { href, type Params } from './route';

export type { Version };

interface Responses extends Record<Resource, unknown> {
  subjects: string[];
  versions: number[];
  version: Version;
  config: { compatibilityLevel?: string };
}

export const TYPE_TITLES = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' };

export const typeOf = ({ schemaType }: Version): SchemaType => schemaType ?? 'AVRO';

/** The registry can be a remote one with a rate limit, so this polls rarely. */
export const REGISTRY_MS = 10_000;

/** Reads nothing without a registry, or while `query` is false. */
export const useRegistry = <Name extends Resource>(resource: Name, query: Params | false = {}) =>
  useRead<Responses[Name]>(
    query && info().hasRegistry ? '/schemas/read' : undefined,
    { resource, ...query },
    REGISTRY_MS,
  );

export const getRegistry = <Name extends Resource>(
  resource: Name,
  query: Params,
  abort?: AbortSignal,
) => get<Responses[Name]>('/schemas/read', { resource, ...query }, abort);

export const schemaHref = (subject: string, version?: number): string =>
  href('schemas', { subject, version });

/** Serializers call a subject `TOPIC-key`, `TOPIC-value`, or `TOPIC-` and the name of a record. */
export function topicOf(subject: string): string | undefined {
  return /^(.+)-[\w.]+$/.exec(subject)?.[1];
}
