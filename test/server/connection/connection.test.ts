import { InvariantError } from '../../../src/base/invariant';
import { DescribeCluster } from '../../../src/protocol/apis/describe-cluster';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { Heartbeat } from '../../../src/protocol/apis/heartbeat';
import { SyncGroup } from '../../../src/protocol/apis/sync-group';
import { withDefaults } from '../../../src/protocol/codec/codec';
import { ApiError, Errors } from '../../../src/protocol/errors';
import type { InFlightRequest } from '../../../src/server/connection/in-flight-request';
import { RequestMemoryPool } from '../../../src/server/connection/memory-pool';
import { type RawClient, requestBytes } from '../support/raw-client';
import { heartbeat, heartbeatBytes, ids, setUp, sync } from './test-server';

test('a connection that is accepted before the server starts waits until it does', async () => {
  const { world, start, executed, connect } = await setUp({}, false);
  const client = await connect();
  const lost = await connect();
  const correlationId = heartbeat(client, 'g');
  heartbeat(lost, 'g');
  lost.link.destroy();
  await world.advance(1000);
  expect(executed).toEqual([]);
  expect(client.isClosed).toBe(false);
  start();
  await world.advance(10);
  expect(ids(client)).toEqual([correlationId]);
});

test('responses to requests that arrive together are sent in one write, in order', async () => {
  const { world, connect } = await setUp();
  const client = await connect();
  const requests = Array.from({ length: 50 }, (_, index) => heartbeatBytes('g', index));
  client.link.write(Buffer.concat(requests));
  await world.advance(100);
  expect(ids(client)).toEqual(requests.map((_, index) => index));
  expect(client.arrivals).toBe(1);
});

test('the next request is not handled until the previous one is finished', async () => {
  const { world, pending, executed, connect } = await setUp();
  const client = await connect();
  const expected = [sync(client, 'first'), heartbeat(client, 'second'), sync(client, 'third')];
  await world.advance(100);
  expect(executed).toEqual(['first']);
  expect(ids(client)).toEqual([]);
  pending[0]?.respond();
  await world.advance(100);
  expect(executed).toEqual(['first', 'second', 'third']);
  expect(ids(client)).toEqual(expected.slice(0, 2));
  pending[1]?.respond();
  await world.advance(100);
  expect(ids(client)).toEqual(expected.slice(2));
});

test('requests after allowNextRequest() are handled at once, and responses stay in order', async () => {
  const { world, pending, executed, connect } = await setUp();
  const client = await connect();
  const expected = [
    sync(client, 'released 1'),
    heartbeat(client, 'second'),
    sync(client, 'released 3'),
    heartbeat(client, 'fourth'),
  ];
  await world.advance(100);
  expect(executed).toHaveLength(4);
  expect(ids(client)).toEqual([]);
  pending[1]?.respond();
  await world.advance(100);
  expect(ids(client)).toEqual([]);
  pending[0]?.respond();
  await world.advance(100);
  expect(ids(client)).toEqual(expected);
});

test('allowNextRequest() also works after the handler has returned', async () => {
  const { world, pending, executed, connect } = await setUp();
  const client = await connect();
  sync(client, 'first');
  heartbeat(client, 'second');
  await world.advance(100);
  expect(executed).toEqual(['first']);
  pending[0]?.context.allowNextRequest();
  await world.advance(100);
  expect(executed).toEqual(['first', 'second']);
  expect(ids(client)).toEqual([]);
});

test('a waiting request does not delay other connections', async () => {
  const { world, connect } = await setUp();
  const waiting = await connect();
  const other = await connect();
  sync(waiting, 'g');
  await world.advance(100);
  heartbeat(other, 'g');
  await world.advance(100);
  expect(ids(other)).toHaveLength(1);
});

test('requests that arrive in small chunks are reassembled', async () => {
  const { world, executed, connect } = await setUp();
  const client = await connect();
  const bytes = Buffer.concat([heartbeatBytes('one', 1), heartbeatBytes('two', 2)]);
  for (let at = 0; at < bytes.length; at += 3) {
    client.link.write(bytes.subarray(at, at + 3));
    await world.advance(1);
  }
  expect(executed).toEqual(['one', 'two']);
  expect(ids(client)).toEqual([1, 2]);
});

