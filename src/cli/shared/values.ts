/** Parses the option, environment and YAML values that several commands share. */

import { MAX_PORT } from '../../base/addresses';
import { MAX_INT32 } from '../../base/limits';
import type { Properties } from '../../settings/settings';
import { ExitError, USAGE } from './output';

/** The most partitions that a list of topics, such as `orders:6`, can give one topic. */
export const MAX_PARTITIONS = 10_000;

/** Parses the `key=value` pairs of a repeated flag. Throws ExitError if one has no key. */
export function parseSettingPairs(pairs: readonly string[], flag = '--set'): Properties {
  const settings = new Map<string, string>();
  for (const pair of pairs) {
    const keyEnd = pair.indexOf('=');
    if (keyEnd < 1) {
      // The text after a wrong separator can be a password.
      const start = pair.replace(/([:\s]).+/s, '$1…');
      throw new ExitError(USAGE, `ottla: ${flag} needs key=value, not '${start}'.`);
    }
    settings.set(pair.slice(0, keyEnd), pair.slice(keyEnd + 1));
  }
  return settings;
}

/** Parses the value of a flag. Throws ExitError unless it is an integer from `min` to `max`. */
export function parseInteger(flag: string, text: string, max: number, min = 0): number {
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= min && value <= max) return value;
  throw new ExitError(USAGE, `ottla: ${flag} needs a number from ${min} to ${max}, not '${text}'.`);
}

/** Like `parseInteger`, for a flag that takes an int32 and can be omitted. */
export function parseOptionalInteger(flag: string, text?: string, min = 0): number | undefined {
  return text === undefined ? undefined : parseInteger(flag, text, MAX_INT32, min);
}

/** Like `parseInteger`, for a flag that takes a TCP port. */
export const parsePort = (flag: string, text: string): number => parseInteger(flag, text, MAX_PORT);

/** Reads a YAML value that can be missing, a single item or a list. */
export function toList(value: unknown): readonly unknown[] {
  if (value === undefined || value === null) return [];
  return Array.isArray(value) ? value : [value];
}

export interface TopicSelection {
  readonly topic: string;
  /** The selected partition, or undefined for all partitions of the topic. */
  readonly partition: number | undefined;
}

/** Parses values such as `orders` and `orders:0,1`. Throws ExitError for an invalid partition. */
export function parseTopicSelections(values: readonly string[]): TopicSelection[] {
  return values.flatMap((value): TopicSelection[] => {
    const topicEnd = value.indexOf(':');
    if (topicEnd < 0) return [{ topic: value, partition: undefined }];

    const topic = value.slice(0, topicEnd);
    const partitions = value.slice(topicEnd + 1).split(',');
    return partitions.map((text) => ({
      topic,
      partition: parseInteger(`--topic ${topic}:`, text, MAX_INT32),
    }));
  });
}

/** Splits `--option=value` into two words, and leaves any other argument as it is. */
export function splitOption(arg: string): string[] {
  const match = /^(--[\w-]+)=(.*)$/s.exec(arg);
  return match === null ? [arg] : match.slice(1);
}
