/**
 * The path that every request takes: its bytes are decoded, `handleRequest` runs its handler, and
 * `Dispatcher.encode` writes its response. Requests in an Envelope pass through `handleRequest`
 * too. Put whatever applies to all APIs into these functions, never into single handlers.
 */
import { InvariantError, invariant } from '../base/invariant';
import type { MonotonicMs } from '../base/times';
import type { Link } from '../platform/platform';
import { crash } from '../platform/process/crash';
import type { AnyApi, ApiListener } from '../protocol/api';
import { ApiVersions } from '../protocol/apis/api-versions';
import { Envelope } from '../protocol/apis/envelope';
import { SaslAuthenticate } from '../protocol/apis/sasl-authenticate';
import { DEFAULT_MAX_ITEMS } from '../protocol/codec/budget';
import { decodeRequest } from '../protocol/codec/codec';
import { Reader } from '../protocol/codec/reader';
import { Writer } from '../protocol/codec/writer';
import { ApiError, Errors, MalformedFrameError } from '../protocol/errors';
import { readRequestHeader, writeResponseFrame } from '../protocol/header';
import type { Part } from '../protocol/schema';
import { CLUSTER, operationName } from '../security/authorizer/operations';
import { formatPrincipal } from '../security/principal';
import { ACL_ERRORS } from './acl-errors';
import type { ClientAddresses } from './client-addresses';
import type { ClientObserver } from './client-observer';
import { CloseConnection } from './close-connection';
import { InFlightRequest, type RequestConnection } from './connection/in-flight-request';
import type { SaslAuthenticator } from './connection/sasl-authenticator';
import { isConsoleClientId, withoutQuotas } from './console-requests';
import type { RequestContext } from './context';
import type { Counters } from './counters';
import { EncodedResponse } from './forwarding/encoded-response';
import type { AnyHandler } from './handler';
import type { LeniencyWarnings } from './leniency-warnings';
import { isServed, type Registry, servedVersions } from './registry';
import {
  checkChanges,
  decodeWithinBudget,
  encodeIfLarge,
  LongIds,
  maxItemsOf,
} from './request-budget';
import { findErrors } from './response-errors';
import type { AppendInterceptor, Services } from './services';

/** A login needs no arrays. A few items are allowed so that other requests get an error. */
const MAX_ITEMS_DURING_LOGIN = 100;

/** Lets test helpers watch and change the requests that arrive on connections. */
export interface RequestInterceptor extends AppendInterceptor {
  /** Replaces the node's own, so that a client gets one warning for the whole cluster. */
  readonly warnings: LeniencyWarnings;
  /** Runs instead of `handleRequest`, and returns and throws the same. */
  handle(request: InFlightRequest, services: Services): unknown;
}

export class Dispatcher {
  readonly #reader = new Reader();
  readonly #writer = new Writer();
  readonly #longIds = new LongIds();

  /** Undefined until the server starts. Connections wait until then. */
  services: Services | undefined;

  constructor(
    private readonly registry: Registry,
    private readonly interceptor?: RequestInterceptor,
    private readonly addresses?: ClientAddresses,
    private readonly counters?: Counters,
    private readonly observer?: ClientObserver,
  ) {}