test('a handler without a response sends nothing', async () => {
  const { world, connect } = await setUp();
  const client = await connect();
  heartbeat(client, 'silent');
  const second = heartbeat(client, 'g');
  await world.advance(100);
  expect(ids(client)).toEqual([second]);
});

describe('failures', () => {
  test('an ApiError becomes an error response', async () => {
    const { world, connect } = await setUp();
    const client = await connect();
    heartbeat(client, 'refuse');
    await world.advance(100);
    expect(client.response(Heartbeat, 4).errorCode).toBe(Errors.UNKNOWN_MEMBER_ID);
  });

  test('a promise that rejects with an ApiError becomes an error response', async () => {
    const { world, pending, connect } = await setUp();
    const client = await connect();
    sync(client, 'g');
    await world.advance(100);
    pending[0]?.fail(new ApiError(Errors.REBALANCE_IN_PROGRESS, 'later'));
    await world.advance(100);
    expect(client.response(SyncGroup, 5).errorCode).toBe(Errors.REBALANCE_IN_PROGRESS);
  });

  test('any other error closes the connection and is logged; other connections continue', async () => {
    const { world, node, pending, connect } = await setUp();
    const [one, two, three] = [await connect(), await connect(), await connect()];
    heartbeat(one, 'bug');
    sync(two, 'g');
    await world.advance(100);
    pending[0]?.fail(new Error('another bug'));
    await world.advance(100);
    expect([one.isClosed, two.isClosed, three.isClosed]).toEqual([true, true, false]);
    const errors = node.lines.filter(({ level }) => level === 'error');
    expect(errors.map(({ fields }) => (fields.error as Error).message)).toEqual([
      'a bug',
      'another bug',
    ]);
    heartbeat(three, 'g');
    await world.advance(100);
    expect(ids(three)).toHaveLength(1);
  });

  test.each([
    ['a CloseConnection error', () => heartbeatBytes('close', 1), /the handler closes it/],
    [
      'a huge length',
      () => Buffer.from([0x7f, 0xff, 0xff, 0xff]),
      /invalid frame length 2147483647/,
    ],
    ['a negative length', () => Buffer.from([0xff, 0xff, 0xff, 0xff]), /invalid frame length -1/],
    ['an unknown API', () => Buffer.from('00000008' + '7fff000000000001', 'hex'), /key 32767/],
    [
      'an unsupported API',
      () => requestBytes(DescribeCluster, 1, { includeClusterAuthorizedOperations: false }),
      /DescribeCluster is not served/,
    ],
    [
      'an unsupported version',
      () => Buffer.from('0000000b' + '000c0063' + '00000001' + 'ffff' + '00', 'hex'),
      /version 99 of Heartbeat/,
    ],
    [
      'a truncated request',
      () => Buffer.from('00000006' + '000c0000' + '0001', 'hex'),
      /exceeds the frame/,
    ],
    ['an empty request', () => Buffer.from('00000000', 'hex'), /exceeds the frame/],
    ['TLS', () => Buffer.from('1603010200010001fc0303', 'hex'), /speaks TLS/],
    ['HTTP', () => Buffer.from('GET / HTTP/1.1\r\nHost: x\r\n\r\n'), /speaks HTTP/],
    ['SSH', () => Buffer.from('SSH-2.0-OpenSSH_9.2\r\n'), /speaks SSH/],
  ])('%s closes the connection and logs one line', async (_, bytes, reason) => {
    const { world, node, connect } = await setUp();
    const client = await connect();
    const other = await connect();
    client.link.write(bytes());
    await world.advance(100);
    expect([client.isClosed, other.isClosed]).toEqual([true, false]);
    expect(node.lines).toHaveLength(1);
    expect(node.lines[0]).toMatchObject({
      level: 'warn',
      event: 'connection closed',
      fields: {
        reason: expect.stringMatching(reason),
        listener: 'PLAINTEXT',
        clientPort: expect.any(Number),
      },
    });
  });

  test('a malformed request closes the connection even if it arrives together with a valid one', async () => {
    const { world, connect } = await setUp();
    const client = await connect();
    client.link.write(
      Buffer.concat([heartbeatBytes('g', 7), Buffer.from([0x7f, 0xff, 0xff, 0xff])]),
    );
    await world.advance(100);
    expect(client.isClosed).toBe(true);
  });
});

