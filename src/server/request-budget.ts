/**
 * Rejects requests that would delay other clients, and encodes large responses over several turns.
 * See docs/decisions/request-budget.md.
 */

import type * as Crypto from 'node:crypto';
import { nextTurn } from '../base/next-turn';
import { isPromise } from '../base/when-ready';
import type { AnyApi } from '../protocol/api';
import { Fetch } from '../protocol/apis/fetch';
import { FetchSnapshot } from '../protocol/apis/fetch-snapshot';
import { Produce } from '../protocol/apis/produce';
import { ShareFetch } from '../protocol/apis/share-fetch';
import { maxBytesFor, OverBudgetError } from '../protocol/codec/budget';
import { decodeRequest } from '../protocol/codec/codec';
import { LargeMessageEncoder } from '../protocol/codec/large-message';
import type { Reader } from '../protocol/codec/reader';
import { ApiError, Errors } from '../protocol/errors';
import { CloseConnection } from './close-connection';
import type { RequestContext } from './context';
import { EncodedResponse } from './forwarding/encoded-response';
import type { Services } from './services';

/** A response may be this many times as large as the names and values of a request. */
const RESPONSE_FACTOR = 3;
const STEPS_PER_TURN = 5;
/** Changing a resource, such as a topic, is as much work as this many other items. */
const ITEMS_PER_CHANGE = 5;
const FIX = 'send smaller requests, or raise ottla.request.max.items';

export const maxItemsOf = ({ settings }: Pick<Services, 'settings'>): number =>
  settings.get('ottla.request.max.items');

/** Reads the body of a request. Throws CloseConnection if it exceeds the limit of the reader. */
export function decodeWithinBudget(
  api: AnyApi,
  version: number,
  reader: Reader,
  clientId: string | null,
): unknown {
  try {
    return decodeRequest(api, version, reader);
  } catch (error) {
    throw error instanceof OverBudgetError ? overBudget(api, error.message, clientId) : error;
  }
}

/**
 * The controller changes the metadata for a request in one step, so that cannot be spread over
 * turns. Throws POLICY_VIOLATION, as Kafka does above 10,000 records, for too many resources.
 */
export function checkChanges(api: AnyApi, body: unknown, services: Services): void {
  if (!api.isForwardable || /^(Describe|List)/.test(api.name)) return;
  const limit = Math.floor(maxItemsOf(services) / ITEMS_PER_CHANGE);
  if (!Object.values(body as object).some((all) => Array.isArray(all) && all.length > limit))
    return;
  const message = `${api.name} can change at most ${limit} resources at once: ${FIX}.`;
  throw new ApiError(Errors.POLICY_VIOLATION, message);
}

/** Together with others, such an id can become a key that V8 does not hash. See `nameCost`. */
const LONG_ID_LENGTH = 2048;
const ITEMS_PER_LONG_ID = 200;

/**
 * The node keeps the ids of groups, members, transactions and clients, so requests could pile up
 * more long keys than one of them may contain. Real clients have few long ids, or none.
 */
export class LongIds {
  readonly #digests = new Set<string>();

  /**
   * Throws CloseConnection if the request has a new long id, and there were too many already.
   * `cost` is that of the names at the top of the request.
   */
  check(api: AnyApi, body: unknown, cost: number, clientId: string | null, maxItems: number): void {
    if (cost <= LONG_ID_LENGTH && (clientId?.length ?? 0) <= LONG_ID_LENGTH) return;
    for (const [field, id] of Object.entries({ ...(body as object), clientId })) {
      if (!field.endsWith('Id') || typeof id !== 'string' || id.length <= LONG_ID_LENGTH) continue;
      const { createHash }: typeof Crypto = require('node:crypto');
      const digest = createHash('sha256').update(id).digest('base64');
      if (this.#digests.has(digest)) continue;
      if (this.#digests.size >= maxItems / ITEMS_PER_LONG_ID) {
        const fix = 'use shorter ids, or raise ottla.request.max.items';
        const reason = `clients have sent too many ids longer than ${LONG_ID_LENGTH} characters`;
        throw new CloseConnection(reason, { fields: { api: api.name, field, fix } });
      }
      this.#digests.add(digest);
    }
  }
}

/** An error response is not an option: most of them repeat every item of the request. */
function overBudget({ name }: AnyApi, what: string, clientId: string | null): CloseConnection {
  return new CloseConnection(`${name} has ${what}`, { fields: { clientId, fix: FIX } });
}

/**
 * Takes what a handler has returned. A large response becomes the promise of a response that is
 * mostly encoded. That is rejected with CloseConnection if the response is too large.
 * `context.largeResponse` keeps the original, so that its errors can be counted.
 */
export function encodeIfLarge(
  api: AnyApi,
  result: unknown,
  context: Pick<RequestContext, 'apiVersion' | 'clientId'> & { largeResponse?: unknown },
  services: Services,
): unknown {
  // Their records are not copied and have limits of their own, and the rest has a fixed size.
  if (api === Produce || api === Fetch || api === FetchSnapshot || api === ShareFetch)
    return result;
  if (isPromise(result)) {
    return result.then((response) => encodeIfLarge(api, response, context, services));
  }
  if (result === undefined || result instanceof EncodedResponse) return result;
  const encoder = encoderOf(api, context.apiVersion);
  if (!encoder.isLarge(result)) return result;
  context.largeResponse = result;
  return encodeInTurns(api, encoder.steps(result), context.clientId, services);
}

async function encodeInTurns(
  api: AnyApi,
  steps: Generator<number, unknown>,
  clientId: string | null,
  services: Services,
): Promise<unknown> {
  let bytesLeft = RESPONSE_FACTOR * maxBytesFor(maxItemsOf(services));
  for (let count = 0; ; count++) {
    if (count % STEPS_PER_TURN === 0) await nextTurn(services.clock);
    const { done, value } = steps.next();
    if (done === true) return value;
    bytesLeft -= value;
    if (bytesLeft < 0) throw overBudget(api, 'a response that is too large', clientId);
  }
}

/** By the key of the API and the version. */
const encoders: (LargeMessageEncoder | undefined)[][] = [];

function encoderOf({ key, response }: AnyApi, version: number): LargeMessageEncoder {
  encoders[key] ??= [];
  encoders[key][version] ??= new LargeMessageEncoder(response, version);
  return encoders[key][version];
}
