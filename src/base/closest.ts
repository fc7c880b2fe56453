/** Finds the name that was probably meant by a misspelled one. */

/** The candidate that is spelled most like `name`, ignoring case. */
export function closest(name: string, candidates: readonly string[]): string {
  const typed = name.toLowerCase();
  const distances = candidates.map((candidate) => {
    const one = candidate.toLowerCase();
    // Users often type only a prefix of a name. That counts as fewer than two edits.
    // The more of the name they have typed, the closer it is.
    return one.startsWith(typed) ? 2 - (2 * typed.length) / one.length : editDistance(typed, one);
  });
  return candidates[distances.indexOf(Math.min(...distances))] ?? '';
}

/** How many characters must be added, removed or replaced to turn one string into the other. */
export function editDistance(from: string, to: string): number {
  let distances = Array.from({ length: to.length + 1 }, (_, length) => length);
  for (const [index, character] of [...from].entries()) {
    const next = [index + 1];
    for (let at = 0; at < to.length; at++) {
      const replaced = (distances[at] ?? 0) + (character === to[at] ? 0 : 1);
      next.push(Math.min(replaced, (distances[at + 1] ?? 0) + 1, (next[at] ?? 0) + 1));
    }
    distances = next;
  }
  return distances[to.length] ?? 0;
}

const SEPARATORS = /[._-]/g;

/**
 * Whether two different names look like the same one with a typo. Names that differ in a
 * number or in a short word do not: `orders-1` and `orders-2`, or `orders-eu` and `orders-us`.
 */
export function isTypo(name: string, other: string): boolean {
  if (name === other || Math.abs(name.length - other.length) > 3) return false;
  const [one, two] = [name.toLowerCase(), other.toLowerCase()];
  if (one.replace(SEPARATORS, '') === two.replace(SEPARATORS, '')) return true;
  const [words, others] = [one.split(SEPARATORS), two.split(SEPARATORS)];
  const differing = words.flatMap((word, at) => (word === others[at] ? [] : at));
  if (words.length !== others.length || differing.length !== 1) return false;
  const [word = '', meant = ''] = [words, others].map((all) => all[differing[0] ?? 0]);
  const length = Math.max(word.length, meant.length);
  if (length < 4 || length > 40 || word.replace(/\D/g, '') !== meant.replace(/\D/g, ''))
    return false;
  // Two transposed letters count as two edits.
  const hasSameLetters = [...word].sort().join() === [...meant].sort().join();
  return editDistance(word, meant) <= (hasSameLetters || length >= 10 ? 2 : 1);
}
