/**
 * The list of injected faults and holds, and the history of their hits. It also reports faults that
 * never hit a request, because such a test proves nothing. `active-fault.ts` has the effects.
 * A hold is a fault that delays requests until the test releases them.
 */
import type { Language } from '../../base/language';
import { OperatorError } from '../../base/operator-error';
import { pluralize } from '../../base/pluralize';
import { printWarning } from '../../platform/process/host-process';
import { getObserver } from '../../tools/observer/observer';
import type { Fault, FaultEvent, JournalEntry } from '../helpers/types';
import {
  ActiveFault,
  EFFECTS,
  type FaultContext,
  type Next,
  runsBeforeFaults,
  runToResponse,
} from './active-fault';
import type { ClientRequest, FaultStatus, Stage, Traffic } from './traffic';

const MAX_FAULTS = 1000;
const MAX_TRACKED_IDS = 10_000;
const MAX_EVENTS = 10_000;
const MAX_NAMES_PER_EVENT = 10;

/** Applies the faults to requests. It leaves the stages of `Traffic` when all are removed. */
export class Faults implements Stage {
  readonly type = 'fault';
  readonly #events: FaultEvent[] = [];
  /** The faults in the order of `EFFECTS`. One that is over stays until the list next changes. */
  #faults: ActiveFault[] = [];
  /** The latest faults that tests have injected. A test can query the hits of an ended one. */
  readonly #testFaultsById = new Map<number, ActiveFault>();
  /** The faults for which `checkUsed` has already thrown. */
  readonly #reportedFaults = new WeakSet<ActiveFault>();
  /** Ids are never reused, so that the handle of an earlier test removes nothing. */
  #lastId = 0;
  #lastIdBeforeReset = 0;
  /** `printUnused` has already looked at the faults up to this id. */
  #lastWarnedId = 0;

  constructor(
    private readonly traffic: Traffic,
    private readonly seed: number,
  ) {}

  /** The latest events, oldest first. */
  get events(): readonly FaultEvent[] {
    return this.#events;
  }

  /** Whether a fault or a hold of the test can still hit a request, or is still handling one. */
  get isActive(): boolean {
    return this.#listTestFaults().some(({ isOver }) => !isOver);
  }

  /** Whether a hold has hit a request, and has not ended. */
  get isHolding(): boolean {
    return this.#faults.some((fault) => fault.heldRequests.length > 0 && !fault.isOver);
  }

  /** Whether a fault has failed a request, and will fail each retry too. */
  get isFailingAll(): boolean {
    return this.#faults.some((fault) => fault.isFailingAll);
  }

