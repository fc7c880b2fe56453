/** The injected faults: which requests they hit, what they do to them, and their history. */

import { createHash } from 'node:crypto';
import { deferred } from '../../base/deferred';
import { OperatorError } from '../../base/operator-error';
import type { MetadataImage } from '../../metadata/image/image';
import { printWarning } from '../../platform/process/host-process';
import { Errors } from '../../protocol/errors';
import { CloseConnection } from '../../server/close-connection';
import { errorResponse } from '../../server/dispatch';
import { withThrottleTime } from '../../server/quotas/throttle-time';
import type { Services } from '../../server/services';
import { observerOf } from '../../tools/observer/observer';
import type { Fault, FaultEffects, FaultEvent, JournalEntry } from '../helpers/types';
import { pluralize } from '../helpers/wait';
import { copyBuffers, discard, failedResponse, truncated } from './faulty-responses';
import { matches } from './journal';
import type { ClientRequest, Stage, Traffic } from './traffic';

const MAX_FAULTS = 1000;
const MAX_TRACKED_IDS = 10_000;
const MAX_EVENTS = 10_000;

/** If several faults hit a request, later effects in this list wrap the earlier ones. */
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
const FAILING_EFFECTS = ['error', 'loseResponse', 'resetConnection', 'truncateResponse'];

/** What a fault needs besides the fields that a test gives. */
interface FaultContext {
  /** For `staleMetadata`. */
  readonly staleImage?: MetadataImage;
  /** Called for each request that matches the fault. If it returns false, the fault skips it. */
  readonly selects?: (call: ClientRequest) => boolean;
}

type Run = (services: Services) => unknown;

export class Faults implements Stage {
  readonly type = 'fault';
  /** The latest events, oldest first. */
  readonly events: FaultEvent[] = [];
  #faults: ActiveFault[] = [];
  /** The latest faults of the tests. Handles can query their hits even after they end. */
  readonly #byId = new Map<number, ActiveFault>();
  #lastPrintedId = 0;
  /** Ids are never reused, so that the handle of an earlier test removes nothing. */
  #lastId = 0;
  #lastIdBeforeReset = 0;

  constructor(
    private readonly traffic: Traffic,
    private readonly seed: number,
  ) {
    traffic.currentFaults = () => this.#current();
  }

  /** Returns the id. */
  add(fault: Fault, context: FaultContext = {}): number {
    this.#faults = this.#faults.filter(({ isOver }) => !isOver);
    if (this.#faults.length >= MAX_FAULTS) {
      throw new OperatorError(
        `There are already ${MAX_FAULTS} faults. Call removeFaults() or reset().`,
      );
    }
    const id = ++this.#lastId;
    // A test gets the same faults whether it runs alone or after others.
    const seed = String(fault.seed ?? `${this.seed} ${id - this.#lastIdBeforeReset}`);
    const active = new ActiveFault(id, fault, seed, context);
    if (context.selects === undefined) this.#byId.set(id, active);
    this.#byId.delete(id - MAX_TRACKED_IDS);
    this.#faults.push(active);
    this.#faults.sort((one, other) => EFFECTS.indexOf(one.effect) - EFFECTS.indexOf(other.effect));
    this.traffic.addStage(this);
    return id;
  }

  /** Hits each connection that is open now once, in its next matching request of these APIs. */
  addForOpenConnections(fault: Fault, apis: readonly string[]): void {
    const open = new Set(this.traffic.connections.values());
    const selects = ({ entry, connection }: ClientRequest) =>
      apis.includes(entry.api) && open.delete(connection);
    this.add({ ...fault, times: open.size }, { selects });
  }

  /** Without an id, removes all faults, and reports those that have hit no request. */
  remove(id?: number): void {
    if (id === undefined) this.printUnused();
    for (const fault of this.#faults) if (id === undefined || fault.id === id) fault.remove();
    this.#faults = this.#faults.filter(({ isOver }) => !isOver);
    if (this.#faults.length === 0) this.traffic.removeStage(this);
  }

  /** Undefined if there is no hold with this id. */
  hold(id: number): Pick<ActiveFault, 'fault' | 'held' | 'dropsHeld'> | undefined {
    const fault = this.#byId.get(id);
    return fault?.effect === 'hold' ? fault : undefined;
  }

  /** Whether a fault or a hold of the test can still hit a request. */
  get isActive(): boolean {
    return this.#current().some(({ isOver }) => !isOver);
  }

  /** Whether a hold has hit a request, and has not ended. */
  get isHolding(): boolean {
    return this.#faults.some(({ held, isOver }) => held.length > 0 && !isOver);
  }

  /** Whether a fault has failed a request, and will fail each retry too. */
  get isFailingAll(): boolean {
    return this.#faults.some(
      ({ effect, hitCount, fault: { nth, times, probability = 1 } }) =>
        FAILING_EFFECTS.includes(effect) &&
        hitCount > 0 &&
        (times ?? nth) === undefined &&
        probability === 1,
    );
  }

  duplicates(topic: string): boolean {
    return this.#duplicating(topic).length > 0;
  }

  onDuplicated(topic: string, count: number, timestamp: number): void {
    for (const fault of this.#duplicating(topic)) {
      fault.hitCount += count;
      const description = `duplicate: ${pluralize(count, 'record')} in ${topic}`;
      this.record({ timestamp, id: fault.id, description });
    }
  }

  #duplicating(topic: string): ActiveFault[] {
    return this.#faults.filter(({ fault }) => fault.duplicate && fault.topic === topic);
  }

