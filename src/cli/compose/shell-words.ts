/**
 * Splits and expands the words in the commands of a compose file, without running a shell. It
 * supports the expansions that scripts commonly use for lists of topics. Others yield UNKNOWN.
 */
import type { ParameterExpansionPart, ParameterOperation, Word, WordPart } from 'unbash' with {
  'resolution-mode': 'import',
};

/** Stands for text that only a running shell knows, such as the output of a command. */
export const UNKNOWN = '\0';

/** Returns the values of a variable, or undefined if it is not set. Only an array has several. */
export type Lookup = (name: string) => readonly string[] | undefined;

/** Marks the places at which an expanded word splits into fields (separate arguments). */
const FIELD_BREAK = '\u0001';
/** Matches a run of quoted strings, escaped characters and anything else but white space. */
const WORD = /(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s'"\\])+/gs;
/** Captures the text in single quotes, the text in double quotes, or an escaped character. */
const QUOTED_TEXT = /'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)/gs;
const ESCAPED_CHARACTER = /\\(.)/gs;
/** Matches the array indexes that need no arithmetic. */
const LITERAL_INDEX = /^([@*]|\d+)$/;
/** Matches the operators that supply a default: `-`, `:-`, `=` and `:=`. Here, none assigns it. */
const DEFAULT_OPERATOR = /[-=]/;
/** Matches a glob for all text up to a separator, such as `*:`. */
const PREFIX_GLOB = /^\*[:,;=|]$/;
/** Matches a glob for all text from a separator on, such as `:*`. */
const SUFFIX_GLOB = /^[:,;=|]\*$/;

/** Splits a `command` as Docker Compose does. It handles quotes, but not variables or operators. */
export function splitWords(command: string): string[] {
  const joinedLines = command.replaceAll('\\\n', '');
  const words = joinedLines.match(WORD) ?? [];
  return words.map(removeQuotes);
}

/** Expands an argument of a command. Unquoted variables split into fields at white space. */
export function expandToFields({ parts, value }: Word, lookup: Lookup): string[] {
  const text = parts?.map((part) => expandAndMarkFields(part, lookup)).join('') ?? value;
  const hasQuotes = parts?.some(({ type }) => type.endsWith('Quoted'));
  // `""` is an argument. Unlike in a shell, the empty items of a quoted array are dropped.
  if (text === '' && hasQuotes) return [''];
  return text.split(FIELD_BREAK).filter((field) => field !== '');
}

/** Expands a word without splitting it, as a shell does with the value of an assignment. */
export function expandToString({ parts, value }: Word, lookup: Lookup): string {
  const text = parts?.map((part) => expandPart(part, lookup)).join('') ?? value;
  return text.replaceAll(FIELD_BREAK, ' ');
}

function removeQuotes(word: string): string {
  return word.replace(QUOTED_TEXT, (_match, singleQuoted, doubleQuoted, escapedCharacter) => {
    if (doubleQuoted !== undefined) return doubleQuoted.replace(ESCAPED_CHARACTER, '$1');
    return singleQuoted ?? escapedCharacter;
  });
}

function expandAndMarkFields(part: WordPart, lookup: Lookup): string {
  const text = expandPart(part, lookup);
  const isVariable = part.type === 'SimpleExpansion' || part.type === 'ParameterExpansion';
  return isVariable ? text.replace(/\s+/g, FIELD_BREAK) : text;
}

function expandPart(part: WordPart, lookup: Lookup): string {
  if ('value' in part) return part.value;
  switch (part.type) {
    case 'DoubleQuoted':
    case 'LocaleString':
      return part.parts.map((child) => expandPart(child, lookup)).join('');
    case 'BraceExpansion':
    case 'ExtendedGlob':
      return part.text.includes('$') ? UNKNOWN : part.text;
    case 'SimpleExpansion':
      return expandParameter({ parameter: part.text.slice('$'.length) }, lookup);
    case 'ParameterExpansion':
      return part.prefix === undefined ? expandParameter(part, lookup) : UNKNOWN;
    default:
      return UNKNOWN;
  }
}

/** Supports `$a`, `${a[@]}`, `${a[1]}`, `${a:-default}`, `${a%%:*}`, `${a#*:}` and `${a//,/ }`. */
function expandParameter(
  part: Pick<ParameterExpansionPart, 'parameter'> & Partial<ParameterExpansionPart>,
  lookup: Lookup,
): string {
  const { parameter, operation } = part;
  const index = part.index?.text ?? '0';
  if (!LITERAL_INDEX.test(index)) return UNKNOWN;

  const values = lookup(parameter);
  const isWholeArray = [parameter, index].some((text) => text === '@' || text === '*');
  const value = isWholeArray ? values?.join(FIELD_BREAK) : values?.[Number(index)];
  if (operation?.type === 'Default' && DEFAULT_OPERATOR.test(operation.operator)) {
    const needsDefault =
      value === undefined || (value === '' && operation.operator.startsWith(':'));
    return needsDefault ? expandToString(operation.operand, lookup) : value;
  }

  // The image may define a variable that the file does not.
  if (value === undefined) return UNKNOWN;
  // `${a:?message}` only checks the variable, and does not change its value.
  if (operation === undefined || operation.operator.endsWith('?')) return value;
  const items = value.split(FIELD_BREAK);
  return items.map((item) => applyOperation(item, operation)).join(FIELD_BREAK);
}

function applyOperation(value: string, operation: ParameterOperation): string {
  if (value.includes(UNKNOWN)) return UNKNOWN;
  if (operation.type === 'Replace' && operation.operator === '//') {
    return replaceSeparator(value, operation.pattern.text, operation.replacement.text);
  }
  if (operation.type === 'Remove') {
    return cutAtSeparator(value, operation.operator, operation.operand.text);
  }
  return UNKNOWN;
}

function replaceSeparator(value: string, pattern: string, replacement: string): string {
  const isSeparator = [',', ';', ':'].includes(pattern);
  const isPlainCharacterOrEmpty = /^[ \w]?$/.test(replacement);
  return isSeparator && isPlainCharacterOrEmpty ? value.replaceAll(pattern, replacement) : UNKNOWN;
}

/** `%` removes the shortest suffix and `#` the shortest prefix. Doubled, they are greedy. */
function cutAtSeparator(value: string, operator: string, glob: string): string {
  const removesSuffix = operator.startsWith('%');
  const supportedGlob = removesSuffix ? SUFFIX_GLOB : PREFIX_GLOB;
  if (!supportedGlob.test(glob)) return UNKNOWN;

  const separator = glob.replace('*', '');
  const cutsAtFirst = operator === '%%' || operator === '#';
  const position = cutsAtFirst ? value.indexOf(separator) : value.lastIndexOf(separator);
  if (position < 0) return value;
  return removesSuffix ? value.slice(0, position) : value.slice(position + 1);
}
