import { Server } from '../../compat-tests/support/process';
import { startBroker } from '../../src';
import { extractToken } from '../../src/tools/console/link';
import { COMMAND, ENV, Sandbox } from './command';

const place = new Sandbox();
const servers: Server[] = [];
afterAll(async () => {
  for (const server of servers) await server.stop('SIGKILL');
  await place.end();
});

async function openConsole(...args: readonly string[]) {
  const command = [COMMAND, 'console', '--json', ...args];
  const server = new Server(process.execPath, command, ENV, place.dir);
  servers.push(server);
  await server.until(/consoleUrl.*\n/);
  const { consoleUrl } = JSON.parse(server.stdout) as { consoleUrl: string };
  const request = (path: string, { headers, ...init }: RequestInit = {}) =>
    fetch(new URL(`/api${path}`, consoleUrl), {
      ...init,
      headers: { authorization: `Bearer ${extractToken(consoleUrl)}`, ...headers },
    });
  return { server, consoleUrl, request };
}

const CREATE = { method: 'POST', body: '{"topic":"created"}' };

test('ottla console serves a cluster on loopback, only with its token, until a signal', async () => {
  await using broker = await startBroker();
  const { server, consoleUrl, request } = await openConsole('-b', broker.bootstrapServers);
  expect(consoleUrl).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/#token=\w{32,}$/);
  expect(await (await fetch(consoleUrl)).text()).toContain('<html');
  expect(await (await request('/info')).json()).toMatchObject({
    isInBroker: false,
    hasControls: false,
    bootstrapServers: broker.bootstrapServers,
  });
  expect((await request('/info', { headers: { authorization: 'Bearer x' } })).status).toBe(401);
  expect((await request('/info', { headers: { origin: 'http://example.com' } })).status).toBe(403);
  expect((await request('/topics/create', CREATE)).status).toBe(200);
  expect(await broker.messages('created')).toEqual([]);
  await server.stop();
  expect(server.stderr).toBe('');
  if (process.platform !== 'win32') expect(server.exitCode).toBe(0);
});

test('ottla console --read-only rejects actions', async () => {
  await using broker = await startBroker();
  const { server, request } = await openConsole('-b', broker.bootstrapServers, '--read-only');
  expect((await request('/topics/create', CREATE)).status).toBe(403);
  await server.stop();
});

test('ottla console does not bypass authentication', async () => {
  await using broker = await startBroker({ users: { alice: 'secret' } });
  expect(await place.run('console', '-b', broker.bootstrapServers)).toMatchObject({
    exitCode: 1,
    stdout: '',
    stderr: expect.stringContaining('--command-config'),
  });
});
