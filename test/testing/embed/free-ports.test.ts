/** Every search starts at the same port here, so brokers collide unless they claim their ports. */
import { once } from 'node:events';
import { connect, Server } from 'node:net';
import { startBroker, startCluster } from '../../../src';
import { nodeRandom } from '../../../src/platform/crypto/node-random';
import { nodePlatform } from '../../../src/platform/node';
import type { Platform } from '../../../src/platform/platform';
import { Metadata } from '../../../src/protocol/apis';
import { claimFreePorts, releasePorts } from '../../../src/testing/embed/free-ports';
import { toTestOptions } from '../../../src/testing/embed/node-setup';
import { planNodes } from '../../../src/testing/embed/plan-nodes';
import { skipWithoutIpv6 } from '../../support/skip';
import { ask } from './cluster-requests';

const FIRST_PORT = 20_000;
const LAST_PORT = 26_999;
/** Linux assigns ports from this one on, and macOS and Windows from 49152 on. */
const FIRST_EPHEMERAL_PORT = 32_768;

const cleanups: (() => unknown)[] = [];
let listen: jest.SpyInstance;

beforeEach(() => {
  listen = jest.spyOn(Server.prototype, 'listen');
});
afterEach(async () => {
  jest.restoreAllMocks();
  await Promise.all(cleanups.splice(0).map((cleanUp) => cleanUp()));
});

const listOpenServers = (): Server[] => listen.mock.contexts.filter(({ listening }) => listening);

function createPlatform(startPort = FIRST_PORT): Platform {
  const random = { ...nodeRandom, below: () => (startPort - FIRST_PORT) / 2 };
  const platform = { ...nodePlatform(), random };
  cleanups.push(() => releasePorts(platform));
  return platform;
}

/** Simulates a machine on which only these ports can be opened, and others fail with `code`. */
function createTinyRange(freePorts: number[], code = 'EADDRINUSE') {
  const platform = createPlatform(LAST_PORT - 1);
  const unusedPorts = new Set(freePorts);
  const error = Object.assign(new Error(code), { code });
  platform.network.listen = async ({ host, port }) => {
    if (!unusedPorts.delete(port)) throw error;
    return { host, port, close: async () => void unusedPorts.add(port) };
  };
  return { platform, unusedPorts };
}

test('a cluster gets no port of a cluster that does not listen yet', async () => {
  const planPorts = async () => {
    let nextNumber = 0;
    const platform = { ...createPlatform(), random: { ...nodeRandom, below: () => nextNumber++ } };
    const setups = await planNodes(toTestOptions({ nodes: 3 }), platform);
    return setups.flatMap(({ plan }) => plan.listeners).map(({ port }) => port);
  };
  const ports = [...(await planPorts()), ...(await planPorts())];
  expect(new Set(ports).size).toBe(12);
});

test('a killed broker keeps its port, also from listeners on port 0, until stop()', async () => {
  const broker = await startBroker();
  cleanups.push(() => broker.stop());
  await broker.kill();
  expect(broker.port).toBeLessThan(FIRST_EPHEMERAL_PORT);
  expect(await claimFreePorts(createPlatform(broker.port), 1)).not.toContain(broker.port);

  await broker.stop();
  // Only the claim of the other platform is left.
  expect(listOpenServers()).toHaveLength(1);
});

test.each([
  { advertisedHost: '127.0.0.1' },
  { settings: { 'advertised.listeners': 'PLAINTEXT://localhost:0' } },
])('with %j, a broker advertises its free port, also after a restart', async (options) => {
  const broker = await startBroker(options);
  cleanups.push(() => broker.stop());
  const { port } = broker;
  expect(await ask(port, Metadata, { topics: [] })).toMatchObject({ brokers: [{ port }] });
  await broker.restart();
  expect(await ask(port, Metadata, { topics: [] })).toMatchObject({ brokers: [{ port }] });
});

