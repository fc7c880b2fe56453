/** The compatibility rules for two JSON Schemas that are each an `allOf`, `anyOf` or `oneOf`. */
import type { FindConflict, Findings } from './finding';
import { type Combination, formatShape, getFamily, type Shape } from './shapes';

/** Compares the keywords, the numbers of branches, and then the branches themselves. */
export function* compareCombinations(
  reader: Combination,
  writer: Combination,
  findConflict: FindConflict,
): Findings {
  if (!hasCompatibleKeyword(reader, writer)) {
    yield {
      errorType: 'COMBINED_TYPE_CHANGED',
      describe: (subject, roles) =>
        `${subject} is ${formatShape(reader)} in ${roles.reader}, ` +
        `but ${formatShape(writer)} in ${roles.writer}.`,
    };
    return;
  }
  yield* compareBranchCounts(reader, writer);
  yield* compareBranches(reader, writer, findConflict);
}

function hasCompatibleKeyword(reader: Combination, writer: Combination): boolean {
  if (reader.kind === writer.kind || reader.kind === 'anyOf') return true;
  // With a single branch, all three keywords mean the same. The reader may then add choices to it,
  // or may have dropped the writer's other conditions.
  if (writer.hasSingleBranch) return reader.hasSingleBranch || reader.kind === 'oneOf';
  return reader.hasSingleBranch && writer.kind === 'allOf';
}

function* compareBranchCounts(reader: Combination, writer: Combination): Findings {
  if (reader.branches.size > writer.branches.size && reader.kind === 'allOf') {
    yield {
      errorType: 'PRODUCT_TYPE_EXTENDED',
      describe: (subject, roles) =>
        `${subject} has more conditions: ${formatBranchCount(reader)} in ${roles.reader}, ` +
        `but ${formatBranchCount(writer)} in ${roles.writer}.`,
    };
  }
  if (reader.branches.size < writer.branches.size && writer.kind !== 'allOf') {
    yield {
      errorType: 'SUM_TYPE_NARROWED',
      describe: (subject, roles) =>
        `${subject} has fewer choices: ${formatBranchCount(reader)} in ${roles.reader}, ` +
        `but ${formatBranchCount(writer)} in ${roles.writer}.`,
    };
  }
}

function formatBranchCount(combination: Combination): string {
  return `${combination.branches.size} of ${formatShape(combination)}`;
}

/** Each branch of the side with fewer branches needs its own partner on the other side. */
function* compareBranches(
  reader: Combination,
  writer: Combination,
  findConflict: FindConflict,
): Findings {
  const matching = new BranchMatching(reader, findConflict);
  const { unmatchedWriter, unmatchedReaders } = matching.matchAll(writer);
  if (unmatchedWriter === undefined || unmatchedReaders.length === 0) return;

  const family = getFamily(unmatchedWriter);
  const similarReader = unmatchedReaders.find((branch) => getFamily(branch) === family);
  yield {
    errorType: 'COMBINED_TYPE_SUBSCHEMAS_CHANGED',
    cause: similarReader && findConflict(similarReader, unmatchedWriter),
    describe: (subject, roles) =>
      `${subject} has a part (${unmatchedWriter.kind}) in ${roles.writer} ` +
      `that no part in ${roles.reader} accepts.`,
  };
}

/** The writer's first branch without a partner, and all such branches of the reader. */
interface Leftovers {
  readonly unmatchedWriter: Shape | undefined;
  readonly unmatchedReaders: readonly Shape[];
}

/** Finds a maximum bipartite matching of compatible branches, with Kuhn's algorithm. */
class BranchMatching {
  /** The reader's branches that have no partner. */
  readonly #freeReaders: Set<Shape>;
  readonly #writerByReader = new Map<Shape, Shape>();

  constructor(
    private readonly reader: Combination,
    private readonly findConflict: FindConflict,
  ) {
    this.#freeReaders = new Set(reader.branches.values());
  }

  /**
   * Finds partners for the writer's branches. It stops as soon as it is clear whether both sides
   * will have a branch left over.
   */
  matchAll(writer: Combination): Leftovers {
    const changedBranches = this.#matchUnchanged(writer);
    let unmatchedWriter: Shape | undefined;
    for (const [index, branch] of changedBranches.entries()) {
      if (this.#freeReaders.size === 0) break;
      const remainingCount = changedBranches.length - index;
      // Each remaining branch takes at most one free reader, so both sides will have leftovers.
      if (unmatchedWriter && this.#freeReaders.size > remainingCount) break;

      const isMatched = this.#augment(branch, new Set());
      if (!isMatched) unmatchedWriter ??= branch;
    }
    return { unmatchedWriter, unmatchedReaders: [...this.#freeReaders] };
  }

  /**
   * Pairs the branches that are equal on both sides, and returns the writer's other branches. Most
   * branches do not change, so a large combination then needs few comparisons.
   */
  #matchUnchanged(writer: Combination): Shape[] {
    const changedBranches: Shape[] = [];
    for (const [key, writerBranch] of writer.branches) {
      const readerBranch = this.reader.branches.get(key);
      if (readerBranch && !this.findConflict(readerBranch, writerBranch)) {
        this.#link(readerBranch, writerBranch);
      } else {
        changedBranches.push(writerBranch);
      }
    }
    return changedBranches;
  }

  /** Finds a partner, if necessary by moving other branches. Returns whether it succeeded. */
  #augment(writerBranch: Shape, visitedReaders: Set<Shape>): boolean {
    for (const readerBranch of this.#freeReaders) {
      if (this.findConflict(readerBranch, writerBranch)) continue;
      this.#link(readerBranch, writerBranch);
      return true;
    }
    for (const [readerBranch, partner] of this.#writerByReader) {
      if (visitedReaders.has(readerBranch)) continue;
      if (this.findConflict(readerBranch, writerBranch)) continue;
      visitedReaders.add(readerBranch);
      const hasPartnerMoved = this.#augment(partner, visitedReaders);
      if (!hasPartnerMoved) continue;
      this.#link(readerBranch, writerBranch);
      return true;
    }
    return false;
  }

  #link(readerBranch: Shape, writerBranch: Shape): void {
    this.#writerByReader.set(readerBranch, writerBranch);
    this.#freeReaders.delete(readerBranch);
  }
}
