import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Kafka, logLevel } from 'kafkajs';
import { temporaryDir } from '../../compat-tests/support/ottla';
import { run, Server } from '../../compat-tests/support/process';
import { connectBroker, startBroker } from '../../src';
import { COMMAND, ENV, Sandbox } from './command';

const place = new Sandbox();
afterAll(() => place.end());

const exec = (script: string, ...options: readonly string[]): string[] => [
  ...[COMMAND, 'exec', ...options],
  ...['--', process.execPath, '-e', script],
];

test('a command gets the addresses and the standard streams, and ottla prints nothing', async () => {
  const script = `const { KAFKA_BROKERS, KAFKA_BOOTSTRAP_SERVERS } = process.env;
    console.error(KAFKA_BROKERS, KAFKA_BROKERS === KAFKA_BOOTSTRAP_SERVERS);
    process.stdin.pipe(process.stdout);`;
  expect(
    await run(process.execPath, exec(script, '--nodes', '2'), { input: 'in', env: ENV }),
  ).toEqual({
    exitCode: 0,
    stdout: 'in',
    stderr: expect.stringMatching(/^localhost:\d+,localhost:\d+ true\n$/),
  });
});

test('a command fails if one of its faults has never hit a request', async () => {
  const script = `fetch(process.env.OTTLA_URL + '/inject', {
    method: 'POST',
    headers: { authorization: 'Bearer ' + process.env.OTTLA_TOKEN },
    body: '{ "topic": "ordres", "latency": 100 }',
  })`;
  expect(await run(process.execPath, exec(script), { env: ENV })).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(/ordres.* never hit a request/),
  });
});

test('a command gets signals, and its failure shows lag and open transactions', async () => {
  const script = `process.on('SIGTERM', () => process.exit(7));
    setInterval(() => {}, 1000);
    console.log(process.env.OTTLA_URL, process.env.OTTLA_TOKEN);`;
  const options = ['--topics', 'orders:2', '--set', 'offsets.topic.num.partitions=1'];
  const server = new Server(process.execPath, exec(script, ...options), ENV);
  try {
    const [, url = '', token = ''] = await server.until(/^(http\S+) (\S+)\n/);
    const broker = await connectBroker(url, { token });
    await broker.produce('orders', [{ value: 'a', partition: 1 }]);
    await leaveUnfinishedWork(broker.brokers);
  } finally {
    await server.stop('SIGTERM');
  }
  expect(server.exitCode).toBe(7);
  expect(server.stderr).not.toContain('INFO');
  expect(server.stderr).toContain('--log-file');
  expect(server.stderr).not.toContain('When the command ended');
  expect(server.stderr).toMatch(/Lagging groups:\n.*\n +billing +Empty +orders +1 +0 +2 +2 +1\n/);
  expect(server.stderr).toMatch(/Open transactions:\n.*\n +pay +Ongoing .* orders-1\n/);
});

const SECURED = '--users alice --tls';

test.each([
  { flags: '--nodes 1', calls: { kill: 1 }, outages: 'node 1 was stopped' },
  { flags: `--nodes 1 ${SECURED}`, calls: { pause: 1 }, outages: 'node 1 was paused' },
  { flags: '--nodes 3', calls: { pause: 2 }, outages: 'node 2 was paused' },
  {
    flags: `--nodes 3 ${SECURED}`,
    calls: { kill: 1, pause: 3 },
    outages: 'node 1 was stopped and node 3 was paused',
  },
])('with $flags, the report of a failure says: $outages', async ({ flags, calls, outages }) => {
  const script = `(async () => {
    for (const [method, node] of Object.entries(${JSON.stringify(calls)})) {
      await fetch(process.env.OTTLA_URL + '/' + method, {
        method: 'POST',
        headers: { authorization: 'Bearer ' + process.env.OTTLA_TOKEN },
        body: JSON.stringify({ node }),
      });
    }
    process.exitCode = 7;
  })()`;
  // The report must not wait for the only node. Beside a running node, it waits for the others.
  const env = { ...ENV, OTTLA_WAIT_TIMEOUT: flags.startsWith('--nodes 1') ? '3600000' : '100' };
  const { stderr } = await run(process.execPath, exec(script, ...flags.split(' ')), { env });
  expect(stderr).toContain(`\nWhen the command ended, ${outages}.\n`);
  expect(stderr).not.toContain(': unknown (');
});

