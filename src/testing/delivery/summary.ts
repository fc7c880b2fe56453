/** The last line of a run that delivers records twice. It loads no part of the broker. */
import type { Redelivery } from './types';

const ADVICE =
  'reads from a broker that redelivers, commits its offsets, and runs until the test has waited ' +
  'for its lag. In Node.js, startBroker() redelivers only with its own option';

/**
 * Adds up what one or more brokers report. `chosen` are the groups that the user has named. A run
 * that has repeated nothing, or nothing for a chosen group, proves nothing and is a failure.
 */
export function summarize(
  all: readonly Redelivery[],
  chosen: readonly string[] = [],
): { line: string; isFailure: boolean } {
  const entries = all.filter(({ repeated }) => repeated > 0);
  const groups = [...new Set(entries.map(({ group }) => group))].sort();
  const missing = [...new Set(chosen)].filter((group) => !groups.includes(group));
  const total = sum(entries, 'repeated');
  const records = total === 1 ? '1 record' : `${total} records`;
  const details = groups.map((group) => describe(group, entries)).join(', ');
  const line =
    total === 0
      ? 'ottla: delivered no record twice.'
      : `ottla: delivered ${records} twice: ${details}.`;
  if (missing.length > 0) {
    const advice = `Check the name of each chosen group, and that it ${ADVICE}.`;
    return {
      line: `${line} No record was redelivered to ${missing.join(', ')}. ${advice}`,
      isFailure: true,
    };
  }
  if (total > 0) return { line, isFailure: false };
  return { line: `${line} Check that a consumer group ${ADVICE}.`, isFailure: true };
}

function describe(group: string, entries: readonly Redelivery[]): string {
  const own = entries.filter((entry) => entry.group === group);
  const aborted = sum(own, 'aborted');
  const note = aborted > 0 ? ` (${aborted} after an aborted transaction)` : '';
  return `${group} ${sum(own, 'repeated')}${note}`;
}

const sum = (entries: readonly Redelivery[], field: 'repeated' | 'aborted'): number =>
  entries.reduce((total, entry) => total + entry[field], 0);
