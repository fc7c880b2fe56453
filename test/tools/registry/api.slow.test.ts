/** The REST API responds as Confluent Schema Registry 8.3.1 does. */

import { type RunningBroker, startBroker } from '../../../src';
import { RegistryClient } from '../../../src/tools/schemas/client';
import { avro, registryOn, type TestRegistry } from './support';

let broker: RunningBroker;
let registry: TestRegistry;
let ask: TestRegistry['ask'];
let topics = 0;

beforeAll(async () => {
  broker = await startBroker();
});
beforeEach(async () => {
  registry = await registryOn(broker.bootstrapServers, { topic: `schemas-${++topics}` });
  ask = registry.ask;
});
afterEach(() => registry.close());
afterAll(() => broker.stop());

const register = (subject: string, body: object, query = '') =>
  ask(`POST /subjects/${encodeURIComponent(subject)}/versions${query}`, body);
const messageOf = async (path: string, body: object) =>
  JSON.parse((await registry.send('POST', path, JSON.stringify(body))).body).message;

const [A, AB, AC] = [avro('R', 'a'), avro('R', 'a', 'b=0'), avro('R', 'a', 'c')];
const ADDRESS = avro('Address', 'zip');
const user = (version: number) => ({
  schema: '{"type":"record","name":"User","fields":[{"name":"home","type":"Address"}]}',
  references: [{ name: 'Address', subject: 'address', version }],
});

