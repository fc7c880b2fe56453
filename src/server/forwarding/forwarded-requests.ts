/**
 * Requests that a broker forwarded to this node as the active controller (KIP-590). They are
 * handled as if the client had sent them to the controller's listener.
 */
import type { AnyApi, RequestOf, ResponseDraft } from '../../protocol/api';
import type { Envelope } from '../../protocol/apis/envelope';
import { encodeBytes } from '../../protocol/codec/codec';
import { Reader } from '../../protocol/codec/reader';
import { ApiError, Errors, MalformedFrameError } from '../../protocol/errors';
import { readRequestHeader, writeResponseFrame } from '../../protocol/header';
import { CloseConnection } from '../close-connection';
import type { RequestContext } from '../context';
import { errorResponse, handleRequest } from '../dispatch';
import type { AnyHandler } from '../handler';
import { isServed, type Registry } from '../registry';
import { decodeWithinBudget, encodeIfLarge, maxItemsOf } from '../request-budget';
import type { ForwardedRequests, Services } from '../services';
import { decodeAddress, decodePrincipal } from './envelope';
import { isNotController } from './not-controller';

const LENGTH_BYTES = 4;

export class ForwardedRequestHandler implements ForwardedRequests {
  constructor(private readonly registry: Registry) {}

  async handle<A extends AnyApi>(
    api: A,
    body: RequestOf<A>,
    context: RequestContext,
    services: Services,
    apiVersion = context.apiVersion,
  ): Promise<ResponseDraft<A>> {
    const handler = this.registry.find(api.key, 'controller');
    if (handler === undefined) throw new ApiError(Errors.UNSUPPORTED_VERSION, 'not served here');
    const session = context.session.with({ listenerType: 'controller', isForwarded: true });
    const innerContext = inner(context, { apiVersion, session });
    return (await this.#run(handler, body, innerContext, services)) as ResponseDraft<A>;
  }

  async handleEnvelope(
    { requestData, requestPrincipal, clientHostAddress }: RequestOf<typeof Envelope>,
    context: RequestContext,
    services: Services,
  ): Promise<ResponseDraft<typeof Envelope>> {
    const principal = decodePrincipal(requestPrincipal);
    if (principal === undefined) return { errorCode: Errors.PRINCIPAL_DESERIALIZATION_FAILURE };
    const clientHost = decodeAddress(clientHostAddress);
    const request = this.#decode(requestData, services);
    if (clientHost === undefined || request === undefined) {
      return { errorCode: Errors.INVALID_REQUEST };
    }
    if (request === 'unsupported') return { errorCode: Errors.UNSUPPORTED_VERSION };
    const { handler, body, apiVersion, correlationId, clientId } = request;
    const session = context.session.with({
      principal,
      clientHost,
      clientId: clientId ?? '',
      isForwarded: true,
    });
    const innerContext = inner(context, { apiVersion, correlationId, clientId, session });
    const response = await this.#run(handler, body, innerContext, services);
    if (isNotController(handler.api, response)) return { errorCode: Errors.NOT_CONTROLLER };
    const encoded = await encodeIfLarge(handler.api, response, innerContext, services);
    const frame = encodeBytes((writer) =>
      writeResponseFrame(writer, handler.api, apiVersion, correlationId, encoded),
    );
    return { errorCode: Errors.NONE, responseData: frame.subarray(LENGTH_BYTES) };
  }

  /** Undefined if the bytes are not a request that brokers may forward. */
  #decode(bytes: Uint8Array, services: Services): DecodedRequest | 'unsupported' | undefined {
    const reader = new Reader(bytes).limit(maxItemsOf(services));
    try {
      const { api, requestApiVersion, correlationId, clientId } = readRequestHeader(reader);
      if (!api.isForwardable) return undefined;
      const handler = this.registry.find(api.key, 'controller');
      if (handler === undefined || !isServed(handler, requestApiVersion)) return 'unsupported';
      const body = decodeWithinBudget(api, requestApiVersion, reader, clientId);
      return { handler, body, apiVersion: requestApiVersion, correlationId, clientId };
    } catch (error) {
      if (error instanceof MalformedFrameError) return undefined;
      if (!(error instanceof CloseConnection)) throw error;
      // The connection belongs to the broker, and carries the requests of other clients too.
      const fields = { reason: error.message, ...error.fields };
      services.logger.warnOncePerMinute('forwarded request rejected', fields, error.message);
      return undefined;
    }
  }

  async #run(
    handler: AnyHandler,
    body: unknown,
    context: RequestContext,
    services: Services,
  ): Promise<unknown> {
    try {
      return await handleRequest(handler, body, context, services);
    } catch (error) {
      return errorResponse(handler, body, context, error, services);
    }
  }
}

interface DecodedRequest {
  readonly handler: AnyHandler;
  readonly body: unknown;
  readonly apiVersion: number;
  readonly correlationId: number;
  readonly clientId: string | null;
}

/** Creates the context of a request that arrived in an Envelope. */
const inner = (outer: RequestContext, changes: Partial<RequestContext>): RequestContext => ({
  apiVersion: outer.apiVersion,
  correlationId: outer.correlationId,
  clientId: outer.clientId,
  receivedAtMs: outer.receivedAtMs,
  session: outer.session,
  requestBytes: undefined,
  stopwatch: outer.stopwatch,
  allowNextRequest: () => undefined,
  closeAfterResponse: () => undefined,
  onClosed: (callback) => outer.onClosed(callback),
  ...changes,
});
