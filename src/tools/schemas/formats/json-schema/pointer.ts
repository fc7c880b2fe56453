/** Follows the JSON pointer (RFC 6901) in the fragment of a `$ref`, such as `/definitions/A`. */
import { unescape as decodePercents } from 'node:querystring';
import { isObject, type Json } from '../json';

const ARRAY_INDEX = /^\d+$/;

export interface Pointer {
  /** What comes before the first slash. It is empty if the pointer starts at the root. */
  readonly anchor: string;
  /** The keys or indexes. They still have the escapes `~0` and `~1`. */
  readonly steps: readonly string[];
}

/** Parses a fragment as the specification says. */
export function parsePointer(fragment: string): Pointer {
  const [anchor = '', ...steps] = decodePercents(fragment).split('/');
  return { anchor, steps };
}

/** Parses a fragment like Confluent's registry, which decodes each step, with `+` as a space. */
export function parseJavaPointer(fragment: string): Pointer {
  const encodedSteps = fragment.replaceAll('+', ' ').split('/');
  const [anchor = '', ...steps] = encodedSteps.map((step) => decodePercents(step));
  return { anchor, steps };
}

/** Returns the value that the steps lead to from `start`, or undefined if there is none. */
export function followSteps(start: Json, steps: readonly string[]): Json | undefined {
  const target = steps.reduce(getChild, start);
  if (target !== undefined || steps[0] !== '$defs') return target;
  // Confluent's registry also looks for `$defs` under `definitions`.
  return followSteps(start, ['definitions', ...steps.slice(1)]);
}

function getChild(parent: Json | undefined, step: string): Json | undefined {
  if (Array.isArray(parent)) return ARRAY_INDEX.test(step) ? parent[Number(step)] : undefined;
  if (!isObject(parent)) return undefined;
  const unescapedKey = step.replaceAll('~1', '/').replaceAll('~0', '~');
  return parent.get(unescapedKey);
}
