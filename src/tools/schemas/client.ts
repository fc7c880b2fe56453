/** A client of Confluent's REST API. It works with ottla's registry and with any other. */

import { reasonsIn } from '../../base/incompatibility-reasons';
import { OperatorError } from '../../base/operator-error';
import { errorMessage } from '../../base/system-error';
import { ChannelError, withResponseTimeout } from '../../client/channel';
import { StatusError } from '../../platform/network/status-error';
import type { Clock, Network } from '../../platform/platform';
import { SCHEMA_TYPES, SchemaError, type SchemaSource } from './formats/format';
import { type Reference, type SchemaBody, sourceOf } from './references';

const LIMITS = { maxBytes: 16 * 1024 * 1024, timeoutMs: 30_000 };
const MEDIA_TYPE = 'application/vnd.schemaregistry.v1+json';
/** By error code. A subject or an id that does not exist has a longer code than these. */
const HINTS = new Map([
  [401, ' Put the login into the URL of the registry, as in http://user:password@host:8081.'],
  [404, ' Check the URL of the registry.'],
  [405, ' Check the URL of the registry.'],
]);

/**
 * Sends one request. `path` starts with a slash, and `body` is JSON. Rejects with an OperatorError
 * if there is no response. A registry in this process reports a success with its own `value`, which
 * callers must not change. With a JSON string, each would hold its own copy of a large schema.
 */
export type Send = (
  method: 'GET' | 'POST' | 'PUT' | 'DELETE',
  path: string,
  body?: string,
) => Promise<{ readonly status: number; readonly body: string } | { readonly value: unknown }>;

/** A request to the registry failed, or the registry is unreachable. */
export class RegistryFailure extends OperatorError {}

