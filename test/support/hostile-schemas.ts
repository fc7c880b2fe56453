/** Schemas that fit into a request, but need as much memory, time or stack as possible. */
import type { SchemaType } from '../../src/tools/schemas/formats/format';
import { HOSTILE_PATTERNS, HOSTILE_STRING, schemasWithPattern } from './hostile-patterns';

export interface HostileSchema {
  readonly name: string;
  readonly schemaType: SchemaType;
  /** `variant` changes the schema a little, so that the registry must compare two of them. */
  text(variant: number): string;
  /** The payload of a record with this schema. */
  readonly payload?: Buffer;
}

const times = <Item>(length: number, itemAt: (index: number) => Item): Item[] =>
  Array.from({ length }, (_, index) => itemAt(index));
const byName = (length: number, valueAt: (index: number) => unknown, prefix = 'p') =>
  Object.fromEntries(times(length, (index) => [prefix + index.toString(36), valueAt(index)]));
const LONG_NAME = 'n'.repeat(1000);

const json = (name: string, schemaOf: (variant: number) => object): HostileSchema => ({
  name: `JSON Schema: ${name}`,
  schemaType: 'JSON',
  text: (variant) => JSON.stringify({ title: `v${variant}`, ...schemaOf(variant) }),
  payload: Buffer.from('{"p0":1}'),
});

const avro = (name: string, typesOf: () => unknown[], payload?: Buffer): HostileSchema => ({
  name: `Avro: ${name}`,
  schemaType: 'AVRO',
  text: (variant) => JSON.stringify({ ...record('Root', typesOf()), doc: `v${variant}` }),
  payload: payload ?? Buffer.of(0),
});

const record = (name: string, types: unknown[], prefix = 'f') => ({
  type: 'record',
  name,
  fields: types.map((type, index) => ({ name: prefix + index.toString(36), type })),
});

const protobuf = (name: string, body: () => string): HostileSchema => ({
  name: `Protobuf: ${name}`,
  schemaType: 'PROTOBUF',
  text: (variant) => `syntax = "proto3";\n${body()}\nmessage V${variant} {}\n`,
  payload: Buffer.of(0),
});

export const HOSTILE_SCHEMAS: readonly HostileSchema[] = [
  json('260,000 empty branches', () => ({ anyOf: times(260_000, () => ({})) })),
  json('600,000 empty branches', () => ({ anyOf: times(600_000, () => ({})) })),
  json('600,000 arrays in an enum', () => ({ enum: times(600_000, () => []) })),
  json('branches that are all compared with each other', (variant) => ({
    oneOf: times(5000, (index) => ({ minLength: index + variant })),
  })),
  json('definitions that each use the next one twice', (variant) => ({
    $ref: '#/definitions/p0',
    definitions: byName(60, (index) => {
      const next = { $ref: `#/definitions/p${(index + 1).toString(36)}` };
      return index === 59 ? { minLength: variant } : { oneOf: [next, { allOf: [next] }] };
    }),
  })),
  json('patterns that are all tried on many properties', (variant) => ({
    properties: byName(20_000, () => ({}), `v${variant}`),
    patternProperties: byName(20_000, () => ({}), '^x{100}'),
  })),
  json('many ids below a long one', () => ({
    $id: `http://a/${LONG_NAME}/`,
    properties: byName(40_000, (index) => ({ $id: `${index}` })),
  })),
  json('many properties below a long path', (variant) => ({
    properties: {
      [LONG_NAME.repeat(300)]: { properties: byName(20_000, () => ({ minLength: variant })) },
    },
  })),
  {
    name: 'JSON Schema: 100,000 levels',
    schemaType: 'JSON',
    text: (variant) => `${'{"not":'.repeat(100_000)}{"minLength":${variant}}${'}'.repeat(100_000)}`,
  },
  {
    name: 'JSON Schema: numbers with a billion digits',
    schemaType: 'JSON',
    text: (variant) => `{"type":"number","multipleOf":${variant + 2}e-999999999}`,
    payload: Buffer.from('1e999999999'),
  },
  ...Object.entries(HOSTILE_PATTERNS).map(
    ([name, pattern]): HostileSchema => ({
      name: `JSON Schema: a pattern with ${name}`,
      schemaType: 'JSON',
      text: (variant) => schemasWithPattern(pattern)[variant === 1 ? 'first' : 'second'],
      payload: Buffer.from(JSON.stringify({ [HOSTILE_STRING]: 1 })),
    }),
  ),

  avro('many types in a long namespace', () => [
    {
      ...record(
        'Inner',
        times(12_000, (index) => ({ type: 'fixed', name: `F${index}`, size: 0 })),
      ),
      namespace: LONG_NAME.slice(20),
    },
  ]),
  avro('a union of 15,000 records', () => [times(15_000, (index) => record(`R${index}`, []))]),
  avro('records that each use the previous one twice', () =>
    times(60, (index) =>
      record(`R${index}`, index === 0 ? ['null'] : [`R${index - 1}`, `R${index - 1}`]),
    ),
  ),
  avro('a default of 600,000 arrays', () => [
    {
      type: 'record',
      name: 'Inner',
      fields: [
        {
          name: 'list',
          type: { type: 'array', items: { type: 'array', items: 'int' } },
          default: times(600_000, () => []),
        },
      ],
    },
  ]),
  // The payload is one block of 2^31 items without bytes.
  avro(
    'an array of records without bytes',
    () => [{ type: 'array', items: record('Item', ['null']) }],
    Buffer.of(0x80, 0x80, 0x80, 0x80, 0x10, 0),
  ),

  protobuf('many messages in a long package', () =>
    [`package ${LONG_NAME};`, ...times(50_000, (index) => `message M${index}{}`)].join('\n'),
  ),
  protobuf('many fields with a long type', () => {
    const fields = times(18_000, (index) => `M f${index}=${index + 1};`);
    return `package ${LONG_NAME};\nmessage M {\n${fields.join('\n')}\n}`;
  }),
  protobuf('50,000 levels', () => `${'message M {\n'.repeat(50_000)}${'}\n'.repeat(50_000)}`),
  protobuf('an option with 400,000 items', () => {
    return `option (a) = { b: [${times(400_000, () => '{}').join()}] };`;
  }),
  {
    name: 'Protobuf: a descriptor with 700,000 empty messages',
    schemaType: 'PROTOBUF',
    // Field 4 of FileDescriptorProto, with a length of 0.
    text: (variant) => Buffer.alloc(2 * (700_000 + variant), Buffer.of(0x22, 0)).toString('base64'),
  },
];
