/** Adds up numbers. The sum of none is 0. */
export function sum(values: Iterable<number>): number {
  let total = 0;
  for (const value of values) total += value;
  return total;
}

/** Adds up the value of each item. The sum of no items is 0. */
export function sumBy<Item>(items: Iterable<Item>, getValue: (item: Item) => number): number {
  let total = 0;
  for (const item of items) total += getValue(item);
  return total;
}
