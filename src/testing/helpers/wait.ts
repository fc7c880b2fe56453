/** The polling loop behind the helpers' waits, and the parts of their timeout errors. */
import { formatText, type Text } from '../../base/language';
import { LocalizedError } from '../../base/localized-error';
import { OperatorError } from '../../base/operator-error';
import { pluralize } from '../../base/pluralize';
import type { Clock } from '../../platform/platform';
import type { Group, PartitionLag } from './types';

const MAX_LISTED_ITEMS = 5;
const MAX_POLL_INTERVAL_MS = 100;
/** A wait polls less often as it gets longer, which delays its end by at most this fraction. */
const BACKOFF_FRACTION = 0.05;

/** A later attempt may succeed. The message describes the current state, in lower case. */
export class NotReadyError extends LocalizedError {}

/** The parts of a timeout's message, for a caller that reports the timeout as its own. */
export interface TimeoutParts {
  /** The call that has waited, for example `waitForIdle('billing')`. */
  readonly call: Text;
  /** The rest of the message, which starts with `timed out after`. */
  readonly outcome: Text;
  /** What the last attempt has found, without the further facts in `outcome`. */
  readonly lastState: Text;
}

/** A wait has given up. The message names the call, and describes the last state. */
export class TimeoutError extends LocalizedError {
  override readonly name = 'TimeoutError';
  /** It is private, because test runners print the public fields of an error. */
  readonly #parts: TimeoutParts;

  constructor(parts: TimeoutParts) {
    super(
      (language) => `${formatText(parts.call, language)} ${formatText(parts.outcome, language)}`,
    );
    this.#parts = parts;
  }

  get parts(): TimeoutParts {
    return this.#parts;
  }
}

/** A helper has failed because of a state that may still change, such as a missing topic. */
export class StateError extends OperatorError {
  readonly #lastState: string;

  constructor(message: string, lastState = message) {
    super(message);
    this.#lastState = lastState;
  }

  /** The message without any advice, for a caller that does wait. */
  get lastState(): string {
    return this.#lastState;
  }
}

/** How long to wait, and what to say after a timeout. */
export interface Wait {
  /** Milliseconds, like the helpers' option of this name. With 0, there is one attempt. */
  readonly timeout: number;
  /** The real clock, which `advanceTime` does not move. */
  readonly clock: Clock;
  /** The call as the error shows it, for example `waitForIdle('billing')`. */
  readonly call: Text;
  /** Collects more facts for the error. */
  readonly explain?: () => Promise<readonly Text[]>;
}

/**
 * Calls `attempt` until it does not throw NotReadyError. The first attempt that starts after the
 * timeout is the last, and its NotReadyError becomes a TimeoutError. A running attempt is never
 * interrupted. Polling keeps working when leaders move and nodes restart.
 */
export async function waitFor<Result>(
  wait: Wait,
  attempt: (isLastAttempt: boolean) => Result | Promise<Result>,
): Promise<Result> {
  const { clock, explain, timeout } = wait;
  const startMs = clock.monotonicMs();
  const startWallMs = clock.wallMs();
  for (;;) {
    const attemptStartMs = clock.monotonicMs();
    // The monotonic clock leaves out times when the process was blocked. A test runner's timeout
    // counts them, and this wait should fail first, so it also looks at the wall clock.
    const elapsedMs = Math.max(attemptStartMs - startMs, clock.wallMs() - startWallMs);
    const isLastAttempt = elapsedMs >= timeout;
    try {
      return await attempt(isLastAttempt);
    } catch (error) {
      if (!(error instanceof NotReadyError)) throw error;
      if (isLastAttempt) throw createTimeoutError(wait, error.text, await explain?.());
    }

    // Up to a limit, sleep longer than the attempt took, so that clients in this process can work.
    const nowMs = clock.monotonicMs();
    const intervalMs = Math.max(nowMs - attemptStartMs + 1, BACKOFF_FRACTION * (nowMs - startMs));
    await clock.sleep(Math.min(intervalMs, MAX_POLL_INTERVAL_MS));
  }
}

/** Builds the error of a wait, from the last state that it has seen and further facts. */
export function createTimeoutError(
  { call, timeout }: Wait,
  lastState: Text,
  facts: readonly Text[] = [],
): TimeoutError {
  const outcome: Text = (language) => {
    const format = (text: Text) => formatText(text, language);
    const details = joinFacts(format(lastState), facts.map(format));
    return `timed out after ${language.formatDuration(timeout)}: ${details}`;
  };
  return new TimeoutError({ call, outcome, lastState });
}

/** Semicolons separate the facts, except those from `onOwnLine`. */
function joinFacts(lastState: string, facts: readonly string[]): string {
  let message = lastState;
  let previousFact = lastState;
  for (const fact of facts) {
    if (!isOnOwnLine(fact)) message += isOnOwnLine(previousFact) ? '\n' : '; ';
    message += fact;
    previousFact = fact;
  }
  return message;
}

/** Gives a fact its own line in a timeout error. `joinFacts` recognizes the leading newline. */
export function onOwnLine(sentence: string): string {
  return `\n${sentence}`;
}

function isOnOwnLine(fact: string): boolean {
  return fact.startsWith('\n');
}

/** A handler for `catch` that lets an explanation omit a list which cannot be read right now. */
export function ignoreUnavailable(error: unknown): never[] {
  if (error instanceof NotReadyError || error instanceof TimeoutError) return [];
  throw error;
}

/** Returns, for example, `group billing has 1 member, state Stable, unread 2 (orders-0: 2)`. */
export function summarizeGroup(group: Group): string {
  const { groupId, state, skipped, partitions } = group;
  const members = pluralize(group.members.length, 'member');
  const summary = `group ${groupId} has ${members}, state ${state}, unread ${formatUnread(group)}`;
  if (skipped === 0) return summary;

  const names = partitions.filter((lag) => lag.skipped > 0).map(formatPartition);
  return `${summary}, and has skipped ${pluralize(skipped, 'message')} of ${formatList(names)}`;
}

function formatUnread({ unread, partitions }: Group): string {
  const total = String(unread ?? 'unknown');
  const details = partitions
    .filter((lag) => lag.unread !== 0)
    .map((lag) => `${formatPartition(lag)}: ${lag.unread ?? lag.unknownReason}`);
  return details.length === 0 ? total : `${total} (${formatList(details)})`;
}

/** Like `toPartitionName`, whose import would add the admin client to this small module. */
function formatPartition({ topic, partition }: PartitionLag): string {
  return `${topic}-${partition}`;
}

/** Joins the first few items, and says how many more there are. */
export function formatList(
  items: readonly string[],
  separator = ', ',
  maxItems = MAX_LISTED_ITEMS,
): string {
  const list = items.slice(0, maxItems).join(separator);
  const omittedCount = items.length - maxItems;
  return omittedCount > 0 ? `${list} and ${omittedCount} more` : list;
}