  /**
   * Decodes the request in a frame and runs its handler. Throws MalformedFrameError or
   * CloseConnection if the connection has to be closed.
   */
  dispatch(
    buffer: Buffer,
    start: number,
    end: number,
    connection: RequestConnection,
    receivedAtMs: MonotonicMs,
  ): InFlightRequest {
    const { session } = connection;
    const { authenticator, listenerType } = session;
    if (authenticator?.expectsRawMessage === true) {
      const message = Buffer.from(buffer.subarray(start, end));
      return this.#authenticate(authenticator, message, connection, receivedAtMs);
    }
    const services = this.#services();
    const isLoggingIn = authenticator?.isLoggingIn === true;
    const maxItems = isLoggingIn ? MAX_ITEMS_DURING_LOGIN : maxItemsOf(services);
    const decode = isLoggingIn ? decodeRequest : decodeWithinBudget;
    const reader = this.#reader.reset(buffer, start, end).limit(maxItems);
    const { api, requestApiVersion, correlationId, clientId } = readRequestHeader(reader);
    if (clientId !== session.clientId) {
      session.clientId = clientId ?? '';
      session.isConsole ||= isConsoleClientId(clientId, services);
    }
    // An Envelope must hold any request within the budget, or a client could get it rejected.
    if (api === Envelope && !isLoggingIn) reader.limit(2 * Math.max(maxItems, DEFAULT_MAX_ITEMS));
    const isAllowed = authenticator?.allows(api) ?? true;
    const handler = this.registry.find(api.key, listenerType);
    if (handler === undefined) {
      throw notServed(
        `${api.name} is not served on this listener`,
        clientId,
        fixForUnservedApi(api, listenerType),
      );
    }
    const isSupported = isServed(handler, requestApiVersion);
    // Clients send ApiVersions before they know its versions. They expect version 0 (KIP-511).
    if (!isSupported && !(api.key === ApiVersions.key && isAllowed)) {
      const fix = `use a client that sends version ${servedVersions(handler).join(' to ')}`;
      throw notServed(`version ${requestApiVersion} of ${api.name} is not served`, clientId, fix);
    }
    const isRemoved = requestApiVersion < api.servedVersions[0];
    if (isSupported && isRemoved && !services.settings.isLenient('removed-versions')) {
      const reason = `Kafka 4 has removed version ${requestApiVersion} of ${api.name}`;
      throw notServed(reason, clientId, 'use a newer client, or turn off strict mode');
    }
    const request = new InFlightRequest(
      connection,
      handler,
      isSupported ? decode(api, requestApiVersion, reader, clientId) : undefined,
      isSupported ? requestApiVersion : 0,
      correlationId,
      clientId,
      receivedAtMs,
    );
    if (!isLoggingIn) this.#longIds.check(api, request.body, reader.outerNames, clientId, maxItems);
    if (handler.needsRequestBytes === true) {
      // Bytes after the end of the request have no meaning and no limit.
      request.requestBytes = Buffer.from(buffer.subarray(start, reader.position));
    }
    request.sizeInBytes = end - start;
    request.stopwatch = services.quotas?.startStopwatch();
    if (!isSupported) request.result = unsupportedVersion(handler);
    else if (isAllowed) {
      if (isRemoved) services.warnings.reportRemovedVersion(api, request, services.logger);
      if (session.isBootstrapping) this.addresses?.observe(request, services);
      request.result = encodeIfLarge(api, this.#handle(request, services), request, services);
    } else request.result = authenticator?.reject(api, request.body, request);
    request.stopwatch?.stop();
    return request;
  }

  #handle(request: InFlightRequest, services: Services): unknown {
    const { handler, body, session } = request;
    this.observer?.onRequest(request);
    if (session.isConsole) return handleRequest(handler, body, request, withoutQuotas(services));
    if (this.interceptor === undefined) return handleRequest(handler, body, request, services);
    return this.interceptor.handle(request, services);
  }