describe('limits', () => {
  test('a connection is closed if the rest of a request does not arrive within 30 s', async () => {
    const { world, node, connect } = await setUp();
    const client = await connect();
    client.link.write(heartbeatBytes('g', 1).subarray(0, 10));
    await world.advance(29_000);
    expect(client.isClosed).toBe(false);
    await world.advance(3_000);
    expect(client.isClosed).toBe(true);
    expect(node.lines[0]?.fields.reason).toMatch(/did not arrive/);
  });

  test('an idle connection is closed after connections.max.idle.ms, but not if a request is pending', async () => {
    const { world, pending, connect } = await setUp({ maxIdleMs: 60_000 });
    const idle = await connect();
    const waiting = await connect();
    sync(waiting, 'g');
    await world.advance(58_000);
    expect(idle.isClosed).toBe(false);
    await world.advance(4_000);
    expect([idle.isClosed, waiting.isClosed]).toEqual([true, false]);
    pending[0]?.respond();
    await world.advance(100);
    expect(ids(waiting)).toHaveLength(1);
  });

  test.each([16, 1024, 4096])(
    'after a response of %i KiB the next request is handled',
    async (kib) => {
      const { world, pending, connect } = await setUp();
      const client = await connect();
      const expected = [sync(client, 'large'), heartbeat(client, 'next')];
      await world.advance(100);
      pending[0]?.respond(0, Buffer.alloc(kib * 1024));
      await world.advance(1000);
      expect(ids(client)).toEqual(expected);
    },
  );

  test('requests are handled only while their responses fit into the send buffer', async () => {
    const { world, executed, connect } = await setUp();
    const client = await connect();
    client.link.pause();
    const expected = Array.from({ length: 32 }, () => sync(client, 'large'));
    await world.advance(1000);
    // The send buffer, the client's receive window, and one more response.
    expect(executed.length).toBeLessThanOrEqual((1024 + 256) / 512 + 1);
    client.link.resume();
    await world.advance(10_000);
    expect(ids(client)).toEqual(expected);
  });

  test('responses that wait for an earlier one count towards the send buffer', async () => {
    const { world, pending, executed, connect } = await setUp();
    const client = await connect();
    const expected = [sync(client, 'released')];
    for (let index = 0; index < 32; index += 1) expected.push(sync(client, 'large'));
    await world.advance(1000);
    expect(executed.length).toBeLessThanOrEqual(1 + 1024 / 512 + 1);
    pending[0]?.respond();
    await world.advance(10_000);
    expect(ids(client)).toEqual(expected);
  });

  test('the server stops reading from a client that does not read its responses', async () => {
    const { world, executed, connect } = await setUp();
    const client = await connect();
    client.link.pause();
    const some = Buffer.concat(
      Array.from({ length: 1000 }, (_, index) => heartbeatBytes('g', index)),
    );
    let sent = 0;
    for (let round = 0; round < 120; round += 1) {
      client.link.write(some);
      sent += 1000;
      await world.advance(10);
    }
    await world.advance(1000);
    expect(executed.length).toBeLessThan(sent);
    client.link.resume();
    await world.advance(60_000);
    expect(executed).toHaveLength(sent);
    expect(ids(client)).toHaveLength(sent);
  });
});

test('a closed connection releases the files of responses that waited for an earlier one', async () => {
  const { world, pending, fetches, connect } = await setUp();
  const client = await connect();
  sync(client, 'released');
  const request = withDefaults(Fetch.request, { topics: [] } as never) as never;
  for (let count = 0; count < 3; count++) client.send(Fetch, 12, request);
  await world.advance(100);
  const released: number[] = [];
  const respondWithSlice = (index: number): void => {
    const slice = { length: 100_000, release: () => released.push(index) };
    fetches[index]?.(slice);
  };
  respondWithSlice(1);
  await world.advance(100);
  (pending[0]?.context as InFlightRequest | undefined)?.resetConnection();
  respondWithSlice(2);
  await world.advance(100);
  respondWithSlice(0);
  await world.advance(100);
  expect(released.sort()).toEqual([0, 1, 2]);
});

