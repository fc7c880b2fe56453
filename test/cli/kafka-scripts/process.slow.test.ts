/** The tools as processes: pipes that close early, and signals. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Server } from '../../../compat-tests/support/process';
import { startBroker } from '../../../src';
import { skipOnWindows } from '../../support/skip';
import { COMMAND, ENV, Sandbox } from '../command';

jest.setTimeout(180_000);

const place = new Sandbox();
let broker: Awaited<ReturnType<typeof startBroker>>;
beforeAll(async () => {
  broker = await startBroker();
});
afterAll(async () => {
  await broker.stop();
  await place.end();
});

const wordsOf = (line: string): string[] => [
  ...line.split(' '),
  ...['--bootstrap-server', broker.bootstrapServers],
];

/** Resolves with the exit code of a tool whose reader is gone, as in `2>&1 | true`. */
async function withoutReader(line: string, input = ''): Promise<unknown> {
  const child = spawn(process.execPath, [COMMAND, ...wordsOf(line)], {
    env: { ...process.env, ...ENV },
  });
  child.stdout.destroy();
  child.stderr.destroy();
  child.stdin.end(input);
  return (await once(child, 'exit'))[0];
}

const stateOf = async (group: string): Promise<string> =>
  (await place.run(...wordsOf(`kafka-consumer-groups --describe --state --group ${group}`))).stdout;

test('a tool without a reader finishes its work, and keeps its exit code', async () => {
  // Each of these prints a warning before it does anything.
  const create = 'kafka-topics --create --topic a.b';
  expect([await withoutReader(create), await withoutReader(create)]).toEqual([0, 1]);
  expect(await withoutReader('kafka-console-producer --topic a.b --property a=b', 'tea')).toBe(0);
  expect(await broker.messages('a.b', { as: 'string' })).toMatchObject([{ value: 'tea' }]);
});

test('a consumer that cannot print leaves its group, and commits nothing', async () => {
  await withoutReader('kafka-console-producer --topic t', 'tea');
  const consume = 'kafka-console-consumer --topic t --from-beginning --group g';
  expect(await withoutReader(consume)).toBe(0);
  expect(await stateOf('g')).toContain('Empty');
  const asNumbers = '--value-deserializer org.apache.kafka.common.serialization.LongDeserializer';
  expect(await withoutReader(`${consume} ${asNumbers}`)).toBe(1);
  expect(await stateOf('g')).toContain('Empty');
  expect((await place.run(...wordsOf(`${consume} --max-messages 1`))).stdout).toBe('tea\n');
});

skipOnWindows('Windows has no signals').test.each([
  'cub kafka-ready -b 127.0.0.1:1 1 3600',
  'kafka-console-producer --bootstrap-server 127.0.0.1:1 --topic t --max-block-ms 3600000',
])('`%s` says why it waits, and handles Ctrl-C', async (line) => {
  place.write('input', 'tea\n');
  const command = ['-c', 'exec "$0" "$@" < input', process.execPath, COMMAND, ...line.split(' ')];
  const tool = new Server('sh', command, ENV, place.dir);
  try {
    await tool.until(/Retrying.*\n/);
    await tool.stop('SIGINT');
    expect(tool.exitCode).toBe(130);
    expect(tool.stderr).toContain('could not be opened (ECONNREFUSED)');
  } finally {
    await tool.stop('SIGKILL');
  }
});

test('a tool says if a listener does not expect authentication', async () => {
  const login = 'sasl.mechanism=PLAIN\nsasl.username=a\nsasl.password=b';
  place.write('client', `security.protocol=SASL_PLAINTEXT\n${login}\n`);
  const { stderr } = await place.run(...wordsOf('kafka-topics --list --command-config client'));
  expect(stderr).toContain('it does not expect authentication');
});

test('kafka-topics names the tool that changes settings', async () => {
  const { stderr } = await place.run(...wordsOf('kafka-topics --alter --topic t --config a=b'));
  expect(stderr).toContain('use kafka-configs');
});

test('an address without a host means this machine', async () => {
  const address = broker.bootstrapServers.replace(/.*:/, ':');
  expect((await place.run('cub', 'kafka-ready', '-b', address, '1', '100')).exitCode).toBe(0);
});

skipOnWindows('Windows has no signals').test('zkServer stops cleanly on SIGTERM', async () => {
  const file = `clientPort=0\nadmin.enableServer=false\ndataDir=${place.path('zookeeper')}\n`;
  place.write('zoo.cfg', file);
  const command = [COMMAND, 'zkServer', 'start-foreground', 'zoo.cfg'];
  const server = new Server(process.execPath, command, ENV, place.dir);
  try {
    await server.until(/binding to port/);
    await server.stop();
    expect(server.exitCode).toBe(0);
  } finally {
    await server.stop('SIGKILL');
  }
});

test('a script that ottla lacks is refused by its name, and not for an option', async () => {
  expect(await place.run('kafka-producer-perf-test.sh', '--num-records', '1')).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('does not support kafka-producer-perf-test.'),
  });
});
