/**
 * Reads the facts about Apache Kafka, and compares ottla with them. A fact is a line with a name
 * and a description. Indented lines belong to the line above, as fields belong to a message.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export const FACTS_DIR = join(__dirname, '../protocol/facts');

export function readFacts(file: string): string[] {
  return readFileSync(join(FACTS_DIR, file), 'utf8')
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'));
}

interface Fact {
  readonly description: string;
  /** They have one level of indentation less than in the input. */
  readonly childLines: string[];
}

/** Returns the facts at the top level by their names. */
export function parseFacts(lines: readonly string[]): Map<string, Fact> {
  const facts = new Map<string, Fact>();
  let childLines: string[] = [];
  for (const line of lines) {
    if (line.startsWith(' ')) {
      childLines.push(line.slice(1));
      continue;
    }
    const [name = '', ...words] = line.split(' ');
    if (facts.has(name)) throw new Error(`${name} is defined twice`);
    childLines = [];
    facts.set(name, { description: words.join(' '), childLines });
  }
  return facts;
}

/** Returns a line for each difference. If one side lacks a fact, it leaves out the children. */
export function listDifferences(
  kafkaLines: readonly string[],
  ottlaLines: readonly string[],
  prefix = '',
): string[] {
  const kafkaFacts = parseFacts(kafkaLines);
  const ottlaFacts = parseFacts(ottlaLines);
  const differences: string[] = [];
  for (const [name, kafka] of kafkaFacts) {
    const path = `${prefix}${name}`;
    const ottla = ottlaFacts.get(name);
    if (ottla === undefined) {
      differences.push(`only in Kafka: ${path} ${kafka.description}`);
      continue;
    }
    if (kafka.description !== ottla.description) {
      differences.push(`changed: ${path} ${kafka.description} (ottla: ${ottla.description})`);
    }
    differences.push(...listDifferences(kafka.childLines, ottla.childLines, `${path}.`));
  }
  for (const [name, { description }] of ottlaFacts) {
    if (!kafkaFacts.has(name)) differences.push(`only in ottla: ${prefix}${name} ${description}`);
  }
  const kafkaOrder = [...kafkaFacts.keys()].filter((name) => ottlaFacts.has(name));
  const ottlaOrder = [...ottlaFacts.keys()].filter((name) => kafkaFacts.has(name));
  const movedName = kafkaOrder.find((name, index) => name !== ottlaOrder[index]);
  if (movedName !== undefined) differences.push(`earlier in Kafka: ${prefix}${movedName}`);
  return differences.map((line) => line.trimEnd());
}

export interface VersionRange {
  readonly first: number;
  readonly last: number;
}

export function intersectVersions(a: VersionRange, b: VersionRange): VersionRange {
  return { first: Math.max(a.first, b.first), last: Math.min(a.last, b.last) };
}

/** Omits what the parent implies, so that a new version of a message changes few lines. */
export function formatVersions({ first, last }: VersionRange, parent: VersionRange): string {
  if (last === parent.last) return first === parent.first ? '' : `${first}+`;
  return first === last ? `${first}` : `${first}-${last}`;
}
