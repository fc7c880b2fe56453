/**
 * One injected fault: decides which requests it hits, and applies its effect to them. `faults.ts`
 * keeps the list of these faults, and offers each request to them.
 */
import { createHash } from 'node:crypto';
import { deferred } from '../../base/deferred';
import { invariant } from '../../base/invariant';
import type { MetadataImage } from '../../metadata/image/image';
import { Errors } from '../../protocol/errors';
import { CloseConnection } from '../../server/close-connection';
import { errorResponse } from '../../server/dispatch';
import { withThrottleTime } from '../../server/quotas/throttle-time';
import type { Services } from '../../server/services';
import type { Fault, FaultEffects, JournalEntry } from '../helpers/types';
import { copyBuffers, discardResponse, failRequest, truncateResponse } from './faulty-responses';
import { matchesFilter } from './journal';
import type { ClientRequest } from './traffic';

/**
 * All effects. If several faults hit a request, later effects in this list wrap earlier ones.
 * `staleMetadata` must be first, because only the innermost fault can replace the services.
 */
export const EFFECTS = [
  'staleMetadata',
  'error',
  'throttle',
  'latency',
  'loseResponse',
  'resetConnection',
  'truncateResponse',
  'hold',
  'duplicate',
] as const satisfies readonly (keyof FaultEffects)[];
export const FAILING_EFFECTS: readonly (keyof FaultEffects)[] = [
  'error',
  'loseResponse',
  'resetConnection',
  'truncateResponse',
];

const MAX_HELD_ENTRIES = 10_000;
const UINT32_RANGE = 2 ** 32;

/** What a fault needs besides the options that a test passes. */
export interface FaultContext {
  /** The metadata with which the effect `staleMetadata` responds. */
  readonly staleImage?: MetadataImage;
  /** Runs once for each request that matches the filter. On false, the fault skips the request. */
  readonly claimRequest?: (call: ClientRequest) => boolean;
}

/** Continues to handle a request. Returns the response, or a promise of it. */
export type Next = (services: Services) => unknown;

/** The counters and the pending delays of a fault, from its injection on. */
export class ActiveFault {
  readonly effect: keyof FaultEffects;
  /** The effect with its value, for example `latency 200`. */
  readonly name: string;
  #matchCount = 0;
  #hitCount = 0;
  readonly #heldRequests: JournalEntry[] = [];
  #shouldDropHeldRequests = false;
  #remainingHits: number;
  #inFlightCount = 0;
  #isRemoved = false;
  /** Each function ends a pending delay early. */
  readonly #pendingDelays = new Set<() => void>();

  constructor(
    readonly id: number,
    readonly options: Fault,
    private readonly seed: string,
    private readonly context: FaultContext,
  ) {
    const effect = EFFECTS.find((name) => options[name] !== undefined);
    invariant(effect !== undefined, 'a validated fault has an effect');
    this.effect = effect;
    this.name = options[effect] === true ? effect : `${effect} ${options[effect]}`;
    const defaultTimes = options.nth === undefined ? Infinity : 1;
    this.#remainingHits = options.times ?? defaultTimes;
  }

  /** Counts the requests that match the filter, even if `nth` or `probability` spares them. */
  get matchCount(): number {
    return this.#matchCount;
  }

  /** Counts the requests that the fault has hit, or for the effect `duplicate`, the records. */
  get hitCount(): number {
    return this.#hitCount;
  }

  /** The first `MAX_HELD_ENTRIES` requests that a hold has hit. It holds later ones too. */
  get heldRequests(): readonly JournalEntry[] {
    return this.#heldRequests;
  }

