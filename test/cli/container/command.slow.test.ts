import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { run, Server } from '../../../compat-tests/support/process';
import { connectBroker } from '../../../src';
import { resolveCommandVariables, runInitScripts } from '../../../src/cli/container/scripts';
import { readProperties } from '../../../src/cli/shared/properties-file';
import { silentLogger } from '../../../src/platform/logging/logger';
import { eventually } from '../../support/eventually';
import { skipOnWindows } from '../../support/skip';
import { COMMAND, ENV, Sandbox } from '../command';

let place: Sandbox;
let servers: Server[];
beforeEach(() => {
  place = new Sandbox();
  servers = [];
});
afterEach(async () => {
  for (const server of servers) await server.stop('SIGKILL');
  await place.end();
});

const variablesWith = (own: Record<string, string>) => ({
  ...ENV,
  KAFKA_LISTENERS: 'PLAINTEXT://localhost:0',
  KAFKA_LOG_DIRS: place.path('data'),
  ...own,
});

/** Without a file, the command would read the settings of a Kafka that this machine has in /opt. */
function commandWith(args: readonly string[], settings = ''): string[] {
  place.write('server.properties', settings);
  return [COMMAND, 'container', place.path('server.properties'), ...args];
}

async function start(own: Record<string, string>, command = commandWith([])): Promise<Server> {
  const server = new Server(process.execPath, command, variablesWith(own));
  servers.push(server);
  await server.until(/Kafka Server started/);
  return server;
}

test('topics exist when the lines appear, and a wrong one stops nothing', async () => {
  mkdirSync(place.path('data/lost+found'), { recursive: true });
  place.write('data/.gitkeep', '');
  const server = await start({ KAFKA_CREATE_TOPICS: 'no/name:1:1,orders:2:3' });
  const [address = ''] = /localhost:\d+/.exec(server.stdout) ?? [];
  expect((await place.run('kafka-topics', '--bootstrap-server', address, '--list')).stdout).toBe(
    'orders\n',
  );
  expect(server.stdout).toMatch(/^\[[\d-]+ [\d:,]+\] ERROR cannot create a topic .*no\/name/m);
  expect(server.stdout).toMatch(/RECOVERY to RUNNING.*\[KafkaServer id=1\] started/s);
  expect(server.stderr).toBe('');
});

test('`ottla start` also tells the health check that it is ready', async () => {
  const env = { ...ENV, OTTLA_READY_FILE: place.path('ready') };
  servers.push(new Server(process.execPath, [COMMAND, 'start', '--memory', '--port=0'], env));
  await eventually(() => existsSync(place.path('ready')));
});

test('a node starts if its voter has no host', async () => {
  const server = await start({
    KAFKA_NODE_ID: '0',
    KAFKA_PROCESS_ROLES: 'controller,broker',
    KAFKA_LISTENERS: 'PLAINTEXT://localhost:0,CONTROLLER://localhost:0',
    KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
    KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: '0@:9093',
  });
  expect(server.stdout).toContain('nodeId=0]');
});

test('a data directory keeps its cluster id, with a warning', async () => {
  await (await start({ CLUSTER_ID: 'any text' })).stop();
  const { stdout } = await start({ CLUSTER_ID: 'other' });
  expect(stdout).toMatch(/WARN .*ignored=other\n.*of the cluster any text,/);
});

test('--override wins over the named file, which wins over the variables', async () => {
  const file = 'broker.id=2\nzookeeper.connect=localhost:1';
  const first = await start({ KAFKA_NODE_ID: '1' }, commandWith([], file));
  expect(first.stdout).toContain('nodeId=2]');
  const args = ['--override', 'node.id=3', `--override=log.dirs=${place.path('other')}`];
  expect((await start({}, commandWith(args, file))).stdout).toContain('nodeId=3]');
});

test('--write writes the settings of the node and of clients, and starts nothing', async () => {
  place.write('ready', '');
  const env = variablesWith({
    KAFKA_PROCESS_ROLES: 'broker,controller',
    KAFKA_SECURITY_PROTOCOL: 'SSL',
    OTTLA_READY_FILE: place.path('ready'),
  });
  const file = place.path('kafka.properties');
  const finished = await run(process.execPath, commandWith(['--write', file]), { env });
  expect(finished.stdout + finished.stderr).toBe('');
  expect(Object.fromEntries(readProperties(file))).toMatchObject({
    'node.id': '1',
    'log.dirs': place.path('data'),
    'security.protocol': 'SSL',
  });
  expect(existsSync(place.path('ready'))).toBe(true);
});

test('--write keeps the login of clients, although the broker uses a JAAS file', async () => {
  place.write('jaas.conf', 'KafkaServer { PlainLoginModule required user_alice="secret"; };');
  const login = 'PlainLoginModule required username="alice" password="secret";';
  const env = variablesWith({
    KAFKA_OPTS: `-Djava.security.auth.login.config=${place.path('jaas.conf')}`,
    KAFKA_SASL_JAAS_CONFIG: login,
  });
  const file = place.path('kafka.properties');
  await run(process.execPath, commandWith(['--write', file]), { env });
  expect(readProperties(file).get('sasl.jaas.config')).toBe(login);
});

test('--write accepts the placeholders of a container that only runs tools', async () => {
  const env = variablesWith({
    KAFKA_BROKER_ID: 'ignored',
    KAFKA_ZOOKEEPER_CONNECT: 'ignored',
    KAFKA_ADVERTISED_LISTENERS: 'ignored',
    KAFKA_SECURITY_PROTOCOL: 'SSL',
  });
  const file = place.path('client.properties');
  const finished = await run(process.execPath, commandWith(['--write', file]), { env });
  expect(finished.stdout + finished.stderr).toBe('');
  expect(readProperties(file).get('security.protocol')).toBe('SSL');
});