describe('schemas and versions', () => {
  test('a number in a string is decimal, and a blank one is absent', async () => {
    expect(await register('s', { ...A, id: '', version: '1' })).toMatchObject({ id: 1 });
    const message = await messageOf('/subjects/s/versions', { ...AB, version: '0x2' });
    expect(message).toContain("'version' must be an integer");
  });

  test('a schema has one id in all subjects, and one version in each', async () => {
    const first = await register('s', { schema: '{ "type": "string" }' });
    const guid = '095d71cf-1255-6b9d-5e33-0ad575b3df5d';
    expect(first).toEqual({ id: 1, version: 1, guid, schemaType: 'AVRO', schema: '"string"' });
    expect(await register('s', { schema: '"string"' })).toMatchObject(first);
    expect(await register('a/b %', A)).toMatchObject({ id: 2, version: 1 });
    expect(await register('a/b %', AB)).toMatchObject({ id: 3, version: 2 });
    expect(await register('t', AB)).toMatchObject({ id: 3, version: 1 });

    const version = { ...first, subject: 's', ts: expect.any(Number), deleted: false };
    for (const name of ['1', 'latest', '-1', 'LATEST/']) {
      expect(await ask(`GET /subjects/s/versions/${name}`)).toEqual(version);
    }
    expect(await ask('POST /subjects/:.:s', { schema: '"string"' })).toEqual(version);
    expect(await ask('GET /schemas/ids/1')).toEqual({ ...version, id: undefined });
    expect(await ask('GET /schemas/ids/3?subject=t&fetchMaxId=True')).toMatchObject({
      subject: 't',
      maxId: 3,
    });
    expect(await ask(`GET /schemas/guids/${guid}`)).toMatchObject({ guid, schema: '"string"' });
    expect(await ask(`GET /schemas/guids/${guid}/ids`)).toEqual([{ context: '.', id: 1 }]);
    expect((await registry.send('GET', '/schemas/ids/2/schema')).body).toBe(A.schema);
    expect((await registry.send('GET', '/subjects/t/versions/1/schema')).body).toBe(AB.schema);
    expect(await ask('GET /schemas/ids/3/subjects')).toEqual(['a/b %', 't']);
    expect(await ask('GET /schemas/ids/3/versions?offset=1')).toEqual([
      { subject: 't', version: 1 },
    ]);
  });

  test('the same text in another format is another schema', async () => {
    const schema = '{"type":"string","title":"t"}';
    expect(await register('avro', { schema })).toMatchObject({ id: 1, schema });
    expect(await register('json', { schema, schemaType: 'JSON' })).toMatchObject({ id: 2, schema });
  });

  test('a subject can be a long path, also over HTTP', async () => {
    const subject = `${'directory/'.repeat(100)}ü.proto`;
    await register(subject, A);
    const path = `/subjects/${encodeURIComponent(subject)}/versions/`;
    expect(await (await fetch(registry.url + path)).json()).toEqual([1]);
  });

  test('lists are sorted, and take a prefix, an offset and a limit', async () => {
    for (const subject of ['b', 'ab', 'B', 'aa']) await register(subject, A);
    await register('aa', AB);
    expect(await ask('GET /subjects')).toEqual(['B', 'aa', 'ab', 'b']);
    expect(await ask('GET /subjects?subjectPrefix=:*:a')).toEqual(['aa', 'ab']);
    expect(await ask('GET /subjects?offset=1&limit=2')).toEqual(['aa', 'ab']);
    expect(await ask('GET /subjects?offset=9&limit=-1')).toEqual([]);
    expect(await ask('GET /subjects/aa/versions?limit=1')).toEqual([1]);
    expect(await ask('GET /schemas?subjectPrefix=a&latestOnly=true')).toMatchObject([
      { subject: 'aa', version: 2, id: 2, ...AB },
      { subject: 'ab', version: 1, id: 1, ...A },
    ]);
  });

  test('normalize counts as a parameter and in the config', async () => {
    const withKeys = (keys: string) => ({ schemaType: 'JSON', schema: `{${keys}}` });
    const sorted = withKeys('"title":"t","type":"string"');
    const unsorted = withKeys('"type":"string","title":"t"');
    await register('s', sorted);
    expect(await ask('POST /subjects/s?normalize=False', unsorted)).toBe(40403);
    expect(await ask('POST /subjects/s?normalize=True', unsorted)).toMatchObject({ id: 1 });
    expect(await ask('PUT /config', { normalize: true })).toEqual({ normalize: true });
    expect(await register('s', unsorted)).toMatchObject({ id: 1, version: 1 });
  });

  test('a request can name the version that it expects', async () => {
    await register('s', A);
    expect(await register('s', { ...AB, version: 3 })).toBe(42201);
    expect(await register('s', { ...AB, version: 2 })).toMatchObject({ version: 2 });
    expect(await register('s', { ...A, version: -1 })).toMatchObject({ id: 3, version: 3 });
  });

  test('what does not exist or is not valid has its code', async () => {
    await register('s', A);
    const large = JSON.stringify({ type: 'int', note: 'a'.repeat(1_100_000) });
    const cases: [string, object | undefined, number][] = [
      ['GET /subjects/t/versions', undefined, 40401],
      ['GET /subjects/t/versions/1', undefined, 40401],
      ['GET /subjects/s/versions/2', undefined, 40402],
      ['GET /subjects/s/versions/0', undefined, 42202],
      ['GET /subjects/s/versions/2147483648', undefined, 42202],
      ['DELETE /subjects/s/versions/first', undefined, 42202],
      ['GET /schemas/ids/2', undefined, 40403],
      ['GET /schemas/ids/2/versions', undefined, 40403],
      ['GET /schemas/ids/x', undefined, 404],
      ['GET /schemas/guids/x', undefined, 40403],
      ['GET /subjects?limit=x', undefined, 400],
      ['GET /subjects/%ff/versions', undefined, 400],
      ['GET /nothing', undefined, 404],
      ['GET /subjects/s', undefined, 405],
      ['POST /subjects/t', A, 40401],
      ['POST /subjects/s', AB, 40403],
      ['POST /subjects/t/versions', undefined, 422],
      ['POST /subjects/t/versions', {}, 42201],
      ['POST /subjects/t/versions', [], 400],
      ['POST /subjects/t/versions', { schema: { type: 'string' } }, 400],
      ['POST /subjects/t/versions', { schema: '"nothing"' }, 42201],
      ['POST /subjects/t/versions', { ...A, schemaType: 'XML' }, 42201],
      ['POST /subjects/t/versions', { ...A, references: [null] }, 42201],
      ['POST /subjects/t/versions', { ...A, id: 7 }, 42205],
      ['POST /subjects/t/versions', { ...A, more: Array(10_001).fill(0) }, 413],
      ['POST /subjects/t/versions', { schema: large }, 42209],
      ['POST /subjects/a%00/versions', A, 42208],
      [`POST /subjects/${'a'.repeat(4097)}/versions`, A, 42208],
      ['POST /subjects/__GLOBAL/versions', A, 42208],
      ['PUT /config/s', { compatibility: 'SOME' }, 42203],
      ['PUT /mode/s', { mode: 'SOME' }, 42204],
      ['GET /config/s', undefined, 40408],
      ['GET /mode/s', undefined, 40409],
      ['DELETE /config/s', undefined, 40401],
      ['DELETE /mode/s', undefined, 40401],
    ];
    for (const [request, body, code] of cases) {
      expect([request, await ask(request, body)]).toEqual([request, code]);
    }
    expect((await registry.send('PUT', '/config', '{')).status).toBe(400);
    expect(await ask('GET /subjects?deleted=true')).toEqual(['s']);
  });

  test('the server describes itself', async () => {
    expect(await ask('GET /')).toEqual({});
    expect(await ask('GET /contexts')).toEqual(['.']);
    expect(await ask('GET /schemas/types')).toEqual(['AVRO', 'JSON', 'PROTOBUF']);
    expect(await ask('GET /associations/resources/-/orders')).toEqual([]);
    const { clusterId } = await registry.client.fetchMetadata([]);
    expect((await ask('GET /v1/metadata/id')).scope.clusters['kafka-cluster']).toBe(clusterId);
    expect(await ask('GET /v1/metadata/deployment')).toEqual({ attributes: [] });
  });

  test('what ottla cannot do is rejected by name, unless it is empty', async () => {
    const rules = { domainRules: [{ name: 'encrypt', type: 'ENCRYPT' }] };
    const path = '/subjects/s/versions';
    expect(await messageOf(path, { ...A, ruleSet: rules })).toMatch(/not support rules and encr/);
    expect(await messageOf('/subjects/:.c:s/versions', A)).toMatch(/not support contexts/);
    expect(await messageOf('/contexts/.c/subjects/s', A)).toMatch(/not support contexts/);
    expect(await messageOf('/dek-registry/v1/keks', {})).toMatch(/not support encryption/);
    expect(await ask('PUT /config/s', { alias: 't' })).toBe(42205);
    expect(await ask('PUT /config', { validateNewSchemas: false })).toBe(42205);
    expect(await ask('PUT /config', { defaultRuleSet: rules })).toBe(42205);
    expect(await ask('PUT /config', { defaultMetadata: { properties: { a: '' } } })).toBe(42205);
    const empty = { metadata: null, ruleSet: { domainRules: [] } };
    expect(await register('s', { ...A, ...empty, references: null })).toMatchObject({ id: 1 });
  });
});

