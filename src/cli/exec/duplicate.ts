/**
 * Counts the records that the option `duplicate` has duplicated. All brokers under one `ottla exec`
 * append lines of `topic count` to one file. They do so immediately, because they may be killed.
 */
import { appendFileSync, readFileSync } from 'node:fs';
import { invariant } from '../../base/invariant';
import { pluralize } from '../../base/pluralize';
import { sum } from '../../base/sum';
import { openLogFile } from '../../platform/logging/log-file';
import { printError } from '../shared/output';

/** Returns the callback with which a broker reports the records that it has duplicated. */
export function createDuplicateCounter(file: string): (topic: string, count: number) => void {
  // The file is in the temporary directory, where other users must not be able to add counts.
  appendFileSync(file, '', { mode: 0o600 });
  const append = openLogFile(file);
  return (topic, count) => append(`${topic} ${count}\n`);
}

/** Prints how many records of each topic were duplicated, and returns the total. */
export function printDuplicates(file: string, topics: readonly string[]): number {
  const counts = readCounts(file, topics);
  const total = sum(counts.values());
  const details = [...counts].map(([topic, count]) => `${count} in ${topic}`).join(', ');

  const sentences = [`ottla: duplicated ${pluralize(total, 'record')} (${details}).`];
  if (total === 0) sentences.push('Check the names. Records in transactions are not duplicated.');
  printError(sentences.join(' '));
  return total;
}

function readCounts(file: string, topics: readonly string[]): Map<string, number> {
  const counts = new Map(topics.map((topic) => [topic, 0]));
  const text = readFileSync(file, 'utf8');
  for (const [, topic, count] of text.matchAll(/^(.+) (\d+)$/gm)) {
    invariant(topic !== undefined, 'the pattern always captures a topic');
    const earlierCount = counts.get(topic);
    if (earlierCount !== undefined) counts.set(topic, earlierCount + Number(count));
  }
  return counts;
}
