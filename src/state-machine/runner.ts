/**
 * Runs one machine while this node leads its log. It replays the log, then handles one input at a
 * time: it appends the records of the decision, replays them, and sends the responses once the
 * records are committed. It keeps waiting requests and timers. The machine makes all decisions.
 */
import type { Offset } from '../base/ids';
import { invariant, unreachable } from '../base/invariant';
import { after, type MonotonicMs } from '../base/times';
import { EncodingError } from '../protocol/errors';
import { DeferredEffects } from './deferred-effects';
import {
  AppendRejected,
  type Decision,
  type Effect,
  type Leadership,
  type LoadStep,
  type MachineLog,
  type Marker,
  type Now,
  PART_BYTES,
  type Rejection,
  type RequestResult,
  type SendId,
  type SendResult,
  type StateMachine,
  type Ticket,
  type TimerName,
} from './machine';
import { NamedTimers, type Timers } from './timers';

/** How long a request waits for a log that is being replayed. */
const LOADING_TIMEOUT_MS = 500;
/** The most requests that may wait for the replay. One client request can name 50,000 groups. */
const MAX_DELAYED = 1000;
/** When the log rejects the records of a timer or a response, it is retried after this time. */
const RETRY_MS = 500;
/** After a single large item, later parts are at least this large again. */
const MIN_PART_BYTES = 1024;

/** What a runner needs from the node. Tests pass manual versions. */
export interface MachineContext<R, S, N extends Now = Now> {
  readonly leadership: Leadership;
  readonly log: MachineLog<R>;
  readonly now: () => N;
  readonly timers: Timers;
  readonly sender: Sender;
  readonly logger: MachineLogger;
  /** How long a response waits for its records to be committed (`offsets.commit.timeout.ms`). */
  readonly commitTimeoutMs: number;
  /** Called for a bug that no request reports: the node must stop. */
  readonly failed: (error: unknown) => void;
  /** Called with each decision that was executed, for tests and metrics. */
  readonly observe?: (input: string, decision: Decision<R, S>) => void;
}

/** Sends requests to other nodes. Calls `done` exactly once, and never from within `send`. */
export interface Sender {
  send(effect: Extract<Effect, { kind: 'send' }>, done: (result: SendResult) => void): void;
}

export interface MachineLogger {
  log(
    level: 'debug' | 'info' | 'warn' | 'error',
    event: string,
    fields: Readonly<Record<string, unknown>>,
  ): void;
  /** Logs a condition once when it starts and once when it ends. */
  recurring(
    level: 'warn',
    event: string,
    fields: Readonly<Record<string, unknown>>,
    subject: string,
  ): void;
}

/** Runs long jobs in short slices, so that the node can serve requests in between. */
export interface TaskScheduler {
  /** Calls `done` when `work` is finished, with the error if it threw one. */
  run(work: Iterator<unknown>, done: (error?: unknown) => void): { cancel(): void };
}

/** The log that a new leader replays. */
export interface LogToReplay<R> {
  /** From the start of the log to its end at the time of the election; read step by step. */
  readonly steps: Iterator<LoadStep<R>>;
  readonly scheduler: TaskScheduler;
  /** Called once the log is replayed, before the machine handles its first input. */
  readonly onReplayed?: () => void;
}

/** Handles one request. This decision, or a later one, responds to `ticket`. */
export type Decide<R, S, N extends Now = Now> = (ticket: Ticket, now: N) => Decision<R, S>;

/** A request that arrived while the log was being replayed. */
interface DelayedRequest {
  readonly proceed: () => void;
  readonly timer: { cancel(): void };
}

/** The request that the machine is handling. Most requests get their result at once. */
interface CurrentRequest {
  readonly ticket: Ticket;
  result: RequestResult<unknown> | undefined;
}

export class MachineRunner<R, S, N extends Now = Now> {
  readonly #machine: StateMachine<R, S, N>;
  readonly #context: MachineContext<R, S, N>;
  readonly #timers: NamedTimers;
  readonly #deferred: DeferredEffects;
  readonly #delayed = new Set<DelayedRequest>();
  /** Requests without a response, including those that the machine keeps waiting. */
  readonly #waiting = new Map<Ticket, (result: RequestResult<unknown>) => void>();
  readonly #retries = new Set<{ cancel(): void }>();
  #phase: 'loading' | 'leading' | 'closed' = 'loading';
  #replay: { cancel(): void } | undefined;
  #current: CurrentRequest | undefined;
  #nextTicket = 1;
  /** The size of the last part that the log accepted. */
  #partBytes = PART_BYTES;
  #isBusy = false;
  /** Set while a delayed request is being handled. */
  #isProceeding = false;

