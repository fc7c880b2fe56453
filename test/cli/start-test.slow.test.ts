import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { connectBroker } from '../../src';
import { COMMAND, ENV, isOpen, Sandbox } from './command';

const place = new Sandbox();
afterAll(() => place.end());

const { version } = require('../../package.json');
const START = [COMMAND, 'start', '--test'];

/** Runs Node.js with a pipe as its standard input, and reads the ready line. */
async function started(args: readonly string[]) {
  const child = spawn(process.execPath, args, { env: { ...process.env, ...ENV } });
  let stderr = '';
  child.stderr.on('data', (chunk) => {
    stderr += chunk;
  });
  // This waits for all processes that have the pipes, so also for a broker whose parent is gone.
  const ended = once(child, 'close').then(([exitCode]) => ({ exitCode, stderr }));
  const [line] = await once(createInterface(child.stdout), 'line');
  const ready = JSON.parse(line);
  const broker = await connectBroker(ready.controlUrl, { token: ready.controlToken });
  return { child, ready, broker, ended };
}

test('the ready line has all that a test needs, and the end of the pipe stops the broker', async () => {
  const flags = ['--topics', 'orders:2', '--registry', '--user', 'alice', '--export', 'KAFKA'];
  const { child, ready, broker, ended } = await started([...START, ...flags]);
  const { bootstrapServers, controlUrl, controlToken, registryUrl, security } = ready;
  expect(ready).toMatchObject({ ready: true, apiVersion: 1, version, pid: child.pid });
  expect(ready.env).toMatchObject({
    KAFKA: bootstrapServers,
    KAFKA_BOOTSTRAP_SERVERS: bootstrapServers,
    KAFKA_SASL_PASSWORD: security.users.alice,
    OTTLA_URL: controlUrl,
    OTTLA_TOKEN: controlToken,
    SCHEMA_REGISTRY_URL: registryUrl,
  });
  expect(broker.env).toEqual(ready.env);
  expect(await broker.produce('orders', [{ value: 'tea', partition: 1 }])).toHaveLength(1);
  // This rejects if the journal is off.
  expect(await broker.requests()).toEqual([]);
  child.stdin.end();
  expect(await ended).toEqual({ exitCode: 0, stderr: '' });
});

test('the broker survives Ctrl-C and the kill of its only node, but not SIGTERM', async () => {
  const { child, broker, ended } = await started(START);
  child.kill('SIGINT');
  await broker.kill();
  await broker.restart();
  expect(await broker.groups()).toEqual([]);
  child.kill('SIGTERM');
  expect(await ended).toMatchObject({ exitCode: 0 });
});

test('an empty standard input does not stop a cluster, but Ctrl-C then does', async () => {
  const server = await place.start('--test', '--nodes', '2', '--json');
  const { controlUrl, controlToken, brokers } = JSON.parse(server.stdout);
  const broker = await connectBroker(controlUrl, { token: controlToken });
  expect(await broker.groups()).toEqual([]);
  expect(brokers).toHaveLength(2);
  await server.stop('SIGINT');
  expect(server.exitCode).toBe(0);
});

test.each([
  ['a pipe from the parent', 'pipe'],
  ['a pipe that another process keeps open', 'inherit'],
  ['empty', 'ignore'],
])('the broker exits with a killed parent if its standard input is %s', async (_, input) => {
  const parent = `require('node:child_process').spawn(
    process.execPath, ${JSON.stringify(START)}, { stdio: ['${input}', 'inherit', 'inherit'] })`;
  const { child, ready, ended } = await started(['-e', parent]);
  // Node.js would close this end of the pipe when the parent exits.
  child.stdin.destroy = () => child.stdin;
  child.kill('SIGKILL');
  await ended;
  expect(await isOpen('127.0.0.1', Number(new URL(ready.controlUrl).port))).toBe(false);
});

test('a fault that has never hit a request is reported at the end', async () => {
  const { child, broker, ended } = await started(START);
  await broker.inject({ topic: 'ordres', latency: 100 });
  child.stdin.end();
  expect(await ended).toEqual({ exitCode: 1, stderr: expect.stringMatching(/ordres.* never hit/) });
});

test.each([
  [['--durable'], /Unknown option '--durable'. See `ottla start --test --help`/],
  [['--memory', '--data-dir', 'data'], /Unknown option '--memory'/],
  [['--set', 'num.partition=3'], /num\.partitions/],
  [['--topics', 'no spaces'], /no spaces/],
  [['--registry', '--registry-url', 'http://localhost:1'], /'registryUrl' cannot be combined/],
  [['a.yml', 'b.yml'], /only one file/],
])('a start with %j ends with its reason and without a ready line', async (flags, reason) => {
  const server = place.launch(['--test', ...flags]);
  await server.ended;
  expect(server).toMatchObject({ exitCode: 2, stdout: '', stderr: expect.stringMatching(reason) });
});
