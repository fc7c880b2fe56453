import type { ServerResponse } from 'node:http';
import { PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Bodies } from '../../../src/tools/http/bodies';
import type { HttpError } from '../../../src/tools/http/types';

const MIB = 1024 * 1024;
let clients = 0;
let nowMs: number;
let bodies: Bodies;
beforeEach(() => {
  nowMs = 0;
  bodies = new Bodies({ preciseMs: () => nowMs, nextTurn: setImmediate });
});

/** Starts a request that declares `declared` MiB, and sends `sent` of them. */
async function send(declared: number, sent = declared, client = `client ${clients++}`) {
  const req = Object.assign(new PassThrough(), { headers: { 'content-length': declared * MIB } });
  const status = bodies
    .use({ req } as unknown as ServerResponse, client, 16 * MIB, () => 200)
    .catch((error: HttpError) => error.status);
  req.write(Buffer.alloc(sent * MIB));
  if (sent === declared) req.end();
  await nextTurn();
  return { req, status };
}
const statusOf = async (declared: number) => (await send(declared)).status;

test('an unfinished body counts with what has arrived, until its client disconnects', async () => {
  await send(16, 0);
  const { req, status } = await send(16, 10);
  expect([await statusOf(7), await statusOf(6), await statusOf(6)]).toEqual([429, 200, 200]);
  req.destroy();
  expect([await status, await statusOf(16)]).toEqual([400, 200]);
});

test('a body is rejected as soon as its rest no longer fits, and frees its memory', async () => {
  const first = await send(10, 1);
  const second = await send(10, 9);
  first.req.write('a');
  expect([await first.status, await statusOf(7)]).toEqual([429, 200]);
  second.req.end(Buffer.alloc(MIB));
  expect(await second.status).toBe(200);
});

test('a stalled body is rejected only if another one needs its memory', async () => {
  const [first, second] = [await send(8, 7), await send(8, 7)];
  nowMs = 60_000;
  expect([await statusOf(3), await first.status]).toEqual([200, 408]);
  second.req.end(Buffer.alloc(MIB));
  expect(await second.status).toBe(200);
});

test('unfinished bodies of one client leave memory for another', async () => {
  await send(9, 8, 'greedy');
  expect([await (await send(1, 1, 'greedy')).status, await statusOf(8)]).toEqual([429, 200]);
});
