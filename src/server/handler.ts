/** How an API is served. Each handler is created with `serve`. */
import type { AnyApi, ApiListener, RequestOf, ResponseDraft, Versions } from '../protocol/api';
import type { AclOperation } from '../security/authorizer/operations';
import type { RequestContext } from './context';
import type { Requirement } from './features';
import type { EncodedResponse } from './forwarding/encoded-response';
import type { Services } from './services';

/**
 * A response or a promise of one. `undefined` sends no response (Produce with `acks=0`). Avoid the
 * promise on hot paths: it costs time, and the response may need a write of its own.
 */
export type HandlerResult<Response> =
  | Response
  | EncodedResponse
  | undefined
  | Promise<Response | EncodedResponse | undefined>;

/**
 * The ACLs that a request requires as a whole, for example `{ cluster: 'alter' }`. The dispatcher
 * checks them before it calls the handler. For groups and transactional ids it reads `groupId` and
 * `transactionalId` in the request.
 */
export type RequiredAcls = {
  readonly [type in 'cluster' | 'group' | 'transactionalId']?: AclOperation;
};

export interface Handler<A extends AnyApi> {
  readonly api: A;
  /** First and last version that works. Default: see `servedVersions` in `registry.ts`. */
  readonly versions?: Versions;
  /** What ApiVersions reports, if it is not `versions`. */
  readonly advertised?: Versions | 'never';
  /** Types of listeners that serve the API. Default: `api.listeners`. */
  readonly listeners?: readonly ApiListener[];
  /**
   * What must be enabled. Otherwise the dispatcher returns UNSUPPORTED_VERSION before it checks any
   * ACL, as Kafka does, and logs how to enable it.
   */
  readonly enabledBy?: Requirement;
  readonly requires?: RequiredAcls;
  /**
   * The ACLs that the handler checks itself with `session.isAllowed`, and what happens without
   * them. `npm run docs` writes both to docs/reference/authorization.md. Each rule here and in
   * `requires` needs a case in test/server/authorization/.
   */
  readonly checks?: Readonly<Record<string, string>>;
  /** The handler reads `context.requestBytes`. */
  readonly needsRequestBytes?: true;
  /**
   * Handles one request. Strings and bytes in `request` stay valid, but record sets are only valid
   * until `handle` returns. An `ApiError` becomes an error response; `CloseConnection` closes the
   * connection; any other error is a bug in ottla, is logged as one and closes the connection.
   */
  handle(
    request: RequestOf<A>,
    context: RequestContext,
    services: Services,
  ): HandlerResult<ResponseDraft<A>>;
}

export type AnyHandler = Handler<AnyApi>;

const NO_OPTIONS = {
  api: undefined,
  versions: undefined,
  advertised: undefined,
  listeners: undefined,
  enabledBy: undefined,
  requires: undefined,
  checks: undefined,
  needsRequestBytes: undefined,
  handle: undefined,
};

/**
 * Infers the types of `request` and the response from `api`. All results have the same fields in
 * the same order, so that the dispatcher reads them quickly.
 */
export function serve<A extends AnyApi>(handler: Handler<A>): AnyHandler {
  return Object.assign({ ...NO_OPTIONS }, handler);
}
