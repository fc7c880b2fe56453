import { OperatorError } from '../../../src/base/operator-error';
import { nodeClock } from '../../../src/platform/clock/node-clock';
import { StatusError } from '../../../src/platform/network/status-error';
import { inlineOffload } from '../../../src/platform/workers/inline-offload';
import { createHttpSend, RegistryClient, type Send } from '../../../src/tools/schemas/client';
import { parseFrame } from '../../../src/tools/schemas/frame';
import { RecordCodec } from '../../../src/tools/schemas/records';

const hex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex');
const frame = (id: number, payload = '02') => ({ id, payload: hex(payload) });
const record = (name: string, fields: object) =>
  JSON.stringify({
    type: 'record',
    name,
    fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
  });

const inline = inlineOffload(nodeClock());
/** Like a worker thread, it returns copies. */
const copyingOffload: typeof inline = {
  ...inline,
  run: async (...job) => structuredClone(await inline.run(...job)),
};

/** Another product's registry, which has these responses and counts its requests. */
function registryWith(responses: Record<string, unknown>, offload = inline) {
  const paths: string[] = [];
  const send: Send = async (_method, path) => {
    paths.push(path);
    const found = responses[path];
    if (found instanceof OperatorError) throw found;
    if (found !== undefined) return { status: 200, body: JSON.stringify(found) };
    return { status: 404, body: '{"error_code":40403,"message":"Schema not found"}' };
  };
  return { paths, codec: new RecordCodec(new RegistryClient(send), offload) };
}

describe('the schema of a key or value', () => {
  const guid = '00112233-4455-6677-8899-aabbccddeeff';
  const header = (key: string, value: string) => [{ key, value: hex(value) }];
  const withGuid = header('__value_schema_id', `01${guid.replaceAll('-', '')} 00`);

  test('is named by its first bytes, or else by a header with the path to the message', () => {
    expect(parseFrame(hex('00 00000007 02'), [], 'value')).toEqual(frame(7));
    expect(parseFrame(hex('02'), withGuid, 'value')).toEqual({ id: guid, payload: hex('00 02') });
    expect(parseFrame(hex('02'), header('__key_schema_id', '00 00000007'), 'key')).toEqual(
      frame(7),
    );
  });

  test('is that of the last header, if there are several', () => {
    const headers = [...withGuid, ...header('__value_schema_id', '00 00000007')];
    expect(parseFrame(hex('02'), headers, 'value')).toEqual(frame(7));
  });

  test.each([
    ['a tombstone', null],
    ['a small Long', hex('00000000 00000007')],
    ['a negative id', hex('00 ffffffff 02')],
    ['too few bytes', hex('00 000007')],
    ['a GUID outside a header', hex(`01${'ab'.repeat(17)}`)],
  ])('is not found in %s, or in the header of the other part', (_name, bytes) => {
    expect(parseFrame(bytes, withGuid, 'key')).toBeUndefined();
  });
});

