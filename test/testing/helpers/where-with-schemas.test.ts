/** What `where` finds and rejects in records with a schema. */

import type { MessagePattern, MessagesOptions } from '../../../src';
import type { ReadMessage } from '../../../src/testing/helpers/decoded';
import { checkMessagesOptions, selectMessages } from '../../../src/testing/helpers/messages';
import type { SchemaType } from '../../../src/tools/schemas/formats/format';
import { createSchemaDecoder, JOBS } from '../../../src/tools/schemas/formats/jobs';
import { captureWarnings } from '../../support/warnings';

const PLAIN = { key: null, headers: {}, partition: 0, offset: 0, timestamp: 0 };

function message(type: SchemaType, schema: string | object, value: unknown): ReadMessage {
  const text = typeof schema === 'string' ? schema : JSON.stringify(schema);
  const source = { type, text, references: [] };
  const [payload = []] = JOBS.encode(source, [JSON.stringify(value)], undefined).payloads;
  const bytes = Buffer.from(payload);
  return { ...PLAIN, value: bytes, decoded: { value: createSchemaDecoder(source)(bytes) } };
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
      id: 'long',
      parts: { type: 'array', items: { ...record({ price: decimal, n: 'int' }), name: 'Part' } },
    }),
    {
      ...TEXTS,
      ...{ total: 12.5, either: '1.10', at: AT, due: '2026-12-27', rate: 0.1, count: null },
      ...{ states: [], photo: { $base64: 'AP8=' }, id: 2 ** 53, parts: [{ price: 1, n: 2 }] },
    },
  ),
  protobuf: message(
    'PROTOBUF',
    `syntax = "proto3"; enum State { NEW = 0; PAID = 1; } message M { string version = 1;
      string day = 2; State state = 3; google.protobuf.Timestamp at = 4; M next_order = 5;
      google.protobuf.Duration wait = 6; map<string, State> by_shop = 7;
      google.protobuf.Int32Value count = 8; google.protobuf.Struct extra = 9;
      uint32 size = 10; State later = 11; google.protobuf.Any detail = 12; }`,
    {
      ...TEXTS,
      at: AT,
      wait: '1.5s',
      extra: { n: 15 },
      later: 7,
      detail: { '@type': 'x/M', at: AT },
    },
  ),
  json: message(
    'JSON',
    {
      properties: {
        version: { type: 'string' },
        day: { type: 'string' },
        at: { type: 'string', format: 'date-time' },
        code: { enum: [200, 404] },
        state: { $ref: '#/definitions/State' },
        order_id: { oneOf: [{ type: 'null' }, { type: 'integer' }] },
        closed: { type: 'object', additionalProperties: false },
      },
      definitions: { State: { type: 'string', enum: ['NEW', 'PAID'] } },
    },
    { ...TEXTS, at: AT, more: 15 },
  ),
};
type Format = keyof typeof MESSAGES;

const plain = (value: unknown) => ({ ...PLAIN, value: Buffer.from(JSON.stringify(value)) });

