/** The advice for a directory that is in use names the option with which the user has chosen it. */
import { readdirSync } from 'node:fs';
import { startBroker } from '../../src';
import { Sandbox } from './command';

const COMPOSE_FILE = `
services:
  kafka:
    image: apache/kafka
`;
const COMMAND = ['--', process.execPath, '-v'];

const place = new Sandbox();
const dataDir = place.path('ottla-data');
const advice = (option: string) =>
  `is in use by another process. Stop that process, or choose another directory with ${option}.`;

beforeAll(async () => {
  place.write('server.properties', 'log.dirs=ottla-data');
  place.write('compose.yml', COMPOSE_FILE);
  await place.start('--port', '0');
});
afterAll(() => place.end());

test.each([
  ['--data', ['start', '--port', '0']],
  ['--data', ['start', '--port', '0', '--data', 'ottla-data']],
  ['--data', ['start', '--port', '0', '--data', 'ottla-data', '--control']],
  ['--data', ['start', '--port', '0', 'compose.yml']],
  ['log.dirs', ['start', '--port', '0', '--set', 'log.dirs=ottla-data']],
  ['log.dirs', ['start', '--port', '0', 'server.properties']],
  ['--data-dir', ['exec', '--data-dir', 'ottla-data', ...COMMAND]],
  ['--data-dir', ['exec', 'compose.yml', '--port', '0', '--data-dir', 'ottla-data', ...COMMAND]],
])('the advice names %s for %j', async (option, args) => {
  const { exitCode, stderr } = await place.run(...args);
  expect(stderr).toContain(advice(option));
  expect(exitCode).toBe(2);
});

test.each([false, true])('startBroker names dataDir, with process: %s', async (process) => {
  await expect(startBroker({ dataDir, process })).rejects.toThrow(advice('dataDir'));
});

test("Python's broker names data_dir", async () => {
  const server = place.launch(['--test', '--language', 'python', '--data-dir', 'ottla-data']);
  await server.ended;
  expect(server.stderr).toContain(advice('data_dir'));
});

test('a directory for the metadata alone is named by its own setting', async () => {
  const args = ['--port', '0', '--set', 'metadata.log.dir=metadata'];
  await place.start(...args, '--data', 'replicas');
  const { stderr } = await place.run('start', ...args, '--data', 'other-replicas');
  expect(stderr).toContain(advice('metadata.log.dir'));
});

test('a directory whose name only starts like that of --data is named by log.dirs', async () => {
  const args = ['--port', '0', '--set', `log.dirs=${dataDir}-2`];
  await place.start(...args);
  expect((await place.run('start', ...args)).stderr).toContain(advice('log.dirs'));
});

test("a cluster does not write its file into a running broker's directory", async () => {
  const { stderr } = await place.run('cluster', '--port', '0', '--data', 'ottla-data');
  expect(stderr).toContain(advice('--data'));
  expect(readdirSync(dataDir).filter((name) => name.endsWith('.json'))).toEqual([]);
});

test('a second cluster in a directory names --data, for cluster and for exec', async () => {
  await place.cluster('--nodes', '1', '--port', '0', '--data', 'cluster');
  const cluster = await place.run('cluster', '--data', 'cluster');
  expect(cluster).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(advice('--data')) });
  const exec = await place.run('exec', '--nodes', '2', '--data-dir', 'cluster', ...COMMAND);
  expect(exec.stderr).toContain("needs an empty '--data-dir'");
});
