/**
 * `ssl.principal.mapping.rules`: turns the name in a client's certificate into a user name. The
 * expressions are in RE2 syntax, which matches in linear time: clients choose the names.
 */
import type { RE2JS } from 're2js';
import { OperatorError } from '../../base/operator-error';
import { errorMessage } from '../../base/system-error';

/** Kafka's syntax: `DEFAULT` or `RULE:expression/replacement/`, then `L` or `U` if needed. */
const RULE = String.raw`(DEFAULT)|RULE:((?:\\.|[^\\/])*)/((?:\\.|[^\\/])*)/([LU]?)`;

/** Matching time grows with the length. Real names are less than a tenth of this. */
const MAX_NAME_LENGTH = 4096;

interface Rule {
  /** Undefined for `DEFAULT`, which keeps the name. */
  readonly pattern: RE2JS | undefined;
  readonly replacement: string;
  readonly letterCase: string;
}

/** Returns undefined for a name that no rule matches. */
export type PrincipalMapper = (distinguishedName: string) => string | undefined;

/** Throws OperatorError if a rule is invalid. */
export function principalMapper(text: string): PrincipalMapper {
  const separated = new RegExp(String.raw`\s*((?:${RULE}).*?|.*?)\s*(?:,\s*|$)`, 'g');
  const rules = [...text.trim().matchAll(separated)].flatMap(([, rule = '']) => parseRule(rule));
  const hasPattern = rules[0]?.pattern !== undefined;
  return (name) => {
    if (hasPattern && name.length > MAX_NAME_LENGTH) return undefined;
    for (const rule of rules) {
      const mapped = apply(rule, name);
      if (mapped !== undefined) return mapped;
    }
    return undefined;
  };
}

function parseRule(text: string): readonly Rule[] {
  if (text === '') return [];
  const match = new RegExp(`^(?:${RULE})$`).exec(text);
  const [, isDefault, expression, replacement = '', letterCase = ''] = match ?? [];
  if (isDefault !== undefined) return [{ pattern: undefined, replacement, letterCase }];
  if (expression === undefined)
    throw invalid(text, 'write DEFAULT or RULE:expression/replacement/');
  // As literal text, a reference to a named group would make all clients the same user.
  if (/(?<!\\)\$\{/.test(replacement)) throw invalid(text, 'refer to a group by its number, as $1');
  const { RE2JS }: typeof import('re2js') = require('re2js');
  try {
    return [{ pattern: RE2JS.compile(expression), replacement, letterCase }];
  } catch (error) {
    throw invalid(text, errorMessage(error));
  }
}

const invalid = (rule: string, reason: string): OperatorError =>
  new OperatorError(`ssl.principal.mapping.rules contains '${rule}', which is invalid: ${reason}.`);

function apply({ pattern, replacement, letterCase }: Rule, name: string): string | undefined {
  if (pattern === undefined) return name;
  if (!pattern.matches(name)) return undefined;
  const matcher = pattern.matcher(name);
  let mapped = '';
  let end = 0;
  // As in Kafka, the expression must match the whole name, but can match again at its end.
  while (matcher.find()) {
    const groups = Array.from({ length: pattern.groupCount() + 1 }, (_, n) => matcher.group(n));
    mapped += name.slice(end, matcher.start()) + expand(replacement, groups);
    end = matcher.end();
  }
  mapped += name.slice(end);
  if (letterCase === 'L') return mapped.toLowerCase();
  return letterCase === 'U' ? mapped.toUpperCase() : mapped;
}

/**
 * `$1` is the first group. `$12` is group 1 followed by a literal 2 if there are fewer than 12
 * groups. References to groups that do not exist are literal.
 */
function expand(replacement: string, groups: readonly (string | null)[]): string {
  return replacement.replace(/\\(.)|\$(\d+)/g, (text, escaped?: string, digits = '') => {
    if (escaped !== undefined) return escaped;
    for (let length = digits.length; length > 0; length--) {
      const group = groups[Number(digits.slice(0, length))];
      if (group !== undefined) return (group ?? '') + digits.slice(length);
    }
    return text;
  });
}