function count(messages: ReadMessage[], value: unknown, options: MessagesOptions = {}): number {
  const steps = selectMessages('t', messages, { where: { value } as MessagePattern, ...options });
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
  ['avro', { either: '1.1' }, "value.either is '1.10' in a message"],
  ['avro', expect.objectContaining({ at: AT, total: 12.5, id: expect.any(Number) }), 1],
  ['avro', expect.not.objectContaining({ total: 12.5 }), 0],
  ['avro', { parts: expect.arrayContaining([{ price: 1, n: 2 }]) }, 1],
  ['avro', { parts: expect.arrayContaining([{ price: 1 }]) }, 0],
  ['avro', { parts: expect.arrayContaining([expect.objectContaining({ price: 1 })]) }, 1],
  ['avro', { total: 9999999.99, count: -(2 ** 31), at: '2026-12-27T10:00:00.000001Z' }, 0],
  ['avro', { total: 0.1 + 0.2 }, 'a decimal with at most 2 digits after the point'],
  ['avro', { total: -1e7 }, 'a decimal with at most 7 digits before the point'],
  ['avro', { count: 2 ** 31 }, 'an integer from -2147483648 to 2147483647'],
  ['avro', { id: 2n ** 63n }, 'to 9223372036854775807'],
  ['avro', { at: '2026-12-27T10:00:00.0000001Z' }, 'at most 6 digits'],
  ['avro', { due: '2026-11-31' }, 'a date like'],
  ['avro', { at: '2026-02-30T10:00:00Z' }, 'a timestamp like'],
  ['avro', { version: expect.any(Array) }, 'a string'],
  ['avro', { version: expect.any(Object) }, 'a string'],
  ['avro', { count: expect.not.stringContaining('a'), total: 13 }, 0],
  ['avro', expect.any(Number), 'value is a record'],
  ['avro', { due: new Date(AT) }, 'a date like'],
  ['avro', { rate: Math.fround(0.1) }, 'a float'],
  ['avro', { count: '5' }, 'null or an integer'],
  ['avro', { count: { int: 5 } }, 'null or an integer'],
  ['avro', { states: ['PAYED'] }, 'value.states[0] is one of'],
  ['avro', { states: 'PAID' }, 'an array'],
  ['avro', { photo: 'AP8=' }, 'bytes'],
  ['avro', { amount: 1 }, 'no message has value.amount'],
  ['protobuf', { at: new Date(AT), wait: '1.5s' }, 1],
  ['protobuf', { next_order: { state: 'PAID' }, count: 1, by_shop: { a: 'NEW' } }, 0],
  ['protobuf', { nextOrder: {} }, "the schema has 'next_order'"],
  ['protobuf', { next_order: null }, 'never null'],
  ['protobuf', { next_order: { state: 'PAYED' } }, 'value.next_order.state is one of'],
  ['protobuf', { by_shop: { a: 'PAYED' } }, 'one of'],
  ['protobuf', { at: { seconds: 5 } }, 'a timestamp like'],
  ['protobuf', { count: { value: 1 } }, 'an integer'],
  ['protobuf', { extra: { n: '15' } }, 'value.extra.n is 15'],
  ['protobuf', { size: -1 }, 'from 0 to 4294967295'],
  ['protobuf', { later: 7, version: '2' }, 0],
  ['protobuf', { detail: { '@type': 'x/M', at: new Date(AT) } }, 1],
  ['protobuf', { detail: { state: 'PAYED' } }, 'value.detail.state is one of'],
  ['json', { at: new Date(AT) }, 1],
  ['json', { at: '2026-12-27T11:00:00+01:00' }, 1],
  ['json', { at: '2026-12-27 11:00' }, 0],
  ['json', { code: 500 }, 'one of 200, 404'],
  ['json', { order_id: 1, note: 'a', more: 16 }, 0],
  ['json', { orderId: 1 }, "the schema has 'order_id'"],
  ['json', { order_id: '1' }, 'null or an integer'],
  ['json', { closed: { a: 1 } }, 'no message has value.closed.a'],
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

test('each version of a schema compares by its own types', () => {
  const versions = [
    message('AVRO', record({ id: 'int', total: 'string' }), { id: 1, total: 'a' }),
    message('AVRO', record({ id: 'int', total: decimal }), { id: 1, total: 12.5 }),
  ];
  expect(count(versions, { id: 1, total: 12.5 })).toBe(1);
  expect(count(versions, { id: 2, total: 12.5 })).toBe(0);
});

test('a string can stand for the whole JSON of a record', () => {
  const only = [message('AVRO', record({ id: 'int', n: 'int' }), { id: 1, n: 2 })];
  expect(count(only, '{"id":1,"n":2}')).toBe(1);
  expect(count(only, '{"id":2,"n":2}')).toBe(0);
  expect(() => count(only, '{"id":"2","n":2}')).toThrow('value.id is an integer');
  for (const text of ['{"id": 1, "n": 2}', '{"n":2,"id":1}', '{"id":1}']) {
    expect(() => count(only, text)).toThrow(`value is '{"id":1,"n":2}' in a message`);
  }
});

test('plain JSON among the records does not hide a mistake', async () => {
  const mixed = [MESSAGES.avro, plain({ id: 15 })];
  expect(() => count(mixed, { state: 'PAYED' })).toThrow('one of "NEW"');
  expect(() => count(mixed, { id: '15' })).toThrow('value.id is 15 in a message');
  const warnings = await captureWarnings(() => {
    expect(count([MESSAGES.avro, plain({ id: 'a' })], { id: 'b' })).toBe(0);
  });
  expect(warnings).toContain("value.id is an integer in the schema, and never 'b'");
});

describe('without a schema', () => {
  const date = new Date(AT);

  test.each([AT, Date.parse(AT)])('a Date that a message stores as %j is a mistake', (at) => {
    expect(() => count([plain({ at })], { at: date })).toThrow('in a message, not');
    expect(count([plain({ at })], { at: new Date(0) })).toBe(0);
  });

  test('a time as a string is a mistake if a message has the same time in another format', () => {
    const messages = [plain({ at: '2026-01-02T03:04:05Z' })];
    expect(() => count(messages, { at: '2026-01-02T03:04:05+00:00' })).toThrow('in a message, not');
    expect(count(messages, { at: '2026-01-02T03:04:06+00:00' })).toBe(0);
  });

  test('a Date is not a mistake if a header has its text, but it is if that has quotes', () => {
    const where = { key: 'other', headers: { at: date } };
    const find = (text: string) =>
      count([{ ...plain(1), headers: { at: Buffer.from(text) } }], null, { where });
    expect(find(date.toJSON())).toBe(0);
    expect(() => find(JSON.stringify(date))).toThrow('with the quotes');
  });

  test('an invalid Date does not stand for null', () => {
    const where = { value: { at: new Date(Number.NaN) } };
    expect(() => checkMessagesOptions('messages', 't', { where })).toThrow('a valid Date');
  });
});
