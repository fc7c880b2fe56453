/**
 * The types that all coordinators and the controller share. A machine's state is the result of
 * replaying its log. It turns each request into a `Decision`: plain data, which a test can print
 * and compare.
 */
import type { LeaderEpoch, NodeId, Offset, ProducerEpoch, ProducerId } from '../base/ids';
import type { MonotonicMs, WallMs } from '../base/times';

/** The time at which an input is handled. Machines may add other data, such as the metadata. */
export interface Now {
  /** For deadlines and durations. */
  readonly nowMs: MonotonicMs;
  /** For timestamps that are stored or shown. */
  readonly wallMs: WallMs;
  /** Roughly how many bytes a partial decision may write; `PART_BYTES` if absent. */
  readonly partBytes?: number;
}

/** Well below the default limit for the size of a batch. */
export const PART_BYTES = 128 * 1024;

/** Hard state: derived only from the records. Only replay changes it. */
export interface State<R> {
  /** Accepts every record. An inconsistent one is a bug and fails an invariant. */
  replay(record: R, at: ReplayedAt): void;
  /** Runs before an append, and changes nothing. Throws `AppendRejected` if `replay` would fail. */
  check?(records: readonly R[]): void;
  /** A transaction ended at `offset`: its records now take effect, or are discarded. */
  replayMarker(
    producerId: ProducerId,
    producerEpoch: ProducerEpoch,
    outcome: Outcome,
    offset: Offset,
  ): void;
}

/** The offset of a record, and the producer if the record belongs to a transaction. */
export interface ReplayedAt {
  readonly offset: Offset;
  readonly producerId?: ProducerId;
  readonly producerEpoch?: ProducerEpoch;
}

export type Outcome = 'commit' | 'abort';

/** State that a crash may lose: waiting requests, connected members, markers in flight. */
export interface SoftState<S> {
  apply(change: S): void;
}

/**
 * The result of one input. The runner executes it in this order: it appends the records, all or
 * none, and replays them; it applies the soft changes; it sets timers and writes log lines.
 * Responses and requests to other nodes go out once the records are committed. Without records,
 * they go out once `readsAt` is committed.
 */
export interface Decision<R, S = never> {
  readonly records: readonly R[];
  readonly soft: readonly S[];
  readonly effects: readonly Effect[];
  /** The offset of the newest record that the responses depend on, if there is one. */
  readonly readsAt?: Offset;
  /** Writes the records in this producer's transaction. They take effect with its marker. */
  readonly as?: Producer;
  /**
   * This is one part of a longer job. If the log rejects it as too large, the runner asks for a
   * smaller part (`Now.partBytes`).
   */
  readonly isPart?: boolean;
}

/** The producer in whose transaction records are written. */
export interface Producer {
  readonly producerId: ProducerId;
  readonly producerEpoch: ProducerEpoch;
  /** Passed to the log: proves that this transaction may begin in the partition (KIP-890). */
  readonly verification?: unknown;
}

declare const ticketBrand: unique symbol;
/** Identifies a request that waits for its response. Unique within one term of a machine. */
export type Ticket = number & { readonly [ticketBrand]: true };

/** The machine that sets a timer chooses its name. */
export type TimerName = string;
/** Identifies a request to another node. The machine gets it back with the response. */
export type SendId = string;

export type Effect =
  /** Responds to a request. Has no effect if the request already has a response. */
  | { readonly kind: 'respond'; readonly ticket: Ticket; readonly response: unknown }
  /** Sends a request to another node. The response or the failure comes back as an input. */
  | {
      readonly kind: 'send';
      readonly id: SendId;
      readonly to: SendTo;
      readonly request: unknown;
    }
  /** Replaces a timer of the same name. */
  | { readonly kind: 'set-timer'; readonly name: TimerName; readonly atMs: MonotonicMs }
  | { readonly kind: 'cancel-timer'; readonly name: TimerName }
  | {
      readonly kind: 'log';
      readonly level: 'debug' | 'info' | 'warn' | 'error';
      readonly event: string;
      readonly fields: Readonly<Record<string, unknown>>;
    };

type SendTo =
  /** The worker thread of this node, for a long computation. */
  | { readonly kind: 'worker' }
  | { readonly kind: 'node'; readonly nodeId: NodeId }
  | { readonly kind: 'partition-leader'; readonly topic: string; readonly partition: number };

export type SendResult =
  | { readonly kind: 'response'; readonly response: unknown }
  | { readonly kind: 'failed'; readonly reason: string };

