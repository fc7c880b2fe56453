/** `ottla schemas`, and `produce` and `consume` with a schema registry, without yargs. */

import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { type RunningBroker, startBroker } from '../../src';
import type { AdminCommand } from '../../src/cli/admin/command';
import { CONSUME } from '../../src/cli/admin/consume';
import { GROUPS } from '../../src/cli/admin/groups';
import { PRODUCE } from '../../src/cli/admin/produce';
import type { RegistryArgs } from '../../src/cli/admin/registry';
import { runAdmin } from '../../src/cli/admin/run';
import { SCHEMAS } from '../../src/cli/admin/schemas';
import { WorkerLostError } from '../../src/platform/workers/worker-lost-error';
import { ApiError, Errors } from '../../src/protocol/errors';
import { schemaTask } from '../../src/tools/schemas/schema-worker';
import { register } from '../tools/console/schemas-support';
import { Sandbox } from './command';

const place = new Sandbox();
const FIELDS = [
  { name: 'id', type: 'long' },
  { name: 'item', type: 'string' },
];
const FIRST = '{"id":9007199254740993,"item":"tea"}';
const SECOND = '{"id":9007199254740992,"item":"cake"}';
const subject = 'orders-value';
const NO_REGISTRY = { registryUrl: '' };
let broker: RunningBroker;

function fileOf(name: string, text: string): string {
  place.write(name, text);
  return place.path(name);
}
const avroFile = (fields: object[], name = 'order.avsc') =>
  fileOf(name, JSON.stringify({ type: 'record', name: 'Order', fields }));

/** `errors` has standard error, with the message of an ExitError. */
async function run<Args>(
  command: AdminCommand<Args>,
  args: NoInfer<Args> & RegistryArgs,
  input = '',
) {
  const result = { output: '', errors: '', exitCode: 0 };
  const spy = jest.spyOn(process.stderr, 'write').mockImplementation((text) => {
    result.errors += text;
    return true;
  });
  const { bootstrapServers: bootstrapServer, registryUrl } = broker;
  await runAdmin(
    command,
    { bootstrapServer, registryUrl, timeout: '60', ...args },
    {
      input: () => Readable.from([Buffer.from(input)]),
      write: async (data) => {
        result.output += data;
      },
    },
  )
    .catch((error) => {
      if (error.exitCode === undefined) throw error;
      result.errors += error.message;
      result.exitCode = error.exitCode;
    })
    .finally(() => spy.mockRestore());
  return result;
}

const printed = (output: string) => ({ output, errors: '', exitCode: 0 });
const failure = (exitCode: number, errors: RegExp) => ({
  exitCode,
  errors: expect.stringMatching(errors),
});

beforeAll(async () => {
  broker = await startBroker({ registry: true, waitTimeout: 60_000 });
  await run(SCHEMAS.register, { subject, file: avroFile(FIELDS) });
  await run(SCHEMAS.register, { subject: 'orders-key', file: fileOf('key.avsc', '"string"') });
  const options = { topic: 'orders', schema: true, keySchema: true, keySeparator: ' ' };
  await run(PRODUCE, options, `alice ${FIRST}\nbob ${SECOND}\n`);
});
afterAll(async () => {
  await broker.stop();
  await place.end();
});

test('schemas are registered with references, listed and described', async () => {
  const money = fileOf('money.proto', 'syntax = "proto3"; message Money { int64 cents = 1; }');
  const text = 'syntax = "proto3"; import "money.proto"; message Bill { Money sum = 1; }';
  const file = fileOf('bill.proto', text);
  expect(await run(SCHEMAS.register, { subject: 'a/money', file: money })).toEqual(
    printed(`${money} is version 1 of the new subject a/money, with the id 3.\n`),
  );
  expect(await run(SCHEMAS.register, { subject: 'bill', file })).toMatchObject(failure(1, /Money/));
  await run(SCHEMAS.register, { subject: 'bill', file, reference: ['money.proto=a/money'] });
  expect((await run(SCHEMAS.list, {})).output).toMatch(
    /^SUBJECT +VERSIONS\na\/money +1\nbill +1\n/,
  );
  expect((await run(SCHEMAS.describe, { subject: 'bill', number: '1' })).output).toMatch(
    /bill +1 +4 +PROTOBUF +BACKWARD\n.*money.proto +a\/money +1\n.*\n {2}Money sum = 1;/s,
  );
  expect(await run(SCHEMAS.describe, { subject: 'bil' })).toMatchObject(failure(1, /bil/));
});

