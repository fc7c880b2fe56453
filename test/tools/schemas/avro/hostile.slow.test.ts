/** Without its limit or its memory of pairs, each of these would run out of time, heap or stack. */
import { parseAvro } from '../../../../src/tools/schemas/formats/avro';
import { encodeVarint } from '../../../../src/tools/schemas/formats/avro/numbers';
import { DataError, SchemaError } from '../../../../src/tools/schemas/formats/format';
import { parseJson } from '../../../../src/tools/schemas/formats/json';
import { seededRandom } from '../../../support/seeded-random';
import { arrayOf, decoded, encoded, mapOf, ROLES, record, schemaOf } from './support';

const hex = (number: number): string => encodeVarint(number).toString('hex');
const nested = <Value>(levels: number, inner: Value, wrap: (inner: Value) => Value): Value =>
  levels === 0 ? inner : wrap(nested(levels - 1, inner, wrap));

/** T0 has one field of this type, and each further record has the one before it twice. */
function doubling(levels: number, type: string, fallback: unknown): unknown[] {
  const next = (i: number) => record(`T${i + 1}`, { a: `T${i}`, b: `T${i}` }, { a: {}, b: {} });
  const records = Array.from({ length: levels }, (_, i) => next(i));
  return [record('T0', { a: type }, { a: fallback }), ...records];
}

describe('bytes', () => {
  test.each([2 ** 62, -(2 ** 62), 2_000_000])('cannot stand for %d empty items', (count) => {
    expect(() => decoded(arrayOf('null'), `${hex(count)}0000`)).toThrow('longer than');
  });

  test('cannot stand for exponentially many empty records', () => {
    const schema = schemaOf('T60', ...doubling(60, 'null', null));
    expect(() => schema.decode(Buffer.alloc(0))).toThrow('longer than');
  });

  test('cannot nest without end', () => {
    const list = record('L', { next: ['null', 'L'] });
    expect(() => decoded(list, '02'.repeat(100_000))).toThrow('levels deep');
    expect(() => decoded(record('L', { next: 'L' }), '')).toThrow('levels deep');
    const deepest = `${'02'.repeat(198)}00`;
    expect(encoded(list, decoded(list, deepest))).toBe(deepest);
  });

  test('of a huge decimal stay bytes', () => {
    const type = { type: 'bytes', logicalType: 'decimal', precision: 2 ** 31 - 1 };
    expect(decoded(type, '7f'.repeat(100_000))).toMatch(/^\{"\$base64"/);
    expect(decoded({ ...type, scale: 2 ** 31 - 1 }, '01')).toBe('{"$base64":"AQ=="}');
    expect(decoded({ type: 'bytes', logicalType: 'big-decimal' }, '0201feffffff0f')).toMatch('64');
    expect(() => encoded({ ...type, scale: 2 ** 31 - 1 }, '1')).toThrow(DataError);
    expect(() => encoded(type, '1e999999999')).toThrow(DataError);
  });

  test('that are random give JSON or a DataError', () => {
    const below = seededRandom(1);
    const names = ['date', 'time-micros', 'timestamp-millis', 'timestamp-nanos', 'big-decimal'];
    const schemas = names.flatMap((logicalType) =>
      ['int', 'long', 'bytes'].map((type) => schemaOf(['float', { type, logicalType }])),
    );
    for (const schema of schemas) {
      for (let count = 0; count < 40; count++) {
        const bytes = Array.from({ length: below(10) }, () => 128 + below(128));
        try {
          parseJson(schema.decode(Buffer.from([2, ...bytes, below(2)])));
        } catch (error) {
          expect(error).toBeInstanceOf(DataError);
        }
      }
    }
  });
});

describe('schemas', () => {
  test('with exponential defaults are checked, and their values have a limit', () => {
    const empty = schemaOf('T60', ...doubling(60, 'null', null));
    expect(empty.print('normalized')).toBe('"T60"');
    expect(empty.encode(new Map())).toHaveLength(0);
    const full = schemaOf('T60', ...doubling(60, 'int', 1));
    expect(() => full.encode(new Map())).toThrow('too large');
    const many = schemaOf(arrayOf('T20'), ...doubling(20, 'int', 1));
    expect(() => many.encode(Array(100_000).fill(new Map()))).toThrow('too large');
  });

  test('with a default that contains itself are rejected', () => {
    const type = record('R', { a: 'R' }, { a: {} });
    expect(() => schemaOf(type).print('stored')).toThrow('default');
    expect(() => encoded(type, '{}')).toThrow(DataError);
  });

  test('with exponentially many paths to a problem report a few', () => {
    const reader = schemaOf('T60', ...doubling(60, 'int', 1));
    const writer = schemaOf('T60', ...doubling(60, 'long', 1));
    expect(reader.findIncompatibilities(writer, ROLES)).toHaveLength(50);
  });

  test('with unions in unions try each branch once for each value', () => {
    const twin = (name: string) => record(name, { a: ['A', 'B', 'null'] });
    const deep = nested(100, '1', (inner) => `{"a":${inner}}`);
    expect(() => encoded([twin('A'), twin('B')], deep)).toThrow(DataError);
    const maps = nested<unknown>(80, 'int', (inner) => ['null', mapOf(inner)]);
    const wrappers = nested(150, '"a"', (inner) => `{"map":${inner}}`);
    expect(() => encoded(maps, wrappers)).toThrow(DataError);
  });

  test('that are deep only through names are rejected', () => {
    const link = (i: number) => record(`T${i}`, { a: nested<unknown>(90, `T${i + 1}`, arrayOf) });
    const chain = [...Array.from({ length: 100 }, (_, i) => link(i)), record('T100', {})];
    expect(() => schemaOf(chain).print('stored')).toThrow(SchemaError);
    expect(() => schemaOf(chain).findIncompatibilities(schemaOf(chain), ROLES)).toThrow(
      SchemaError,
    );
  });

  test('cannot multiply a long namespace', () => {
    const type = { ...record('R', { a: record('S', {}) }), namespace: 'n'.repeat(100_000) };
    expect(() => schemaOf(type)).toThrow('has over 1024 characters');
  });

  test.each(['/*', '"\\', '\\"'])('of only %s are rejected', (start) => {
    const text = start.repeat(100_000);
    expect(() => parseAvro({ type: 'AVRO', text, references: [] })).toThrow(SchemaError);
  });
});