  /** Whether the fault was removed, or has finished with the last request that it may hit. */
  get isOver(): boolean {
    if (this.#isRemoved) return true;
    return this.#remainingHits === 0 && this.#inFlightCount === 0 && this.#pendingDelays.size === 0;
  }

  /** Whether the fault has failed a request, and will fail each retry too. */
  get isFailingAll(): boolean {
    const { nth, times, probability = 1 } = this.options;
    const hitsEveryMatch = nth === undefined && times === undefined && probability === 1;
    return hitsEveryMatch && this.#hitCount > 0 && FAILING_EFFECTS.includes(this.effect);
  }

  /** Ends the fault, and releases the requests that it delays or holds. */
  remove(): void {
    this.#isRemoved = true;
    for (const endDelay of this.#pendingDelays) endDelay();
  }

  /** Makes the end of a hold drop its requests instead of letting them through. */
  dropOnRemove(): void {
    this.#shouldDropHeldRequests = true;
  }

  onDuplicated(recordCount: number): void {
    this.#hitCount += recordCount;
  }

  /** Counts the request if it matches, and returns whether the fault hits it. */
  tryHit(call: ClientRequest): boolean {
    const { nth = 1, probability = 1 } = this.options;
    // `Duplicates` applies this effect at the append, because it must hit `produce()` too.
    if (this.effect === 'duplicate') return false;
    if (this.#remainingHits === 0 || !matchesFilter(call.entry, this.options)) return false;
    const isClaimed = this.context.claimRequest?.(call) ?? true;
    if (!isClaimed) return false;

    this.#matchCount += 1;
    if (this.#matchCount < nth || this.#drawRandom() >= probability) return false;

    this.#remainingHits -= 1;
    this.#hitCount += 1;
    return true;
  }

  /** Responds to a request that the fault has hit. Rejects with CloseConnection to drop it. */
  apply(call: ClientRequest, next: Next): Promise<unknown> {
    this.#inFlightCount += 1;
    return this.#applyEffect(call, next).finally(() => {
      this.#inFlightCount -= 1;
    });
  }

  /** Returns a number in [0, 1) that depends on the seed and the count, not on other faults. */
  #drawRandom(): number {
    const hash = createHash('sha256').update(`${this.seed} ${this.#matchCount}`).digest();
    return hash.readUInt32BE() / UINT32_RANGE;
  }

  #applyEffect(call: ClientRequest, next: Next): Promise<unknown> {
    invariant(this.effect !== 'duplicate', 'the effect duplicate hits no request');
    const { error, throttle, latency } = this.options;
    switch (this.effect) {
      case 'staleMetadata':
        return this.#useStaleMetadata(call, next);
      case 'error':
        invariant(error !== undefined, 'the effect error has an error name');
        return this.#fail(call, next, Errors[error]);
      case 'throttle':
        invariant(throttle !== undefined, 'the effect throttle has a duration');
        return this.#throttle(call, next, throttle);
      case 'latency':
        invariant(latency !== undefined, 'the effect latency has a duration');
        return this.#delayResponse(call, next, latency);
      case 'hold':
        return this.#hold(call, next);
      case 'loseResponse':
        return this.#loseResponse(call, next);
      case 'resetConnection':
        return this.#resetConnection(call, next);
      case 'truncateResponse':
        return this.#truncateResponse(call, next);
    }
  }

