/** Splits shell text into words and operators, and replaces the variables in words. */

/** Stands for text that only a running shell knows, such as the output of a command. */
export const UNKNOWN = '\0';

/** The values of a variable. Only an array has several. Undefined if it is not set. */
export type Lookup = (name: string) => readonly string[] | undefined;

const SINGLE = /'[^']*'/.source;
/** `$(…)` or `${…}` with one more level of nesting, or backticks. */
const DOLLAR = /\$\((?:[^()]|\([^()]*\))*\)|\$\{(?:[^{}]|\{[^{}]*\})*\}|`[^`]*`/.source;
const DOUBLE = `"(?:\\\\[^]|${DOLLAR}|\\$(?![({])|[^"\\\\$\`])*"`;
const WORD = `(?:${SINGLE}|${DOUBLE}|${DOLLAR}|\\\\[^]|[^\\s'"\\\\;&|()<>])+`;
const OPERATOR = /\d*(?:<<<|<<-?|[<>]&|&?>>?|<)|&&|\|\||;;|[;&|()\n]/.source;
const TOKEN = new RegExp(`(?:[^\\S\\n]|\\\\\\n)+|#.*|(${OPERATOR}|${WORD})`, 'y');
const PART = new RegExp(
  `${SINGLE}|${DOUBLE}|${DOLLAR}|\\$(?:[A-Za-z_]\\w*|[\\d@*#?!$])|\\\\[^]|[^]`,
  'g',
);
const QUOTED_PART = new RegExp(`${DOLLAR}|\\$(?:[A-Za-z_]\\w*|[\\d@*#?!$])|\\\\["\\\\$\`\\n]`, 'g');
/** Separates the words that one word becomes. */
const BREAK = '\u0001';

/** Splits a `command` as Docker Compose does. It knows quotes, but no variables and operators. */
export function splitWords(text: string): string[] {
  const words = text.replaceAll('\\\n', '').match(/(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s'"\\])+/gs);
  return (words ?? []).map((word) =>
    word.replace(
      /'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)/gs,
      (_all, single, double, escaped) => single ?? double?.replace(/\\(.)/gs, '$1') ?? escaped,
    ),
  );
}

/**
 * Words keep their quotes. Comments, redirections and here-documents are left out. Undefined if
 * a quote does not end.
 */
export function tokensOf(script: string): string[] | undefined {
  const tokens: string[] = [];
  let redirection = '';
  let endOfDocument: string | undefined;
  for (let at = 0; at < script.length; ) {
    TOKEN.lastIndex = at;
    const [all, token] = TOKEN.exec(script) ?? [];
    if (all === undefined) return undefined;
    at += all.length;
    if (token === undefined) continue;
    if (/^(\d*[<>]|&>)/.test(token)) redirection = token;
    else if (redirection === '' || token === '(') tokens.push(token);
    else if (/^<<-?$/.test(redirection)) endOfDocument = token.replace(/['"\\]/g, '');
    if (token !== redirection) redirection = '';
    if (token !== '\n' || endOfDocument === undefined) continue;
    const lines = script.slice(at).split('\n');
    const count = lines.findIndex((line) => line.trim() === endOfDocument) + 1 || lines.length;
    at += lines.slice(0, count).join('\n').length;
    endOfDocument = undefined;
  }
  return tokens;
}

/** The words that a shell makes of one word. The value of an assignment is not split. */
export function expandWord(word: string, lookup: Lookup, isSplit = true): string[] {
  const text = word.replace(PART, (part) => {
    if (part.length === 1) return part;
    if (part.startsWith("'")) return part.slice(1, -1);
    if (part.startsWith('\\')) return part === '\\\n' ? '' : part.slice(1);
    if (part.startsWith('"')) return expandQuoted(part.slice(1, -1), lookup);
    const value = referredTo(part, lookup);
    return isSplit ? value.replace(/\s+/g, BREAK) : value;
  });
  if (!isSplit) return [text.replaceAll(BREAK, ' ')];
  return text === '' && /['"]/.test(word) ? [''] : text.split(BREAK).filter(Boolean);
}

const expandQuoted = (text: string, lookup: Lookup): string =>
  text.replace(QUOTED_PART, (part) =>
    part.startsWith('\\') ? part.slice(1).replace('\n', '') : referredTo(part, lookup),
  );

/** Knows `$a`, `${a[@]}`, `${a[1]}`, `${a:-default}`, `${a%%:*}`, `${a#*:}` and `${a//,/ }`. */
function referredTo(reference: string, lookup: Lookup): string {
  const [, name, index = '0', rest = ''] =
    /^\$\{?(\w+|[@*])(?:\[([@*]|\d+)\])?(.*?)\}?$/s.exec(reference) ?? [];
  if (name === undefined) return UNKNOWN;
  const values = lookup(name);
  const isList = /[@*]/.test(name + index);
  const value = isList ? values?.join(BREAK) : values?.[Number(index)];
  const [, colon, fallback] = /^(:?)[-=](.*)$/s.exec(rest) ?? [];
  if (fallback !== undefined) {
    const isSet = colon ? Boolean(value) : value !== undefined;
    return isSet ? (value ?? '') : expandWord(fallback, lookup, false).join('');
  }
  // The image may define a variable that the file does not.
  if (value === undefined) return UNKNOWN;
  if (rest === '' || /^:?\?/.test(rest)) return value;
  return value.includes(UNKNOWN) ? UNKNOWN : edited(value, rest);
}

function edited(value: string, operation: string): string {
  const [, from, to = ''] = /^\/\/([,;:])\/([ \w]?)$/.exec(operation) ?? [];
  if (from !== undefined) return value.replaceAll(from, to);
  const [, kind, separator] = /^(%%?|##?)\*?([:,;=|])\*?$/.exec(operation) ?? [];
  if (kind === undefined || separator === undefined || !operation.includes('*')) return UNKNOWN;
  const at =
    kind === '%%' || kind === '#' ? value.indexOf(separator) : value.lastIndexOf(separator);
  if (at < 0) return value;
  return kind.startsWith('%') ? value.slice(0, at) : value.slice(at + 1);
}