test.each([
  ['before it has nodes', { dataDir: __filename }],
  ['in its nodes', { settings: { 'num.partitions': 'x' } }],
])('a cluster that fails %s keeps no claim', async (_, options) => {
  await expect(startCluster(options)).rejects.toThrow();
  expect(listen).toHaveBeenCalled();
  expect(listOpenServers()).toEqual([]);
});

test('a claim survives a connection', async () => {
  const [port = 0] = await claimFreePorts(createPlatform(), 1);
  await once(connect(port + 1, '127.0.0.1').resume(), 'close');
  expect(await claimFreePorts(createPlatform(port), 1)).not.toContain(port);
});

test('a claim does not keep the process alive, even if the listeners of its nodes do', async () => {
  const unref = jest.spyOn(Server.prototype, 'unref');
  await claimFreePorts(createPlatform(), 1);
  expect(unref.mock.contexts).toContain(listOpenServers()[0]);
});

test.each(['EADDRINUSE', 'EACCES'])('a pair is skipped if either port has %s', async (code) => {
  const { platform, unusedPorts } = createTinyRange([20_000, 20_003, 20_004, 20_005], code);
  expect(await claimFreePorts(platform, 1)).toEqual([20_004]);
  expect(unusedPorts).toEqual(new Set([20_000, 20_003, 20_004]));
});

skipWithoutIpv6.test('a port that is busy only on ::1 is skipped', async () => {
  // While the claim lasts, no other test takes this port on ::1.
  const owner = createPlatform();
  const [port = 0] = await claimFreePorts(owner, 1);
  const server = new Server().listen(port, '::1');
  cleanups.push(() => server.close());
  await once(server, 'listening');
  await releasePorts(owner);
  expect(await claimFreePorts(createPlatform(port), 1)).not.toContain(port);
});

/** Simulates a machine with two free pairs, on which port 20000 of ::1 fails with `code`. */
function createRangeWithIpv6Error(code: string) {
  const range = createTinyRange([20_000, 20_001, 20_002, 20_003]);
  const { network } = range.platform;
  const { listen: listenInRange } = network;
  network.listen = async (address, onConnection) => {
    const fails = address.host === '::1' && address.port === 20_000;
    if (fails) throw Object.assign(new Error(code), { code });
    return listenInRange(address, onConnection);
  };
  return range;
}

test.each([
  ['EADDRINUSE', 20_002],
  ['EACCES', 20_002],
  ['EADDRNOTAVAIL', 20_000],
  ['EAFNOSUPPORT', 20_000],
])('if port 20000 has %s on ::1, only port %i is claimed', async (code, port) => {
  const { platform, unusedPorts } = createRangeWithIpv6Error(code);
  expect(await claimFreePorts(platform, 1)).toEqual([port]);
  expect([20_001, 20_003].filter((claim) => !unusedPorts.has(claim))).toEqual([port + 1]);
});

test('an unexpected error of a port is reported, and leaves no claim', async () => {
  const { platform, unusedPorts } = createRangeWithIpv6Error('EMFILE');
  await expect(claimFreePorts(platform, 1)).rejects.toThrow('EMFILE');
  expect(unusedPorts).toContain(20_001);
});

test('neither a port nor its claim takes a fixed port of the same cluster', async () => {
  const { platform } = createTinyRange([20_000, 20_001, 20_002, 20_003, 20_004, 20_005]);
  expect(await claimFreePorts(platform, 1, [20_000, 20_003])).toEqual([20_004]);
});

test('the only port of a range is free again when its claim has ended', async () => {
  const { platform } = createTinyRange([20_000, 20_001]);
  await claimFreePorts(platform, 1);
  await expect(claimFreePorts(platform, 1)).rejects.toThrow('no free port from 20000 to 26999');
  await releasePorts(platform);
  expect(await claimFreePorts(platform, 1)).toEqual([20_000]);
});
