/** Seeded .proto files that protoc accepts, and records for them. */
import { type DescField, type DescMessage, ScalarType } from '@bufbuild/protobuf';
import { FeatureSet_FieldPresence as Presence } from '@bufbuild/protobuf/wkt';
import { seededRandom } from '../../../test/support/seeded-random';

/** A value in Protobuf's text format, and as the JSON that ottla must make of it. */
type Sample = readonly [text: string, json: string];

const same = (...texts: string[]): Sample[] => texts.map((text) => [text, text]);
const INT32: Sample[] = [
  ...same('0', '-1', '2147483647', '-2147483648'),
  ['0x7F', '127'],
  ['017', '15'],
];
const UINT32 = same('0', '300', '4294967295');
const INT64 = same('0', '-1', '9223372036854775807', '-9223372036854775808', '9007199254740993');
const UINT64 = same('0', '1', '18446744073709551615');
const FLOAT: Sample[] = [
  ...same('0', '0.1', '-2.5', '1e+30', '1.5e-7'),
  ['.5', '0.5'],
  ['2.0', '2'],
  ['inf', '"Infinity"'],
  ['-inf', '"-Infinity"'],
  ['nan', '"NaN"'],
];
const SAMPLES: Readonly<Record<string, readonly Sample[]>> = {
  int32: INT32,
  sint32: INT32,
  sfixed32: INT32,
  uint32: UINT32,
  fixed32: UINT32,
  int64: INT64,
  sint64: INT64,
  sfixed64: INT64,
  uint64: UINT64,
  fixed64: UINT64,
  bool: same('true', 'false'),
  string: [
    ...same('""', '"a // b /* c"', '"Grüße 😀"', '"\\"\\\\\\n"', '"__proto__"'),
    [`'it' "'s"`, `"it's"`],
    ['"\\303\\251\\x41\\u00e4\\U0001F600\\0"', '"éAä😀\\u0000"'],
  ],
  float: FLOAT,
  double: [...FLOAT, ...same('1.7976931348623157e+308', '0.30000000000000004')],
  bytes: [
    ['""', '{"$base64":""}'],
    ['"\\377\\000a\\t"', '{"$base64":"/wBhCQ=="}'],
    ['"é"', '{"$base64":"w6k="}'],
  ],
};
const SCALARS = Object.keys(SAMPLES);
const KEYS = SCALARS.filter((type) => !/float|double|bytes/.test(type));
const WELL_KNOWN: Readonly<Record<string, Sample>> = {
  'google.protobuf.Timestamp': ['{ seconds: 1 nanos: 5 }', '"1970-01-01T00:00:01.000000005Z"'],
  'google.protobuf.Int64Value': ['{ value: -9007199254740993 }', '-9007199254740993'],
};
const FIELD_NAMES = ['a', 'item_count', 'message', 'option', 'map', '_x', 'camelCase', 'to__max_'];

/** By their paths. The first defines custom options, and the second passes it on. */
export const IMPORTED = {
  'lib/options.proto': `package lib; import "google/protobuf/descriptor.proto";
    enum Level { LOW = 0; HIGH = 1; }
    message Rule {
      optional string text = 1; repeated sint64 limits = 2; optional Rule inner = 3;
      optional Level level = 4; repeated Rule others = 5; extensions 100 to 199;
    }
    extend Rule { optional bool strict = 100; }
    ${['File', 'Message', 'Field', 'Oneof', 'Enum', 'EnumValue', 'Service', 'Method']
      .map(
        (kind) => `message On${kind} { extend google.protobuf.${kind}Options {
          optional Rule rule = 5000; repeated string tags = 5001;
          ${SCALARS.map((type, index) => `optional ${type} a_${type} = ${5100 + index};`).join(' ')}
        } }`,
      )
      .join('\n')}`,
  'lib/shared.proto': `syntax = "proto3"; package lib.shared; import public "lib/options.proto";
    message Shared { map<string, Shared> children = 1; optional uint64 id = 2; }`,
};

export class Samples {
  readonly #below: (bound: number) => number;
  #count = 0;
  #isProto3 = false;

  constructor(seed: number) {
    this.#below = seededRandom(`protobuf ${seed}`);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#below(items.length)] as Item;
  }

