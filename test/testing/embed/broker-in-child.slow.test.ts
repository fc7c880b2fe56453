import childProcess, { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connectBroker, startBroker } from '../../../src';

const DIST = JSON.stringify(join(__dirname, '../../../dist'));
const LONG_TIMEOUT = { timeout: 60_000 };

const spawnSpy = jest.spyOn(childProcess, 'spawn');
const lastChild = (): ChildProcess => spawnSpy.mock.results.at(-1)?.value;

test('it has the same API as in the process', async () => {
  const options = { control: true, users: ['alice'], httpPort: 0 };
  const inside = await startBroker(options);
  const child = await startBroker({ ...options, process: true });
  const shapeOf = (one: object) =>
    Object.fromEntries(Reflect.ownKeys(one).map((key) => [key, typeof Reflect.get(one, key)]));
  expect(shapeOf(child)).toEqual(shapeOf(inside));
  expect(shapeOf(child.env)).toMatchObject(shapeOf(inside.env));
  expect(child.brokers).toEqual([`${child.host}:${child.port}`]);
  expect(child.security.kafkajs.sasl?.password).toBe(child.security.users.alice);
  await Promise.all([inside.stop(), child.stop(), child.stop()]);
  expect(lastChild().exitCode).toBe(0);
  await expect(child.restart()).rejects.toThrow('Is the broker still running?');
});

test('it inherits nothing from ottla exec', async () => {
  process.env.OTTLA_EXEC_OPTIONS = JSON.stringify({ options: { nodes: 3 } });
  await using broker = await startBroker({ process: true }).finally(() => {
    delete process.env.OTTLA_EXEC_OPTIONS;
  });
  expect(broker.brokers).toHaveLength(1);
});

test('it responds while this process is blocked, and keeps its data across kill and stop', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'ottla-child-'));
  const broker = await startBroker({ process: true, dataDir });
  const script = `require(${DIST}).connectBroker().then((broker) =>
    broker.produce('orders', [{ value: 'tea' }], { timeout: 60000 }))`;
  const env = { ...process.env, ...broker.env };
  expect(spawnSync(process.execPath, ['-e', script], { env, ...LONG_TIMEOUT }).status).toBe(0);
  await broker.kill();
  await broker.restart();
  await broker.stop();

  const again = await startBroker({ process: true, dataDir });
  expect(await again.messages('orders', LONG_TIMEOUT)).toMatchObject([
    { value: Buffer.from('tea') },
  ]);
  await again.stop();
  rmSync(dataDir, { recursive: true });
});

test('a start that fails has the same message as in the process', async () => {
  const other = await startBroker();
  for (const options of [
    { port: other.port },
    { settings: { nope: 1 } },
    { topics: 'a' as never },
  ]) {
    const { message } = await startBroker(options).then(fail, (error) => error);
    await expect(startBroker({ ...options, process: true })).rejects.toThrow(message);
  }
  await other.stop();
});

const fail = () => Promise.reject(new Error('The broker has started.'));

test('if the child dies, failed rejects, and so do the helpers', async () => {
  const broker = await startBroker({ process: true });
  lastChild().kill('SIGKILL');
  await expect(broker.failed).rejects.toThrow('The broker process got SIGKILL.');
  await expect(broker.groups()).rejects.toThrow('Is the broker still running?');
  await broker.stop();

  const starting = startBroker({ process: true });
  lastChild().kill('SIGKILL');
  await expect(starting).rejects.toThrow('the broker exited as it started');
});

test('the child ignores Ctrl-C, and the options that this process got', async () => {
  process.env.NODE_OPTIONS = '--require ./does-not-exist';
  const broker = await startBroker({ process: true }).finally(() => {
    delete process.env.NODE_OPTIONS;
  });
  if (process.platform !== 'win32') lastChild().kill('SIGINT');
  await (await connectBroker(broker.controlUrl, { token: broker.controlToken })).reset();
  await broker.stop();
});

const START = `require(${DIST}).startBroker({ process: true })`;
const KILL = "process.kill(process.pid, 'SIGKILL')";

test.each([
  ['forgets to stop it', `${START}.then(() => console.log('done'))`],
  ['gets SIGKILL', `${START}.then(() => { console.log('done'); ${KILL}; })`],
  ['gets SIGKILL during the start', `${START}; console.log('done'); ${KILL}`],
])('the child exits if its parent %s', async (_, script) => {
  const parent = spawn(process.execPath, ['-e', script]);
  let printed = '';
  for (const stream of [parent.stdout, parent.stderr]) {
    stream.on('data', (text) => {
      printed += text;
    });
  }
  // The child shares the standard error of its parent, so this pipe closes when both have ended.
  await once(parent, 'close');
  expect(printed).toBe('done\n');
});