test('onClosed callbacks run when the connection closes, unless they were removed', async () => {
  const { world, pending, connect } = await setUp();
  const client = await connect();
  sync(client, 'released');
  sync(client, 'g');
  await world.advance(100);
  const calls: string[] = [];
  pending[0]?.context.onClosed(() => calls.push('first'));
  pending[1]?.context.onClosed(() => calls.push('removed'))();
  client.link.destroy();
  await world.advance(100);
  expect(calls).toEqual(['first']);
  pending[0]?.respond();
  pending[1]?.fail(new Error('the connection is already closed'));
  await world.advance(100);
});

test('an onClosed callback runs immediately if the connection is already closed', async () => {
  const { world, pending, connect } = await setUp();
  const client = await connect();
  sync(client, 'g');
  await world.advance(100);
  client.link.destroy();
  await world.advance(100);
  let isCalled = false;
  pending[0]?.context.onClosed(() => {
    isCalled = true;
  });
  expect(isCalled).toBe(true);
});

test('a client that half-closes its connection still gets its response', async () => {
  const { world, connect } = await setUp();
  const client = await connect();
  heartbeat(client, 'g');
  client.link.end();
  await world.advance(100);
  expect(ids(client)).toHaveLength(1);
  expect(client.isClosed).toBe(true);
});

test('a client that half-closes after many requests gets all responses', async () => {
  const { world, connect } = await setUp();
  const client = await connect();
  const requests = Array.from({ length: 1000 }, (_, index) => heartbeatBytes('g', index));
  client.link.write(Buffer.concat(requests));
  client.link.end();
  await world.advance(1000);
  expect(ids(client)).toHaveLength(1000);
  expect(client.isClosed).toBe(true);
});

test('the server yields regularly while it handles many requests of one client', async () => {
  const { world, executed, yields, connect } = await setUp();
  const client = await connect();
  const requests = Array.from({ length: 1000 }, (_, index) => heartbeatBytes('g', index));
  client.link.write(Buffer.concat(requests));
  await world.advance(1000);
  expect(executed).toHaveLength(1000);
  const counts = yields.map((count, index) => count - (yields[index - 1] ?? 0));
  expect(counts.length).toBeGreaterThan(10);
  expect(Math.max(...counts)).toBeLessThanOrEqual(64);
});

test('the server also yields between requests whose promises resolve at once', async () => {
  const { world, executed, yields, connect } = await setUp();
  const client = await connect();
  client.link.write(Buffer.concat(Array(1000).fill(heartbeatBytes('promise', 1))));
  await world.advance(1000);
  expect(executed).toHaveLength(1000);
  expect(yields.slice(0, 3)).toEqual([64, 128, 192]);
});

test('the server also yields between requests that arrive in many reads', async () => {
  const { world, yields, connect } = await setUp();
  const client = await connect();
  for (let read = 0; read < 10; read += 1) {
    client.link.write(Buffer.concat(Array(20).fill(heartbeatBytes('g', 1))));
    await world.advance(1);
  }
  expect(yields).toEqual([64, 128, 192]);
});

test('the server yields after 10 ms of slow requests', async () => {
  const { world, executed, yields, connect } = await setUp();
  const client = await connect();
  client.link.write(
    Buffer.concat(Array.from({ length: 6 }, (_, index) => heartbeatBytes('slow', index))),
  );
  await world.advance(1000);
  expect(executed).toHaveLength(6);
  expect(yields).toEqual([2, 4, 6]);
});

test('queued requests wait while the network accepts a burst of connections', async () => {
  const { world, node, executed, yields, connect } = await setUp();
  const client = await connect();
  Object.defineProperty(node.network, 'isAccepting', { get: () => yields.length < 3 });
  client.link.write(Buffer.concat(Array(150).fill(heartbeatBytes('g', 1))));
  await world.advance(1000);
  expect(executed).toHaveLength(150);
  expect(yields).toEqual([64, 64, 64, 128]);
});

test('closing the server closes all connections', async () => {
  const { world, server, connect } = await setUp();
  const clients = [await connect(), await connect()];
  sync(clients[0] as RawClient, 'g');
  await world.advance(100);
  await world.outcome(server.close());
  await world.advance(100);
  expect(clients.every(({ isClosed }) => isClosed)).toBe(true);
  expect(server.connectionCount).toBe(0);
});