/** A user and a password in `url` are sent with HTTP Basic. Throws an OperatorError. */
export function httpSend(network: Pick<Network, 'download'>, url: string): Send {
  const parsed = URL.canParse(url) ? new URL(url) : undefined;
  if (parsed === undefined || !/^https?:$/.test(parsed.protocol)) {
    throw new OperatorError('The URL of a schema registry must be like http://localhost:8081.');
  }
  // Otherwise a part of the password would count as the host, and appear in messages.
  if (`${parsed.pathname}${parsed.search}${parsed.hash}`.includes('@')) {
    throw new OperatorError('Escape /, ? and # in the password of the schema registry: %2F for /.');
  }
  const base = parsed.href.replace(/\/*([?#].*)?$/, '');
  const headers = { accept: `${MEDIA_TYPE}, application/json`, 'content-type': MEDIA_TYPE };
  return async (method, path, body = '') => {
    try {
      const request = { method, headers, body };
      const response = await network.download(base + path, { ...LIMITS, request });
      return { status: 200, body: response.toString() };
    } catch (cause) {
      if (cause instanceof StatusError) return { status: cause.status, body: `${cause.body}` };
      const problem = `Cannot reach the schema registry at ${parsed.origin}`;
      throw new RegistryFailure(`${problem}: ${errorMessage(cause)}.`, { cause });
    }
  };
}

/** The same as `send`, but it gives up after `timeoutMs`. */
export const withSendTimeout =
  (send: Send, clock: Clock, timeoutMs: number): Send =>
  (...request) =>
    withResponseTimeout(clock, 'The schema registry', send(...request), timeoutMs).catch(
      (error: unknown) => {
        throw error instanceof ChannelError ? new RegistryFailure(`${error.message}.`) : error;
      },
    );

/** The registry rejected a request. `code` is its `error_code`, or else the HTTP status. */
export class RegistryError extends RegistryFailure {
  override readonly name = 'RegistryError';

  constructor(
    readonly code: number,
    message: string,
  ) {
    super(message);
  }
}

export interface Version extends SchemaBody {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  /** Confluent's `tags`, `properties` and `sensitive`. */
  readonly metadata?: object | undefined;
}

/** A Buffer round trip replaces lone surrogates, for which `encodeURIComponent` throws. */
export const subjectPath = (subject: string): string =>
  `/subjects/${encodeURIComponent(Buffer.from(subject).toString())}`;

/** All methods reject with a RegistryError, or another OperatorError if there is no response. */
export class RegistryClient {
  constructor(private readonly send: Send) {}

  async request<Result>(method: Parameters<Send>[0], path: string, body?: object): Promise<Result> {
    const response = await this.send(method, path, body && JSON.stringify(body));
    if ('value' in response) return response.value as Result;
    const { status } = response;
    let answer: { error_code?: number; message?: string } | null;
    try {
      answer = JSON.parse(response.body);
    } catch {
      const problem = `The schema registry responded with status ${status}, but not with JSON`;
      throw new RegistryError(status, `${problem}. Check its URL, the user and the password.`);
    }
    if (status === 200) return answer as Result;
    const message = answer?.message ?? `The schema registry responded with status ${status}.`;
    const code = answer?.error_code ?? status;
    throw new RegistryError(code, inSentences(`${message}`) + (HINTS.get(code) ?? ''));
  }

  /**
   * `id` is a number or a GUID. Of several subjects with this schema, the registry prefers
   * `subject`. Older registries do not return the subject and the version.
   */
  async schemaOf(id: number | string, subject?: string) {
    const hint = subject === undefined ? '' : `?subject=${encodeURIComponent(subject)}`;
    const path = `/schemas/${typeof id === 'number' ? 'ids' : 'guids'}/${id}${hint}`;
    const found = await this.request<SchemaBody & Partial<Version>>('GET', path);
    const source = await this.sourceOf(found);
    return { subject: found.subject, version: found.version, source };
  }

  version(subject: string, version: number | 'latest'): Promise<Version> {
    return this.request('GET', `${subjectPath(subject)}/versions/${version}`);
  }

  async register(subject: string, body: SchemaBody, normalize = false) {
    const [path, query] = [subjectPath(subject), normalize ? '?normalize=true' : ''];
    const added = await this.request<Partial<Version>>('POST', `${path}/versions${query}`, body);
    // Older registries respond only with the id.
    const found = added.version ? added : await this.request<Version>('POST', path + query, body);
    const { id, version } = found;
    if (id !== undefined && version !== undefined) return { id, version };
    throw new RegistryError(502, 'The schema registry sent no id. Check its URL.');
  }

  /** Gives each reference without a version the latest one. */
  pinned(references: readonly (Omit<Reference, 'version'> & { version?: number | undefined })[]) {
    return Promise.all(
      references.map(async ({ name, subject, version }): Promise<Reference> => {
        return {
          name,
          subject,
          version: (await this.version(subject, version ?? 'latest')).version,
        };
      }),
    );
  }

  /** Fetches the references. */
  async sourceOf(body: SchemaBody): Promise<SchemaSource> {
    const find = async ({ subject, version }: Reference) => {
      // Records outlive the subjects of their schemas.
      const path = `${subjectPath(subject)}/versions/${version}?deleted=true`;
      return checked(await this.request<SchemaBody>('GET', path));
    };
    return sourceOf(checked(body), find).catch((error: unknown) => {
      throw error instanceof SchemaError ? new RegistryError(42201, error.message) : error;
    });
  }
}

/** The error for an incompatible schema ends with a list that has the whole old schema in it. */
function inSentences(message: string): string {
  const [, problem, details] = /^(.*?), details: \[(.*)\]$/s.exec(message) ?? [];
  if (details === undefined) return message;
  return [`${problem}.`, ...reasonsIn(details.split(/, (?=\{[a-zA-Z]+:)/))].join(' ');
}

function checked(body: SchemaBody): SchemaBody {
  const isSchema =
    typeof body?.schema === 'string' &&
    SCHEMA_TYPES.includes(body.schemaType ?? 'AVRO') &&
    Array.isArray(body.references ?? []) &&
    (body.references ?? []).every((reference) => typeof reference?.subject === 'string');
  if (isSchema) return body;
  throw new RegistryError(502, 'The schema registry sent no Avro, Protobuf or JSON schema.');
}
