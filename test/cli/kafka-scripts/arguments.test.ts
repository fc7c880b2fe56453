import {
  Arguments,
  defineFlag,
  defineOptionalValue,
  defineValue,
  type Syntax,
} from '../../../src/cli/kafka-scripts/arguments';

const JOPT: Syntax = {
  options: {
    topic: defineValue(''),
    'topic-id': defineValue(''),
    server: defineValue('', 'broker-list', 'b'),
    codec: defineOptionalValue(''),
    list: defineFlag(''),
  },
  unsupported: ['force'],
};
const ARGPARSE: Syntax = { ...JOPT, isArgparse: true };
const parse = (line: string, syntax = JOPT) => new Arguments(line.split(' '), syntax);

test.each(['--server a=1', '--server=a=1', '-server a=1', '-b a=1', '--broker-list=a=1'])(
  '%s sets the option',
  (line) => expect(parse(line).get('server')).toBe('a=1'),
);

test('a required value can look like an option, but an optional one cannot', () => {
  expect(parse('--topic --list').get('topic')).toBe('--list');
  const args = parse('--codec --list');
  expect([args.has('codec'), args.get('codec'), args.has('list')]).toEqual([true, undefined, true]);
  expect(parse('--codec lz4').get('codec')).toBe('lz4');
});

test('positionals, negative numbers and all arguments after -- are kept', () => {
  expect(parse('a --list -1 -- --topic').positionals).toEqual(['a', '-1', '--topic']);
});

test('only argparse accepts a prefix of an option, and the last of several values', () => {
  expect(parse('--ser a --topic b --topic c', ARGPARSE).get('topic')).toBe('c');
  expect(() => parse('--top a', ARGPARSE)).toThrow('--top can mean --topic or --topic-id');
  expect(() => parse('--ser a')).toThrow('ser is not a recognized option');
  expect(() => parse('--topic b --topic c').get('topic')).toThrow('only once');
});

test.each([
  ['--force', 'ottla does not support the option --force'],
  ['--constructor', 'constructor is not a recognized option'],
  ['--topic', '--topic needs a value'],
])('%s is rejected by name', (line, message) => expect(() => parse(line)).toThrow(message));
