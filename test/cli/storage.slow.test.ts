import { readFileSync, writeFileSync } from 'node:fs';
import { Kafka, logLevel } from 'kafkajs';
import { freePort } from '../../compat-tests/support/free-port';
import { sampleVariants } from '../support/variants';
import { portOf, Sandbox } from './command';

let place: Sandbox;
let controllerPort: number;
beforeEach(async () => {
  place = new Sandbox();
  controllerPort = await freePort();
});
afterEach(() => place.end());

const ID = 'UpcnC5bXRUuvqj4GcDvAow';
const DIRECTORY = 'MvDxzVmcRsaTz33bUuRU6A';

function properties(...more: readonly string[]): string {
  const file = place.path('server.properties');
  const lines = [
    'process.roles=broker,controller',
    'node.id=1',
    `listeners=PLAINTEXT://localhost:0,CONTROLLER://localhost:${controllerPort}`,
    'controller.listener.names=CONTROLLER',
    `log.dirs=${place.path('data')}`,
    ...more,
  ];
  writeFileSync(file, lines.join('\n'));
  return file;
}

const metaProperties = (): string => readFileSync(place.path('data/meta.properties'), 'utf8');

test('random-uuid prints an id that format accepts', async () => {
  const { exitCode, stdout } = await place.run('storage', 'random-uuid');
  expect(exitCode).toBe(0);
  expect(stdout).toMatch(/^[A-Za-z0-9_][A-Za-z0-9_-]{21}\n$/);
  const id = stdout.trim();
  const formatted = await place.run('storage', 'format', '-t', id, '-c', properties(), '-s');
  expect(formatted).toMatchObject({ exitCode: 0, stderr: '' });
  expect(metaProperties()).toContain(`cluster.id=${id}\n`);
});

