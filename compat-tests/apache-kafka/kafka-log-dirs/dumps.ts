/** Compares `ottla log dump` with Kafka's DumpLogSegments, for share and streams groups. */
import { deepStrictEqual } from 'node:assert';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { dumpLogs } from '../../clients/java/tools';
import { COMMAND } from '../../support/ottla';
import { runOrThrow } from '../../support/process';

interface DumpedRecord {
  readonly type?: string;
  readonly key: unknown;
  readonly value: unknown;
}

const TOPICS = [
  [/^__share_group_state-/, '--share-group-state-decoder'],
  [/^__consumer_offsets-/, '--offsets-decoder'],
] as const;
const KAFKA_RECORD = /^\| offset: .*? key: (\{.*?\}\})(?: payload: (.*))?$/gm;

/** Both must show the same fields and values. Returns the types of the records. */
export async function compareDumps(dir: string): Promise<Set<string>> {
  const types = new Set<string>();
  for (const [partitions, decoder] of TOPICS) {
    const ours = await dumpedRecords(dir, partitions);
    if (ours.length === 0) continue;
    const theirs = [...(await dumpLogs(dir, partitions, decoder)).matchAll(KAFKA_RECORD)];
    deepStrictEqual(ours.length, theirs.length);
    theirs.forEach(([, keyText = '', valueText = '<DELETE>'], at) => {
      const { type = '', key, value } = ours[at] as DumpedRecord;
      if (type !== '' && !/^(Share|Streams)/.test(type)) return;
      types.add(type);
      const expected = [keyText, valueText].map((text) =>
        text === '<DELETE>' ? null : JSON.parse(withExactNumbers(text)).data,
      );
      deepStrictEqual(withFieldsOf(expected, [key, value]), expected, `${type} differs`);
    });
  }
  return types;
}

/** The records of these partitions as `ottla log dump` shows them, without transaction markers. */
async function dumpedRecords(dir: string, partitions: RegExp): Promise<DumpedRecord[]> {
  const files = readdirSync(dir)
    .filter((name) => partitions.test(name))
    .flatMap((name) => readdirSync(join(dir, name)).map((file) => join(dir, name, file)))
    .filter((file) => file.endsWith('.log'));
  if (files.length === 0) return [];
  const { stdout } = await runOrThrow(process.execPath, [
    COMMAND,
    'log',
    'dump',
    '--json',
    ...files,
  ]);
  const batches = stdout.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]));
  return batches.flatMap(({ isControl, records }) => (isControl ? [] : records));
}

/** ottla shows numbers beyond 2^53 as strings. */
const withExactNumbers = (json: string): string =>
  json.replace(/(?<=":)-?\d{16,}/g, (digits) =>
    Number.isSafeInteger(Number(digits)) ? digits : `"${digits}"`,
  );

/** Kafka leaves out tagged fields that have their default. */
function withFieldsOf(model: unknown, value: unknown): unknown {
  if (Array.isArray(model) && Array.isArray(value)) {
    return value.map((item, at) => withFieldsOf(model[at], item));
  }
  if (typeof model !== 'object' || typeof value !== 'object' || !model || !value) return value;
  return Object.fromEntries(
    Object.entries(model).map(([name, part]) => [
      name,
      withFieldsOf(part, (value as Record<string, unknown>)[name]),
    ]),
  );
}
