/**
 * Authenticates the client of one connection with SASL, like Kafka's SaslServerAuthenticator: which
 * requests it may send when, and when it must re-authenticate (KIP-368).
 */

import { invariant } from '../../base/invariant';
import { after, type MonotonicMs } from '../../base/times';
import type { Clock, LogFields, Logger } from '../../platform/platform';
import { clientWallMs } from '../../platform/platform';
import type { AnyApi, ResponseDraft } from '../../protocol/api';
import { ApiVersions } from '../../protocol/apis/api-versions';
import { SaslAuthenticate } from '../../protocol/apis/sasl-authenticate';
import { SaslHandshake } from '../../protocol/apis/sasl-handshake';
import { Errors } from '../../protocol/errors';
import { NO_BYTES } from '../../protocol/schema';
import { formatPrincipal, type Principal } from '../../security/principal';
import type { SaslListener } from '../../security/sasl/sasl-listener';
import { SaslError, type SaslServer } from '../../security/sasl/sasl-server';
import { CloseConnection } from '../close-connection';

/** A client can start to re-authenticate at most once in this time, as in Kafka. */
const MIN_REAUTH_INTERVAL_MS = 1_000;

const AUTHENTICATION_TIMEOUT_MS = 30_000;

/** An authentication that has begun: SaslHandshake has chosen the mechanism. */
interface Exchange {
  readonly mechanism: string;
  readonly server: SaslServer;
  /** After SaslHandshake version 0, the messages of the mechanism have no request header. */
  readonly isRaw: boolean;
}

type AuthenticateResponse = ResponseDraft<typeof SaslAuthenticate>;

/** The request that is handled. */
interface Context {
  readonly apiVersion: number;
  readonly session: {
    principal: Principal;
    readonly clientHost: string;
    readonly logFields: LogFields;
    reportRejection(rejection: {
      kind: 'login';
      reason: string;
      user: string | undefined;
      fix: string | undefined;
    }): void;
  };
  closeAfterResponse(): void;
}

export interface AuthenticatorDependencies {
  readonly clock: Pick<Clock, 'monotonicMs' | 'wallMs' | 'sleep'>;
  readonly logger: Logger;
  readonly listener: SaslListener;
}

export class SaslAuthenticator {
  readonly #clock: AuthenticatorDependencies['clock'];
  readonly #logger: Logger;
  readonly #listener: SaslListener;
  #exchange: Exchange | undefined;
  /** The last successful authentication. */
  #authenticated: { readonly mechanism: string; readonly principal: Principal } | undefined;
  /** When the client must have re-authenticated. */
  #expiresAtMs: MonotonicMs | undefined;
  #lastReauthMs: MonotonicMs | undefined;
  readonly #connectedAtMs: MonotonicMs;

  constructor({ clock, logger, listener }: AuthenticatorDependencies) {
    this.#clock = clock;
    this.#logger = logger;
    this.#listener = listener;
    this.#connectedAtMs = clock.monotonicMs();
  }

  get hasAuthenticated(): boolean {
    return this.#authenticated !== undefined;
  }

  /** The client is not authenticated yet, or is re-authenticating. Its requests must be small. */
  get isLoggingIn(): boolean {
    return !this.hasAuthenticated || this.isAuthenticating;
  }

