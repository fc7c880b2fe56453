/** What `where` finds and refuses in records with a schema. */
import type { MessagePattern, MessagesOptions } from '../../../src';
import type { SchemaType } from '../../../src/registry/formats/format';
import { decoderOf, JOBS } from '../../../src/registry/formats/work';
import type { ReadMessage } from '../../../src/testing/helpers/decoded';
import { selectMessages } from '../../../src/testing/helpers/messages';

const PLAIN = { key: null, headers: {}, partition: 0, offset: 0, timestamp: 0 };

function message(type: SchemaType, schema: string | object, value: unknown): ReadMessage {
  const text = typeof schema === 'string' ? schema : JSON.stringify(schema);
  const source = { type, text, references: [] };
  const [payload = []] = JOBS.encode(source, [JSON.stringify(value)], undefined).payloads;
  const bytes = Buffer.from(payload);
  return { ...PLAIN, value: bytes, decoded: { value: decoderOf(source)(bytes) } };
}

const record = (fields: object) => ({
  type: 'record',
  name: 'R',
  fields: Object.entries(fields).map(([name, type]) => ({ name, type })),
});
const decimal = { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 };
const state = { type: 'enum', name: 'State', symbols: ['NEW', 'PAID'] };
const AT = '2026-12-27T10:00:00Z';
const TEXTS = { version: '1.10', day: '2026-12-27', state: 'NEW' };
const MESSAGES = {
  avro: message(
    'AVRO',
    record({
      version: 'string',
      day: 'string',
      state,
      total: decimal,
      either: ['string', decimal],
      at: { type: 'long', logicalType: 'timestamp-micros' },
      due: { type: 'int', logicalType: 'date' },
      rate: 'float',
      count: ['null', 'int'],
      states: { type: 'array', items: 'State' },
      photo: 'bytes',
    }),
    {
      ...TEXTS,
      ...{ total: 12.5, either: '1.10', at: AT, due: '2026-12-27', rate: 0.1, count: null },
      ...{ states: [], photo: { $base64: 'AP8=' } },
    },
  ),
  protobuf: message(
    'PROTOBUF',
    `syntax = "proto3"; enum State { NEW = 0; PAID = 1; } message M { string version = 1;
      string day = 2; State state = 3; google.protobuf.Timestamp at = 4; M next_order = 5;
      google.protobuf.Duration wait = 6; map<string, State> by_shop = 7;
      google.protobuf.Int32Value count = 8; google.protobuf.Struct extra = 9; }`,
    { ...TEXTS, at: AT, wait: '1.5s', extra: { n: 15 } },
  ),
  json: message(
    'JSON',
    {
      properties: {
        version: { type: 'string' },
        day: { type: 'string', format: 'date' },
        state: { $ref: '#/definitions/State' },
        order_id: { oneOf: [{ type: 'null' }, { type: 'integer' }] },
        closed: { type: 'object', additionalProperties: false },
      },
      definitions: { State: { type: 'string', enum: ['NEW', 'PAID'] } },
    },
    { ...TEXTS, more: 15 },
  ),
};
type Format = keyof typeof MESSAGES;

function count(messages: ReadMessage[], value: unknown, options: MessagesOptions = {}): number {
  const steps = selectMessages('t', messages, { ...options, where: { value } as MessagePattern });
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value.length;
  }
}

describe.each(Object.entries(MESSAGES))('%s', (_, only) => {
  test('a string is only its text', () => {
    expect(count([only], TEXTS)).toBe(1);
    for (const value of [{ version: '1.1' }, { day: '2026-12-27T00:00:00Z' }, { state: 'PAID' }]) {
      expect(count([only], value)).toBe(0);
    }
  });

  test.each([
    [{ version: 1.1 }, 'value.version is a string in the schema, and never 1.1'],
    [{ version: expect.closeTo(1.1) }, 'value.version is a string'],
    [{ day: new Date('2026-12-27') }, "value.day is '2026-12-27' in a message"],
    [{ state: 'PAYED' }, `value.state is one of "NEW", "PAID" in the schema, and never 'PAYED'`],
    [{ state: 0 }, 'one of "NEW"'],
    [{ state: /paid/ }, 'one of "NEW"'],
    [expect.objectContaining({ state: 'PAYED' }), 'one of "NEW"'],
    [{ verison: '1' }, "the schema has 'version'"],
    ['NEW', 'value is a record with version'],
  ])('a pattern that the schema forbids is a mistake: %#', (value, text) => {
    expect(() => count([only], value)).toThrow(text);
  });
});

