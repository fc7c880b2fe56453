/**
 * Decides whether a reader accepts all data of a writer. `rules.ts` compares one pair of schemas.
 *
 * Each pair counts as compatible until a rule finds something. Then the pairs that relied on it are
 * compared again. So recursion terminates, and a pair is not compared once per path that leads to
 * it.
 */
import { type Incompatibility, type Roles, SchemaError } from '../format';
import type { Node } from './nodes';
import { type Finding, type Pair, Rules } from './rules';
import { type Shape, shapeOf } from './shapes';

interface ComparedPair extends Pair {
  findings: Finding[];
  readonly reliedOnBy: Set<ComparedPair>;
}

/** Deeper pairs wait in a list, so that a long chain of references does not fill the stack. */
const MAX_NESTED_PAIRS = 100;
const MAX_PROBLEMS = 100;
/**
 * Each branch of a combination may have to be tried against each branch of the other one. The limit
 * on that grows with the parts of the schemas, so that size alone never reaches it.
 */
const FREE_STEPS = 300_000;
const STEPS_PER_PART = 20;

export function incompatibilities(reader: Node, writer: Node, roles: Roles): Incompatibility[] {
  const pairs = new Map<Shape, Map<Shape, ComparedPair>>();
  const waiting = new Set<ComparedPair>();
  const inProgress: ComparedPair[] = [];
  const writers = new Set<Shape>();
  let steps = 0;

  const comparePair = (pair: ComparedPair) => {
    inProgress.push(pair);
    pair.findings = [...rules.findings(pair.reader, pair.writer)];
    inProgress.pop();
    if (pair.findings.length > 0) for (const other of pair.reliedOnBy) waiting.add(other);
  };
  const rules = new Rules(roles, (reader, writer) => {
    if (++steps > FREE_STEPS + STEPS_PER_PART * (pairs.size + writers.add(writer).size)) {
      throw new SchemaError(`The schemas are too complex to compare: it took ${steps} steps.`);
    }
    const ofReader = pairs.get(reader) ?? new Map<Shape, ComparedPair>();
    let pair = ofReader.get(writer);
    if (pair === undefined) {
      pair = { reader, writer, findings: [], reliedOnBy: new Set() };
      pairs.set(reader, ofReader.set(writer, pair));
      if (inProgress.length < MAX_NESTED_PAIRS) comparePair(pair);
      else waiting.add(pair);
    }
    if (pair.findings.length > 0) return pair;
    const current = inProgress.at(-1);
    if (current !== undefined) pair.reliedOnBy.add(current);
    return undefined;
  });

  const failureOfRoot = () => rules.failure(shapeOf(reader), shapeOf(writer));
  failureOfRoot();
  for (const pair of waiting) {
    waiting.delete(pair);
    if (pair.findings.length === 0) comparePair(pair);
  }
  const failure = failureOfRoot();
  return failure === undefined ? [] : report(failure);
}

/** Reports each pair once, with the shortest path to it. */
function report(root: Pair): Incompatibility[] {
  type Problem = { errorType: string; path: string; reason: string };
  const problems: Problem[] = [];
  /** `explains` is the problem of a combination, whose sentence gets the cause in a branch. */
  const places = new Map<
    Pair,
    { path: string; property: string; explains?: Problem | undefined }
  >();
  const explained = new Set<Problem>();
  places.set(root, { path: '#', property: '' });
  for (const [pair, parent] of places) {
    for (const { errorType, says, step, member = '', cause } of pair.findings) {
      const path = step === undefined ? parent.path : `${parent.path}/${step}`;
      const property = parent.property + member;
      const subject = property === '' ? 'The value' : `The property ${property.replace(/^\./, '')}`;
      let { explains } = parent;
      if (errorType !== undefined && explains === undefined) {
        if (problems.length === MAX_PROBLEMS) return problems;
        explains = { errorType, path: path === '#' ? '#/' : path, reason: `${subject} ${says}.` };
        problems.push(explains);
      } else if (explains !== undefined && cause === undefined && !explained.has(explains)) {
        explains.reason += ` ${subject} ${says}.`;
        explained.add(explains);
      }
      if (cause !== undefined && !places.has(cause))
        places.set(cause, { path, property, explains });
    }
  }
  return problems;
}
