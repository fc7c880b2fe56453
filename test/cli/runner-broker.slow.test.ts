/** The brokers that `ottla start --test --runner` shares between the workers of a test runner. */
import { randomUUID } from 'node:crypto';
import { statSync } from 'node:fs';
import { Server } from '../../compat-tests/support/process';
import { connectBroker } from '../../src';
import { COMMAND, ENV, Sandbox } from './command';

/** A command for `ottla exec` that prints its variables and keeps running. */
const REPORTER = 'console.log(JSON.stringify(process.env)); setInterval(() => {}, 1000);';

const place = new Sandbox();
afterAll(() => place.end());

const servers: Server[] = [];
afterEach(() => Promise.all(servers.splice(0).map((server) => server.stop())));

/** Resolves with the first line of the command's output. */
async function start(args: string[], env = {}) {
  const server = new Server(process.execPath, [COMMAND, ...args], { ...ENV, ...env });
  servers.push(server);
  const [line = ''] = await server.until(/^\{.*\n/m);
  return { server, line };
}

async function startWorker(flags: string[], env = {}) {
  const { server, line } = await start(['start', '--test', '--runner=go', ...flags], env);
  const { controlUrl, controlToken } = JSON.parse(line);
  return { server, broker: await connectBroker(controlUrl, { token: controlToken }) };
}

test('a shared broker outlives the worker that started it, and ends with the last one', async () => {
  const flags = [`--shared=${randomUUID()}`];
  const first = await startWorker(flags);
  const second = await startWorker(flags);
  const firstExit = first.server.stop();
  const third = await startWorker(flags);
  await second.server.stop();
  await third.broker.produce('orders', [{ value: 'a' }]);
  expect(third.broker.clusterId).toBe(first.broker.clusterId);
  await third.server.stop();
  await firstExit;
  expect(first.server.exitCode).toBe(0);
});

test('after a shared broker was killed, the next worker starts a new one', async () => {
  const flags = [`--shared=${randomUUID()}`];
  const first = await startWorker(flags);
  await first.server.stop('SIGKILL');
  expect((await startWorker(flags)).broker.clusterId).not.toBe(first.broker.clusterId);
});

test('only workers that share a broker and have no options get that of exec, as it is', async () => {
  const env = JSON.parse((await start(['exec', process.execPath, '-e', REPORTER])).line);
  const execBroker = await connectBroker(env.OTTLA_URL, { token: env.OTTLA_TOKEN });
  await execBroker.produce('orders', [{ value: 'prepared' }]);
  const shared = `--shared=${randomUUID()}`;
  for (const flags of [[], [shared, '--seed=1']]) {
    expect((await startWorker(flags, env)).broker.clusterId).not.toBe(execBroker.clusterId);
  }
  await (await startWorker([shared], env)).server.stop();
  const { broker } = await startWorker([shared], env);
  expect(await broker.messages('orders')).toHaveLength(1);
});

test("exec --console prints the link of each worker's broker, whose output may be hidden", async () => {
  const { server, line } = await start(['exec', '--console', process.execPath, '-e', REPORTER]);
  for (let worker = 0; worker < 2; worker++) {
    const { broker } = await startWorker([], JSON.parse(line));
    await server.until(
      new RegExp(`console of the tests is at ${broker.consoleUrl?.split('?')[0]}`),
    );
  }
  expect(server.stderr.match(/console of the tests/g)).toHaveLength(2);
  const { bypassedFile } = JSON.parse(JSON.parse(line).OTTLA_EXEC_OPTIONS);
  if (process.platform !== 'win32') expect(statSync(bypassedFile).mode & 0o777).toBe(0o600);
});

test.each(['--data-dir', '--client-files'])(
  'a second worker with the same %s is refused',
  async (flag) => {
    const flags = ['--tls', `${flag}=${place.path(flag)}`];
    await startWorker(flags);
    const { line } = await start(['start', '--test', '--runner=jest', ...flags]);
    expect(line).toMatch(/is in use.*'shared'.*--runInBand/);
  },
);
