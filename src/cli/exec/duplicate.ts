/** The flag `--duplicate` of `ottla exec` and `ottla start --test`. */
import { randomUUID } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { splitList } from '../../base/split-list';
import { addDuplicateFlag, type DuplicateFlag } from '../../platform/duplicate-flags';
import { ExitError, printError, USAGE } from '../shared/output';

/** Applies to the brokers that start afterwards. */
export function startDuplicating(lists: readonly string[]): DuplicateFlag {
  const topics = lists.flatMap(splitList);
  if (topics.length === 0) {
    throw new ExitError(USAGE, 'ottla: --duplicate needs topics, like orders,payments.');
  }
  const file = join(tmpdir(), `ottla-duplicates-${randomUUID()}`);
  writeFileSync(file, '');
  process.on('exit', () => rmSync(file, { force: true }));
  addDuplicateFlag({ topics, file });
  return { topics, file };
}

/** Returns the number of records that were duplicated. */
export function printDuplicates({ topics, file }: DuplicateFlag): number {
  const counts = new Map(topics.map((topic) => [topic, 0]));
  for (const [, topic = '', count] of readFileSync(file, 'utf8').matchAll(/^(.+) (\d+)$/gm)) {
    counts.set(topic, (counts.get(topic) ?? 0) + Number(count));
  }
  const total = [...counts.values()].reduce((sum, count) => sum + count);
  const records = total === 1 ? '1 record' : `${total} records`;
  const details = [...counts].map(([topic, count]) => `${count} in ${topic}`).join(', ');
  const advice = total > 0 ? '' : ' Check the names. Records in transactions are not duplicated.';
  printError(`ottla: duplicated ${records} (${details}).${advice}`);
  return total;
}