describe('compatibility', () => {
  test('a rejection names the field, the reason and the version', async () => {
    await register('s', A);
    expect(await register('s', AC)).toBe(40901);
    expect(await messageOf('/subjects/s/versions', AC)).toMatch(
      /READER_FIELD_MISSING_DEFAULT_VALUE.*\bc\b.*default.*oldSchemaVersion: 1/,
    );
    expect(await register('s', { schemaType: 'JSON', schema: '{}' })).toBe(40901);
  });

  test('each level checks its direction and its versions', async () => {
    await ask('PUT /config/s', { compatibility: 'none' });
    await register('s', avro('R', 'a'));
    await register('s', avro('R', 'b'));
    const candidates = [avro('R', 'b'), avro('R'), avro('R', 'a', 'b'), avro('R', 'c')];
    const expected = {
      NONE: [true, true, true, true],
      BACKWARD: [true, true, false, false],
      BACKWARD_TRANSITIVE: [false, true, false, false],
      FORWARD: [true, false, true, false],
      FORWARD_TRANSITIVE: [false, false, true, false],
      FULL: [true, false, false, false],
      FULL_TRANSITIVE: [false, false, false, false],
    };
    for (const [compatibility, verdicts] of Object.entries(expected)) {
      await ask('PUT /config/s', { compatibility });
      const checks = candidates.map((body) => ask('POST /compatibility/subjects/s/versions', body));
      const found = (await Promise.all(checks)).map((answer) => answer.is_compatible);
      expect([compatibility, found]).toEqual([compatibility, verdicts]);
    }
    const check = (path: string, body = A) => ask(`POST /compatibility/subjects/${path}`, body);
    expect(await check('s/versions/1')).toEqual({ is_compatible: true });
    expect(await check('s/versions/latest')).toEqual({ is_compatible: false });
    expect(await check('t/versions/latest?verbose=true')).toEqual({
      is_compatible: true,
      messages: [],
    });
    expect(await check('t/versions/1')).toBe(40402);
    expect(await check('s/versions', { schema: '{' })).toBe(42201);
    expect(await check('s/versions?verbose=true', { schema: '{' })).toEqual({
      is_compatible: false,
      messages: [expect.stringMatching(/^Invalid schema/)],
    });
  });

  test('a soft-deleted version does not count', async () => {
    await register('s', A);
    await ask('DELETE /subjects/s');
    expect(await ask('POST /compatibility/subjects/s/versions', AC)).toEqual({
      is_compatible: true,
    });
    expect(await register('s', AC)).toMatchObject({ version: 2 });
  });

  test('a config is merged, inherited and deleted', async () => {
    expect(await ask('GET /config')).toEqual({ compatibilityLevel: 'BACKWARD' });
    await ask('PUT /config', { compatibility: 'FULL' });
    expect(await ask('GET /config/s?defaultToGlobal=true')).toEqual({ compatibilityLevel: 'FULL' });
    await ask('PUT /config/s', { normalize: false });
    const merged = await ask('PUT /config/s', { compatibility: 'NONE' });
    expect(merged).toEqual({ compatibility: 'NONE', normalize: false });
    expect(await ask('DELETE /config/s')).toEqual({ compatibilityLevel: 'NONE', normalize: false });
    expect(await ask('DELETE /config')).toEqual({ compatibilityLevel: 'FULL' });
    expect(await ask('GET /config')).toEqual({ compatibilityLevel: 'BACKWARD' });
  });
});