  /** How many requests the fault has hit. Undefined if there is no such fault. */
  hits(id: number): number | undefined {
    return this.#byId.get(id)?.hitCount;
  }

  /** The faults of the tests. One that is over stays until another is added or removed. */
  #current() {
    return this.#faults
      .filter(({ id }) => this.#byId.has(id))
      .map(({ id, fault, hitCount, isOver }) => ({ id, fault, hits: hitCount, isOver }))
      .sort((one, other) => one.id - other.id);
  }

  /** A test whose fault never hit a request proves nothing. */
  get #unused(): ActiveFault[] {
    return [...this.#byId.values()].filter(
      ({ fault, hitCount, isChecked }) => hitCount === 0 && !isChecked && fault.optional !== true,
    );
  }

  /** For tests that never call `check`. */
  printUnused(): void {
    for (const fault of this.#unused) {
      if (fault.id > this.#lastPrintedId) printWarning(`ottla: ${describeUnused(fault)}`);
    }
    this.#lastPrintedId = this.#lastId;
  }

  /** Throws for unused faults, and removes them, so that they do not hit a later test. */
  check(id?: number): void {
    const unused = this.#unused.filter((fault) => fault.id === (id ?? fault.id));
    for (const fault of unused) {
      fault.isChecked = true;
      this.remove(fault.id);
    }
    if (unused.length > 0) throw new OperatorError(unused.map(describeUnused).join('\n'));
  }

  reset(): void {
    this.remove();
    this.events.length = 0;
    this.#lastIdBeforeReset = this.#lastId;
  }

  record(event: FaultEvent): void {
    if (this.events.push(event) > MAX_EVENTS) this.events.shift();
  }

  handle(call: ClientRequest, run: Run): unknown {
    if (call.entry.api !== 'Fetch') return this.#apply(call, run);
    // A Fetch changes nothing and can wait long. So faults apply when its wait ends.
    return responseOf(call, run).then((response) => this.#apply(call, () => response));
  }

  #apply(call: ClientRequest, run: Run): unknown {
    const { entry, services } = call;
    let wrapped = run;
    for (const fault of this.#faults) {
      if (!fault.hits(call)) continue;
      const inner = wrapped;
      wrapped = () => fault.apply(call, inner);
      entry.fault = entry.fault === null ? fault.name : `${entry.fault}, ${fault.name}`;
      observerOf(services).consumers.onFault(call.request, fault);
      const names = [...entry.groups, ...entry.topics].slice(0, 10).join(', ');
      const request = `${entry.api} #${fault.matchCount}${names && ` (${names})`}`;
      const client = entry.clientId || 'a client without an id';
      const description = `${fault.name}: ${request} from ${client} on node ${entry.node}`;
      this.record({ timestamp: services.clock.wallMs(), id: fault.id, description });
    }
    return wrapped(services);
  }
}

function describeUnused({ fault, matchCount }: ActiveFault): string {
  const advice = fault.duplicate
    ? 'that its topic gets records outside of transactions'
    : 'its filter and nth';
  const kind = fault.hold ? 'hold' : 'fault';
  const matched = matchCount === 0 ? '' : ` (only ${matchCount} matched)`;
  return (
    `The ${kind} ${JSON.stringify(fault)}${matched} never hit a request. ` +
    `Check ${advice}, or mark it as optional.`
  );
}

/** Calls `run` immediately, because the records of a request are only valid now. */
async function responseOf({ request, services }: ClientRequest, run: Run): Promise<unknown> {
  try {
    return await run(services);
  } catch (error) {
    return errorResponse(request.handler, request.body, request, error, services);
  }
}

