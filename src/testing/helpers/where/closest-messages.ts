/** Shows the messages that came closest to the option `where`, for the error of a failed wait. */
import type { Steps } from '../../../base/steps';
import { sumBy } from '../../../base/sum';
import { isBinary } from '../contents';
import type { ReadMessage } from '../decoded';
import { formatMessageLine, formatValue } from '../format';
import type { MessagesOptions } from '../types';
import { type Difference, findDifferences } from './compare';

const MAX_SHOWN_MESSAGES = 3;
/** The diff of a message is only a hint, so it omits further differences without a note. */
const MAX_SHOWN_DIFFERENCES = 10;
/** A tombstone differs in only one place, but is further away than a value with wrong fields. */
const WHOLE_VALUE_DISTANCE = 10;

interface Candidate {
  readonly message: ReadMessage;
  readonly differences: readonly Difference[];
  readonly distance: number;
}

/** Formats a diff for each of the closest messages. For a predicate, it lists the last read. */
export function* describeClosestMessages(
  topic: string,
  messages: readonly ReadMessage[],
  options: MessagesOptions,
): Steps<string> {
  const heading =
    typeof options.where === 'function'
      ? `${messages.length} more did not match 'where'; the latest:`
      : `${messages.length} more did not match 'where'; the closest (- expected, + received):`;

  const lines = [heading];
  const candidates = yield* findClosest(messages, options);
  for (const { message, differences } of candidates) {
    lines.push(formatMessageLine(topic, message));
    lines.push(...differences.slice(0, MAX_SHOWN_DIFFERENCES).map(formatDifference));
  }
  return lines.join('\n');
}

function* findClosest(
  messages: readonly ReadMessage[],
  { as: decoding, where = {} }: MessagesOptions,
): Steps<Candidate[]> {
  let closest: Candidate[] = [];
  for (const message of messages) {
    const differences =
      typeof where === 'function' ? [] : findDifferences(message, where, decoding);
    // The sort is stable, so the later message wins a tie.
    closest = [{ message, differences, distance: measureDistance(differences) }, ...closest]
      .sort((left, right) => left.distance - right.distance)
      .slice(0, MAX_SHOWN_MESSAGES);
    yield;
  }
  return closest;
}

function measureDistance(differences: readonly Difference[]): number {
  return sumBy(differences, ({ path }) => (path === 'value' ? WHOLE_VALUE_DISTANCE : 1));
}

function formatDifference({ path, expected, actual, isNotJson }: Difference): string {
  const areBothText = [expected, actual].every((side) => Buffer.isBuffer(side) && !isBinary(side));
  const formatSide = (side: unknown) => formatValue(areBothText ? String(side) : side);
  const note = isNotJson ? ' (not JSON)' : '';
  return `    - ${path}: ${formatSide(expected)}\n    + ${path}: ${formatSide(actual)}${note}`;
}
