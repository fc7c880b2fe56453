/** Which schemas are the same, as in Confluent Schema Registry 8.3.1. */
import { type RunningBroker, startBroker } from '../../../src';
import { avro, registryOn, type TestRegistry } from './support';

interface Case {
  name: string;
  schemaType: string;
  steps: { post: string; schema: string; confluent: object }[];
}
const CASES: Case[] = require('../schemas/registry-differences.json');

let broker: RunningBroker;
let registry: TestRegistry;
let topics = 0;

const open = () => registryOn(broker.bootstrapServers, { topic: `schemas-${topics}` });

beforeAll(async () => {
  broker = await startBroker();
});
beforeEach(async () => {
  topics += 1;
  registry = await open();
});
afterEach(() => registry.close());
afterAll(() => broker.stop());

const ask = (request: string, body?: object) => registry.ask(request, body);
const register = (body: object, subject = 's') => ask(`POST /subjects/${subject}/versions`, body);
const lookUp = (body: object, query = '') => ask(`POST /subjects/s${query}`, body);
const withField = (rest: string) => ({
  schema: `{"type":"record","name":"R","namespace":"n","fields":[{"name":"a",${rest}}]}`,
});

test.each(CASES)('answers as Confluent did: $name', async ({ schemaType, steps }) => {
  for (const { post, schema, confluent } of steps) {
    const { body } = await registry.send('POST', post, JSON.stringify({ schemaType, schema }));
    expect(JSON.parse(body)).toMatchObject(confluent);
  }
});

describe('Avro schemas are compared as parsed', () => {
  const inner = (rest: string) => `"type":{"name":"I",${rest}}`;
  const SYMBOLS = '"type":"enum","symbols":["A","B"]';
  const ONE = withField('"type":{"type":"int","y":1,"x":2}');
  const OTHER = withField('"type":{"type":"int","x":2,"y":1}');

  test.each([
    ['"type":"int","y":1,"x":2', '"type":"int","x":2,"y":1'],
    ['"type":"int","x":[{"b":1.50,"a":2}]', '"type":"int","x":[{"a":2,"b":15e-1}]'],
    ['"type":"int","aliases":["c","b"]', '"type":"int","aliases":["b","c"]'],
    [inner(`${SYMBOLS},"aliases":["C","B"]`), inner(`${SYMBOLS},"aliases":["n.B","C"]`)],
    [inner('"type":"error","fields":[]'), inner('"type":"record","fields":[]')],
    [
      '"type":{"type":"map","values":"int"},"default":{"b":1,"a":2}',
      '"type":{"type":"map","values":"int"},"default":{"a":2,"b":1}',
    ],
  ])('%s is the same as %s', async (stored, wanted) => {
    const first = await register(withField(stored));
    expect(await lookUp(withField(wanted))).toMatchObject(first);
    expect(await lookUp(withField(stored), '?normalize=true')).toMatchObject(first);
    expect(await register(withField(wanted))).toMatchObject(first);
  });

  test.each([
    ['"type":"int"', '"type":"int","doc":""'],
    ['"type":"int"', '"type":"int","order":"ignore"'],
    ['"type":"int"', '"type":"int","aliases":["b"]'],
    ['"type":"int","x":[1,2]', '"type":"int","x":[2,1]'],
    ['"type":"int","x":1', '"type":{"type":"int","x":1}'],
    ['"type":"double","default":1', '"type":"double","default":1.0'],
    ['"type":"null"', '"type":"null","default":null'],
    ['"type":["int","null"]', '"type":["null","int"]'],
    ['"type":{"type":"map","values":"int"}', '"type":{"type":"map","values":"long"}'],
    [inner(SYMBOLS), inner(`${SYMBOLS},"doc":""`)],
    [inner(SYMBOLS), inner(`${SYMBOLS},"default":"A"`)],
    [inner(SYMBOLS), inner(`${SYMBOLS},"namespace":""`)],
    [inner(SYMBOLS), inner('"type":"enum","symbols":["B","A"]')],
    [inner('"type":"fixed","size":1'), inner('"type":"fixed","size":2')],
  ])('%s is not the same as %s', async (stored, wanted) => {
    expect(await register(withField(stored))).toMatchObject({ version: 1 });
    expect(await lookUp(withField(wanted))).toBe(40403);
  });

  test('normalize changes only the schema of the request', async () => {
    const body = withField('"type":"double","default":1');
    await register(body);
    expect(await lookUp(body, '?normalize=true')).toBe(40403);
  });

  test('only the same text shares its id with another subject or a deleted version', async () => {
    await register(ONE);
    expect(await register(OTHER, 't')).toMatchObject({ id: 2 });
    expect(await register(OTHER)).toMatchObject({ id: 1, version: 1 });
    await ask('DELETE /subjects/s');
    expect(await lookUp(OTHER, '?deleted=true')).toMatchObject({ id: 1, version: 1 });
    expect(await register(OTHER)).toMatchObject({ id: 2, version: 2 });
    expect(await lookUp(ONE, '?deleted=true')).toMatchObject({ id: 1, version: 1 });
  });

  test('references must be the same, or written out', async () => {
    const types = '{"type":"fixed","name":"F","namespace":"n","size":1,"y":1,"x":2}';
    for (const subject of ['f', 'g']) await register({ schema: types }, subject);
    const to = (subject: string) => ({ references: [{ name: 'n.F', subject, version: 1 }] });
    await register({ ...withField('"type":"F","y":1,"x":2'), ...to('f') });
    const reordered = withField('"type":"F","x":2,"y":1');
    expect(await lookUp({ ...reordered, ...to('f') })).toMatchObject({ id: 2 });
    expect(await lookUp({ ...reordered, ...to('g') })).toBe(40403);
    const written = withField(`"type":${types},"y":1,"x":2`);
    expect(await lookUp(written, '?normalize=true')).toMatchObject({ id: 2 });
  });

  test('only a new schema needs valid defaults and namespaces', async () => {
    const flawed = withField('"type":"string","default":null');
    expect(await register(flawed)).toBe(42201);
    expect(await ask('POST /compatibility/subjects/s/versions', flawed)).toBe(42201);
    expect(await lookUp(flawed)).toBe(40401);
    expect(await lookUp(avro('my-shop.R'))).toBe(40401);
    expect(await lookUp(avro('R', 'my-field'))).toBe(42201);
    await ask('PUT /mode/s', { mode: 'IMPORT' });
    expect(await register({ ...flawed, id: 7 })).toMatchObject({ id: 7 });
    await ask('DELETE /mode/s');
    expect(await register({ schema: ` ${flawed.schema}` })).toMatchObject({ id: 7 });
  });

  test('a lookup parses each version once, and nothing for a stored text', async () => {
    for (const doc of ['a', 'b', 'c']) await register(withField(`"type":"int","doc":"${doc}"`));
    await lookUp(ONE);
    const run = jest.spyOn(registry.platform.offload, 'run');
    expect(await lookUp(withField('"type":"int","doc":"a"'))).toMatchObject({ version: 1 });
    expect(run).toHaveBeenCalledTimes(0);
    expect(await lookUp(ONE)).toBe(40403);
    expect(run).toHaveBeenCalledTimes(1);
  });
});

