/** Regular expressions that crash or stall V8, and JSON Schemas that make it run them. */

const nested = (open: string, close: string, depth: number) =>
  `${open.repeat(depth)}a${close.repeat(depth)}`;

export const HOSTILE_PATTERNS = {
  // V8's compiler aborts the process for the first one, and would need years for the second.
  'nested lookaheads': nested('(?=', ')', 100_000),
  'empty alternatives': `(?=a)${'(?:|)'.repeat(60)}abcd`,
  'nested lookbehinds': nested('(?<=', ')', 190),
  'nested groups': nested('(', ')', 40_000),
  'nested loops': `(?=a)${nested('(?:', ')*', 190)}b`,
  'nested counts': `(?=a)${nested('(?:', '){1000}', 190)}`,
  'nested lookaheads in loops': `${nested('(?:(?=', ').)*', 90)}b`,
  'a huge count of nothing': '(?:){2147483647}b',
  'many counts': '(?:a?){1000}'.repeat(1000),
  'many alternatives': `(?=a)(?:${'a|'.repeat(45_000)}b)*c`,
  'many groups': `${'(a?)'.repeat(20_000)}\\1b`,
  'many Unicode classes': '[\\p{L}\\P{N}]?'.repeat(7000),
  backtracking: '^(?=a)(a+)+$',
  'backtracking with backreferences': '^(a*)*(a*)*(a*)*\\1\\2\\3$',
  'a long literal': 'a'.repeat(900_000),
};

/** Makes most of the patterns backtrack. */
export const HOSTILE_STRING = `${'a'.repeat(1000)}!`;

/** Comparing `second` with `first` runs the pattern on the name of a property. */
export const schemasWithPattern = (pattern: string) => ({
  first: JSON.stringify({ type: 'object', patternProperties: { [pattern]: {} } }),
  second: JSON.stringify({ type: 'object', properties: { [HOSTILE_STRING]: {} } }),
});
