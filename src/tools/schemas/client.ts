/**
 * A client of Confluent's schema registry API. The console, the commands and the test helpers use
 * only this client, so they work with ottla's registry and with any other.
 */
import { reasonsIn } from '../../base/incompatibility-reasons';
import { OperatorError } from '../../base/operator-error';
import { errorMessage } from '../../base/system-error';
import { ChannelError, withResponseTimeout } from '../../client/channel';
import { StatusError } from '../../platform/network/status-error';
import type { Clock, Network } from '../../platform/platform';
import { SCHEMA_TYPES, SchemaError, type SchemaSource } from './formats/format';
import type { SchemaId } from './frame';
import { collectSource, type Reference, type SchemaBody } from './references';

const RESPONSE_LIMITS = { maxBytes: 16 * 1024 * 1024, timeoutMs: 30_000 };
const MEDIA_TYPE = 'application/vnd.schemaregistry.v1+json';
const HEADERS = { accept: `${MEDIA_TYPE}, application/json`, 'content-type': MEDIA_TYPE };

const OK = 200;
const BAD_GATEWAY = 502;
/** Confluent's error code for an invalid schema. */
const INVALID_SCHEMA = 42201;
/** An unknown subject or id has a code with five digits, so a plain 404 means a wrong URL. */
const HINTS_BY_CODE = new Map([
  [401, 'Put the login into the URL of the registry, as in http://user:password@host:8081.'],
  [404, 'Check the URL of the registry.'],
  [405, 'Check the URL of the registry.'],
]);

/** Matches the trailing slashes, the query and the fragment of a URL. */
const URL_SUFFIX = /\/*([?#].*)?$/;
/** Matches `summary, details: [{errorType:…}, {oldSchema:…}]` in an error. */
const MESSAGE_WITH_DETAILS = /^(?<summary>.*?), details: \[(?<details>.*)\]$/s;
/** Matches the comma before each `{name:` in those details. */
const DETAIL_SEPARATOR = /, (?=\{[a-zA-Z]+:)/;

type HttpMethod = 'GET' | 'POST' | 'PUT' | 'DELETE';

interface HttpResponse {
  readonly status: number;
  readonly body: string;
}

/**
 * A successful response from a registry in this process. Callers must not change `value`, which is
 * the registry's own object. It is not a JSON string, so that callers share a large schema.
 */
interface LocalResponse {
  readonly value: unknown;
}

/**
 * Sends one request. `path` starts with a slash, and `body` is JSON. Rejects with an OperatorError
 * if there is no response.
 */
export type Send = (
  method: HttpMethod,
  path: string,
  body?: string,
) => Promise<HttpResponse | LocalResponse>;

/** One version of a subject, as the registry responds with it. */
export interface Version extends SchemaBody {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  /** Confluent's `tags`, `properties` and `sensitive`. */
  readonly metadata?: Readonly<Record<string, unknown>> | undefined;
}

/** The schema of an id. Older registries leave out `subject` and `version`. */
export interface KnownSchema {
  readonly subject: string | undefined;
  readonly version: number | undefined;
  readonly source: SchemaSource;
}

/** A reference that means the latest version if it names none. */
interface UnpinnedReference extends Omit<Reference, 'version'> {
  readonly version?: number | undefined;
}

/** The base class of this client's errors. It is thrown itself if no response arrives. */
export class RegistryFailure extends OperatorError {}

/** A refusal or an unusable response. `code` is an `error_code`, or else an HTTP status. */
export class RegistryError extends RegistryFailure {
  override readonly name = 'RegistryError';

  constructor(
    readonly code: number,
    message: string,
  ) {
    super(message);
  }
}

/**
 * Reads and registers schemas. All methods reject with a RegistryError if the registry refuses, and
 * with another OperatorError if it does not respond.
 */
export class RegistryClient {
  constructor(private readonly send: Send) {}

  /** Sends any request, and returns the parsed response. It does not check the result's type. */
  async request<Result>(method: HttpMethod, path: string, body?: object): Promise<Result> {
    const response = await this.send(method, path, body && JSON.stringify(body));
    const result = 'value' in response ? response.value : parseResponse(response);
    return result as Result;
  }

  /**
   * Fetches the schema with a numeric id or a GUID, and its references. If several subjects have
   * the schema, the registry prefers `subject`.
   */
  async fetchSchema(id: SchemaId, subject?: string): Promise<KnownSchema> {
    const path = typeof id === 'number' ? `/schemas/ids/${id}` : `/schemas/guids/${id}`;
    const query = subject === undefined ? '' : `?subject=${encodeSubject(subject)}`;
    const body = await this.request<SchemaBody & Partial<Version>>('GET', path + query);
    const source = await this.fetchSource(body);
    return { subject: body.subject, version: body.version, source };
  }

  /** Fetches one version of a subject, without the schemas that it refers to. */
  fetchVersion(subject: string, version: number | 'latest'): Promise<Version> {
    return this.request('GET', `${toSubjectPath(subject)}/versions/${version}`);
  }

  /** Registers a schema. If the subject already has it, this returns the existing version. */
  async register(
    subject: string,
    body: SchemaBody,
    { normalize = false } = {},
  ): Promise<{ id: number; version: number }> {
    const path = toSubjectPath(subject);
    const query = normalize ? '?normalize=true' : '';
    const post = (target: string) =>
      this.request<{ id?: unknown; version?: unknown } | null>('POST', target + query, body);

    let response = await post(`${path}/versions`);
    // Older registries respond only with the id, so a lookup has to find the version.
    if (!response?.version) response = await post(path);

    const { id, version } = response ?? {};
    if (typeof id === 'number' && typeof version === 'number') return { id, version };
    throw new RegistryError(BAD_GATEWAY, 'The schema registry sent no id. Check its URL.');
  }

  /** Checks that the references exist, and gives each one without a version the latest. */
  pinReferences(references: readonly UnpinnedReference[]): Promise<Reference[]> {
    return Promise.all(
      references.map(async ({ name, subject, version }) => {
        const target = await this.fetchVersion(subject, version ?? 'latest');
        return { name, subject, version: target.version };
      }),
    );
  }

  /** Completes a schema by fetching all schemas that it refers to. */
  async fetchSource(body: SchemaBody): Promise<SchemaSource> {
    checkSchemaBody(body);
    try {
      return await collectSource(body, (reference) => this.#fetchReference(reference));
    } catch (error) {
      throw error instanceof SchemaError ? new RegistryError(INVALID_SCHEMA, error.message) : error;
    }
  }

  async #fetchReference({ subject, version }: Reference): Promise<SchemaBody> {
    // Records outlive the subjects of their schemas, so deleted versions count too.
    const path = `${toSubjectPath(subject)}/versions/${version}?deleted=true`;
    const body = await this.request<SchemaBody>('GET', path);
    checkSchemaBody(body);
    return body;
  }
}

/** Returns the path of a subject in the API, such as `/subjects/orders-value`. */
export function toSubjectPath(subject: string): string {
  return `/subjects/${encodeSubject(subject)}`;
}

function encodeSubject(subject: string): string {
  // The round trip replaces lone surrogates, for which `encodeURIComponent` throws.
  const wellFormedSubject = Buffer.from(subject).toString();
  return encodeURIComponent(wellFormedSubject);
}

/**
 * Creates a `Send` for the registry at `url`. It sends a user and a password in the URL with HTTP
 * Basic. Throws an OperatorError if the URL is invalid.
 */
export function createHttpSend(network: Pick<Network, 'download'>, url: string): Send {
  const { href, origin } = parseRegistryUrl(url);
  const baseUrl = href.replace(URL_SUFFIX, '');
  return async (method, path, body = '') => {
    try {
      const request = { method, headers: HEADERS, body };
      const response = await network.download(baseUrl + path, { ...RESPONSE_LIMITS, request });
      return { status: OK, body: response.toString() };
    } catch (cause) {
      if (cause instanceof StatusError) return { status: cause.status, body: String(cause.body) };
      const message = `Cannot reach the schema registry at ${origin}: ${errorMessage(cause)}.`;
      throw new RegistryFailure(message, { cause });
    }
  };
}

/** Wraps `send`, so that a request rejects with a RegistryFailure after `timeoutMs`. */
export function withSendTimeout(send: Send, clock: Clock, timeoutMs: number): Send {
  return async (...request) => {
    try {
      return await withResponseTimeout(clock, 'The schema registry', send(...request), timeoutMs);
    } catch (error) {
      throw error instanceof ChannelError ? new RegistryFailure(`${error.message}.`) : error;
    }
  };
}

function parseRegistryUrl(text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url?.protocol !== 'http:' && url?.protocol !== 'https:') {
    throw new OperatorError('The URL of a schema registry must be like http://localhost:8081.');
  }
  // Without escapes, a part of the password would count as the host, and appear in messages.
  if (`${url.pathname}${url.search}${url.hash}`.includes('@')) {
    throw new OperatorError('Escape /, ? and # in the password of the schema registry: %2F for /.');
  }
  return url;
}

