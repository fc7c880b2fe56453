/** What the comparison with Kafka's tools (compat-tests/tools/kafka-tools) cannot show. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, createServer as createTcpServer } from 'node:net';
import { Kafka, logLevel } from 'kafkajs';
import { freePort } from '../../../compat-tests/support/free-port';
import { startBroker, startCluster } from '../../../src';
import { Sandbox } from '../command';
import { cleanups, Running, run, stopAfterTest } from './running';

jest.setTimeout(120_000);

test('the tools of an init container wait for a broker that starts later', async () => {
  const port = await freePort();
  const servers = `PLAINTEXT://missing.invalid:9092,PLAINTEXT://localhost:${port}`;
  const producer = new Running(`kafka-console-producer --broker-list ${servers} --topic late`);
  producer.input.end('first\n');
  const tools = [
    producer,
    new Running(`cub kafka-ready -b ${servers} 1 100`),
    new Running(`dub wait localhost ${port} 100`),
    new Running(`kafka-topics --bootstrap-server ${servers} --create --topic other`),
    new Running(
      `kafka-console-consumer --bootstrap-server ${servers} --whitelist la.* --from-beginning ` +
        '--max-messages 1',
    ),
  ];
  for (const tool of tools) await tool.until(/Retrying|WARN/);
  await stopAfterTest(startBroker({ port }));
  const results = await Promise.all(tools.map(({ ended }) => ended));
  expect(results.map(({ exitCode, stdout }) => `${exitCode} ${stdout}`)).toEqual([
    ...['0 ', '0 ', '0 '],
    ...['0 Created topic other.\n', '0 first\n'],
  ]);
});

test('cub kafka-ready counts the brokers, and fails if there are too few', async () => {
  const { bootstrapServers } = await stopAfterTest(startBroker());
  expect(await run(`cub kafka-ready 2 3 -b ${bootstrapServers}`)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('1 of 2 brokers are running'),
  });
});

test('kafka-topics retries if there are too few brokers, and then fails', async () => {
  const { bootstrapServers } = await stopAfterTest(startBroker());
  const line = `kafka-topics --bootstrap-server ${bootstrapServers} --create --topic t`;
  expect(await run(`${line} --replication-factor 2`)).toMatchObject({
    exitCode: 1,
    stdout: expect.stringMatching(
      /^Error while executing topic command : The replication factor is/,
    ),
    stderr: expect.stringMatching(/^Retrying: .*INVALID_REPLICATION_FACTOR/),
  });
});

test('cub sr-ready waits until the server responds with success', async () => {
  const paths: unknown[] = [];
  const server = createServer((request, response) => {
    response.writeHead(paths.push(request.url) < 2 ? 503 : 200).end();
  }).listen(0, '127.0.0.1');
  cleanups.push(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  expect((await run(`cub sr-ready 127.0.0.1 ${port} 100`)).exitCode).toBe(0);
  expect(paths).toEqual(['/config', '/config']);
});

test('console consumers share a group, and hand over partitions without a repeat', async () => {
  const { bootstrapServers } = await stopAfterTest(startCluster());
  const B = `--bootstrap-server ${bootstrapServers}`;
  await run(`kafka-topics ${B} --create --topic t --partitions 3`);
  const kafka = new Kafka({ brokers: bootstrapServers.split(','), logLevel: logLevel.NOTHING });
  const producer = kafka.producer();
  await producer.connect();
  cleanups.push(() => producer.disconnect());
  const send = (round: string) =>
    producer.send({
      topic: 't',
      messages: [0, 1, 2].map((partition) => ({ partition, value: `${round}${partition}` })),
    });
  const member = (id: string) =>
    new Running(
      `kafka-console-consumer ${B} --topic t --group g --from-beginning ` +
        `--command-property client.id=${id}`,
    );
  const first = member('first');
  await send('a');
  await first.until(/(a\d\n){3}/);
  const second = member('second');
  const members = `kafka-consumer-groups ${B} --describe --group g --members`;
  while (!/ second +1 /.test((await run(members)).stdout)) await new Promise(setImmediate);
  await send('b');
  await first.until(/(b\d\n){2}/);
  await second.until(/b2/);
  const { exitCode, stdout } = await first.stop();
  expect([exitCode, ...stdout.split('\n').sort()]).toEqual([143, '', 'a0', 'a1', 'a2', 'b0', 'b1']);
  await send('c');
  await second.until(/(c\d\n){3}/);
  expect(second.stdout.split('\n').sort()).toEqual(['', 'b2', 'c0', 'c1', 'c2']);
});

test('the console consumer notices new topics and partitions, and repeats nothing', async () => {
  const { bootstrapServers } = await stopAfterTest(startBroker());
  const B = `--bootstrap-server ${bootstrapServers}`;
  const consumer = new Running(`kafka-console-consumer ${B} --include t.* --from-beginning`);
  await run(`kafka-console-producer ${B} --topic t1`, 'one\n');
  await consumer.until(/one/);
  await run(`kafka-console-producer ${B} --topic t2`, 'two\n');
  await consumer.until(/two/);
  await run(`kafka-topics ${B} --alter --topic t2 --partitions 2`);
  // This key belongs in partition 1.
  await run(`kafka-console-producer ${B} --topic t2 --reader-property parse.key=true`, 'd\tthree');
  await consumer.until(/three/);
  expect((await consumer.stop()).stdout).toBe('one\ntwo\nthree\n');
  const offsets = await run(`kafka-run-class kafka.tools.GetOffsetShell ${B} --topic t2`);
  expect(offsets.stdout).toBe('t2:0:1\nt2:1:1\n');
});

test('the console producer exits on a signal while its input is open', async () => {
  const producer = new Running('kafka-console-producer --broker-list a:1 --topic t --timeout 5');
  await producer.until(/does not use --timeout/);
  await new Promise(setImmediate);
  expect((await producer.stop()).exitCode).toBe(143);
});

test('a tool logs in with the JAAS file of KAFKA_OPTS, and gives up if that fails', async () => {
  const { bootstrapServers } = await stopAfterTest(startBroker({ users: { alice: 'secret' } }));
  const place = new Sandbox();
  cleanups.push(() => place.end());
  place.write('client', 'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n');
  const login = (password: string) => {
    const module = 'org.apache.kafka.common.security.plain.PlainLoginModule required';
    const section = (name: string, options: string) =>
      `${name} {\n  ${module}\n  ${options};\n};\n`;
    place.write(
      'jaas',
      section('KafkaServer', 'username="broker" password="other"') +
        section('KafkaClient', `username="alice" password="${password}"`),
    );
    const B = `--bootstrap-server ${bootstrapServers} --command-config ${place.path('client')}`;
    const KAFKA_OPTS = `-Xmx1g -Djava.security.auth.login.config=${place.path('jaas')}`;
    return run(`kafka-topics ${B} --list`, '', { KAFKA_OPTS });
  };
  expect(await login('secret')).toEqual({ exitCode: 0, stdout: '\n', stderr: '' });
  expect(await login('wrong')).toMatchObject({
    exitCode: 1,
    stdout: expect.stringMatching(/^Error while executing topic command : Authentication failed/),
    stderr: expect.not.stringContaining('Retrying'),
  });
});

test('a tool does not wait for a broker whose certificate it does not trust', async () => {
  const { bootstrapServers } = await stopAfterTest(startBroker({ tls: true }));
  const place = new Sandbox();
  cleanups.push(() => place.end());
  place.write('client', 'security.protocol=SSL\n');
  const B = `--bootstrap-server ${bootstrapServers} --command-config ${place.path('client')}`;
  expect(await run(`kafka-topics ${B} --list`)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(/^kafka-topics: .*check the ssl/),
  });
  const consumer = await run(`kafka-console-consumer ${B} --topic t`);
  expect(consumer.stderr).toMatch(/^ERROR .*check the ssl/);
  const withoutTls = new Running(
    `kafka-console-consumer --bootstrap-server ${bootstrapServers} --topic t`,
  );
  await withoutTls.until(/WARN/);
  expect(withoutTls.stderr).toContain('check that security.protocol');
});

test('an unexpected argument is not shown, because it can be a secret', async () => {
  const { stdout, stderr } = await run(
    'kafka-configs --add-config SCRAM-SHA-256=[password=a s3cret]',
  );
  expect(stderr).toContain('unexpected argument');
  expect(stdout + stderr).not.toContain('s3cret');
});

test('zookeeper-shell does not make up the nodes of a real ZooKeeper', async () => {
  const server = createTcpServer((socket) => socket.resume().end('Zookeeper version: 3.8.4\n'));
  cleanups.push(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { stdout } = await run(`zookeeper-shell ${address}`, 'ls /\n');
  expect(stdout).toBe(`Connecting to ${address}\n[zookeeper]\n`);
});
