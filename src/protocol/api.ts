/** How an API is defined: its key, versions, listeners, request and response. */
import { invariant } from '../base/invariant';
import type { Shape, StructIn, StructOut } from './schema';

/** A range of versions, both ends included. */
export type Versions = readonly [first: number, last: number];

/**
 * A message (request, response, record, header or file content) in all its versions. `Out` is the
 * type that decoding returns, `In` the type that encoding accepts.
 */
export interface Message<Out, In> {
  readonly name: string;
  readonly versions: Versions;
  /** The first flexible version (compact lengths and tagged fields); Infinity if there is none. */
  readonly flexibleSince: number;
  readonly shape: Shape;
  /** Whether unknown tagged fields survive decoding and encoding. */
  readonly keepsUnknownTags: boolean;
  /** Whether a client chooses the content, so that its names count for the reader's budget. */
  readonly isRequest: boolean;
  /** Exists only for type inference; never set at runtime. */
  readonly types?: { readonly out: Out; readonly in: In };
}

export type AnyMessage = Message<unknown, unknown>;

/** The decoded message: it has every field, whatever the version. */
export type MessageOf<M extends AnyMessage> = NonNullable<M['types']>['out'];
/** The message to encode: fields with a default are optional. */
export type MessageDraft<M extends AnyMessage> = NonNullable<M['types']>['in'];

/** Defines a message that is neither a request nor a response. It keeps unknown tagged fields. */
export function message<const S extends Shape>(definition: {
  readonly name: string;
  readonly versions: Versions;
  readonly flexible: number | 'never';
  readonly fields: S;
  /** Ignores unknown tagged fields instead of keeping them. */
  readonly dropsUnknownTags?: true;
  readonly isRequest?: boolean;
}): Message<StructOut<S>, StructIn<S>> {
  return {
    name: definition.name,
    versions: definition.versions,
    flexibleSince: flexibleSince(definition.flexible),
    shape: definition.fields,
    keepsUnknownTags: definition.dropsUnknownTags !== true,
    isRequest: definition.isRequest === true,
  };
}

/** The type of listener that serves an API. */
export type ApiListener = 'broker' | 'controller';

/** The definition of an API, as the files in apis/ write it. */
export interface ApiDefinition<Req extends Shape, Res extends Shape> {
  readonly key: number;
  readonly name: string;
  /** All versions of the request and response, including those that ottla does not serve. */
  readonly versions: Versions;
  /** The first flexible version (compact lengths and tagged fields). */
  readonly flexible: number | 'never';
  /** The stable versions that Kafka 4.4 serves. */
  readonly served: Versions;
  readonly listeners: readonly ApiListener[];
  /** Brokers forward the request to the active controller in an Envelope. */
  readonly isForwardable?: true;
  /** Requires the ClusterAction permission on the cluster. */
  readonly isClusterAction?: true;
  /** Functions, so that startup does not build the fields of APIs that nobody uses. */
  readonly request: () => Req;
  readonly response: () => Res;
  /**
   * The response that rejects the whole request. As in Kafka, the error code is at the top level if
   * the response has one there; otherwise every item of the request gets it.
   */
  readonly errorResponse: (
    request: StructOut<Req>,
    errorCode: number,
    version: number,
    message: string | null,
  ) => StructIn<Res>;
}

/** A defined API. `Req` and `Res` are decoded messages; the drafts are messages to encode. */
export interface Api<Req, ReqDraft, Res, ResDraft> {
  readonly key: number;
  readonly name: string;
  readonly versions: Versions;
  readonly flexibleSince: number;
  readonly servedVersions: Versions;
  readonly listeners: readonly ApiListener[];
  readonly isForwardable: boolean;
  readonly isClusterAction: boolean;
  readonly request: Message<Req, ReqDraft>;
  readonly response: Message<Res, ResDraft>;
  /**
   * The response that rejects the whole `request` of that version. `message` is used wherever the
   * response has an error message.
   */
  errorResponse(
    request: Req,
    errorCode: number,
    version: number,
    message?: string | null,
  ): ResDraft;
}

/** Any API, for code that treats all of them alike. */
export type AnyApi = Api<unknown, unknown, unknown, unknown>;

type Types<A extends AnyApi, Side extends 'request' | 'response'> = NonNullable<A[Side]['types']>;

/** A decoded request: it has every field, whatever the version. */
export type RequestOf<A extends AnyApi> = Types<A, 'request'>['out'];
/** A request to encode: fields with a default are optional. */
export type RequestDraft<A extends AnyApi> = Types<A, 'request'>['in'];
/** A decoded response: it has every field, whatever the version. */
export type ResponseOf<A extends AnyApi> = Types<A, 'response'>['out'];
/** A response to encode: fields with a default (such as the throttle time) are optional. */
export type ResponseDraft<A extends AnyApi> = Types<A, 'response'>['in'];

/** A request or a response. It ignores unknown tagged fields. */
class ApiMessage {
  readonly keepsUnknownTags = false;
  #shape: Shape | undefined;

  constructor(
    readonly name: string,
    readonly versions: Versions,
    readonly flexibleSince: number,
    readonly isRequest: boolean,
    private readonly fields: () => Shape,
  ) {}

  get shape(): Shape {
    this.#shape ??= this.fields();
    return this.#shape;
  }
}

export function api<const Req extends Shape, const Res extends Shape>(
  definition: ApiDefinition<Req, Res>,
): Api<StructOut<Req>, StructIn<Req>, StructOut<Res>, StructIn<Res>> {
  const { key, name, versions, served, listeners, errorResponse } = definition;
  invariant(
    served[0] >= versions[0] && served[1] <= versions[1],
    `${name} serves versions that it does not define`,
  );
  const flexible = flexibleSince(definition.flexible);
  return {
    key,
    name,
    versions,
    flexibleSince: flexible,
    servedVersions: served,
    listeners,
    isForwardable: definition.isForwardable === true,
    isClusterAction: definition.isClusterAction === true,
    request: new ApiMessage(`${name}Request`, versions, flexible, true, definition.request),
    response: new ApiMessage(`${name}Response`, versions, flexible, false, definition.response),
    errorResponse: (request, errorCode, version, message = null) =>
      errorResponse(request, errorCode, version, message),
  };
}

const flexibleSince = (flexible: number | 'never'): number =>
  flexible === 'never' ? Number.POSITIVE_INFINITY : flexible;
