/** The scan of the console, with a registry that is only a table. */

import { OperatorError } from '../../../src/base/operator-error';
import { parseCondition } from '../../../src/base/record-filter';
import type { Clock, OffloadTask, Requester } from '../../../src/platform/platform';
import {
  WorkerCrashError,
  WorkerTimeoutError,
} from '../../../src/platform/workers/worker-lost-error';
import { buildBatch, type RecordIn } from '../../../src/protocol/records/builder';
import { parseFormatChoice } from '../../../src/tools/admin/browse/formats/formats';
import { type Reader, runScanTask } from '../../../src/tools/admin/browse/read';
import { exportTask, scanTask } from '../../../src/tools/admin/browse/scan';
import { SchemaLookup } from '../../../src/tools/admin/browse/schema-lookup';
import { parseMessageJson } from '../../../src/tools/admin/message-json';
import { RegistryClient } from '../../../src/tools/schemas/client';
import { SchemaError } from '../../../src/tools/schemas/formats/format';
import * as work from '../../../src/tools/schemas/formats/jobs';
import { prependSchemaId } from '../../../src/tools/schemas/frame';

jest.mock('../../../src/tools/schemas/formats/jobs', () => {
  const actual = jest.requireActual('../../../src/tools/schemas/formats/jobs');
  return { ...actual, withTimeLimit: jest.fn(actual.withTimeLimit) };
});

const GUID = '00112233-4455-6677-8899-aabbccddeeff';
const fields = [{ name: 'state', type: { type: 'enum', name: 'S', symbols: ['OPEN', 'PAID'] } }];
const ORDER = JSON.stringify({ type: 'record', name: 'Order', fields });
const SCHEMAS = new Map([
  ['7', ORDER],
  [GUID, ORDER],
  ['8', '"long"'],
  ['6', `{"type":"array","items":{"type":"enum","name":"E","symbols":["${'A'.repeat(1000)}"]}}`],
]);

const order = (state: number) => prependSchemaId(7, Buffer.of(2 * state));
const unknown = (id: number) => prependSchemaId(id, Buffer.of(0));

interface Query {
  search?: string;
  where?: string[];
  formats?: string[];
  limit?: number;
}

function setUp() {
  const state = {
    nowMs: 0,
    isDown: false,
    workerError: undefined as Error | undefined,
    paths: [] as string[],
    offloaded: 0,
  };
  const registry = new RegistryClient(async (_method, path) => {
    state.paths.push(path);
    if (state.isDown) throw new OperatorError('Cannot reach the schema registry.');
    if (path.endsWith('/ids')) return { status: 200, body: '[{"id":7}]' };
    if (path.endsWith('/7/versions')) {
      const uses = ['other', 't-value'].map((subject, version) => ({ subject, version }));
      return { status: 200, body: JSON.stringify(uses) };
    }
    const [, id = '', subject] = /([^/]+)\?subject=(.*)/.exec(path) ?? [];
    const schema = SCHEMAS.get(id);
    if (schema === undefined) return { status: 404, body: '{"error_code":40403}' };
    const place = id === GUID ? {} : { subject, version: 3 };
    return { status: 200, body: JSON.stringify({ schema, ...place }) };
  });
  const clock = { monotonicMs: () => state.nowMs, nextTurn: setImmediate } as unknown as Clock;
  const offload = {
    async run(task: OffloadTask<unknown, unknown>, input: unknown, requester?: Requester) {
      state.offloaded += 1;
      if (state.workerError && requester !== undefined) throw state.workerError;
      return task.work(input);
    },
  };
  const schemas = new SchemaLookup(registry, clock);
  const argumentsOf = (records: Omit<RecordIn, 'timestamp'>[], query: Query) => {
    const filter = { text: query.search, conditions: (query.where ?? []).map(parseCondition) };
    const formats = (query.formats ?? []).map(parseFormatChoice);
    const reader = { client: { platform: { clock } }, offload, filter, formats, schemas };
    const bytes = buildBatch(records.map((record) => ({ ...record, timestamp: 0 })));
    const range = { topic: 't', partition: 0, from: 0, to: records.length, aborted: [] };
    return [reader as unknown as Reader, { ...range, bytes, filter, formats }] as const;
  };
  return {
    state,
    scan(records: Omit<RecordIn, 'timestamp'>[], query: Query = {}) {
      const [reader, input] = argumentsOf(records, query);
      return runScanTask(reader, scanTask, { ...input, limit: query.limit ?? 100, keeps: 'last' });
    },
    exported(records: Omit<RecordIn, 'timestamp'>[]) {
      const [reader, input] = argumentsOf(records, {});
      return runScanTask(reader, exportTask, input);
    },
  };
}

const offsetsOf = ({ rows }: { rows: { offset: number }[] }) => rows.map(({ offset }) => offset);

test('keys and values with an id in front or in a header are decoded, never on the event loop', async () => {
  const { scan, state } = setUp();
  const header = Buffer.from(`01${GUID.replaceAll('-', '')}`, 'hex');
  const largest = Buffer.from('feffffffffffffffff01', 'hex');
  const { rows } = await scan([
    { key: prependSchemaId(8, largest), value: order(0) },
    { value: Buffer.of(2), headers: [{ key: '__value_schema_id', value: header }] },
    { key: Buffer.alloc(8), value: 'plain' },
  ]);
  const schema = { id: 7, type: 'AVRO', subject: 't-value', version: 3 };
  expect(rows).toMatchObject([
    {
      key: { text: '9223372036854775807', schema: { subject: 't-key' } },
      value: { text: '{"state":"OPEN"}', format: 'schema', schema },
    },
    { value: { text: '{"state":"PAID"}', schema: { id: GUID, subject: 't-value', version: 1 } } },
    { key: { encoding: 'bytes' }, value: { text: 'plain' } },
  ]);
  expect(rows[2]?.key?.decodeError).toBeUndefined();
  expect(state.offloaded).toBe(1);
});