skipOnWindows('Windows has no POSIX shell').describe('the scripts of users', () => {
  const resultsOf = (own: NodeJS.ProcessEnv) =>
    resolveCommandVariables({ PATH: process.env.PATH, ...own }, silentLogger);

  test('provide ids, racks, hosts and ports', async () => {
    const variables = await resultsOf({
      BROKER_ID_COMMAND: 'echo kafka-7 | cut -d- -f2',
      RACK_COMMAND: 'echo unused',
      KAFKA_BROKER_RACK: 'own',
      HOSTNAME_COMMAND: 'echo here',
      PORT_COMMAND: 'echo 5',
      KAFKA_ADVERTISED_LISTENERS: 'A://_{HOSTNAME_COMMAND}:_{PORT_COMMAND}',
    });
    expect(variables).toMatchObject({
      KAFKA_BROKER_ID: '7',
      KAFKA_BROKER_RACK: 'own',
      KAFKA_ADVERTISED_LISTENERS: 'A://here:5',
    });
  });

  test('must print something, except for the host', async () => {
    const { KAFKA_ADVERTISED_HOST_NAME } = await resultsOf({ HOSTNAME_COMMAND: 'false' });
    expect(KAFKA_ADVERTISED_HOST_NAME).toBe('localhost');
    await expect(resultsOf({ PORT_COMMAND: 'false' })).rejects.toThrow('PORT_COMMAND');
  });

  test('run in order until they have all succeeded once', async () => {
    const runAll = () => runInitScripts({ ...process.env }, place.dir, place.path('marker'));
    place.write('1.sh', `printf 1 >> ${place.path('out')}`);
    place.write('2.sh', 'exit 1');
    await expect(runAll()).rejects.toThrow('2.sh failed');
    place.write('2.sh', `printf 2 >> ${place.path('out')}`);
    await runAll();
    await runAll();
    expect(readFileSync(place.path('out'), 'utf8')).toBe('112');
  });
});

describe('OTTLA_CONTROL_PORT', () => {
  const token = 'sixteen-letters!';
  const control = { OTTLA_CONTROL_PORT: '0', OTTLA_CONTROL_TOKEN: token };

  test.each([
    ['alone', {}],
    ['with zookeeper.connect', { KAFKA_ZOOKEEPER_CONNECT: 'localhost:1' }],
  ])('offers the helpers of a broker %s, but only with the token', async (_, own) => {
    const more = { KAFKA_CREATE_TOPICS: 'orders:2:3', OTTLA_REGISTRY: '0' };
    const server = await start({ ...control, ...more, ...own });
    const [, url = ''] = await server.until(/control port is at (\S+),/);
    expect(server.output).not.toContain(token);
    expect(server.output).toContain('The schema registry is at http://');
    await expect(connectBroker(url, { token: 'another' })).rejects.toThrow('OTTLA_CONTROL_TOKEN');
    // Only a port on all interfaces answers at this address, and under this name.
    const broker = await connectBroker(url.replace('127.0.0.1', '127.0.0.2'), { token });
    await broker.registerSchema('orders-value', '"string"');
    await broker.produce('orders', [{ value: 'tea', partition: 1 }], { schema: true });
    await broker.kill();
    await broker.restart();
    await broker.expectMessages('orders', 1, { where: { value: 'tea' }, during: 0 });
    await broker.reset({ deleteTopics: true });
    const list = ['--bootstrap-server', broker.bootstrapServers, '--list'];
    expect((await place.run('kafka-topics', ...list)).stdout).toMatch(/^orders$/m);
    expect(await broker.requests({ api: 'Metadata' })).not.toEqual([]);
    await server.stop();
    expect(server.exitCode).toBe(0);
  });

  test('names the listener that the host can reach, also if it is not the first', async () => {
    const server = await start({
      ...control,
      KAFKA_LISTENERS: 'BROKERS://localhost:0,DOCKER://localhost:0,HOST://localhost:0',
      KAFKA_ADVERTISED_LISTENERS: 'BROKERS://localhost:0,DOCKER://kafka:1,HOST://localhost:2',
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'BROKERS:PLAINTEXT,DOCKER:PLAINTEXT,HOST:PLAINTEXT',
      KAFKA_INTER_BROKER_LISTENER_NAME: 'BROKERS',
    });
    const [, url = ''] = await server.until(/control port is at (\S+),/);
    expect((await connectBroker(url, { token })).bootstrapServers).toBe('localhost:2');
  });

  test.each([
    [{ OTTLA_CONTROL_TOKEN: '' }, 'needs OTTLA_CONTROL_TOKEN'],
    [{ OTTLA_CONTROL_TOKEN: 'short' }, 'at least 16 ASCII characters'],
    [{ OTTLA_CONTROL_PORT: 'true' }, 'OTTLA_CONTROL_PORT needs a number'],
    [
      { KAFKA_NODE_ID: '1', KAFKA_CONTROLLER_QUORUM_VOTERS: '1@a:9093,2@b:9093' },
      'only for a single node',
    ],
  ])('with %j ends the container with the reason', async (own, reason) => {
    const env = variablesWith({ ...control, ...own });
    expect(await run(process.execPath, commandWith([]), { env })).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining(reason),
    });
  });
});