  #maybe(text: string, oneIn = 3): string[] {
    return this.#below(oneIn) === 0 ? [text] : [];
  }

  #some<Item>(most: number, make: (index: number) => Item): Item[] {
    return Array.from({ length: this.#below(most + 1) }, (_, index) => make(index));
  }

  /** In a random order, and with comments between them. */
  #mixed(statements: readonly string[]): string {
    const all = statements.map((text) => ({ text, rank: this.#below(100) }));
    const gaps = ['\n', ' ', ' /* } */ ', ' // "\n'];
    return all
      .sort((a, b) => a.rank - b.rank)
      .map(({ text }) => text + this.#pick(gaps))
      .join('');
  }

  #literal(type: string): string {
    return this.#pick(SAMPLES[type] ?? [])[0];
  }

  #options(kind: string, ...standard: string[]): string[] {
    const [owner, type] = [`${this.#pick(['lib', '.lib'])}.On${kind}`, this.#pick(SCALARS)];
    const text = this.#literal('string');
    const rules = [
      [`(${owner}.rule) = { text: ${text} limits: [1, -2], inner < level: HIGH >; limits: 3 }`],
      [`(${owner}.rule) = { others {} others: [{ [lib.strict]: true }] }`],
      [`(${owner}.rule).inner.text = ${text}`, `(${owner}.rule).inner.(lib.strict) = false`],
      [`(${owner}.rule).others = { level: LOW }`, `(${owner}.rule).others = { limits: [] }`],
    ];
    return [
      ...standard.flatMap((option) => this.#maybe(option, 5)),
      ...this.#maybe(`(${owner}.a_${type}) = ${this.#literal(type)}`, 5),
      ...(this.#below(8) === 0 ? this.#pick(rules) : []),
      ...(this.#below(8) === 0 ? [`(${owner}.tags) = "b"`, `(${owner}.tags) = "a"`] : []),
    ];
  }

  #statements(kind: string, ...standard: string[]): string[] {
    return this.#options(kind, ...standard).map((option) => `option ${option};`);
  }

  #inBrackets(kind: string, ...standard: string[]): string {
    const options = this.#options(kind, 'deprecated = true', ...standard);
    return options.length === 0 ? '' : `[${options.join(', ')}]`;
  }

  /** The last message, `Batch`, has a list of each of the others. */
  file(): string {
    this.#isProto3 = this.#below(2) === 0;
    const syntax = this.#isProto3 ? ["syntax = 'proto3';"] : this.#maybe('syntax = "proto2";', 2);
    const types = ['M0', 'M1', 'M2', 'M0.Inner', 'lib.shared.Shared', '.lib . shared\n.Shared'];
    types.push('google.type.Money', ...Object.keys(WELL_KNOWN), 'Top', 'Top');
    const imports = ['protobuf/timestamp', 'protobuf/wrappers', 'type/money'];
    const stream = () => `(${this.#maybe('stream')} ${this.#pick(['M0', 'M1.Inner'])})`;
    const rpcs = this.#some(2, (index) => {
      const options = this.#statements('Method', 'idempotency_level = IDEMPOTENT').join('');
      return `rpc Call${index} ${stream()} returns ${stream()} ${options ? `{${options}}` : ';'}`;
    });
    const statements = [
      ...this.#maybe(`package ${this.#pick(['p', 'p.q.r', 'lib.other'])};`, 1 + this.#below(2)),
      `import ${this.#maybe('public')} "lib/shared.proto";`,
      ...imports.map((path) => `import "google/${path}.proto";`),
      ...this.#statements('File', 'java_package = "a.b"', 'optimize_for = CODE_SIZE'),
      ...['M0', 'M1', 'M2'].map((name) => `message ${name} { ${this.#body(types, 0)} }`),
      this.#enum('Top'),
      ...this.#maybe(`service S { ${this.#mixed([...this.#statements('Service'), ...rpcs])} }`),
      ...(this.#isProto3
        ? []
        : this.#maybe(`extend M1 { ${this.#field(types, 1000, 'extend', 1)} }`)),
    ];
    const batch = 'message Batch { repeated M0 a = 1; repeated M1 b = 2; repeated M2 c = 3; }';
    return `${syntax}\n${this.#mixed(statements)}\n${batch}`;
  }

  #enum(name: string): string {
    const numbers = [0, 7, ...this.#maybe(this.#isProto3 ? '0x10' : '-2147483648'), 1];
    const values = numbers.map(
      (number) => `V${this.#count++} = ${number} ${this.#inBrackets('EnumValue')};`,
    );
    const others = [
      ...this.#statements('Enum', 'deprecated = false'),
      ...this.#maybe(`option allow_alias = true; W${this.#count++} = 7;`),
      ...this.#maybe('reserved 100 to max, -5 to -3; reserved "OLD";'),
    ];
    return `enum ${name} { ${values.join(' ')} ${this.#mixed(others)} }`;
  }

  /** Inner messages hide outer ones of the same name. */
  #body(outer: readonly string[], depth: number): string {
    const types = depth < 2 ? [...outer, 'Inner', 'Kind'] : outer;
    const numbers = [1, 2, 3, 15, 16, 17, 18, 19, 2047, 2048, 2049, 536870911, 20, 21];
    const field = (place: string) =>
      this.#field(types, numbers.splice(this.#below(numbers.length), 1)[0] ?? 0, place, depth);
    const oneof = (index: number) =>
      `oneof choice${index} { ${this.#statements('Oneof').join('')}
        ${field('oneof')} ${this.#some(2, () => field('oneof')).join(' ')} }`;
    return this.#mixed([
      ...this.#some(6, () => field('message')),
      ...this.#some(2, oneof),
      ...this.#statements('Message', 'deprecated = true'),
      ...this.#maybe('reserved 30 to 40, 25, 50 to 50; reserved "old", \'gone\';'),
      ...(this.#isProto3 ? [] : ['extensions 1000 to 1999, 900;']),
      ...(depth < 2
        ? [`message Inner { ${this.#body(types, depth + 1)} }`, this.#enum('Kind')]
        : []),
    ]);
  }

  #field(types: readonly string[], number: number, place: string, depth: number): string {
    const isScalar = this.#below(3) > 0;
    const type = this.#pick(isScalar ? SCALARS : types);
    const name = `${this.#pick(FIELD_NAMES)}${this.#count++}`;
    const standard = place === 'extend' ? [] : [`json_name = "json ${name}"`];
    if (place === 'message' && this.#below(6) === 0) {
      const options = this.#inBrackets('Field', ...standard);
      // The normalized text sorts an enum by number, and protoc wants 0 first for the value of a
      // map.
      const value = !this.#isProto3 && ['Top', 'Kind'].includes(type) ? 'int32' : type;
      return `map<${this.#pick(KEYS)}, ${value}> ${name} = ${number} ${options};`;
    }
    const third = this.#isProto3 ? '' : isScalar && place === 'message' ? 'required' : 'optional';
    const label = place === 'oneof' ? '' : this.#pick(['optional', 'repeated', third]);
    const isGroup = !this.#isProto3 && depth < 2 && this.#below(10) === 0;
    // The stored text prints `extend` last, so a group in it would change the order of the
    // top-level messages. ottla rejects a record whose message index is ambiguous for that reason.
    if (isGroup && place !== 'extend') {
      const start = `${label.replace('required', 'optional')} group G${this.#count++} = ${number}`;
      return `${start} ${this.#inBrackets('Field')} { ${this.#body(types, 2)} }`;
    }
    if (isScalar && label === 'repeated' && !/string|bytes/.test(type)) {
      standard.push(`packed = ${!this.#isProto3}`);
    } else if (isScalar && label !== 'repeated' && !this.#isProto3) {
      standard.push(`default = ${this.#literal(type)}`);
    }
    return `${label} ${type} ${name} = ${number} ${this.#inBrackets('Field', ...standard)};`;
  }

  /** `type` comes from protoc's descriptor. */
  record(type: DescMessage, depth = 0): Sample {
    const [texts, members]: [string[], string[]] = [[], []];
    const chosen = new Set(type.oneofs.map(({ fields }) => this.#pick(fields)));
    for (const field of type.fields) {
      const isLeftOut = field.oneof ? !chosen.has(field) : depth > 0 && this.#below(3) === 0;
      const isEmpty = isLeftOut || (field.message !== undefined && depth > 3);
      const name = field.proto.type === 10 ? field.message?.name : field.name;
      let json: string;
      if (field.fieldKind === 'list') {
        const items = this.#some(isEmpty ? 0 : 3, () => this.#value(field, depth));
        texts.push(...items.map(([text]) => `${name}: ${text}`));
        json = `[${items.map(([, item]) => item)}]`;
      } else if (field.fieldKind === 'map') {
        const keys = new Set(this.#some(isEmpty ? 0 : 3, () => this.#scalar(field.mapKey)));
        json = `{${[...keys].map(([keyText, key]) => {
          const [text, value] = this.#value(field, depth);
          texts.push(`${name} { key: ${keyText} value: ${text} }`);
          return `${key.startsWith('"') ? key : `"${key}"`}:${value}`;
        })}}`;
      } else if (!isEmpty || field.presence !== Presence.EXPLICIT) {
        const [text, value] = this.#value(field, depth);
        texts.push(`${name}: ${text}`);
        json = value;
      } else continue;
      members.push(`"${field.name}":${json}`);
    }
    return [texts.join(' '), `{${members}}`];
  }

  #scalar(type: ScalarType): Sample {
    return this.#pick(SAMPLES[ScalarType[type].toLowerCase()] ?? []);
  }

  #value({ message, enum: enumeration, scalar }: DescField, depth: number): Sample {
    if (enumeration !== undefined) {
      const { name } = this.#pick(enumeration.values.filter((value) => value.name[0] === 'V'));
      return [name, `"${name}"`];
    }
    if (message === undefined) return this.#scalar(scalar as ScalarType);
    const [text, json] = this.record(message, depth + 1);
    return WELL_KNOWN[message.typeName] ?? [`{ ${text} }`, json];
  }
}