test('a filter gets the schema of a part that it reaches only after another one is decoded', async () => {
  const records = [0, 1].map((state) => ({ key: unknown(8), value: order(state) }));
  const found = await setUp().scan(records, { where: ['key = 0', 'value.state = PAID'] });
  expect(offsetsOf(found)).toEqual([1]);
  expect(found.undecodedCount).toBe(0);
});

test('a search counts the records that it cannot check, and each of them says why', async () => {
  const { scan } = setUp();
  const records = [order(1), unknown(9), order(1), order(5), 'paid'].map((value) => ({ value }));
  expect(await scan(records, { search: 'paid' })).toMatchObject({
    rows: [{ offset: 0 }, { offset: 2 }, { offset: 4 }],
    undecodedCount: 2,
  });
  // The next page counts those before its first row.
  expect((await scan(records, { search: 'paid', limit: 2 })).undecodedCount).toBe(1);
  expect((await scan(records, { where: ['offset = 3'] })).undecodedCount).toBe(0);
  const { rows } = await scan(records);
  expect(rows[1]?.value?.decodeError).toBe('The registry has no schema with the id 9.');
  expect(rows[3]?.value).toMatchObject({
    decodeError: expect.stringContaining('state'),
    schema: { id: 7 },
  });
});

test('keys that look like thousands of ids cause few requests, and hide no real schema', async () => {
  const { scan, state } = setUp();
  for (let piece = 1; piece <= 3; piece++) {
    const junk = Array.from({ length: 2000 }, (_, at) => ({ key: unknown(10_000 * piece + at) }));
    const real = { key: unknown(8), value: order(1) };
    const { rows } = await scan([...junk, real, real]);
    expect(rows.at(-1)).toMatchObject({ key: { text: '0' }, value: { isDecoded: true } });
    expect(rows[0]?.key?.decodeError).toContain('did not fetch');
  }
  expect(state.paths).toHaveLength(22);
});

test('a chosen format overrules the schema', async () => {
  const { scan, state } = setUp();
  const key = Buffer.from('0000019b00000000', 'hex');
  const { rows } = await scan([{ key, value: 'a' }], { formats: ['t:key=long', 't:value=schema'] });
  expect(rows).toMatchObject([
    { key: { text: '1765231558656' }, value: { decodeError: 'it has no schema id' } },
  ]);
  expect(state.paths).toEqual([]);
});

test('an unresponsive registry is queried once, and again ten seconds later', async () => {
  const { scan, state } = setUp();
  const records = [{ key: unknown(8), value: order(0) }];
  state.isDown = true;
  await scan(records);
  state.isDown = false;
  expect((await scan(records)).rows[0]?.key?.decodeError).toBe('Cannot reach the schema registry.');
  expect(state.paths).toHaveLength(1);
  state.nowMs += 10_000;
  expect((await scan(records)).rows[0]?.key?.text).toBe('0');
});

test('records whose decoding exceeds the time limit are listed as bytes', async () => {
  jest.mocked(work.withTimeLimit).mockImplementationOnce(() => {
    throw new SchemaError('Too slow.');
  });
  const { rows } = await setUp().scan([{ value: order(0) }]);
  expect(rows[0]?.value).toMatchObject({
    encoding: 'bytes',
    decodeError: expect.stringContaining('too long'),
  });
});

test.each([
  { error: new WorkerCrashError(), problem: 'too much memory' },
  { error: new WorkerTimeoutError(), problem: 'too long' },
])(
  'records whose worker process takes $problem are listed as bytes',
  async ({ error, problem }) => {
    const { state, scan } = setUp();
    state.workerError = error;
    expect((await scan([{ value: order(0) }])).rows[0]?.value).toMatchObject({
      encoding: 'bytes',
      decodeError: expect.stringContaining(problem),
    });
  },
);

test('a small record that decodes to more than 4 MiB stays bytes', async () => {
  // An array of 8,192 symbols.
  const value = prependSchemaId(
    6,
    Buffer.concat([Buffer.of(0x80, 0x80, 1), Buffer.alloc(8192 + 1)]),
  );
  const { lines } = await setUp().exported([{ value }]);
  expect(JSON.parse(lines).valueSchema.problem).toBe('The decoded data exceeds 4 MiB.');
});

test('an export has the fields, and an import of it the same bytes', async () => {
  const { lines } = await setUp().exported([{ key: unknown(9), value: order(1) }]);
  expect(JSON.parse(lines)).toMatchObject({
    keySchema: { id: 9, problem: expect.stringContaining('no schema') },
    valueSchema: { id: 7, subject: 't-value', version: 3 },
    value: { state: 'PAID' },
  });
  const message = parseMessageJson(lines, { key: null, headers: [], timestamp: 0 });
  expect(message).toMatchObject({ key: unknown(9), value: order(1) });
});

test('a search finds and marks its text where a large value is split into chunks', async () => {
  const { scan } = setUp();
  const starts = [32, 64].flatMap((kib) => [-6, -3, 0].map((shift) => 1024 * kib + shift));
  const records = starts.map((start) => ({ value: `${'.'.repeat(start)}Needle.` }));
  const { rows } = await scan(records, { search: 'needle', where: ['value contains NEEDLE'] });
  const marked = rows.map(({ value }) => value?.marks?.map((mark) => value.text.slice(...mark)));
  expect(marked).toEqual(starts.map(() => ['Needle']));
});
