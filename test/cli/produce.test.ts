/** How `ottla produce` turns its input into messages. The producer is replaced by a list. */
import { Readable } from 'node:stream';
import type { AdminContext } from '../../src/cli/admin/command';
import { PRODUCE } from '../../src/cli/admin/produce';
import { USAGE } from '../../src/cli/shared/output';
import type { NewMessage } from '../../src/tools/admin/messages';
import { Producer } from '../../src/tools/admin/producer';

type Options = Omit<Parameters<typeof PRODUCE.run>[0], 'topic'>;
type Bytes = string | Buffer | null;

const JSON_INPUT = { input: 'json' } as const;
const NOT_UTF8 = Buffer.from([0xff, 0x00, 0xfe]);

afterEach(() => jest.restoreAllMocks());

/** Returns the messages that the command sends if standard input has these chunks. */
async function produce(options: Options, ...chunks: (string | Buffer)[]): Promise<NewMessage[]> {
  const sent: NewMessage[] = [];
  const producer = { written: [], send: async (messages: NewMessage[]) => sent.push(...messages) };
  jest.spyOn(Producer, 'open').mockResolvedValue(producer as unknown as Producer);
  const terminal: Pick<AdminContext, 'input' | 'print'> = {
    input: () => Readable.from(chunks.map((chunk) => Buffer.from(chunk))),
    print: async () => undefined,
  };
  await PRODUCE.run({ topic: 't', ...options }, terminal as AdminContext);
  return sent;
}

const toBuffer = (bytes: Bytes) => (bytes === null ? null : Buffer.from(bytes));

/** Describes an expected message. */
const message = (key: Bytes, value: Bytes, ...headers: [string, Bytes][]) => ({
  timestamp: expect.any(Number),
  key: toBuffer(key),
  value: toBuffer(value),
  headers: headers.map(([name, bytes]) => ({ key: name, value: toBuffer(bytes) })),
});

test.each([
  [':', 'k:v', 'k', 'v'],
  ['::', 'k::v', 'k', 'v'],
  [' => ', 'key => value', 'key', 'value'],
  ['\t', 'a key\ta value', 'a key', 'a value'],
  ['→', 'k→v', 'k', 'v'],
  [':', 'größe:süß', 'größe', 'süß'],
  ['.*', 'k.*v', 'k', 'v'],
  [':', 'k:v:w', 'k', 'v:w'],
  ['::', 'k::v::w', 'k', 'v::w'],
  ['::', 'k:::v', 'k', ':v'],
  ['::', 'j:k::v', 'j:k', 'v'],
  ['::', '::v', '', 'v'],
  ['::', 'k::', 'k', ''],
  [':', ' k : v ', ' k ', ' v '],
  [':', 'null:null', 'null', 'null'],
])('the separator %j splits %j into %j and %j', async (keySeparator, line, key, value) => {
  expect(await produce({ keySeparator }, `${line}\n`)).toEqual([message(key, value)]);
});

test.each<[string, (string | Buffer)[], Bytes[]]>([
  ['a line break ends a message', ['a\nb\n'], ['a', 'b']],
  ['the last line needs no line break', ['a\nb'], ['a', 'b']],
  ['a line break can be that of Windows', ['a\r\nb\r', '\n'], ['a', 'b']],
  ['a carriage return inside a line stays', ['a\rb\n'], ['a\rb']],
  ['an empty line is an empty value', ['a\n\nb\n'], ['a', '', 'b']],
  ['a line can span chunks', ['a', 'b', 'c\nd', 'e\n'], ['abc', 'de']],
  ['a line can be binary', [NOT_UTF8, '\n'], [NOT_UTF8]],
  ['separators and null are only text', ['k:v\nk\tv\nnull\n'], ['k:v', 'k\tv', 'null']],
  ['no input is no message', [], []],
])('in plain input, %s', async (_, chunks, values) => {
  expect(await produce({}, ...chunks)).toEqual(values.map((value) => message(null, value)));
});

test('a separator can span chunks, and keeps the bytes around it', async () => {
  const messages = await produce({ keySeparator: '::' }, NOT_UTF8, ':', ':', NOT_UTF8);
  expect(messages).toEqual([message(NOT_UTF8, NOT_UTF8)]);
});

