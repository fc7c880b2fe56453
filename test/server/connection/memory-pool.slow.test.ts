/** Clients that hoard memory lose their connections, and healthy clients do not notice them. */
import type { RawClient } from '../support/raw-client';
import { heartbeat, heartbeatBytes, ids, setUp, sync } from './test-server';

const KIB = 1024;
const MIB = 1024 * KIB;

/** The first `sentBytes` of a Heartbeat that is padded to `frameBytes`. */
function padded(frameBytes: number, sentBytes = frameBytes): Buffer {
  const bytes = Buffer.alloc(4 + sentBytes);
  heartbeatBytes('g', 1).copy(bytes);
  bytes.writeInt32BE(frameBytes);
  return bytes;
}

async function crowded(maxQueuedBytes: number, maxFrameBytes: number) {
  const server = await setUp({ maxQueuedBytes, maxFrameBytes });
  const healthy = await server.connect();
  return {
    ...server,
    async connectMany(count: number): Promise<RawClient[]> {
      const clients: RawClient[] = [];
      while (clients.length < count) clients.push(await server.connect());
      return clients;
    },
    /** A request of 1 MB gets its response in less time than any timeout of the server. */
    async expectHealthy(): Promise<void> {
      healthy.link.write(padded(1_000_000));
      await server.world.advance(200);
      expect([ids(healthy), healthy.isClosed]).toEqual([[1], false]);
    },
  };
}

const countOpen = (clients: readonly RawClient[]): number =>
  clients.filter(({ isClosed }) => !isClosed).length;

test.each([
  ['stop', 0],
  ['trickle', 100],
])('clients that %s in the middle of a request are closed', async (_how, bytesPerStep) => {
  const { connectMany, expectHealthy, node } = await crowded(2 * MIB, 2 * MIB);
  const hoarders = await connectMany(6);
  for (const { link } of hoarders) link.write(padded(MIB, 600 * KIB));
  for (let step = 0; step < 15; step++) {
    if (bytesPerStep > 0) for (const { link } of hoarders) link.write(Buffer.alloc(bytesPerStep));
    await expectHealthy();
  }
  expect(countOpen(hoarders)).toBe(1);
  expect(node.lines[0]?.fields.reason).toMatch(/memory is low/);
});

test('clients whose requests wait behind unread responses are closed', async () => {
  const { connectMany, expectHealthy, connect, world } = await crowded(MIB, 2 * MIB);
  const hoarders = await connectMany(10);
  const waiting = await connect();
  sync(waiting, 'g');
  heartbeat(waiting, 'g');
  for (const client of hoarders) {
    client.link.pause();
    for (let count = 0; count < 4; count++) sync(client, 'large');
    client.link.write(padded(MIB));
  }
  for (let step = 0; step < 15; step++) await expectHealthy();
  for (const { link } of hoarders) link.resume();
  await world.advance(100);
  expect(countOpen(hoarders)).toBeLessThan(10);
  expect(waiting.isClosed).toBe(false);
});

test('any number of unfinished requests stays below the hard limit', async () => {
  const { connectMany, expectHealthy } = await crowded(MIB, MIB);
  const hoarders = await connectMany(100);
  const unfinished = padded(MIB - 4, 300 * KIB);
  for (const { link } of hoarders) link.write(unfinished);
  await expectHealthy();
  await expectHealthy();
  // Each has a buffer of at least 512 KiB.
  expect(countOpen(hoarders)).toBeLessThanOrEqual(1 + 2 + 64);
});

test('large requests are read one at a time, and those that stall or only announce a size are skipped', async () => {
  const { world, connectMany, expectHealthy } = await crowded(8 * MIB, 20 * MIB);
  const [staller, ...announcers] = (await connectMany(20)) as [RawClient, ...RawClient[]];
  for (const { link } of announcers) link.write(padded(20 * MIB, 0));
  staller.link.write(padded(20 * MIB, 10 * MIB));
  await expectHealthy();
  // Together they exceed the hard limit.
  const honest = await connectMany(8);
  const request = padded(17 * MIB);
  for (const { link } of honest) link.write(request);
  await expectHealthy();
  await world.advance(5_000);
  expect(honest.map(ids)).toEqual(honest.map(() => [1]));
  expect([staller.isClosed, countOpen(honest)]).toEqual([true, 8]);
});

test('well-behaved clients that exceed queued.max.request.bytes together are all served', async () => {
  const { world, connectMany } = await crowded(MIB, 2 * MIB);
  const clients = await connectMany(10);
  const request = padded(MIB);
  for (let at = 0; at < request.length; at += 64 * KIB) {
    for (const { link } of clients) link.write(request.subarray(at, at + 64 * KIB));
    await world.advance(300);
  }
  expect(clients.map(ids)).toEqual(clients.map(() => [1]));
});

test('clients that do not read large responses keep at most 128 MiB', async () => {
  const { world, server, connectMany, expectHealthy } = await crowded(MIB, MIB);
  const [slow, ...stuck] = (await connectMany(4)) as [RawClient, ...RawClient[]];
  for (const client of [slow, ...stuck]) {
    client.link.pause();
    sync(client, client === slow ? 'large' : 'huge');
  }
  await world.advance(4_000);
  await expectHealthy();
  expect(server.connectionCount).toBe(4);
  slow.link.resume();
  await world.advance(200);
  expect(ids(slow)).toHaveLength(1);
});
