/** Tests that a user who follows the advice of a failed `ottla cluster` gets a cluster. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { freePort, reserve } from '../../compat-tests/support/free-port';
import { run } from '../../compat-tests/support/process';
import { skipOnWindows } from '../support/skip';
import { COMMAND, ENV, Sandbox } from './command';

jest.setTimeout(120_000);
const otherProgram = createServer();
let place: Sandbox;
beforeEach(() => {
  place = new Sandbox();
});
afterEach(() => {
  otherProgram.close();
  return place.end();
});

const addresses = Object.values(networkInterfaces()).flat();
const LAST_LOOPBACK = addresses.some((one) => one?.address === '::1') ? '::1' : '127.0.0.1';

async function reservePair(): Promise<number> {
  const port = await freePort();
  return (await reserve(port + 1)) ? port : reservePair();
}

const occupy = (port: number, host = '127.0.0.1') =>
  once(otherProgram.listen(port, host), 'listening');

async function expectFailure(args: string[], advice: string): Promise<void> {
  const result = await place.run('cluster', '--nodes', '1', ...args);
  expect(result).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(advice) });
}

async function expectStart(...args: string[]): Promise<void> {
  const server = await place.cluster('--nodes', '1', ...args);
  expect(server.stdout).toContain('ottla cluster ready');
  await server.stop();
}

test.each([
  ['broker', '127.0.0.1', 0],
  ['controller', LAST_LOOPBACK, 1],
])('another --port works if that of a %s was busy on %s', async (_role, host, offset) => {
  const port = await reservePair();
  await occupy(port + offset, host);
  await expectFailure(['--port', `${port}`], 'choose another');
  await expectStart('--port', `${await reservePair()}`);
});

describe.each(['--http-port', '--registry-port'])('%s', (flag) => {
  test('does not fix the ports of the nodes if it was busy', async () => {
    const port = await reservePair();
    await occupy(port);
    await expectFailure(['--port', '0', flag, `${port}`], 'in use');
    await expectStart('--port', `${await reservePair()}`, flag, '0');
  });

  test('does not fix the ports of the nodes if it overlaps them', async () => {
    const port = `${await reservePair()}`;
    await expectFailure(['--port', port, flag, port], `${flag} overlaps`);
    await expectStart('--port', `${await reservePair()}`, flag, port);
  });
});

test('an invalid setting does not outlast its start', async () => {
  await expectFailure(['--port', '0', '--set', 'num.partitions=none'], 'num.partitions');
  await expectStart('--port', '0');
});

test('an existing cluster does not advise another port alone, which it would refuse', async () => {
  const port = await reservePair();
  await expectStart('--port', `${port}`);
  await occupy(port);
  await expectFailure([], 'another --data and --port');
});

skipOnWindows('Windows has no ulimit').test('a failed write leaves no corrupt file', async () => {
  const command = [process.execPath, COMMAND, 'cluster', '--nodes', '1', '--port', '0'];
  const args = ['-c', 'ulimit -f 0; exec "$@"', 'sh', ...command];
  const result = await run('sh', args, { env: ENV, cwd: place.dir });
  expect(result).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('EFBIG') });
  await expectStart('--port', '0');
});