  constructor(machine: StateMachine<R, S, N>, context: MachineContext<R, S, N>) {
    this.#machine = machine;
    this.#context = context;
    const nowMs = () => context.now().nowMs;
    const { timers } = context;
    this.#timers = new NamedTimers(timers, nowMs, (name) => this.#input({ kind: 'timer', name }));
    this.#deferred = new DeferredEffects(timers, nowMs, (ticket) =>
      this.#reject(ticket, 'timed-out'),
    );
  }

  /**
   * Call this once. Replays `log` and then leads; an empty log is replayed when this returns.
   * Without `log`, the machine's state is already complete.
   */
  start(log?: LogToReplay<R>): void {
    if (log === undefined) this.#lead();
    else this.#load(log);
  }

  get phase(): 'loading' | 'leading' | 'closed' {
    return this.#phase;
  }

  /** For `advanceTime`. */
  get timers(): NamedTimers {
    return this.#timers;
  }

  /** The number of requests without a response, for tests and metrics. */
  get waitingCount(): number {
    return this.#delayed.size + this.#waiting.size;
  }

  /**
   * Lets the machine handle a request and resolves with its response. The promise rejects only
   * because of a bug.
   */
  request<Response>(decide: Decide<R, S, N>): Promise<RequestResult<Response>> {
    try {
      return Promise.resolve(this.handle<Response>(decide));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Like `request`, but returns a promise only if the response has to wait. Throws for a bug. */
  handle<Response>(
    decide: Decide<R, S, N>,
  ): RequestResult<Response> | Promise<RequestResult<Response>> {
    if (!this.#isReady) return this.#whenLeading(() => this.request(decide));
    const ticket = this.#newTicket();
    const current: CurrentRequest = { ticket, result: undefined };
    this.#current = current;
    const rejection = this.#execute('request', (now) => decide(ticket, now));
    this.#current = undefined;
    if (current.result !== undefined) return current.result as RequestResult<Response>;
    if (this.phase === 'closed') return rejected('not-leader');
    if (rejection !== undefined) return rejected(rejection);
    return new Promise((resolve) => {
      this.#waiting.set(ticket, resolve as (result: RequestResult<unknown>) => void);
    });
  }

  /** Ends a transaction in this log: appends the marker and updates the state (WriteTxnMarkers). */
  completeTransaction(marker: Marker): Promise<RequestResult<undefined>> {
    return this.#whenLeading(() => {
      const ticket = this.#newTicket();
      return new Promise((resolve) => {
        this.#waiting.set(ticket, resolve as (result: RequestResult<unknown>) => void);
        this.#beginInput();
        try {
          const rejection = this.#writeMarker(marker, ticket);
          if (rejection !== undefined) this.#reject(ticket, rejection);
        } finally {
          this.#isBusy = false;
        }
      });
    });
  }

  /** Whether anything waits for `onHighWatermarkUpdated`. */
  get isWaitingForCommit(): boolean {
    return !this.#deferred.isEmpty;
  }

  /** Sends the responses whose records are committed now. Do not call this from within `append`. */
  onHighWatermarkUpdated(): void {
    if (this.#phase !== 'closed') this.#release();
  }

  /** This node no longer leads the log: rejects all waiting requests and stops all timers. */
  close(): void {
    if (this.#phase === 'closed') return;
    this.#phase = 'closed';
    this.#replay?.cancel();
    this.#timers.clear();
    this.#deferred.clear();
    for (const retry of this.#retries) retry.cancel();
    this.#retries.clear();
    for (const ticket of [...this.#waiting.keys()]) this.#reject(ticket, 'not-leader');
    for (const delayed of this.#delayed) this.#proceed(delayed);
  }

  #load({ steps, scheduler, onReplayed }: LogToReplay<R>): void {
    const ended = (error?: unknown): void => {
      if (error === undefined) return;
      this.close();
      this.#context.failed(error);
    };
    const lead = (): void => {
      if (this.#phase !== 'loading') return;
      onReplayed?.();
      this.#lead();
    };
    try {
      const first = steps.next();
      if (first.done === true) lead();
      else this.#replay = scheduler.run(this.#replayAll(first.value, steps, lead), ended);
    } catch (error) {
      ended(error);
    }
  }

  /** Each delayed request is a step of its own, because it can be large. */
  *#replayAll(first: LoadStep<R>, steps: Iterator<LoadStep<R>>, lead: () => void) {
    this.#replayStep(first);
    for (let step = steps.next(); step.done !== true; step = steps.next()) {
      yield;
      this.#replayStep(step.value);
    }
    lead();
    for (const delayed of this.#delayed) {
      this.#proceed(delayed);
      yield;
    }
  }

  #replayStep(step: LoadStep<R>): void {
    const { state } = this.#machine;
    if (step.kind === 'marker') {
      const { producerId, producerEpoch, outcome } = step.marker;
      state.replayMarker(producerId, producerEpoch, outcome, step.offset);
      return;
    }
    for (const { offsetDelta, record } of step.records) {
      state.replay(record, { offset: step.baseOffset + offsetDelta, ...step.producer });
    }
  }

  #lead(): void {
    this.#phase = 'leading';
    this.#input({ kind: 'loaded' });
  }

  /** A new request must not overtake those that have waited for the log. */
  get #isReady(): boolean {
    return this.#phase === 'leading' && (this.#delayed.size === 0 || this.#isProceeding);
  }

  /** Requests wait while the log is being replayed, but only for a short time. */
  #whenLeading<T>(start: () => Promise<RequestResult<T>>): Promise<RequestResult<T>> {
    if (this.#isReady) return start();
    if (this.#phase === 'closed') return Promise.resolve(rejected('not-leader'));
    if (this.#delayed.size >= MAX_DELAYED) return Promise.resolve(rejected('loading'));
    return new Promise((resolve) => {
      const timer = this.#context.timers.setTimer(LOADING_TIMEOUT_MS, () => {
        this.#delayed.delete(delayed);
        resolve(rejected('loading'));
      });
      const delayed = { timer, proceed: () => resolve(this.#whenLeading(start)) };
      this.#delayed.add(delayed);
    });
  }

  #proceed(delayed: DelayedRequest): void {
    this.#delayed.delete(delayed);
    delayed.timer.cancel();
    this.#isProceeding = true;
    delayed.proceed();
    this.#isProceeding = false;
  }

  /** Handles an input that no client waits for. If the log rejects its records, it is retried. */
  #input(input: RunnerInput): void {
    if (this.#phase === 'closed') return;
    try {
      const rejection = this.#execute(nameOf(input), (now) => this.#decide(input, now));
      if (rejection === undefined || this.phase === 'closed') return;
      this.#context.logger.log('debug', 'input postponed', { input: nameOf(input), rejection });
      this.#retry(input);
    } catch (error) {
      this.#context.failed(error);
    }
  }

  #decide(input: RunnerInput, now: N): Decision<R, S> {
    const { decider } = this.#machine;
    switch (input.kind) {
      case 'loaded':
        return decider.onLoaded(now);
      case 'timer':
        return decider.onTimer(input.name, now);
      case 'response':
        return decider.onResponse(input.id, input.result, now);
      default:
        return unreachable(input, 'unknown input');
    }
  }

  #retry(input: RunnerInput): void {
    if (input.kind === 'timer') {
      this.#timers.set(input.name, after(this.#context.now().nowMs, RETRY_MS));
      return;
    }
    const timer = this.#context.timers.setTimer(RETRY_MS, () => {
      this.#retries.delete(timer);
      this.#input(input);
    });
    this.#retries.add(timer);
  }

  /** Returns why the log rejected the records, if it did. In that case nothing has changed. */
  #execute(input: string, decide: (now: N) => Decision<R, S>): Rejection | undefined {
    this.#beginInput();
    try {
      const { decision, appended } = this.#appendPart(decide);
      if (appended.rejection !== undefined) {
        for (const effect of decision.effects) {
          if (effect.kind === 'respond') this.#reject(effect.ticket, appended.rejection);
        }
        return appended.rejection;
      }
      for (const change of decision.soft) this.#machine.soft.apply(change);
      this.#context.observe?.(input, decision);
      this.#executeEffects(decision.effects, appended.offset);
      this.#release();
      return undefined;
    } finally {
      this.#isBusy = false;
    }
  }

  /** Appends a decision. If a partial one is too large for the log, halves it until it fits. */
  #appendPart(decide: (now: N) => Decision<R, S>): {
    readonly decision: Decision<R, S>;
    readonly appended: { readonly offset: Offset; readonly rejection?: Rejection };
  } {
    for (let partBytes = this.#partBytes; ; partBytes = Math.floor(partBytes / 2)) {
      const now = this.#context.now();
      const decision = decide(partBytes === PART_BYTES ? now : { ...now, partBytes });
      const canShrink = decision.isPart === true && partBytes > 1;
      const appended = this.#append(decision, canShrink);
      if (appended.rejection === 'too-large' && canShrink) continue;
      const isAccepted = appended.rejection === undefined && decision.isPart === true;
      if (isAccepted) this.#partBytes = Math.max(partBytes, MIN_PART_BYTES);
      return { decision, appended };
    }
  }

  /** Appends and replays. Returns the offset of the newest record that the effects depend on. */
  #append(
    { records, as, readsAt = -1 }: Decision<R, S>,
    canShrink: boolean,
  ): { offset: Offset; rejection?: Rejection } {
    if (records.length === 0) return { offset: readsAt };
    let baseOffset: Offset;
    try {
      this.#machine.state.check?.(records);
      baseOffset = this.#context.log.append(records, as);
    } catch (error) {
      if (!(error instanceof AppendRejected || error instanceof EncodingError)) throw error;
      const rejection = error instanceof AppendRejected ? error.rejection : 'invalid';
      const reason = error.message;
      if (rejection === 'too-large' && canShrink) return { offset: -1, rejection };
      const { leadership, logger } = this.#context;
      const fields = { log: leadership.name, rejection, reason };
      // The cause usually affects all coordinators of a broker, so they share one condition.
      logger.recurring('warn', 'records could not be written to a log', fields, rejection);
      return { offset: -1, rejection };
    }
    this.#replayOrFail(() => {
      let offset = baseOffset;
      for (const record of records) {
        this.#machine.state.replay(record, as === undefined ? { offset } : { offset, ...as });
        offset += 1;
      }
    });
    return { offset: baseOffset + records.length - 1 };
  }

  #writeMarker(marker: Marker, ticket: Ticket): Rejection | undefined {
    let offset: Offset;
    try {
      offset = this.#context.log.appendMarker(marker);
    } catch (error) {
      if (error instanceof AppendRejected) return error.rejection;
      throw error;
    }
    const { producerId, producerEpoch, outcome } = marker;
    this.#replayOrFail(() =>
      this.#machine.state.replayMarker(producerId, producerEpoch, outcome, offset),
    );
    this.#executeEffects([{ kind: 'respond', ticket, response: undefined }], offset);
    this.#release();
    return undefined;
  }

  /** Timers and log lines do not wait for the commit (docs/decisions/timers-before-commit.md). */
  #executeEffects(effects: readonly Effect[], offset: Offset): void {
    let hasMessages = false;
    for (const effect of effects) {
      switch (effect.kind) {
        case 'set-timer':
          this.#timers.set(effect.name, effect.atMs);
          break;
        case 'cancel-timer':
          this.#timers.cancel(effect.name);
          break;
        case 'log':
          this.#context.logger.log(effect.level, effect.event, effect.fields);
          break;
        case 'respond':
        case 'send':
          hasMessages = true;
          break;
        default:
          unreachable(effect, 'unknown effect');
      }
    }
    if (!hasMessages) return;
    if (offset < this.#context.log.highWatermark) this.#sendAll(effects, offset);
    else this.#deferred.add(offset, effects.filter(isMessage), this.#commitDeadlineMs());
  }

  #commitDeadlineMs(): MonotonicMs {
    return after(this.#context.now().nowMs, this.#context.commitTimeoutMs);
  }

  #release(): void {
    if (this.#deferred.isEmpty) return;
    for (const { offset, effects } of this.#deferred.takeBelow(this.#context.log.highWatermark)) {
      this.#sendAll(effects, offset);
    }
  }

  #sendAll(effects: readonly Effect[], offset: Offset): void {
    for (const effect of effects) {
      if (effect.kind === 'respond') {
        this.#settle(effect.ticket, { kind: 'response', response: effect.response, offset });
      } else if (effect.kind === 'send') {
        const { id } = effect;
        this.#context.sender.send(effect, (result) =>
          this.#input({ kind: 'response', id, result }),
        );
      }
    }
  }

  #newTicket(): Ticket {
    return this.#nextTicket++ as Ticket;
  }

  #reject(ticket: Ticket, rejection: Rejection): void {
    this.#settle(ticket, rejected(rejection));
  }

  #settle(ticket: Ticket, result: RequestResult<unknown>): void {
    if (ticket === this.#current?.ticket) this.#current.result ??= result;
    const settle = this.#waiting.get(ticket);
    if (settle === undefined) return;
    this.#waiting.delete(ticket);
    settle(result);
  }

  /** A record that this node cannot replay would also stop later leaders, so the node must stop. */
  #replayOrFail(replay: () => void): void {
    try {
      replay();
    } catch (error) {
      this.#context.failed(error);
      throw error;
    }
  }

  #beginInput(): void {
    invariant(!this.#isBusy, 'a machine handles one input at a time');
    this.#isBusy = true;
  }
}

/** An input that does not come from a client. */
type RunnerInput =
  | { readonly kind: 'loaded' }
  | { readonly kind: 'timer'; readonly name: TimerName }
  | { readonly kind: 'response'; readonly id: SendId; readonly result: SendResult };

const isMessage = ({ kind }: Effect): boolean => kind === 'respond' || kind === 'send';

function nameOf(input: RunnerInput): string {
  if (input.kind === 'loaded') return 'loaded';
  return `${input.kind} ${input.kind === 'timer' ? input.name : input.id}`;
}

function rejected(rejection: Rejection): {
  readonly kind: 'rejected';
  readonly rejection: Rejection;
} {
  return { kind: 'rejected', rejection };
}
