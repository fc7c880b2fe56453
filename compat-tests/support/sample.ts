/** The option `--sample SEED` of the suites, the simulation and the fuzzer. */
import { hash } from 'node:crypto';

/**
 * Returns `size` of the items (rounded up) in their original order, and prints the seed that chose
 * them. Without a seed, it returns all items.
 */
export function sample<Item>(
  name: string,
  items: readonly Item[],
  size: number,
  seed: string | undefined,
  print = (line: string): void => void process.stdout.write(`${line}\n`),
): readonly Item[] {
  const count = Math.ceil(size);
  if (seed === undefined || items.length <= count) return items;
  print(`${name}: --sample ${seed} selects ${count} of ${items.length}`);
  const hashes = items.map((_, index) => hash('sha256', `${seed} ${name} ${index}`));
  const lowest = new Set([...hashes].sort().slice(0, count));
  return items.filter((_, index) => lowest.has(hashes[index] as string));
}
