/** The files that a real node leaves, and the versions of everything that it can store in them. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { GROUP_RECORDS } from '../../../src/group/records';
import { SUPPORTED_FEATURES } from '../../../src/metadata/features';
import { METADATA_RECORDS } from '../../../src/metadata/records/schemas';
import type { AnyMessage } from '../../../src/protocol/api';
import { magic } from '../../../src/protocol/records/batch';
import type { FieldType, Shape } from '../../../src/protocol/schema';
import { SHARE_RECORDS } from '../../../src/share/coordinator/records';
import type { RecordTable } from '../../../src/state-machine/record-codec';
import { CHECKPOINT_FILES } from '../../../src/storage/background-tasks';
import { SEGMENT_SUFFIXES } from '../../../src/storage/files/names';
import { TRANSACTION_RECORDS } from '../../../src/transaction/records';
import { COMMAND, temporaryDir } from '../../support/ottla';
import { runOrThrow, Server } from '../../support/process';

export async function dataReport(): Promise<string> {
  const sections = {
    'Files of `ottla cluster` after one record; node-1 is a data directory': await files(),
    'Checkpoints that a data directory can have': CHECKPOINT_FILES,
    'Files that a segment can have': SEGMENT_SUFFIXES,
    'Feature levels': Array.from(
      SUPPORTED_FEATURES,
      ([name, { min, max }]) => `${name} ${min}-${max}`,
    ),
    'Records of __cluster_metadata': Object.values(METADATA_RECORDS).flatMap(({ id, message }) =>
      messageLines(id, message),
    ),
    'Records of __consumer_offsets': recordLines(GROUP_RECORDS),
    'Records of __transaction_state': recordLines(TRANSACTION_RECORDS),
    'Records of __share_group_state': recordLines(SHARE_RECORDS),
  };
  return Object.entries(sections)
    .map(([title, lines]) => `## ${title}\n\n${lines.join('\n')}`)
    .join('\n\n');
}

async function files(): Promise<string[]> {
  const { path: dir, end } = temporaryDir();
  try {
    await writeOneRecord(dir);
    const lines = readdirSync(dir, { recursive: true, encoding: 'utf8' })
      .filter((path) => statSync(join(dir, path)).isFile())
      .map((path) => `${path}  ${formatOf(path, readFileSync(join(dir, path)))}`.trimEnd())
      .map((line) => line.replace(/\d{20}/, 'OFFSET').replace(/\d{10}/, 'EPOCH'));
    return [...new Set(lines)].sort();
  } finally {
    end();
  }
}

async function writeOneRecord(dir: string): Promise<void> {
  const start = [COMMAND, 'cluster', '--nodes=1', '--port=0', `--data=${dir}`];
  const cluster = new Server(process.execPath, start);
  try {
    const [, servers = ''] = await cluster.until(/ready on (\S+:\d+)\D/);
    const produce = [COMMAND, 'produce', 'orders', '-b', servers];
    await runOrThrow(process.execPath, produce, { input: 'tea\n' });
  } finally {
    await cluster.stop();
  }
}

/** The version and the keys of a file. Its other values differ between runs. */
function formatOf(path: string, bytes: Buffer): string {
  if (/\.(log|checkpoint)$/.test(path)) return `record batches with magic ${magic(bytes, 0)}`;
  if (path.endsWith('.snapshot')) return `version ${bytes.readInt16BE()}`;
  const text = bytes.toString();
  if (path.endsWith('-checkpoint')) return `version ${text.split('\n')[0]}`;
  // Indexes have no header, and each start writes the settings of the node again.
  if (/(index|\.lock|node-1\.properties)$/.test(path)) return '';
  const entries = text.matchAll(/(?:^|")([\w.]+)"?[:=] ?(\d*)/gm);
  const keys = Array.from(entries, ([, key = '', value]) =>
    key.endsWith('version') ? `${key}=${value}` : key,
  );
  return [...new Set(keys)].sort().join(', ');
}

const recordLines = (table: RecordTable): string[] =>
  Object.values(table).flatMap(({ id, key, value, version }) => [
    ...messageLines(id, key),
    ...messageLines(id, value, `, written as ${version}`),
  ]);

function messageLines(id: number, message: AnyMessage, note = ''): string[] {
  const { name, versions, flexibleSince, shape } = message;
  const flexible = flexibleSince < Infinity ? `, flexible since ${flexibleSince}` : '';
  return [`${id} ${name}: versions ${versions.join('-')}${flexible}${note}`, ...fieldLines(shape)];
}

function fieldLines(shape: Shape): string[] {
  return Object.entries(shape).flatMap(([name, { spec }]) => {
    const { type, versions, nullable, tag, explicitDefault } = spec;
    const element = type.kind === 'array' ? type.element : type;
    const traits = [
      typeName(type),
      versions.first > 0 && `since ${versions.first}`,
      versions.last < Infinity && `until ${versions.last}`,
      nullable && 'nullable',
      tag && `tag ${tag.number}`,
      explicitDefault && `default ${inspect(explicitDefault.value)}`,
    ];
    const inner = element.kind === 'struct' ? fieldLines(element.shape) : [];
    return [`${name}: ${traits.filter(Boolean).join(', ')}`, ...inner].map((line) => `  ${line}`);
  });
}

/** `int64` and `bigint64` differ only in memory. */
const typeName = (type: FieldType): string =>
  type.kind === 'array' ? `${typeName(type.element)}[]` : type.kind.replace('bigint', 'int');
