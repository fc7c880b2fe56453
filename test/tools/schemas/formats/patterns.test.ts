/** The verdicts are those of `java.util.regex.Pattern` in JDK 25. */
import { parseJsonSchema } from '../../../../src/tools/schemas/formats/json-schema';
import { Pattern } from '../../../../src/tools/schemas/formats/json-schema/pattern';

const words = (text: string) => text.trim().split(/\s+/);
const register = (schema: object) =>
  parseJsonSchema({ type: 'JSON', text: JSON.stringify(schema), references: [] }).identify(
    'stored',
  );

test.each(
  words(String.raw`
    ^\$\{.*}{$ a{,2} {{a}} a{2,1} a{2147483648} ^[^[\]]+$ [] [^] [z-a] [a-\d] [\b] [\1] [&&] a** (a a)
    \e\y \0 \x4 \u{41} \x{110000} \p{Letter} \p{Latin} \p{IsBasicLatin} \p{Script_Extensions=Latn}
    (?P<n>a) (?<a_b>a) (?<n>a)(?<n>b) \k<n> (?#note) (?<=(ab)*) (a)(?<=\1)`),
)('%s is rejected, as in Java', (pattern) => {
  expect(() => register({ pattern })).toThrow("#/pattern must be a regular expression in Java's");
  expect(() => register({ patternProperties: { [pattern]: {} } })).toThrow('regular expressions');
});

test.each([
  [String.raw`^\$\{.*}]$`, '${' + 'a}]', '$a}]'],
  [String.raw`^[\w-.]+\_$`, 'a-b._', 'a,_'],
  ['^[]a]$', ']', 'b'],
  ['^[a-z&&[^aeiou]]$', 'b', 'a'],
  ['^[^a[bc]]$', 'd', 'c'],
  [String.raw`^\p{Alpha}\p{IsGreek}\P{Lu}\h$`, 'aβé ', 'éβé '],
  [String.raw`^\Q.*\E\x{1F600}.\ud83d\ude00\0101$`, '.*😀😀😀A', 'ab😀😀😀A'],
  ['^a(?i:b[^c])d$', 'aBxd', 'aBCd'],
  ['(?iu)^é$', 'É', 'e'],
  ['(?x) ^a b # note', 'ab', 'a b'],
  ['^a$', 'a\n', 'a\nb'],
  ['(?m)^b$', 'a\nb\nc', 'ab'],
  [String.raw`\Aa\b.\z`, 'a-', 'ab'],
  ['^a++[ab]', 'aab', 'aa'],
  ['^(?>a|ab)c', 'ac', 'abc'],
  ['^(?>a+?)b', 'ab', 'aab'],
  ['^(?:ab){2,3}$', 'ababab', 'abababab'],
  ['^.{1,2000000000}$', 'abc', ''],
  ['^(?!.*--)(?=.*b).+(?<!-|xy)$', 'a-b', 'bxy'],
  [String.raw`^(?<q>['"])(a*)*\k<q>\1$`, '"aa""', `"aa'"`],
  ['^(a+)+$', 'aa', `${'a'.repeat(100)}!`],
])('%s is found in %j, but not in %j', (source, good, bad) => {
  const pattern = new Pattern(source);
  expect([pattern.isFoundIn(good), pattern.isFoundIn(bad)]).toEqual([true, false]);
});

test.each([
  ['over 100000 characters', 'a'.repeat(100_001)],
  ['over 200 levels', `${'(?='.repeat(201)}${')'.repeat(201)}`],
  ['over 200 levels', `${'['.repeat(201)}a${']'.repeat(201)}`],
])('a pattern with %s is rejected', (message, pattern) => {
  expect(() => register({ pattern })).toThrow(message);
});

test('the error for a pattern says where the problem is, and ends with the fix', () => {
  expect(() => register({ pattern: '^[[a]' })).toThrow(
    'but at the end of "^[[a]", a class is not closed. Inside one, write [ as \\[.',
  );
});

test('a search that would fill the memory ends with an error that names the pattern', () => {
  expect(() => new Pattern('(?:){2147483647}').isFoundIn('a')).toThrow(
    'The pattern (?:){2147483647} cannot be used: it needs too much work for 1 characters.',
  );
});
