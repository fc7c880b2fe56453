/** What `ottla log verify` has checked and found. */
import { problemOf } from './files';

/** A single corruption can invalidate all entries of an index. */
const PROBLEMS_PER_FILE = 10;

export class Findings {
  readonly checked = { logs: 0, segments: 0, batches: 0, records: 0 };
  readonly problems: { readonly file: string; readonly problem: string }[] = [];
  readonly #counts = new Map<string, number>();

  add(file: string, problem: string): void {
    const count = this.#counts.get(file) ?? 0;
    this.#counts.set(file, count + 1);
    if (count < PROBLEMS_PER_FILE) this.problems.push({ file, problem });
    if (count === PROBLEMS_PER_FILE) this.problems.push({ file, problem: 'more problems follow' });
  }

  /** Returns undefined, and adds the problem, if the file is missing or corrupt. */
  read<Contents>(file: string, read: (file: string) => Contents): Contents | undefined {
    try {
      return read(file);
    } catch (error) {
      const problem = problemOf(error);
      this.add(file, problem.startsWith('ENOENT') ? 'the file is missing' : problem);
      return undefined;
    }
  }
}