test('describe shows the metadata of a version', async () => {
  const metadata = { properties: { owner: 'alice' } };
  await register(broker, 'owned', '"string"', { metadata });
  expect((await run(SCHEMAS.describe, { subject: 'owned' })).output).toContain(
    'Metadata: {"properties":{"owner":"alice"}}',
  );
});

test('an incompatible change fails with the field and the version', async () => {
  const file = avroFile([...FIELDS, { name: 'tax', type: 'int' }]);
  expect(await run(SCHEMAS.check, { subject, file })).toMatchObject({
    exitCode: 1,
    output: expect.stringMatching(/not compatible.*\n\nVersion 1: The field tax [^{]*$/),
  });
  expect(await run(SCHEMAS.register, { subject, file })).toMatchObject(
    failure(1, /'orders-value'\. Version 1: The field tax [^{]*$/),
  );
  avroFile([...FIELDS, { name: 'tax', type: 'int', default: 0 }]);
  expect(await run(SCHEMAS.check, { subject, file })).toEqual(
    printed(`${file} is compatible with orders-value (level BACKWARD).\n`),
  );
  expect((await run(SCHEMAS.list, {})).output).toMatch(/orders-value +1\n/);
});

test('a mistyped subject, an invalid schema and an ambiguous format fail', async () => {
  const args = { subject: 'order-value', file: avroFile(FIELDS) };
  expect(await run(SCHEMAS.check, args)).toMatchObject(failure(1, /closest is orders-value/));
  expect(await run(SCHEMAS.check, { ...args, allowNew: true })).toMatchObject({ exitCode: 0 });
  avroFile([{ name: 'id', type: 'lung' }]);
  expect(await run(SCHEMAS.check, { ...args, allowNew: true })).toMatchObject({ exitCode: 1 });
  const file = avroFile(FIELDS, 'order.json');
  expect(await run(SCHEMAS.check, { subject, file })).toMatchObject(failure(2, /--type/));
  expect(await run(SCHEMAS.check, { subject, file, type: 'AVRO' })).toMatchObject({ exitCode: 0 });
});

test('another type of server, or none, fails', async () => {
  const server = createServer((_request, response) => response.end('{}'));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const registryUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const args = { subject, file: avroFile(FIELDS), registryUrl, allowNew: true };
  const expectAll = async (expected: object, given = args) => {
    for (const command of Object.values(SCHEMAS)) {
      expect(await run(command, given)).toMatchObject(expected);
    }
  };
  await expectAll({ exitCode: 1 }).finally(() => new Promise((resolve) => server.close(resolve)));
  await expectAll(failure(1, /Cannot reach/));
  await expectAll(failure(2, /--registry-url/), { ...args, ...NO_REGISTRY });
});

test('consume shows and searches the fields', async () => {
  const consume = (args: object) => run(CONSUME, { topic: 'orders', ...args });
  expect(await consume({})).toEqual(printed(`${FIRST}\n${SECOND}\n`));
  expect((await consume({ table: true })).output).toMatch(/"bob" +{"id":9007199254740992/);
  expect((await consume({ json: true })).output).toContain(`"key":"alice","value":${FIRST}`);
  for (const where of ['value.id = 9007199254740992', 'key = bob']) {
    expect(await consume({ where: [where], max: '1' })).toEqual(printed(`${SECOND}\n`));
  }
  expect(await consume({ search: '740993' })).toEqual(printed(`${FIRST}\n`));
  expect(await consume({ where: ['id'] })).toMatchObject(failure(2, /value\.id/));
});

test('consume compares by the types of the schema, and fails for what they forbid', async () => {
  const fields = [
    { name: 'version', type: 'string' },
    { name: 'at', type: { type: 'long', logicalType: 'timestamp-millis' } },
    { name: 'state', type: { type: 'enum', name: 'State', symbols: ['NEW', 'PAID'] } },
    { name: 'photo', type: 'bytes' },
  ];
  await broker.registerSchema('typed-value', { type: 'record', name: 'Typed', fields });
  const value = {
    version: '1.10',
    at: '1970-01-01T00:00:00.000Z',
    state: 'NEW',
    photo: { $base64: 'AP8=' },
  };
  await broker.produce('typed', [{ value }], { schema: true });
  const find = (...where: string[]) => run(CONSUME, { topic: 'typed', where });
  const found = await find('value.version = 1.10', 'value.at = 1970-01-01T01:00:00+01:00');
  expect(found).toEqual(printed(`${JSON.stringify(value)}\n`));
  expect(await find('value.version = 1.1')).toEqual(printed(''));
  expect(await find('value.state = PAID')).toEqual(printed(''));
  expect(await find('value.state = PAYED')).toMatchObject(failure(1, /"PAID".*never PAYED/));
  expect(await find('value.status = NEW')).toMatchObject(failure(1, /no value.status/));
  expect(await find('value.version = null')).toMatchObject(failure(1, /never null/));
  expect(await find('value.at = 1970-01-01T00:00:00.0001Z')).toMatchObject(failure(1, /3 digits/));
  expect(await find('value.photo.$base64 = AAAA')).toEqual(printed(''));
});

test('consume warns of an impossible condition before the end, unless a record meets it', async () => {
  const schema = 'syntax = "proto3"; enum State { NEW = 0; } message M { State state = 1; }';
  await broker.registerSchema('states-value', schema, { type: 'PROTOBUF' });
  await broker.produce('states', [{ value: { state: 7 } }], { schema: true });
  const find = (where: string) => run(CONSUME, { topic: 'states', where: [where] });
  expect(await find('value.state = 7')).toEqual(printed('{"state":7}\n'));
  // With --max, the command returns before it reaches the end of the topic.
  const early = await run(CONSUME, { topic: 'states', where: ['value.state != OLD'], max: '1' });
  expect(early).toMatchObject(failure(0, /so far, value.state is one of "NEW"/));
});

test('without a registry, consume says once how to get the fields, and a search fails', async () => {
  const args = { topic: 'orders', ...NO_REGISTRY };
  expect(await run(CONSUME, args)).toMatchObject(failure(0, /^[^\n]*--registry-url[^\n]*\n$/));
  const search = await run(CONSUME, { ...args, where: ['value.item = tea'] });
  expect(search).toMatchObject(failure(1, /could not decode all/));
  await broker.produce('longs', [{ key: Buffer.from('000001a000000000', 'hex'), value: 'a' }]);
  expect(await run(CONSUME, { topic: 'longs', where: ['value = a'] })).toEqual(printed('a\n'));
});

test('consume does not ask for a registry for the formats of an internal topic', async () => {
  await run(GROUPS.reset, { group: 'billing', topic: ['orders'], to: 'earliest', execute: true });
  const result = await run(CONSUME, { topic: '__consumer_offsets', ...NO_REGISTRY });
  expect(result).toMatchObject(failure(0, /`ottla log dump` decode it/));
  expect(result.errors).not.toContain('registry');
});

test('an export and an import keep the bytes', async () => {
  const originals = await broker.messages('orders');
  const { value } = originals[0] as { value: Buffer };
  const headers = { __value_schema_id: value.subarray(0, 5), raw: Buffer.from([255]) };
  await broker.produce('mixed', [
    ...originals.map(({ key, value }) => ({ key, value })),
    { value: value.subarray(5), headers },
    { value: value.subarray(0, 9) },
  ]);
  const variants = [{}, NO_REGISTRY, { encoding: 'base64' as const }];
  for (const [index, args] of variants.entries()) {
    const { output } = await run(CONSUME, { topic: 'mixed', json: true, ...args });
    await run(PRODUCE, { topic: `copy${index}`, input: 'json' }, output);
    expect(await broker.messages(`copy${index}`)).toEqual(await broker.messages('mixed'));
  }
  const { output } = await run(CONSUME, { topic: 'mixed', json: true, from: '2', max: '1' });
  const edited = output.replace('"tea"', '"coffee"');
  await run(PRODUCE, { topic: 'edited', input: 'json', subject: `${subject}:1` }, edited);
  expect((await run(CONSUME, { topic: 'edited' })).output).toContain('993,"item":"coffee"}');
});

test('produce names the line and the field that do not fit', async () => {
  const values = [FIRST, '{"id":"x","item":"tea"}'];
  expect(await run(PRODUCE, { topic: 'orders', values, schema: true })).toMatchObject(
    failure(2, /value of line 2 does not fit the schema of orders-value.* id /),
  );
  expect(await run(PRODUCE, { topic: 'orders', values })).toMatchObject(failure(2, /--schema/));
  const mistyped = await run(PRODUCE, { topic: 'order', values, schema: true });
  expect(mistyped).toMatchObject(failure(1, /schema of order-value\./));
  await expect(broker.messages('order')).rejects.toThrow('does not exist');
  expect(await broker.messages('orders')).toHaveLength(2);
});

test('produce quotes text unless it is a JSON number', async () => {
  await run(PRODUCE, { topic: 'texts', subject: 'orders-key', values: ['10.0.0.1', '007'] });
  expect((await run(CONSUME, { topic: 'texts' })).output).toBe('"10.0.0.1"\n"007"\n');
  await register(broker, 'numbers-value', '"double"');
  await run(PRODUCE, { topic: 'numbers', schema: true, values: ['1e5'] });
  expect(Number((await run(CONSUME, { topic: 'numbers' })).output)).toBe(100_000);
});

test('a schema needs UTF-8, and the encoding of a line overrides --encoding', async () => {
  const args = { topic: 'utf8', subject: 'orders-key', input: 'json', encoding: 'hex' } as const;
  expect(await run(PRODUCE, args, '{"value":"00"}')).toMatchObject(failure(2, /raw bytes/));
  expect((await run(PRODUCE, args, '{"value":"a","encoding":"utf8"}')).exitCode).toBe(0);
});

test.each([{ input: 'json', keySeparator: ':' }, { encoding: 'hex' }] as const)(
  'produce rejects %j, which has no effect',
  async (args) => {
    expect(await run(PRODUCE, { topic: 't', ...args })).toMatchObject(failure(2, /--input json/));
  },
);

test('control characters in the error of a broker are escaped', async () => {
  const error = new ApiError(Errors.INVALID_REQUEST, '\x1b[2J');
  const command = { ...SCHEMAS.list, run: () => Promise.reject(error) };
  expect((await run(command, {})).errors).toBe('ottla: \\x1b[2J.');
});

test('produce and consume say so if the worker process hangs', async () => {
  const error = new WorkerLostError('the worker process did not respond');
  const spy = jest.spyOn(schemaTask, 'work').mockImplementation(() => {
    throw error;
  });
  const expected = failure(1, /^ottla: .*the worker process did not respond\.$/);
  try {
    expect(await run(PRODUCE, { topic: 'orders', schema: true }, FIRST)).toMatchObject(expected);
    expect(await run(CONSUME, { topic: 'orders' })).toMatchObject(expected);
  } finally {
    spy.mockRestore();
  }
});
