/** Git must not see a default data directory, but a directory that the user names is the user's. */
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { runOrThrow } from '../../compat-tests/support/process';
import { portOf, Sandbox } from './command';

const ANY_PORT = ['--port', '0'];

const formatBroker = (id: number) => `
  kafka-${id}:
    image: confluentinc/cp-kafka:7.4.0
    ports: ['909${id}:909${id}']
    environment:
      KAFKA_BROKER_ID: ${id}
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:909${id}`;

let place: Sandbox;
beforeEach(async () => {
  place = new Sandbox();
  place.write('one.yml', `services:${formatBroker(1)}`);
  place.write('two.yml', `services:${formatBroker(1)}${formatBroker(2)}`);
  place.write('server.properties', 'log.dir=ottla-data');
  await git('init');
  await git('add', '--all');
});
afterEach(() => place.end());

const git = (...args: string[]) => runOrThrow('git', args, { cwd: place.dir });

async function expectHiddenFromGit(dir: string): Promise<void> {
  expect(readdirSync(place.path(dir)).length).toBeGreaterThan(1);
  expect((await git('ls-files', '--others', '--exclude-standard')).stdout).toBe('');
}

function listGitignores(): string[] {
  const paths = readdirSync(place.dir, { recursive: true, encoding: 'utf8' });
  return paths.filter((path) => basename(path) === '.gitignore');
}

test.each([[['--user', 'alice', '--tls']], [['--control']], [['one.yml']], [['two.yml']]])(
  'git sees no file of ottla start with %j',
  async (args) => {
    await place.launch([...ANY_PORT, '--json', ...args]).until(/"ready":true/);
    await expectHiddenFromGit('ottla-data');
  },
);

test('git sees no file of a start that has failed on a busy port', async () => {
  const port = portOf(await place.start('--memory', ...ANY_PORT));
  expect(await place.run('start', '--port', String(port))).toMatchObject({ exitCode: 2 });
  await expectHiddenFromGit('ottla-data');
});

test("a start that refuses a directory with the user's files does not hide them", async () => {
  mkdirSync(place.path('ottla-data'));
  place.write('ottla-data/notes.txt', '');
  expect(await place.run('start', ...ANY_PORT)).toMatchObject({ exitCode: 2 });
  expect(listGitignores()).toEqual([]);
});

test('git sees no file of ottla cluster', async () => {
  await place.cluster('--nodes', '1', ...ANY_PORT);
  await expectHiddenFromGit('ottla-cluster');
});

test.each([
  [['--data', 'ottla-data']],
  [['--set', 'log.dirs=ottla-data']],
  [['--set', 'log.dirs=elsewhere']],
  [['server.properties']],
  [['--memory']],
  [['one.yml', '--data', 'ottla-data']],
  [['two.yml', '--data', 'ottla-data']],
  [['two.yml', '--memory']],
])('ottla start with %j writes no .gitignore, even if ottla-data exists', async (args) => {
  mkdirSync(place.path('ottla-data'));
  await place.launch([...ANY_PORT, '--json', ...args]).until(/"ready":true/);
  expect(listGitignores()).toEqual([]);
});

test('ottla cluster with --data writes no .gitignore', async () => {
  await place.cluster('--nodes', '1', '--data', 'ottla-cluster', ...ANY_PORT);
  expect(existsSync(place.path('ottla-cluster/cluster.json'))).toBe(true);
  expect(listGitignores()).toEqual([]);
});

test("the user's own .gitignore stays as it is, without a warning", async () => {
  mkdirSync(place.path('ottla-data'));
  place.write('ottla-data/.gitignore', '*.pem\n');
  const server = await place.start(...ANY_PORT);
  await server.stop();
  expect(readFileSync(place.path('ottla-data/.gitignore'), 'utf8')).toBe('*.pem\n');
  expect(server.stderr).not.toContain('git');
});
