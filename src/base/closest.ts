/** Finds the name that a person meant who made a typing error. */

/** The candidate that is spelled most like `name`, ignoring case. */
export function closest(name: string, candidates: readonly string[]): string {
  const typed = name.toLowerCase();
  const distances = candidates.map((candidate) => {
    const one = candidate.toLowerCase();
    // A missing end counts as less than two mistakes, and a short one as less than a long one.
    return one.startsWith(typed) ? 2 - (2 * typed.length) / one.length : editDistance(typed, one);
  });
  return candidates[distances.indexOf(Math.min(...distances))] ?? '';
}

/** How many characters must be added, removed or replaced to turn one text into the other. */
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
