/**
 * Sends requests to the active controller, which may be this node or another one. If there is none,
 * requests wait for it; if it changes, they are sent again to the next one.
 */
import { types } from 'node:util';
import type { NodeId } from '../../base/ids';
import { after } from '../../base/times';
import { ChannelError } from '../../client/channel';
import type { RequestClient } from '../../controller/context';
import type { Clock } from '../../platform/platform';
import type {
  AnyApi,
  RequestDraft,
  RequestOf,
  ResponseDraft,
  ResponseOf,
  Versions,
} from '../../protocol/api';
import { DescribeQuorum } from '../../protocol/apis/describe-quorum';
import { Envelope } from '../../protocol/apis/envelope';
import { decodeResponse, encodeBytes, withDefaults } from '../../protocol/codec/codec';
import { Reader } from '../../protocol/codec/reader';
import { type ErrorCode, Errors } from '../../protocol/errors';
import { readResponseHeader, writeRequestFrame } from '../../protocol/header';
import type { Destination } from '../../raft/core/voter-set';
import { formatPrincipal } from '../../security/principal';
import { CloseConnection } from '../../server/close-connection';
import type { RequestContext } from '../../server/context';
import { EncodedResponse } from '../../server/forwarding/encoded-response';
import { encodeAddress, encodePrincipal } from '../../server/forwarding/envelope';
import { isNotController } from '../../server/forwarding/not-controller';
import type { ClientQuotas } from '../../server/quotas/client-quotas';
import type { ControllerAccess, Services } from '../../server/services';
import type { Settings } from '../../settings/settings';
import type { MetadataQuorum } from '../metadata-quorum';
import type { ClientFactory } from './client-factory';
import { type ConnectionPurpose, ControllerConnections } from './controller-connections';

/** Pause before the same controller gets the request again. */
const RETRY_MS = 50;
/** Pause while the address of the controller is unknown. */
const UNKNOWN_CONTROLLER_RETRY_MS = 500;
/**
 * How long the controller may take to respond, even if the client's timeout is shorter. In Kafka,
 * that timeout ends only requests that the controller has not started. Here, the response also
 * waits for slow brokers, and a change that was made must not look like a failure.
 */
const MIN_RESPONSE_TIMEOUT_MS = 5_000;
/** Share of `broker.session.timeout.ms` after which a heartbeat is sent on a new connection. */
const HEARTBEAT_SHARE = 0.3;
/** The length before a frame, which an Envelope does not contain. */
const LENGTH_BYTES = 4;

export interface ControllerClientOptions {
  readonly clock: Clock;
  readonly settings: Settings;
  readonly clients: ClientFactory;
  readonly quorum: MetadataQuorum;
  readonly quotas: ClientQuotas;
}

/** Sends a request once. Resolves with undefined if the node is not the active controller. */
interface Attempt<Response> {
  /** The timeout that the client has set in the request, if the request has such a field. */
  readonly timeoutMs?: number | undefined;
  handleLocally(): Promise<Response | undefined>;
  sendTo(controller: Destination): Promise<Response | undefined>;
}

export class ControllerClient implements ControllerAccess {
  readonly #options: ControllerClientOptions;
  readonly #connections: ControllerConnections;
  /** Each function wakes a request that waits for a controller. */
  readonly #endPauses = new Set<() => void>();
  #isClosed = false;