describe('decoding', () => {
  test('gives all records of a schema one type, so that a search looks at it once', async () => {
    const { codec } = registryWith({ '/schemas/ids/1': { schema: '"long"' } }, copyingOffload);
    const decoded = await codec.decode(Array.from({ length: 2500 }, () => frame(1)));
    const types = new Set(decoded.map((result) => 'type' in result && result.type));
    expect([...types]).toMatchObject([{ row: 0 }]);
  });

  test('keeps the order of records with different schemas, and fetches each schema once', async () => {
    const { codec, paths } = registryWith({
      '/schemas/ids/1': { schema: '"long"' },
      '/schemas/ids/2': { schema: '"string"' },
    });
    const frames = [frame(1), frame(2, '0261'), frame(3), frame(1, '04'), frame(2, 'ff')];
    const expected = [
      { json: '1' },
      { json: '"a"' },
      { problem: 'The registry has no schema with the id 3.' },
      { json: '2' },
      { problem: expect.any(String) },
    ];
    expect(await codec.decode(frames)).toMatchObject(expected);
    expect(await codec.decode(frames)).toMatchObject(expected);
    expect(paths.filter((path) => !path.endsWith('3'))).toHaveLength(2);
  });

  test('follows references of references, and ends if they form a cycle', async () => {
    const to = (name: string) => ({ name, subject: `a/${name}`, version: 1 });
    const { codec } = registryWith({
      '/schemas/ids/1': { schema: record('A', { b: 'B', c: 'C' }), references: [to('B'), to('C')] },
      '/subjects/a%2FB/versions/1?deleted=true': {
        schema: record('B', { c: 'C' }),
        references: [to('C')],
      },
      '/subjects/a%2FC/versions/1?deleted=true': {
        schema: record('C', { n: 'int' }),
        references: [to('B')],
      },
    });
    const json = '{"b":{"c":{"n":1}},"c":{"n":2}}';
    expect(await codec.decode([frame(1, '02 04')])).toMatchObject([{ json }]);
  });

  test('stops fetching references that are too long together', async () => {
    const to = (subject: string) => ({ name: subject, subject, version: 1 });
    const large = { schema: ' '.repeat(1024 * 1024) };
    const { codec, paths } = registryWith({
      '/schemas/ids/1': { schema: '"int"', references: ['a', 'b', 'c'].map(to) },
      '/subjects/a/versions/1?deleted=true': large,
      '/subjects/b/versions/1?deleted=true': large,
    });
    const problem = expect.stringContaining('with 2097152 characters');
    expect(await codec.decode([frame(1)])).toMatchObject([{ problem }]);
    expect(paths).toHaveLength(3);
  });

  test('fetches a limited number of unknown ids, and does not call the rest unknown', async () => {
    const { codec, paths } = registryWith({});
    const results = await codec.decode(Array.from({ length: 500 }, (_, index) => frame(index + 1)));
    expect(paths.length).toBeLessThan(200);
    expect(results.at(-1)).toEqual({ problem: expect.stringContaining('gave up') });
  });

  test('queries an unreachable registry only once, and says so for each record', async () => {
    const problem = 'Cannot reach it.';
    const { codec, paths } = registryWith({ '/schemas/ids/1': new OperatorError(problem) });
    expect(await codec.decode([frame(1), frame(2)])).toMatchObject([{ problem }, { problem }]);
    expect(paths).toHaveLength(1);
  });

  test.each([
    null,
    [],
    { schema: 1 },
    { schema: '"int"', schemaType: 'XML' },
    { schema: '"int"', references: 7 },
    { schema: '"int"', references: [null] },
    { schema: '"int"', references: [{ name: 'a', subject: '\ud800', version: 1 }] },
    { schema: '{' },
  ])('reports a problem if the registry responds with %j', async (response) => {
    const { codec } = registryWith({ '/schemas/ids/1': response });
    expect(await codec.decode([frame(1)])).toMatchObject([{ problem: expect.any(String) }]);
  });
});

test('encoding starts each value with the id, and says which of many values does not fit', async () => {
  const { codec } = registryWith({ '/subjects/s/versions/latest': { id: 258, schema: '"int"' } });
  expect(await codec.encode({ subject: 's' }, ['1'])).toEqual([hex('00 00000102 02')]);
  const texts = [...Array<string>(2500).fill('1'), '"tea"'];
  await expect(codec.encode({ subject: 's' }, texts)).rejects.toMatchObject({
    index: 2500,
    message: expect.stringContaining('"tea"'),
  });
});

describe('a registry over HTTP', () => {
  const failing = (error: Error) =>
    new RegistryClient(
      createHttpSend({ download: () => Promise.reject(error) }, 'http://u:secret@r:1/'),
    );

  test("gives its error code and message, and a proxy's page gives a hint", async () => {
    const refusal = new StatusError(404, Buffer.from('{"error_code":40401,"message":"No."}'));
    await expect(failing(refusal).fetchVersion('s', 1)).rejects.toMatchObject({ code: 40401 });
    const page = new StatusError(401, Buffer.from('<html>'));
    await expect(failing(page).fetchVersion('s', 1)).rejects.toThrow(
      'status 401, but not with JSON',
    );
  });

  test.each([
    [401, 'No. Put the login into the URL'],
    [405, 'No. Check the URL'],
  ])('gets a hint at its URL after status %d', async (status, message) => {
    const refusal = new StatusError(
      status,
      Buffer.from(`{"error_code":${status},"message":"No."}`),
    );
    await expect(failing(refusal).fetchVersion('s', 1)).rejects.toThrow(message);
  });

  test.each(['http://u:p@ss/w@r', 'http://u:1/w@r', 'http://u:1#w@r', 'http://u:1?w@r'])(
    'is rejected as %s, because a part of the password would be taken for the host',
    (url) => {
      expect(() => createHttpSend({ download: jest.fn() }, url)).toThrow('Escape');
    },
  );

  test('is named without its password if it cannot be reached', async () => {
    await expect(failing(new Error('refused')).fetchVersion('s', 1)).rejects.toThrow(
      'Cannot reach the schema registry at http://r:1: refused.',
    );
  });
});

test.each(['null', '{"id":"a","version":"b"}'])(
  'a registration rejects the response %s',
  async (body) => {
    const client = new RegistryClient(async () => ({ status: 200, body }));
    await expect(client.register('orders', { schema: '"int"' })).rejects.toThrow('sent no id');
  },
);
