/** The HTTP port of `ottla start`, `ottla cluster`, `ottla exec` and `ottla container`. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { dirname } from 'node:path';
import { freePort } from '../../../compat-tests/support/free-port';
import { Server } from '../../../compat-tests/support/process';
import { startBroker } from '../../../src';
import { extractToken } from '../../../src/tools/console/link';
import { COMMAND, ENV, Sandbox } from '../../cli/command';
import { eventually } from '../../support/eventually';
import { skipOnWindows, skipUnlessLinux } from '../../support/skip';
import { sampleVariants } from '../../support/variants';
import { bearer, sendRequest, statusOf } from './requests';

const LINK = /http:\/\/\S+#token=\w+/;
const IN_MEMORY = ['--memory', '--port=0'];
const testOnUnix = skipOnWindows('Windows has no signals').test;
const testOnLinux = skipUnlessLinux('needs /proc or the loopback addresses of Linux').test;

let place: Sandbox;
let servers: Server[];
beforeEach(() => {
  place = new Sandbox();
  servers = [];
});
afterEach(async () => {
  for (const server of servers) await server.stop();
  await place.end();
});

async function launch(args: readonly string[], ready: RegExp, variables = {}): Promise<Server> {
  const server = new Server(process.execPath, args, { ...ENV, ...variables }, place.dir);
  servers.push(server);
  await server.until(ready);
  return server;
}

function onTerminal(args: readonly string[], ready: RegExp): Promise<Server> {
  place.write('terminal.js', 'process.stdout.isTTY = true;');
  return launch(['--require', './terminal.js', COMMAND, ...args], ready);
}

const linkOf = ({ stdout }: Server) => LINK.exec(stdout)?.[0];

describe('ottla start', () => {
  test.each([[[]], [['--control']]])('prints a link on a terminal, with %j', async (flags) => {
    const server = await onTerminal(['start', ...IN_MEMORY, ...flags], /Ctrl-C/);
    const { body } = await sendRequest(linkOf(server), '/api/info');
    expect(JSON.parse(body).hasControls).toBe(flags.length > 0);
  });

  test('opens no port with --no-http, or without a terminal', async () => {
    const refused = await onTerminal(['start', ...IN_MEMORY, '--no-http'], /Ctrl-C/);
    const piped = await place.start(...IN_MEMORY, '--json');
    expect(refused.stdout + piped.stdout).not.toContain('http');
    expect(await place.run('start', '--no-http', '--console')).toMatchObject({ exitCode: 2 });
  });

  test('keeps its tokens and the settings of the port from Kafka clients and the log', async () => {
    const flags = ['--json', '--http-port=0', '--log-level=debug'];
    const secrets = ['--set=ottla.console.token=secret-1', '--set=ottla.metrics.token=secret-2'];
    const server = await place.start(...IN_MEMORY, ...flags, ...secrets);
    const { bootstrapServers, consoleUrl } = JSON.parse(server.stdout);
    expect(await statusOf(consoleUrl, '/api/info')).toBe(200);
    const configs = (...args: string[]) =>
      place.run('kafka-configs', '--bootstrap-server', bootstrapServers, '--broker', '1', ...args);
    const { stdout } = await configs('--describe', '--all');
    expect(stdout).toContain('ottla.console.token=null sensitive=true');
    expect(stdout + server.stderr).not.toContain('secret-');
    const altered = await configs('--alter', '--add-config', 'ottla.console.token=mine');
    expect(altered.stdout + altered.stderr).toContain('Cannot update these configs dynamically');
  });

  test('is alive before it is ready; a controller has metrics, but no console', async () => {
    const [voter, http] = [await freePort(), await freePort()];
    const lines = (role: string, id: number, listener: string) =>
      [
        `process.roles=${role}\nnode.id=${id}\nlisteners=${listener}\nlog.dirs=${role}`,
        `controller.quorum.voters=1@127.0.0.1:${voter}\ncontroller.listener.names=CONTROLLER`,
        'ottla.format.cluster.id=5L6g3nShT-eMCtK--X86sw',
      ].join('\n');
    place.write('broker.properties', lines('broker', 2, 'PLAINTEXT://127.0.0.1:0'));
    place.write('controller.properties', lines('controller', 1, `CONTROLLER://127.0.0.1:${voter}`));
    const broker = place.launch(['broker.properties', `--http-port=${http}`]);
    const url = `http://127.0.0.1:${http}`;
    await eventually(async () =>
      (await sendRequest(url, '/readyz')).body.includes('No active controller'),
    );
    expect([await statusOf(url, '/livez'), await statusOf(url, '/readyz')]).toEqual([200, 503]);

    const controller = await place.start('controller.properties', '--http-port=0', '--json');
    const { httpUrl, consoleUrl } = JSON.parse(controller.stdout);
    await broker.until(LINK);
    for (const node of [url, httpUrl]) expect(await statusOf(node, '/readyz')).toBe(200);
    expect([consoleUrl, await statusOf(httpUrl, '/metrics')]).toEqual([undefined, 200]);

    // Without a controller, the broker waits for somebody to take over its partitions.
    await controller.stop('SIGKILL');
    expect(await statusOf(url, '/readyz')).toBe(200);
    if (process.platform === 'win32') return;
    void broker.stop();
    await eventually(async () =>
      (await sendRequest(url, '/readyz')).body.includes('shutting down'),
    );
  });

  testOnLinux('leaves file descriptors for clients, whatever connects to its port', async () => {
    const command = [process.execPath, COMMAND, 'start', ...IN_MEMORY, '--http-port=0', '--json'];
    const args = ['-c', 'ulimit -n 200 && exec "$@"', 'sh', ...command];
    const server = new Server('sh', args, ENV, place.dir);
    servers.push(server);
    await server.until(/httpUrl.*\n/);
    const { httpUrl, bootstrapServers } = JSON.parse(server.stdout);
    const port = Number(new URL(httpUrl).port);
    const idle = Array.from({ length: 300 }, () => connect(port, '127.0.0.1'));
    await Promise.all(idle.map((socket) => once(socket.on('error', String), 'connect')));
    expect(await statusOf(httpUrl, '/livez')).toBe(200);
    const created = await place.run('topics', 'create', 'orders', '-b', bootstrapServers);
    expect(created.exitCode).toBe(0);
    for (const socket of idle) socket.destroy();
  });

  test('gives each node of a compose file a port', async () => {
    const service = (id: number) => `
      kafka${id}:
        image: apache/kafka
        ports: ['${id}9092:9092']
        environment:
          OTTLA_CONSOLE: read-only
          KAFKA_NODE_ID: ${id}
          KAFKA_PROCESS_ROLES: broker,controller
          KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
          KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:${id}9092
          KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
          KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka1:9093,2@kafka2:9093`;
    place.write('compose.yml', `services:${service(1)}${service(2)}`);
    const { stdout } = await place.start('compose.yml', ...IN_MEMORY, '--json');
    const { consoleUrl, nodes } = JSON.parse(stdout);
    expect(JSON.parse((await sendRequest(consoleUrl, '/api/info')).body).isReadOnly).toBe(true);
    expect(await statusOf(nodes[1].httpUrl, '/readyz')).toBe(200);
  });
});

test('the link of ottla cluster works while any node runs, and a node keeps its port', async () => {
  const server = await onTerminal(['cluster', '--port=0', '--data=c'], LINK);
  const link = linkOf(server);
  const [, pid, httpUrl] = /process (\d+), (\S+)\/metrics/.exec(server.stdout) ?? [];
  const token = extractToken(String(link));
  expect(readFileSync(place.path('c/node-1.properties'), 'utf8')).not.toContain(token);
  expect(await statusOf(link, '/api/info', { headers: bearer('wrong') })).toBe(401);
  expect(await statusOf(link, '/api/info', { headers: { origin: 'http://a.example' } })).toBe(403);
  expect((await sendRequest(link, '/metrics')).body).toContain('on its own port');
  const addressOf = async (url = link) =>
    JSON.parse((await sendRequest(url, '/api/info', { headers: bearer(token) })).body)
      .bootstrapServers;
  const first = await addressOf(httpUrl);
  expect((await addressOf()).split(',')).toEqual([first, expect.any(String), expect.any(String)]);

  process.kill(Number(pid), 'SIGKILL');
  await eventually(() => server.stderr.includes('node 1 stopped unexpectedly'));
  expect(await statusOf(link, '/api/topics')).toBe(200);
  await eventually(() => server.stderr.includes('node 1 is ready'));
  expect(await addressOf(httpUrl)).toBe(first);
});

testOnUnix(
  'the relay ends a stream whose node is paused, so that the page asks another',
  async () => {
    const flags = ['--nodes=1', '--port=0', '--data=c', '--console', '--json'];
    const server = await launch([COMMAND, 'cluster', ...flags], /"ready".*\n/);
    const { consoleUrl, nodes } = JSON.parse(server.stdout);
    const headers = bearer(extractToken(consoleUrl));
    const live = await fetch(new URL('/api/messages', consoleUrl), { headers });
    process.kill(nodes[0].pid, 'SIGSTOP');
    const end = await live.text().catch(() => 'cut off');
    process.kill(nodes[0].pid, 'SIGCONT');
    expect([live.status, end]).toEqual([200, 'cut off']);
  },
);

test('ottla exec and a broker in a child process have a console', async () => {
  const { stderr } = await place.run('exec', '--console', '--', process.execPath, '-e', '');
  expect(stderr).toMatch(LINK);
  const broker = await startBroker({ console: true, process: true });
  expect(await statusOf(broker.consoleUrl, '/api/info').finally(broker.stop)).toBe(200);
});

test('a console that somebody watches does not keep the process of a test alive', async () => {
  const script = `process.stdin.resume();
    require(${JSON.stringify(dirname(COMMAND))}).startBroker({ console: true, topics: ['orders'] })
      .then((broker) => console.log(broker.consoleUrl));`;
  const child = spawn(process.execPath, ['-e', script]);
  const link = String(await once(child.stdout, 'data')).trim();
  const headers = bearer(extractToken(link));
  const live = await fetch(new URL('/api/messages', link), { headers });
  expect(live.status).toBe(200);
  child.stdin.end();
  expect(await once(child, 'exit')).toEqual([0, null]);
});

describe('ottla container', () => {
  /** Linux has many loopback addresses, so other programs on port 8080 do not matter. */
  const HOST = `127.80.${(process.pid >> 8) & 255}.${process.pid & 255}`;

  function container(own: Record<string, string>): Promise<Server> {
    place.write('server.properties', '');
    return launch([COMMAND, 'container', 'server.properties'], /Kafka Server started/, {
      KAFKA_LISTENERS: 'PLAINTEXT://localhost:0',
      KAFKA_LOG_DIRS: place.path('data'),
      ...own,
    });
  }

  test('has health for any host, metrics for no public one, and a console only if the variable says so', async () => {
    const urlOf = ({ stdout }: Server) => /\/readyz on (\S+)/.exec(stdout)?.[1];
    const plain = await container({ OTTLA_HTTP_PORT: '0' });
    const headers = { host: 'kafka-0.example:8080' };
    for (const path of ['/livez', '/readyz']) {
      expect(await statusOf(urlOf(plain), path, { headers })).toBe(200);
    }
    const metrics = (host: string) => statusOf(urlOf(plain), '/metrics', { headers: { host } });
    expect([await metrics('kafka-0.kafka:8080'), await metrics(headers.host)]).toEqual([200, 403]);
    expect([linkOf(plain), await statusOf(urlOf(plain), '/')]).toEqual([undefined, 404]);
    await plain.stop();

    const token = 'a-token-from-a-variable';
    const own = { OTTLA_HTTP_PORT: '0', OTTLA_CONSOLE: 'true', OTTLA_CONSOLE_TOKEN: token };
    const server = await container(own);
    expect(server.stdout).not.toContain(token);
    const status = (host: string) =>
      statusOf(urlOf(server), '/api/info', { headers: { host, ...bearer(token) } });
    expect([await status('10.0.0.7:18080'), await status('evil.example')]).toEqual([200, 403]);
  });

  testOnLinux.each(
    sampleVariants(
      [
        ['without', {}],
        ['with', { OTTLA_CONTROL_PORT: '0', OTTLA_CONTROL_TOKEN: 'sixteen-letters!' }],
      ],
      1,
    ),
  )('%s a control port, only warns if port 8080 is in use', async (_, control) => {
    // If this fails, another program has the port on all addresses, which is just as good.
    const other = createServer().listen(8080, HOST);
    await once(other, 'listening').catch(() => undefined);
    const own = { OTTLA_HTTP_PORT: '', KAFKA_OTTLA_HTTP_HOST: HOST, ...control };
    const server = await container(own).finally(() => other.close());
    expect(server.stdout).toMatch(/WARN cannot open the HTTP port .*:8080: it is in use/);
  });
});
