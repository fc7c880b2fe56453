/** Expands the variables in the words of a shell script. */
import type { ParameterExpansionPart, ParameterOperation, Word, WordPart } from 'unbash' with {
  'resolution-mode': 'import',
};

/** Stands for text that only a running shell knows, such as the output of a command. */
export const UNKNOWN = '\0';

/** The values of a variable. Only an array has several. Undefined if it is not set. */
export type Lookup = (name: string) => readonly string[] | undefined;

/** Separates the fields that a word expands to. */
const BREAK = '\u0001';

/** Splits a `command` as Docker Compose does. It handles quotes, but not variables or operators. */
export function splitWords(text: string): string[] {
  const words = text.replaceAll('\\\n', '').match(/(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s'"\\])+/gs);
  return (words ?? []).map((word) =>
    word.replace(
      /'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)/gs,
      (_all, single, double, escaped) => single ?? double?.replace(/\\(.)/gs, '$1') ?? escaped,
    ),
  );
}

/** The fields that a word expands to. The value of an assignment is not split. */
export function expandWord({ parts, value }: Word, lookup: Lookup, isSplit = true): string[] {
  const text = parts?.map((part) => expandPart(part, lookup, isSplit)).join('') ?? value;
  if (!isSplit) return [text.replaceAll(BREAK, ' ')];
  const hasQuotes = parts?.some(({ type }) => type.endsWith('Quoted'));
  return text === '' && hasQuotes ? [''] : text.split(BREAK).filter(Boolean);
}

function expandPart(part: WordPart, lookup: Lookup, isSplit: boolean): string {
  if ('value' in part) return part.value;
  const split = (value: string) => (isSplit ? value.replace(/\s+/g, BREAK) : value);
  switch (part.type) {
    case 'DoubleQuoted':
    case 'LocaleString':
      return part.parts.map((inner) => expandPart(inner, lookup, false)).join('');
    case 'BraceExpansion':
    case 'ExtendedGlob':
      return part.text.includes('$') ? UNKNOWN : part.text;
    case 'SimpleExpansion':
      return split(expandParameter({ parameter: part.text.slice(1) }, lookup));
    case 'ParameterExpansion':
      return part.prefix === undefined ? split(expandParameter(part, lookup)) : UNKNOWN;
    default:
      return UNKNOWN;
  }
}

/** Supports `$a`, `${a[@]}`, `${a[1]}`, `${a:-default}`, `${a%%:*}`, `${a#*:}` and `${a//,/ }`. */
function expandParameter(part: Partial<ParameterExpansionPart>, lookup: Lookup): string {
  const { parameter = '', operation } = part;
  const index = part.index?.text ?? '0';
  if (!/^([@*]|\d+)$/.test(index)) return UNKNOWN;
  const values = lookup(parameter);
  const value = /[@*]/.test(parameter + index) ? values?.join(BREAK) : values?.[Number(index)];
  if (operation?.type === 'Default' && /[-=]/.test(operation.operator)) {
    const isSet = operation.operator.startsWith(':') ? Boolean(value) : value !== undefined;
    return isSet ? (value ?? '') : expandWord(operation.operand, lookup, false).join('');
  }
  // The image may define a variable that the file does not.
  if (value === undefined) return UNKNOWN;
  if (operation === undefined || operation.operator.endsWith('?')) return value;
  return value.includes(UNKNOWN) ? UNKNOWN : applyOperation(value, operation);
}

function applyOperation(value: string, operation: ParameterOperation): string {
  if (operation.type === 'Replace' && operation.operator === '//') {
    const [from, to] = [operation.pattern.text, operation.replacement.text];
    return /^[,;:]$/.test(from) && /^[ \w]?$/.test(to) ? value.replaceAll(from, to) : UNKNOWN;
  }
  if (operation.type !== 'Remove') return UNKNOWN;
  const { operator, operand } = operation;
  if (!/^(\*[:,;=|]|[:,;=|]\*)$/.test(operand.text)) return UNKNOWN;
  const separator = operand.text.replace('*', '');
  const isFirst = operator === '%%' || operator === '#';
  const at = isFirst ? value.indexOf(separator) : value.lastIndexOf(separator);
  if (at < 0) return value;
  return operator.startsWith('%') ? value.slice(0, at) : value.slice(at + 1);
}
