/** The files that a schema may import without a reference. */
import * as wkt from '@bufbuild/protobuf/wkt';
import { textOfDescriptor } from './from-descriptor';
import { Names } from './names';
import { parseText } from './parse';

const WELL_KNOWN = [
  wkt.file_google_protobuf_any,
  wkt.file_google_protobuf_api,
  wkt.file_google_protobuf_descriptor,
  wkt.file_google_protobuf_duration,
  wkt.file_google_protobuf_empty,
  wkt.file_google_protobuf_field_mask,
  wkt.file_google_protobuf_source_context,
  wkt.file_google_protobuf_struct,
  wkt.file_google_protobuf_timestamp,
  wkt.file_google_protobuf_type,
  wkt.file_google_protobuf_wrappers,
];

/** `items` is like `int32 year month, string[] tags`. The fields count from 1. */
function fields(items: string): string {
  const declarations = items.split(',').flatMap((item) => {
    const [type, ...names] = item.trim().split(/\s+/);
    return names.map((name) => `${type?.replace(/(.*)\[]/, 'repeated $1')} ${name}`);
  });
  return declarations.map((text, index) => `${text} = ${index + 1};`).join('');
}
const message = (name: string, items: string, rest = ''): string =>
  `message ${name} { ${fields(items)} ${rest} }`;
const enumOf = (name: string, values: string): string =>
  `enum ${name} { ${values
    .split(/\s+/)
    .map((value, index) => `${value} = ${index};`)
    .join('')} }`;

/** By their paths without `.proto`. The directory gives the package. */
const OTHERS = {
  'confluent/meta': `message Meta { string doc = 1; map<string, string> params = 2;
      repeated string tags = 3; repeated Rule rules = 4; }
    ${message('Rule', 'string name doc expr sql')}
    extend google.protobuf.FileOptions { Meta file_meta = 1088; }
    extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
    extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
    extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
    extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }`,
  'confluent/type/decimal': message('Decimal', 'bytes value, uint32 precision, int32 scale'),
  'confluent/type/variant': message('Variant', 'bytes metadata value'),
  'google/type/calendar_period': enumOf(
    'CalendarPeriod',
    'CALENDAR_PERIOD_UNSPECIFIED DAY WEEK FORTNIGHT MONTH QUARTER HALF YEAR',
  ),
  'google/type/color': message('Color', 'float red green blue, protobuf.FloatValue alpha'),
  'google/type/date': message('Date', 'int32 year month day'),
  'google/type/datetime':
    message(
      'DateTime',
      'int32 year month day hours minutes seconds nanos',
      'oneof time_offset { protobuf.Duration utc_offset = 8; TimeZone time_zone = 9; }',
    ) + message('TimeZone', 'string id version'),
  'google/type/dayofweek': enumOf(
    'DayOfWeek',
    'DAY_OF_WEEK_UNSPECIFIED MONDAY TUESDAY WEDNESDAY THURSDAY FRIDAY SATURDAY SUNDAY',
  ),
  'google/type/decimal': message('Decimal', 'string value'),
  'google/type/expr': message('Expr', 'string expression title description location'),
  'google/type/fraction': message('Fraction', 'int64 numerator denominator'),
  'google/type/interval': message('Interval', 'protobuf.Timestamp start_time end_time'),
  'google/type/latlng': message('LatLng', 'double latitude longitude'),
  'google/type/localized_text': message('LocalizedText', 'string text language_code'),
  'google/type/money': message('Money', 'string currency_code, int64 units, int32 nanos'),
  'google/type/month': enumOf(
    'Month',
    `MONTH_UNSPECIFIED JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER
      NOVEMBER DECEMBER`,
  ),
  'google/type/phone_number': `message PhoneNumber {
    ${message('ShortCode', 'string region_code number')}
    oneof kind { string e164_number = 1; ShortCode short_code = 2; } string extension = 3; }`,
  'google/type/postal_address': message(
    'PostalAddress',
    `int32 revision, string region_code language_code postal_code sorting_code administrative_area
      locality sublocality, string[] address_lines recipients, string organization`,
  ),
  'google/type/quaternion': message('Quaternion', 'double x y z w'),
  'google/type/timeofday': message('TimeOfDay', 'int32 hours minutes seconds nanos'),
};

let names: Names | undefined;

export function builtInNames(): Names {
  if (names !== undefined) return names;
  const files = new Map(
    WELL_KNOWN.map(({ proto }) => [proto.name, parseText(textOfDescriptor(proto))]),
  );
  for (const [path, text] of Object.entries(OTHERS)) {
    const dirs = path.split('/').slice(0, -1);
    files.set(`${path}.proto`, parseText(`syntax = "proto3"; package ${dirs.join('.')}; ${text}`));
  }
  names = new Names(files);
  return names;
}