test.each([
  ['JSON', '{"type":"string","title":"t"}', '{"title":"t","type":"string"}'],
  [
    'PROTOBUF',
    'syntax="proto3"; message M { int32 b = 2; int32 a = 1; }',
    'syntax="proto3"; message M { int32 a = 1; int32 b = 2; }',
  ],
])('%s schemas are compared as printed', async (schemaType, schema, sorted) => {
  await register({ schemaType, schema });
  expect(await lookUp({ schemaType, schema: ` ${schema}` })).toMatchObject({ id: 1 });
  expect(await lookUp({ schemaType, schema }, '?normalize=true')).toBe(40403);
  expect(await lookUp({ schemaType, schema: sorted })).toBe(40403);
});

describe('metadata', () => {
  const [A, AB] = [avro('R', 'a'), avro('R', 'a', 'b=0')];
  const properties = (properties: object) => ({ metadata: { properties } });
  const OWNED = properties({ owner: 'shop' });
  const numbered = (version: string) => properties({ 'confluent:version': version });

  test('is sorted, is part of the GUID, and is in all responses, also after a restart', async () => {
    const sent = {
      tags: { b: ['Y', 'X', 'Y'], a: [] },
      properties: { z: true, 10: 1, 9: '', ['__proto__']: 'p' },
      sensitive: ['z', '9'],
      unknown: 1,
    };
    const metadata = {
      tags: { a: [], b: ['X', 'Y'] },
      properties: { 10: '1', 9: '', ['__proto__']: 'p', z: 'true' },
      sensitive: ['9', 'z'],
    };
    // printf '"int"\001abXY1019__proto__pztrue9z' | md5sum
    const guid = '4e8c6446-e916-ef70-2711-48ca5e8c459a';
    const answers = [await register({ schema: '"int"', metadata: sent })];
    const [record] = await broker.messages(`schemas-${topics}`);
    expect(JSON.parse(String(record?.value)).metadata).toEqual(metadata);
    await registry.close();
    registry = await open();
    answers.push(await lookUp({ schema: '"int"', metadata }), ...(await ask('GET /schemas')));
    for (const path of ['subjects/s/versions/1', 'schemas/ids/1', `schemas/guids/${guid}`]) {
      answers.push(await ask(`GET /${path}`));
    }
    await ask('DELETE /subjects/s/versions/1');
    answers.push(await ask('GET /schemas/ids/1'));
    expect(answers.map((answer) => [answer.guid, answer.metadata])).toEqual(
      Array(7).fill([guid, metadata]),
    );
  });

  test('makes another schema, also if it is empty', async () => {
    const bodies = [A, { ...A, ...OWNED }, { ...A, metadata: { tags: {}, properties: null } }];
    const guids = new Set<string>();
    for (const [at, body] of [...bodies.entries(), ...bodies.entries()]) {
      const answer = await register(body);
      expect(answer).toMatchObject({ id: at + 1, version: at + 1 });
      guids.add(answer.guid);
    }
    expect(guids.size).toBe(3);
    expect((await ask('GET /schemas/ids/3')).metadata).toEqual({});
    expect(await register({ ...A, ...OWNED }, 't')).toMatchObject({ id: 2 });
    expect(await lookUp({ ...A, ...properties({ owners: 'hop' }) })).toBe(40403);
  });

  test('comes from the latest version if a request has none', async () => {
    await register({ ...A, ...OWNED });
    expect(await register(A)).toMatchObject({ id: 1, version: 1, ...OWNED });
    expect(await register(AB)).toMatchObject({ id: 2, version: 2, ...OWNED });
    expect(await lookUp(A)).toMatchObject({ version: 1, ...OWNED });
    const moved = properties({ team: 'billing' });
    expect(await register(moved)).toMatchObject({ id: 3, version: 3, ...AB });
    expect((await lookUp(AB)).metadata).toEqual(moved.metadata);
    expect(await lookUp(A)).toBe(40403);
  });

  test('gets confluent:version if a request names a version, and from then on', async () => {
    await register(A);
    expect(await register({ ...A, version: -1 })).toMatchObject({ id: 1, version: 1 });
    expect(await register({ ...A, version: 1 })).toBe(42201);
    expect(await register({ ...A, version: 2 })).toMatchObject({ id: 2, ...numbered('2') });
    expect(await register(AB)).toMatchObject({ id: 3, version: 3, ...numbered('3') });
    expect(await register(AB)).toMatchObject({ version: 3 });
    expect(await register({ ...AB, ...numbered('9') })).toMatchObject(numbered('4'));
    expect(await lookUp(AB)).toMatchObject({ version: 4 });
    expect(await lookUp({ ...AB, ...numbered('3') })).toMatchObject({ version: 3 });
    expect(await lookUp({ ...A, ...numbered('1') })).toMatchObject({ id: 1, version: 1 });
    expect(await lookUp({ ...A, ...numbered('3') })).toBe(40403);
  });

  test('is imported as it is', async () => {
    await ask('PUT /mode', { mode: 'IMPORT' });
    expect(await register({ ...A, ...numbered('9'), id: 1 })).toMatchObject(numbered('9'));
    expect((await register({ ...AB, id: 2, version: 2 })).metadata).toBeUndefined();
    expect(await register({ ...A, ...OWNED, id: 1 }, 't')).toBe(42205);
  });

  test('finds the latest version with some properties', async () => {
    for (const patch of ['1', '2']) await register({ ...A, ...properties({ major: '1', patch }) });
    const find = (query: string) => ask(`GET /subjects/s/metadata?${query}`);
    expect(await find('key=major&value=1')).toMatchObject({ version: 2, ...A });
    expect(await find('key=major&key=patch&value=1&value=1')).toMatchObject({ version: 1 });
    await ask('DELETE /subjects/s/versions/2');
    expect(await find('key=patch&value=2')).toBe(40403);
    expect(await find('key=patch&value=2&deleted=true')).toMatchObject({ version: 2 });
    expect(await ask('GET /subjects/t/metadata')).toBe(40401);
  });

  test.each([
    ['is a string', 'owner'],
    ['is an array', []],
    ['has a nested property', { properties: { a: {} } }],
    ['has a null property', { properties: { a: null } }],
    ['has a number that would lose digits', { properties: { a: 2 ** 63 } }],
    ['has a tag without an array', { tags: { a: 'PII' } }],
    ['has too many strings', { sensitive: Array.from({ length: 5001 }, (_, at) => `${at}`) }],
  ])('is rejected if it %s', async (_, metadata) => {
    expect(await register({ ...A, metadata })).toBe(400);
  });
});
