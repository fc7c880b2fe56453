import { existsSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { freePort } from '../../compat-tests/support/free-port';
import { runReady } from '../../src/cli/commands/ready';
import { Metadata } from '../../src/protocol/apis';
import { ask } from '../testing/embed/cluster-requests';
import { Sandbox } from './command';

const place = new Sandbox();
afterAll(() => place.end());
jest.setTimeout(120_000);

test('ottla ready exits when a broker in the background has created its topics', async () => {
  const port = await freePort();
  jest.spyOn(process.stdout, 'write').mockReturnValue(true);
  const ready = runReady({ bootstrapServer: `localhost:${port}` });
  place.launch(['--port', String(port), '--topics', 'orders:50']);
  await ready;
  jest.restoreAllMocks();
  const { topics } = await ask(port, Metadata, { topics: null });
  expect(topics.map(({ name }) => name)).toEqual(['orders']);
});

test('ottla ready needs no secrets of a broker in memory with --user and --tls', async () => {
  const port = await freePort();
  const security = ['--user', 'alice', '--tls', '--client-files', 'secrets'];
  place.launch(['--memory', '--port', String(port), ...security]);
  expect(await place.run('ready', '-b', `localhost:${port}`)).toMatchObject({
    exitCode: 0,
    stdout: `ready on localhost:${port}\n`,
  });
  const topics = await place.run('topics', '--command-config', 'secrets/client-alice.properties');
  expect(topics.exitCode).toBe(0);
});

test('--memory puts the files for clients into a temporary directory', async () => {
  const options = ['--memory', '--port', '0', '--user', 'alice', '--tls', '--json'];
  const { clientProperties } = JSON.parse((await place.start(...options)).stdout);
  expect(clientProperties.alice).not.toContain(place.dir);
  expect(existsSync(clientProperties.alice)).toBe(true);
});

test('ottla ready fails if one of the addresses stays closed', async () => {
  const { bootstrapServers } = JSON.parse(
    (await place.start('--memory', '--port', '0', '--json')).stdout,
  );
  const closed = `localhost:${await freePort()}`;
  const servers = `${bootstrapServers},${closed}`;
  expect(await place.run('ready', '-b', servers, '--timeout', '1')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('is not ready after 1 s'),
  });
});

test.each([
  ['closes connections', ''],
  ['speaks another protocol', 'HTTP/1.1 400 Bad Request\r\n\r\n'],
])('a port that %s is not ready', async (_what, answer) => {
  const proxy = createServer((socket) =>
    socket
      .on('error', () => socket.destroy())
      .end(answer)
      .resume(),
  );
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  const bootstrapServer = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  await expect(runReady({ bootstrapServer, timeout: '1' })).rejects.toThrow('is not ready');
  proxy.close();
});
