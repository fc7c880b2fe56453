/**
 * Decides whether one Protobuf schema can read the data of another, with the verdicts of
 * Confluent's registry. This file finds the pairs of messages to compare. `compare-message.ts` has
 * the rules for one pair.
 */
import type { Incompatibility, Roles } from '../format';
import {
  type ComparedSchema,
  type ComparisonContext,
  compareMessages,
  type MessagePair,
} from './compare-message';

/** A pair of messages in the graph of dependencies, which can have cycles. */
interface PairNode {
  readonly pair: MessagePair;
  /** The problems of the pair itself, without those that its dependencies cause. */
  problems: Incompatibility[];
  /** The pairs that are incompatible if this one is. */
  readonly dependents: Dependent[];
}

interface Dependent {
  readonly node: PairNode;
  /** What to report for the field that uses the message. A mere declaration reports nothing. */
  readonly problem: Incompatibility | undefined;
}

/** Returns why `reader` cannot read all data of `writer`, or an empty list if it can. */
export function findIncompatibilities(
  reader: ComparedSchema,
  writer: ComparedSchema,
  roles: Roles,
): Incompatibility[] {
  const nodes = compareReachablePairs({ reader, writer, roles });
  const directProblems = nodes.flatMap((node) => node.problems);
  return directProblems.concat(findIndirectProblems(nodes));
}

/**
 * Starts at the two files, and compares each pair once. It avoids recursion, because a chain
 * of imported messages can be too long for the stack.
 */
function compareReachablePairs(context: ComparisonContext): PairNode[] {
  const nodes = new Map<string, PairNode>();
  const getOrAddNode = (pair: MessagePair): PairNode => {
    const key = `${pair.writer.block.scope} ${pair.reader.block.scope}`;
    const node = nodes.get(key) ?? { pair, problems: [], dependents: [] };
    nodes.set(key, node);
    return node;
  };

  const { reader, writer } = context;
  getOrAddNode({
    reader: { block: reader.file, file: reader.file },
    writer: { block: writer.file, file: writer.file },
  });
  // The iterator also visits the nodes that the loop adds.
  for (const node of nodes.values()) {
    const { problems, dependencies } = compareMessages(node.pair, context);
    node.problems = problems;
    for (const { pair, problem } of dependencies) {
      const dependency = getOrAddNode(pair);
      dependency.dependents.push({ node, problem });
    }
  }
  return [...nodes.values()];
}

/** Returns the problems of the fields whose message type turned out to be incompatible. */
function findIndirectProblems(nodes: readonly PairNode[]): Incompatibility[] {
  const problems: Incompatibility[] = [];
  const incompatibleNodes = new Set(nodes.filter((node) => node.problems.length > 0));
  // The iterator also visits the nodes that the loop adds, each of them once.
  for (const { dependents } of incompatibleNodes) {
    for (const { node, problem } of dependents) {
      if (problem !== undefined) problems.push(problem);
      incompatibleNodes.add(node);
    }
  }
  return problems;
}