  /** After SaslHandshake version 0, a frame contains only a message of the SASL mechanism. */
  #authenticate(
    authenticator: SaslAuthenticator,
    message: Uint8Array,
    connection: RequestConnection,
    receivedAtMs: MonotonicMs,
  ): InFlightRequest {
    const handler = this.registry.find(SaslAuthenticate.key, connection.session.listenerType);
    invariant(handler !== undefined, 'listeners with SASL serve SaslAuthenticate');
    const request = new InFlightRequest(connection, handler, {}, 0, 0, null, receivedAtMs);
    request.result = authenticator
      .authenticate(message, request)
      .then((response) => response && new EncodedResponse(response.authBytes));
    return request;
  }

  /** The response to a request whose promise was rejected; see `errorResponse`. */
  errorResponse(request: InFlightRequest, error: unknown): unknown {
    return errorResponse(request.handler, request.body, request, error, this.#services());
  }

  #services(): Services {
    invariant(this.services !== undefined, 'requests wait until the server starts');
    return this.services;
  }

  /** Adds a response to the encoded bytes. Every response that is sent passes here. */
  encode(request: InFlightRequest, result: unknown): void {
    const { handler, apiVersion, correlationId } = request;
    const { quotas, clock } = this.#services();
    const isExempt = quotas === undefined || request.session.isConsole;
    const response = isExempt ? result : quotas.throttle(request, result);
    const bytesBefore = this.#writer.length;
    if (response instanceof EncodedResponse) response.writeFrame(this.#writer);
    else if (response !== undefined)
      writeResponseFrame(this.#writer, handler.api, apiVersion, correlationId, response);
    if (this.counters === undefined || request.session.isConsole) return;
    const { largeResponse: large } = request;
    const nowMs = clock.monotonicMs();
    const counters = this.counters.ofApi(handler.api);
    counters.add(nowMs - request.receivedAtMs);
    const error = findErrors(handler.api, apiVersion, large ?? result, counters.errors);
    const bytes = this.#writer.length - bytesBefore;
    this.observer?.onResponse(request, large ?? result, large ?? response, bytes, error, nowMs);
  }

  /** The number of encoded bytes that `take` would return. */
  get encodedBytes(): number {
    return this.#writer.length;
  }

  /** Sends the encoded bytes at once, as far as that is possible. `take` returns the rest. */
  trySend(link: Link): void {
    this.#writer.offerTo(link);
  }

  /** Returns and clears the encoded bytes. */
  take(): readonly Part[] {
    return this.#writer.length === 0 ? NO_PARTS : this.#writer.take();
  }
}

const NO_PARTS: readonly Part[] = [];

const notServed = (reason: string, clientId: string | null, fix: string): CloseConnection =>
  new CloseConnection(reason, { fields: { clientId, fix } });

/** The advice for a client that sends an API which the listener does not serve. */
function fixForUnservedApi({ listeners }: AnyApi, listener: ApiListener): string {
  if (!listeners.includes(listener)) {
    return `connect to the port for ${listener === 'broker' ? 'controllers' : 'clients'}`;
  }
  return 'use only the APIs in docs/reference/apis.md';
}

/** Runs the handler of a request. A promise may still be rejected; see `errorResponse`. */
export function handleRequest(
  handler: AnyHandler,
  body: unknown,
  context: RequestContext,
  services: Services,
): unknown {
  try {
    const fix = handler.enabledBy?.(services);
    if (fix !== undefined) return disabled(handler.api, body, context, services, fix);
    if (handler.requires !== undefined) checkAcls(handler, body, context);
    checkChanges(handler.api, body, services);
    return handler.handle(body, context, services);
  } catch (error) {
    return errorResponse(handler, body, context, error, services);
  }
}

/** Kafka's response has no message and clients report little, so the log explains the fix. */
function disabled(
  api: AnyApi,
  body: unknown,
  { session, clientId, apiVersion }: RequestContext,
  { logger }: Services,
  fix: string,
): unknown {
  const fields = { ...session.logFields, clientId, api: api.name, fix };
  logger.warnOncePerMinute('client needs a feature that is disabled', fields, fix);
  return api.errorResponse(body, Errors.UNSUPPORTED_VERSION, apiVersion);
}

/** Throws an ApiError if the client may not send the request at all. */
function checkAcls(
  { api, requires }: AnyHandler,
  body: unknown,
  { session }: RequestContext,
): void {
  const { cluster, transactionalId, group } = requires ?? {};
  if (cluster !== undefined && !session.isAllowed(cluster, CLUSTER)) {
    const user = formatPrincipal(session.principal);
    const message = `${user} needs the operation ${operationName(cluster)} for ${api.name}.`;
    throw new ApiError(Errors.CLUSTER_AUTHORIZATION_FAILED, message);
  }
  const names = body as { readonly transactionalId: string; readonly groupId: string };
  if (transactionalId !== undefined) {
    const resource = { type: 'transactionalId', name: names.transactionalId } as const;
    if (!session.isAllowed(transactionalId, resource)) throw denied('transactionalId');
  }
  if (group !== undefined) {
    const resource = { type: 'group', name: names.groupId } as const;
    if (!session.isAllowed(group, resource)) throw denied('group');
  }
}

function denied(type: keyof typeof ACL_ERRORS): ApiError {
  const { errorCode, errorMessage } = ACL_ERRORS[type];
  return new ApiError(errorCode, errorMessage);
}

/**
 * The response to a request whose handler failed. For errors that are not the client's fault there
 * is none: the connection is closed. A failed invariant also stops the node, because its state can
 * no longer be trusted.
 */
export function errorResponse(
  { api }: AnyHandler,
  body: unknown,
  { apiVersion }: RequestContext,
  error: unknown,
  { clock }: Pick<Services, 'clock'>,
): unknown {
  if (error instanceof ApiError) {
    return api.errorResponse(body, error.code, apiVersion, error.message);
  }
  if (error instanceof CloseConnection || error instanceof MalformedFrameError) throw error;
  const reason = `${api.name} version ${apiVersion} failed`;
  if (!(error instanceof InvariantError)) throw new CloseConnection(reason, { cause: error });
  crash(clock, error);
  throw new CloseConnection(reason);
}

function unsupportedVersion(handler: AnyHandler) {
  const [minVersion, maxVersion] = servedVersions(handler);
  const apiKeys = [{ apiKey: handler.api.key, minVersion, maxVersion }];
  return { errorCode: Errors.UNSUPPORTED_VERSION, apiKeys };
}