test('the report of a failure has at most 20 lines, however much has gone wrong', async () => {
  const script = `process.on('SIGTERM', () => process.exit(7));
    setInterval(() => {}, 1000);
    console.log(process.env.OTTLA_URL, process.env.OTTLA_TOKEN);`;
  const dir = temporaryDir();
  const logFile = join(dir.path, 'log');
  // Each of these has a warning of its own.
  const file = join(dir.path, 'server.properties');
  const partitions = Array.from({ length: 30 }, (_, partition) => ({ partition, offset: '0' }));
  writeFileSync(file, partitions.map(({ partition }) => `unknown.${partition}=1\n`).join(''));
  const options = [file, '--topics', 'orders:30', '--log-file', logFile];
  const server = new Server(process.execPath, exec(script, ...options), ENV);
  try {
    const [, url = '', token = ''] = await server.until(/^(http\S+) (\S+)\n/);
    const broker = await connectBroker(url, { token });
    await broker.produce(
      'orders',
      partitions.map(({ partition }) => ({ value: 'a', partition })),
    );
    await broker.inject({ api: 'Metadata', latency: 1 });
    for (let index = 0; index < 5; index++) {
      await broker.inject({ topic: `unused-${index}`, latency: 1 });
      await leaveUnfinishedWork(broker.brokers, `pay-${index}`, partitions);
    }
    await server.stop('SIGTERM');
    expect(server.stderr.trimEnd().split('\n')).toHaveLength(20);
    expect(server.stderr).toMatch(
      / WARN .*never hit.*groups \(3 of 30\).*transactions \(3 of 5\)/s,
    );
    expect(server.stderr).toContain(logFile);
    expect(server.stderr).not.toContain('INFO');
    expect(readFileSync(logFile, 'utf8')).toContain('"level":"info"');
  } finally {
    await server.stop('SIGTERM');
    dir.end();
  }
});

test.each(['info', 'debug'])(
  '--log-level %s is refused without a file that would show it',
  async (level) => {
    expect(await place.run('exec', '--log-level', level, 'unused')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('add --log-file'),
    });
  },
);

async function leaveUnfinishedWork(
  brokers: string[],
  transactionalId = 'pay',
  partitions = [{ partition: 1, offset: '0' }],
): Promise<void> {
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ transactionalId });
  await producer.connect();
  const first = await producer.transaction();
  const topics = [{ topic: 'orders', partitions }];
  await first.sendOffsets({ consumerGroupId: 'billing', topics });
  await first.commit();
  const second = await producer.transaction();
  await second.send({ topic: 'orders', messages: [{ value: 'b', partition: 1 }] });
  await producer.disconnect();
}

test('the broker uses the port of --port, and no other if that is in use', async () => {
  const other = await startBroker();
  const { stderr } = await place.run('exec', '--port', String(other.port), 'unused');
  await other.stop();
  expect(stderr).toContain(`cannot use port ${other.port}`);
});

test('a command that does not exist has the exit code of a shell', async () => {
  expect(await place.run('exec', 'no-such-command', '--flag')).toMatchObject({
    exitCode: 127,
    stderr: 'ottla: cannot run no-such-command: command not found.\n',
  });
});

test('ottla start --control offers the test helpers', async () => {
  const options = ['--memory', '--port', '0', '--control', '--json', '--topics', 'orders'];
  const server = await place.start(...options);
  const { controlUrl, controlToken } = JSON.parse(server.stdout);
  const broker = await connectBroker(controlUrl, { token: controlToken });
  await broker.produce('orders', [{ value: 'a' }]);
  await broker.kill();
  await broker.restart();
  expect(await broker.messages('orders')).toHaveLength(1);
  await broker.reset();
  expect(await broker.messages('orders')).toEqual([]);
  await server.stop();
  expect(server.exitCode).toBe(0);
});

test('a misspelled command gets a suggestion', async () => {
  expect(await place.run('topcs')).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('Did you mean topics?'),
  });
});

test('--log-file gets the log also if the command succeeds, and must be writable', async () => {
  const { path, end } = temporaryDir();
  try {
    const file = join(path, 'broker.log');
    const finished = await run(process.execPath, exec('', '--log-file', file), { env: ENV });
    expect(finished).toEqual({ exitCode: 0, stdout: '', stderr: '' });
    expect(readFileSync(file, 'utf8')).toMatch(/^(\{.*"level":"info".*\}\n)+$/);
    expect(await place.run('exec', '--log-file', path, 'unused')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('Cannot write the log file'),
    });
  } finally {
    end();
  }
});

test('an exec inside another one has the options of both, and the outer one wins', async () => {
  const inner = exec('console.log(process.env.SERVERS)', '--nodes=1', '--export=SERVERS');
  const { stdout } = await place.run('exec', '--nodes=2', '--', process.execPath, ...inner);
  expect(stdout).toMatch(/^localhost:\d+,localhost:\d+\n$/);
});