/** Returns the JSON of a successful response. Throws a RegistryError for any other response. */
function parseResponse({ status, body }: HttpResponse): unknown {
  let json: { error_code?: unknown; message?: unknown } | null;
  try {
    json = JSON.parse(body);
  } catch {
    throw new RegistryError(
      status,
      `The schema registry responded with status ${status}, but not with JSON. ` +
        'Check its URL, the user and the password.',
    );
  }
  if (status === OK) return json;

  const code = typeof json?.error_code === 'number' ? json.error_code : status;
  const rawMessage = json?.message ?? `The schema registry responded with status ${status}.`;
  const message = simplifyMessage(String(rawMessage));
  const hint = HINTS_BY_CODE.get(code);
  throw new RegistryError(code, hint === undefined ? message : `${message} ${hint}`);
}

/** Reduces the details of an incompatibility, which quote the whole old schema, to the reasons. */
function simplifyMessage(message: string): string {
  const { summary, details } = MESSAGE_WITH_DETAILS.exec(message)?.groups ?? {};
  if (details === undefined) return message;
  return [`${summary}.`, ...reasonsIn(details.split(DETAIL_SEPARATOR))].join(' ');
}

/** A wrong URL can lead to a server that responds with any JSON, so the type proves nothing. */
function checkSchemaBody(body: SchemaBody | null): void {
  const references = body?.references ?? [];
  const isSchema =
    typeof body?.schema === 'string' &&
    SCHEMA_TYPES.includes(body.schemaType ?? 'AVRO') &&
    Array.isArray(references) &&
    references.every((reference) => typeof reference?.subject === 'string');
  if (isSchema) return;
  throw new RegistryError(
    BAD_GATEWAY,
    'The schema registry sent no Avro, Protobuf or JSON schema.',
  );
}
