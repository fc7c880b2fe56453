/** The named character classes of `java.util.regex.Pattern`, such as `\d` and `\p{Alpha}`. */

export type CharacterTest = (codePoint: number) => boolean;

/** Each row has a name, and the contents of the same class in JavaScript. */
const table = (rows: string) =>
  new Map(
    rows
      .trim()
      .split(/\s+/)
      .map((row) => [row.slice(0, row.indexOf('=')), row.slice(row.indexOf('=') + 1)]),
  );

const ESCAPES = table(String.raw`
  d=0-9 w=\w s=\t-\r\x20 h=\t\u180e\p{Zs} v=\n-\r\x85\u2028\u2029`);

const PROPERTIES = table(String.raw`
  ASCII=\0-\x7f L1=\0-\xff all=\p{Any} LC=\p{LC} LD=\p{L}\p{Nd} Alpha=a-zA-Z Alnum=a-zA-Z0-9
  Lower=a-z Upper=A-Z Digit=0-9 XDigit=0-9a-fA-F Blank=\t\x20 Space=\t-\r\x20 Cntrl=\0-\x1f\x7f
  Graph=!-~ Print=\x20-~ Punct=!-/:-@\[-\x60{-~ javaLowerCase=\p{Lower} javaUpperCase=\p{Upper}
  javaTitleCase=\p{Lt} javaAlphabetic=\p{Alpha} javaIdeographic=\p{Ideo} javaDigit=\p{Nd}
  javaDefined=\P{Cn} javaLetter=\p{L} javaLetterOrDigit=\p{L}\p{Nd} javaSpaceChar=\p{Z}
  javaMirrored=\p{Bidi_M} javaISOControl=\p{Cc} javaIdentifierIgnorable=\p{Cf}
  javaWhitespace=\t-\r\x1c-\x20\u1680\u2000-\u2006\u2008-\u200a\u2028\u2029\u205f\u3000
  javaJavaIdentifierStart=\p{L}\p{Nl}\p{Sc}\p{Pc} javaJavaIdentifierPart=\p{IDC}\p{Sc}\p{Cf}
  javaUnicodeIdentifierStart=\p{IDS} javaUnicodeIdentifierPart=\p{IDC}\p{Cf}`);

/** These names follow `Is`, in upper or lower case. */
const UNICODE_PROPERTIES = table(String.raw`
  ALPHABETIC=\p{Alpha} ALPHA=\p{Alpha} ALNUM=\p{Alpha}\p{Nd} LETTER=\p{L} DIGIT=\p{Nd}
  LOWERCASE=\p{Lower} LOWER=\p{Lower} UPPERCASE=\p{Upper} UPPER=\p{Upper} TITLECASE=\p{Lt}
  WHITESPACE=\p{space} WHITE_SPACE=\p{space} SPACE=\p{space} BLANK=\t\p{Zs} ASSIGNED=\P{Cn}
  PUNCTUATION=\p{P} PUNCT=\p{P} CONTROL=\p{Cc} CNTRL=\p{Cc} IDEOGRAPHIC=\p{Ideo}
  HEXDIGIT=\p{Hex}\p{Nd} HEX_DIGIT=\p{Hex}\p{Nd} XDIGIT=\p{Hex}\p{Nd} JOINCONTROL=\p{Join_C}
  JOIN_CONTROL=\p{Join_C} NONCHARACTERCODEPOINT=\p{NChar} NONCHARACTER_CODE_POINT=\p{NChar}
  WORD=\p{Alpha}\p{M}\p{Nd}\p{Pc}\p{Join_C} GRAPH=\p{L}\p{M}\p{N}\p{P}\p{S}\p{Cf}\p{Co}
  PRINT=\p{L}\p{M}\p{N}\p{P}\p{S}\p{Cf}\p{Co}\p{Zs} EMOJI=\p{Emoji} EMOJI_PRESENTATION=\p{EPres}
  EMOJI_MODIFIER=\p{EMod} EMOJI_MODIFIER_BASE=\p{EBase} EMOJI_COMPONENT=\p{EComp}
  EXTENDED_PICTOGRAPHIC=\p{ExtPict}`);

/** What the flag `U` turns these escapes into. */
const UNICODE_ESCAPES = table('d=DIGIT w=WORD s=SPACE');

const tests = new Map<string, CharacterTest>();

/** `contents` come from the tables, or name one property. Undefined for an unknown property. */
function testOf(contents: string | undefined): CharacterTest | undefined {
  if (contents === undefined) return undefined;
  if (tests.has(contents)) return tests.get(contents);
  try {
    const expression = new RegExp(`[${contents}]`, 'u');
    tests.set(contents, (codePoint) => expression.test(String.fromCodePoint(codePoint)));
  } catch (error) {
    if ((error as Error).name !== 'SyntaxError') throw error;
  }
  return tests.get(contents);
}

const property = (name: string) =>
  testOf(PROPERTIES.get(name) ?? (/^[CLMNPSZ][a-z]?$/.test(name) ? `\\p{${name}}` : undefined));

const unicodeProperty = (name: string) => testOf(UNICODE_PROPERTIES.get(name.toUpperCase()));

function script(name: string) {
  if (!/^\w{1,40}$/.test(name)) return undefined;
  const capitalized = name.toLowerCase().replace(/(^|_)./g, (start) => start.toUpperCase());
  return testOf(`\\p{Script=${capitalized}}`);
}

/** For the lower-case letter of an escape such as `\d`. */
export function escapedClass(letter: string, isUnicode: boolean): CharacterTest | undefined {
  const name = isUnicode ? UNICODE_ESCAPES.get(letter) : undefined;
  return name === undefined ? testOf(ESCAPES.get(letter)) : unicodeProperty(name);
}

/** For the name in `\p{…}`. Undefined if Java does not know it, or if it names a Unicode block. */
export function namedClass(name: string, isUnicode: boolean): CharacterTest | undefined {
  const [prefix = ''] = /^(?:sc|script|gc|general_category)=/i.exec(name) ?? [];
  if (prefix !== '') return (/^s/i.test(prefix) ? script : property)(name.slice(prefix.length));
  if (isUnicode && PROPERTIES.has(name)) return unicodeProperty(name) ?? property(name);
  if (!name.startsWith('Is')) return property(name);
  const rest = name.slice(2);
  return unicodeProperty(rest) ?? property(rest) ?? script(rest);
}
