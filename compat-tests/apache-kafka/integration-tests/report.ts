/** Prints and counts the results of a run, and keeps the logs of the unexpected ones. */
import { appendFileSync, copyFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { cacheDir } from '../../support/cache';
import {
  type Broker,
  type Expectation,
  formatCommand,
  judge,
  type Result,
  type Verdict,
} from './expectations';

const MAX_PRINTED_MESSAGE_LENGTH = 500;

export const print = (line: string): void => void process.stdout.write(`${line}\n`);

export class Report {
  readonly counts: Record<Verdict, number> = {
    passed: 0,
    'known failure': 0,
    timing: 0,
    unexpected: 0,
  };
  readonly #dir = join(cacheDir('kafka-test-logs'), new Date().toISOString().replaceAll(':', '-'));
  readonly #resultsFile = join(this.#dir, 'results.tsv');
  readonly #failures: string[] = [];

  constructor(private readonly broker: Broker) {
    mkdirSync(this.#dir, { recursive: true });
    appendFileSync(this.#resultsFile, 'test\tverdict\toutcome\tmilliseconds\tmessage\n');
    print(`apache-kafka: writing the results to ${this.#resultsFile}`);
  }

  add(expectation: Expectation, result: Result, durationMs: number, logFile: string): Verdict {
    const { test, status, reason } = expectation;
    const { outcome } = result;
    const verdict = judge(expectation, result, this.broker);
    this.counts[verdict]++;
    const message = result.messages.join(' | ').replace(/[\s\p{Cc}]+/gu, ' ');
    const row = [test, verdict, outcome, durationMs, message];
    appendFileSync(this.#resultsFile, `${row.join('\t')}\n`);

    const heading = `${test} ${outcome} (${durationMs} ms)`;
    if (verdict === 'unexpected') {
      const keptLog = join(this.#dir, `${test.replace(/[#$]/g, '.')}.log`);
      copyFileSync(logFile, keptLog);
      const failure = [
        `apache-kafka: FAILED ${heading}`,
        `  listed as: ${status} ${reason}`,
        `  message: ${message.slice(0, MAX_PRINTED_MESSAGE_LENGTH) || 'none'}`,
        `  log: ${keptLog}`,
        `  repeat: ${formatCommand(test, this.broker)}`,
      ].join('\n');
      this.#failures.push(failure);
      print(failure);
    } else {
      print(`apache-kafka: ${heading}${verdict === 'passed' ? '' : `, ${verdict}: ${reason}`}`);
    }
    return verdict;
  }

  /** Repeats the failures, which have scrolled away in a long run. */
  printSummary(excludedCount: number): void {
    const { passed, timing, unexpected, 'known failure': knownFailures } = this.counts;
    if (unexpected > 0) print(['\nAll unexpected results:', ...this.#failures].join('\n'));
    print(
      `apache-kafka: ${passed} passed on ${this.broker}, ${knownFailures} failed as listed, ` +
        `${timing} depend on timing, ${excludedCount} cannot run, ${unexpected} unexpected`,
    );
  }
}
