/** Splits a long list, so that each request or turn of the event loop stays small. */

/** Keeps the order. Only the last chunk can have fewer than `size` items. */
export const chunksOf = <T>(items: readonly T[], size: number): T[][] =>
  Array.from({ length: Math.ceil(items.length / size) }, (_, index) =>
    items.slice(index * size, (index + 1) * size),
  );