test('a listener that opens while the server closes is closed again', async () => {
  const { world, node, server } = await setUp();
  const listener = {
    name: 'PLAINTEXT',
    type: 'broker',
    host: 'node',
    port: 9093,
    protocol: 'PLAINTEXT',
  } as const;
  const rejected = expect(server.listen(listener)).rejects.toThrow(/closed before it listened/);
  await world.outcome(server.close());
  await world.outcome(rejected);
  // The port is free again.
  const { network } = node;
  const listening = await world.outcome(
    network.listen({ host: 'node', port: 9093 }, () => never()),
  );
  await world.outcome(listening.close());
});

const never = (): never => {
  throw new Error('nobody connects');
};

test('closing a listener closes its connections, and only those', async () => {
  const { world, server, connect } = await setUp();
  const client = await connect();
  await world.outcome(server.closeListener('OTHER'));
  const later = await connect();
  expect([client.isClosed, later.isClosed]).toEqual([false, false]);
  await world.outcome(server.closeListener('PLAINTEXT'));
  const refused = await connect();
  expect([client.isClosed, later.isClosed, refused.isOpen]).toEqual([true, true, false]);
});

test('after closeAfterResponse(), a client gets that response and no other', async () => {
  const { world, server, pending, executed, connect } = await setUp();
  const client = await connect();
  // This client does not close its side.
  const ended = jest.spyOn(client, 'ended').mockImplementation(() => undefined);
  const correlationId = sync(client, 'last');
  heartbeat(client, 'ignored');
  await world.advance(3000);
  pending[0]?.context.closeAfterResponse();
  await world.advance(3000);
  pending[0]?.respond();
  await world.advance(100);
  expect([ids(client), executed]).toEqual([[correlationId], ['last']]);
  expect(ended).toHaveBeenCalledTimes(1);
  expect(server.connectionCount).toBe(1);
  await world.advance(2000);
  expect(server.connectionCount).toBe(0);
});

test('a connection is not idle while it receives requests or gets responses', async () => {
  const { world, pending, connect } = await setUp({ maxIdleMs: 5000 });
  const client = await connect();
  await world.advance(4000);
  heartbeat(client, 'silent');
  await world.advance(4000);
  sync(client, 'g');
  await world.advance(4000);
  pending[0]?.respond();
  await world.advance(4000);
  expect(client.isClosed).toBe(false);
  await world.advance(2100);
  expect(client.isClosed).toBe(true);
});

test('under memory pressure, a connection whose request has stalled is closed', async () => {
  const { world, connect } = await setUp({ maxQueuedBytes: 4096 });
  const beginRequest = async () => {
    const client = await connect();
    client.link.write(heartbeatBytes('g'.repeat(5000), 1).subarray(0, 2000));
    await world.advance(10);
    return client;
  };
  const first = await beginRequest();
  await world.advance(3000);
  expect(first.isClosed).toBe(false);
  const second = await beginRequest();
  await world.advance(3000);
  expect([first.isClosed, second.isClosed]).toEqual([true, false]);
});

test('a closed connection gives its memory back', async () => {
  const { world, server, connect } = await setUp();
  const client = await connect();
  const [connection] = server.connections;
  const remove = jest.spyOn(RequestMemoryPool.prototype, 'remove');
  client.link.destroy();
  await world.advance(10);
  expect(remove.mock.calls.map(([user]) => user === connection)).toEqual([true]);
  remove.mockRestore();
});

test('a connection is closed if the file of its response cannot be read', async () => {
  const { world, fetches, connect } = await setUp();
  const client = await connect();
  client.send(Fetch, 12, withDefaults(Fetch.request, { topics: [] } as never) as never);
  await world.advance(10);
  const file = { read: () => 0, loadBytes: () => undefined };
  const slice = { file, position: 0, length: 100_000, release: jest.fn() };
  fetches[0]?.(slice);
  await world.advance(10);
  expect([client.isClosed, ids(client)]).toEqual([true, []]);
  expect(slice.release).toHaveBeenCalledTimes(1);
});

test('a failed invariant in a handler stops the node', async () => {
  const { world, pending, connect } = await setUp();
  sync(await connect(), 'g');
  await world.advance(10);
  pending[0]?.fail(new InvariantError('the state is wrong'));
  await expect(world.advance(10)).rejects.toThrow('the state is wrong');
});
