/** The types that describe how the suite checks a claim of docs/reference/differences.md. */
import type { Leniency, PermanentDifference } from '../../../src/settings/differences';
import type { Target } from './target';

/** The setting of a fast default, the name of another row, or `same` if ottla must not differ. */
export type Row = `${string}.${string}` | Leniency | PermanentDifference | 'same';

/** With `strict`, the row says which of the two results is expected. */
export interface Probe {
  readonly row: Row;
  readonly claim: string;
  /** Runs at the same time as other probes. `name` is for its own topic and group. */
  observe(target: Target, name: string): Promise<unknown>;
  readonly kafka: unknown;
  readonly ottla: unknown;
}

export interface Unobserved {
  readonly row: Row;
  readonly claim: string;
  /** Why no probe checks the claim. */
  readonly reason: string;
}

export type Claim = Probe | Unobserved;
