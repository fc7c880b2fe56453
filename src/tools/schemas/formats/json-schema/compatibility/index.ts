/**
 * Decides whether a reader's JSON Schema accepts all data of a writer's. This file schedules the
 * pairs of subschemas, `rules.ts` compares one pair, and `report.ts` collects the result.
 *
 * Schemas can be recursive, and many paths can lead to the same pair. So each pair counts as
 * compatible until a rule finds something, and then the pairs that relied on it are compared again.
 * An incompatible pair never becomes compatible, which is why the comparison terminates.
 */
import { invariant } from '../../../../../base/invariant';
import { type Incompatibility, type Roles, SchemaError } from '../../format';
import type { SchemaNode } from '../nodes';
import type { FindConflict, Finding, Pair } from './finding';
import { reportFindings } from './report';
import { compareShapes } from './rules';
import { getShape, type Shape } from './shapes';

/** Deeper pairs wait in a queue, so that a long chain of references does not fill the stack. */
const MAX_NESTED_PAIRS = 100;
/**
 * Each branch of a combination may have to be tried against each branch of the other one. The limit
 * on those steps grows with the schemas, so that size alone never reaches it.
 */
const BASE_STEP_LIMIT = 300_000;
const STEPS_PER_SHAPE = 20;

interface TrackedPair extends Pair {
  findings: Finding[];
  /** The pairs whose rules have assumed that this one is compatible. */
  readonly dependents: Set<TrackedPair>;
}

/**
 * Lists the reasons why `reader` rejects data that `writer` allows. Throws a SchemaError if the
 * comparison exceeds its step limit, or needs a pattern that cannot run.
 */
export function compareSchemas(
  reader: SchemaNode,
  writer: SchemaNode,
  roles: Roles,
): Incompatibility[] {
  const root = new Comparison().run(getShape(reader), getShape(writer));
  return reportFindings(root, roles);
}

class Comparison {
  /** All pairs so far, by their reader and then by their writer. */
  readonly #pairs = new Map<Shape, Map<Shape, TrackedPair>>();
  /** The step limit needs the number of these. */
  readonly #writerShapes = new Set<Shape>();
  /** The pairs that were nested too deeply, or that relied on a wrong assumption. */
  readonly #queue = new Set<TrackedPair>();
  /** The pairs whose rules are running, with the innermost last. */
  readonly #stack: TrackedPair[] = [];
  #stepCount = 0;

  /** Returns the pair of the two roots, with its final findings. */
  run(reader: Shape, writer: Shape): Pair {
    const root = this.#visit(reader, writer);
    // The loop also reaches the pairs that are queued while it runs.
    for (const pair of this.#queue) {
      this.#queue.delete(pair);
      if (pair.findings.length === 0) this.#applyRules(pair);
    }
    return root;
  }

  readonly #findConflict: FindConflict = (reader, writer) => {
    const pair = this.#visit(reader, writer);
    if (pair.findings.length > 0) return pair;

    const dependent = this.#stack.at(-1);
    invariant(dependent !== undefined, 'only the rules of a pair ask about another pair');
    pair.dependents.add(dependent);
    return undefined;
  };

  /** Returns the pair of two shapes. On the first visit, it compares or queues the pair. */
  #visit(reader: Shape, writer: Shape): TrackedPair {
    this.#writerShapes.add(writer);
    this.#countStep();
    const pairsByWriter = this.#pairs.get(reader) ?? new Map<Shape, TrackedPair>();
    const existingPair = pairsByWriter.get(writer);
    if (existingPair !== undefined) return existingPair;

    const pair: TrackedPair = { reader, writer, findings: [], dependents: new Set() };
    pairsByWriter.set(writer, pair);
    this.#pairs.set(reader, pairsByWriter);
    if (this.#stack.length < MAX_NESTED_PAIRS) this.#applyRules(pair);
    else this.#queue.add(pair);
    return pair;
  }

  #applyRules(pair: TrackedPair): void {
    this.#stack.push(pair);
    pair.findings = [...compareShapes(pair.reader, pair.writer, this.#findConflict)];
    this.#stack.pop();

    if (pair.findings.length === 0) return;
    for (const dependent of pair.dependents) this.#queue.add(dependent);
  }

  #countStep(): void {
    this.#stepCount += 1;
    const readerShapeCount = this.#pairs.size;
    const shapeCount = readerShapeCount + this.#writerShapes.size;
    if (this.#stepCount <= BASE_STEP_LIMIT + STEPS_PER_SHAPE * shapeCount) return;
    throw new SchemaError(
      `The schemas are too complex to compare: it took ${this.#stepCount} steps.`,
    );
  }
}