  /** Describes the test's faults, oldest first. Those that are over may be missing. */
  listStatuses(): FaultStatus[] {
    return this.#listTestFaults().map(({ id, options, hitCount, isOver }) => ({
      id,
      fault: options,
      hits: hitCount,
      isOver,
    }));
  }

  /** Injects a test's fault, and returns its id. Throws OperatorError if there are too many. */
  add(options: Fault, context: FaultContext = {}): number {
    const fault = this.#activate(options, context);
    this.#testFaultsById.set(fault.id, fault);
    return fault.id;
  }

  /**
   * Injects an internal fault, which has no handle and may stay unused. It hits each connection
   * that is open now once, in its next matching request of these APIs.
   */
  addForOpenConnections(options: Fault, apis: readonly string[]): void {
    const remainingConnections = new Set(this.traffic.connections.values());
    const claimRequest = ({ entry, connection }: ClientRequest): boolean => {
      if (!apis.includes(entry.api)) return false;
      return remainingConnections.delete(connection);
    };
    this.#activate({ ...options, times: remainingConnections.size }, { claimRequest });
  }

  /** Removes the fault with this id, if it still exists. */
  remove(id: number): void {
    this.#faults.find((fault) => fault.id === id)?.remove();
    this.#faults = this.#faults.filter(({ isOver }) => !isOver);
    if (this.#faults.length === 0) this.traffic.removeStage(this);
  }

  /** Removes all faults, and warns of those that have hit no request. */
  removeAll(): void {
    this.printUnused();
    for (const fault of this.#faults) fault.remove();
    this.#faults = [];
    this.traffic.removeStage(this);
  }

  /** Removes all faults, and clears the history. */
  reset(): void {
    this.removeAll();
    this.#events.length = 0;
    this.#lastIdBeforeReset = this.#lastId;
  }

  /** Returns the hold with this id, or undefined if there is none. */
  findHold(id: number): Pick<ActiveFault, 'options' | 'heldRequests' | 'dropOnRemove'> | undefined {
    const fault = this.#testFaultsById.get(id);
    return fault?.effect === 'hold' ? fault : undefined;
  }

  /** Returns the `hitCount` of a fault, or undefined if there is no such fault. */
  getHitCount(id: number): number | undefined {
    return this.#testFaultsById.get(id)?.hitCount;
  }

  isDuplicating(topic: string): boolean {
    return this.#listDuplicatingFaults(topic).length > 0;
  }

  /** Counts each record as a hit of the faults that duplicate the topic. */
  onDuplicated(topic: string, recordCount: number, timestamp: number): void {
    for (const fault of this.#listDuplicatingFaults(topic)) {
      fault.onDuplicated(recordCount);
      const description = `duplicate: ${pluralize(recordCount, 'record')} in ${topic}`;
      this.recordEvent({ timestamp, id: fault.id, description });
    }
  }

  /**
   * Throws OperatorError if this fault, or without an id any fault, has hit no request. It removes
   * those faults, so that they do not hit a later test.
   */
  checkUsed(id?: number): void {
    const faults = this.#listUnusedFaults().filter((fault) => id === undefined || fault.id === id);
    for (const fault of faults) {
      this.#reportedFaults.add(fault);
      this.remove(fault.id);
    }
    if (faults.length === 0) return;
    throw new OperatorError((language) =>
      faults.map((fault) => describeUnused(fault, language)).join('\n'),
    );
  }

  /** Warns once of each fault that has hit no request, for tests that never call `checkUsed`. */
  printUnused(): void {
    for (const fault of this.#listUnusedFaults()) {
      if (fault.id <= this.#lastWarnedId) continue;
      printWarning((language) => `ottla: ${describeUnused(fault, language)}`);
    }
    this.#lastWarnedId = this.#lastId;
  }

  /** Adds an event to the history, and drops the oldest one beyond `MAX_EVENTS`. */
  recordEvent(event: FaultEvent): void {
    this.#events.push(event);
    if (this.#events.length > MAX_EVENTS) this.#events.shift();
  }

  handle(call: ClientRequest, next: Next): unknown {
    if (!runsBeforeFaults(call)) return this.#applyFaults(call, next);
    return runToResponse(call, next).then((response) => this.#applyFaults(call, () => response));
  }

  #activate(options: Fault, context: FaultContext): ActiveFault {
    this.#faults = this.#faults.filter(({ isOver }) => !isOver);
    if (this.#faults.length >= MAX_FAULTS) {
      throw new OperatorError(
        (language) =>
          `There are already ${MAX_FAULTS} faults. ` +
          `Call ${language.formatName('removeFaults')}() or reset().`,
      );
    }

    this.#lastId += 1;
    const id = this.#lastId;
    // Ids are consecutive, so this keeps only the latest ones.
    this.#testFaultsById.delete(id - MAX_TRACKED_IDS);
    // The seed counts from the last reset, so a test gets the same hits alone as after others.
    const seed = String(options.seed ?? `${this.seed} ${id - this.#lastIdBeforeReset}`);
    const fault = new ActiveFault(id, options, seed, context);

    this.#faults.push(fault);
    this.#faults.sort((a, b) => EFFECTS.indexOf(a.effect) - EFFECTS.indexOf(b.effect));
    this.traffic.addStage(this);
    return fault;
  }

  /** Wraps `next` in each fault that hits the request, and runs the result. */
  #applyFaults(call: ClientRequest, next: Next): unknown {
    let run = next;
    for (const fault of this.#faults) {
      const isHit = fault.tryHit(call);
      if (!isHit) continue;
      const runInner = run;
      run = () => fault.apply(call, runInner);
      this.#recordHit(fault, call);
    }
    return run(call.services);
  }

  #recordHit(fault: ActiveFault, { request, entry, services }: ClientRequest): void {
    entry.fault = entry.fault === null ? fault.name : `${entry.fault}, ${fault.name}`;
    getObserver(services).consumers.onFault(request, fault);
    const description = describeHit(fault, entry);
    this.recordEvent({ timestamp: services.clock.wallMs(), id: fault.id, description });
  }

  #listTestFaults(): ActiveFault[] {
    return this.#faults
      .filter(({ id }) => this.#testFaultsById.has(id))
      .sort((a, b) => a.id - b.id);
  }

  #listDuplicatingFaults(topic: string): ActiveFault[] {
    return this.#faults.filter(({ options }) => options.duplicate && options.topic === topic);
  }

  #listUnusedFaults(): ActiveFault[] {
    return [...this.#testFaultsById.values()]
      .filter(({ options, hitCount }) => hitCount === 0 && options.optional !== true)
      .filter((fault) => !this.#reportedFaults.has(fault));
  }
}

/** Returns a line such as `latency 200: Produce #3 (orders) from shop on node 1`. */
function describeHit(fault: ActiveFault, entry: JournalEntry): string {
  const names = [...entry.groups, ...entry.topics].slice(0, MAX_NAMES_PER_EVENT).join(', ');
  let request = `${entry.api} #${fault.matchCount}`;
  if (names !== '') request += ` (${names})`;
  const client = entry.clientId || 'a client without an id';
  return `${fault.name}: ${request} from ${client} on node ${entry.node}`;
}

function describeUnused({ options, matchCount }: ActiveFault, language: Language): string {
  const kind = options.hold ? 'hold' : 'fault';
  const optionsText = language.formatFault(options);
  const problem =
    matchCount === 0
      ? `The ${kind} ${optionsText} never hit a request.`
      : `The ${kind} ${optionsText} (only ${matchCount} matched) never hit a request.`;
  const advice = options.duplicate
    ? 'Check that its topic gets records outside of transactions, or mark it as optional.'
    : 'Check its filter and nth, or mark it as optional.';
  return `${problem} ${advice}`;
}
