import childProcess, { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connectBroker, startBroker } from '../../../src';

const DIST = JSON.stringify(join(__dirname, '../../../dist'));
const LONG_TIMEOUT = { timeout: 60_000 };

const fork = jest.spyOn(childProcess, 'fork');
const lastChild = (): ChildProcess => fork.mock.results.at(-1)?.value;

test.each([false, true])(
  'with control: %s it has the same API as in the process',
  async (control) => {
    const options = { control, users: ['alice'] };
    const inside = await startBroker(options);
    const child = await startBroker({ ...options, process: true });
    const shapeOf = (one: object) =>
      Object.fromEntries(Reflect.ownKeys(one).map((key) => [key, typeof Reflect.get(one, key)]));
    expect(shapeOf(child)).toEqual(shapeOf(inside));
    expect(shapeOf(child.env)).toEqual(shapeOf(inside.env));
    expect(child.security.kafkajs.sasl?.password).toBe(child.security.users.alice);
    await Promise.all([inside.stop(), child.stop(), child.stop()]);
    expect(lastChild().exitCode).toBe(0);
    await expect(child.restart()).rejects.toThrow('Is the broker still running?');
  },
);

test('it responds while this process is blocked, and keeps its data across kill and stop', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'ottla-child-'));
  const lines: string[] = [];
  const onLog = (line: string) => void lines.push(line);
  const broker = await startBroker({
    process: true,
    control: true,
    dataDir,
    logLevel: 'info',
    onLog,
  });
  const script = `require(${DIST}).connectBroker().then((broker) =>
    broker.produce('orders', [{ value: 'tea' }], { timeout: 60000 }))`;
  const env = { ...process.env, ...broker.env };
  expect(spawnSync(process.execPath, ['-e', script], { env, ...LONG_TIMEOUT }).status).toBe(0);
  await broker.kill();
  await broker.restart();
  await broker.stop();
  expect(JSON.parse(lines[0] ?? '')).toHaveProperty('level');

  const again = await startBroker({ process: true, dataDir });
  expect(await again.messages('orders', LONG_TIMEOUT)).toMatchObject([
    { value: Buffer.from('tea') },
  ]);
  await again.stop();
  rmSync(dataDir, { recursive: true });
});

test('a start that fails has the same error as in the process, and leaves no child', async () => {
  const other = await startBroker();
  for (const options of [
    { port: other.port },
    { settings: { nope: 1 } },
    { topics: 'a' as never },
  ]) {
    const { name, message } = await startBroker(options).then(fail, (error) => error);
    await expect(startBroker({ ...options, process: true })).rejects.toMatchObject({
      name,
      message,
    });
    expect(lastChild().exitCode).toBe(0);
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
  await expect(starting).rejects.toThrow('got SIGKILL');
});

test('a message that other code in the child sends does not hide its death', async () => {
  const broker = await startBroker({ process: true });
  for (const message of [{ 'watch:require': [] }, 'text', null])
    lastChild().emit('message', message);
  lastChild().kill('SIGKILL');
  await expect(broker.failed).rejects.toThrow('got SIGKILL');
});

test('the child ignores Ctrl-C, and the options that this process got', async () => {
  process.env.NODE_OPTIONS = '--require ./does-not-exist';
  const broker = await startBroker({ process: true, control: true }).finally(() => {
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
