import { arrayOf, decoded, encoded, mapOf, record } from './support';

const logical = (type: string, logicalType: string) => ({ type, logicalType });
const fixed = (size: number, keys = {}) => ({ type: 'fixed', name: 'F', size, ...keys });
const money = { logicalType: 'decimal', precision: 4, scale: 2 };
const price = record('R', { a: { type: 'bytes', ...money } });
const [date, millis] = [logical('int', 'date'), logical('long', 'timestamp-millis')];
const events = [record('p.Made', { id: 'int' }), record('p.Gone', { id: 'int' })];
const UUID = '00112233-4455-6677-8899-aabbccddeeff';

test.each<[unknown, string, string]>([
  ['long', '-9223372036854775808', 'ffffffffffffffffff01'],
  ['float', '0.1', 'cdcccc3d'],
  ['float', '"-Infinity"', '000080ff'],
  ['double', '1e+20', '408cb5781daf1544'],
  [['null', 'bytes'], '{"$base64":"AQ=="}', '020201'],
  ['bytes', '{"$base64":"AQ=="}', '01'],
  [mapOf('int'), '{"__proto__":1}', '02125f5f70726f746f5f5f0200'],
  [
    record('R', { ['__proto__']: 'int', constructor: 'int' }),
    '{"__proto__":1,"constructor":2}',
    '0204',
  ],
  [date, '"1969-12-31"', '01'],
  [logical('int', 'time-millis'), '"00:00:00.001"', '02'],
  [logical('int', 'time-millis'), '-1', '01'],
  [logical('long', 'time-micros'), '315569520000000000', '8080d3d8ceb390e108'],
  [logical('long', 'timestamp-nanos'), '"1969-12-31T23:59:59.999999999Z"', '01'],
  [logical('long', 'local-timestamp-micros'), '"1970-01-01T00:00:00.000001"', '02'],
  [millis, '9223372036854775807', 'feffffffffffffffff01'],
  [logical('string', 'date'), '"a"', '0261'],
  [price, '{"a":"-0.01"}', '02ff'],
  [price, '{"a":"1.28"}', '040080'],
  [fixed(2, money), '"-1.28"', 'ff80'],
  [logical('bytes', 'big-decimal'), '"12E+3"', '020c05'],
  [fixed(16, { logicalType: 'uuid' }), `"${UUID}"`, UUID.replaceAll('-', '')],
  [
    fixed(12, { logicalType: 'duration' }),
    '{"months":1,"days":2,"milliseconds":3}',
    '010000000200000003000000',
  ],
  [['long', 'string'], '"1"', '020231'],
  [['float', 'long'], '9007199254740992', '028080808080808020'],
  [['string', mapOf('string')], '{"string":""}', '02020c737472696e670000'],
  [[record('A', { a: 'int', b: 'int' }, { b: 0 }), record('B', { a: 'int' })], '{"a":1}', '0202'],
])('%j has %s as the bytes %s, in both directions', (type, json, hex) => {
  expect(decoded(type, hex)).toBe(json);
  expect(encoded(type, json)).toBe(hex);
});

test.each<[unknown, string, string]>([
  ['long', '"12"', '12'],
  [millis, '1000', '"1970-01-01T00:00:01.000Z"'],
  [millis, '"1970-01-01T02:00+01:00"', '"1970-01-01T01:00:00.000Z"'],
  [date, '"2026-12-27T00:00:00.000Z"', '"2026-12-27"'],
  [logical('long', 'local-timestamp-millis'), '"2026-12-27T10:00Z"', '"2026-12-27T10:00:00.000"'],
  [price, '{"a":12.5}', '{"a":"12.50"}'],
  [['null', 'string'], '{"string":"a"}', '"a"'],
  [
    record('R', { a: 'bytes', b: date }, { a: 'ÿ', b: 1 }),
    '{}',
    '{"a":{"$base64":"/w=="},"b":"1970-01-02"}',
  ],
])('%j accepts %s for %s', (type, given, json) => {
  expect(decoded(type, encoded(type, given))).toBe(json);
});

test('a value that fits two records of a union must name one', () => {
  expect(() => encoded(events, '{"id":1}')).toThrow('{"p.Made": …} or {"p.Gone": …}');
  expect(encoded(events, '{"p.Gone":{"id":1}}')).toBe('0202');
  expect(encoded(events, '{"Made":{"id":1}}')).toBe('0002');
});

const order = record('Order', { items: arrayOf(['null', record('Item', { n: 'int' })]) });
test.each<[unknown, string, string]>([
  [order, '{"items":[null,{"n":"1"}]}', 'The field items[1].n must be a 32-bit integer'],
  [order, '{"items":[{"n":1,"m":2}]}', 'There is no field items[0].m. Item has: n.'],
  [order, '{"items":[{}]}', 'The field items[0].n is missing.'],
  [order, '{"items":[1]}', 'The field items[0] must be null or a record Item, but is 1.'],
  ['int', '2147483648', 'a 32-bit integer'],
  ['long', '1.5', 'a 64-bit integer'],
  ['float', '16777217', 'without rounding'],
  ['double', '1e999', 'without rounding'],
  ['string', '"\\ud800"', 'must be a string'],
  [price, '{"a":"1.001"}', 'at most 4 digits, 2 of them after the point'],
  [price, '{"a":100}', 'at most 4 digits'],
  [date, '"2026-02-30"', 'a date like'],
  [date, '"2026-12-27T10:00:00.000Z"', 'a date like'],
  [millis, '"2026-12-27T10:00:00.0001Z"', 'a time like'],
  [millis, '"2026-12-27T10:00:00"', 'a time like'],
  [logical('string', 'uuid'), '"a"', 'a UUID'],
  [fixed(2), '{"$base64":"AQ=="}', '2 bytes'],
])('%j rejects %s', (type, json, message) => {
  expect(() => encoded(type, json)).toThrow(message);
});

test('blocks may have their size, and several may follow each other', () => {
  expect(decoded(arrayOf('int'), '03040204020600')).toBe('[1,2,3]');
});

test.each<[unknown, string, string]>([
  [order, '0202', 'The field items[0].n lacks a valid number at byte 2.'],
  [order, '0204', 'The field items[0] has no branch with the index 2.'],
  [order, '0000', 'The value ends after 1 of 2 bytes.'],
  ['int', 'ffffffff1f', 'lacks a valid number'],
  ['string', '01', 'needs -1 bytes'],
  ['string', '0461', 'needs 2 bytes, but 1 are left'],
  ['string', '02ff', 'is not valid UTF-8'],
  ['boolean', '02', 'is neither true nor false'],
])('%j rejects the bytes %s', (type, hex, message) => {
  expect(() => decoded(type, hex)).toThrow(message);
});
