/** Compares the output of a pipeline with its input. */
import type { CommittedReader } from './reader';

type Output = Pick<CommittedReader, 'values' | 'changed'>;

/**
 * Returns the anomalies by type. An input is named `partition:offset`, and its output has the value
 * `partition:offset:value`. `inputEnds` has the end offset of each input partition. `live` was read
 * during the faults, and `final` after them.
 */
export function findAnomalies(
  inputEnds: readonly number[],
  acknowledged: ReadonlyMap<string, string>,
  live: Output,
  final: Output,
): Record<string, readonly string[]> {
  const outputs = new Map<string, string>();
  const duplicated: string[] = [];
  const reordered: string[] = [];
  final.values.forEach((values, partition) => {
    const lastInputOffsets = new Map<number, number>();
    for (const [offset, value] of [...values].sort(([one], [other]) => one - other)) {
      const [inputPartition = -1, inputOffset = -1] = value.split(':', 2).map(Number);
      const input = `${inputPartition}:${inputOffset}`;
      const location = `input ${input} at ${partition}:${offset} of the output`;
      if (outputs.has(input)) duplicated.push(location);
      else if (inputOffset < (lastInputOffsets.get(inputPartition) ?? -1)) reordered.push(location);
      outputs.set(input, value.slice(input.length + 1));
      lastInputOffsets.set(inputPartition, inputOffset);
    }
  });
  const lost = inputEnds
    .flatMap((end, partition) => Array.from({ length: end }, (_, at) => `${partition}:${at}`))
    .filter((input) => !outputs.has(input));
  const altered = [...acknowledged]
    .filter(([input, value]) => outputs.get(input) !== value)
    .map(([input, value]) => `input ${input} was ${value}, its output is ${outputs.get(input)}`);
  const dirtyReads = live.values.flatMap((values, partition) =>
    [...values]
      .filter(([offset, value]) => final.values[partition]?.get(offset) !== value)
      .map(([offset, value]) => `${value} was read at ${partition}:${offset}, but is not there`),
  );
  dirtyReads.push(...live.changed, ...final.changed);
  return { lost, duplicated, reordered, altered, 'dirty reads': dirtyReads };
}
