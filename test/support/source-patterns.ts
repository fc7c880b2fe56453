import { readdirSync } from 'node:fs';
import { join, sep } from 'node:path';
import { ROOT } from './root';

/**
 * Returns a predicate for paths relative to `src/`, with forward slashes. A string matches as a
 * prefix. Throws if a pattern matches no source file, so that a move cannot silently disable a
 * test. Pass alternatives as separate patterns, so that each one is checked.
 */
export function sourceMatcher(...patterns: (string | RegExp)[]): (path: string) => boolean {
  const matches = (pattern: string | RegExp, path: string) =>
    typeof pattern === 'string' ? path.startsWith(pattern) : pattern.test(path);
  const files = readdirSync(join(ROOT, 'src'), { recursive: true, encoding: 'utf8' })
    .filter((path) => /\.m?ts$/.test(path))
    .map((path) => path.replaceAll(sep, '/'));
  const unmatched = patterns.filter((pattern) => !files.some((path) => matches(pattern, path)));
  if (unmatched.length > 0) throw new Error(`No file in src/ matches ${unmatched.join(', ')}.`);
  return (path) => patterns.some((pattern) => matches(pattern, path));
}
