/** Collects the events, the violated guarantees and the figures of a run. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../support/until';

const POLL_MS = 50;
const MAX_PRINTED_VIOLATIONS = 40;

/** Returns what is still wrong, or undefined. A rejection counts as a problem. */
type FindProblem = () => Promise<string | undefined> | string | undefined;

export class Report {
  readonly violations: string[] = [];
  /** One line each. */
  readonly figures: string[] = [];

  constructor(private readonly dir: string) {}

  logEvent(message: string): void {
    appendFileSync(join(this.dir, 'events.log'), `${new Date().toISOString()} ${message}\n`);
  }

  readonly addViolation = (message: string): void => {
    this.logEvent(`VIOLATION: ${message}`);
    this.violations.push(message);
  };

  /** Polls until there is no problem. After the timeout, adds a violation and returns false. */
  async expectWithin(timeoutMs: number, findProblem: FindProblem): Promise<boolean> {
    let problem: string | undefined;
    const isSolved = async (): Promise<boolean> => {
      problem = await Promise.resolve().then(findProblem).catch(String);
      return problem === undefined;
    };
    return await until(isSolved, { timeoutMs, intervalMs: POLL_MS }).catch(() => {
      this.addViolation(`after ${timeoutMs} ms: ${problem}`);
      return false;
    });
  }

  toString(): string {
    const { figures, violations } = this;
    return [
      ...figures,
      violations.length === 0 ? 'no violations' : `${violations.length} VIOLATIONS:`,
      ...violations.slice(0, MAX_PRINTED_VIOLATIONS).map((message) => `  ${message}`),
    ].join('\n');
  }
}

export const formatSeconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;

export const formatCounts = (counts: object): string =>
  Object.entries(counts)
    .map(([name, count]) => `${name} ${count}`)
    .join(', ');
