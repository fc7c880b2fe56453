/** What the state of a registry costs in work and in memory. */
import { nodeClock } from '../../../src/platform/clock/node-clock';
import type { Version } from '../../../src/tools/registry/model';
import { SchemaService } from '../../../src/tools/registry/schemas';
import { State } from '../../../src/tools/registry/state';
import type { SchemaWorker } from '../../../src/tools/schemas/schema-worker';

test.each(['DELETE_SUBJECT', 'CLEAR_SUBJECT'])('a repeated %s visits few versions', (keytype) => {
  const state = new State(0);
  const replay = (key: object, value: Record<string, unknown>) =>
    Array.from(state.apply({ subject: 's', ...key }, value, 0, 'registry'));
  const put = (version: number, deleted: boolean) =>
    replay({ keytype: 'SCHEMA', version }, { id: 1, schema: '"int"', deleted });
  for (let version = 1; version <= 1000; version++) put(version, version <= 500);
  replay({ keytype }, { version: 500 });

  let reads = 0;
  for (const stored of state.listVersions('s', { includeDeleted: true })) {
    for (const [name, value] of Object.entries(stored)) {
      const get = () => {
        reads++;
        return value;
      };
      Object.defineProperty(stored, name, { get, set: () => {} });
    }
  }
  put(1, keytype === 'CLEAR_SUBJECT');
  replay({ keytype }, { version: 500 });
  expect(reads).toBeLessThan(100);
  expect(state.listVersions('s')).toHaveLength(500);
  expect(state.listVersions('s', { includeDeleted: true })).toHaveLength(
    keytype === 'CLEAR_SUBJECT' ? 500 : 1000,
  );
});

const keyOf = (version: number) => ({ keytype: 'SCHEMA', subject: 's', version });

test('the names of references count for the limit on memory, until they are removed', () => {
  const state = new State(0);
  const references = [{ name: 'n'.repeat(1000), subject: 't', version: 1 }];
  Array.from(state.apply(keyOf(1), { id: 1, schema: '"int"', references }, 0, 'registry'));
  expect(state.sizeInBytes).toBeGreaterThan(1000);
  Array.from(state.apply(keyOf(1), null, 0, 'registry'));
  expect(state.sizeInBytes).toBe(0);
});

const LONG = 'x'.repeat(100_000);

test.each([
  ['a schema', keyOf(1), { id: 1, schema: LONG }],
  ['a schema that is not Latin-1', keyOf(1), { id: 1, schema: `€${LONG.slice(50_000)}` }],
  ['a type', keyOf(1), { id: 1, schema: '', schemaType: LONG }],
  ['tiny rules', keyOf(1), { id: 1, schema: '', ruleSet: Array(2000).fill({}) }],
  ['a config', { keytype: 'CONFIG', subject: 's' }, { [LONG]: 1 }],
])('%s counts for the limit on memory, until it is removed', (_, key, value) => {
  const state = new State(0);
  Array.from(state.apply(key, value, 0, 'registry'));
  expect(state.sizeInBytes).toBeGreaterThan(100_000);
  Array.from(state.apply(key, null, 0, 'registry'));
  expect(state.sizeInBytes).toBe(0);
});

test('a schema counts once for all its versions', () => {
  const state = new State(0);
  for (const at of [1, 2, 3])
    Array.from(state.apply(keyOf(at), { id: 1, schema: LONG }, 0, 'registry'));
  Array.from(state.apply(keyOf(1), null, 0, 'registry'));
  expect(Math.round(state.sizeInBytes / LONG.length)).toBe(1);
});

test('a lookup ends at the newest version that has the schema', async () => {
  const state = new State(0);
  for (const at of [1, 2])
    Array.from(state.apply(keyOf(at), { id: 1, schema: '"int"' }, 0, 'registry'));
  const [older, newer] = state.listVersions('s') as [Version, Version];
  const get = jest.fn();
  Object.defineProperty(older, 'guid', { get });
  const schemas = new SchemaService(nodeClock(), {} as SchemaWorker, 'NONE', () => {});
  expect(await schemas.findMatchWithInheritance(state, 's', [older, newer], newer)).toBe(newer);
  expect(get).not.toHaveBeenCalled();
});

test('a schema is parsed with the versions to which its references were pinned', async () => {
  const state = new State(0);
  Array.from(state.apply(keyOf(1), { id: 1, schema: '"int"' }, 0, 'registry'));
  const identify = jest.fn().mockResolvedValue({ text: '"a"', identity: 'a' });
  const worker = { identify } as unknown as SchemaWorker;
  const candidate = new SchemaService(nodeClock(), worker, 'NONE', () => {}).toCandidate(
    state,
    't',
    {
      schemaType: 'AVRO',
      schema: '"a"',
      references: ['a', 'b'].map((name) => ({ name, subject: 's', version: -1 })),
      id: undefined,
      version: undefined,
      normalize: false,
    },
  );
  Array.from(state.apply(keyOf(2), { id: 2, schema: '"long"' }, 0, 'registry'));
  await candidate;
  expect(identify.mock.calls[0][0].references).toMatchObject([
    { text: '"int"' },
    { text: '"int"' },
  ]);
});
