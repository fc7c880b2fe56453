/** Lets `ottla exec` know about the brokers that the tests have started beside its own. */
import { appendFileSync, existsSync, readFileSync, watchFile } from 'node:fs';
import type { ExecContext } from '../../testing/options/exec-context';
import { printError } from '../shared/output';

const POLL_INTERVAL_MS = 100;
/** The link to a console contains its token. */
const OWNER_ONLY = 0o600;

/** Tells `ottla exec` that these tests do not use its broker. */
export function markBypassed({ bypassedFile }: ExecContext, consoleUrl?: string): void {
  appendFileSync(bypassedFile, consoleUrl ? `${consoleUrl}\n` : '', { mode: OWNER_ONLY });
}

/** Whether all test runners have started brokers of their own. */
export function isBypassed({ bypassedFile, usedFile }: ExecContext): boolean {
  return existsSync(bypassedFile) && !existsSync(usedFile);
}

/** The brokers of the tests cannot print their links, because many runners capture the output. */
export function printConsolesOfTests({ bypassedFile }: ExecContext): void {
  let printedCount = 0;
  watchFile(bypassedFile, { interval: POLL_INTERVAL_MS, persistent: false }, ({ size }) => {
    if (size === 0) return;
    const links = readFileSync(bypassedFile, 'utf8').trim().split('\n');
    for (const link of links.slice(printedCount)) {
      printError(`ottla: the console of the tests is at ${link}`);
    }
    printedCount = links.length;
  });
}