  async #useStaleMetadata({ services }: ClientRequest, next: Next): Promise<unknown> {
    const { staleImage } = this.context;
    invariant(staleImage !== undefined, 'the effect staleMetadata comes with an image');
    // Inheritance replaces one method without copying, which would evaluate the getters.
    const staleServices: Services = Object.create(services, { image: { value: () => staleImage } });
    return next(staleServices);
  }

  async #fail(call: ClientRequest, next: Next, errorCode: number): Promise<unknown> {
    const run = () => runToResponse(call, next);
    const response = await failRequest(call, run, errorCode, this.options.topic);
    // As in Kafka, a producer with acks=0 sees an error only as a closed connection.
    if (!expectsResponse(call)) return this.#dropConnection(call);
    return response;
  }

  async #throttle(call: ClientRequest, next: Next, throttleMs: number): Promise<unknown> {
    const { request } = call;
    const response = await runToResponse(call, next);
    request.throttle(throttleMs);
    // The response goes out now. This wait only lets a removal of the fault end the throttling.
    void this.#delay(call, throttleMs).then(() => {
      if (this.#isRemoved) request.throttle(0);
    });
    return withThrottleTime(request.handler.api, request.apiVersion, response, throttleMs);
  }

  async #delayResponse(call: ClientRequest, next: Next, latencyMs: number): Promise<unknown> {
    const response = await runToResponse(call, next);
    await this.#delay(call, latencyMs);
    return response;
  }

  async #hold(call: ClientRequest, next: Next): Promise<unknown> {
    const { request, entry, traffic } = call;
    if (this.#heldRequests.length < MAX_HELD_ENTRIES) this.#heldRequests.push(entry);
    copyBuffers(request.body);
    await this.#delay(call, Infinity);

    const isConnected = traffic.connections.has(request.session);
    if (isConnected && !this.#shouldDropHeldRequests) return runToResponse(call, next);
    if (runsBeforeFaults(call)) discardResponse(call, await runToResponse(call, next));
    return this.#dropConnection(call);
  }

  async #loseResponse(call: ClientRequest, next: Next): Promise<never> {
    discardResponse(call, await runToResponse(call, next));
    return this.#dropConnection(call);
  }

  async #resetConnection(call: ClientRequest, next: Next): Promise<never> {
    if (runsBeforeFaults(call)) discardResponse(call, await runToResponse(call, next));
    // The drop is recorded first, so that the reset does not look like a close by the client.
    call.traffic.consumers.onDropped(call.connection);
    call.request.resetConnection();
    return this.#dropConnection(call);
  }

  async #truncateResponse(call: ClientRequest, next: Next): Promise<unknown> {
    if (!expectsResponse(call)) return this.#loseResponse(call, next);
    // The close is scheduled first, so that no later response follows the truncated one.
    call.traffic.consumers.onDropped(call.connection);
    call.request.closeAfterResponse();
    return truncateResponse(call, await runToResponse(call, next));
  }

  /** It does no harm if the caller has already reported the drop with `onDropped`. */
  #dropConnection({ traffic, connection }: ClientRequest): never {
    traffic.consumers.onDropped(connection);
    throw new CloseConnection(`a test injected the fault ${this.name}`);
  }

  /** Waits for `delayMs`, or until the fault is removed or the connection closes. */
  async #delay({ request, services }: ClientRequest, delayMs: number): Promise<void> {
    if (this.#isRemoved) return;
    const { promise, resolve: endDelay } = deferred();
    const timer = delayMs < Infinity ? services.clock.setTimer(delayMs, endDelay) : undefined;
    const stopWatching = request.onClosed(endDelay);
    this.#pendingDelays.add(endDelay);
    await promise;
    this.#pendingDelays.delete(endDelay);
    timer?.cancel();
    stopWatching();
  }
}

/**
 * Whether the handler runs first, and faults apply to its response. That is so for a Fetch, which
 * changes nothing and can wait long. A fault that drops such a request must discard the response.
 */
export function runsBeforeFaults({ entry }: ClientRequest): boolean {
  return entry.api === 'Fetch';
}

/**
 * Runs `next`, and turns what it throws into an error response, unless the error must close the
 * connection. It calls `next` synchronously, because the records of a request are in the
 * connection's read buffer, which is reused.
 */
export async function runToResponse(
  { request, services }: ClientRequest,
  next: Next,
): Promise<unknown> {
  try {
    return await next(services);
  } catch (error) {
    return errorResponse(request.handler, request.body, request, error, services);
  }
}

/** Only a Produce with acks=0 gets no response. */
function expectsResponse({ request }: ClientRequest): boolean {
  return (request.body as { readonly acks?: number }).acks !== 0;
}