describe('references', () => {
  test('a reference must be live, and keeps its target from being deleted', async () => {
    expect(await register('user', user(1))).toBe(42201);
    await register('address', ADDRESS);
    expect(await register('user', user(-1))).toMatchObject({ id: 2, ...user(1) });
    expect(await ask('GET /subjects/address/versions/latest/referencedby')).toEqual([2]);
    expect(await ask('DELETE /subjects/address')).toBe(42206);
    const { body } = await registry.send('DELETE', '/subjects/address');
    expect(body).toMatch(/has a reference to version 1 of 'address'/);
    expect(await ask('DELETE /subjects/address/versions/1')).toBe(42206);
    await ask('DELETE /subjects/user');
    expect(await ask('GET /subjects/address/versions/1/referencedby')).toEqual([]);
    expect(await ask('DELETE /subjects/address')).toEqual([1]);
    expect(await register('other', user(1))).toBe(42201);
    expect(await ask('DELETE /subjects/address?permanent=true')).toBe(42206);
  });

  test('what a soft-deleted schema refers to outlasts a new registration and an import', async () => {
    await register('address', ADDRESS);
    await register('user', user(1));
    await ask('DELETE /subjects/user');
    await ask('DELETE /subjects/address');
    expect(await ask('PUT /mode/address', { mode: 'IMPORT' })).toBe(42206);
    await register('address', ADDRESS);
    expect(await ask('GET /subjects/address/versions?deleted=true')).toEqual([1, 2]);
  });

  test('a reference within a subject does not keep that subject from being deleted', async () => {
    await ask('PUT /config', { compatibility: 'NONE' });
    await register('address', ADDRESS);
    await register('address', user(1));
    expect(await ask('DELETE /subjects/address')).toEqual([1, 2]);
  });

  test('normalize sorts the references, and removes those that repeat', async () => {
    const to = (subject: string) => ({ name: subject, subject, version: 1 });
    for (const subject of ['a', 'b']) await register(subject, avro(subject));
    const body = { ...A, references: ['b', 'a', 'b'].map(to) };
    expect((await register('s', body, '?normalize=true')).references).toEqual([to('a'), to('b')]);
  });

  test('compatibility is checked through references', async () => {
    await ask('PUT /config/address', { compatibility: 'NONE' });
    await register('address', ADDRESS);
    await register('address', avro('Address', 'zip', 'floor'));
    await register('user', user(1));
    expect(await register('user', user(2))).toBe(40901);
  });

  test('an Avro schema with its references written out finds the version', async () => {
    await register('address', ADDRESS);
    await register('user', user(1));
    const { schema } = await ask('GET /schemas/ids/2?format=resolved');
    expect(schema).toContain('zip');
    expect(await ask('POST /subjects/user', { schema })).toMatchObject({ id: 2, ...user(1) });
    expect(await register('user', { schema })).toMatchObject({ id: 2, version: 1 });
  });
});

