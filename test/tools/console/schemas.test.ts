/** The endpoints of the Schemas view, with a registry that only records its requests. */

import { WorkerLostError } from '../../../src/platform/workers/worker-lost-error';
import { buildBatch } from '../../../src/protocol/records/builder';
import type { ConsoleContext } from '../../../src/tools/console/context';
import { toHttpError } from '../../../src/tools/console/failures';
import { registryResource, schemaCheck } from '../../../src/tools/console/schemas';
import type { HttpRequest } from '../../../src/tools/http/types';
import type { Send } from '../../../src/tools/schemas/client';
import { RegistryFailure } from '../../../src/tools/schemas/client';

function setUp(status = 200, body = '{}') {
  const sent: string[] = [];
  const send: Send = async (method, path) => {
    sent.push(`${method} ${path}`);
    return { status, body };
  };
  const platform = { clock: { nextTurn: setImmediate } };
  const context = { getRegistry: () => send, platform } as unknown as ConsoleContext;
  const read = async (query: Record<string, string>) =>
    registryResource.handle(context, { query: new URLSearchParams(query) } as HttpRequest);
  return { sent, context, read };
}

test('no argument leads to another path or method of the registry', async () => {
  const { sent, context, read } = setUp();
  const subject = '../../mode?a#';
  for (const resource of ['subjects', 'versions', 'version', 'config']) {
    await read({ resource, subject });
  }
  await schemaCheck.handle(context, { subject, schema: '', schemaType: '' }, {} as HttpRequest);
  const escaped = '..%2F..%2Fmode%3Fa%23';
  expect(sent.splice(0)).toEqual([
    `GET /subjects?subjectPrefix=${escaped}`,
    `GET /subjects/${escaped}/versions?deleted=false`,
    `GET /subjects/${escaped}/versions/latest?deleted=false`,
    `GET /config/${escaped}?defaultToGlobal=true`,
    `POST /compatibility/subjects/${escaped}/versions?verbose=true`,
  ]);
  for (const wrong of [
    { resource: 'constructor' },
    { resource: 'version', version: '1/..' },
    { resource: 'config', subject: '..' },
  ]) {
    await expect(read({ subject, ...wrong })).rejects.toMatchObject({ status: 400 });
  }
  expect(sent).toEqual([]);
});

test.each([
  [404, 40401, 404],
  // The page would take 401 for a rejection of its own token.
  [401, 401, 409],
  [500, 50001, 409],
])('status %i of the registry with code %i becomes status %i', async (status, code, expected) => {
  const { read } = setUp(status, JSON.stringify({ error_code: code, message: 'Why.' }));
  const error = await read({ resource: 'subjects' }).catch(toHttpError);
  expect(error).toMatchObject({ status: expected, message: expect.stringMatching(/^Why\./) });
});

test('a lost worker becomes status 503, also if the codec has wrapped its error', () => {
  const cause = new WorkerLostError('it hangs');
  for (const error of [cause, new RegistryFailure('Decoding failed: it hangs.', { cause })]) {
    expect(toHttpError(error)).toMatchObject({
      status: 503,
      message: 'The request was stopped: it hangs.',
    });
  }
});

test('a list of subjects that would fill the memory is rejected', async () => {
  const { read } = setUp(200, JSON.stringify(new Array(1100).fill('s'.repeat(4000))));
  await expect(read({ resource: 'subjects' })).rejects.toThrow('too many subjects to show');
});

test('without a registry, the console loads none of its code', () => {
  jest.isolateModules(() => {
    for (const name of ['client', 'frame', 'formats/format']) {
      jest.doMock(`../../../src/tools/schemas/${name}`, () => {
        throw new Error(`${name} was loaded`);
      });
    }
    const { scanTask } = require('../../../src/tools/admin/browse/scan');
    const { createRegistryClient } = require('../../../src/tools/console/schemas');
    require('../../../src/tools/console/messages');
    expect(createRegistryClient({ getRegistry: () => undefined })).toBeUndefined();
    const bytes = buildBatch([{ value: Buffer.of(0, 0, 0, 0, 1, 2), timestamp: 0 }]);
    const input = { bytes, from: 0, to: 1, filter: { conditions: [] }, formats: [], limit: 1 };
    expect(scanTask.work(input).rows).toMatchObject([{ value: { encoding: 'bytes' } }]);
  });
});
