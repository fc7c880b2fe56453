import { silentLogger } from '../../src/platform/logging/logger';
import type { ListeningSocket } from '../../src/platform/platform';
import { Recorder } from '../platform/network/network-contract';
import { TestWorld } from '../support/world';
import { Machine } from './engine/machine';
import { RandomStream } from './engine/random-stream';

let world: TestWorld;
let server: Machine;
let accepted: Recorder[];
let listening: ListeningSocket;

beforeEach(async () => {
  world = new TestWorld();
  server = new Machine(world.simulation, world.networks, 'server', 100);
  accepted = [];
  await listen();
});

async function listen(): Promise<void> {
  const { network } = server.boot(silentLogger).platform;
  listening = await world.outcome(
    network.listen({ host: 'server', port: 1 }, (link) => {
      const owner = new Recorder();
      owner.link = link;
      accepted.push(owner);
      return owner;
    }),
  );
}

async function connect(name: string): Promise<Recorder> {
  const owner = new Recorder();
  owner.link = world.machine(name).network.connect({ host: 'server', port: 1 }, owner);
  await world.advance(100);
  return owner;
}

const codeOf = (owner: Recorder): string | undefined =>
  (owner.error as NodeJS.ErrnoException | undefined)?.code;

test('data that is sent while machines are disconnected arrives after they are reconnected', async () => {
  const client = await connect('client');
  const other = await connect('other');
  world.networks.cut('client', 'server');
  client.link?.write(Buffer.from('held'));
  other.link?.write(Buffer.from('free'));
  await world.advance(60_000);
  expect(accepted.map((owner) => owner.bytes.toString())).toEqual(['', 'free']);
  world.networks.heal();
  client.link?.write(Buffer.from(' and more'));
  await world.advance(100);
  expect(accepted[0]?.bytes.toString()).toBe('held and more');
});

test('if one direction is blocked, only the other one works', async () => {
  const client = await connect('client');
  world.networks.cutFrom('server', 'client');
  client.link?.write(Buffer.from('there'));
  accepted[0]?.link?.write(Buffer.from('back'));
  await world.advance(1000);
  expect([accepted[0]?.bytes.toString(), client.bytes.toString()]).toEqual(['there', '']);
  world.networks.heal();
  await world.advance(100);
  expect(client.bytes.toString()).toBe('back');
});

test('an isolated machine is also cut off from machines that start later', async () => {
  world.networks.isolate('server');
  const client = await connect('client');
  await world.advance(5000);
  expect(client.calls).toEqual([]);
  world.networks.heal();
  await world.advance(2000);
  expect(client.calls).toEqual(['opened']);
});

test('a disconnected machine cannot be connected to until it is reconnected', async () => {
  world.networks.cut('client', 'server');
  const client = await connect('client');
  await world.advance(5000);
  expect(client.calls).toEqual([]);
  world.networks.heal();
  await world.advance(2000);
  expect(client.calls).toEqual(['opened']);
  world.networks.cut('late', 'server');
  const late = await connect('late');
  await world.advance(60_000);
  expect(late.calls).toEqual(['closed']);
  expect(codeOf(late)).toBe('ETIMEDOUT');
});

test('a reset breaks a connection on both sides', async () => {
  const client = await connect('client');
  expect(world.networks.reset('server', new RandomStream(1, 'reset'), 1)).toBe(1);
  await world.advance(100);
  expect([codeOf(client), codeOf(accepted[0] as Recorder)]).toEqual(['ECONNRESET', 'ECONNRESET']);
});

test('a half-open connection loses all data silently', async () => {
  const client = await connect('client');
  expect(world.networks.makeHalfOpen('server', new RandomStream(1, 'half-open'), 1)).toBe(1);
  client.link?.write(Buffer.from('swallowed'));
  accepted[0]?.link?.write(Buffer.from('swallowed'));
  accepted[0]?.link?.destroy();
  await world.advance(600_000);
  expect(client.calls).toEqual(['opened']);
});

test('a connection that breaks before it is accepted is closed when it is accepted', async () => {
  server.proc?.pause();
  const client = await connect('client');
  world.networks.reset('client', new RandomStream(1, 'reset'), 1);
  const other = await connect('other');
  other.link?.destroy();
  await world.advance(100);
  expect([client.calls, other.calls, accepted]).toEqual([
    ['opened', 'closed'],
    ['opened', 'closed'],
    [],
  ]);
  server.proc?.resume();
  await world.advance(100);
  expect(accepted.map(({ calls }) => calls.at(-1))).toEqual(['closed', 'closed']);
});

test('connections that were not accepted end when the listener closes', async () => {
  const owner = new Recorder();
  world.machine('client').network.connect({ host: 'server', port: 1 }, owner);
  await world.advance(0.02);
  expect(owner.calls).toEqual(['opened']);
  await world.outcome(listening.close());
  await world.advance(100);
  expect([owner.calls.at(-1), accepted]).toEqual(['closed', []]);
});

test('when a process dies, its system closes the connections', async () => {
  const client = await connect('client');
  server.crash('process-crash');
  await world.advance(100);
  expect(client.calls.filter((call) => call === 'closed' || call === 'ended')).toHaveLength(
    client.error === undefined ? 2 : 1,
  );
  const rejected = await connect('another');
  expect(codeOf(rejected)).toBe('ECONNREFUSED');
});

test('a machine without power sends nothing until it is back', async () => {
  const client = await connect('client');
  server.crash('power-loss');
  client.link?.write(Buffer.from('to nobody'));
  await world.advance(10_000);
  expect(client.calls).toEqual(['opened']);
  await listen();
  client.link?.write(Buffer.from('to a stranger'));
  await world.advance(100);
  expect(codeOf(client)).toBe('ECONNRESET');
});

test('a slow network has longer delays', async () => {
  const client = await connect('client');
  world.networks.slow(100_000);
  client.link?.write(Buffer.from('slow'));
  await world.advance(900);
  expect(accepted[0]?.receivedBytes).toBe(0);
  await world.advance(200);
  expect(accepted[0]?.receivedBytes).toBe(4);
});

test('a buffer that is changed before it was written is detected', async () => {
  const client = await connect('client');
  const bytes = Buffer.from('good');
  client.link?.write(bytes);
  bytes.fill('x');
  await world.advance(100);
  expect(accepted[0]?.bytes.toString()).toBe('xxxx');
});
