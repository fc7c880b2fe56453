/** A string that an ordinary `pattern` matches. It ignores lookarounds and backreferences. */
import type { SampleLimits } from '../sample';
import { type Part, parsePattern } from './pattern-syntax';

/** The printable characters of ASCII, with letters and digits first. */
const CODES = [97, 65, 49, ...Array.from({ length: 95 }, (_, index) => 32 + index)];

/** `repeats` says how often to repeat a part, as far as its quantifier allows that. */
export function sampleMatch(pattern: string, repeats: number, limits: SampleLimits): string {
  const textOf = (part: Part): string => {
    if (typeof part === 'number') return String.fromCodePoint(part);
    switch (part.kind) {
      case 'class':
        return String.fromCodePoint(CODES.find(part.test) ?? 97);
      case 'sequence':
        return part.parts.map(textOf).join('');
      case 'choice':
        return part.parts.slice(0, 1).map(textOf).join('');
      case 'group':
      case 'atomic':
        return textOf(part.body);
      case 'repeat': {
        const [text, count] = [textOf(part.body), Math.min(Math.max(repeats, part.min), part.max)];
        limits.count(text.length * (count - 1));
        return text.repeat(count);
      }
      default:
        return '';
    }
  };
  return textOf(parsePattern(pattern).root);
}