describe('format', () => {
  test('formats a directory that start can use', async () => {
    const file = properties();
    const formatted = await place.run(
      ...['storage', 'format', '--config', file, '--cluster-id', ID, '--standalone'],
      ...['--release-version', '4.4'],
    );
    expect(formatted).toMatchObject({ exitCode: 0, stderr: '' });
    expect(formatted.stdout).toMatch(
      /^Formatting dynamic metadata voter directory .*data with metadata.version 4.4-IV2\.\n$/,
    );
    const server = await place.start(file);
    expect(portOf(server)).toBeGreaterThan(0);
    expect(metaProperties()).toContain(`cluster.id=${ID}\n`);
  });

  test('adds SCRAM users whose password is in a file', async () => {
    const password = place.path('password.txt');
    writeFileSync(password, 'her secret\n');
    const file = properties(
      'listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
      'sasl.enabled.mechanisms=SCRAM-SHA-256',
    );
    const user = `SCRAM-SHA-256=[name=alice,password-file=${password}]`;
    const command = ['storage', 'format', '-c', file, '-t', ID, '-s', '--add-scram', user];
    expect(await place.run(...command)).toMatchObject({ exitCode: 0, stderr: '' });
    const server = await place.start(file);
    const brokers = [`localhost:${portOf(server)}`];
    const sasl = { mechanism: 'scram-sha-256', username: 'alice', password: 'her secret' } as const;
    const admin = new Kafka({ brokers, sasl, logLevel: logLevel.NOTHING }).admin();
    await admin.connect();
    expect(await admin.listTopics()).toEqual([]);
    await admin.disconnect();
  });

  test('uses the directory id of --initial-controllers', async () => {
    const controllers = `1@localhost:${controllerPort}:${DIRECTORY},2@elsewhere:19093:b5zG7XqHTqeXZsTAdpB1Yw`;
    const { exitCode } = await place.run(
      ...['storage', 'format', '-c', properties(), '-t', ID, '-I', controllers],
    );
    expect(exitCode).toBe(0);
    expect(metaProperties()).toContain(`directory.id=${DIRECTORY}\n`);
  });

  test('writes no voters with --no-initial-controllers', async () => {
    const formatted = await place.run(
      ...['storage', 'format', '-c', properties(), '-t', ID, '--no-initial-controllers'],
    );
    expect(formatted).toMatchObject({ exitCode: 0, stderr: '' });
    expect(formatted.stdout).toMatch(/^Formatting metadata directory/);
  });

  test('accepts formatted directories only with --ignore-formatted', async () => {
    const command = ['storage', 'format', '-c', properties(), '-t', ID, '-s'];
    await place.run(...command);
    const before = metaProperties();
    const again = await place.run(...command);
    expect(again).toMatchObject({ exitCode: 2, stdout: '' });
    expect(again.stderr).toMatch(/is already formatted\. Add --ignore-formatted/);
    const ignored = await place.run(...command, '--ignore-formatted');
    expect(ignored).toMatchObject({ exitCode: 0, stderr: '' });
    expect(metaProperties()).toBe(before);
  });

  test.each([
    ['two kinds of quorum', ['-s', '-N'], /use only one of --standalone/],
    ['no kind of quorum', [], /needs one of --standalone/],
    ['an unknown feature', ['-s', '-f', 'bogus=1'], /--feature bogus is unknown/],
    ['an unknown release', ['-s', '-r', '9.9'], /--release-version 9\.9 is unknown/],
    ['an invalid controller', ['-I', 'me'], /contains 'me': use id@host:port/],
    ['an unknown option', ['-s', '--bogus'], /Unknown argument: bogus/],
  ])('rejects %s with exit code 2', async (_what, flags, message) => {
    const command = ['storage', 'format', '-c', properties(), '-t', ID, ...flags];
    const { exitCode, stdout, stderr } = await place.run(...command);
    expect({ exitCode, stdout }).toEqual({ exitCode: 2, stdout: '' });
    expect(stderr).toMatch(message);
    expect(stderr).not.toMatch(/^ {4}at /m);
  });

  test('names the missing option', async () => {
    const { exitCode, stderr } = await place.run('storage', 'format', '-c', properties());
    expect(exitCode).toBe(2);
    expect(stderr).toMatch(/Missing required argument: cluster-id/);
  });
});

describe('info', () => {
  test('prints the contents of a formatted directory', async () => {
    const file = properties();
    await place.run('storage', 'format', '-c', file, '-t', ID, '-s');
    const { exitCode, stdout } = await place.run('storage', 'info', '-c', file);
    expect(exitCode).toBe(0);
    expect(stdout).toContain(place.path('data'));
    expect(stdout).toContain(ID);
  });

  test('exits with code 1 if a directory is not formatted', async () => {
    const { exitCode, stdout } = await place.run('storage', 'info', '-c', properties());
    expect(exitCode).toBe(1);
    expect(stdout).toContain('Found problem');
  });
});

describe('help', () => {
  test.each(
    sampleVariants(
      [
        [['--help'], /ottla start \[file\]/],
        [['start', '--help'], /--advertised-host/],
        [['storage', '--help'], /random-uuid/],
        [['storage', 'format', '--help'], /--initial-controllers/],
      ],
      1,
    ),
  )('%j prints its usage', async (args, text) => {
    const { exitCode, stdout, stderr } = await place.run(...args);
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
    expect(stdout).toMatch(text);
  });

  test('--version prints the version of the package', async () => {
    const { version } = require('../../package.json') as { readonly version: string };
    expect((await place.run('--version')).stdout).toBe(`${version}\n`);
  });

  test.each([
    [['storage'], /the storage command is missing/],
    [['bogus'], /Unknown argument: bogus/],
  ])('ottla %j exits with code 2 and prints what to type', async (args, text) => {
    const { exitCode, stdout, stderr } = await place.run(...args);
    expect({ exitCode, stdout }).toEqual({ exitCode: 2, stdout: '' });
    expect(stderr).toMatch(text);
  });
});
