import { readdirSync } from 'node:fs';
import { join, sep } from 'node:path';
import { ROOT } from './root';

/**
 * Returns a predicate for paths relative to `src/`, with forward slashes. A string matches as a
 * prefix. Throws if a pattern or one of its alternatives matches no source file, so that a move
 * cannot silently disable a test.
 */
export function sourceMatcher(...patterns: (string | RegExp)[]): (path: string) => boolean {
  const matches = (pattern: string | RegExp, path: string) =>
    typeof pattern === 'string' ? path.startsWith(pattern) : pattern.test(path);
  const files = readdirSync(join(ROOT, 'src'), { recursive: true, encoding: 'utf8' })
    .filter((path) => /\.m?ts$/.test(path))
    .map((path) => path.replaceAll(sep, '/'));
  const alternatives = patterns.flatMap<string | RegExp>((pattern) =>
    typeof pattern === 'string'
      ? pattern
      : alternativesOf(pattern.source).map((one) => RegExp(one)),
  );
  const unmatched = alternatives.filter((pattern) => !files.some((path) => matches(pattern, path)));
  if (unmatched.length > 0) throw new Error(`No file in src/ matches ${unmatched.join(', ')}.`);
  return (path) => patterns.some((pattern) => matches(pattern, path));
}

/** Turns `a/(b|c)|d` into `a/b`, `a/c` and `d`. It does not expand groups that begin with `(?`. */
export function alternativesOf(pattern: string): string[] {
  const group = /\((?!\?)([^()]*\|[^()]*)\)/.exec(pattern);
  // Split only at the top level: inside a group, the next parenthesis is a closing one.
  if (group === null) return pattern.split(/\|(?![^(]*\))/);
  const choices = (group[1] ?? '').split('|');
  const all = choices.flatMap((choice) => alternativesOf(pattern.replace(group[0], () => choice)));
  return [...new Set(all)];
}
