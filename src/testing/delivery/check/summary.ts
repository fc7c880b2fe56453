/** The text that `checkGuarantee()` returns when a service has passed. */
import { printWarning } from '../../../platform/process/host-process';
import type { CheckSettings } from './settings';

/** Collects what the phases of a check have shown, and what they could not test. */
export class Summary {
  readonly #results: string[] = [];
  /** A set, because several sinks can leave the same scenario untested. */
  readonly #untested = new Set<string>();
  readonly #warnings: string[] = [];

  constructor(private readonly settings: CheckSettings) {}

  /** Adds how the service behaved in a phase that it has passed. */
  addResult(sentence: string): void {
    this.#results.push(sentence);
  }

  /** Adds a scenario that the check left out, such as "failed writes, because …". */
  addUntested(scenario: string): void {
    this.#untested.add(scenario);
  }

  /** Adds a risk that does not fail the check. */
  addWarning(sentence: string): void {
    this.#warnings.push(sentence);
  }

  /** Prints the warnings on their own, because few tests print the summary. */
  printWarnings(): void {
    for (const warning of this.#warnings) {
      printWarning(`ottla: ${this.settings.group} passed the check. ${warning}`);
    }
  }

  format(): string {
    const { group, guarantee } = this.settings;
    return [
      `${group} kept its guarantee (${guarantee}):`,
      ...this.#results.map((result) => `- ${result}`),
      ...[...this.#untested].map((scenario) => `- Not tested: ${scenario}.`),
      ...this.#warnings.map((warning) => `- Warning: ${warning}`),
    ].join('\n');
  }
}

/** Formats a duration to a tenth of a second, such as `2.5 s` or `30 s`. */
export function formatSeconds(durationMs: number): string {
  return `${Math.round(durationMs / 100) / 10} s`;
}