/**
 * The inputs that come from the runner. Requests of clients are not listed here: they call the
 * functions of their machine directly.
 */
export interface Decider<R, S, N extends Now = Now> {
  /** The whole log has been replayed: set all timers and send all unfinished requests again. */
  onLoaded(now: N): Decision<R, S>;
  onTimer(name: TimerName, now: N): Decision<R, S>;
  /** The request that was sent as `id` got a response, or failed. */
  onResponse(id: SendId, result: SendResult, now: N): Decision<R, S>;
}

/** A replicated state machine, for one term of leadership over its log. Starts empty. */
export interface StateMachine<R, S, N extends Now = Now> {
  readonly state: State<R>;
  readonly soft: SoftState<S>;
  readonly decider: Decider<R, S, N>;
}

/** The log of a machine. Only the machine's runner appends to it. */
export interface MachineLog<R> {
  /**
   * Appends all records or none. Returns the offset of the first. Throws `AppendRejected`, or
   * `EncodingError` if a value does not fit its field.
   */
  append(records: readonly R[], as?: Producer): Offset;
  /** Appends a transaction marker and returns its offset. Throws `AppendRejected`. */
  appendMarker(marker: Marker): Offset;
  /** All records below this offset are committed. */
  readonly highWatermark: Offset;
}

export interface Marker {
  readonly producerId: ProducerId;
  readonly producerEpoch: ProducerEpoch;
  readonly outcome: Outcome;
  /** The epoch of the transaction coordinator that sent it. */
  readonly coordinatorEpoch: number;
  /**
   * The `transaction.version` of the client that ended the transaction. From 2 on, the marker's
   * epoch must be greater than that of the records (KIP-890). Absent in markers read from a log.
   */
  readonly transactionVersion?: number;
}

/** Why a machine did not handle a request. `coordinatorError` gives the error code for clients. */
export type Rejection =
  /** This node is not the leader of the log, or stopped being it while the request waited. */
  | 'not-leader'
  /** The log directory failed. */
  | 'storage'
  /** A newer producer has taken over. */
  | 'producer-fenced'
  /** The transaction has ended, or was never open in this partition. */
  | 'not-in-transaction'
  /** A newer transaction coordinator has taken over from the one that sent the marker. */
  | 'coordinator-fenced'
  /** Fewer replicas are in sync than `min.insync.replicas`. */
  | 'not-enough-replicas'
  /** The records do not fit into one batch. */
  | 'too-large'
  /** A record cannot be encoded, or contradicts the state. */
  | 'invalid'
  /** The records were appended but not committed in time. They remain in the log. */
  | 'timed-out'
  /** The log is still being replayed. */
  | 'loading';

/** Thrown by `MachineLog`: nothing was written. */
export class AppendRejected extends Error {
  override readonly name = 'AppendRejected';
  constructor(
    readonly rejection: Exclude<Rejection, 'timed-out' | 'loading'>,
    message: string,
  ) {
    super(message);
  }
}

export type RequestResult<Response> =
  /** `offset` is that of the newest record that the response depends on, or -1. */
  | { readonly kind: 'response'; readonly response: Response; readonly offset: Offset }
  | { readonly kind: 'rejected'; readonly rejection: Rejection };

/** One step of replaying a log: a batch of records, or the end of a transaction. */
export type LoadStep<R> =
  | {
      readonly kind: 'records';
      readonly baseOffset: Offset;
      /** Each record has its distance from `baseOffset`, since compaction leaves gaps. */
      readonly records: readonly { readonly offsetDelta: number; readonly record: R }[];
      readonly producer?: Producer;
    }
  | { readonly kind: 'marker'; readonly offset: Offset; readonly marker: Marker };

/** One term of leadership over a log. */
export interface Leadership {
  /** The partition as log lines name it, such as `__consumer_offsets-7`. */
  readonly name: string;
  readonly leaderEpoch: LeaderEpoch;
}

export const emptyDecision: Decision<never, never> = { records: [], soft: [], effects: [] };

/** A decision that only responds. `readsAt` is the newest offset that it depends on. */
export function respond(ticket: Ticket, response: unknown, readsAt?: Offset): Decision<never> {
  const effects: readonly Effect[] = [{ kind: 'respond', ticket, response }];
  if (readsAt === undefined) return { records: [], soft: [], effects };
  return { records: [], soft: [], effects, readsAt };
}
