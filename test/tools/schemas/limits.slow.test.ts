/** Small schemas and records that would fill the stack, the memory or the event loop. */

import { nodeClock } from '../../../src/platform/clock/node-clock';
import { inlineOffload } from '../../../src/platform/workers/inline-offload';
import {
  WorkerCrashError,
  WorkerTimeoutError,
} from '../../../src/platform/workers/worker-lost-error';
import { RegistryClient } from '../../../src/tools/schemas/client';
import type { SchemaType } from '../../../src/tools/schemas/formats/format';
import { withTimeLimit } from '../../../src/tools/schemas/formats/jobs';
import { RecordCodec } from '../../../src/tools/schemas/records';
import { collectSource, MAX_REFERENCES } from '../../../src/tools/schemas/references';
import { SchemaWorker } from '../../../src/tools/schemas/schema-worker';

const offload = inlineOffload(nodeClock());
const work = new SchemaWorker(offload);
const ROLES = { reader: 'a', writer: 'b' };
const times = <Item>(length: number, item: (at: number) => Item) =>
  Array.from({ length }, (_, at) => item(at));
const source = (schema: unknown, type: SchemaType = 'AVRO') => ({
  type,
  text: JSON.stringify(schema),
  references: [],
});
const record = (name: string, types: unknown[], prefix = 'f') => ({
  type: 'record',
  name,
  fields: types.map((type, at) => ({ name: prefix + at, type })),
});
const codecOf = (schema: unknown, threads = offload) => {
  const body = JSON.stringify({ schema: JSON.stringify(schema) });
  return new RecordCodec(new RegistryClient(async () => ({ status: 200, body })), threads);
};

test('a job that overflows the stack rejects the schema', () => {
  const endless = (): number => endless() + 1;
  expect(() => withTimeLimit(endless)).toThrow('The schema is too complex');
});

test('a worker without memory rejects the schema, and ends the decoding', async () => {
  const run = jest.fn(() => Promise.reject(new WorkerCrashError('full')));
  const frames = [1, 2].map((id) => ({ id, payload: Buffer.of(0) }));
  const refused = { problem: expect.stringContaining('too much memory') };
  expect(await codecOf('int', { ...offload, run }).decode(frames)).toEqual([refused, refused]);
  expect(run).toHaveBeenCalledTimes(1);
});

test('a worker that runs out of time rejects the schema', async () => {
  const run = () => Promise.reject(new WorkerTimeoutError('it took 10 seconds'));
  const printing = new SchemaWorker({ ...offload, run }).print(source('int'), 'stored');
  await expect(printing).rejects.toThrow('The schema is too complex: it took 10 seconds.');
});

test('a schema with too many references is rejected', async () => {
  const references = times(MAX_REFERENCES + 1, (at) => ({
    name: `${at}`,
    subject: 's',
    version: 1,
  }));
  const found = collectSource({ schema: '', references }, async () => ({ schema: '' }));
  await expect(found).rejects.toThrow('may have 1000 references');
});

test('a URI that all names inside it repeat must be short', async () => {
  const schema = source({ $id: `http://a/${'n'.repeat(2000)}` }, 'JSON');
  await expect(work.print(schema, 'stored')).rejects.toThrow('has over 1024 characters');
});

test('the problems of a schema with long names are short', async () => {
  const [reader, writer] = [record('R', ['int'], 'f'.repeat(50_000)), record('R', [])];
  const problems = await work.findIncompatibilities(source(reader), source(writer), ROLES);
  expect(problems).toHaveLength(1);
  expect(JSON.stringify(problems).length).toBeLessThan(5000);
});

test('tiny records do not decode to any amount of JSON', async () => {
  const codec = codecOf({ type: 'array', items: record('R', ['null'], 'f'.repeat(100_000)) });
  // Each has one item.
  const results = await codec.decode(times(1000, () => ({ id: 1, payload: Buffer.of(2, 0) })));
  expect(results[0]).toHaveProperty('json');
  expect(Object.keys(results[999] ?? {})).toEqual(['problem']);
});

test('an encoding error does not quote a huge key in full', async () => {
  const value = JSON.stringify({ ['k'.repeat(100_000)]: 1 });
  const encoding = work.encode(source(record('R', ['int'])), [value]);
  await expect(encoding).rejects.toThrow(/^There is no field k{1,2000}…$/);
});