describe('deletes', () => {
  test('a soft delete hides a version, and a hard delete frees its number but not its id', async () => {
    await register('s', A);
    await register('s', AB);
    await ask('PUT /config/s', { compatibility: 'FULL' });
    expect(await ask('DELETE /subjects/s/versions/2?permanent=true')).toBe(40407);
    expect(await ask('DELETE /subjects/s/versions/latest')).toBe(2);
    expect(await ask('DELETE /subjects/s/versions/2')).toBe(40406);
    expect(await ask('GET /subjects/s/versions/2')).toBe(40402);
    expect(await ask('GET /subjects/s/versions/2?deleted=true')).toMatchObject({ deleted: true });
    expect(await ask('GET /subjects/s/versions?deletedOnly=true')).toEqual([2]);
    expect(await ask('GET /subjects/s/versions?deletedAsNegative=true')).toEqual([1, -2]);
    expect(await ask('GET /schemas/ids/2')).toMatchObject(AB);
    expect(await ask('GET /schemas/ids/2/subjects')).toEqual([]);
    expect(await ask('POST /subjects/s', AB)).toBe(40403);
    expect(await ask('POST /subjects/s?deleted=true', AB)).toMatchObject({ version: 2 });
    expect(await ask('DELETE /subjects/s/versions/2?permanent=true')).toBe(2);
    expect(await ask('GET /schemas/ids/2')).toBe(40403);
    expect(await register('s', AB)).toMatchObject({ id: 3, version: 2 });

    expect(await ask('DELETE /subjects/s?permanent=true')).toBe(40405);
    expect(await ask('DELETE /subjects/s')).toEqual([1, 2]);
    expect(await ask('DELETE /subjects/s')).toBe(40404);
    expect(await ask('GET /subjects')).toEqual([]);
    expect(await ask('GET /subjects?deletedOnly=true')).toEqual(['s']);
    expect(await ask('GET /config/s')).toEqual({ compatibilityLevel: 'FULL' });
    expect(await register('s', A)).toMatchObject({ id: 1, version: 3 });
    expect(await ask('GET /subjects/s/versions?deleted=true')).toEqual([2, 3]);
    await ask('DELETE /subjects/s');
    expect(await ask('DELETE /subjects/s?permanent=true')).toEqual([2, 3]);
    expect(await ask('DELETE /subjects/s')).toBe(40401);
    expect(await ask('GET /config/s')).toBe(40408);
  });

  test('the config of a subject is removed by the hard delete of its last version', async () => {
    await register('s', A);
    await ask('PUT /config/s', { compatibility: 'FULL' });
    await ask('DELETE /subjects/s/versions/1');
    await ask('DELETE /subjects/s/versions/1?permanent=true');
    expect(await ask('GET /config/s')).toBe(40408);
  });

  test('deleteSubjects() ignores modes and references, and leaves the ids readable', async () => {
    await register('address', ADDRESS);
    await register('user', user(1));
    await ask('PUT /config/empty', { compatibility: 'NONE' });
    await ask('PUT /mode', { mode: 'READONLY' });
    await registry.deleteSubjects();
    expect(await ask('GET /subjects')).toEqual([]);
    expect(await ask('GET /config/empty')).toBe(40408);
    expect(await ask('GET /mode')).toEqual({ mode: 'READWRITE' });
    expect(await ask('GET /schemas/ids/2')).toMatchObject({ schema: user(1).schema });
  });

  test('after deleteSubjects(), versions start at 1 and old ids keep their meaning', async () => {
    const client = new RegistryClient(registry.send);
    const meanings = new Map<number, unknown>();
    for (const field of ['zip', 'town', 'zip']) {
      expect(await register('address', avro('Address', field))).toMatchObject({ version: 1 });
      const { id, version } = await register('user', user(1));
      expect([version, meanings.has(id)]).toEqual([1, false]);
      meanings.set(id, (await client.fetchSchema(id)).source);
      await registry.deleteSubjects();
      for (const [old, source] of meanings) {
        expect((await client.fetchSchema(old)).source).toEqual(source);
      }
    }
  });

  test('deleteSubjects() keeps more schemas than fit into one batch', async () => {
    const large = (id: number) => ({ schema: `{"type":"int","note":"${id}${'x'.repeat(4e5)}"}` });
    for (const id of [1, 2, 3]) await register(`s${id}`, large(id));
    await registry.deleteSubjects();
    for (const id of [1, 2, 3])
      expect(await ask(`GET /schemas/ids/${id}`)).toMatchObject(large(id));
  });
});

