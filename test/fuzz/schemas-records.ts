/** Hostile records that a producer writes to `_schemas`. */
import type { CompressionType } from '../../src/protocol/records/batch';
import { buildBatch, type RecordIn } from '../../src/protocol/records/builder';
import type { RegistryAttack } from './registry';

const MIB = 1024 * 1024;
const CODECS: readonly CompressionType[] = ['gzip', 'snappy', 'lz4', 'zstd'];

/** V8 needs two bytes for each of its characters. */
const LARGE = `€${'x'.repeat(MIB)}`;

type Entry = Omit<RecordIn, 'timestamp'>;

const times = <Item>(count: number, itemAt: (index: number) => Item): Item[] =>
  Array.from({ length: count }, (_, index) => itemAt(index));

const entry = (key: object, value: object): Entry => ({
  key: JSON.stringify(key),
  value: JSON.stringify(value),
});

/** The only version of a subject. Each number gives another subject and another id. */
const version = (number: number, fields: object, subject = `s${number}`): Entry =>
  entry(
    { keytype: 'SCHEMA', subject, version: 1, magic: 1 },
    { id: 10 + number, schema: '"int"', ...fields },
  );

const attack = (
  name: string,
  batches: number,
  entriesOf: (batch: number) => Entry[],
  compression: CompressionType = 'gzip',
): RegistryAttack => ({
  name: `_schemas: ${name} (${compression})`,
  async run(target) {
    for (let batch = 0; batch < batches; batch++) {
      const records = entriesOf(batch).map((one) => ({ ...one, timestamp: 1 }));
      await target.append(buildBatch(records, { compression }));
    }
  },
});

const ODD_VALUES = [null, true, -1, 0.5, 2 ** 31, '', '__proto__', '\ud800', [], [null], {}];
const KEY_TYPES = ['SCHEMA', 'CONFIG', 'MODE', 'DELETE_SUBJECT', 'CLEAR_SUBJECT', 'NOOP'];
const FIELDS = ['id', 'version', 'schema', 'schemaType', 'references', 'metadata', 'mode', 'maxId'];

export const SCHEMAS_RECORDS: readonly RegistryAttack[] = [
  ...CODECS.flatMap((codec) => [
    attack('a huge value', 1, () => [version(0, { schema: 'x'.repeat(15 * MIB) })], codec),
    attack(
      'millions of headers',
      1,
      () => [{ ...version(0, {}), headers: times(1_000_000, () => ({ key: '', value: null })) }],
      codec,
    ),
  ]),
  attack('large schemas', 40, (batch) => [version(batch, { schema: LARGE })]),
  attack('large types', 40, (batch) => [version(batch, { schemaType: LARGE })]),
  attack('large subjects', 40, (batch) => [version(batch, {}, `${batch}${LARGE}`)]),
  attack('large metadata', 40, (batch) => [
    version(batch, { metadata: { properties: { large: LARGE } } }),
  ]),
  attack('large configs', 40, (batch) => [
    entry({ keytype: 'CONFIG', subject: `s${batch}` }, { large: LARGE }),
  ]),
  attack('tiny rules', 4, (batch) =>
    times(100, (index) => version(100 * batch + index, { ruleSet: times(4000, () => ({})) })),
  ),
  attack('many references', 4, (batch) =>
    times(75, (index) => {
      const number = 75 * batch + index;
      const references = times(1000, (at) => ({ name: '', subject: `${number}`, version: at }));
      return version(number, { references });
    }),
  ),
  attack('many versions', 8, (batch) => times(10_000, (at) => version(10_000 * batch + at, {}))),
  attack('many empty records', 1, () => times(20_000, () => ({ key: '', value: '' }))),
  attack('deep nesting', 1, () => [{ key: '['.repeat(MIB), value: '{"a":'.repeat(MIB / 2) }]),
  ...KEY_TYPES.map((keytype) =>
    attack(`odd fields of ${keytype}`, FIELDS.length, (batch) =>
      ODD_VALUES.map((value, index) =>
        entry(
          { keytype, subject: `s${index}`, version: 1 },
          { id: 10 + index, schema: '"int"', [FIELDS[batch] as string]: value },
        ),
      ),
    ),
  ),
];
