/** The flag `--duplicate` reaches and counts each broker of a run. */
import { COMMAND, type Sandbox } from '../../cli/command';
import { configureVitest, JEST, NODE, newProject, runIn, VITEST } from './project';

const ORDER = `async (broker) => {
  await broker.reset();
  await broker.removeFaults();
  await broker.produce('orders', [{ value: 'a' }]);
  await broker.expectMessages('orders', 2);
}`;
const ONE_RECORD = {
  exitCode: 0,
  lastLine: 'ottla: duplicated 1 record (1 in orders, 0 in typo).',
};
const NO_RECORD = expect.stringMatching(/^ottla: duplicated 0 records/);

let place: Sandbox;
beforeEach(() => {
  place = newProject();
});
afterEach(() => place.end());

async function exec(...args: string[]) {
  const command = [NODE, COMMAND, 'exec', '--duplicate', 'orders,typo', ...args];
  const { exitCode, stderr } = await runIn(place, command, { OTTLA_WAIT_TIMEOUT: '30000' });
  return { exitCode, lastLine: stderr.trimEnd().split('\n').at(-1) };
}

test('it applies to a cluster, and outlasts a reset', async () => {
  const script = `require('ottla').connectBroker().then(${ORDER})`;
  expect(await exec('--nodes', '2', NODE, '-e', script)).toEqual(ONE_RECORD);
});

test.each([
  [0, 1],
  [7, 7],
])('exit code %i becomes %i if nothing was duplicated', async (own, exitCode) => {
  expect(await exec(NODE, '-e', `process.exit(${own})`)).toEqual({ exitCode, lastLine: NO_RECORD });
});

test('it needs a topic', async () => {
  expect(await place.run('exec', '--duplicate=,', NODE, '-v')).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('--duplicate needs topics'),
  });
});

test.each([
  ['is killed', [], 'SIGKILL'],
  ['has the flag too', ['--duplicate', 'orders'], 'SIGTERM'],
])("it counts a package's broker that %s", async (_, flags, signal) => {
  const script = `
    const args = ${JSON.stringify([COMMAND, 'start', '--test', '--runner=go', ...flags])};
    const child = require('node:child_process').spawn(process.execPath, args);
    child.stdout.once('data', async (line) => {
      const { controlUrl, controlToken: token } = JSON.parse(line);
      await require('ottla').connectBroker(controlUrl, { token }).then(${ORDER});
      child.kill('${signal}');
    });
  `;
  expect(await exec(NODE, '-e', script)).toEqual(ONE_RECORD);
});

test('ottla start --test prints its count, and does not fail for 0', async () => {
  const server = await place.start('--test', '--duplicate', 'orders');
  await server.stop();
  expect(server).toMatchObject({ exitCode: 0, stderr: NO_RECORD });
});

test('it applies to the workers of Jest, whose tests need not all write', async () => {
  place.write('jest.config.json', JSON.stringify({ preset: 'ottla/jest', transform: {} }));
  place.write('idle.test.js', "test('idle', () => {});");
  place.write('order.test.js', `test('order', () => (${ORDER})(require('ottla/jest').broker));`);
  expect(await exec(...JEST, '--maxWorkers=2')).toEqual(ONE_RECORD);
});

test('it applies to the workers of Vitest', async () => {
  configureVitest(place, {}, {});
  place.write(
    'order.test.mjs',
    `import { test } from 'ottla/vitest';
    test('order', ({ broker }) => (${ORDER})(broker));`,
  );
  expect(await exec(...VITEST)).toEqual(ONE_RECORD);
});