  constructor(options: ControllerClientOptions) {
    const { clock, settings, clients, quorum } = options;
    const requestTimeoutMs = settings.get('controller.socket.timeout.ms');
    this.#options = options;
    this.#connections = new ControllerConnections({
      clock,
      newClient: () =>
        clients.toControllers({
          clientId: `broker-${settings.nodeId}-to-controller`,
          requestTimeoutMs,
          reconnectBackoffMs: 50,
          reconnectBackoffMaxMs: 500,
        }),
      requestTimeoutMs,
      // One bad connection must not cost the broker its session.
      heartbeatTimeoutMs: Math.min(
        requestTimeoutMs,
        settings.get('broker.session.timeout.ms') * HEARTBEAT_SHARE,
      ),
    });
    quorum.onLeaderChange(() => this.#connections.controllerChanged(quorum.leaderId));
  }

  get leaderId(): NodeId | undefined {
    return this.#options.quorum.leaderId;
  }

  /** The API versions of the active controller. Undefined if it is this node, or not known yet. */
  get apiVersions(): ReadonlyMap<number, Versions> | undefined {
    const { activeController } = this.#options.quorum;
    return activeController === undefined ? this.#connections.apiVersions : undefined;
  }

  async handleLocally<A extends AnyApi>(
    api: A,
    request: RequestOf<A>,
    context: Pick<RequestContext, 'apiVersion' | 'session' | 'clientId'>,
  ): Promise<ResponseDraft<A>> {
    const { apiVersion, session } = context;
    const { quotas, settings } = this.#options;
    const partitionQuota = quotas.isActive ? quotas.partitionQuota(api, context) : undefined;
    const isDirect = session.listenerType === 'controller' && !session.isForwarded;
    const client = {
      apiVersion,
      principal: formatPrincipal(session.principal),
      partitionQuota,
      isDirect,
      // A node's own requests are not forwarded. They rely on the wait, even in strict mode.
      skipsVisibility: session.isForwarded && !settings.isLenient('changes-visible-at-once'),
    };
    const response = await this.#handleAsController(api, request, client);
    const throttleTimeMs = partitionQuota?.throttleTimeMs ?? 0;
    if (throttleTimeMs === 0) return response;
    return { ...(response as object), throttleTimeMs } as ResponseDraft<A>;
  }

  async #handleAsController<A extends AnyApi>(
    api: A,
    request: RequestOf<A>,
    client: RequestClient,
  ): Promise<ResponseDraft<A>> {
    const { quorum } = this.#options;
    // Wait while this node becomes the active controller. An error would only cause a retry.
    while (!this.#isClosed && quorum.raftClient.isAboutToLead) await this.#pause();
    const { activeController } = quorum;
    if (activeController === undefined) {
      const { apiVersion } = client;
      return api.errorResponse(request, Errors.NOT_CONTROLLER, apiVersion) as ResponseDraft<A>;
    }
    return activeController.request(api, request, client);
  }

  async forward<A extends AnyApi>(
    api: A,
    request: RequestOf<A>,
    context: RequestContext,
    services: Services,
  ): Promise<ResponseDraft<A> | EncodedResponse> {
    const { apiVersion } = context;
    const [firstOfKafka] = api.servedVersions;
    // The controller may be Apache Kafka, which does not have the versions of old clients.
    if (apiVersion < firstOfKafka) return this.send(api, request, context, services, firstOfKafka);
    const errorResponse = (errorCode: number) =>
      api.errorResponse(request, errorCode, apiVersion) as ResponseDraft<A>;
    const response = await this.#untilHandled<ResponseDraft<A> | EncodedResponse>({
      timeoutMs: timeoutOf(request),
      handleLocally: () => this.#handleForwarded(api, request, context, apiVersion, services),
      sendTo: async (controller) => {
        const bytes = context.requestBytes ?? encodeRequest(api, request, context, apiVersion);
        const result = await this.#sendEnvelope(controller, bytes, context);
        if (result === undefined) return undefined;
        return types.isUint8Array(result) ? new EncodedResponse(result) : errorResponse(result);
      },
    });
    return response ?? errorResponse(this.#errorWithoutController(Errors.REQUEST_TIMED_OUT));
  }

  async send<A extends AnyApi>(
    api: A,
    draft: RequestDraft<A>,
    context: RequestContext,
    services: Services,
    apiVersion = context.apiVersion,
  ): Promise<ResponseOf<A>> {
    const request = withDefaults(api.request, draft) as RequestOf<A>;
    const errorResponse = (errorCode: number) =>
      withDefaults(
        api.response,
        api.errorResponse(request, errorCode, apiVersion),
      ) as ResponseOf<A>;
    const response = await this.#untilHandled<ResponseOf<A>>({
      timeoutMs: timeoutOf(request),
      handleLocally: async () => {
        const draft = await this.#handleForwarded(api, request, context, apiVersion, services);
        return draft === undefined
          ? undefined
          : (withDefaults(api.response, draft) as ResponseOf<A>);
      },
      sendTo: async (controller) => {
        const bytes = encodeRequest(api, draft, context, apiVersion);
        const result = await this.#sendEnvelope(controller, bytes, context);
        if (result === undefined) return undefined;
        if (!types.isUint8Array(result)) return errorResponse(result);
        const reader = new Reader(result);
        readResponseHeader(reader, api, apiVersion);
        return decodeResponse(api, apiVersion, reader);
      },
    });
    return response ?? errorResponse(this.#errorWithoutController(Errors.REQUEST_TIMED_OUT));
  }

  /**
   * Sends a request of this node itself, not of a client, in the newest version up to `apiVersion`
   * that both nodes support. NOT_CONTROLLER if there is no active controller within
   * `request.timeout.ms`.
   */
  async sendAsNode<A extends AnyApi>(
    api: A,
    draft: RequestDraft<A>,
    purpose: ConnectionPurpose = 'node',
    apiVersion = api.servedVersions[1],
  ): Promise<ResponseOf<A>> {
    const request = withDefaults(api.request, draft) as RequestOf<A>;
    const response = await this.#untilHandled<ResponseDraft<A>>({
      handleLocally: async () => {
        // This node was elected while the request waited. Its handler takes the next attempt.
        if (api.key === DescribeQuorum.key) {
          return api.errorResponse(request, Errors.NOT_CONTROLLER, apiVersion) as ResponseDraft<A>;
        }
        const client = { apiVersion, principal: 'User:ottla' };
        return unlessNotController(api, await this.#handleAsController(api, request, client));
      },
      sendTo: async (controller) =>
        unlessNotController(
          api,
          await this.#connections.request(controller, purpose, api, draft, apiVersion),
        ) as ResponseDraft<A> | undefined,
    });
    const errorCode = this.#errorWithoutController(Errors.NOT_CONTROLLER);
    return withDefaults(
      api.response,
      response ?? api.errorResponse(request, errorCode, apiVersion),
    ) as ResponseOf<A>;
  }

  /** Fails all requests that wait, and all later ones. */
  close(): void {
    this.#isClosed = true;
    for (const endPause of [...this.#endPauses]) endPause();
    this.#connections.close();
  }

  async #handleForwarded<A extends AnyApi>(
    api: A,
    request: RequestOf<A>,
    context: RequestContext,
    apiVersion: number,
    services: Services,
  ): Promise<ResponseDraft<A> | undefined> {
    const { forwardedRequests } = services;
    const response = await forwardedRequests.handle(api, request, context, services, apiVersion);
    return unlessNotController(api, response);
  }

  /** Resolves with the encoded response, an error code, or undefined: not the controller. */
  async #sendEnvelope(
    controller: Destination,
    requestData: Uint8Array,
    { session }: RequestContext,
  ): Promise<Uint8Array | ErrorCode | undefined> {
    const response = await this.#connections.request(controller, 'client', Envelope, {
      requestData,
      requestPrincipal: encodePrincipal(session.principal),
      clientHostAddress: encodeAddress(session.clientHost),
    });
    switch (response.errorCode) {
      case Errors.NONE:
        return response.responseData ?? Errors.UNKNOWN_SERVER_ERROR;
      case Errors.NOT_CONTROLLER:
        return undefined;
      case Errors.UNSUPPORTED_VERSION:
        throw new CloseConnection('the controller does not support this version of the request');
      default:
        // The problem is between the two nodes, so the client must not see its error code.
        return Errors.UNKNOWN_SERVER_ERROR;
    }
  }

  /** After the metadata log has failed, this node cannot learn who the controller is. */
  #errorWithoutController(errorCode: ErrorCode): ErrorCode {
    return this.#options.quorum.hasFailed ? Errors.KAFKA_STORAGE_ERROR : errorCode;
  }

  /** Resolves with undefined if no active controller has handled the request in time. */
  async #untilHandled<Response>(attempt: Attempt<Response>): Promise<Response | undefined> {
    const { clock, settings, quorum } = this.#options;
    const hasTimeout = attempt.timeoutMs !== undefined && attempt.timeoutMs > 0;
    const timeoutMs = Math.min(
      attempt.timeoutMs ?? Number.POSITIVE_INFINITY,
      settings.get('request.timeout.ms'),
    );
    const untilMs = after(clock.monotonicMs(), timeoutMs);
    while (!this.#isClosed) {
      const { leaderChanges } = quorum;
      const sent = this.#sendOnce(attempt);
      const waitMs = Math.max(untilMs - clock.monotonicMs(), MIN_RESPONSE_TIMEOUT_MS);
      const response = await (hasTimeout ? this.#withTimeout(waitMs, sent) : sent);
      if (response !== undefined) return response;
      const remainingMs = untilMs - clock.monotonicMs();
      if (remainingMs <= 0 || quorum.hasFailed) return undefined;
      if (quorum.leaderChanges !== leaderChanges) continue;
      const isKnown = quorum.raftClient.leaderDestination !== undefined;
      const retryMs = isKnown ? RETRY_MS : UNKNOWN_CONTROLLER_RETRY_MS;
      await this.#pause(Math.min(retryMs, remainingMs));
    }
    return undefined;
  }

  /** Resolves with undefined after `waitMs`. The work then continues without its caller. */
  #withTimeout<Value>(waitMs: number, work: Promise<Value>): Promise<Value | undefined> {
    const { clock } = this.#options;
    return new Promise((resolve, reject) => {
      const timer = clock.setTimer(waitMs, () => resolve(undefined));
      work.then(resolve, reject).finally(() => timer.cancel());
    });
  }

  async #sendOnce<Response>(attempt: Attempt<Response>): Promise<Response | undefined> {
    const { activeController, raftClient } = this.#options.quorum;
    if (activeController !== undefined) return attempt.handleLocally();
    const controller = raftClient.leaderDestination;
    if (controller === undefined) return undefined;
    try {
      return await attempt.sendTo(controller);
    } catch (error) {
      if (error instanceof ChannelError) return undefined;
      throw error;
    }
  }

  /** Resolves when the active controller may have changed, on `close`, or after `limitMs`. */
  #pause(limitMs?: number): Promise<void> {
    const { clock, quorum } = this.#options;
    return new Promise((resolve) => {
      const endPause = (): void => {
        unsubscribe();
        timer?.cancel();
        this.#endPauses.delete(endPause);
        resolve();
      };
      const unsubscribe = quorum.onLeaderChange(endPause);
      const timer = limitMs === undefined ? undefined : clock.setTimer(limitMs, endPause);
      this.#endPauses.add(endPause);
    });
  }
}

function unlessNotController<Response>(api: AnyApi, response: Response): Response | undefined {
  return isNotController(api, response) ? undefined : response;
}

function timeoutOf(request: unknown): number | undefined {
  const { timeoutMs } = request as { readonly timeoutMs?: unknown };
  return typeof timeoutMs === 'number' ? timeoutMs : undefined;
}

function encodeRequest<A extends AnyApi>(
  api: A,
  request: RequestDraft<A>,
  { correlationId, clientId }: RequestContext,
  apiVersion: number,
): Uint8Array {
  const frame = encodeBytes((writer) =>
    writeRequestFrame(writer, api, apiVersion, correlationId, clientId, request),
  );
  return frame.subarray(LENGTH_BYTES);
}
