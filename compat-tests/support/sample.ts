/** The option `--sample SEED` of the suites, the simulation and the fuzzer. */
import { hash } from 'node:crypto';
import type { Selectable, SuiteOptions } from './suite';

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

/** Keeps one long variant of each matrix, and all other tests. Without a seed, it keeps all. */
export function keepOneVariantPerMatrix<Test extends Selectable>(
  tests: readonly Test[],
  seed: string | undefined,
  print: (line: string) => void,
): Test[] {
  const variants = tests.filter(({ isLong, matrix }) => isLong && matrix !== undefined);
  const kept = [...new Set(variants.map(({ matrix }) => matrix))].flatMap((name) => {
    const candidates = variants.filter(({ matrix }) => matrix === name);
    return sample(`variants of ${name}`, candidates, 1, seed, print);
  });
  return tests.filter((test) => !variants.includes(test) || kept.includes(test));
}

/** Applies `--only`, `--all` and `--sample` for a suite that runs its tests itself. */
export function selectTests<Test extends Selectable>(
  tests: readonly Test[],
  { only = '', includesLong, sampleSeed }: SuiteOptions,
): Test[] {
  const wanted = tests.filter(
    ({ name, isLong }) => new RegExp(only).test(name) && (includesLong || !isLong),
  );
  // Such a suite prints the name of each test that it runs.
  return keepOneVariantPerMatrix(wanted, sampleSeed, () => undefined);
}