describe('modes', () => {
  test('READONLY rejects changes, but finds a schema that exists', async () => {
    await register('s', A);
    expect(await ask('PUT /mode', { mode: 'readonly' })).toEqual({ mode: 'READONLY' });
    expect(await register('s', A)).toMatchObject({ id: 1 });
    expect(await register('s', AB)).toBe(42205);
    expect(await ask('DELETE /subjects/s')).toBe(42205);
    expect(await ask('DELETE /subjects/s/versions/1')).toBe(42205);
    expect(await ask('PUT /config/s', { compatibility: 'NONE' })).toBe(42205);
    expect(await ask('DELETE /config')).toBe(42205);
    await ask('PUT /mode/s', { mode: 'READWRITE' });
    expect(await register('s', AB)).toMatchObject({ id: 2 });
    expect(await ask('DELETE /mode/s')).toEqual({ mode: 'READWRITE' });
    expect(await ask('GET /mode/s?defaultToGlobal=true')).toEqual({ mode: 'READONLY' });
  });

  test('READONLY_OVERRIDE overrules the mode of a subject', async () => {
    await ask('PUT /mode/s', { mode: 'READWRITE' });
    await ask('PUT /mode', { mode: 'READONLY_OVERRIDE' });
    expect(await register('s', A)).toBe(42205);
  });

  test('after the import of the highest id, a new schema is rejected', async () => {
    await ask('PUT /mode/s', { mode: 'IMPORT' });
    await register('s', { ...A, id: 2 ** 31 - 1 });
    expect(await register('t', AB)).toBe(42205);
  });

  test('a recursive delete of the global mode also removes the modes of subjects', async () => {
    await ask('PUT /mode/s', { mode: 'READONLY' });
    await ask('DELETE /mode');
    expect(await ask('GET /mode/s')).toEqual({ mode: 'READONLY' });
    await ask('DELETE /mode?recursive=true');
    expect(await ask('GET /mode/s')).toBe(40409);
  });

  test('IMPORT takes ids and versions without a check, but gives no id to two schemas', async () => {
    await register('old', avro('Old'));
    expect(await ask('PUT /mode', { mode: 'IMPORT' })).toBe(42205);
    await ask('DELETE /subjects/old');
    await ask('PUT /mode', { mode: 'IMPORT' });
    expect(await ask('GET /subjects?deleted=true')).toEqual([]);
    expect(await register('s', A)).toBe(42205);
    expect(await register('s', { ...A, id: 100, version: 5 })).toMatchObject({ id: 100 });
    expect(await register('s', { ...AC, id: 50, version: 2 })).toMatchObject({ version: 2 });
    expect(await register('s', { ...A, id: 100, version: 5 })).toMatchObject({ version: 5 });
    expect(await register('t', { ...AB, id: 100 })).toBe(42205);
    await register('address', { ...A, id: 100, version: 1 });
    expect(await register('address', { ...ADDRESS, id: 7, version: 1 })).toMatchObject({ id: 7 });
    await register('user', { ...user(1), id: 8 });
    expect(await register('address', { ...A, id: 100, version: 1 })).toBe(42206);
    await ask('DELETE /mode');
    expect(await register('s', AB)).toMatchObject({ id: 101, version: 6 });
    expect(await ask('GET /subjects/s/versions')).toEqual([2, 5, 6]);
    expect(await ask('PUT /mode/s?force=true', { mode: 'IMPORT' })).toEqual({ mode: 'IMPORT' });
  });
});

test('the client can prefer a subject with a lone surrogate', async () => {
  const send = jest.fn().mockResolvedValue({ value: A });
  await new RegistryClient(send).fetchSchema(1, '\ud800');
  expect(send).toHaveBeenCalledWith('GET', '/schemas/ids/1?subject=%EF%BF%BD', undefined);
});