test.each<[Options, ReturnType<typeof message>[]]>([
  [{ key: 'k' }, [message('k', 'a:b')]],
  [{ key: '' }, [message('', 'a:b')]],
  [{ header: ['h=1'] }, [message(null, 'a:b', ['h', '1'])]],
  [{ header: ['h=1=2', 'i='] }, [message(null, 'a:b', ['h', '1=2'], ['i', ''])]],
  [{ header: ['h=2', 'i=3', 'h=1'] }, [message(null, 'a:b', ['h', '2'], ['i', '3'], ['h', '1'])]],
  [{ header: ['h=1'], keySeparator: ':' }, [message('a', 'b', ['h', '1'])]],
  [{ values: ['x', 'y\nz'] }, [message(null, 'x'), message(null, 'y\nz')]],
  [{ values: ['x::y'], keySeparator: '::' }, [message('x', 'y')]],
])('%j applies to the messages if the input is a:b', async (options, expected) => {
  expect(await produce(options, 'a:b\n')).toEqual(expected);
});

test.each<[string, Options, object]>([
  ['{"key":"k","value":"v"}', {}, message('k', 'v')],
  ['{"value":null}', {}, message(null, null)],
  ['{"key":"null","value":"null"}', {}, message('null', 'null')],
  ['{"key":"","value":""}', {}, message('', '')],
  ['{"key":7,"value":{"id": 9007199254740993}}', {}, message('7', '{"id":9007199254740993}')],
  ['{"value":"v"}', { key: 'default' }, message('default', 'v')],
  ['{"key":"k","value":"v"}', { key: 'default' }, message('k', 'v')],
  ['{"key":null,"value":"v"}', { key: 'default' }, message(null, 'v')],
  ['{"value":"v","timestamp":5}', {}, { ...message(null, 'v'), timestamp: 5 }],
  ['{"value":"v","partition":3}', {}, message(null, 'v')],
  ['{"value":"v","headers":{"h":["1",null]}}', {}, message(null, 'v', ['h', '1'], ['h', null])],
  [
    '{"value":"v","headers":[["h","1"]]}',
    { header: ['i=2'] },
    message(null, 'v', ['h', '1'], ['i', '2']),
  ],
  ['{"key":"6b","value":"ff00fe"}', { encoding: 'hex' }, message('k', NOT_UTF8)],
  ['{"value":"/wD+","encoding":"base64"}', { encoding: 'hex' }, message(null, NOT_UTF8)],
  [
    '{"value":"76","headers":{"h":"31"}}',
    { encoding: 'hex', header: ['i=32'] },
    message(null, 'v', ['h', '1'], ['i', '32']),
  ],
])('the JSON line %s with %j becomes its message', async (line, options, expected) => {
  expect(await produce({ ...JSON_INPUT, ...options }, `${line}\n`)).toEqual([expected]);
});

test.each<[Options, string[], string]>([
  [{ keySeparator: '::' }, ['k::v\n', 'k:v\n'], "line 2 is invalid: it does not contain '::'"],
  [{ keySeparator: ':' }, ['\n'], "line 1 is invalid: it does not contain ':'"],
  [{ header: ['h'] }, [], "--header needs key=value, not 'h'"],
  [{ header: ['=1'] }, [], "--header needs key=value, not '=1'"],
  [JSON_INPUT, ['text\n'], 'line 1 is invalid'],
  [JSON_INPUT, ['{"key":"k"}\n'], 'it needs a "value", which can be null'],
  [{ ...JSON_INPUT, encoding: 'hex' }, ['{"value":"xy"}\n'], 'a string is not valid hex'],
  [{ ...JSON_INPUT, keySeparator: ':' }, [], 'remove either --key-separator or --input json'],
  [{ encoding: 'hex' }, [], '--encoding needs --input json'],
])('%j with the input %j is refused: %s', async (options, chunks, reason) => {
  await expect(produce(options, ...chunks)).rejects.toMatchObject({
    exitCode: USAGE,
    message: expect.stringContaining(reason),
  });
});
