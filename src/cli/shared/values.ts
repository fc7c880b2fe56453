/** Parses the option and environment values that several commands share. */
import type { Properties } from '../../settings/settings';
import { ExitError, USAGE } from './output';

export const MAX_PARTITIONS = 10_000;

/** Parses the values of `--set`. Throws ExitError. */
export function settingsOf(pairs: readonly string[], flag = '--set'): Properties {
  return new Map(
    pairs.map((pair) => {
      const equals = pair.indexOf('=');
      if (equals < 1) throw new ExitError(USAGE, `ottla: ${flag} needs key=value, not '${pair}'.`);
      return [pair.slice(0, equals), pair.slice(equals + 1)] as const;
    }),
  );
}

/** Parses the value of an option that needs a number. Throws ExitError. */
export function parseInteger(flag: string, text: string, most: number, least = 0): number {
  const value = /^\d+$/.test(text) ? Number(text) : Number.NaN;
  if (!(value >= least && value <= most)) {
    throw new ExitError(
      USAGE,
      `ottla: ${flag} needs a number from ${least} to ${most}, not '${text}'.`,
    );
  }
  return value;
}

/** Parses an option with an int32, if it is given. Throws ExitError. */
export const parseOptionalInteger = (
  name: string,
  value?: string,
  least = 0,
): number | undefined =>
  value === undefined ? undefined : parseInteger(name, value, 2 ** 31 - 1, least);

export interface TopicSelection {
  readonly topic: string;
  /** The selected partition, or undefined for all partitions of the topic. */
  readonly only: number | undefined;
}

/** Parses values such as `orders` and `orders:0,1`. */
export const topicSelections = (values: readonly string[]): TopicSelection[] =>
  values.flatMap((value) => {
    const [topic = '', numbers] = value.split(/:(.*)/s);
    const all = numbers?.split(',') ?? [undefined];
    return all.map((one) => ({ topic, only: parseOptionalInteger(`--topic ${topic}:`, one) }));
  });
