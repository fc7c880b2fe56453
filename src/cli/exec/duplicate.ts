/**
 * Counts the records of the option `duplicate`. All brokers under one `ottla exec` append to one
 * file, and do so at once, because they may be killed.
 */
import { readFileSync } from 'node:fs';
import { openLogFile } from '../../platform/logging/log-file';
import { printError } from '../shared/output';

/** Returns the callback with which a broker reports the records that it has duplicated. */
export function createDuplicateCounter(file: string): (topic: string, count: number) => void {
  const append = openLogFile(file);
  return (topic, count) => append(`${topic} ${count}\n`);
}

/** Returns the number of records of these topics that were duplicated. */
export function printDuplicates(file: string, topics: readonly string[]): number {
  const counts = new Map(topics.map((topic) => [topic, 0]));
  const lines = readFileSync(file, 'utf8');
  for (const [, topic = '', count] of lines.matchAll(/^(.+) (\d+)$/gm)) {
    const earlierCount = counts.get(topic);
    if (earlierCount !== undefined) counts.set(topic, earlierCount + Number(count));
  }
  const total = [...counts.values()].reduce((sum, count) => sum + count);
  const records = total === 1 ? '1 record' : `${total} records`;
  const details = [...counts].map(([topic, count]) => `${count} in ${topic}`).join(', ');
  const advice = total > 0 ? '' : ' Check the names. Records in transactions are not duplicated.';
  printError(`ottla: duplicated ${records} (${details}).${advice}`);
  return total;
}