test.each<[Format, object, number | string]>([
  ['avro', { total: 12.5, at: new Date(AT), due: new Date('2026-12-27'), rate: 0.1 }, 1],
  ['avro', { total: 13, count: 5, states: ['PAID'] }, 0],
  ['avro', { total: '12,50' }, 'a decimal like'],
  ['avro', { either: 1.1 }, "value.either is '1.10' in a message"],
  ['avro', { at: '2026-12-27' }, 'a timestamp like'],
  ['avro', { at: '2026-12-27T10:00:00' }, 'a timestamp like'],
  ['avro', { at: Date.parse(AT) }, 'a timestamp like'],
  ['avro', expect.objectContaining({ at: AT }), "value.at is '2026-12-27T10:00:00.000000Z'"],
  ['avro', { due: new Date(AT) }, 'a date like'],
  ['avro', { rate: Math.fround(0.1) }, 'a float'],
  ['avro', { count: '5' }, 'null or an integer'],
  ['avro', { count: { int: 5 } }, 'null or an integer'],
  ['avro', { states: ['PAYED'] }, 'value.states[0] is one of'],
  ['avro', { states: 'PAID' }, 'an array'],
  ['avro', { photo: 'AP8=' }, 'bytes'],
  ['avro', { amount: 1 }, 'none has value.amount'],
  ['protobuf', { at: new Date(AT), wait: '1.5s' }, 1],
  ['protobuf', { next_order: { state: 'PAID' }, count: 1, by_shop: { a: 'NEW' } }, 0],
  ['protobuf', { nextOrder: {} }, "the schema has 'next_order'"],
  ['protobuf', { next_order: null }, 'never null'],
  ['protobuf', { next_order: { state: 'PAYED' } }, 'value.next_order.state is one of'],
  ['protobuf', { by_shop: { a: 'PAYED' } }, 'one of'],
  ['protobuf', { at: { seconds: 5 } }, 'a timestamp like'],
  ['protobuf', { count: { value: 1 } }, 'an integer'],
  ['protobuf', { extra: { n: '15' } }, 'value.extra.n is 15'],
  ['json', { order_id: 1, note: 'a', more: 16 }, 0],
  ['json', { orderId: 1 }, "the schema has 'order_id'"],
  ['json', { order_id: '1' }, 'null or an integer'],
  ['json', { closed: { a: 1 } }, 'none has value.closed.a'],
  ['json', { more: '15' }, 'value.more is 15'],
])('%s: %j gives %j', (format, value, expected) => {
  for (const options of [{}, { as: 'base64' } as const]) {
    const run = () => count([MESSAGES[format]], value, options);
    if (typeof expected === 'number') expect(run()).toBe(expected);
    else expect(run).toThrow(expected);
  }
});

test('a pattern may be for any of the messages in a topic', () => {
  expect(count([MESSAGES.avro, MESSAGES.protobuf], { wait: '2s' })).toBe(0);
  expect(count([message('AVRO', '"long"', 15)], '16')).toBe(0);
});

test('also in plain JSON, a Date for another form of its moment is a mistake', () => {
  for (const at of [AT, Date.parse(AT)]) {
    const plain = { ...PLAIN, value: Buffer.from(JSON.stringify({ at })) };
    expect(() => count([plain], { at: new Date(AT) })).toThrow('in a message, not');
    expect(count([plain], { at: new Date(0) })).toBe(0);
  }
});
