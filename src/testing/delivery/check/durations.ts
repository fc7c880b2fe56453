/**
 * All durations of a check, with the reason for each. The broker cannot see inside a service, so
 * it can only conclude that something will not happen by waiting longer than a client would take.
 */

/** The default of `auto.commit.interval.ms` in most clients. */
const AUTO_COMMIT_INTERVAL_MS = 5000;
/** The default `sessionTimeout` of KafkaJS, which sends no heartbeats while a handler runs. */
const KAFKAJS_SESSION_MS = 30_000;
/** A service may be this much slower than it was when the check measured it. */
const SLOWDOWN_FACTOR = 1.5;

/** How often a wait tests its condition. */
export const POLL_INTERVAL_MS = 50;

// Holding writes. A hold must outlast the service's interval between commits, or a service that
// commits too early would have no chance to do so.

/** A hold lasts this much longer than the expected time to a commit, so none is shorter. */
export const HOLD_MARGIN_MS = 2000;
/** A hold of this length includes a commit of a background timer, with a second to spare. */
export const AUTO_COMMIT_HOLD_MS = AUTO_COMMIT_INTERVAL_MS + 1000;
/** One handler can be held twice. That leaves a third of the session for its own work. */
export const MAX_KAFKAJS_HOLD_MS = KAFKAJS_SESSION_MS / 3;
/** A transaction can be held three times, which must also fit into the session of KafkaJS. */
export const MAX_TRANSACTION_HOLD_MS = 7000;

/** Returns how long to hold a write of a service that took this long to commit an input. */
export function computeHoldMs(commitLatencyMs: number): number {
  return SLOWDOWN_FACTOR * commitLatencyMs + HOLD_MARGIN_MS;
}

// Failing writes.

/** The default of `failFor`. Many services skip a record only after several failed attempts. */
export const DEFAULT_OUTAGE_MS = 30_000;
/** A silent service gets at least this long to retry, to restart, or to finish its writes. */
export const GRACE_PERIOD_MS = 12_000;
/** The check continues after this time even if the service is still retrying. */
export const MAX_RETRYING_MS = 120_000;
/** A client with a longer backoff gets no extra retries, because they would take too long. */
export const MAX_FAST_BACKOFF_MS = 5000;
/** Clients roughly double their backoff, so the next attempt comes within this multiple of it. */
const BACKOFF_FACTOR = 3;

/** The reasons for which a working service can be silent. */
interface ExpectedDelays {
  /** The duration of a hold, which covers the service's interval between commits. */
  readonly holdMs: number;
  /** The usual time for all inputs of the phase, which the service may commit at once. */
  readonly backlogMs: number;
  /** The time between its last two attempts of a failing write. */
  readonly backoffMs: number;
}

/** Returns how long a service must be silent before the check assumes that it has given up. */
export function computeRetryTimeoutMs({ holdMs, backlogMs, backoffMs }: ExpectedDelays): number {
  return Math.max(GRACE_PERIOD_MS, holdMs, SLOWDOWN_FACTOR * backlogMs, BACKOFF_FACTOR * backoffMs);
}

// Waiting for the end of the service's work.

/** After this time without a write or a commit, the service counts as quiet. */
export const QUIET_PERIOD_MS = 250;
/** The quiet period of a service with output topics, whose producer can linger before it sends. */
export const PRODUCER_QUIET_PERIOD_MS = 1000;

// Delivering several inputs in one fetch.

/** Paused fetches resume after this time, in case the user's `produce` waits for the service. */
export const MAX_FETCH_PAUSE_MS = 5000;
/** Without this delay, a paused consumer would repeat its empty fetch in a busy loop. */
export const EMPTY_FETCH_DELAY_MS = 20;
