/** Collects the result of `ottla log verify`, which continues after a problem. */
import { systemErrorCode } from '../../base/system-error';
import { describeReadError } from './files';

/** A single corruption can invalidate all entries of an index. */
const MAX_PROBLEMS_PER_FILE = 10;

type CheckedCounts = Record<'logs' | 'segments' | 'batches' | 'records', number>;

interface Finding {
  readonly file: string;
  readonly problem: string;
}

/** The amount of data that was checked, and the problems in the order of their discovery. */
export class Findings {
  readonly #checked: CheckedCounts = { logs: 0, segments: 0, batches: 0, records: 0 };
  readonly #problems: Finding[] = [];
  readonly #problemCountByFile = new Map<string, number>();

  get checked(): Readonly<CheckedCounts> {
    return this.#checked;
  }

  get problems(): readonly Finding[] {
    return this.#problems;
  }

  countChecked(unit: keyof CheckedCounts, count = 1): void {
    this.#checked[unit] += count;
  }

  /** Records a problem. Beyond the limit for one file, a single line stands for all others. */
  add(file: string, problem: string): void {
    const count = this.#problemCountByFile.get(file) ?? 0;
    this.#problemCountByFile.set(file, count + 1);
    if (count < MAX_PROBLEMS_PER_FILE) this.#problems.push({ file, problem });
    if (count === MAX_PROBLEMS_PER_FILE) {
      this.#problems.push({ file, problem: 'more problems follow' });
    }
  }

  hasProblem(file: string): boolean {
    return this.#problemCountByFile.has(file);
  }

  /** Calls `read`. If the file is missing or corrupt, records that and returns undefined. */
  readOrReport<Contents>(file: string, read: (file: string) => Contents): Contents | undefined {
    try {
      return read(file);
    } catch (error) {
      const isMissing = systemErrorCode(error) === 'ENOENT';
      this.add(file, isMissing ? 'the file is missing' : describeReadError(error));
      return undefined;
    }
  }
}
