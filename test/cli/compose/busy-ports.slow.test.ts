/** Tests a compose file with one broker on a machine where other programs have some of its ports. */
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { freePorts } from '../../../compat-tests/support/free-port';
import { connectBroker } from '../../../src';
import { type StartFlags, toNodeOptions } from '../../../src/cli/commands/start-options';
import { planClusters } from '../../../src/cli/start/sources';
import { nodePlatform } from '../../../src/platform/node';
import type { Endpoint } from '../../../src/settings/listeners';
import { releasePorts } from '../../../src/testing/embed/free-ports';
import { skipWithoutIpv6 } from '../../support/skip';
import { ComposeFiles, withKafka } from './files';

const place = new ComposeFiles();
const platform = nodePlatform({ level: 'silent', keepsProcessAlive: false });
const otherPrograms: Server[] = [];
let ports: { HOST: number; DOCKER: number; CONTROLLER: number };

beforeEach(async () => {
  const [HOST = 0, DOCKER = 0, CONTROLLER = 0] = await freePorts(3);
  ports = { HOST, DOCKER, CONTROLLER };
});
afterEach(stopOtherPrograms);
afterAll(async () => {
  await releasePorts(platform);
  await place.end();
});
jest.setTimeout(180_000);

async function occupy(busyPorts: readonly number[], host = '127.0.0.1'): Promise<void> {
  for (const port of busyPorts) {
    const server = createServer((socket) => socket.destroy());
    otherPrograms.push(server);
    await once(server.listen(port, host), 'listening');
  }
}

async function stopOtherPrograms(): Promise<void> {
  await Promise.all(otherPrograms.splice(0).map((server) => once(server.close(), 'close')));
}

function writeFile(fields: object = {}, variables: object = {}): string {
  const { HOST, DOCKER, CONTROLLER } = ports;
  const environment = {
    KAFKA_NODE_ID: 1,
    KAFKA_PROCESS_ROLES: 'broker,controller',
    KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
    KAFKA_INTER_BROKER_LISTENER_NAME: 'DOCKER',
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'HOST:PLAINTEXT,DOCKER:PLAINTEXT,CONTROLLER:PLAINTEXT',
    KAFKA_LISTENERS: `HOST://:${HOST},DOCKER://:${DOCKER},CONTROLLER://:${CONTROLLER}`,
    KAFKA_ADVERTISED_LISTENERS: `HOST://localhost:${HOST},DOCKER://kafka:${DOCKER}`,
    ...variables,
  };
  return place.file(withKafka({ ports: [`${HOST}:${HOST}`], environment, ...fields }));
}

/** Returns the listeners that lose their port, and checks that each advertises its own. */
async function listMovedListeners(file: string, flags: StartFlags = {}): Promise<string[]> {
  const options = toNodeOptions({ file, 'log-level': 'silent', ...flags });
  const [setup] = (await planClusters(options, platform)).flat();
  const { listeners = [], advertised = [] } = setup?.plan ?? {};
  const format = ({ name, port }: Endpoint) => `${name}:${port}`;
  expect(listeners.map(format)).toEqual(expect.arrayContaining(advertised.map(format)));
  return Object.entries(ports)
    .filter(([name, port]) => listeners.some((other) => other.name === name && other.port !== port))
    .map(([name]) => name);
}

test('only the unpublished ports that are busy change', async () => {
  expect(await listMovedListeners(writeFile())).toEqual([]);
  await occupy([ports.CONTROLLER]);
  expect(await listMovedListeners(writeFile())).toEqual(['CONTROLLER']);
  await occupy([ports.DOCKER]);
  expect(await listMovedListeners(writeFile())).toEqual(['DOCKER', 'CONTROLLER']);
});

skipWithoutIpv6.test('a port is busy if a program has it only for IPv6', async () => {
  await occupy([ports.DOCKER], '::1');
  expect(await listMovedListeners(writeFile())).toEqual(['DOCKER']);
});

describe('if all ports are busy', () => {
  beforeEach(() => occupy(Object.values(ports)));

  test('published ports stay, unless Docker would choose their number', async () => {
    const { HOST, DOCKER, CONTROLLER } = ports;
    const file = writeFile({ ports: [`${HOST}:${HOST}`, `${DOCKER}:${DOCKER}`, CONTROLLER] });
    expect(await listMovedListeners(file)).toEqual(['CONTROLLER']);
  });

  test('the listener for applications fails the start, even if it is not published', async () => {
    const file = writeFile({ ports: [] });
    expect(await listMovedListeners(file)).toEqual(['DOCKER', 'CONTROLLER']);
    expect(await place.run('start', file, '--memory')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining(`The listener HOST cannot use port ${ports.HOST}`),
    });
  });

  test('--port is enough to move all listeners', async () => {
    const [port] = await freePorts(1);
    expect(await listMovedListeners(writeFile(), { port: `${port}` })).toEqual(Object.keys(ports));
  });

  test('the ports that --set names stay', async () => {
    const listeners = Object.entries(ports).map(([name, port]) => `${name}://localhost:${port}`);
    for (const setting of [
      `listeners=${listeners.join()}`,
      `advertised.listeners=${listeners.join()}`,
      `controller.quorum.bootstrap.servers=localhost:${ports.CONTROLLER}`,
    ]) {
      expect(await listMovedListeners(writeFile(), { set: [setting] })).toEqual([]);
    }
  });

  test('a node keeps the ports at which other nodes expect it', async () => {
    const voters = `1@localhost:${ports.CONTROLLER},2@192.0.2.2:9093`;
    const file = writeFile({}, { KAFKA_CONTROLLER_QUORUM_VOTERS: voters });
    expect(await listMovedListeners(file)).toEqual([]);
  });

  test("Redpanda's listener for containers gets a free port too", async () => {
    const { HOST, DOCKER } = ports;
    const command = [
      'redpanda start',
      `--kafka-addr docker://0.0.0.0:${DOCKER},host://0.0.0.0:${HOST}`,
      `--advertise-kafka-addr docker://kafka:${DOCKER},host://localhost:${HOST}`,
    ];
    const file = writeFile({ image: 'redpandadata/redpanda', command, environment: {} });
    expect(await listMovedListeners(file)).toContain('DOCKER');
  });
});

test.each([
  ['KAFKA_CONTROLLER_QUORUM_VOTERS', '1@kafka'],
  ['KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS', 'kafka'],
])('with %s, the data survives starts with busy and with free ports', async (name, controller) => {
  const file = writeFile({}, { [name]: `${controller}:${ports.CONTROLLER}` });
  for (const [index, isBusy] of [true, false, true].entries()) {
    if (isBusy) await occupy([ports.DOCKER, ports.CONTROLLER]);
    const server = await place.start(file, '--data', place.path(name), '--json', '--control');
    const { bootstrapServers, controlUrl, controlToken } = JSON.parse(server.stdout);
    expect(bootstrapServers.split(',')[0]).toBe(`localhost:${ports.HOST}`);

    const helpers = await connectBroker(controlUrl, { token: controlToken });
    if (index === 0) await helpers.createTopics(['orders']);
    await helpers.produce('orders', [{ value: 'kept' }]);
    expect(await helpers.messages('orders')).toHaveLength(index + 1);
    await server.stop();
    await stopOtherPrograms();
  }
});
