/** Counts things in a message, as in `1 member` and `2 members`. The plural must be regular. */
export function pluralize(count: number, noun: string): string {
  return count === 1 ? `1 ${noun}` : `${count} ${noun}s`;
}
