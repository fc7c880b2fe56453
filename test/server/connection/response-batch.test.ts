import {
  type BatchedConnection,
  ResponseBatch,
} from '../../../src/server/connection/response-batch';
import { SimulatedLink } from '../../simulation/engine/simulated-link';
import type { RawClient } from '../support/raw-client';
import { heartbeat, ids, setUp } from './test-server';

function batchOfTurn() {
  const events: string[] = [];
  const turns: (() => void)[] = [];
  const batch = new ResponseBatch({ nextTurn: (callback) => void turns.push(callback) });
  const connections = new Map<string, BatchedConnection>();
  const respond = (name: string, nowMs: number, bytes = 50): void => {
    const connection = connections.get(name) ?? {
      flush: () => void events.push(name),
      onFlushed: () => void events.push(`${name} goes on`),
    };
    connections.set(name, connection);
    if (!batch.takes(connection, bytes, nowMs) && bytes > 0) connection.flush();
  };
  return { events, turns, respond };
}

test('a single busy connection never waits', () => {
  const { events, turns, respond } = batchOfTurn();
  for (const nowMs of [0, 0, 0, 1]) respond('a', nowMs);
  expect(events).toEqual(['a', 'a', 'a', 'a']);
  expect(turns).toEqual([]);
});

test('the responses of a busy turn are written together at its end', () => {
  const { events, turns, respond } = batchOfTurn();
  for (const name of ['a', 'b', 'c']) respond(name, 0);
  expect(events).toEqual(['a']);
  expect(turns).toHaveLength(1);
  turns[0]?.();
  expect(events).toEqual(['a', 'b', 'c', 'b goes on', 'c goes on']);
});

test('in a long turn, responses wait only for the first request that ends in a later millisecond', () => {
  const { events, turns, respond } = batchOfTurn();
  respond('a', 0);
  respond('b', 0);
  respond('c', 1);
  expect(events).toEqual(['a', 'b', 'c']);
  turns[0]?.();
  expect(events).toEqual(['a', 'b', 'c', 'b goes on']);
});

test('a request without a response yet ends the wait of others only in the next millisecond', () => {
  const { events, respond } = batchOfTurn();
  respond('a', 0);
  respond('b', 0);
  respond('waits', 0, 0);
  expect(events).toEqual(['a']);
  respond('waits', 1, 0);
  expect(events).toEqual(['a', 'b']);
});

test('neither a large response nor the next small one waits', () => {
  const { events, turns, respond } = batchOfTurn();
  respond('a', 0);
  respond('large', 0, 100_000);
  respond('b', 0);
  expect(events).toEqual(['a', 'large', 'b']);
  expect(turns).toEqual([]);
});

async function crowd() {
  const server = await setUp();
  const clients: RawClient[] = [];
  while (clients.length < 20) clients.push(await server.connect());
  return { ...server, clients };
}

test.each(['g', 'promise'])(
  'clients that half-close after a request for the group %s get their responses',
  async (groupId) => {
    const { world, yields, clients } = await crowd();
    for (const client of clients) heartbeat(client, groupId);
    for (const client of clients) client.link.end();
    await world.advance(1000);
    expect(yields).not.toEqual([]);
    expect(clients.map(ids)).toEqual(clients.map(() => [1]));
    expect(clients.every(({ isClosed }) => isClosed)).toBe(true);
  },
);

test('the responses that wait are written before their connections are destroyed', async () => {
  const { world, server, clients } = await crowd();
  for (const client of clients) heartbeat(client, 'g');
  // The network may drop a response when its connection closes, so the clients cannot tell.
  const write = jest.spyOn(SimulatedLink.prototype, 'write');
  const takes = jest.spyOn(ResponseBatch.prototype, 'takes');
  for (const connection of server.connections) {
    const received = connection.received.bind(connection);
    connection.received = (length) => {
      received(length);
      connection.destroy();
    };
  }
  await world.advance(1000);
  expect(takes).toHaveReturnedWith(true);
  expect(write).toHaveBeenCalledTimes(clients.length);
  jest.restoreAllMocks();
});