class ActiveFault {
  readonly effect: keyof FaultEffects;
  /** For example `latency 200`. */
  readonly name: string;
  matchCount = 0;
  hitCount = 0;
  isChecked = false;
  /** For a hold: the requests that it has hit, and whether they are dropped when it ends. */
  readonly held: JournalEntry[] = [];
  dropsHeld = false;
  #hitsLeft: number;
  #isRemoved = false;
  /** Each function ends a delay early. */
  readonly #delays = new Set<() => void>();
  #running = 0;

  constructor(
    readonly id: number,
    readonly fault: Fault,
    private readonly seed: string,
    private readonly context: FaultContext,
  ) {
    this.effect = EFFECTS.find((name) => fault[name] !== undefined) as keyof FaultEffects;
    const value = fault[this.effect];
    this.name = value === true ? this.effect : `${this.effect} ${value}`;
    this.#hitsLeft = fault.times ?? (fault.nth === undefined ? Infinity : 1);
  }

  get isOver(): boolean {
    return this.#isRemoved || (this.#hitsLeft === 0 && this.#running + this.#delays.size === 0);
  }

  remove(): void {
    this.#isRemoved = true;
    for (const end of this.#delays) end();
  }

  /** Counts the request. */
  hits(call: ClientRequest): boolean {
    const { nth = 1, probability = 1 } = this.fault;
    // `Duplicates` applies this effect, because it must hit the helpers too.
    if (this.effect === 'duplicate') return false;
    if (this.#hitsLeft === 0 || !matches(call.entry, this.fault)) return false;
    if (this.context.selects?.(call) === false) return false;
    this.matchCount += 1;
    if (this.matchCount < nth) return false;
    // The draw depends only on the seed and the count, not on other faults or requests.
    const draw = createHash('sha256').update(`${this.seed} ${this.matchCount}`).digest();
    if (draw.readUInt32BE() / 2 ** 32 >= probability) return false;
    this.#hitsLeft -= 1;
    this.hitCount += 1;
    return true;
  }

  apply(call: ClientRequest, run: Run): Promise<unknown> {
    this.#running += 1;
    return this.#respond(call, run).finally(() => {
      this.#running -= 1;
    });
  }

  async #respond(call: ClientRequest, run: Run): Promise<unknown> {
    const { request, services, entry } = call;
    const { error = 'NONE', topic, latency = 0, throttle = 0 } = this.fault;
    const respond = () => responseOf(call, run);
    const hasResponse = (request.body as { readonly acks?: number }).acks !== 0;
    // `break` closes the connection. As in Kafka, that is how a producer with acks=0 sees an error.
    switch (this.effect) {
      case 'staleMetadata': {
        const image = () => this.context.staleImage as MetadataImage;
        return run(Object.create(services, { image: { value: image } }));
      }
      case 'error': {
        const response = await failedResponse(call, respond, Errors[error], topic);
        if (hasResponse) return response;
        break;
      }
      case 'throttle': {
        const response = await respond();
        request.throttle(throttle);
        void this.#delay(call, throttle).then(() => this.#isRemoved && request.throttle(0));
        return withThrottleTime(request.handler.api, request.apiVersion, response, throttle);
      }
      case 'latency': {
        const response = await respond();
        await this.#delay(call, latency);
        return response;
      }
      case 'hold':
        if (this.held.length < MAX_EVENTS) this.held.push(entry);
        copyBuffers(request.body);
        await this.#delay(call, Infinity);
        if (!this.dropsHeld && call.traffic.connections.has(request.session)) return respond();
        if (entry.api === 'Fetch') discard(call, await respond());
        break;
      case 'loseResponse':
        discard(call, await respond());
        break;
      case 'resetConnection':
        if (entry.api === 'Fetch') discard(call, await respond());
        call.traffic.consumers.onDropped(call.connection);
        request.resetConnection();
        break;
      case 'truncateResponse':
        if (hasResponse) {
          // Close now, so that no response to a later request follows the truncated one.
          call.traffic.consumers.onDropped(call.connection);
          request.closeAfterResponse();
          return truncated(call, await respond());
        }
        await respond();
    }
    call.traffic.consumers.onDropped(call.connection);
    throw new CloseConnection(`a test injected the fault ${this.name}`);
  }

  /** Ends early if the fault is removed or the connection closes. */
  async #delay({ request, services }: ClientRequest, delayMs: number): Promise<void> {
    if (this.#isRemoved) return;
    const { promise: ended, resolve: end } = deferred();
    const timer = delayMs < Infinity ? services.clock.setTimer(delayMs, end) : undefined;
    const stopWatching = request.onClosed(end);
    this.#delays.add(end);
    await ended;
    this.#delays.delete(end);
    timer?.cancel();
    stopWatching();
  }
}
