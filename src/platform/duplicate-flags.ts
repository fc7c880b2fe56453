/**
 * Passes `--duplicate` on to all test brokers of this process and its descendants, because presets
 * and packages start their own. Each reports to a file at once, because it may be killed.
 */
import { appendFileSync } from 'node:fs';
import { errorMessage } from '../base/system-error';
import { printWarning } from './host-process';

export interface DuplicateFlag {
  readonly topics: readonly string[];
  /** It has a line `TOPIC COUNT` for each batch. */
  readonly file: string;
}

/** There are several if one command with the flag runs another. */
export const duplicateFlags = (): DuplicateFlag[] =>
  JSON.parse(process.env.OTTLA_EXEC_DUPLICATE || '[]');

export function addDuplicateFlag(flag: DuplicateFlag): void {
  process.env.OTTLA_EXEC_DUPLICATE = JSON.stringify([...duplicateFlags(), flag]);
}

const failedFiles = new Set<string>();

/** Never throws, because the records are in the log already. Warns once for each file. */
export function reportDuplicates(flags: readonly DuplicateFlag[], topic: string, count: number) {
  for (const { topics, file } of flags) {
    try {
      if (topics.includes(topic)) appendFileSync(file, `${topic} ${count}\n`);
    } catch (error) {
      if (failedFiles.has(file)) continue;
      failedFiles.add(file);
      printWarning(
        `ottla: --duplicate will report too few records. Make ${file} writable for this ` +
          `broker (${errorMessage(error)}).`,
      );
    }
  }
}
