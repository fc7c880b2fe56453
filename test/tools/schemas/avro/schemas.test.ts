import { parseAvro } from '../../../../src/tools/schemas/formats/avro';
import { arrayOf, decoded, ROLES, record, schemaOf } from './support';

const address = record('shop.Address', { zip: 'int' });
const stored = (text: string) => parseAvro({ type: 'AVRO', text, references: [] }).print('stored');

describe('references', () => {
  const customer = record('shop.Customer', { home: 'Address' });

  test('stay names in the stored text, and are defined in the resolved one', () => {
    const schema = schemaOf(['shop.Customer', 'shop.Address'], address, customer);
    expect(schema.print('stored')).toBe('["shop.Customer","shop.Address"]');
    expect(schema.print('normalized')).toBe('["shop.Customer","shop.Address"]');
    expect(JSON.parse(schema.print('resolved'))).toEqual([
      { ...record('Customer', { home: { ...address, name: 'Address' } }), namespace: 'shop' },
      'shop.Address',
    ]);
    expect(schema.decode(Buffer.of(0, 2))).toBe('{"home":{"zip":1}}');
  });

  test('may define the same type, if only its documentation differs', () => {
    const first = record('A', { to: address });
    const second = (to: object) => record('B', { to });
    expect(() => schemaOf(['A', 'B'], first, second({ ...address, doc: 'x' }))).not.toThrow();
    expect(() => schemaOf(['A', 'B'], first, second({ ...address, fields: [] }))).toThrow(
      'The type shop.Address has two different definitions.',
    );
  });

  test('are compared too', () => {
    const newer = schemaOf(customer, record('shop.Address', { zip: 'string' }));
    expect(newer.findIncompatibilities(schemaOf(customer, address), ROLES)).toEqual([
      {
        errorType: 'TYPE_MISMATCH',
        path: '/fields/0/type/fields/0/type',
        reason:
          'The field zip of shop.Address is string in the new schema, but int in the old schema.',
      },
    ]);
  });
});

test.each([
  [record('R', { a: record('R', { a: 'R' }) }), 'The record R is redefined inside itself.'],
  [record('R', { a: 'Nope' }), 'The type Nope is not defined.'],
  [record('R', { a: 'int' }, { a: 'x' }), 'The field a of R has the default "x", which does not'],
  [record('R', { 'a-b': 'int' }), 'The record R uses the name "a-b".'],
  [record('R', { a: { type: 'array' } }), 'The field a of R has a type array without "items".'],
  [record('R', { a: ['int', 'int'] }), 'The field a of R has a union with the branch int twice.'],
])('an invalid schema gets a message that names the location: %#', (type, message) => {
  expect(() => schemaOf(type).print('stored')).toThrow(message);
});

test('records stay readable if only new schemas are rejected for their name or default', () => {
  const type = record('my-db.Value', { a: 'int' }, { a: null });
  expect(() => schemaOf(type).print('stored')).toThrow('my-db');
  expect(decoded(type, '02')).toBe('{"a":1}');
  expect(schemaOf(record('Value', {})).findIncompatibilities(schemaOf(type), ROLES)).toEqual([]);
});

test('comments may be anywhere but in strings and after the schema', () => {
  expect(stored('// a\n{"type":/* " */"int","a":"/* \\" // */"}')).toBe(
    '{"type":"int","a":"/* \\" // */"}',
  );
  expect(() => stored('"int" // a')).toThrow('The schema is not JSON');
});

const status = (...symbols: string[]) => ({ type: 'enum', name: 'Status', symbols });
test.each([
  [
    record('R', { a: 'int', b: 'int' }),
    record('R', { a: 'int' }),
    'READER_FIELD_MISSING_DEFAULT_VALUE /fields/1: The field b of R has no default in the new',
  ],
  [
    record('R', { a: arrayOf(status('A')) }),
    record('R', { a: arrayOf(status('A', 'B')) }),
    'MISSING_ENUM_SYMBOLS /fields/0/type/items/symbols: Each item of the field a of R can be B in',
  ],
  [
    record('R', { a: ['null', 'int'] }),
    record('R', { a: ['null', 'string'] }),
    'MISSING_UNION_BRANCH /fields/0/type/1: The field a of R can be string in the old schema',
  ],
  [
    ['null', address],
    ['null', record('Address', {})],
    'MISSING_UNION_BRANCH /1: The field zip of shop.Address has no default',
  ],
  [record('R', {}), record('S', {}), 'NAME_MISMATCH /name: The value is R in the new schema'],
  ['int', 'long', 'TYPE_MISMATCH /: The value is int in the new schema, but long in the old'],
])(
  'an incompatible change names its type, its location and the field: %#',
  (reader, writer, text) => {
    const problems = schemaOf(reader).findIncompatibilities(schemaOf(writer), ROLES);
    expect(
      problems.map(({ errorType, path, reason }) => `${errorType} ${path}: ${reason}`),
    ).toEqual([expect.stringContaining(text)]);
  },
);