  /** The client takes too long to authenticate. Otherwise anyone could keep connections forever. */
  isOverdue(nowMs: MonotonicMs): boolean {
    if (!this.isLoggingIn) return false;
    return nowMs - (this.#lastReauthMs ?? this.#connectedAtMs) >= AUTHENTICATION_TIMEOUT_MS;
  }

  /** The largest request that the client may send; undefined unless it is logging in. */
  get maxRequestBytes(): number | undefined {
    return this.isLoggingIn ? this.#listener.maxReceiveBytes : undefined;
  }

  /** Whether a message of the mechanism is expected next. */
  get isAuthenticating(): boolean {
    return this.#exchange !== undefined;
  }

  /** Whether that message has no request header. */
  get expectsRawMessage(): boolean {
    return this.#exchange?.isRaw === true;
  }

  /**
   * Whether the client may send a request of this API now. If not, `reject` has the response.
   * Throws CloseConnection if there must not even be a response.
   */
  allows(api: AnyApi): boolean {
    if (this.#exchange !== undefined) return api.key === SaslAuthenticate.key;
    const isHandshake = api.key === SaslHandshake.key;
    if (this.#authenticated === undefined) {
      if (isHandshake || api.key === ApiVersions.key) return true;
      const reason = `${api.name} was sent before the client authenticated`;
      throw new CloseConnection(reason, { fields: { fix: 'configure SASL in the client' } });
    }
    const expiresAtMs = this.#expiresAtMs ?? Number.POSITIVE_INFINITY;
    if (this.#clock.monotonicMs() <= expiresAtMs) return true;
    if (isHandshake && this.#canReauthenticate()) return true;
    const fields = {
      user: this.#authenticated.principal.name,
      fix: 'use a client that can re-authenticate (KIP-368), or raise connections.max.reauth.ms',
    };
    throw new CloseConnection('the client did not re-authenticate in time', { fields });
  }

  /** Rejects a request that `allows` does not allow. */
  reject(api: AnyApi, request: unknown, context: Context): Promise<unknown> {
    const text = `Finish the SASL authentication before you send ${api.name}.`;
    const { ILLEGAL_SASL_STATE } = Errors;
    const response = api.errorResponse(request, ILLEGAL_SASL_STATE, context.apiVersion, text);
    const reason = `the client sent ${api.name} instead of SaslAuthenticate`;
    const fix = 'update the client: it does not authenticate correctly';
    const error = this.#exchange?.server.rejection ?? new SaslError(reason, { fix });
    return this.#fail(error, response, context);
  }

  /** Handles a SaslHandshake request. */
  handshake(
    mechanism: string,
    context: Context,
  ): ResponseDraft<typeof SaslHandshake> | Promise<ResponseDraft<typeof SaslHandshake>> {
    if (this.#authenticated !== undefined) {
      if (!this.#canReauthenticate())
        return { errorCode: Errors.ILLEGAL_SASL_STATE, mechanisms: [] };
      this.#lastReauthMs = this.#clock.monotonicMs();
    }
    const { mechanisms } = this.#listener;
    const server = this.#listener.createServer(mechanism);
    if (server === undefined) {
      const fix = `use ${mechanisms.join(' or ')} in the client, or add to sasl.enabled.mechanisms`;
      const error = new SaslError(`${shorten(mechanism)} is not enabled`, { fix });
      return this.#fail(
        error,
        { errorCode: Errors.UNSUPPORTED_SASL_MECHANISM, mechanisms },
        context,
      );
    }
    this.#exchange = { mechanism, server, isRaw: context.apiVersion === 0 };
    return { errorCode: Errors.NONE, mechanisms };
  }

  /** Handles a message of the mechanism. Returns undefined if there must be no response. */
  async authenticate(
    message: Uint8Array,
    context: Context,
  ): Promise<AuthenticateResponse | undefined> {
    invariant(this.#exchange !== undefined, 'an authentication has begun');
    const { mechanism, server, isRaw } = this.#exchange;
    const previous = this.#authenticated;
    if (previous !== undefined && previous.mechanism !== mechanism) {
      const reason = `the client used ${previous.mechanism} before`;
      const fix = 'open a new connection for another mechanism';
      return this.#fail(new SaslError(reason, { fix }), undefined, context);
    }
    try {
      const authBytes = await server.respond(message);
      if (server.rejection !== undefined) this.#log(server.rejection, context);
      const sessionLifetimeMs = server.isComplete ? this.#complete(mechanism, server) : 0;
      if (server.isComplete) context.session.principal = server.principal;
      return { errorCode: Errors.NONE, errorMessage: null, authBytes, sessionLifetimeMs };
    } catch (error) {
      if (!(error instanceof SaslError)) throw error;
      const event = previous === undefined ? 'authentication' : 're-authentication';
      // Programs such as the tests of Qubership Integration Platform search for this sentence.
      const errorMessage =
        error.clientMessage ??
        `Authentication failed during ${event} due to invalid credentials with SASL mechanism ` +
          mechanism;
      const errorCode = Errors.SASL_AUTHENTICATION_FAILED;
      const response = isRaw ? undefined : { errorCode, errorMessage, authBytes: NO_BYTES };
      return this.#fail(error, response, context);
    }
  }

  #canReauthenticate(): boolean {
    if (this.#expiresAtMs === undefined) return false;
    const lastMs = this.#lastReauthMs ?? Number.NEGATIVE_INFINITY;
    return this.#clock.monotonicMs() - lastMs >= MIN_REAUTH_INTERVAL_MS;
  }

  /** Returns how many milliseconds the client may use the connection; 0 means forever. */
  #complete(mechanism: string, { principal, expiresAtMs }: SaslServer): number {
    const previous = this.#authenticated?.principal;
    if (previous !== undefined && formatPrincipal(previous) !== formatPrincipal(principal)) {
      throw new SaslError(`the client was ${formatPrincipal(previous)} before`, {
        user: principal.name,
        isUserKnown: true,
        fix: 'open a new connection for another user',
        clientMessage:
          `This connection belongs to ${formatPrincipal(previous)}. ` +
          `Open a new one to authenticate as ${formatPrincipal(principal)}.`,
      });
    }
    const maxReauthMs = this.#listener.maxReauthMs(mechanism);
    const lifetimeMs = Math.min(
      maxReauthMs > 0 ? maxReauthMs : Number.POSITIVE_INFINITY,
      expiresAtMs === undefined
        ? Number.POSITIVE_INFINITY
        : Math.max(0, expiresAtMs - clientWallMs(this.#clock)),
    );
    const isLimited = lifetimeMs < Number.POSITIVE_INFINITY;
    this.#expiresAtMs = isLimited ? after(this.#clock.monotonicMs(), lifetimeMs) : undefined;
    this.#authenticated = { mechanism, principal };
    this.#exchange = undefined;
    // The expiry of a token can be any number, but the response needs a positive integer.
    return isLimited ? Math.min(Math.max(1, Math.floor(lifetimeMs)), Number.MAX_SAFE_INTEGER) : 0;
  }

  /**
   * Responds after `connection.failed.authentication.delay.ms`, which slows down clients that guess
   * passwords, and closes the connection.
   */
  async #fail<Response>(error: SaslError, response: Response, context: Context): Promise<Response> {
    // The rejection of a token was logged when the client learned of it.
    if (error !== this.#exchange?.server.rejection) this.#log(error, context);
    context.closeAfterResponse();
    await this.#clock.sleep(this.#listener.failureDelayMs);
    return response;
  }

  #log(error: SaslError, context: Context): void {
    const { fix } = error;
    const reason = shorten(error.message);
    const user = error.user === undefined ? {} : { user: shorten(error.user) };
    const mechanism = this.#exchange?.mechanism;
    const fields = { ...context.session.logFields, mechanism, ...user, reason, fix };
    const kind = `${context.session.clientHost} ${user.user} ${reason}`;
    this.#logger.warnOncePerMinute('authentication failed', fields, kind);
    // An unknown name could be a password in the wrong field.
    const knownUser = error.isUserKnown ? error.user : undefined;
    context.session.reportRejection({ kind: 'login', reason, user: knownUser, fix });
  }
}

/** Clients can send anything as a name. */
const shorten = (text: string): string => (text.length > 100 ? `${text.slice(0, 100)}…` : text);
